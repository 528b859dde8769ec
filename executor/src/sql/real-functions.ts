/**
 * exp, ln, log, sqrt and power, with the same bits on every machine (rules B4, X3, ADR 0111). A
 * machine's own exp and log may differ in the last bit. So these are series of the operations that
 * IEEE 754 defines exactly, with as many terms for every value.
 */
import { DECIMAL_ONE, MAX_MAGNITUDE } from '@scs/protocol/sql';
import type { Terms } from './terms.ts';
import { all, any, holds, not, type Value } from './values.ts';

const double = (number: number): string => `CAST('${number}' AS DOUBLE)`;
const ONE = double(Number(DECIMAL_ONE));
const MOST = MAX_MAGNITUDE * DECIMAL_ONE;

const asDouble = (terms: Terms, { type, sql }: Value): string =>
  terms.define(`CAST(${sql} AS DOUBLE)${type === 'decimal' ? ` / ${ONE}` : ''}`);

/** Horner's rule. The first coefficient is the constant term. */
const series = (x: string, coefficients: readonly number[]): string =>
  coefficients.map(double).reduceRight((rest, coefficient) => `(${coefficient} + ${x} * ${rest})`);

/** Every argument and every result but zero lies between these powers of two. */
const EXPONENTS = { least: -36, most: 66 };

/** Gives a function that looks up the entry of a power of two, by its exponent. */
const byExponent = (terms: Terms, type: string, entryOf: (exponent: number) => number | bigint) => {
  const { least, most } = EXPONENTS;
  const values = Array.from({ length: most - least + 1 }, (_, i) => String(entryOf(least + i)));
  const list = terms.parameters.add({ type: 'texts', values });
  return (exponent: string): string => `(${list}::${type}[])[${exponent} + ${1 - least}]`;
};

/** JavaScript does not promise that its operator for powers is exact. */
const twoTo = (exponent: number): number => (exponent < 0 ? 1 / twoTo(-exponent) : Number(1n << BigInt(exponent)));

/** ln(m) = 2 atanh(z) with z = (m - 1) / (m + 1), which is at most 0.172 here. */
const ATANH = Array.from({ length: 11 }, (_, i) => 2 / (2 * i + 1));

/** The logarithm of a double's magnitude. Zero is taken for the least decimal. */
const logarithm = (terms: Terms, of: string): string => {
  const powerOfTwo = byExponent(terms, 'DOUBLE', twoTo);
  const x = `greatest(abs(${of}), ${double(1e-9)})`;
  const scaled = `${x} * ${double(Math.SQRT2)}`;
  // The machine's log2 only finds the two exponents, between which an exact comparison chooses.
  const nearest = terms.define(`CAST(log2(${scaled}) AS INTEGER)`);
  const exponent = terms.define(`${nearest} - CAST(${scaled} < ${powerOfTwo(nearest)} AS INTEGER)`);
  const z = terms.define(`(${x} - ${powerOfTwo(exponent)}) / (${x} + ${powerOfTwo(exponent)})`);
  return terms.define(`CAST(${exponent} AS DOUBLE) * ${double(Math.LN2)} + ${z} * ${series(`(${z} * ${z})`, ATANH)}`);
};

const factorial = (n: number): number => (n === 0 ? 1 : n * factorial(n - 1));
/** The argument is at most 0.347 here. */
const EXPONENTIAL = Array.from({ length: 14 }, (_, i) => 1 / factorial(i));
/** The last bits are noise, which would make power(10, 6) a little less than a million. */
const SIGNIFICANT_DIGITS = 13;

/** The billionths of a result's last significant digit. */
const lastDigitAt = (exponent: number): bigint => {
  const billionths = exponent < 0 ? DECIMAL_ONE >> BigInt(-exponent) : DECIMAL_ONE << BigInt(exponent);
  return 10n ** BigInt(Math.max(0, String(billionths).length - SIGNIFICANT_DIGITS));
};

/** e to the power of a double, times a factor of -1, 0 or 1. */
const exponential = (terms: Terms, of: string, factor: string, known: string): Value => {
  // Beyond these limits the result is zero, or saturates.
  const x = terms.define(`least(greatest(${of}, ${double(-23)}), ${double(42)})`);
  const exponent = terms.define(`CAST(floor(${x} * ${double(Math.LOG2E)} + ${double(0.5)}) AS INTEGER)`);
  const rest = terms.define(`${x} - CAST(${exponent} AS DOUBLE) * ${double(Math.LN2)}`);
  const scale = byExponent(terms, 'DOUBLE', (k) => (twoTo(k) * Number(DECIMAL_ONE)) / Number(lastDigitAt(k)));
  const digits = `CAST(floor(${series(rest, EXPONENTIAL)} * ${scale(exponent)} + ${double(0.5)}) AS BIGINT)`;
  const billionths = `CAST(${digits} AS HUGEINT) * ${byExponent(terms, 'HUGEINT', lastDigitAt)(exponent)}`;
  const sql = terms.define(`least(${billionths}, CAST('${MOST}' AS HUGEINT))${factor === '1' ? '' : ` * ${factor}`}`);
  return { type: 'decimal', sql, low: factor === '1' ? 0n : -MOST, high: MOST, known };
};

/** No logarithm and no root is larger. */
const MAX_ROUNDED = 10n ** 11n;

/** The whole part is split off, because its billionths may not fit into a double. */
const rounded = (terms: Terms, x: string, known: string): Value => {
  const whole = `CAST(CAST(floor(${x}) AS BIGINT) AS HUGEINT) * ${DECIMAL_ONE}`;
  const fraction = `CAST(floor((${x} - floor(${x})) * ${ONE} + ${double(0.5)}) AS INTEGER)`;
  const most = MAX_ROUNDED * DECIMAL_ONE;
  return { type: 'decimal', sql: terms.define(`${whole} + ${fraction}`), low: -most, high: most, known };
};

const isPositive = (terms: Terms, { sql, known }: Value): string => all(terms, [known, holds(terms, `${sql} > 0`)]);

export const exp = (terms: Terms, value: Value): Value => exponential(terms, asDouble(terms, value), '1', value.known);

export const ln = (terms: Terms, value: Value): Value =>
  rounded(terms, logarithm(terms, asDouble(terms, value)), isPositive(terms, value));

export const log = (terms: Terms, base: Value, value: Value): Value => {
  const divisor = logarithm(terms, asDouble(terms, base));
  const isOne = holds(terms, `${divisor} = 0`);
  const quotient = terms.define(`${logarithm(terms, asDouble(terms, value))} / (${divisor} + ${isOne})`);
  return rounded(terms, quotient, all(terms, [isPositive(terms, base), isPositive(terms, value), not(terms, isOne)]));
};

export const sqrt = (terms: Terms, value: Value): Value => {
  const known = all(terms, [value.known, holds(terms, `${value.sql} >= 0`)]);
  return rounded(terms, terms.define(`sqrt(abs(${asDouble(terms, value)}))`), known);
};

export const power = (terms: Terms, base: Value, exponent: Value): Value => {
  const x = asDouble(terms, base);
  const y = asDouble(terms, exponent);
  const isNegative = holds(terms, `${x} < 0`);
  const isZero = holds(terms, `${x} = 0`);
  const isOdd = holds(terms, `floor(${y} / 2) <> ${y} / 2`);
  const hasNoValue = any(terms, [
    all(terms, [isNegative, holds(terms, `floor(${y}) <> ${y}`)]),
    all(terms, [isZero, holds(terms, `${y} < 0`)]),
  ]);
  const factor = `(1 - 2 * ${all(terms, [isNegative, isOdd])} - ${all(terms, [isZero, holds(terms, `${y} > 0`)])})`;
  const known = all(terms, [base.known, exponent.known, not(terms, hasNoValue)]);
  return exponential(terms, `${y} * ${logarithm(terms, x)}`, factor, known);
};

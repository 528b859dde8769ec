/**
 * exp, ln, log, sqrt and power, with the same bits on every machine (rules B4, X3;
 * docs/design/plans.md, "Windows, functions and lookups"). A machine's own exp and log may differ in the last bit. So
 * these are series of the operations that IEEE 754 defines exactly, with as many terms for every value.
 *
 * A `Word` is a 64-bit expression in the compiled code. Here it mostly holds the bits of a double,
 * and `of` makes such a word from a constant.
 */
import { DECIMAL_ONE, MAX_MAGNITUDE } from '@scs/protocol/sql';
import { double, toDouble, word, type Integer, type Word } from '../kernel/for-operators.ts';
import type { Value } from './values.ts';
import {
  all,
  any,
  clamp,
  isLess,
  literal,
  masked,
  negatedIf,
  not,
  ONE_WORD,
  plus,
  times,
  whole,
  ZERO,
  type Whole,
} from './whole.ts';

const { of, add, subtract, multiply, divide, floor } = double;

/** Decimals count billionths. This is their 1, as a double. */
const ONE = of(Number(DECIMAL_ONE));
const RESULTS = { low: 0n, high: MAX_MAGNITUDE * DECIMAL_ONE };

/**
 * Converts an integer to a double. Reviews compare results bit by bit, so two words must always be
 * rounded in just this way.
 */
const wordsAsDouble = ([lower = 0, upper]: Integer): Word => {
  if (upper === undefined) return double.fromSigned(lower);
  // With an upper word of -1, the sum of both words would cancel. So compute -1 - NOT lower.
  const nearZero = subtract(of(-1), toDouble([word.xor(lower, -1), 0]));
  const otherwise = add(toDouble([lower, 0]), multiply(double.fromSigned(upper), of(2 ** 64)));
  return word.select(word.isEqual(upper, -1), nearZero, otherwise);
};
const asDouble = ({ type, words }: Value): Word =>
  type === 'decimal' ? divide(wordsAsDouble(words), ONE) : wordsAsDouble(words);

const nearest = (x: Word): Word => double.toSigned(floor(add(x, of(0.5))));

/** Horner's rule. The first coefficient is the constant term. */
const series = (x: Word, coefficients: readonly number[]): Word =>
  coefficients.map<Word>(of).reduceRight((higherTerms, coefficient) => add(coefficient, multiply(x, higherTerms)));

/**
 * The coefficients of the logarithm's series. ln(m) = 2 atanh(z) with z = (m - 1) / (m + 1), which
 * is at most 0.172 here.
 */
const ATANH = Array.from({ length: 11 }, (_, i) => 2 / (2 * i + 1));

/** The logarithm of a double's magnitude. Zero is taken for the least decimal. */
const logarithmRoutine = (given: Word): Word[] => {
  const x = word.greatest(double.abs(given), of(1e-9));
  // Split x into m * 2^k, so that ln x = k ln 2 + ln m. Taking k from x * sqrt(2) puts m between 1
  // / sqrt(2) and sqrt(2). A double's exponent begins at bit 52, with a bias of 1023.
  const biasedExponent = word.shiftRight(multiply(x, of(Math.SQRT2)), 52);
  const powerOfTwo = word.shiftLeft(biasedExponent, 52);
  const z = divide(subtract(x, powerOfTwo), add(x, powerOfTwo));
  const ofExponent = multiply(double.fromSigned(word.subtract(biasedExponent, 1023)), of(Math.LN2));
  return [add(ofExponent, multiply(z, series(multiply(z, z), ATANH)))];
};
const logarithm = (x: Word): Word => word.call(logarithmRoutine, [x]);

const factorial = (n: number): number => (n === 0 ? 1 : n * factorial(n - 1));
/** The Taylor coefficients of e^x. The argument is at most 0.347 here. */
const EXPONENTIAL = Array.from({ length: 14 }, (_, i) => 1 / factorial(i));
/**
 * Results of exp and power are rounded to this many digits. The last bits are noise, which would
 * make power(10, 6) a little less than a million.
 */
const SIGNIFICANT_DIGITS = 13;
/** Every result but zero lies between the first and the last of these powers of two. */
const EXPONENTS = Array.from({ length: 103 }, (_, i) => i - 36);

/** An exact power of two. JavaScript does not promise that its operator for powers is exact. */
const twoTo = (exponent: number): number => (exponent < 0 ? 1 / twoTo(-exponent) : Number(1n << BigInt(exponent)));

/** The place value, in billionths, of the last significant digit of a result near 2^exponent. */
const lastDigitAt = (exponent: number): bigint =>
  10n ** BigInt(Math.max(0, String(DECIMAL_ONE << BigInt(exponent)).length - SIGNIFICANT_DIGITS));

/** Beyond these arguments, the result of exp is zero or saturates. */
const EXP_ARGUMENTS = { low: of(-23), high: of(42) };

/**
 * e to the power of a double, in billionths. It uses e^x = 2^k * e^r, where k is the whole number
 * nearest to x / ln 2, and r = x - k ln 2. Tables give the factors that depend on k.
 */
const exponentialRoutine = (given: Word): Integer => {
  const { low, high } = EXP_ARGUMENTS;
  const raised = word.select(double.isLess(given, low), low, given);
  const x = word.select(double.isLess(high, given), high, raised);
  const exponent = nearest(multiply(x, of(Math.LOG2E)));
  const byExponent = (entryOf: (exponent: number) => bigint): Word =>
    word.lookup(EXPONENTS.map(entryOf), word.subtract(exponent, EXPONENTS[0]!));
  const reduced = subtract(x, multiply(double.fromSigned(exponent), of(Math.LN2)));
  const scale = byExponent((k) => of((twoTo(k) * Number(DECIMAL_ONE)) / Number(lastDigitAt(k))));
  const digits = whole([nearest(multiply(series(reduced, EXPONENTIAL), scale))], ONE_WORD);
  const lastDigit = whole([byExponent(lastDigitAt)], ONE_WORD);
  return clamp(times(digits, lastDigit), RESULTS).words;
};
const exponential = (x: Word): Whole =>
  whole([word.call(exponentialRoutine, [x], 0), word.call(exponentialRoutine, [x], 1)], RESULTS);

/** No logarithm and no root is larger. */
const MAX_ROUNDED = 10n ** 11n * DECIMAL_ONE;

/**
 * Rounds a double to a decimal. The whole part is split off, because its billionths may not fit
 * into a double.
 */
const rounded = (x: Word, known: Word): Value => {
  const wholePart = times(whole([double.toSigned(floor(x))], ONE_WORD), literal(DECIMAL_ONE));
  const billionths = nearest(multiply(subtract(x, floor(x)), ONE));
  const { words } = plus(wholePart, whole([billionths], ONE_WORD));
  return { type: 'decimal', words, low: -MAX_ROUNDED, high: MAX_ROUNDED, known };
};

const isPositive = (value: Value): Word => all(value.known, isLess(ZERO, value));

export const exp = (value: Value): Value => ({ type: 'decimal', ...exponential(asDouble(value)), known: value.known });

export const ln = (value: Value): Value => rounded(logarithm(asDouble(value)), isPositive(value));

export const log = (base: Value, value: Value): Value => {
  const divisor = logarithm(asDouble(base));
  const isOne = double.isEqual(divisor, 0);
  const ratio = divide(logarithm(asDouble(value)), word.select(isOne, of(1), divisor));
  return rounded(ratio, all(isPositive(base), isPositive(value), not(isOne)));
};

export const sqrt = (value: Value): Value =>
  rounded(double.sqrt(double.abs(asDouble(value))), all(value.known, not(isLess(value, ZERO))));

const hasFraction = (x: Word): Word => not(double.isEqual(floor(x), x));

/** Computes x^y as e^(y ln |x|), with a minus if x is negative and y is odd. */
export const power = (base: Value, exponent: Value): Value => {
  const x = asDouble(base);
  const y = asDouble(exponent);
  const isNegative = double.isLess(x, 0);
  const isZero = double.isEqual(x, 0);
  const isRootOfNegative = all(isNegative, hasFraction(y));
  const dividesByZero = all(isZero, double.isLess(y, 0));
  const hasNoValue = any(isRootOfNegative, dividesByZero);
  const isResultZero = all(isZero, double.isLess(0, y));
  const isOdd = hasFraction(multiply(y, of(0.5)));
  const magnitude = masked(exponential(multiply(y, logarithm(x))), not(isResultZero));
  return {
    type: 'decimal',
    ...negatedIf(all(isNegative, isOdd), magnitude),
    known: all(base.known, exponent.known, not(hasNoValue)),
  };
};

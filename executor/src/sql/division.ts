/**
 * Division of whole numbers that takes the same steps for all values (rule B4). DuckDB divides
 * numbers of 128 bits one bit at a time, so zero takes no time and a large number microseconds.
 */
import type { Terms } from './terms.ts';
import { compute, literal, magnitude, widthOf, type Whole } from './values.ts';

/** The quotient of two doubles gives so many bits with an error of less than an eighth. */
const DIGIT_BITS = 46n;

/**
 * Long division of a HUGEINT below 1.5 * 2^126 by a positive one, in digits that doubles estimate.
 * A digit may be off by one. The remainder is exact, so the next digit makes up for that, and two
 * comparisons for the last. `most` bounds the quotient.
 */
const longQuotient = (terms: Terms, dividend: string, divisor: string, most: bigint): string => {
  const restAfter = (found: string | undefined): string => (found ? `${dividend} - ${found} * ${divisor}` : dividend);
  let found: string | undefined;
  for (const shift of [2n * DIGIT_BITS, DIGIT_BITS, 0n].filter((bits) => most >> bits > 0n)) {
    const estimate = `CAST(${restAfter(found)} AS DOUBLE) / CAST(${divisor} AS DOUBLE) / CAST('${1n << shift}' AS DOUBLE)`;
    const digit = `CAST(CAST(floor(${estimate}) AS BIGINT) AS HUGEINT)`;
    const part = shift === 0n ? digit : `${digit} * ${literal(1n << shift).sql}`;
    found = terms.define(found ? `${found} + ${part}` : part);
  }
  const rest = restAfter(found);
  return `(${found} + (CAST(${rest} >= ${divisor} AS INTEGER) - CAST(${rest} < 0 AS INTEGER)))`;
};

/** Divides toward zero. The divisor is never zero. */
export const quotient = (terms: Terms, dividend: Whole, divisor: Whole): Whole => {
  const most = magnitude(dividend) / (divisor.low > 0n ? divisor.low : 1n) + 1n;
  const room = magnitude(dividend) + magnitude(divisor);
  const operands = [dividend, divisor].map((operand) => compute(terms, -room, room, [operand], String));
  if (widthOf({ low: -room, high: room }) !== 'HUGEINT')
    return compute(terms, -most, most, operands, (a, b) => `${a} // ${b}`);
  return compute(terms, -most, most, operands, (a, b) => {
    const unsigned = longQuotient(terms, terms.define(`abs(${a})`), terms.define(`abs(${b})`), most);
    return `${unsigned} * ${terms.define(`sign(${a}) * sign(${b})`)}`;
  });
};

/** Rounds half away from zero. */
export const roundedQuotient = (terms: Terms, dividend: Whole, divisor: Whole): Whole => {
  const reach = magnitude(dividend) + magnitude(divisor);
  const moved = compute(terms, -reach, reach, [dividend, divisor], (a, b) => `${a} + sign(${a}) * (abs(${b}) >> 1)`);
  return quotient(terms, moved, divisor);
};

/** It has the dividend's sign. */
export const remainder = (terms: Terms, dividend: Whole, divisor: Whole): Whole => {
  const most = magnitude(divisor);
  // The product can be as large as the dividend's magnitude, which the dividend's type may lack.
  const roomy = compute(terms, -magnitude(dividend), magnitude(dividend), [dividend], String);
  const operands = [roomy, divisor, quotient(terms, dividend, divisor)];
  return compute(terms, -most, most, operands, (a, b, times) => `${a} - ${times} * ${b}`);
};

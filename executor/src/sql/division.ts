/**
 * Division of whole numbers that takes the same steps for all values (rule B4). A number has one or
 * two words of 64 bits, the lower one first. The operands' public ranges choose the method.
 */
import { addIntegers, double, resized, toDouble, word, type Integer, type Word } from '../kernel/for-operators.ts';
import {
  absolute,
  HALF_WORD_MASK,
  isLess,
  magnitude,
  maxOf,
  multiplyIntegers,
  negatedIf,
  plus,
  subtractIntegers,
  whole,
  wordOf,
  wordsIn,
  ZERO,
  type Whole,
} from './whole.ts';

/** The quotient of two doubles gives so many bits with an error of less than an eighth. */
const DIGIT_BITS = 46n;

/**
 * Divides a two-word dividend below 1.5 * 2^126 by a positive two-word divisor. This is long
 * division with three digits of `DIGIT_BITS` bits, each estimated with doubles. An estimate may be
 * off by one. The remainder is exact, so the next digit makes up for the error. Two comparisons
 * correct the last digit.
 */
const longQuotient = (...words: Word[]): Integer => {
  const dividend = words.slice(0, 2);
  const divisor = words.slice(2);
  let quotientSoFar: Integer = [0, 0];
  let remainderSoFar: Integer = dividend;
  for (const unit of [1n << (2n * DIGIT_BITS), 1n << DIGIT_BITS, 1n]) {
    const estimate = double.divide(
      toDouble(remainderSoFar),
      double.multiply(toDouble(divisor), double.of(Number(unit))),
    );
    const digit = resized([double.toSigned(double.floor(estimate))], 2);
    quotientSoFar = addIntegers(quotientSoFar, multiplyIntegers(digit, [unit, unit >> 64n]));
    remainderSoFar = subtractIntegers(dividend, multiplyIntegers(quotientSoFar, divisor));
  }
  // The upper word has the sign. A right quotient leaves a remainder from 0 to below the divisor.
  const excess = subtractIntegers(remainderSoFar, divisor);
  const isTooLow = word.isLess(-1, excess[1]!);
  const isTooHigh = word.isLess(remainderSoFar[1]!, 0);
  return addIntegers(quotientSoFar, [word.subtract(isTooLow, isTooHigh)]);
};

const fromHalves = (upper: Word, lower: Word): Word => word.or(word.shiftLeft(upper, 32), lower);

/** Division of two words by half a word. Each step carries its remainder to the next half word. */
const shortQuotient = ([lower = 0, upper = 0]: Integer, divisor: Word): Integer => {
  const quotientOf = (part: Word): Word => word.divide(part, divisor);
  const remainderOf = (part: Word): Word => word.subtract(part, word.multiply(quotientOf(part), divisor));
  const middle = fromHalves(remainderOf(upper), word.shiftRight(lower, 32));
  const last = fromHalves(remainderOf(middle), word.and(lower, HALF_WORD_MASK));
  return [fromHalves(quotientOf(middle), quotientOf(last)), quotientOf(upper)];
};

const unsignedQuotient = (a: Whole, b: Whole): Integer => {
  if (maxOf(a.high, b.high) < 2n ** 64n) return [word.divide(wordOf(a), wordOf(b)), 0];
  if (b.high < 2n ** 32n) return shortQuotient(a.words, wordOf(b));
  return [0, 1].map((result) => word.call(longQuotient, [...resized(a.words, 2), ...resized(b.words, 2)], result));
};

/** Computes (|dividend| + roundingOffset) / |divisor|, and gives that the quotient's sign. */
const signedQuotient = (dividend: Whole, divisor: Whole, roundingOffset: Whole): Whole => {
  const size = plus(absolute(dividend), roundingOffset);
  const high = size.high / maxOf(divisor.low, 1n) + 1n;
  const unsigned = whole(unsignedQuotient(size, absolute(divisor)), { low: 0n, high });
  return negatedIf(word.xor(isLess(dividend, ZERO), isLess(divisor, ZERO)), unsigned);
};

/** Divides toward zero. The divisor is never zero. */
export const quotient = (dividend: Whole, divisor: Whole): Whole => signedQuotient(dividend, divisor, ZERO);

/** Shifts the magnitude right by one bit, across both words. */
const halfMagnitude = (number: Whole): Whole => {
  const [lower = 0, upper = 0] = absolute(number).words;
  const words = [word.or(word.shiftRight(lower, 1), word.shiftLeft(upper, 63)), word.shiftRight(upper, 1)];
  return whole(words, { low: 0n, high: magnitude(number) });
};

/** Rounds half away from zero. */
export const roundedQuotient = (dividend: Whole, divisor: Whole): Whole =>
  signedQuotient(dividend, divisor, halfMagnitude(divisor));

/** The remainder of `quotient`. It has the dividend's sign. */
export const remainder = (dividend: Whole, divisor: Whole): Whole => {
  const range = { low: -magnitude(divisor), high: magnitude(divisor) };
  const sized = ({ words }: Whole): Integer => resized(words, wordsIn(range));
  const product = multiplyIntegers(sized(quotient(dividend, divisor)), sized(divisor));
  return whole(subtractIntegers(sized(dividend), product), range);
};

/** Division of whole numbers that takes the same steps for all values (rule B4). */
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
 * Long division of two words below 1.5 * 2^126 by two positive ones, in digits that doubles
 * estimate. A digit may be off by one. The remainder is exact, so the next digit makes up for that,
 * and two comparisons for the last.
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
  const isTooLow = word.isLess(-1, subtractIntegers(remainderSoFar, divisor)[1]!);
  return addIntegers(quotientSoFar, [word.subtract(isTooLow, word.isLess(remainderSoFar[1]!, 0))]);
};

/** Division of two words by half a word, half a word at a time. */
const shortQuotient = ([lower = 0, upper = 0]: Integer, divisor: Word): Integer => {
  const carried = (part: Word, digit: Word): Word =>
    word.or(word.shiftLeft(word.subtract(part, word.multiply(word.divide(part, divisor), divisor)), 32), digit);
  const middle = carried(upper, word.shiftRight(lower, 32));
  const last = carried(middle, word.and(lower, HALF_WORD_MASK));
  return [
    word.or(word.shiftLeft(word.divide(middle, divisor), 32), word.divide(last, divisor)),
    word.divide(upper, divisor),
  ];
};

const unsignedQuotient = (a: Whole, b: Whole): Integer => {
  if (maxOf(a.high, b.high) < 2n ** 64n) return [word.divide(wordOf(a), wordOf(b)), 0];
  if (b.high < 2n ** 32n) return shortQuotient(a.words, wordOf(b));
  return [0, 1].map((result) => word.call(longQuotient, [...resized(a.words, 2), ...resized(b.words, 2)], result));
};

const signedQuotient = (dividend: Whole, divisor: Whole, roundingOffset: Whole): Whole => {
  const size = plus(absolute(dividend), roundingOffset);
  const high = size.high / maxOf(divisor.low, 1n) + 1n;
  const unsigned = whole(unsignedQuotient(size, absolute(divisor)), { low: 0n, high });
  return negatedIf(word.xor(isLess(dividend, ZERO), isLess(divisor, ZERO)), unsigned);
};

/** Divides toward zero. The divisor is never zero. */
export const quotient = (dividend: Whole, divisor: Whole): Whole => signedQuotient(dividend, divisor, ZERO);

/** Rounds half away from zero. */
export const roundedQuotient = (dividend: Whole, divisor: Whole): Whole => {
  const [lower = 0, upper = 0] = absolute(divisor).words;
  const half = [word.or(word.shiftRight(lower, 1), word.shiftLeft(upper, 63)), word.shiftRight(upper, 1)];
  return signedQuotient(dividend, divisor, whole(half, { low: 0n, high: magnitude(divisor) }));
};

/** The remainder of `quotient`. It has the dividend's sign. */
export const remainder = (dividend: Whole, divisor: Whole): Whole => {
  const range = { low: -magnitude(divisor), high: magnitude(divisor) };
  const sized = ({ words }: Whole): Integer => resized(words, wordsIn(range));
  const product = multiplyIntegers(sized(quotient(dividend, divisor)), sized(divisor));
  return whole(subtractIntegers(sized(dividend), product), range);
};

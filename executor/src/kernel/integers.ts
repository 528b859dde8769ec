/** Signed integers of one word, or of two with the lower first. Sums wrap around. */
import { add, and, double, isBelow, isEqual, select, shiftRight, shiftRightSigned, type Word } from './words.ts';

export type Integer = readonly Word[];

/** The integer in so many words. */
export const resized = ([lower = 0, upper = shiftRightSigned(lower, 63)]: Integer, words: number): Integer =>
  words === 1 ? [lower] : [lower, upper];

/** The sum has as many words as `a`. */
export const addIntegers = (a: Integer, b: Integer): Integer => {
  const lower = add(a[0]!, b[0]!);
  return a.length === 1 ? [lower] : [lower, add(add(a[1]!, resized(b, 2)[1]!), isBelow(lower, a[0]!))];
};

/** 1 if `a` is lexicographically less than `b`. Both are lists of unsigned words. */
export const precedes = (a: readonly Word[], b: readonly Word[]): Word =>
  a
    .map((wordOfA, i) => isBelow(wordOfA, b[i]!))
    .reduceRight((later, isLess, i) => select(isEqual(a[i]!, b[i]!), later, isLess));

/** Converts to a double: exactly up to 2^53, and beyond that rounded alike on every machine. */
export const toDouble = ([lower = 0, upper]: Integer): Word => {
  if (upper === undefined) return double.fromSigned(lower);
  const append = (number: Word, digit: Word): Word =>
    double.add(double.multiply(number, double.of(2 ** 32)), double.fromSigned(digit));
  return append(append(double.fromSigned(upper), shiftRight(lower, 32)), and(lower, 2 ** 32 - 1));
};

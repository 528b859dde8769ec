/**
 * Whole numbers in a known range (rules B4, X3). The range picks one word or two, so that nothing
 * overflows. A flag is a word that is 0 or 1, and conditions are arithmetic with flags.
 *
 * A `Word` is a 64-bit expression in the compiled code, or a plain number if it is a constant. An
 * `Integer` lists its words, the lower one first. `word.isLess` compares with a sign, and
 * `word.isBelow` without.
 */
import { addIntegers, resized, word, type Integer, type Word } from '../kernel/for-operators.ts';

export interface Range {
  readonly low: bigint;
  readonly high: bigint;
}
export interface Whole extends Range {
  readonly words: Integer;
}

export const ONE_WORD: Range = { low: -(2n ** 63n), high: 2n ** 63n - 1n };
export const HALF_WORD_MASK = 2 ** 32 - 1;

export const minOf = (...numbers: readonly bigint[]): bigint => numbers.reduce((a, b) => (b < a ? b : a));
export const maxOf = (...numbers: readonly bigint[]): bigint => numbers.reduce((a, b) => (b > a ? b : a));
export const magnitude = ({ low, high }: Range): bigint => maxOf(-low, high);
export const spanning = (...ranges: readonly Range[]): Range => ({
  low: minOf(...ranges.map(({ low }) => low)),
  high: maxOf(...ranges.map(({ high }) => high)),
});
export const wordsIn = ({ low, high }: Range): number => (low >= ONE_WORD.low && high <= ONE_WORD.high ? 1 : 2);

/** Wraps an integer that is known to lie in the range. Nothing checks that it does. */
export const whole = (words: Integer, { low, high }: Range): Whole => ({
  words: resized(words, wordsIn({ low, high })),
  low,
  high,
});
export const literal = (number: bigint): Whole => whole([number, number >> 64n], { low: number, high: number });
export const ZERO = literal(0n);
export const flag = (isSet: Word): Whole => ({ words: [isSet], low: 0n, high: 1n });
/** The one word of a small number. */
export const wordOf = ({ words }: Whole): Word => words[0]!;

/** Combines neighbours in a balanced tree, so that a long list gives no deep expression. */
export const foldBalanced = <T>(items: readonly T[], combine: (a: T, b: T) => T): T => {
  const half = items.length >> 1;
  return half === 0
    ? items[0]!
    : combine(foldBalanced(items.slice(0, half), combine), foldBalanced(items.slice(half), combine));
};

/** Combines flags, and folds those that are constants. */
const combined = (flags: readonly Word[], neutral: number, combine: typeof word.and): Word => {
  const operands = [...new Set(flags)].filter((one) => one !== neutral);
  if (operands.includes(1 - neutral)) return 1 - neutral;
  return operands.length === 0 ? neutral : foldBalanced(operands, combine);
};
export const all = (...flags: readonly Word[]): Word => combined(flags, 1, word.and);
export const any = (...flags: readonly Word[]): Word => combined(flags, 0, word.or);
export const not = (isSet: Word): Word => (typeof isSet === 'number' ? 1 - isSet : word.xor(isSet, 1));

/** Both have equally many words, and the result wraps around. */
export const subtractIntegers = ([a = 0, upperA]: Integer, [b = 0, upperB = 0]: Integer): Integer => {
  const lower = word.subtract(a, b);
  return upperA === undefined ? [lower] : [lower, word.subtract(word.subtract(upperA, upperB), word.isBelow(a, b))];
};

/** The upper word of the product of two unsigned words, by long multiplication of their halves. */
const upperProduct = (a: Word, b: Word): Word => {
  const lower = (value: Word): Word => word.and(value, HALF_WORD_MASK);
  const upper = (value: Word): Word => word.shiftRight(value, 32);
  const first = word.add(word.multiply(upper(a), lower(b)), upper(word.multiply(lower(a), lower(b))));
  const second = word.add(word.multiply(lower(a), upper(b)), lower(first));
  return word.add(word.multiply(upper(a), upper(b)), word.add(upper(first), upper(second)));
};

/** Both have equally many words, and the result wraps around. */
export const multiplyIntegers = ([a = 0, upperA]: Integer, [b = 0, upperB = 0]: Integer): Integer => {
  const lower = word.multiply(a, b);
  if (upperA === undefined) return [lower];
  return [lower, word.add(upperProduct(a, b), word.add(word.multiply(upperA, b), word.multiply(a, upperB)))];
};

const inRange = (range: Range, a: Whole, b: Whole, operation: typeof addIntegers): Whole =>
  range.low === range.high
    ? literal(range.low)
    : whole(operation(resized(a.words, wordsIn(range)), resized(b.words, wordsIn(range))), range);

export const plus = (a: Whole, b: Whole): Whole =>
  inRange({ low: a.low + b.low, high: a.high + b.high }, a, b, addIntegers);
export const minus = (a: Whole, b: Whole): Whole =>
  inRange({ low: a.low - b.high, high: a.high - b.low }, a, b, subtractIntegers);

/** The product's range must fit into two words. */
export const times = (a: Whole, b: Whole): Whole => {
  const corners = [a.low * b.low, a.low * b.high, a.high * b.low, a.high * b.high];
  return inRange({ low: minOf(...corners), high: maxOf(...corners) }, a, b, multiplyIntegers);
};

const aligned = (a: Whole, b: Whole): readonly [Integer, Integer] => {
  const words = Math.max(a.words.length, b.words.length);
  return [resized(a.words, words), resized(b.words, words)];
};

export const isEqual = (a: Whole, b: Whole): Word => {
  const [x, y] = aligned(a, b);
  return all(...x.map((wordOfX, i) => word.isEqual(wordOfX, y[i]!)));
};

export const isLess = (a: Whole, b: Whole): Word => {
  if (a.high < b.low || a.low >= b.high) return Number(a.high < b.low);
  const [[x = 0, upperX], [y = 0, upperY = 0]] = aligned(a, b);
  if (upperX === undefined) return word.isLess(x, y);
  return word.select(word.isEqual(upperX, upperY), word.isBelow(x, y), word.isLess(upperX, upperY));
};

/** `a` where the flag is 1, and else `b`. */
export const choose = (isFirst: Word, a: Whole, b: Whole): Whole => {
  if (typeof isFirst === 'number') return isFirst === 1 ? whole(a.words, a) : whole(b.words, b);
  const [x, y] = aligned(a, b);
  const chosen = x.map((wordOfX, i) => word.select(isFirst, wordOfX, y[i]!));
  return whole(chosen, spanning(a, b));
};

/** The number where the flag is 1, and else 0. */
export const masked = (number: Whole, isKept: Word): Whole => choose(isKept, number, ZERO);
export const negatedIf = (isNegated: Word, number: Whole): Whole => choose(isNegated, minus(ZERO, number), number);
export const absolute = (number: Whole): Whole =>
  whole(negatedIf(isLess(number, ZERO), number).words, { low: maxOf(0n, number.low), high: magnitude(number) });

export const clamp = (number: Whole, { low, high }: Range): Whole => {
  const within = (end: bigint): bigint => maxOf(low, minOf(high, end));
  const raised = choose(isLess(number, literal(low)), literal(low), number);
  const { words } = choose(isLess(literal(high), number), literal(high), raised);
  return whole(words, { low: within(number.low), high: within(number.high) });
};

/** No person has more rows. */
const MAX_ROWS = 2n ** 36n;
/** The range of a sum over one person's rows, if each term lies in the given range. */
export const totalRange = ({ low, high }: Range): Range => ({
  low: minOf(0n, low * MAX_ROWS),
  high: maxOf(0n, high * MAX_ROWS),
});

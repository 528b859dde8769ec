/**
 * The values that a function can give, from those of its arguments. Few values are tried one by
 * one. Otherwise this is interval arithmetic: [0, 10] + [1, 2] gives [1, 12].
 */
import {
  DAY_MICROS,
  isRealFunction,
  isTime,
  MAX_TEXT_CHARACTERS,
  monthsBetween,
  type ColumnType,
  type FunctionName,
} from '@scs/protocol/sql';
import { realValues } from './real-values.ts';
import { addMonths, anyOf, isRounded, listOf, pointsOf, union, within, type ValueSet } from './value-set.ts';
import { meetsFault } from '../known-faults.ts';

export const MAX_COMBINATIONS = 40_000;
export const MICROS_A_DAY = Number(DAY_MICROS);
/** Near this size, a float runs out of digits after the point. */
const HUGE = 1e15;

const roundHalfAway = (x: number): number => Math.sign(x) * Math.round(Math.abs(x));

/** Keeps floats from drifting off the nine digits of a plan's decimals. `+ 0` turns -0 into 0. */
const tidy = (x: number): number => {
  // Printing is slow, and most values are days or counts.
  if (Number.isInteger(x)) return x + 0;
  return Math.abs(x) < HUGE ? Number(x.toFixed(9)) + 0 : x;
};

/**
 * The image of two sets under a function that is monotonic in each argument. NaN stands for NULL.
 */
const image = (type: ColumnType, a: ValueSet, b: ValueSet, apply: (x: number, y: number) => number): ValueSet => {
  const nullable = a.nullable || b.nullable;
  const xs = pointsOf(a, MAX_COMBINATIONS);
  const ys = pointsOf(b, MAX_COMBINATIONS);
  if (xs && ys && xs.length * ys.length <= MAX_COMBINATIONS) {
    const results = xs.flatMap((x) => ys.map((y) => tidy(apply(Number(x), Number(y)))));
    return listOf(type, results.filter(Number.isFinite), nullable || !results.every(Number.isFinite));
  }
  const corners = [a.low, a.high].flatMap((x) => [b.low, b.high].map((y) => tidy(apply(x, y))));
  if (corners.some(Number.isNaN)) return anyOf(type, nullable);
  return { type, nullable, low: Math.min(...corners), high: Math.max(...corners) };
};

/** Four times the most that a float is off, so that the errors of an operand and of the result both fit. */
const ROUNDING = 2 ** -51;

/** A set with a rounded end becomes a range that holds every number that the end may stand for. */
const loosened = (set: ValueSet): ValueSet => {
  const { type, nullable, low, high } = set;
  const slack = (end: number): number => (isRounded(type, end) ? Math.abs(end) * ROUNDING : 0);
  return slack(low) + slack(high) > 0 ? { type, nullable, low: low - slack(low), high: high + slack(high) } : set;
};

/** Like `image`, for arithmetic, which can bring the lost digits of a long number to the front. */
const arithmetic: typeof image = (type, a, b, apply) => {
  const [x, y] = [loosened(a), loosened(b)];
  if (x === a && y === b) return image(type, a, b, apply);
  const corners = [x.low, x.high].flatMap((one) => [y.low, y.high].map((other) => tidy(apply(one, other))));
  const nullable = a.nullable || b.nullable;
  if (corners.some(Number.isNaN) || x.low > x.high || y.low > y.high) return image(type, a, b, apply);
  const set = { type, nullable, low: Math.min(...corners), high: Math.max(...corners) };
  if (pointsOf(a) && pointsOf(b) && pointsOf(set)?.some((point) => !isRounded(type, point))) meetsFault('longIntegers');
  return set;
};

const ZERO = listOf('integer', [0], false);

/** The image of one set under a monotonic function. */
export const mapped = (type: ColumnType, set: ValueSet, apply: (x: number) => number): ValueSet =>
  image(type, set, ZERO, apply);

const numberType = (...sets: readonly ValueSet[]): ColumnType =>
  sets.some(({ type }) => type === 'decimal') ? 'decimal' : sets[0]!.type;
const spansZero = ({ low, high }: ValueSet): boolean => low <= 0 && high >= 0;

/**
 * The values of `least` or `greatest`. NULLs are skipped, so an argument that may be NULL lets the
 * other one through.
 */
const extreme = (sets: readonly ValueSet[], pick: (x: number, y: number) => number): ValueSet =>
  sets.reduce((a, b) => {
    const isNumeric = a.type !== 'text' && a.type !== 'boolean';
    let all = isNumeric ? image(numberType(a, b), a, b, pick) : union(a, b);
    if (a.nullable) all = union(all, b);
    if (b.nullable) all = union(all, a);
    return { ...all, nullable: a.nullable && b.nullable };
  });

/**
 * Whether a divisor spans over five orders of magnitude. Its least value then gives a quotient far
 * above any real one, which is useless as a bound.
 */
const isWideDivisor = ({ low, high }: ValueSet): boolean => low > 0 && high > 1e5 * low && high < HUGE;

const quotients = (type: ColumnType, a: ValueSet, b: ValueSet): ValueSet => {
  if (spansZero(b)) return anyOf(type, true);
  if (type === 'decimal' && a.low >= 0 && isWideDivisor(b))
    return within(anyOf(type, a.nullable || b.nullable), 0, Infinity);
  return arithmetic(type, a, b, (x, y) => (type === 'integer' ? Math.trunc(x / y) : x / y));
};

const remainders = (type: ColumnType, a: ValueSet, b: ValueSet): ValueSet => {
  const largestDivisor = Math.max(-b.low, b.high);
  const largest = type === 'integer' ? largestDivisor - 1 : largestDivisor;
  const nullable = a.nullable || b.nullable || spansZero(b);
  return within(anyOf(type, nullable), a.low < 0 ? -largest : 0, largest);
};

const magnitudes = (type: ColumnType, a: ValueSet): ValueSet => {
  const ofEnds = mapped(type, a, Math.abs);
  if (!spansZero(a)) return ofEnds;
  if (ofEnds.points) return union(ofEnds, ZERO);
  // The ends of [-50000, 50000] have one magnitude, and all smaller ones lie between them.
  if (pointsOf(ofEnds)) meetsFault('absoluteValues');
  return { ...ofEnds, low: 0 };
};

const daysOf = (timestamps: ValueSet): ValueSet =>
  mapped('date', timestamps, (micros) => Math.floor(micros / MICROS_A_DAY));

/** Keeps the timestamps from the start of the first day to the end of the last. */
export const withinDays = (timestamps: ValueSet, days: ValueSet): ValueSet =>
  within(timestamps, days.low * MICROS_A_DAY, (days.high + 1) * MICROS_A_DAY - 1);

const withMonthsAdded = (times: ValueSet, months: ValueSet): ValueSet => {
  if (times.type !== 'timestamp')
    return image('date', times, months, (day, count) => (Number.isFinite(day) ? addMonths(day, count) : day));
  const days = withMonthsAdded(daysOf(times), months);
  return withinDays(anyOf('timestamp', days.nullable), days);
};

const periodsBetween = (a: ValueSet, b: ValueSet, monthsPerPeriod: number): ValueSet =>
  image('integer', a, b, (x, y) =>
    Number.isFinite(x - y) ? Math.trunc(monthsBetween(x, y) / monthsPerPeriod) : x - y,
  );

/** `sets` has the values of each argument. */
export const functionValues = (op: Exclude<FunctionName, 'case'>, sets: readonly ValueSet[]): ValueSet => {
  const a = sets[0]!;
  const b = sets[1] ?? ZERO;
  const type = numberType(a, b);
  if (isRealFunction(op)) return realValues(op, a, b);
  switch (op) {
    case 'add':
      return arithmetic(b.type === 'date' ? 'date' : type, a, b, (x, y) => x + y);
    case 'subtract':
      return arithmetic(isTime(b.type) ? 'integer' : type, a, b, (x, y) => x - y);
    case 'multiply':
      // Zero times an infinite bound would be NaN.
      return arithmetic(type, a, b, (x, y) => (x === 0 || y === 0 ? 0 : x * y));
    case 'divide':
      return quotients(type, a, b);
    case 'modulo':
      return remainders(type, a, b);
    case 'negate':
      return mapped(type, a, (x) => -x);
    case 'abs':
      return magnitudes(type, a);
    case 'toDecimal':
      return { ...a, type: 'decimal', points: pointsOf(a) };
    case 'round':
      return mapped('integer', a, roundHalfAway);
    case 'floor':
    case 'ceil':
    case 'trunc':
      return mapped('integer', a, Math[op]);
    case 'toTimestamp':
      return mapped('timestamp', a, (day) => day * MICROS_A_DAY);
    case 'toDate':
      return daysOf(a);
    case 'timeOfDay':
      return within(anyOf('integer', a.nullable), 0, MICROS_A_DAY - 1);
    case 'addMonths':
      return withMonthsAdded(a, b);
    case 'monthsBetween':
      return periodsBetween(a, b, 1);
    case 'yearsBetween':
      return periodsBetween(a, b, 12);
    case 'lower':
    case 'upper':
    case 'trim':
    case 'substring':
    case 'right':
    case 'splitPart':
    case 'replace':
      return anyOf('text', a.nullable);
    case 'toNumber':
      return anyOf('decimal', true);
    case 'length':
      return within(anyOf('integer', a.nullable), 0, MAX_TEXT_CHARACTERS);
    case 'least':
      return extreme(sets, Math.min);
    case 'greatest':
      return extreme(sets, Math.max);
    case 'coalesce':
      return { ...sets.reduce(union), nullable: sets.every(({ nullable }) => nullable) };
    case 'isNull':
    case 'same':
      return anyOf('boolean', false);
    case 'and':
    case 'or':
    case 'not':
    case 'eq':
    case 'ne':
    case 'lt':
    case 'le':
    case 'gt':
    case 'ge':
    case 'like':
      return anyOf(
        'boolean',
        sets.some(({ nullable }) => nullable),
      );
  }
};

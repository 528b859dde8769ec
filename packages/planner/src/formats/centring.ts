/**
 * Noise grows with the most that one person adds, so a value with a range is added up around the middle of that range
 * (docs/design/intervals.md, "Declared ranges"). Stored results rely on these formulas, which must never change.
 *
 * A Task may clip the values to a narrower range, by a smaller bound around that range's middle.
 * From [0, 100] to [0, 24], for example:
 *
 *   sum(visits - 50), bound 50   becomes   sum(visits - coalesce(12, 50)), bound 12
 *
 * The coalesce gives the new middle and records the old one. It can serve as a mark, because the
 * planner folds any coalesce of constants that a user writes.
 */
import type { Contribution, Expression } from '@scs/protocol/sql';

export interface ValueRange {
  readonly low: number;
  readonly high: number;
}

export interface Centring {
  /** The middle of the range, which is subtracted from each value. */
  readonly middle: number;
  /** Half of the range's width. */
  readonly reach: number;
  /** The middle of [0, reach²], which is subtracted from each squared distance from `middle`. */
  readonly middleOfSquares: number;
}

export const centringOf = ({ low, high }: ValueRange): Centring => {
  const reach = (high - low) / 2;
  return { middle: low + reach, reach, middleOfSquares: reach ** 2 / 2 };
};

/** The part of a range that lies within `limit` of zero. */
export const rangeWithin = ({ low, high }: ValueRange, limit: number): ValueRange => ({
  low: Math.max(low, -limit),
  high: Math.min(high, limit),
});

const TRAILING_ZEROS = /\.?0+$/;

/** Turns `x - old` into `x - coalesce(number, old)`. */
const subtracting = (difference: Expression, number: number): Expression => {
  if (difference.op !== 'subtract') return difference;
  const value = number.toFixed(9).replace(TRAILING_ZEROS, '');
  const marked: Expression = {
    op: 'coalesce',
    args: [{ op: 'constant', type: 'decimal', value }, difference.args[1]!],
  };
  return { ...difference, args: [difference.args[0]!, marked] };
};

/** Moves a sum of centred values, or of their squares, from the `declared` range to another. */
export const recentred = (
  of: Contribution,
  isSquare: boolean,
  declared: ValueRange,
  range: ValueRange,
): Contribution => {
  if (of.fn !== 'sum') return of;
  const { middle, middleOfSquares } = centringOf(range);
  // Nothing was subtracted in a range around zero, and it stays around zero.
  const moved = (value: Expression): Expression =>
    declared.low === -declared.high ? value : subtracting(value, middle);
  // A square has the form (x - middle) * (x - middle) - middleOfSquares.
  const [square, offset] = isSquare && of.value.op === 'subtract' ? of.value.args : [];
  if (square?.op !== 'multiply' || !offset) return { ...of, value: moved(of.value) };
  const args = [{ ...square, args: square.args.map(moved) }, offset];
  return { ...of, value: subtracting({ op: 'subtract', args }, middleOfSquares) };
};

/** The two constants of `x - coalesce(used, original)`. */
interface Mark {
  readonly used: Expression | undefined;
  readonly original: Expression | undefined;
}

const markIn = (value: Expression): Mark | undefined => {
  if (value.op !== 'subtract') return undefined;
  const subtracted = value.args[1];
  if (subtracted?.op !== 'coalesce' || subtracted.args.some(({ op }) => op !== 'constant')) return undefined;
  const [used, original] = subtracted.args;
  return { used, original };
};

const unmarked = (value: Expression): Expression => {
  if (value.op === 'multiply') return { ...value, args: value.args.map(unmarked) };
  if (value.op !== 'subtract') return value;
  const original = markIn(value)?.original;
  return original ? { ...value, args: [unmarked(value.args[0]!), original] } : value;
};

/** The inverse of `recentred`. */
export const asDeclared = (of: Contribution): Contribution =>
  of.fn === 'sum' ? { ...of, value: unmarked(of.value) } : of;

/** The " - 50" of "sum(x - 50)" or of "(x - 50)^2", unless it stands in the label's FILTER. */
const MIDDLE_IN_LABEL = /(?<! FILTER .*) [+-] [\d.]+(?=\)(\^2| FILTER|$))/g;

/** A centred sum's label without the constants that centring subtracts. */
export const withoutMiddles = (label: string): string => label.replaceAll(MIDDLE_IN_LABEL, '');

/** The range to which a plan's sum of centred values clips them. */
export const clippingRange = (of: Contribution, bound: number, declared: ValueRange): ValueRange => {
  const used = of.fn === 'sum' ? markIn(of.value)?.used : undefined;
  const middle = used?.op === 'constant' ? Number(used.value) : centringOf(declared).middle;
  return { low: middle - bound, high: middle + bound };
};

/** The indices of the sums behind the mean and the deviation of one value, and its range. */
export interface Moments {
  readonly count: number;
  readonly values: number;
  readonly squares: number | undefined;
  readonly declared: ValueRange;
}

interface CentredMeasure {
  readonly sums: readonly number[];
  readonly ranges?: readonly ValueRange[] | undefined;
}

/**
 * Finds the sums of the mean or deviation to which the sum at `index` belongs. Undefined unless
 * that sum adds up one argument's centred values, or their squares.
 */
export const momentsAt = (measures: readonly CentredMeasure[], index: number): Moments | undefined => {
  // A measure's first sum is its count. A deviation has one sum more than a mean, and is preferred.
  const [fullest] = measures
    .filter(({ sums, ranges }) => ranges?.length === 1 && sums.slice(1).includes(index))
    .toSorted((a, b) => b.sums.length - a.sums.length);
  if (!fullest) return undefined;
  const [count, values, squares] = fullest.sums;
  return { count: count!, values: values!, squares, declared: fullest.ranges![0]! };
};

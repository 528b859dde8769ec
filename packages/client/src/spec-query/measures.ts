/** Gives the counts, sums, means and quantiles of `spec.query` their intervals. */
import { attributeLabelOf, type AttributeLabel, type Catalogue } from '@scs/protocol/catalogue';
import type { PlanMeasure } from '@scs/protocol/plan';
import type { TaskResult } from '@scs/protocol/task';
import { nearestPossible, plusOrMinus } from '@scs/statistics/answer';
import {
  clampInterval,
  countHalfWidth,
  rankHalfWidth,
  sumHalfWidth,
  type AdditiveMeasure,
  type NoiseParameters,
  type QuantileMeasure,
} from './interval.ts';

const abs = (value: bigint): bigint => (value < 0n ? -value : value);

/** Formats a / b with two decimals, rounded half up, such as "38.13". b must be positive. */
export const formatRatio = (a: bigint, b: bigint): string => {
  // This is 100 |a| / b + 1/2, which the integer division rounds down.
  const hundredths = (200n * abs(a) + b) / (2n * b);
  const sign = a < 0n && hundredths > 0n ? '-' : '';
  const digits = String(hundredths).padStart(3, '0');
  return `${sign}${digits.slice(0, -2)}.${digits.slice(-2)}`;
};

/** Formats a rank as a decimal, such as 0.95 for 95/100. */
const rankText = ({ numerator, denominator }: { readonly numerator: number; readonly denominator: number }): string =>
  `0.${String(numerator).padStart(String(denominator).length - 1, '0')}`;
export const measureName = (measure: PlanMeasure): string =>
  measure.kind === 'quantile'
    ? `quantile ${rankText(measure.rank)} of ${measure.column}`
    : `${measure.kind} of ${measure.column}`;

export const measureWords = ({ column }: PlanMeasure, catalogue: Catalogue | undefined): AttributeLabel | undefined => {
  const attribute = catalogue?.canonicalAttributes.find(({ name }) => name === column);
  return attribute && attributeLabelOf(attribute);
};

/** A measure in a cell that is not suppressed. */
export interface MeasureDisplay {
  readonly value: string;
  /**
   * The ends of the 95 % interval, in the attribute's units. A quantile's may be open at either
   * end.
   */
  readonly from?: string;
  readonly to?: string;
  /** A quantile has this exclusive upper end in place of `to`. It is a value of the grid. */
  readonly below?: string;
  readonly mostlyNoise?: true;
  /** Says how the totals were clipped, or why a quantile has no interval. */
  readonly note?: string;
}

export const displayCount = (result: NoiseParameters, count: bigint): MeasureDisplay => {
  const { low, high } = nearestPossible(Number(count), plusOrMinus(Number(count), countHalfWidth(result)));
  return { value: String(count), from: String(low), to: String(high), ...(low === 0 && { mostlyNoise: true }) };
};

export const clippingOf = ({ low, high }: AdditiveMeasure): string => `each subject's total clipped to ${low}..${high}`;

/** Whether noise alone may explain a sum. A negative sum counts only if totals can be negative. */
const isSumMostlyNoise = (sum: bigint, halfWidth: bigint, measure: AdditiveMeasure): boolean => {
  const size = measure.low < 0 ? abs(sum) : sum;
  return size <= halfWidth;
};

/**
 * Gives a sum its interval. The value is not clamped, so that sums of several results can be added
 * without bias.
 */
const displaySum = (sum: bigint, measure: AdditiveMeasure, result: TaskResult): MeasureDisplay => {
  const width = BigInt(sumHalfWidth(measure, result));
  // The clipping bounds limit only the sign of the true sum. `farthest` cuts nothing off.
  const farthest = abs(sum) + width;
  const leastPossible = measure.low < 0 ? -farthest : 0n;
  const mostPossible = measure.high > 0 ? farthest : 0n;
  const [from, to] = clampInterval([sum - width, sum + width], [leastPossible, mostPossible]);
  return {
    value: String(sum),
    from: String(from),
    to: String(to),
    ...(isSumMostlyNoise(sum, width, measure) && { mostlyNoise: true }),
    note: clippingOf(measure),
  };
};

/**
 * Gives a mean its interval. Assumes that the sum and the count each lie within their own interval.
 * A mean always lies within the clipping bounds of a subject's total.
 */
const displayMean = (sum: bigint, count: bigint, measure: AdditiveMeasure, result: TaskResult): MeasureDisplay => {
  const sumWidth = BigInt(sumHalfWidth(measure, result));
  const countWidth = BigInt(countHalfWidth(result));
  const lowSum = sum - sumWidth;
  const highSum = sum + sumWidth;
  const fewestPeople = count > countWidth ? count - countWidth : 1n;
  const mostPeople = count + countWidth;
  const lowMean = Number(formatRatio(lowSum, lowSum < 0n ? fewestPeople : mostPeople));
  const highMean = Number(formatRatio(highSum, highSum < 0n ? mostPeople : fewestPeople));
  const [from, to] = clampInterval([lowMean, highMean], [measure.low, measure.high]);
  const value = Math.min(Math.max(Number(formatRatio(sum, count)), from), to);
  const spansWholeRange = from === measure.low && to === measure.high;
  const isMostlyNoise = count <= countWidth || spansWholeRange || isSumMostlyNoise(sum, sumWidth, measure);
  return {
    value: value.toFixed(2),
    from: from.toFixed(2),
    to: to.toFixed(2),
    ...(isMostlyNoise && { mostlyNoise: true }),
    note: clippingOf(measure),
  };
};

/** Results from before protocol version 4 have no range, so only their rank's error is known. */
const rankErrorText = (count: bigint, measure: QuantileMeasure, result: TaskResult): string => {
  const rank = measure.rank.numerator / measure.rank.denominator;
  const error = rankHalfWidth(measure, result) / Number(count);
  const shareText = (share: number): string => Math.min(Math.max(share, 0), 1).toFixed(2);
  return `no interval: noise may have moved the rank to between ${shareText(rank - error)} and ${shareText(rank + error)}`;
};

/**
 * Gives a quantile its interval, from the bins that may hold it. Each total is rounded down to the
 * grid, whose outer bins are open.
 */
const displayQuantile = (
  value: bigint,
  [firstBin, lastBin]: readonly [number, number],
  { grid }: QuantileMeasure,
): MeasureDisplay => {
  const from = firstBin > 0 ? grid[firstBin] : undefined;
  const below = grid[lastBin + 1];
  return {
    value: String(value),
    ...(from !== undefined && { from: String(from) }),
    ...(below !== undefined && { below: String(below) }),
    ...(from === undefined && below === undefined && { mostlyNoise: true }),
  };
};

/**
 * Throws RangeError if the cell lacks the measure's values, since a sealed result is untrusted
 * input.
 */
export const displayMeasure = (
  result: TaskResult,
  cell: TaskResult['cells'][number],
  measureIndex: number,
): MeasureDisplay => {
  const measure = result.measures?.[measureIndex];
  const value = cell.values?.[measureIndex];
  if (!measure || value === undefined || cell.count === undefined || cell.count <= 0n)
    throw new RangeError('a measured cell lacks its values');
  if (measure.kind === 'quantile') {
    const range = result.quantileRanges?.[result.cells.indexOf(cell)]?.[measureIndex];
    if (range) return displayQuantile(value, range, measure);
    return { value: String(value), note: rankErrorText(cell.count, measure, result) };
  }
  return measure.kind === 'mean' ? displayMean(value, cell.count, measure, result) : displaySum(value, measure, result);
};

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

/** Formats a / b with two decimals, rounded half up, such as "38.13". b must be positive. */
export const formatRatio = (a: bigint, b: bigint): string => {
  const scaled = (200n * (a < 0n ? -a : a) + b) / (2n * b);
  const digits = String(scaled).padStart(3, '0');
  return `${a < 0n && scaled > 0n ? '-' : ''}${digits.slice(0, -2)}.${digits.slice(-2)}`;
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
const sumMarks = (
  sum: bigint,
  width: bigint,
  measure: AdditiveMeasure,
): Pick<MeasureDisplay, 'mostlyNoise' | 'note'> => ({
  ...((sum < 0n && measure.low < 0 ? -sum : sum) <= width && { mostlyNoise: true }),
  note: clippingOf(measure),
});

/**
 * Gives a sum its interval. The value is not clamped, so that sums of several results can be added
 * without bias.
 */
const displaySum = (sum: bigint, measure: AdditiveMeasure, result: TaskResult): MeasureDisplay => {
  const width = BigInt(sumHalfWidth(measure, result));
  const reach = (sum < 0n ? -sum : sum) + width;
  const [from, to] = clampInterval(
    [sum - width, sum + width],
    [measure.low < 0 ? -reach : 0n, measure.high > 0 ? reach : 0n],
  );
  return { value: String(sum), from: String(from), to: String(to), ...sumMarks(sum, width, measure) };
};

/**
 * Gives a mean its interval. Assumes that the sum and the count each lie within their own interval.
 * A mean always lies within the clipping bounds of a subject's total.
 */
const displayMean = (sum: bigint, count: bigint, measure: AdditiveMeasure, result: TaskResult): MeasureDisplay => {
  const sumWidth = BigInt(sumHalfWidth(measure, result));
  const countWidth = BigInt(countHalfWidth(result));
  const low = sum - sumWidth;
  const high = sum + sumWidth;
  const fewestPeople = count > countWidth ? count - countWidth : 1n;
  const mostPeople = count + countWidth;
  const noisy = [
    Number(formatRatio(low, low < 0n ? fewestPeople : mostPeople)),
    Number(formatRatio(high, high < 0n ? mostPeople : fewestPeople)),
  ] as const;
  const [from, to] = clampInterval(noisy, [measure.low, measure.high]);
  const value = Math.min(Math.max(Number(formatRatio(sum, count)), from), to);
  return {
    value: value.toFixed(2),
    from: from.toFixed(2),
    to: to.toFixed(2),
    ...((count <= countWidth || (from === measure.low && to === measure.high)) && { mostlyNoise: true }),
    ...sumMarks(sum, sumWidth, measure),
  };
};

/**
 * Gives a quantile its interval. Each total is rounded down to the grid. Results from before
 * protocol version 4 have no `range`, so only the error of their rank is known.
 */
const displayQuantile = (
  [value, count]: readonly [bigint, bigint],
  range: readonly [number, number] | undefined,
  measure: QuantileMeasure,
  result: TaskResult,
): MeasureDisplay => {
  const { grid, rank } = measure;
  if (!range) {
    const error = rankHalfWidth(measure, result) / Number(count);
    const [from, to] = [-error, error].map((shift) =>
      Math.min(Math.max(rank.numerator / rank.denominator + shift, 0), 1).toFixed(2),
    );
    return { value: String(value), note: `no interval: noise may have moved the rank to between ${from} and ${to}` };
  }
  const from = range[0] > 0 ? grid[range[0]] : undefined;
  const below = grid[range[1] + 1];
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
    const range = result.quantileRanges?.[result.cells.indexOf(cell)]?.[measureIndex] ?? undefined;
    return displayQuantile([value, cell.count], range, measure, result);
  }
  return measure.kind === 'mean' ? displayMean(value, cell.count, measure, result) : displaySum(value, measure, result);
};

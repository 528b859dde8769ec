/**
 * The error of a mean whose values are added up around the middle of their range (ADR 0114). The
 * size of such a sum says nothing, so the error is held against the sum of the values themselves.
 */
import type { Interval } from '../../answer/gaussian.ts';
import type { EstimatedSum } from '../../answer/true-sums.ts';
import { centringOf } from '../../centring.ts';
import type { PrivateAggregate } from '../../planner/model.ts';

export interface CentredMean {
  /** The index of the sum that counts its values. */
  readonly count: number;
  readonly range: Interval;
}

/** The cells of a sum that are shown. */
export interface ShownCells {
  readonly values: readonly number[];
  readonly halfWidths: readonly number[];
}

/** Undefined unless the sum at `index` has the centred values of a mean. */
export const centredMeanAt = ({ block }: PrivateAggregate, index: number): CentredMean | undefined => {
  const mean = block.measures.find(({ statistic, sums }) => statistic.kind === 'mean' && sums[1] === index);
  const [count] = mean?.sums ?? [];
  const [range] = mean?.ranges ?? [];
  return range && count !== undefined ? { count, range } : undefined;
};

/** The count's noise matters as far as the mean lies from the middle. `size` has no sign. */
export const distanceFromMiddle = ({ range }: CentredMean, size: number): number => {
  const { middle, reach } = centringOf(range);
  const hasOneSign = range.low >= 0 || range.high <= 0;
  return Math.min(reach, hasOneSign ? Math.abs(size - Math.abs(middle)) : size + Math.abs(middle));
};

const halfOf = ({ low, high }: Interval): number => (high - low) / 2;

/** A centred sum gives the sums of its values, with the count's part of their mean's error. */
export const shownCells = (aggregate: PrivateAggregate, sums: readonly EstimatedSum[], index: number): ShownCells => {
  const { noised, value, interval } = sums[index]!;
  const shown = [...noised.values.keys()].filter((cell) => noised.values[cell] !== null);
  const mean = centredMeanAt(aggregate, index);
  if (!mean) return { values: shown.map(value), halfWidths: shown.map(interval).map(halfOf) };
  const count = sums[mean.count]!;
  const { middle, reach } = centringOf(mean.range);
  const distance = (cell: number): number => Math.min(reach, Math.abs(value(cell)) / Math.max(1, count.value(cell)));
  return {
    values: shown.map((cell) => value(cell) + middle * count.value(cell)),
    halfWidths: shown.map((cell) => Math.hypot(halfOf(interval(cell)), distance(cell) * halfOf(count.interval(cell)))),
  };
};

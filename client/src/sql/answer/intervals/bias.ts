/**
 * Finds the sides on which an interval is open, because a bias there has no estimate. Each side is
 * an infinite shift of the interval's end.
 */
import type { PrintableMeasure } from '../printable.ts';
import { isClipped, type EstimatedAggregate } from '../scaling-report.ts';

export const BOTH_SIDES = [-Infinity, Infinity];

const lacksPart = ({ answer, sums }: EstimatedAggregate, index: number): boolean =>
  sums[index]!.noEstimate !== undefined || answer.hasCappedPeople === true || isClipped(answer);

export const mayBeBiased = (estimated: EstimatedAggregate, { sums }: PrintableMeasure): boolean =>
  sums.some((index) => lacksPart(estimated, index));

/** A sum that lacks a part is too near to zero, and so is a mean whose count is complete. */
export const openSides = (estimated: EstimatedAggregate, measure: PrintableMeasure, cell: number): number[] => {
  const { statistic, sums, ranges, possible } = measure;
  if (!mayBeBiased(estimated, measure)) return [];
  if (statistic.kind === 'count' || statistic.kind === 'distinct') return [Infinity];
  const hasCompleteCount = statistic.kind === 'mean' && !ranges && !lacksPart(estimated, sums[0]!);
  if (!possible || !(statistic.kind === 'sum' || hasCompleteCount)) return BOTH_SIDES;
  // Without a range, the missing part is taken to have the sign of the rest.
  const index = sums.at(-1)!;
  const hasRange = estimated.aggregate.sums[index]!.rowLimit !== undefined || possible.low >= 0 || possible.high <= 0;
  const { low, high } = hasRange ? possible : estimated.sums[index]!.interval(cell);
  return BOTH_SIDES.filter((side) => (side < 0 ? low < 0 : high > 0));
};

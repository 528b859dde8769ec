/**
 * Finds the sides on which an interval is open, because a bias there has no estimate. Each side is
 * an infinite shift of the interval's end.
 */
import { UNBOUNDED } from '../../numbers/gaussian.ts';
import type { PrintableMeasure } from '../printable.ts';
import { isClipped } from '../clipping/report.ts';
import type { EstimatedAggregate } from '../sums.ts';
import { isAdditive, isMean, rangeOf } from '../estimate/statistics.ts';

export const BOTH_SIDES = [-Infinity, Infinity];

const lacksPart = (estimated: EstimatedAggregate, index: number): boolean =>
  estimated.sums[index]!.noEstimate !== undefined || estimated.answer.hasCappedPeople === true;

/** Whether a count, a sum or a mean reads a sum whose cells' losses are unknown. Other statistics are not judged. */
export const isUnmeasured = ({ sums }: EstimatedAggregate, measure: PrintableMeasure): boolean =>
  (isAdditive(measure) || isMean(measure)) && measure.sums.some((index) => sums[index]!.isUnmeasured);

const hasUnlimitedBias = (estimated: EstimatedAggregate, measure: PrintableMeasure): boolean =>
  measure.sums.some((index) => lacksPart(estimated, index)) || isUnmeasured(estimated, measure);

/** Lost events are a bias too, but one with a limit (lost-events.ts). */
export const mayBeBiased = (estimated: EstimatedAggregate, measure: PrintableMeasure): boolean =>
  hasUnlimitedBias(estimated, measure) || isClipped(estimated);

/** A sum that lacks a part is too near to zero, and so is a mean whose count is complete. */
export const openSides = (estimated: EstimatedAggregate, measure: PrintableMeasure): number[] => {
  const { aggregate, answer } = estimated;
  const { statistic, sums, ranges } = measure;
  if (!hasUnlimitedBias(estimated, measure)) return [];
  // A join that lacks somebody's rows may put them into another cell, as NOT EXISTS does.
  if (aggregate.isJoined && answer.hasCappedPeople) return BOTH_SIDES;
  if (statistic.kind === 'distinct') return [Infinity];
  const lacksCount = lacksPart(estimated, sums[0]!) || estimated.sums[sums[0]!]!.isUnmeasured;
  const hasCompleteCount = statistic.kind === 'mean' && !ranges && !lacksCount;
  const { low, high } = isAdditive(measure) || hasCompleteCount ? rangeOf(measure) : UNBOUNDED;
  return BOTH_SIDES.filter((side) => (side < 0 ? low < 0 : high > 0));
};

/** The values that the statement, the declarations and a cell's count of people leave a measure. */
import type { PrintableMeasure } from '../printable.ts';
import { isClipped } from '../clipping/report.ts';
import { isAdditive, rangeOf } from '../estimate/statistics.ts';
import { clamp, Z95, type Interval } from '../../numbers/gaussian.ts';
import type { EstimatedAggregate } from '../sums.ts';

/** Two intervals of 95 % hold together less often, so one of noise alone is cut further out. */
const SURE_DEVIATIONS = 3;

/** A bound by hand may lie above the row limit, and people then count for that much. */
const largestNorm = ({ aggregate, answer }: EstimatedAggregate, index: number): number => {
  const { maxNorm, limit = Infinity } = aggregate.sums[index]!;
  return Math.min(maxNorm, Math.max(limit, answer.bounds?.[index] ?? Infinity));
};

/** An upper limit of a cell's people. Infinite where the count may lack any number of them. */
const mostPeople = (estimated: EstimatedAggregate, cell: number, deviations: number): number => {
  const { aggregate, answer, sums } = estimated;
  const isDerived = sums[0]!.noised !== answer.sums[0];
  if (
    !answer.bounds ||
    isDerived ||
    aggregate.factors[0] !== undefined ||
    answer.hasCappedPeople ||
    isClipped(estimated)
  )
    return Infinity;
  const { values, deviation } = answer.sums[0]!;
  // A person in many cells counts for less than one in each.
  return (values[cell]! + deviations * deviation) * Math.max(1, largestNorm(estimated, 0) / answer.bounds[0]!);
};

const largestSize = (estimated: EstimatedAggregate, measure: PrintableMeasure, cell: number): number => {
  const {
    statistic,
    sums: [first = 0, second = 0],
    ranges,
  } = measure;
  if (statistic.kind === 'mean' || statistic.kind === 'sampleMean')
    return ranges ? Infinity : largestNorm(estimated, second);
  if (!isAdditive(measure)) return Infinity;
  const { losses, noEstimate } = estimated.sums[first]!;
  const people = mostPeople(estimated, cell, (losses ?? noEstimate) ? Z95 : SURE_DEVIATIONS);
  return people * (estimated.aggregate.sums[first]!.of.fn === 'people' ? 1 : largestNorm(estimated, first));
};

export const knownRange = (estimated: EstimatedAggregate, measure: PrintableMeasure, cell: number): Interval => {
  const size = largestSize(estimated, measure, cell) / (measure.divisor ?? 1);
  const most = measure.whole ? Math.ceil(size) : size;
  return { low: clamp(-most, rangeOf(measure)), high: clamp(most, rangeOf(measure)) };
};

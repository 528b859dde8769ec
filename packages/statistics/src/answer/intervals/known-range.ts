/**
 * Finds the values that a measure can have in one cell, from the statement, the declarations and
 * the cell's count of people. At most 100 people with at most 5 rows each have at most 500 rows.
 */
import type { PrintableMeasure } from '../printable.ts';
import { isClipped } from '../clipping/report.ts';
import { isAdditive, rangeOf } from '../estimate/statistics.ts';
import { clamp, Z95, type Interval } from '../../numbers/gaussian.ts';
import type { EstimatedAggregate } from '../sums.ts';

/**
 * The margin on the count of people, in standard deviations, for a sum whose only error is noise.
 * Cutting its 95 % interval at another 95 % limit would make it hold less often.
 */
const SURE_DEVIATIONS = 3;

/**
 * The most that one person adds to a sum. `maxNorm` follows from the statement, and `limit` from
 * the tables' declared row limits. A contribution bound that the user set above `limit` replaces
 * it.
 */
const largestNorm = ({ aggregate, answer }: EstimatedAggregate, index: number): number => {
  const { maxNorm, limit = Infinity } = aggregate.sums[index]!;
  return Math.min(maxNorm, Math.max(limit, answer.bounds?.[index] ?? Infinity));
};

/** An upper limit of a cell's people. Infinite where the count may lack any number of them. */
const mostPeople = (estimated: EstimatedAggregate, cell: number, deviations: number): number => {
  const { aggregate, answer, sums } = estimated;
  // Sum 0 counts people. It is a new object if it was added up from a finer stored table.
  const isDerived = sums[0]!.noised !== answer.sums[0];
  const isClippedWithOtherSums = aggregate.factors[0] !== undefined;
  if (!answer.bounds || isDerived || isClippedWithOtherSums) return Infinity;
  if (answer.hasCappedPeople || isClipped(estimated)) return Infinity;
  const { values, deviation } = answer.sums[0]!;
  // A person in many cells counts for less than one in each.
  return (values[cell]! + deviations * deviation) * Math.max(1, largestNorm(estimated, 0) / answer.bounds[0]!);
};

/** An upper limit of the measure's absolute value, before its divisor. */
const largestSize = (estimated: EstimatedAggregate, measure: PrintableMeasure, cell: number): number => {
  const { kind } = measure.statistic;
  if (kind === 'mean' || kind === 'sampleMean') {
    // A mean reads a count, and then the sum of its values. `rangeOf` has its declared range.
    const valuesIndex = measure.sums[1] ?? 0;
    return measure.ranges ? Infinity : largestNorm(estimated, valuesIndex);
  }
  if (!isAdditive(measure)) return Infinity;
  const index = measure.sums[0] ?? 0;
  const { losses, noEstimate } = estimated.sums[index]!;
  const hasOnlyNoise = !losses && !noEstimate;
  const people = mostPeople(estimated, cell, hasOnlyNoise ? SURE_DEVIATIONS : Z95);
  const countsPeople = estimated.aggregate.sums[index]!.of.fn === 'people';
  return countsPeople ? people : people * largestNorm(estimated, index);
};

export const knownRange = (estimated: EstimatedAggregate, measure: PrintableMeasure, cell: number): Interval => {
  const size = largestSize(estimated, measure, cell) / (measure.divisor ?? 1);
  const most = measure.whole ? Math.ceil(size) : size;
  return { low: clamp(-most, rangeOf(measure)), high: clamp(most, rangeOf(measure)) };
};

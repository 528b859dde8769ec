/**
 * Finds the values that a measure can have in one cell, from the statement, the declarations and
 * the cell's count of people. At most 100 people with at most 5 rows each have at most 500 rows.
 *
 * A measure, such as a mean, is computed from sums, whose indexes it lists. An index finds a sum's
 * definition in `aggregate`, its released values in `answer`, and its estimate in `estimated`.
 */
import { deviationAt } from '@scs/protocol/sql';
import type { PrintableMeasure } from '../printable.ts';
import { isClipped } from '../clipping/report.ts';
import { isAdditive, rangeOf } from '../estimate/statistics.ts';
import { clamp, Z95, type Interval } from '../../numbers/gaussian.ts';
import type { EstimatedAggregate, EstimatedSum } from '../sums.ts';

/** The index of the sum that counts people. */
const PEOPLE = 0;

/** A margin, in standard deviations, that noise almost never exceeds. */
const SURE_DEVIATIONS = 3;

/**
 * The margin on the count of people, in standard deviations. If a sum's only error is noise, its
 * 95 % confidence interval is exact, and cutting it at another 95 % limit would make it hold less
 * often. A sum that may be clipped has no exact interval to preserve, and gets the usual margin.
 */
const peopleMargin = ({ losses: clippingLosses, noEstimate: whyLossIsUnknown }: EstimatedSum): number =>
  clippingLosses || whyLossIsUnknown ? Z95 : SURE_DEVIATIONS;

/**
 * The most that one person adds to a sum. `maxNorm` follows from the statement, and `limit` from
 * the tables' declared row limits. A contribution bound that the user set above `limit` replaces
 * it.
 */
const largestContribution = ({ aggregate, answer }: EstimatedAggregate, index: number): number => {
  const { maxNorm, limit = Infinity } = aggregate.sums[index]!;
  return Math.min(maxNorm, Math.max(limit, answer.bounds?.[index] ?? Infinity));
};

/** An upper limit of a cell's people. Infinite where the count may lack any number of them. */
const mostPeople = (estimated: EstimatedAggregate, cell: number, deviations: number): number => {
  const { aggregate, answer, sums: estimates } = estimated;
  const { factors: sharedClippingFactors } = aggregate;
  const releasedCount = answer.sums[PEOPLE]!;
  // The estimate has a count of its own if it was added up from a finer stored table.
  const isDerived = estimates[PEOPLE]!.noised !== releasedCount;
  const isClippedWithOtherSums = sharedClippingFactors[PEOPLE] !== undefined;
  if (!answer.bounds || isDerived || isClippedWithOtherSums) return Infinity;
  if (answer.hasCappedPeople || isClipped(estimated)) return Infinity;
  // A person in many cells counts for less than one in each.
  const mostPeoplePerUnit = Math.max(1, largestContribution(estimated, PEOPLE) / answer.bounds[PEOPLE]!);
  return (releasedCount.values[cell]! + deviations * deviationAt(releasedCount, cell)) * mostPeoplePerUnit;
};

/** An upper limit of the measure's absolute value, before its divisor. */
const largestSize = (estimated: EstimatedAggregate, measure: PrintableMeasure, cell: number): number => {
  const { aggregate, sums: estimates } = estimated;
  const { sums: sumIndexes } = measure;
  const { kind } = measure.statistic;
  if (kind === 'mean' || kind === 'sampleMean') {
    // A mean reads a count, and then the sum of its values. `rangeOf` has its declared range.
    const valuesIndex = sumIndexes[1] ?? PEOPLE;
    return measure.ranges ? Infinity : largestContribution(estimated, valuesIndex);
  }
  if (!isAdditive(measure)) return Infinity;
  const index = sumIndexes[0] ?? PEOPLE;
  const people = mostPeople(estimated, cell, peopleMargin(estimates[index]!));
  const definition = aggregate.sums[index]!;
  const countsPeople = definition.of.fn === 'people';
  return countsPeople ? people : people * largestContribution(estimated, index);
};

export const knownRange = (estimated: EstimatedAggregate, measure: PrintableMeasure, cell: number): Interval => {
  const size = largestSize(estimated, measure, cell) / (measure.divisor ?? 1);
  const most = measure.whole ? Math.ceil(size) : size;
  return { low: clamp(-most, rangeOf(measure)), high: clamp(most, rangeOf(measure)) };
};

/**
 * Bounds what a join's limit on events has taken from a measure (docs/design/joins.md, "Lost events"). The answer counts
 * the people who lost some. Each of them moves a count of people by one at most, and a sum by what the tables allow one
 * person. A shift is infinite where nothing limits it.
 */
import { heldAtMost } from '@scs/protocol/catalogue';
import { UNBOUNDED, type Interval } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import { peopleIn } from '../clipping/hidden-loss.ts';
import { isClipped } from '../clipping/report.ts';
import { populationOf } from '../clipping/tail.ts';
import { isAdditive, isMean, noisedValue, rangeOf } from '../estimate/statistics.ts';
import type { PrintableMeasure } from '../printable.ts';
import type { EstimatedAggregate } from '../sums.ts';
import { noisedCount, NOT_NEGATIVE } from './possible.ts';

/** The most that one person adds to a cell of the sum. */
const mostOfOnePerson = ({ aggregate, answer }: EstimatedAggregate, index: number): number => {
  const { of, maxNorm, limit = Infinity } = aggregate.sums[index]!;
  if (of.fn === 'people') return 1;
  // With the effect `none`, only people who exceed the declared limits lose events.
  const declared = aggregate.clipped?.effect === 'none' ? Infinity : limit;
  return Math.min(maxNorm, declared, (answer.staysClipped ? answer.bounds?.[index] : undefined) ?? Infinity);
};

/** The most that so many people add to all cells, if they are the heaviest that the tables declare. */
const mostOfHeaviest = ({ aggregate, answer, sums }: EstimatedAggregate, index: number, people: number): number => {
  const { heaviest } = aggregate.sums[index]!;
  const { plain, noised, value } = sums[index]!;
  const histogram = answer.histograms?.[index];
  if (heaviest === undefined || !histogram || !plain || plain.range) return Infinity;
  const everybody = peopleIn(populationOf(histogram, plain.sum));
  const share = Math.max(heaviest / 100, heldAtMost(heaviest, people, everybody));
  const kept = total(noised.values.map((shown, cell) => (shown === null ? 0 : value(cell))));
  return share < 1 && kept > 0 ? (kept * share) / (1 - share) : Infinity;
};

/** The ends of the truth minus the sum. `terms` has the signs that a person's part of it can have. */
const shiftsOfSum = (estimated: EstimatedAggregate, index: number, terms: Interval): number[] => {
  const { aggregate, answer } = estimated;
  const people = noisedCount(answer.clipped!.values[0]!, answer.clipped!.deviation).high;
  const hasBothSigns = terms.low < 0 && terms.high > 0;
  const byLimits = people * mostOfOnePerson(estimated, index);
  const most = hasBothSigns ? byLimits : Math.min(byLimits, mostOfHeaviest(estimated, index, people));
  if (aggregate.clipped?.effect === 'fewerRows') return [terms.low < 0 ? -most : 0, terms.high > 0 ? most : 0];
  // A missing event may put its person into another cell, as NOT EXISTS does, or turn the sign of their part.
  return hasBothSigns ? [-2 * most, 2 * most] : [-most, most];
};

/** A mean is extreme where its count and its sum are. */
const shiftsOfMean = (estimated: EstimatedAggregate, measure: PrintableMeasure, cell: number): number[] => {
  const { sums } = estimated;
  const [count, sum] = measure.sums as [number, number];
  const ofCount = shiftsOfSum(estimated, count, NOT_NEGATIVE);
  const ofSum = shiftsOfSum(estimated, sum, measure.ranges ? UNBOUNDED : rangeOf(measure));
  const mayBeEmpty = sums[count]!.interval(cell).low + ofCount[0]! <= 0;
  if (mayBeEmpty || ![...ofCount, ...ofSum].every(Number.isFinite)) return [-Infinity, Infinity];
  const meanWith = (byCount: number, bySum: number): number => {
    const moved = sums.map((one, index) => {
      const shift = (index === count ? byCount : 0) + (index === sum ? bySum : 0);
      return { ...one, value: () => one.value(cell) + shift };
    });
    return noisedValue(measure, moved, cell, 0).value;
  };
  return ofCount.flatMap((byCount) => ofSum.map((bySum) => meanWith(byCount, bySum) - meanWith(0, 0)));
};

/** How far the truth may lie from the measure, to each side. Empty unless many people may have lost events. */
export const shiftsByLostEvents = (
  estimated: EstimatedAggregate,
  measure: PrintableMeasure,
  cell: number,
): number[] => {
  if (!isClipped(estimated)) return [];
  if (isMean(measure)) return shiftsOfMean(estimated, measure, cell);
  const onlyLacksValues = measure.statistic.kind === 'distinct' && estimated.aggregate.clipped?.effect === 'fewerRows';
  if (!isAdditive(measure)) return onlyLacksValues ? [Infinity] : [-Infinity, Infinity];
  const shifts = shiftsOfSum(estimated, measure.sums[0]!, rangeOf(measure)).filter((shift) => shift !== 0);
  return shifts.map(
    (shift) => (measure.whole ? Math.sign(shift) * Math.ceil(Math.abs(shift)) : shift) / (measure.divisor ?? 1),
  );
};

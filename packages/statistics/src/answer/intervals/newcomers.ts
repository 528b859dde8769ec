/**
 * A borrowed histogram can't show people who have since begun to add far more. Only the answer's own
 * noised count of clipped people has them, and it does not say how far above the bound they are.
 */
import { BORROWING } from '../../tuning.ts';
import { total } from '../../numbers/total.ts';
import { meanClippedPeople } from '../clipping/loss.ts';
import { quantilesOf } from '../clipping/restored-sum.ts';
import { populationOf } from '../clipping/tail.ts';
import { isAdditive } from '../estimate/statistics.ts';
import { limitUnder } from '../row-limit.ts';
import type { EstimatedAggregate } from '../sums.ts';

/** The people whom the count has beyond the histograms, and those whom its noise can hide. */
const newcomersIn = ({ answer, sums }: EstimatedAggregate): number => {
  const count = answer.scaledDownUnderFound ?? answer.scaledDown;
  if (!count) return 0;
  const expected = sums.map(({ plain }, index) => {
    const histogram = answer.histograms?.[index];
    if (!histogram || !plain) return 0;
    return meanClippedPeople({ population: populationOf(histogram, plain.sum), bound: plain.bound });
  });
  return Math.max(0, (count.values[0] ?? 0) - total(expected)) + count.deviation;
};

/** Estimates the newcomers' loss to clipping, as a share of what the sum kept. Zero under its own histogram. */
export const lostToNewcomers = (estimated: EstimatedAggregate, index: number): number => {
  const { losses, plain } = estimated.sums[index]!;
  const histogram = estimated.answer.histograms?.[index];
  if (!histogram?.borrowed || !losses || !plain) return 0;
  const { sum, bound } = plain;
  // More rows alone would lower a mean, although they add to its sum too.
  const isTotal = estimated.aggregate.block.measures.some((one) => isAdditive(one) && one.sums[0] === index);
  if (sum.scale === 'count' && !isTotal) return 0;
  const norm = Math.min(BORROWING.newcomersTimesBound * bound, sum.maxNorm, limitUnder(sum, histogram));
  return (newcomersIn(estimated) * Math.max(0, norm - bound)) / quantilesOf(losses, ({ kept }) => kept)(0.5);
};

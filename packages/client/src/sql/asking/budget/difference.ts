/**
 * Turns the budget that an aggregate should have into the difference to buy, given an earlier answer to it
 * (docs/design/intervals.md, "Asking again"). Budgets are in rho.
 *
 * Measurements can be combined only under the same bounds. A far larger budget deserves higher ones, so the earlier
 * bounds are kept only if that gives a lower error than new ones would for the same payment.
 */
import { isDeepStrictEqual } from 'node:util';
import { isMeasured, overOf, sizedAs } from '@scs/planner';
import { uncentredPart } from '@scs/planner/formats';
import { boundOnGrid } from '@scs/protocol/rules';
import { binCount, type SumsStatement } from '@scs/protocol/sql';
import { boundText, plainSum, releasedSum } from '@scs/statistics/answer';
import { choiceNear, withoutFarTails, type BoundChoice } from '../bounds/choose-bound.ts';
import { cellsIn, halfWidthAt, possibleCellsIn, unitNoise, type SumBudget } from '../bounds/sum-bound.ts';
import type { Preparation } from '../preparation.ts';
import { measuresSame, type ReleasedAnswer } from '../stored/reuse.ts';
import { sumsPlan, type AggregateBudget } from './split.ts';
import { leastRhoOf } from './target-error.ts';

export interface Purchase {
  /** The budget that the answer rests on. */
  readonly whole: AggregateBudget;
  /** The part of it that the next Task buys. */
  readonly bought: AggregateBudget;
}

const withRho = (budget: AggregateBudget, rho: number): AggregateBudget => {
  const factor = rho / budget.rho;
  const scaled = <Part extends { readonly rho: number }>(part: Part): Part => ({ ...part, rho: factor * part.rho });
  const { sums, losses, scaledDown, clipped } = budget;
  const counts = { scaledDown: factor * scaledDown, clipped: factor * clipped };
  return { ...budget, ...counts, rho, sums: sums.map(scaled), losses: losses.map(scaled) };
};

/** The sum under its earlier bound. Undefined if that bound can't be judged, or would need another approval. */
const keptSum = (
  { aggregate, sums }: AggregateBudget,
  index: number,
  earlier: ReleasedAnswer,
  { known, setting }: Preparation,
): SumBudget | undefined => {
  const own = sums[index]!;
  const bound = earlier.bounds[index]!;
  const of = uncentredPart(earlier.planned.sums[index]!.of, earlier.planned.sums);
  const isSameSum = isDeepStrictEqual(of, own.of ?? own.sum.of);
  if (isSameSum && boundText(own.bound) === earlier.planned.sums[index]!.length) return own;
  if (own.source === 'statement') return { ...own, bound };
  if (setting.needsApproval && !(isSameSum && boundOnGrid(bound, of, cellsIn(aggregate)) === bound)) return undefined;
  if (!earlier.histograms?.[index])
    return { ...own, of, bound, choice: undefined, ...(own.sum.perRow && { source: 'perRow' }) };

  const histogram = known.histograms.get(aggregate.sumKeys[index]!);
  if (!histogram || !isDeepStrictEqual(histogram.weights, earlier.histograms[index].weights)) return undefined;
  const plain = plainSum(aggregate, earlier, index);
  const near = choiceNear(plain.bound, histogram, sizedAs(own.sum), possibleCellsIn(aggregate) * binCount(of));
  // A higher bound leaves no more doubt than today's.
  if (!near && bound < own.bound) return undefined;
  const choice = near ?? own.choice;
  const { range } = plain;
  return { ...own, of, bound, source: 'found', choice: choice && { ...choice, bound }, ...(range && { range }) };
};

const keptBudget = (wanted: AggregateBudget, earlier: ReleasedAnswer, preparation: Preparation) => {
  const sums = wanted.sums.flatMap((_, i) => keptSum(wanted, i, earlier, preparation) ?? []);
  if (sums.length < wanted.sums.length) return undefined;
  const kept = { ...wanted, sums };
  const [planned] = sumsPlan(overOf(preparation.report), [kept]).statements;
  return measuresSame(planned as SumsStatement, earlier.planned) ? kept : undefined;
};

/** An accuracy in the sum's unit is that of the noise, and only a named percentage allows for far tails. */
const judged = (choice: BoundChoice, { budgetRequest: { within, target } }: Preparation): BoundChoice => {
  if (within !== undefined) return { ...choice, doubtHalfWidth: 0 };
  return target?.isRequired ? choice : withoutFarTails(choice);
};

/** The half width of each sum that the statement shows. */
const halfWidthsOf = (budget: AggregateBudget, preparation: Preparation, earlier?: ReleasedAnswer): number[] =>
  budget.sums.flatMap(({ sum, rho, bound, choice, centredNoise = 1 }, i) => {
    if (!isMeasured(budget.aggregate, i)) return [];
    const ownNoise = unitNoise(rho, preparation.setting.draws) * sum.sensitivity * centredNoise;
    const earlierNoise = earlier ? releasedSum(earlier, i).deviation / bound : Infinity;
    const noise = 1 / Math.hypot(1 / ownNoise, 1 / earlierNoise);
    return halfWidthAt({ bound, choice: choice && judged(choice, preparation) }, noise);
  });

const RHO_PRECISION = 1.005;

/** The least rho from `least` to `most` that is enough, or else `most`. */
const leastEnough = (least: number, most: number, isEnough: (rho: number) => boolean): number => {
  if (least >= most) return most;
  let [low, high] = [least, isEnough(least) ? least : most];
  while (high > low * RHO_PRECISION) {
    const middle = Math.sqrt(low * high);
    if (isEnough(middle)) high = middle;
    else low = middle;
  }
  return high;
};

/** `wanted` is the budget of a first answer, and `limit` the most rho that one could have. */
export const purchaseOf = (wanted: AggregateBudget, limit: number, preparation: Preparation): Purchase => {
  const { payments, budgetRequest, pricing } = preparation;
  const earlier = payments.get(wanted.aggregate.key)?.answer;
  if (!earlier) return { whole: wanted, bought: wanted };
  const least = Math.max(leastRhoOf(wanted), (pricing?.leastCharge ?? 0) / preparation.budgets.length);
  const namesAccuracy = budgetRequest.within !== undefined || budgetRequest.target?.isRequired;
  // A named accuracy is a promise, and must be kept also if the earlier answer is of no use to it.
  const left = namesAccuracy ? Infinity : limit - earlier.paidRho;
  const most = Math.min(wanted.rho, Math.max(least, left));
  const anew = withRho(wanted, most);
  if (wanted.sums.some(({ source }) => source === 'unknown')) return { whole: wanted, bought: anew };

  const kept = keptBudget(wanted, earlier, preparation);
  const isAsGoodAs = (other: AggregateBudget, rho: number): boolean => {
    const others = halfWidthsOf(other, preparation);
    return halfWidthsOf(withRho(kept!, rho), preparation, earlier).every((width, i) => width <= others[i]!);
  };
  if (!kept || !isAsGoodAs(anew, most)) return { whole: anew, bought: anew };
  const rho = leastEnough(Math.max(least, wanted.rho - earlier.rho), most, (one) => isAsGoodAs(wanted, one));
  return { whole: withRho(kept, earlier.rho + rho), bought: withRho(kept, rho) };
};

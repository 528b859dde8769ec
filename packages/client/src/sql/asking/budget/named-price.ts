/**
 * Tells a refused question what would give it the target error. A first Task shows too little for an exact forecast.
 * So a price is named only if a cautious forecast reaches the target, and all budgets are ruled out only if the most
 * hopeful one misses it. In between, the advice says that it can't tell, and names a budget whose answer can.
 */
import { ifSettable, mention, msg, type Message } from '@scs/protocol/core';
import type { Report } from '@scs/planner';
import { BOUND_SEARCH, TARGET_ERROR } from '@scs/statistics/tuning';
import {
  bestCaseFactor,
  errorAt,
  histogramsOf,
  leastError,
  rhoForError,
  visiblePart,
  worstCaseFactor,
  type Knowledge,
} from './expected-error.ts';
import { largestShare, percent } from './rounding.ts';
import { shortageOf } from './shortage.ts';
import { scaledSums, sharesOf, type AggregateBudget } from './split.ts';
import type { Pricing } from './target-error.ts';

interface Refused extends Knowledge {
  readonly report: Report;
  readonly budgetRequest: { readonly rho: number };
  /** The most rho that the question could take. */
  readonly limit: number;
}

const OTHER_WAYS = 'coarser cells or a longer period';

/** A first Task's noise hides the far tail, so what clipping takes is partly a guess. */
const restsOnTail = ({ sums }: AggregateBudget): boolean =>
  scaledSums({ sums }).some((i) => sums[i]!.source !== 'given');

/** The price grows with this power of the accuracy. Where people are clipped, more budget also raises the bound. */
export const pricePowerOf = ({ sums }: AggregateBudget): number =>
  sums.some(({ source, choice }) => source === 'unknown' || (choice && choice.doubt > 0)) ? TARGET_ERROR.pricePower : 2;

/**
 * The least error that a budget can give, whose forecast is `foretold`. That forecast is exact unless it has guessed
 * the cells' size or what clipping takes. Then only the number of people is sure.
 */
const leastErrorOf = (budget: AggregateBudget, foretold: number, refused: Refused): number => {
  const { aggregate, rho } = budget;
  if (!restsOnTail(budget) && bestCaseFactor(aggregate, refused) === 1) return foretold;
  const people = [...histogramsOf(aggregate, refused).values()].map((histogram) => visiblePart(histogram).people);
  const most = Math.max(0, ...people);
  return most > 0 ? Math.min(foretold, leastError(aggregate, rho, most, refused.setting)) : 0;
};

/** `error` is the forecast for all of the `limit`. */
export const priceAdvice = (limit: AggregateBudget, error: number, pricing: Pricing, refused: Refused): Message => {
  const { aggregate, rho } = limit;
  const { share } = sharesOf(refused.report.statements).find((one) => one.aggregate.key === aggregate.key)!;
  // The aggregate gets this rho of a whole budget, beside the other statements and a new search for bounds.
  const ofWhole = share * (1 - BOUND_SEARCH.share) * pricing.epochRho;
  const most = largestShare(pricing);
  const mostRho = most * ofWhole;
  const foretold = errorAt(aggregate, mostRho, refused);
  if (foretold === undefined)
    return msg`The Vaults hold too few people for it. It needs a larger ${mention('budget')} or coarser cells.`;
  const larger = msg`It needs a larger ${mention('budget')}, ${OTHER_WAYS}.`;
  const withShortage = (advice: Message, part: number): Message => {
    const shortage = shortageOf(part, pricing);
    return shortage ? msg`${advice} ${shortage}` : advice;
  };
  const tryWith = (part: number): Message =>
    ifSettable(withShortage(msg`Try ${mention('budget', percent(part))}, ${OTHER_WAYS}.`, part), larger);
  const usualRho = refused.budgetRequest.rho;
  const usual = refused.limit < usualRho ? tryWith(usualRho / pricing.epochRho) : undefined;
  if (foretold === Infinity) return msg`Too few people stand out from the noise to name a price. ${usual ?? larger}`;

  const { pricePower } = TARGET_ERROR;
  const priceOf = (wanted: number): number => {
    // The forecast keeps the doubt of today's histogram, but a larger budget buys a clearer one.
    const scaledRho = pricing.isRequired ? Infinity : rho * (error / wanted) ** pricePower;
    const foretoldRho = foretold > wanted ? Infinity : rhoForError(aggregate, wanted, mostRho, refused);
    return Math.min(foretoldRho, scaledRho) / ofWhole;
  };
  // A first Task sees no cells. A price for the guessed ones alone would leave a series of equal cells far too noisy.
  const worstCase = worstCaseFactor(aggregate, refused);
  const needed = priceOf(pricing.error * (pricing.isRequired ? 1 : Math.min(1, TARGET_ERROR.inEqualCells / worstCase)));
  const unless = restsOnTail(limit) ? ', unless a few people add far more than the rest' : '';
  if (needed <= most) {
    const enough = msg`About ${mention('budget', percent(needed))} would give ±${percent(pricing.error)}${unless}.`;
    return ifSettable(msg`${withShortage(enough, needed)} It needs less with ${OTHER_WAYS}.`, larger);
  }
  const whole = mention('budget', percent(most));
  const otherWays = pricing.isRequired ? msg`a larger ${mention('within')}, ${OTHER_WAYS}` : OTHER_WAYS;
  const least = leastErrorOf({ ...limit, rho: mostRho }, foretold, refused);
  if (least > pricing.error) {
    const even = ifSettable(msg` Even ${whole} would give ±${percent(least)} at best.`);
    return msg`No budget is enough.${even} It needs ${otherWays}.`;
  }
  const cautious = pricing.isRequired ? foretold : Math.min(foretold, error * (rho / mostRho) ** (1 / pricePower));
  const outlook = ifSettable(msg` With ${whole}, expect ±${percent(worstCase * cautious)} or better${unless}.`);
  const hopeful = priceOf(pricing.error);
  const advice = usual ?? (hopeful <= most ? tryWith(hopeful) : msg`It needs less with ${otherWays}.`);
  return msg`Too little is known to name a price.${outlook} ${advice}`;
};

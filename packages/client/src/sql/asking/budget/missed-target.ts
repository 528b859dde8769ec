/**
 * Says by how much an answer misses its target error, and what would meet it. An error is the half
 * width of the 95 % interval, as a share of a typical cell.
 */
import {
  ifSettable,
  mention,
  moreBudget,
  msg,
  noteOf,
  withAdvice,
  type Advice,
  type Message,
} from '@scs/protocol/core';
import { budgetName } from '@scs/protocol/governance';
import type { StatementResult } from '@scs/statistics/answer';
import type { PlannedStatement } from '@scs/planner';
import { BOUND_SEARCH, TARGET_ERROR } from '@scs/statistics/tuning';
import type { Preparation } from '../preparation.ts';
import type { AnsweredStatement } from '../stored/reuse.ts';
import { finalBudgets } from '../tasks.ts';
import {
  answeredError,
  ofMedianRow,
  ofMostRows,
  ofTypicalCell,
  type ColumnError,
  type RelativeError,
} from './answered-error.ts';
import { errorAt } from './expected-error.ts';
import { pricePowerOf } from './named-price.ts';
import { largestShare, percent, roundedUp } from './rounding.ts';
import { coarserGrouping } from './coarser-grouping.ts';
import { shortageOf } from './shortage.ts';
import { scaledSums, sharesOf, type AggregateBudget } from './split.ts';
import { judgedFor, pricedAmong, type Pricing, type Target } from './target-error.ts';

/** The target by which an answer is judged, and the keys of the aggregates that have it. */
type Judging = Target & Pick<Pricing, 'priced'>;

interface Miss extends RelativeError {
  /** The share of the cells that are not suppressed, if it is known. */
  readonly shownShare?: number;
}

interface MissText extends Advice {
  /** It completes "The error is". */
  readonly text: Message;
  /** The share of the budget that the remedy names, and the rho of this answer that counts toward it. */
  readonly price: { readonly share: number; readonly countedRho: number };
  /** The remedy that takes no larger budget. */
  readonly askWider: string;
}

/** The rho of a whole report in which this aggregate has its budget. */
const reportRhoBehind = (budget: AggregateBudget, { report }: Preparation): number => {
  const { share } = sharesOf(report.statements).find(({ aggregate }) => aggregate.key === budget.aggregate.key)!;
  const shareAfterBoundSearch = scaledSums(budget).length > 0 ? 1 - BOUND_SEARCH.share : 1;
  return budget.rho / share / shareAfterBoundSearch;
};

const budgetOf = (share: number, { period }: Target): Message =>
  ifSettable(mention('budget', percent(share)), `${percent(share)} of ${budgetName(period)}`);

const describeMiss = (
  { error, lasting, shownShare }: Miss,
  budget: AggregateBudget,
  reportRho: number,
  { report }: Preparation,
  target: Target,
): MissText => {
  const factor = Math.max(lasting / target.error, TARGET_ERROR.missed);
  const power = pricePowerOf(budget);
  const paidShare = reportRho / target.epochRho;
  // Noise alone takes the least share, so only that can rule out every budget.
  const leastShare = roundedUp(factor ** 2 * paidShare);
  const neededShare = roundedUp(factor ** power * paidShare);
  const most = largestShare(target);
  // Twice the people do what four times the budget does.
  const morePeople = `${roundedUp(factor ** (power / 2))} times the people`;

  const roughly = lasting < error ? 'at least' : 'about';
  const takes = `about ${percent(error)}. The target of ${percent(target.error)} takes`;
  const fault = `The error is about ${percent(error)}, and the target is ${percent(target.error)}.`;
  const widening = budget.aggregate.dimensions.length > 0 ? 'coarser cells' : 'a longer period';
  const wider = `${morePeople}, from a wider WHERE or ${widening}`;
  const askWider = `Ask about ${wider}.`;
  const advising = (share: number, countedRho = reportRho) => ({ fault, askWider, price: { share, countedRho } });
  if (neededShare <= most) {
    const text = msg`${takes} ${roughly} ${budgetOf(neededShare, target)}, or ${morePeople}`;
    return { ...advising(neededShare), text, remedy: moreBudget(percent(neededShare)) };
  }
  const best = msg`${budgetOf(most, target)} gives ${roughly} ${percent(lasting * (paidShare / most) ** (1 / power))}`;
  if (leastShare <= most) {
    const text = msg`${takes} at least ${budgetOf(leastShare, target)}, or ${morePeople}. Perhaps no budget is enough: ${best}`;
    return { ...advising(leastShare), text, remedy: moreBudget(percent(leastShare)) };
  }
  const coarser = coarserGrouping(report, budget.aggregate, leastShare / most, shownShare);
  if (coarser) {
    const share = Math.min(most, Math.max(paidShare, leastShare / coarser.saving));
    const way = msg`${budgetOf(share, target)} without ${coarser.keys} in GROUP BY`;
    const text = msg`${takes} ${roughly} ${way}, or ${morePeople}. As it stands, no budget is enough, but ${best}`;
    const remedy = share > paidShare ? msg`Try ${way}.` : `Leave ${coarser.keys} out of GROUP BY.`;
    return { ...advising(share, 0), text, remedy };
  }
  const text = msg`${takes} ${roughly} ${wider}. No budget is enough, but ${best}`;
  return { ...advising(most), text, remedy: msg`${askWider} As it stands, ${best}.` };
};

/** Describes the largest error that is clearly above the target. `spentRho` is all that is paid. */
const worstMiss = (
  preparation: Preparation,
  target: Judging,
  spentRho: number,
  errorOf: (budget: AggregateBudget) => Miss | undefined,
): MissText | undefined => {
  const misses = ({ error, lasting }: Miss): boolean =>
    Number.isFinite(error) && (target.isRequired ? error : lasting) > TARGET_ERROR.missed * target.error;
  const [worst] = finalBudgets(preparation)
    .filter(({ aggregate }) => target.priced.has(aggregate.key))
    .flatMap((budget) => {
      const miss = errorOf(budget);
      return miss && misses(miss) ? { budget, ...miss } : [];
    })
    .toSorted((a, b) => b.error - a.error);
  if (!worst) return undefined;
  // Searches for keys and cells take their share of a larger budget too.
  const reportRho = Math.max(reportRhoBehind(worst.budget, preparation), spentRho);
  return describeMiss(worst, worst.budget, reportRho, preparation, target);
};

/** The warning for a quote, where earlier Tasks show that the limit is too low. */
export const expectedMiss = (preparation: Preparation): Message | undefined => {
  const { pricing } = preparation;
  if (!pricing) return undefined;
  const miss = worstMiss(preparation, pricing, 0, ({ aggregate, rho }) => {
    const error = errorAt(aggregate, rho, judgedFor(pricing, preparation)) ?? 0;
    return { error, lasting: error };
  });
  return miss && msg`The error will be ${miss.text}.`;
};

/** Says that a lowered default limit may be why nothing is shown. */
const lowLimitNote = ({ limit, budgetRequest, pricing, reused }: Preparation, { aggregates }: PlannedStatement) => {
  if (!pricing || limit >= budgetRequest.rho || aggregates.every(({ key }) => reused.has(key))) return undefined;
  const fault = 'Large Vaults have a low default limit, under which small groups may not stand out from the noise.';
  const remedy = moreBudget(percent(budgetRequest.rho / pricing.epochRho));
  return withAdvice(noteOf('target-missed', msg`${fault} ${remedy}`), fault, remedy);
};

/** No figure describes a number that is marked as biased, so the other rows must be the majority. */
const isMostlyMarked = ({ rows }: StatementResult): boolean => {
  const numbered = rows.filter((row) => row.some(({ interval }) => interval));
  const marked = numbered.filter((row) => row.some(({ mayBeBiased }) => mayBeBiased));
  return marked.length > 0 && 2 * marked.length >= numbered.length;
};

/** A budget by hand leaves no target. But a stop only guesses the price, so its answer must say if that was too low. */
const judgingOf = ({ pricing, payments, report, budgetRequest }: Preparation): Judging | undefined => {
  const { defaultTarget } = budgetRequest;
  const followsStop = payments.values().some(({ search, answer }) => search && !answer);
  return defaultTarget && followsStop ? { ...defaultTarget, priced: pricedAmong(report, defaultTarget) } : pricing;
};

/** Ends the text's sentence, and replaces a remedy for which too little budget is left. */
const withShortage = (miss: MissText, target: Target, spentRho: number): MissText => {
  const { text, price, askWider } = miss;
  const shortage = shortageOf(price.share, target, { spentRho, countedRho: price.countedRho });
  if (!shortage) return { ...miss, text: msg`${text}.` };
  return { ...miss, text: msg`${text}. ${shortage}`, remedy: msg`${shortage} ${askWider}` };
};

/** The notes for a statement that was paid for. */
export const targetNotes = (
  preparation: Preparation,
  statement: PlannedStatement,
  answered: AnsweredStatement,
  spentRho: number,
): Pick<AnsweredStatement, 'missedTarget' | 'smallCells'> => {
  const target = judgingOf(preparation);
  if (!target || isMostlyMarked(answered.result)) return {};
  const shownShare = 1 - answered.result.suppressed.length / answered.result.cells;
  if (shownShare === 0) return { missedTarget: lowLimitNote(preparation, statement) };
  const errorBy = (errorOf: ColumnError, budget: AggregateBudget): Miss => ({
    ...answeredError(budget, statement, answered, errorOf),
    shownShare,
  });
  const judged = (budget: AggregateBudget) => errorBy(target.isRequired ? ofTypicalCell : ofMostRows, budget);
  const miss = worstMiss(preparation, target, spentRho, judged);
  // Most tables of categories have small cells, so a warning on them would soon be ignored.
  const ofSmallCells = worstMiss(preparation, target, spentRho, (budget) => {
    const median = errorBy(ofMedianRow, budget);
    return median.lasting > TARGET_ERROR.missed * judged(budget).lasting ? median : undefined;
  });
  const said = miss && withShortage(miss, target, spentRho);
  const ofMedian = ofSmallCells && withShortage(ofSmallCells, target, spentRho);
  return {
    missedTarget: said && withAdvice(noteOf('target-missed', msg`The error is ${said.text}`), said.fault, said.remedy),
    smallCells:
      ofMedian && noteOf('small-cells', msg`Most cells are small. In the median row, the error is ${ofMedian.text}`),
  };
};

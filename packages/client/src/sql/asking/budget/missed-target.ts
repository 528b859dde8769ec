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
  type Note,
} from '@scs/protocol/core';
import { budgetName } from '@scs/protocol/governance';
import { leadsWithClipped, type ResultValue, type StatementResult } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';
import type { PlannedStatement, PrivateAggregate } from '@scs/planner';
import { BOUND_SEARCH, TARGET_ERROR } from '@scs/statistics/tuning';
import type { Preparation } from '../preparation.ts';
import type { AnsweredStatement, ReleasedAnswer } from '../stored/reuse.ts';
import { finalBudgets } from '../tasks.ts';
import { errorAt, storedErrors, worstError } from './expected-error.ts';
import { largestShare, percent, roundedUp } from './rounding.ts';
import { coarserGrouping } from './coarser-grouping.ts';
import { scaledSums, sharesOf, type AggregateBudget } from './split.ts';
import { judgedFor, type Pricing } from './target-error.ts';

interface RelativeError {
  /** Zero where it is not known. */
  readonly error: number;
  /**
   * The error without the allowance for hidden outliers. A clearer histogram removes that
   * allowance, so the advised budget is computed from this error.
   */
  readonly lasting?: number;
  /** The share of the cells that are not suppressed, if it is known. */
  readonly shownShare?: number;
}

interface MissText extends Advice {
  /** It completes "The error is". */
  readonly text: Message;
}

/** The rho of a whole report in which this aggregate has its budget. */
const reportRhoBehind = (budget: AggregateBudget, { report }: Preparation): number => {
  const { share } = sharesOf(report.statements).find(({ aggregate }) => aggregate.key === budget.aggregate.key)!;
  const shareAfterBoundSearch = scaledSums(budget).length > 0 ? 1 - BOUND_SEARCH.share : 1;
  return budget.rho / share / shareAfterBoundSearch;
};

const budgetOf = (share: number, { period }: Pricing): Message =>
  ifSettable(mention('budget', percent(share)), `${percent(share)} of ${budgetName(period)}`);

const describeMiss = (
  { error, lasting = error, shownShare }: RelativeError,
  budget: AggregateBudget,
  reportRho: number,
  { report }: Preparation,
  pricing: Pricing,
): MissText => {
  // Dividing the error by `factor` takes factor^2 times the budget, or `factor` times the people.
  const factor = Math.max(lasting / pricing.error, TARGET_ERROR.missed);
  const paidShare = reportRho / pricing.epochRho;
  const neededShare = roundedUp(factor ** 2 * paidShare);
  const most = largestShare(pricing);
  const morePeople = `${roundedUp(factor)} times the people`;

  const roughly = lasting < error ? 'at least' : 'about';
  const opening = `about ${percent(error)}. The target of ${percent(pricing.error)} takes ${roughly}`;
  const fault = `The error is about ${percent(error)}, and the target is ${percent(pricing.error)}.`;
  if (neededShare <= most) {
    const remedy = moreBudget(percent(neededShare));
    return { text: msg`${opening} ${budgetOf(neededShare, pricing)}, or ${morePeople}`, fault, remedy };
  }
  const coarser = coarserGrouping(report, budget.aggregate, neededShare / most, shownShare);
  if (coarser) {
    const share = Math.min(most, Math.max(paidShare, neededShare / coarser.saving));
    const way = msg`${budgetOf(share, pricing)} without ${coarser.keys} in GROUP BY`;
    return { text: msg`${opening} ${way}, or ${morePeople}`, fault, remedy: msg`Try ${way}.` };
  }
  const wider = `${morePeople}, from a wider WHERE or a longer period`;
  const best = msg`${budgetOf(most, pricing)} gives ${roughly} ${percent(lasting * Math.sqrt(paidShare / most))}`;
  const remedy = msg`Ask about ${wider}. As it stands, ${best}.`;
  return { text: msg`${opening} ${wider}. No budget is enough, but ${best}`, fault, remedy };
};

/** Describes the largest error that is clearly above the target. `spentRho` is all that is paid. */
const worstMiss = (
  preparation: Preparation,
  spentRho: number,
  errorOf: (budget: AggregateBudget) => RelativeError,
): MissText | undefined => {
  const { pricing } = preparation;
  if (!pricing) return undefined;
  const misses = ({ error, lasting = error }: RelativeError): boolean =>
    Number.isFinite(error) && (pricing.isRequired ? error : lasting) > TARGET_ERROR.missed * pricing.error;
  const [worst] = finalBudgets(preparation)
    .filter(({ aggregate }) => pricing.priced.has(aggregate.key))
    .map((budget) => ({ budget, ...errorOf(budget) }))
    .filter(misses)
    .toSorted((a, b) => b.error - a.error);
  if (!worst) return undefined;
  // Searches for keys and cells take their share of a larger budget too.
  const reportRho = Math.max(reportRhoBehind(worst.budget, preparation), spentRho);
  return describeMiss(worst, worst.budget, reportRho, preparation, pricing);
};

/** The warning for a quote, where earlier Tasks show that the limit is too low. */
export const expectedMiss = (preparation: Preparation): Message | undefined => {
  const miss = worstMiss(preparation, 0, ({ aggregate, rho }) => ({
    error: errorAt(aggregate, rho, judgedFor(preparation.pricing!, preparation)) ?? 0,
  }));
  return miss && msg`The error will be ${miss.text}.`;
};

interface PrintedCell {
  readonly value: number;
  readonly halfWidth: number;
}

/** An open side does not count. The half width is at most `mostSkew` times the shorter side. */
const printedCell = (shown: ResultValue, mostSkew: number): PrintedCell | undefined => {
  const { text, raw, interval, isFaint, mayBeBiased } = shown;
  if (text === null || !interval || isFaint || mayBeBiased) return undefined;
  // A shrunk number lies off its interval's middle, which would pass for a long tail.
  const value = Number(raw ?? text);
  const { low, high } = interval.unbiased ?? interval;
  const sides = [value - low, high - value].filter(Number.isFinite);
  if (sides.length === 0) return undefined;
  const shorterSide = Math.min(...sides);
  const limit = shorterSide === 0 ? Infinity : mostSkew * shorterSide;
  return { value, halfWidth: Math.min(total(sides) / sides.length, limit) };
};

/** The largest error that the intervals of these columns show. Zero if they show none. */
const printedError = ({ rows }: StatementResult, columns: readonly number[], mostSkew: number): number => {
  const errors = columns.map((column) => {
    const leads = leadsWithClipped({ rows }, column);
    const cells = rows.flatMap((row) => printedCell((leads && row[column]!.clipped) || row[column]!, mostSkew) ?? []);
    return Math.hypot(...cells.map(({ halfWidth }) => halfWidth)) / Math.hypot(...cells.map(({ value }) => value));
  });
  return Math.max(0, ...errors.filter(Number.isFinite));
};

type Measures = PrivateAggregate['block']['measures'];

/** The largest error of these measures, by their sums. Zero if it is not known. */
const errorOfSums = (aggregate: PrivateAggregate, measures: Measures, answer: ReleasedAnswer): number => {
  if (measures.length === 0) return 0;
  const narrowed = { ...aggregate, block: { ...aggregate.block, measures } };
  return worstError(narrowed, storedErrors(aggregate, answer), answer) ?? 0;
};

/**
 * A column that shows a measure directly has the error of its intervals. A computed column has the
 * error of its sums, because a difference near zero has no relative error.
 */
const answeredError = (
  budget: AggregateBudget,
  { aggregates, columns }: PlannedStatement,
  { answers, result }: AnsweredStatement,
): RelativeError => {
  const index = aggregates.findIndex(({ key }) => key === budget.aggregate.key);
  const aggregate = aggregates[index];
  if (!aggregate || result.suppressed.length === result.cells) return { error: 0 };
  const { block } = aggregate;
  const directColumns = [...columns.keys()].filter(
    (i) => columns[i]!.direct && columns[i]!.measures[0]?.block === block,
  );
  const directError = printedError(result, directColumns, Infinity);

  const directMeasures = new Set(directColumns.flatMap((i) => columns[i]!.measures.map(({ measure }) => measure)));
  const otherMeasures = block.measures.filter((measure) => directError === 0 || !directMeasures.has(measure));
  const otherError = errorOfSums(aggregate, otherMeasures, answers[index]!);
  if (otherError >= directError) return { error: otherError };

  const mayClip = scaledSums(budget).length > 0;
  const lasting = mayClip ? printedError(result, directColumns, TARGET_ERROR.mostSkew) : directError;
  return { error: directError, lasting };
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

/** The note for a statement that was paid for. */
export const missedTarget = (
  preparation: Preparation,
  statement: PlannedStatement,
  answered: AnsweredStatement,
  spentRho: number,
): Note | undefined => {
  if (isMostlyMarked(answered.result)) return undefined;
  const shownShare = 1 - answered.result.suppressed.length / answered.result.cells;
  if (shownShare === 0) return lowLimitNote(preparation, statement);
  const errorOf = (budget: AggregateBudget) => ({ ...answeredError(budget, statement, answered), shownShare });
  const miss = worstMiss(preparation, spentRho, errorOf);
  return miss && withAdvice(noteOf('target-missed', msg`The error is ${miss.text}.`), miss.fault, miss.remedy);
};

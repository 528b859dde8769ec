/** Says by how much an answer misses its target error, and what would meet it. */
import type { StatementResult } from '../../answer/result.ts';
import { total } from '../../answer/clipping/histogram.ts';
import type { PlannedStatement } from '../../planner/model.ts';
import { BOUND_SEARCH, PACING, TARGET_ERROR } from '../../tuning.ts';
import type { AnsweredStatement } from '../answered-statement.ts';
import type { Preparation } from '../preparation.ts';
import { finalBudgets } from '../tasks.ts';
import { errorAt, storedErrors, worstError } from './expected-error.ts';
import { rhoOf, scaledSums, sharesOf, type AggregateBudget } from './split.ts';
import type { Pricing } from './target-error.ts';

const roundedUp = (number: number): number => {
  const unit = 10 ** (Math.floor(Math.log10(number)) - 1);
  return Number((Math.ceil(number / unit - 1e-9) * unit).toPrecision(2));
};

export const percent = (share: number): string => `${roundedUp(100 * share)}%`;

interface Miss {
  readonly error: number;
  /**
   * The error without the allowance for hidden outliers, which a clearer histogram ends at once.
   */
  readonly lasting?: number;
}

/** Noise falls with the root of the budget, and relative to the answer with its people. */
const shortfall = (
  { error, lasting = error }: Miss,
  budget: AggregateBudget,
  { report }: Preparation,
  pricing: Pricing,
): string => {
  const factor = Math.max(lasting / pricing.error, TARGET_ERROR.missed);
  const { share } = sharesOf(report.statements).find(({ aggregate }) => aggregate.key === budget.aggregate.key)!;
  const forAnswer = scaledSums(budget).length > 0 ? 1 - BOUND_SEARCH.share : 1;
  const needed = roundedUp((factor ** 2 * rhoOf([budget])) / share / forAnswer / pricing.epochRho);
  const people = `${roundedUp(factor)} times the people`;
  const isInReach = needed <= Math.min(1, pricing.taskRho / pricing.epochRho);
  return `about ${percent(error)}. The target of ${percent(pricing.error)} takes ${lasting < error ? 'at least' : 'about'} ${isInReach ? `--budget ${percent(needed)}, or ${people}` : `${people}, as no budget is enough`}`;
};

/** `missOf` gives the error 0 where it is not known. */
const worstMiss = (preparation: Preparation, missOf: (budget: AggregateBudget) => Miss): string | undefined => {
  const { pricing } = preparation;
  if (!pricing) return undefined;
  const settledFor = pricing.error * (pricing.pacing && !pricing.isRequired ? PACING.stillUseful : 1);
  const [worst] = finalBudgets(preparation)
    .filter(({ aggregate }) => pricing.priced.has(aggregate.key))
    .map((budget) => ({ budget, ...missOf(budget) }))
    .filter(({ error }) => Number.isFinite(error) && error > TARGET_ERROR.missed * settledFor)
    .toSorted((a, b) => b.error - a.error);
  return worst && shortfall(worst, worst.budget, preparation, pricing);
};

/** The warning for a quote, where earlier Tasks show that the limit is too low. */
export const expectedMiss = (preparation: Preparation): string | undefined => {
  const miss = worstMiss(preparation, (budget) => ({
    error: errorAt(budget.aggregate, rhoOf([budget]), preparation) ?? 0,
  }));
  return miss && `The error will be ${miss}.`;
};

/** The half width of a column's intervals over its typical cell. An open side does not count. */
const printedError = ({ rows }: StatementResult, column: number, mostSkew: number): number => {
  const cells = rows.flatMap((row) => {
    const { text, interval } = row[column]!;
    const value = Number(text ?? NaN);
    const { low = NaN, high = NaN } = interval?.unbiased ?? interval ?? {};
    const sides = [value - low, high - value].filter(Number.isFinite);
    return sides.length > 0
      ? [{ value, halfWidth: Math.min(total(sides) / sides.length, mostSkew * (Math.min(...sides) || Infinity)) }]
      : [];
  });
  return Math.hypot(...cells.map(({ halfWidth }) => halfWidth)) / Math.hypot(...cells.map(({ value }) => value));
};

/** The note for a statement that was paid for. A computed column has the error of its sums. */
export const missedTarget = (
  preparation: Preparation,
  { aggregates, columns }: PlannedStatement,
  { answers, result }: AnsweredStatement,
): string | undefined => {
  const miss = worstMiss(preparation, (budget) => {
    const index = aggregates.findIndex(({ key }) => key === budget.aggregate.key);
    const aggregate = aggregates[index];
    if (!aggregate || result.suppressed.length === result.cells) return { error: 0 };
    const shown = [...columns.keys()].filter(
      (i) => columns[i]!.direct && columns[i]!.measures[0]?.block === aggregate.block,
    );
    const worstPrinted = (mostSkew: number): number =>
      Math.max(0, ...shown.map((column) => printedError(result, column, mostSkew)).filter(Number.isFinite));
    const error = worstPrinted(Infinity);
    if (error === 0) return { error: worstError(aggregate, storedErrors(aggregate, answers[index]!)) ?? 0 };
    return { error, lasting: scaledSums(budget).length > 0 ? worstPrinted(TARGET_ERROR.mostSkew) : error };
  });
  return miss && `The error is ${miss}.`;
};

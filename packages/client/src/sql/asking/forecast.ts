/** The error that each column of a statement will have, before anything is paid. */
import { advisingNote, distinctNotes, MORE_BUDGET, noteOf, type Note } from '@scs/protocol/core';
import { Z95 } from '@scs/statistics/numbers';
import { withoutMiddles } from '@scs/planner/formats';
import {
  isMeasured,
  type OutputColumn,
  type PlannedStatement,
  type PrivateAggregate,
  type PrivateSum,
} from '@scs/planner';
import { CELL_SIZE } from '@scs/statistics/tuning';
import type { ExpectedError, Explanation } from '../../api/explanation.ts';
import { cellsIn, unitNoise, type SumBudget } from './bounds/sum-bound.ts';
import {
  errorAt,
  expectedErrors,
  expectedSizes,
  halfWidthOf,
  histogramsOf,
  storedErrors,
  storedHalfWidth,
  visiblePart,
} from './budget/expected-error.ts';
import { inUnitOf, isShownDirectly, rhoOf, type AggregateBudget } from './budget/split.ts';
import { periodWarnings, type StatedPeriod } from './period-warnings.ts';
import type { Preparation } from './preparation.ts';
import { peopleOf, type QuoteContext } from './quote-context.ts';
import { rhoFor } from './request.ts';
import type { ReleasedAnswer } from './stored/reuse.ts';
import { finalBudgets } from './tasks.ts';

export interface StatementForecast extends Omit<Explanation['statements'][number], 'title' | 'sql' | 'warnings'> {
  readonly warnings: readonly Note[];
  readonly statement: PlannedStatement;
}
export type ColumnForecast = StatementForecast['columns'][number];

/** A warning is due where the interval of a typical cell is about as wide as its value. */
const DROWNED = 1;

/** People are taken to spread over the root of the cells, unless each is in one. */
const relativeError = (cells: number, { sum, rho }: SumBudget, people: number, draws: number): number => {
  const [entered, excess] = sum.maxNorm <= 1 ? [1, 1] : [Math.sqrt(cells), CELL_SIZE.boundToTypical];
  return (Z95 * unitNoise(rho, draws) * sum.sensitivity * excess * cells) / (people * Math.sqrt(entered));
};

const cellsText = (cells: number): string => `${cells.toLocaleString('en-US')} ${cells === 1 ? 'cell' : 'cells'}`;

const warningsOf = (budget: AggregateBudget, preparation: Preparation, population: number | undefined): Note[] => {
  const { aggregate } = budget;
  const { draws, threshold } = preparation.setting;
  const histograms = histogramsOf(aggregate, preparation).values();
  const seen = Math.max(0, ...histograms.map((histogram) => visiblePart(histogram).people));
  // A histogram that noise hides says less than the size bands do.
  const people = seen || population;
  if (people === undefined) return [];
  const peopleText = `${seen ? 'about' : 'at most'} ${Math.round(people).toLocaleString('en-US')} people`;
  const cells = cellsIn(aggregate);
  const errors = expectedErrors(aggregate, budget.rho, preparation);
  const drowned = budget.sums.filter(
    (one, i) =>
      isMeasured(aggregate, i) &&
      one.source !== 'squared' &&
      (errors[i] ?? relativeError(cells, one, people, draws)) >= DROWNED,
  );
  // A person who is in the root of the cells counts as the root of that in all of them together.
  const weight = aggregate.sums[0]!.maxNorm <= 1 ? 1 : cells ** 0.25;
  const filled = Math.floor((people * weight) / threshold);
  const warnings = drowned.map(({ sum }) =>
    advisingNote(
      'noise-expected',
      {
        fault: `Noise will probably drown ${sum.label}, with ${peopleText} over ${cellsText(cells)}.`,
        remedies: 'Use fewer cells or more budget.',
        remedy: MORE_BUDGET,
      },
      { columns: [sum.label] },
    ),
  );
  const sparse = noteOf(
    'suppression-expected',
    `A cell needs ${threshold} people to be shown, so ${peopleText} will probably fill no more than ${filled} of ${cellsText(cells)}.${cells > 1 ? ' Use coarser cells.' : ''}`,
  );
  return filled < cells ? [...warnings, sparse] : warnings;
};

/** A centred sum's label names the middle of the declared range, which clipping moves. */
const labelOf = ({ label, isCentred, maxNorm }: PrivateSum, bound = 0): string =>
  isCentred && bound < maxNorm ? `centred ${withoutMiddles(label)}` : label;

const inPercent = (error: number | undefined): Pick<ExpectedError, 'percent'> =>
  error !== undefined && Number.isFinite(error) ? { percent: Number((100 * error).toPrecision(2)) } : {};

const ofStored = (aggregate: PrivateAggregate, stored: ReleasedAnswer, indices: readonly number[]): ExpectedError[] => {
  const errors = storedErrors(aggregate, stored);
  return indices.map((index) => {
    const sum = aggregate.sums[index]!;
    const bound = stored.bounds[index]!;
    const halfWidth = storedHalfWidth(aggregate, index, stored);
    const percent = inPercent(errors[index]);
    return { label: labelOf(sum, bound), unit: sum.unit, timesBound: halfWidth / bound, bound, halfWidth, ...percent };
  });
};

/** The expected error of each sum of an aggregate that will be asked. */
const ofAsked = (aggregate: PrivateAggregate, budget: AggregateBudget, preparation: Preparation): ExpectedError[] => {
  const { within } = preparation.budgetRequest;
  const errors = expectedErrors(aggregate, budget.rho, preparation);
  const sizes = expectedSizes(aggregate, preparation);
  return aggregate.sums.map((sum, i) => {
    const own = budget.sums[i]!;
    const bound = budget.sums[own.leader ?? i]!.source === 'unknown' ? undefined : own.bound;
    const bought = halfWidthOf(own, preparation.setting);
    const promised = isShownDirectly(aggregate, i) ? within && inUnitOf(sum, within) : undefined;
    const expected = own.choice ? bought : (promised ?? bought);
    const percent = inPercent((promised === undefined ? errors[i] : sizes[i] && expected / sizes[i]) || undefined);
    const halfWidth = bound === undefined ? promised : expected;
    return { label: labelOf(sum, bound), unit: sum.unit, timesBound: bought / own.bound, bound, halfWidth, ...percent };
  });
};

/** `population` is the most people that the Vaults' size bands allow, if they are known. */
export const forecast = (preparation: Preparation, population?: number, period?: StatedPeriod): StatementForecast[] => {
  const { report, reused } = preparation;
  const budgets = new Map(finalBudgets(preparation).map((budget) => [budget.aggregate.key, budget]));
  const columnOf = ({ aggregates }: PlannedStatement, { name, direct, measures }: OutputColumn): ColumnForecast => {
    const errors = measures.flatMap(({ block, measure }) => {
      // The first grouping set has the finest cells.
      const aggregate = aggregates.find((one) => one.block === block)!;
      const stored = reused.get(aggregate.key);
      if (stored) return ofStored(aggregate, stored, measure.sums);
      const ofSums = ofAsked(aggregate, budgets.get(aggregate.key)!, preparation);
      return measure.sums.map((index) => ofSums[index]!);
    });
    const isSum = direct && measures.length === 1 && ['count', 'sum'].includes(measures[0]!.measure.statistic.kind);
    return { name, isSum, sums: [...new Map(errors.map((error) => [JSON.stringify(error), error])).values()] };
  };
  return report.statements.map((statement) => {
    const { aggregates, columns } = statement;
    const asked = aggregates.flatMap(({ key }) => budgets.get(key) ?? []);
    return {
      statement,
      cells: aggregates.reduce((sum, aggregate) => sum + cellsIn(aggregate), 0),
      storedIn: [...new Set(aggregates.flatMap(({ key }) => reused.get(key)?.release.task ?? []))],
      columns: columns.filter(({ measures }) => measures.length > 0).map((column) => columnOf(statement, column)),
      warnings: [
        ...statement.warnings,
        ...(period ? distinctNotes(report.tables.flatMap((table) => periodWarnings(statement, table, period))) : []),
        ...asked.flatMap((budget) => warningsOf(budget, preparation, population)),
      ],
    };
  });
};

export const forecastIn = (preparation: Preparation, quoteContext: QuoteContext): StatementForecast[] =>
  forecast(preparation, peopleOf(quoteContext)?.most, quoteContext.period);

/**
 * The rho that a question will probably take, while its quote can only name the limit. Undefined
 * unless earlier results tell the size of each of its sums.
 */
export const likelyRho = (preparation: Preparation): number | undefined => {
  const { pricing, bounds, budgets } = preparation;
  if (!pricing || !bounds || preparation.search || preparation.preliminary) return undefined;
  if (budgets.some(({ aggregate }) => errorAt(aggregate, 1, preparation) === undefined)) return undefined;
  const { leastCharge } = pricing;
  return Math.max(rhoFor(bounds.epsilon), leastCharge) + Math.max(rhoOf(finalBudgets(preparation)), leastCharge);
};

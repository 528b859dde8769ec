/** The error that each column of a statement will have, before anything is paid. */
import type { ExpectedError } from '../../api.ts';
import { Z95 } from '../answer/gaussian.ts';
import { withoutMiddles } from '../centring.ts';
import { isMeasured } from '../planner/assemble/sums-statements.ts';
import type {
  MeasureReference,
  OutputColumn,
  PlannedStatement,
  PrivateAggregate,
  PrivateSum,
} from '../planner/model.ts';
import { CELL_SIZE } from '../tuning.ts';
import { cellsIn, halfWidthAt, unitNoise, type SumBudget } from './bounds/sum-bound.ts';
import {
  errorAt,
  expectedCellSize,
  expectedErrors,
  storedErrors,
  storedHalfWidth,
  visiblePart,
} from './budget/expected-error.ts';
import { inUnitOf, isShownDirectly, rhoOf, type AggregateBudget } from './budget/split.ts';
import { periodWarnings, type StatedPeriod } from './period-warnings.ts';
import type { Preparation } from './preparation.ts';
import { peopleOf, type QuoteContext } from './quote-context.ts';
import { rhoFor } from './request.ts';
import { finalBudgets } from './tasks.ts';

export interface ColumnForecast {
  readonly name: string;
  /** Whether the column is its one sum, and so has that sum's error. */
  readonly isSum: boolean;
  readonly sums: readonly ExpectedError[];
}

export interface StatementForecast {
  readonly statement: PlannedStatement;
  readonly cells: number;
  /** The names of the stored Tasks that answer it, or a part of it. */
  readonly storedIn: readonly string[];
  readonly columns: readonly ColumnForecast[];
  readonly warnings: readonly string[];
}

/** A warning is due where the interval of a typical cell is about as wide as its value. */
const DROWNED = 1;

/** People are taken to spread over the root of the cells, unless each is in one. */
const relativeError = (cells: number, { sum, rho }: SumBudget, people: number, draws: number): number => {
  const [entered, excess] = sum.maxNorm <= 1 ? [1, 1] : [Math.sqrt(cells), CELL_SIZE.boundToTypical];
  return (Z95 * unitNoise(rho, draws) * sum.sensitivity * excess * cells) / (people * Math.sqrt(entered));
};

const cellsText = (cells: number): string => `${cells.toLocaleString('en-US')} ${cells === 1 ? 'cell' : 'cells'}`;

/** A histogram that noise hides says less than the size bands do. */
const peopleIn = ({ sumKeys }: PrivateAggregate, { known, earlier }: Preparation, population: number | undefined) => {
  const histograms = sumKeys.flatMap((key) => known.histograms.get(key) ?? earlier.get(key)?.histogram ?? []);
  const seen = Math.max(0, ...histograms.map((histogram) => visiblePart(histogram).people));
  const count = seen || population;
  if (count === undefined) return undefined;
  return { count, text: `${seen ? 'about' : 'at most'} ${Math.round(count).toLocaleString('en-US')} people` };
};

const warningsOf = (budget: AggregateBudget, preparation: Preparation, population: number | undefined): string[] => {
  const { aggregate } = budget;
  const { draws, threshold } = preparation.setting;
  const people = peopleIn(aggregate, preparation, population);
  if (!people) return [];
  const cells = cellsIn(aggregate);
  const errors = expectedErrors(aggregate, rhoOf([budget]), preparation);
  const drowned = budget.sums.filter(
    (one, i) =>
      isMeasured(aggregate, i) &&
      one.source !== 'squared' &&
      (errors[i] ?? relativeError(cells, one, people.count, draws)) >= DROWNED,
  );
  // A person who is in the root of the cells counts as the root of that in all of them together.
  const weight = aggregate.sums[0]!.maxNorm <= 1 ? 1 : cells ** 0.25;
  const filled = Math.floor((people.count * weight) / threshold);
  const warnings = drowned.map(
    ({ sum }) =>
      `Noise will probably drown ${sum.label}, with ${people.text} over ${cellsText(cells)}. Use fewer cells or more budget.`,
  );
  const sparse = `A cell needs ${threshold} people to be shown, so ${people.text} will probably fill no more than ${filled} of ${cellsText(cells)}.${cells > 1 ? ' Use coarser cells.' : ''}`;
  return filled < cells ? [...warnings, sparse] : warnings;
};

const knownBound = ({ sums }: AggregateBudget, index: number): number | undefined =>
  sums[sums[index]!.leader ?? index]!.source === 'unknown' ? undefined : sums[index]!.bound;

/** A centred sum's label names the middle of the declared range, which clipping moves. */
const labelOf = ({ label, isCentred, maxNorm }: PrivateSum, bound = 0): string =>
  isCentred && bound < maxNorm ? `centred ${withoutMiddles(label)}` : label;

const inPercent = (error: number | undefined): Pick<ExpectedError, 'percent'> =>
  error !== undefined && Number.isFinite(error) ? { percent: Number((100 * error).toPrecision(2)) } : {};

/** `population` is the most people that the Vaults' size bands allow, if they are known. */
export const forecast = (preparation: Preparation, population?: number, period?: StatedPeriod): StatementForecast[] => {
  const { report, reused, setting, budgetRequest } = preparation;
  const budgets = new Map(finalBudgets(preparation).map((budget) => [budget.aggregate.key, budget]));
  const sumsOf = (statement: PlannedStatement, { block, measure }: MeasureReference): ExpectedError[] => {
    // The first grouping set has the finest cells.
    const aggregate = statement.aggregates.find((one) => one.block === block)!;
    const stored = reused.get(aggregate.key);
    const budget = budgets.get(aggregate.key);
    const errors = stored ? storedErrors(aggregate, stored) : expectedErrors(aggregate, rhoOf([budget!]), preparation);
    return measure.sums.map((index) => {
      const { unit, sensitivity } = aggregate.sums[index]!;
      const label = labelOf(aggregate.sums[index]!, stored?.bounds[index] ?? knownBound(budget!, index));
      if (stored) {
        const bound = stored.bounds[index]!;
        const halfWidth = storedHalfWidth(aggregate, index, stored);
        return { label, unit, timesBound: halfWidth / bound, bound, halfWidth, ...inPercent(errors[index]) };
      }
      const { rho, bound, choice } = budget!.sums[index]!;
      const halfWidth = halfWidthAt({ bound, choice }, unitNoise(rho, setting.draws) * sensitivity);
      const promised = isShownDirectly(aggregate, index)
        ? budgetRequest.within && inUnitOf(aggregate.sums[index]!, budgetRequest.within)
        : undefined;
      const size = expectedCellSize(aggregate, index, preparation);
      const error = promised === undefined ? errors[index] : size && (choice ? halfWidth : promised) / size;
      const percent = inPercent(error || undefined);
      const common = { label, unit, timesBound: halfWidth / bound };
      return knownBound(budget!, index) === undefined
        ? { ...common, bound: undefined, halfWidth: promised, ...percent }
        : { ...common, bound, halfWidth: choice ? halfWidth : (promised ?? halfWidth), ...percent };
    });
  };
  const columnOf = (statement: PlannedStatement, { name, direct, measures }: OutputColumn): ColumnForecast => ({
    name,
    isSum: direct && measures.length === 1 && ['count', 'sum'].includes(measures[0]!.measure.statistic.kind),
    sums: [
      ...new Map(measures.flatMap((one) => sumsOf(statement, one)).map((sum) => [JSON.stringify(sum), sum])).values(),
    ],
  });
  return report.statements.map((statement) => ({
    statement,
    cells: statement.aggregates.reduce((sum, aggregate) => sum + cellsIn(aggregate), 0),
    storedIn: [...new Set(statement.aggregates.flatMap(({ key }) => reused.get(key)?.release.task ?? []))],
    columns: statement.columns
      .filter(({ measures }) => measures.length > 0)
      .map((column) => columnOf(statement, column)),
    warnings: [
      ...statement.warnings,
      ...(period ? new Set(report.tables.flatMap((table) => periodWarnings(statement, table, period))) : []),
      ...statement.aggregates.flatMap(({ key }) =>
        budgets.has(key) ? warningsOf(budgets.get(key)!, preparation, population) : [],
      ),
    ],
  }));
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

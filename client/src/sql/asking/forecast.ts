/** The error that each column of a statement will have, before anything is paid. */
import type { ExpectedError } from '../../api.ts';
import { Z95 } from '../answer/gaussian.ts';
import { isMeasured } from '../planner/assemble/sums-statements.ts';
import type { MeasureReference, OutputColumn, PlannedStatement } from '../planner/model.ts';
import { finalBudgets, type Preparation } from './ask.ts';
import { cellsIn, isShownDirectly, unitNoise, type AggregateBudget, type SumBudget } from './budget.ts';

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
/** A bound is about this many times what a typical person adds. */
const BOUND_TO_TYPICAL = 2.5;

/** People are taken to spread over the root of the cells, unless each is in one. */
const relativeError = (
  { aggregate }: AggregateBudget,
  { sum, rho }: SumBudget,
  people: number,
  draws: number,
): number => {
  const cells = cellsIn(aggregate);
  const [entered, excess] = sum.maxNorm <= 1 ? [1, 1] : [Math.sqrt(cells), BOUND_TO_TYPICAL];
  return (Z95 * unitNoise(rho, draws) * sum.sensitivity * excess * cells) / (people * Math.sqrt(entered));
};

const warningsOf = (budget: AggregateBudget, { setting }: Preparation, population: number | undefined): string[] => {
  const cells = cellsIn(budget.aggregate);
  return budget.sums.flatMap((one, i) => {
    const people = one.choice?.people ?? population;
    if (
      !isMeasured(budget.aggregate, i) ||
      one.source === 'squared' ||
      people === undefined ||
      relativeError(budget, one, people, setting.draws) < DROWNED
    )
      return [];
    const who = `${one.choice === undefined ? 'at most' : 'about'} ${Math.round(people).toLocaleString('en-US')} people`;
    return [
      `Noise will probably drown ${one.sum.label}, with ${who} over ${cells} ${cells === 1 ? 'cell' : 'cells'}. Use fewer cells or more budget.`,
    ];
  });
};

/** `population` is the most people that the Vaults' size bands allow, if they are known. */
export const forecast = (preparation: Preparation, population?: number): StatementForecast[] => {
  const { report, reused, setting, budgetRequest } = preparation;
  const budgets = new Map(finalBudgets(preparation).map((budget) => [budget.aggregate.key, budget]));
  const sumsOf = (statement: PlannedStatement, { block, measure }: MeasureReference): ExpectedError[] => {
    // The first grouping set has the finest cells.
    const aggregate = statement.aggregates.find((one) => one.block === block)!;
    return measure.sums.map((index) => {
      const { label, unit, sensitivity, squaresOf = index } = aggregate.sums[index]!;
      const stored = reused.get(aggregate.key);
      if (stored) {
        const [bound, halfWidth] = [stored.bounds[index]!, Z95 * stored.sums[index]!.deviation];
        return { label, unit, timesBound: halfWidth / bound, bound, halfWidth };
      }
      const { sums } = budgets.get(aggregate.key)!;
      const { rho, bound, source } = sums[index]!;
      const timesBound = Z95 * unitNoise(rho, setting.draws) * sensitivity;
      const promised = isShownDirectly(aggregate, index) ? budgetRequest.within : undefined;
      return (source === 'squared' ? sums[squaresOf]!.source : source) === 'unknown'
        ? { label, unit, timesBound, bound: undefined, halfWidth: promised }
        : { label, unit, timesBound, bound, halfWidth: promised ?? timesBound * bound };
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
    warnings: statement.aggregates.flatMap(({ key }) =>
      budgets.has(key) ? warningsOf(budgets.get(key)!, preparation, population) : [],
    ),
  }));
};

/**
 * The error that each column of a statement will have, before anything is paid. A column is
 * computed from noised sums, and a sum has one cell for each group of its GROUP BY.
 */
import { advisingNote, distinctNotes, MORE_BUDGET, noteOf, prefixedNote, rhoFor, type Note } from '@scs/protocol/core';
import { Z95 } from '@scs/statistics/numbers';
import { factorOf, withoutMiddles, withParentheses, writtenLabel } from '@scs/planner/formats';
import {
  isMeasured,
  type Measure,
  type OutputColumn,
  type PlannedStatement,
  type PrivateAggregate,
  type PrivateSum,
} from '@scs/planner';
import { CELL_SIZE } from '@scs/statistics/tuning';
import type { ExpectedError, Explanation } from '../../api/explanation.ts';
import { possibleCellsIn, unitNoise, type SumBudget } from './bounds/sum-bound.ts';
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
import { statementWarnings, type StatedFacts } from './statement-warnings.ts';
import { partsIn, type Preparation } from './preparation.ts';
import { peopleOf, withOnly, type QuoteContext } from './quote-context.ts';
import type { ReleasedAnswer } from './stored/reuse.ts';
import { boughtBudgets, finalBudgets } from './tasks.ts';

export interface StatementForecast extends Omit<Explanation['statements'][number], 'title' | 'sql' | 'warnings'> {
  readonly warnings: readonly Note[];
  readonly statement: PlannedStatement;
}
export type ColumnForecast = StatementForecast['columns'][number];

/** A warning is due where the interval of a typical cell is about as wide as its value. */
const DROWNING_ERROR = 1;

/**
 * Guesses the relative error of a typical cell from the number of people alone. It assumes that a
 * person adds to sqrt(cells) cells, unless each person can be in only one. A contribution of norm 1
 * that is spread evenly over k cells adds sqrt(k) to their total.
 */
const guessedRelativeError = (cells: number, { sum, rho }: SumBudget, people: number, draws: number): number => {
  const isInOneCell = sum.maxNorm <= 1;
  const cellsPerPerson = isInOneCell ? 1 : Math.sqrt(cells);
  const boundToTypical = isInOneCell ? 1 : CELL_SIZE.boundToTypical;
  // Both are in units of a typical person's contribution.
  const halfWidth = Z95 * unitNoise(rho, draws) * sum.sensitivity * boundToTypical;
  const totalOfCells = people * Math.sqrt(cellsPerPerson);
  return (halfWidth * cells) / totalOfCells;
};

const cellsText = (cells: number): string => `${cells.toLocaleString('en-US')} ${cells === 1 ? 'cell' : 'cells'}`;

interface ExpectedPeople {
  readonly count: number;
  /** Such as "about 5,000 people". */
  readonly text: string;
}

const expectedPeople = (
  aggregate: PrivateAggregate,
  preparation: Preparation,
  population: number | undefined,
): ExpectedPeople | undefined => {
  const histograms = histogramsOf(aggregate, preparation).values();
  const seen = Math.max(0, ...histograms.map((histogram) => visiblePart(histogram).people));
  // If noise hides everybody in the histograms, the Vaults' published size bands give the count.
  const count = seen || population;
  if (count === undefined) return undefined;
  return { count, text: `${seen ? 'about' : 'at most'} ${Math.round(count).toLocaleString('en-US')} people` };
};

const judgedSums = ({ aggregate, sums }: AggregateBudget): SumBudget[] =>
  sums.filter(({ source }, i) => isMeasured(aggregate, i) && source !== 'squared');

const drownedSums = (budget: AggregateBudget, preparation: Preparation, people: ExpectedPeople): SumBudget[] => {
  const { aggregate, rho, sums } = budget;
  const cells = possibleCellsIn(aggregate);
  const knownErrors = expectedErrors(aggregate, rho, preparation);
  return judgedSums(budget).filter((sumBudget) => {
    const known = knownErrors[sums.indexOf(sumBudget)];
    return (known ?? guessedRelativeError(cells, sumBudget, people.count, preparation.setting.draws)) >= DROWNING_ERROR;
  });
};

const noiseWarnings = (budget: AggregateBudget, preparation: Preparation, people: ExpectedPeople): Note[] => {
  const { aggregate, sums } = budget;
  const cells = possibleCellsIn(aggregate);
  const drowned = drownedSums(budget, preparation, people);
  const labels = drowned.map((one) => {
    const { label, isCentred } = one.sum;
    return writtenLabel(isCentred ? withoutMiddles(label) : label, aggregate.block.measures, sums.indexOf(one));
  });
  return labels.map((label) =>
    advisingNote(
      'noise-expected',
      {
        fault: `Noise will probably drown ${label}, with ${people.text} over ${cellsText(cells)}.`,
        remedies: 'Use fewer cells or more budget.',
        remedy: MORE_BUDGET,
      },
      { columns: [label] },
    ),
  );
};

const suppressionWarnings = (aggregate: PrivateAggregate, threshold: number, people: ExpectedPeople): Note[] => {
  const cells = possibleCellsIn(aggregate);
  // Sum 0 counts people. A person in k cells counts 1 / sqrt(k) in each, so sqrt(k) in total. With
  // the assumed k = sqrt(cells), that total is cells^0.25.
  const weightPerPerson = aggregate.sums[0]!.maxNorm <= 1 ? 1 : cells ** 0.25;
  const filled = Math.floor((people.count * weightPerPerson) / threshold);
  const advice = cells > 1 ? ' Use coarser cells.' : '';
  const text = `A cell needs ${threshold} people to be shown, so ${people.text} will probably fill no more than ${filled} of ${cellsText(cells)}.${advice}`;
  return filled < cells ? [noteOf('suppression-expected', text)] : [];
};

/** Warns where the people are too few for an aggregate's cells. */
const sizeWarnings = (budget: AggregateBudget, preparation: Preparation, population: number | undefined): Note[] => {
  const people = expectedPeople(budget.aggregate, preparation, population);
  if (!people) return [];
  const sites = preparation.report.only;
  return [
    ...noiseWarnings(budget, preparation, people),
    ...suppressionWarnings(budget.aggregate, preparation.setting.threshold, people),
  ].map((note) => (sites ? prefixedNote(`${sites.join(', ')}: `, note, { sites }) : note));
};

/**
 * Returns the sum's label. The label of a centred sum names the middle of the declared range, which
 * is subtracted from each value. A narrower bound moves that middle, so the label then omits it.
 */
const labelOf = ({ label, isCentred, maxNorm }: PrivateSum, bound = 0): string =>
  isCentred && bound < maxNorm ? `centred ${withoutMiddles(label)}` : label;

/** A join adds up sum(price) as sum(price * 100), whose error would seem a hundred times too large. */
const asWritten = (error: ExpectedError, sum: PrivateSum, index: number, measure: Measure): ExpectedError => {
  const factor = factorOf([measure], index, sum.scale);
  // The middle of a centred sum is scaled too, so its label omits it.
  const label = writtenLabel(factor === 1 ? error.label : labelOf(sum), [measure], index);
  const { bound, halfWidth } = error;
  return {
    ...error,
    label: withParentheses(label, sum.scale),
    bound: bound && bound / factor,
    halfWidth: halfWidth && halfWidth / factor,
  };
};

const inPercent = (error: number | undefined): Pick<ExpectedError, 'percent'> =>
  error !== undefined && Number.isFinite(error) ? { percent: Number((100 * error).toPrecision(2)) } : {};

const errorsOfStored = (
  aggregate: PrivateAggregate,
  stored: ReleasedAnswer,
  indices: readonly number[],
): ExpectedError[] => {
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
const errorsOfAsked = (
  aggregate: PrivateAggregate,
  budget: AggregateBudget,
  preparation: Preparation,
): ExpectedError[] => {
  const { within } = preparation.budgetRequest;
  const errors = expectedErrors(aggregate, budget.rho, preparation);
  const sizes = expectedSizes(aggregate, preparation);
  return aggregate.sums.map((sum, i) => {
    const sumBudget = budget.sums[i]!;
    // A sum with a `leader` derives its bound from the sum at that index.
    const isBoundKnown = budget.sums[sumBudget.leader ?? i]!.source !== 'unknown';
    const bound = isBoundKnown ? sumBudget.bound : undefined;
    const budgetedWidth = halfWidthOf(sumBudget, preparation.setting);
    // The width that `--within` asks for counts until a histogram has chosen the bound.
    const requestedWidth = isShownDirectly(aggregate, i) ? within && inUnitOf(sum, within) : undefined;
    const expectedWidth = sumBudget.choice ? budgetedWidth : (requestedWidth ?? budgetedWidth);
    const cellSize = sizes[i];
    const widthOverSize = cellSize ? expectedWidth / cellSize : undefined;
    const relativeError = requestedWidth === undefined ? errors[i] : widthOverSize;
    return {
      label: labelOf(sum, bound),
      unit: sum.unit,
      timesBound: budgetedWidth / sumBudget.bound,
      bound,
      halfWidth: isBoundKnown ? expectedWidth : requestedWidth,
      ...inPercent(relativeError || undefined),
    };
  });
};

const distinctErrors = (errors: readonly ExpectedError[]): ExpectedError[] => [
  ...new Map(errors.map((error) => [JSON.stringify(error), error])).values(),
];

/** `budgets` has each aggregate that will be asked, by its key. */
const columnForecast = (
  { name, direct, measures }: OutputColumn,
  { aggregates }: PlannedStatement,
  preparation: Preparation,
  budgets: ReadonlyMap<string, AggregateBudget>,
): ColumnForecast => {
  const errors = measures.flatMap(({ block, measure }) => {
    // The first grouping set has the finest cells.
    const aggregate = aggregates.find((one) => one.block === block);
    if (!aggregate) return [];
    const stored = preparation.reused.get(aggregate.key);
    const written = (error: ExpectedError, i: number): ExpectedError =>
      asWritten(error, aggregate.sums[measure.sums[i]!]!, measure.sums[i]!, measure);
    if (stored) return errorsOfStored(aggregate, stored, measure.sums).map(written);
    const errorsBySum = errorsOfAsked(aggregate, budgets.get(aggregate.key)!, preparation);
    return measure.sums.map((index) => errorsBySum[index]!).map(written);
  });
  const isSum = direct && measures.length === 1 && ['count', 'sum'].includes(measures[0]!.measure.statistic.kind);
  return { name, isSum, sums: distinctErrors(errors) };
};

/** `population` is the most people that the Vaults' size bands allow, if they are known. */
export const forecast = (
  preparation: Preparation,
  population?: number,
  stated: StatedFacts = {},
): StatementForecast[] => {
  const { report, reused } = preparation;
  const budgets = new Map(finalBudgets(preparation).map((budget) => [budget.aggregate.key, budget]));
  return report.statements.map((statement) => {
    const { aggregates, columns } = statement;
    const asked = aggregates.flatMap(({ key }) => budgets.get(key) ?? []);
    const stored = aggregates.flatMap(({ key }) => reused.get(key) ?? []);
    const releases = stored.flatMap(({ release, combinedWith }) => [release, ...combinedWith]);
    return {
      statement,
      cells: aggregates.reduce((sum, aggregate) => sum + possibleCellsIn(aggregate), 0),
      storedIn: [...new Set(releases.map(({ task }) => task))],
      columns: columns
        .filter(({ measures }) => measures.length > 0)
        .map((column) => columnForecast(column, statement, preparation, budgets)),
      warnings: [
        ...statementWarnings({ ...statement, tables: report.tables }, stated),
        ...asked.flatMap((budget) => sizeWarnings(budget, preparation, population)),
      ],
    };
  });
};

/** Unites a statement's forecasts for the parts of GROUP BY vault. A warning about size names its Vault. */
const forecastOfParts = (statement: PlannedStatement, parts: readonly StatementForecast[]): StatementForecast => ({
  statement,
  cells: parts.reduce((sum, { cells }) => sum + cells, 0),
  storedIn: parts.every(({ cells, storedIn }) => cells === 0 || storedIn.length > 0)
    ? parts.flatMap(({ storedIn }) => storedIn)
    : [],
  columns: parts[0]!.columns.map((column, i) => ({
    ...column,
    sums: distinctErrors(parts.flatMap(({ columns }) => columns[i]!.sums)),
  })),
  warnings: distinctNotes(parts.flatMap(({ warnings }) => warnings)),
});

export const forecastIn = (preparation: Preparation, quoteContext: QuoteContext): StatementForecast[] => {
  const { report, parts, storedByText } = preparation;
  if (storedByText)
    return report.statements.map((statement, i) => ({
      statement,
      cells: statement.aggregates.reduce((sum, aggregate) => sum + possibleCellsIn(aggregate), 0),
      storedIn: [...new Set(storedByText[i]!.answers.map(({ release }) => release.task))],
      columns: [],
      warnings: statementWarnings({ ...statement, tables: report.tables }, quoteContext),
    }));
  if (!parts) return forecast(preparation, peopleOf(withOnly(quoteContext, report.only))?.most, quoteContext);
  const byPart = parts.map((part) => forecastIn(part, quoteContext));
  return report.statements.map((statement, i) =>
    forecastOfParts(
      statement,
      byPart.map((forecasts) => forecasts[i]!),
    ),
  );
};

/** Whether each sum that is asked gets the warning `noise-expected`, and no stored answer adds anything. */
export const isAllDrowned = (preparation: Preparation, quoteContext: QuoteContext): boolean =>
  partsIn(preparation).every((part) => {
    const population = peopleOf(withOnly(quoteContext, part.report.only))?.most;
    const isDrowned = (budget: AggregateBudget): boolean => {
      const people = expectedPeople(budget.aggregate, part, population);
      const drowned = people ? drownedSums(budget, part, people).length : 0;
      return drowned > 0 && drowned === judgedSums(budget).length;
    };
    const budgets = finalBudgets(part);
    return part.reused.size === 0 && budgets.length > 0 && budgets.every(isDrowned);
  });

/**
 * The rho that a question will probably take, while its quote can only name the limit. Undefined
 * unless earlier results tell the size of each of its sums.
 */
export const likelyRho = (preparation: Preparation): number | undefined => {
  const { pricing, bounds, budgets } = preparation;
  if (!pricing || !bounds || preparation.search || preparation.preliminary) return undefined;
  if (budgets.some(({ aggregate }) => errorAt(aggregate, 1, preparation) === undefined)) return undefined;
  const { leastCharge } = pricing;
  return Math.max(rhoFor(bounds.epsilon), leastCharge) + Math.max(rhoOf(boughtBudgets(preparation)), leastCharge);
};

/**
 * Implements `fit --clip`, which narrows the ranges of a model's numeric columns to lower the
 * noise.
 * 1. A first Task, the search, releases a noised histogram of each column's magnitudes.
 * 2. A limit is chosen for each column from its histogram.
 * 3. The fit runs on a statement that clips to these limits, as if the user had written them.
 */
import {
  epsilonFor,
  formatEpsilon,
  formatSym,
  mention,
  msg,
  noteOf,
  parseSym,
  quoteIdentifier,
  type Note,
} from '@scs/protocol/core';
import {
  columnsUsed,
  decimalText,
  fitSpecOf,
  isNumber,
  parseFormula,
  parseStatements,
  planRows,
  WIDE_RANGE,
  type planFit,
  type PlannedRows,
  type RowColumn,
  type SqlSource,
} from '@scs/planner';
import { BOUND_SEARCH } from '@scs/statistics/tuning';
import type { AskOptions, FitOptions } from '../api/options.ts';
import { ScsError, UsageError } from '../errors.ts';
import type { findBounds } from '../sql/asking/ask.ts';
import { chooseUpperLimit } from '../sql/asking/bounds/choose-bound.ts';
import { visiblePart } from '../sql/asking/budget/expected-error.ts';
import { unitNoise } from '../sql/asking/bounds/sum-bound.ts';
import type { Preparation } from '../sql/asking/preparation.ts';
import { costOf, percentOfEpoch, type Cost } from '../sql/asking/quote-context.ts';
import type { ReleasedTask } from '../sql/asking/runner.ts';
import type { FitAnswer } from './answer.ts';
import type { FitQuote } from './quote.ts';

interface Fitter {
  quote(source: SqlSource, options: AskOptions): Promise<{ readonly preparation: Preparation }>;
  findBounds(source: SqlSource, options: AskOptions): ReturnType<typeof findBounds>;
  quoteFit(source: SqlSource, options: FitOptions): Promise<FitQuote>;
  fit(source: SqlSource, options: FitOptions): Promise<FitAnswer>;
}

/** The first Task's part of the fit's budget. */
const SEARCH_SHARE = 0.15;
/** Price and obstacles do not depend on the limits, so any number will do for the quote. */
const PLACEHOLDER_LIMIT = 100;

/** The limit on the scaled values of each column that is clipped. */
type Limits = ReadonlyMap<RowColumn, number>;

/** The numbers that the fit uses, except times, events, categories and a label of yes or no. */
const clippableColumns = (rows: PlannedRows, options: FitOptions): RowColumn[] => {
  const { kind, label, time, event, formula } = fitSpecOf(options);
  const terms = formula === undefined ? undefined : parseFormula(formula);
  const exempt = [time, event, ...(terms?.categories.keys() ?? [])];
  if (kind !== 'linear' && kind !== 'poisson') exempt.push(label);
  const used = terms ? columnsUsed(rows, terms, [label]) : rows.columns;
  return used
    .filter((column) => isNumber(column.type) && !column.source?.values && column.values.low < column.values.high)
    .filter((column) => !exempt.some((name) => name === column.name || name?.toLowerCase() === column.name));
};

/**
 * The search measures a value as `factor * (value - origin)`. The origin is the point of the range
 * that is nearest to zero. The factor is a power of ten that stretches the range to at least twice
 * `WIDE_RANGE`, because a report seeks no bound within a narrow range.
 */
const scalingOf = ({ values: { low, high } }: RowColumn): { origin: number; factor: number } => ({
  origin: Math.min(Math.max(0, low), high),
  factor: 10 ** Math.max(0, Math.ceil(Math.log10((2 * WIDE_RANGE) / (high - low)))),
});

/** Converts a limit on the scaled values into the ends of a range in the column's own unit. */
const rangeTexts = (column: RowColumn, limit: number): { low: string; high: string } => {
  const { origin, factor } = scalingOf(column);
  return {
    low: decimalText(Math.max(column.values.low, origin - limit / factor)),
    high: decimalText(Math.min(column.values.high, origin + limit / factor)),
  };
};

const selectFrom = ({ name, text }: SqlSource, list: readonly string[]): SqlSource => ({
  name,
  text: `SELECT ${list.join(',\n  ')}\nFROM (\n${text}\n) unclipped`,
});

/** The user's statement, with each limited column clipped. NULLs stay NULL. */
const clippedStatement = (unclipped: SqlSource, rows: PlannedRows, limits: Limits): SqlSource => {
  const list = rows.columns.map((column) => {
    const name = quoteIdentifier(column.name);
    const limit = limits.get(column);
    if (limit === undefined) return name;
    const { low, high } = rangeTexts(column, limit);
    return `CASE WHEN ${name} IS NOT NULL THEN least(greatest(${name}, ${low}), ${high}) END AS ${name}`;
  });
  return selectFrom(unclipped, [quoteIdentifier(rows.subject), ...list]);
};

/**
 * Writes a report that sums each scaled column. Only its first Task runs, which releases the
 * histograms from which a report would choose its contribution bounds.
 */
const searchStatement = (unclipped: SqlSource, columns: readonly RowColumn[]): SqlSource => {
  const sums = columns.map((column, i) => {
    const { origin, factor } = scalingOf(column);
    return `sum(${factor}.0 * (${quoteIdentifier(column.name)} - (${decimalText(origin)}))) AS size_${i}`;
  });
  return selectFrom(unclipped, sums);
};

const withBudgetShare = (options: FitOptions, share: number, cost: Cost): FitOptions => ({
  ...options,
  budget: undefined,
  epsilon: formatEpsilon(epsilonFor(share * cost.rho)),
});

/** Buys the histograms of the search statement's sums, unless they are stored. Throws ScsError. */
const findHistograms = async (
  fitter: Fitter,
  search: SqlSource,
  options: FitOptions,
  { cost, quoteContext, obstacle }: FitQuote,
): Promise<{ bounded: Preparation; paid: ReleasedTask[] }> => {
  // Only the report's first Task runs, which takes `BOUND_SEARCH.share` of the report's budget.
  const searchOptions = {
    ...withBudgetShare(options, SEARCH_SHARE / BOUND_SEARCH.share, cost),
    usage: quoteContext.terms.usage,
    onQuote: undefined,
    ownPeriodOnly: true,
  };
  const { preparation } = await fitter.quote(search, searchOptions);
  // `preparation.bounds` is the Task that must still find histograms. Without it, they are stored.
  // The fit may then be stored and free too, so the quote's obstacle to paying is ignored.
  if (!preparation.bounds) return { bounded: preparation, paid: [] };
  if (obstacle) throw obstacle;
  return fitter.findBounds(search, searchOptions);
};

/**
 * Chooses a column's limit from its histogram. Returns undefined if the column keeps its declared
 * range. Throws ScsError if no limit is found and that range is unbounded.
 */
const limitOf = (
  column: RowColumn,
  index: number,
  { report, known }: Preparation,
  noise: number,
): number | undefined => {
  const { origin, factor } = scalingOf(column);
  const declared = { low: factor * (column.values.low - origin), high: factor * (column.values.high - origin) };
  const end = Math.max(-declared.low, declared.high);
  const { aggregates, columns } = report.statements[0]!;
  const sumIndex = columns[index]!.measures[0]!.measure.sums[0]!;
  const histogram = known.histograms.get(aggregates[0]!.sumKeys[sumIndex]!);
  const limit =
    histogram && visiblePart(histogram).people > 0
      ? chooseUpperLimit(histogram, declared, { cells: 1, noise, power: 2 })
      : end;
  if (limit < Infinity) return limit < end ? limit : undefined;
  const message = msg`Noise hides the size of ${column.name}, so only the search for its limit has run. Raise ${mention('budget')}, or give it a range.`;
  throw new ScsError('TooFewPeople', message);
};

const chooseLimits = (columns: readonly RowColumn[], search: Preparation, noise: number): Limits => {
  const limits = new Map<RowColumn, number>();
  for (const [index, column] of columns.entries()) {
    const limit = limitOf(column, index, search, noise);
    if (limit !== undefined) limits.set(column, limit);
  }
  return limits;
};

const clippingNote = (limits: Limits): Note => {
  if (limits.size === 0)
    return noteOf('nothing-clipped', 'No number was clipped, because no narrower range stood out.');
  const ranges = [...limits].map(([column, limit]) => {
    const { low, high } = rangeTexts(column, limit);
    return `${column.name} from ${low} to ${high}`;
  });
  return noteOf(
    'features-clipped',
    `This is a model of clipped values: ${ranges.join(', ')}. Its intervals need not hold the coefficients of the unclipped ones.`,
    { columns: [...limits.keys()].map(({ name }) => name) },
  );
};

/** Accounts for the search: a trial shows the whole cost, and a real fit lists the paid Tasks. */
const withSearchCost = (
  answer: FitAnswer,
  paid: readonly ReleasedTask[],
  { cost, quoteContext }: FitQuote,
): FitAnswer => {
  if (answer.trial) {
    const totalCost = { budget: percentOfEpoch(cost.rho, quoteContext), privacyLoss: cost.privacyLoss };
    return { ...answer, trial: { ...answer.trial, ...totalCost } };
  }
  const searchTasks = paid.map((task) => ({ ...task, purpose: 'bounds' as const, stored: false, domains: [] }));
  return { ...answer, tasks: [...answer.tasks, ...searchTasks] };
};

/** Finds the limits, and fits the model to the clipped values. Throws ScsError. */
export const clippedFit = async (
  fitter: Fitter,
  [source, , catalogue, postgres, today]: Parameters<typeof planFit>,
  given: FitOptions,
): Promise<FitAnswer> => {
  if (given.kind === 'predictor')
    throw new UsageError(msg`A predictor finds the quantiles of each number by itself. Leave ${mention('clip')} out.`);
  const rows = planRows(source, catalogue, postgres, today);
  // The signed text holds its lookups already.
  const options = { ...given, clip: false, lookups: undefined, expect: undefined };
  const clippable = clippableColumns(rows, given);
  if (clippable.length === 0) return fitter.fit(rows.source, options);
  const unclipped = { name: source.name, text: parseStatements(rows.source.text, postgres)[0]!.text };

  const placeholders: Limits = new Map(clippable.map((column) => [column, PLACEHOLDER_LIMIT]));
  const quote = await fitter.quoteFit(clippedStatement(unclipped, rows, placeholders), options);
  const { cost, quoteContext } = quote;

  const { bounded, paid } = await findHistograms(fitter, searchStatement(unclipped, clippable), options, quote);
  // A fit sums the product of each two columns. These share the budget much as plain sums would.
  const noise = unitNoise(cost.rho / rows.columns.length ** 2, quoteContext.setting.draws);
  const limits = chooseLimits(clippable, bounded, noise);

  const feeLeft = given.maxFee && formatSym(parseSym(given.maxFee) - costOf(paid, quoteContext).price);
  const answer = await fitter.fit(clippedStatement(unclipped, rows, limits), {
    ...withBudgetShare(options, 1 - SEARCH_SHARE, cost),
    maxFee: feeLeft,
  });
  return withSearchCost({ ...answer, warnings: [...answer.warnings, clippingNote(limits)] }, paid, quote);
};

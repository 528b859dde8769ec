/**
 * `fit --clip`: a first Task finds a limit for each number, as it does for a report's means and
 * deviations. The limits then stand in the signed statement, as if the user had written them.
 */
import { formatEpsilon, formatSym, noteOf, parseSym, quoteIdentifier } from '@scs/protocol/core';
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
  type RowColumn,
  type SqlSource,
} from '@scs/planner';
import { BOUND_SEARCH } from '@scs/statistics/tuning';
import type { AskOptions, FitOptions } from '../api/options.ts';
import { ScsError } from '../errors.ts';
import type { findBounds } from '../sql/asking/ask.ts';
import { chooseUpperLimit } from '../sql/asking/bounds/choose-bound.ts';
import { visiblePart } from '../sql/asking/budget/expected-error.ts';
import { unitNoise } from '../sql/asking/bounds/sum-bound.ts';
import type { Preparation } from '../sql/asking/preparation.ts';
import { costOf, percentOfEpoch } from '../sql/asking/quote-context.ts';
import { epsilonFor } from '../sql/asking/request.ts';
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

/** Sizes count from the point of the range that is nearest to zero. A report skips short ranges. */
const measureOf = ({ values: { low, high } }: RowColumn) => ({
  origin: Math.min(Math.max(0, low), high),
  factor: 10 ** Math.max(0, Math.ceil(Math.log10((2 * WIDE_RANGE) / (high - low)))),
});

const rangeAt = (column: RowColumn, limit: number): [low: number, high: number] => {
  const { origin, factor } = measureOf(column);
  return [Math.max(column.values.low, origin - limit / factor), Math.min(column.values.high, origin + limit / factor)];
};

/** Undefined where the column keeps its range. Throws ScsError if it has none. */
const limitOf = (column: RowColumn, index: number, { report, known }: Preparation, noise: number) => {
  const { origin, factor } = measureOf(column);
  const declared = { low: factor * (column.values.low - origin), high: factor * (column.values.high - origin) };
  const end = Math.max(-declared.low, declared.high);
  const { aggregates, columns } = report.statements[0]!;
  const histogram = known.histograms.get(aggregates[0]!.sumKeys[columns[index]!.measures[0]!.measure.sums[0]!]!);
  const limit =
    histogram && visiblePart(histogram).people > 0
      ? chooseUpperLimit(histogram, declared, { cells: 1, noise, power: 2 })
      : end;
  if (limit < Infinity) return limit < end ? limit : undefined;
  const message = `Noise hides the size of ${column.name}, so only the search for its limit has run. Raise --budget, or give it a range.`;
  throw new ScsError('TooFewPeople', message);
};

/** Throws ScsError. */
export const clippedFit = async (
  fitter: Fitter,
  [source, , catalogue, postgres, today]: Parameters<typeof planFit>,
  given: FitOptions,
): Promise<FitAnswer> => {
  const rows = planRows(source, catalogue, postgres, today);
  // The signed text holds its lookups already.
  const options = { ...given, clip: false, lookups: undefined, expect: undefined };
  const { kind, label, time, event, formula } = fitSpecOf(given);
  const terms = formula === undefined ? undefined : parseFormula(formula);
  const outcomes = [
    time,
    event,
    kind === 'linear' || kind === 'poisson' ? undefined : label,
    ...(terms?.categories.keys() ?? []),
  ];
  const numbers = (terms ? columnsUsed(rows, terms, [label]) : rows.columns)
    .filter((column) => isNumber(column.type) && !column.source?.values && column.values.low < column.values.high)
    .filter(({ name }) => !outcomes.some((outcome) => [outcome, outcome?.toLowerCase()].includes(name)));
  if (numbers.length === 0) return fitter.fit(rows.source, options);
  const { text } = parseStatements(rows.source.text, postgres)[0]!;
  const selecting = (list: readonly string[]): SqlSource => ({
    name: source.name,
    text: `SELECT ${list.join(',\n  ')}\nFROM (\n${text}\n) unclipped`,
  });
  const clippedAt = (limits: readonly (number | undefined)[]): SqlSource => {
    const list = rows.columns.map((column) => {
      const name = quoteIdentifier(column.name);
      const limit = limits[numbers.indexOf(column)];
      if (limit === undefined) return name;
      const [low, high] = rangeAt(column, limit).map((end) => decimalText(end));
      return `CASE WHEN ${name} IS NOT NULL THEN least(greatest(${name}, ${low}), ${high}) END AS ${name}`;
    });
    return selecting([quoteIdentifier(rows.subject), ...list]);
  };

  // Price and obstacles do not depend on the limits.
  const { cost, quoteContext, obstacle } = await fitter.quoteFit(clippedAt(numbers.map(() => 100)), options);
  const spending = (share: number) => ({
    ...options,
    budget: undefined,
    epsilon: formatEpsilon(epsilonFor(share * cost.rho)),
  });
  const sums = numbers.map((column, i) => {
    const { origin, factor } = measureOf(column);
    return `sum(${factor}.0 * (${quoteIdentifier(column.name)} - (${decimalText(origin)}))) AS size_${i}`;
  });
  const search = {
    ...spending(SEARCH_SHARE / BOUND_SEARCH.share),
    usage: quoteContext.terms.usage,
    onQuote: undefined,
  };
  const { preparation } = await fitter.quote(selecting(sums), search);
  // With stored histograms the fit may be stored too, and then nothing stands in its way.
  if (obstacle && preparation.bounds) throw obstacle;
  const { bounded, paid } = preparation.bounds
    ? await fitter.findBounds(selecting(sums), search)
    : { bounded: preparation, paid: [] };
  // A fit's products share their budget much as so many sums would.
  const noise = unitNoise(cost.rho / rows.columns.length ** 2, quoteContext.setting.draws);
  const limits = numbers.map((column, i) => limitOf(column, i, bounded, noise));
  const maxFee = given.maxFee && formatSym(parseSym(given.maxFee) - costOf(paid, quoteContext).price);
  const answer = await fitter.fit(clippedAt(limits), { ...spending(1 - SEARCH_SHARE), maxFee });
  const ranges = numbers.flatMap((column, i) =>
    limits[i] === undefined
      ? []
      : `${column.name} from ${rangeAt(column, limits[i])
          .map((end) => decimalText(end))
          .join(' to ')}`,
  );
  const outcome =
    ranges.length > 0
      ? noteOf(
          'features-clipped',
          `This is a model of clipped values: ${ranges.join(', ')}. Its intervals need not hold the coefficients of the unclipped ones.`,
          { columns: numbers.filter((_, i) => limits[i] !== undefined).map(({ name }) => name) },
        )
      : noteOf('nothing-clipped', 'No number was clipped, because no narrower range stood out.');
  const searched = paid.map((task) => ({ ...task, purpose: 'bounds' as const, stored: false, domains: [] }));
  const whole = { budget: percentOfEpoch(cost.rho, quoteContext), privacyLoss: cost.privacyLoss };
  return {
    ...answer,
    warnings: [...answer.warnings, outcome],
    ...(answer.trial ? { trial: { ...answer.trial, ...whole } } : { tasks: [...answer.tasks, ...searched] }),
  };
};

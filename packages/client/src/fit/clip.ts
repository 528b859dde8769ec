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

/**
 * The search measures a value as `factor * (value - origin)`. The origin is the point of the range
 * that is nearest to zero. The factor stretches a short range, which a report would skip.
 */
const scalingOf = ({ values: { low, high } }: RowColumn) => ({
  origin: Math.min(Math.max(0, low), high),
  factor: 10 ** Math.max(0, Math.ceil(Math.log10((2 * WIDE_RANGE) / (high - low)))),
});

/** Converts a limit on the scaled values into a range in the column's own unit. */
const rangeAt = (column: RowColumn, limit: number): [low: number, high: number] => {
  const { origin, factor } = scalingOf(column);
  return [Math.max(column.values.low, origin - limit / factor), Math.min(column.values.high, origin + limit / factor)];
};

/**
 * Chooses a column's limit from its histogram. Undefined where the column keeps its range. Throws
 * ScsError if it has none.
 */
const limitOf = (column: RowColumn, index: number, { report, known }: Preparation, noise: number) => {
  const { origin, factor } = scalingOf(column);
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

/** Finds the limits, and fits the model to the clipped values. Throws ScsError. */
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
  const neverClipped = [
    time,
    event,
    kind === 'linear' || kind === 'poisson' ? undefined : label,
    ...(terms?.categories.keys() ?? []),
  ];
  const clippable = (terms ? columnsUsed(rows, terms, [label]) : rows.columns)
    .filter((column) => isNumber(column.type) && !column.source?.values && column.values.low < column.values.high)
    .filter(
      ({ name }) => !neverClipped.some((clippingNote) => [clippingNote, clippingNote?.toLowerCase()].includes(name)),
    );
  if (clippable.length === 0) return fitter.fit(rows.source, options);
  const { text } = parseStatements(rows.source.text, postgres)[0]!;
  const selecting = (list: readonly string[]): SqlSource => ({
    name: source.name,
    text: `SELECT ${list.join(',\n  ')}\nFROM (\n${text}\n) unclipped`,
  });
  const clippedAt = (limits: readonly (number | undefined)[]): SqlSource => {
    const list = rows.columns.map((column) => {
      const name = quoteIdentifier(column.name);
      const limit = limits[clippable.indexOf(column)];
      if (limit === undefined) return name;
      const [low, high] = rangeAt(column, limit).map((end) => decimalText(end));
      return `CASE WHEN ${name} IS NOT NULL THEN least(greatest(${name}, ${low}), ${high}) END AS ${name}`;
    });
    return selecting([quoteIdentifier(rows.subject), ...list]);
  };

  // Price and obstacles do not depend on the limits, so any number will do for the quote.
  const { cost, quoteContext, obstacle } = await fitter.quoteFit(clippedAt(clippable.map(() => 100)), options);
  const optionsForShare = (share: number) => ({
    ...options,
    budget: undefined,
    epsilon: formatEpsilon(epsilonFor(share * cost.rho)),
  });
  // A report of these sums needs bounds, and its search for them gives the histograms.
  const sums = clippable.map((column, i) => {
    const { origin, factor } = scalingOf(column);
    return `sum(${factor}.0 * (${quoteIdentifier(column.name)} - (${decimalText(origin)}))) AS size_${i}`;
  });
  const searchOptions = {
    ...optionsForShare(SEARCH_SHARE / BOUND_SEARCH.share),
    usage: quoteContext.terms.usage,
    onQuote: undefined,
  };
  const { preparation } = await fitter.quote(selecting(sums), searchOptions);
  // With stored histograms the fit may be stored too, and then nothing stands in its way.
  if (obstacle && preparation.bounds) throw obstacle;
  const { bounded, paid } = preparation.bounds
    ? await fitter.findBounds(selecting(sums), searchOptions)
    : { bounded: preparation, paid: [] };
  // A fit's products share their budget much as so many sums would.
  const noise = unitNoise(cost.rho / rows.columns.length ** 2, quoteContext.setting.draws);
  const limits = clippable.map((column, i) => limitOf(column, i, bounded, noise));
  const maxFee = given.maxFee && formatSym(parseSym(given.maxFee) - costOf(paid, quoteContext).price);
  const answer = await fitter.fit(clippedAt(limits), { ...optionsForShare(1 - SEARCH_SHARE), maxFee });
  const ranges = clippable.flatMap((column, i) =>
    limits[i] === undefined
      ? []
      : `${column.name} from ${rangeAt(column, limits[i])
          .map((end) => decimalText(end))
          .join(' to ')}`,
  );
  const clippingNote =
    ranges.length > 0
      ? noteOf(
          'features-clipped',
          `This is a model of clipped values: ${ranges.join(', ')}. Its intervals need not hold the coefficients of the unclipped ones.`,
          { columns: clippable.filter((_, i) => limits[i] !== undefined).map(({ name }) => name) },
        )
      : noteOf('nothing-clipped', 'No number was clipped, because no narrower range stood out.');
  const searched = paid.map((task) => ({ ...task, purpose: 'bounds' as const, stored: false, domains: [] }));
  const totalCost = { budget: percentOfEpoch(cost.rho, quoteContext), privacyLoss: cost.privacyLoss };
  return {
    ...answer,
    warnings: [...answer.warnings, clippingNote],
    ...(answer.trial ? { trial: { ...answer.trial, ...totalCost } } : { tasks: [...answer.tasks, ...searched] }),
  };
};

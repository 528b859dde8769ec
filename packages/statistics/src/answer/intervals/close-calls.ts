/**
 * Finds how far a count or a sum of cells can move if the close calls go the other way. A close call is a comparison,
 * such as n > 100, in a row where noise may have decided it. Draws can't show this. If 30 cells lie just below the
 * limit, about half of them pass in the answer and in every draw, but none in truth.
 */
import { remembered } from '@scs/protocol/core';
import { PostgresError, type Row } from '@scs/planner/postgres';
import { deviationAround, z95OfAll } from '../../numbers/gaussian.ts';
import { BOTH_SIDES } from './bias.ts';
import type { Comparisons } from './comparisons.ts';
import { amongMoreRows } from './same-rows.ts';
import {
  follower,
  rowsOrError,
  rowsOver,
  textToRerun,
  type Evaluation,
  type Followed,
  type Input,
} from './simulation.ts';

/** So many draws show a margin's deviation, and the noise of the cells that pass. */
const DRAWS = [...Array(60).keys()];

/** A comparison of all pairs of 300 cells has 90,000 margins, and 60 draws of them would take a minute. */
const MOST_DRAWN_MARGINS = 600_000;
const FEWEST_DRAWS = 5;
const MOST_MARGINS = MOST_DRAWN_MARGINS / FEWEST_DRAWS;

/** A comparison of dates or texts has no margin, and PostgreSQL says so in these words. */
const NO_NUMBER = /^(cannot cast type .* to|invalid input syntax for type) numeric/;

/** Each comparison doubles the runs, so further ones share the outcomes of the first. */
const MOST_APART = 6;

/** The margins of a comparison's close calls, in the answer or in a draw. */
type Margins = (draw?: number) => string[];

/** A way decides all close calls of each of these comparisons alike. */
type Way = readonly { readonly comparison: number; readonly outcome: boolean; readonly margins: Margins }[];

const decidedBy = (way: Way): number[] => way.map(({ comparison }) => comparison);

const inputOf = ({ cells }: Evaluation, way: Way, draw?: number): Input => {
  const outcomes = way.map(({ comparison, outcome, margins }) => [
    comparison,
    Object.fromEntries(margins(draw).map((margin) => [margin, outcome])),
  ]);
  return { cells, draw, choosesAgain: true, outcomes: JSON.stringify(Object.fromEntries(outcomes)) };
};

const closeMargins = (shown: readonly string[], marginsIn: Margins): Margins => {
  if (shown.length === 0) return () => [];
  const affordable = DRAWS.slice(0, MOST_DRAWN_MARGINS / shown.length);
  // Rows are found again by their place, which a draw with other rows would shift.
  const drawn = affordable.map(marginsIn).map((margins) => (margins.length === shown.length ? margins : []));
  const reach = z95OfAll(shown.length);
  const close = [...shown.keys()].filter((row) => {
    const margin = Number(shown[row]);
    const draws = drawn.map((margins) => Number(margins[row]));
    const deviation = draws.some(Number.isFinite) ? deviationAround(margin, draws) : Infinity;
    return Math.abs(margin) < reach * deviation;
  });
  return (draw) => close.flatMap((row) => (draw === undefined ? shown : drawn[draw])?.[row] ?? []);
};

const marginOf = (row: Row): string => row.at(-1) ?? 'NaN';

/**
 * Decides the comparisons in turn. The close calls of each are those that the earlier outcomes leave it with. A way is
 * undefined if some margins can't be computed, or are too many.
 */
const waysOf = (evaluation: Evaluation, { count, marginQueries }: Comparisons): (Way | undefined)[] => {
  // Most comparisons have the same margins in every way, and need their draws only once.
  const known = new Map<string, Margins>();
  const isCorrelated = remembered((comparison: number) => {
    const [alone] = marginQueries(comparison, [], false);
    return !rowsOver(evaluation, `${alone} LIMIT 0`, inputOf(evaluation, []));
  });
  const closeIn = (way: Way, comparison: number): Margins | undefined => {
    const parts = marginQueries(comparison, decidedBy(way), isCorrelated(comparison)).map((query, i) => {
      const sql = `${query} LIMIT ${MOST_MARGINS + 1}`;
      const rows = rowsOrError(evaluation, sql, inputOf(evaluation, way));
      // Only the first query must run. Without its LIMIT, a subquery of one row can have many.
      if (rows instanceof PostgresError) return i > 0 || NO_NUMBER.test(rows.message) ? () => [] : undefined;
      if (rows.length > MOST_MARGINS) return undefined;
      const shown = rows.map(marginOf);
      const marginsIn: Margins = (draw) =>
        rowsOver(evaluation, sql, inputOf(evaluation, way, draw))?.map(marginOf) ?? [];
      return known.getOrInsertComputed(`${comparison} ${shown.join()}`, () => closeMargins(shown, marginsIn));
    });
    return parts.every((part) => part !== undefined) ? (draw) => parts.flatMap((part) => part(draw)) : undefined;
  };
  const continued = (way: Way, comparison: number): (Way | undefined)[] => {
    if (comparison === count) return [way];
    const margins = closeIn(way, comparison);
    if (!margins) return [undefined];
    if (margins().length === 0) return continued(way, comparison + 1);
    const outcomes = way.length < MOST_APART ? [false, true] : [way[way.length - MOST_APART]!.outcome];
    return outcomes.flatMap((outcome) => continued([...way, { comparison, outcome, margins }], comparison + 1));
  };
  return continued([], 0);
};

/** Gives further numbers that a shown value's interval must hold. There are none without a close call. */
export const valuesByCloseCalls = (evaluation: Evaluation): ((row: number, column: number) => number[]) => {
  const { statement, columns, clauses, shown } = evaluation;
  const comparisons = clauses.comparisons(textToRerun(evaluation).sql, statement.blocks.length);
  const ways = waysOf(evaluation, comparisons);
  if (!ways.every((way) => way !== undefined)) return () => [...BOTH_SIDES];
  if (ways.length === 1) return () => [];
  const followerOf = remembered((sql: string) => follower({ ...evaluation, outcomes: '{}' }, sql, amongMoreRows));
  const followers = ways.map((way) => followerOf(comparisons.withOutcomes(decidedBy(way))));
  const run = (way: number, draw?: number): Followed => followers[way]!(inputOf(evaluation, ways[way]!, draw));
  const answers = ways.map((_, way) => run(way));
  const drawsOf = remembered((way: number) => DRAWS.map((draw) => run(way, draw)));
  return (row, column) => {
    // A count or a sum over no cells has no row, or is NULL.
    const withoutCells = clauses.isTotal(columns[column]!.name) ? 0 : Number.NaN;
    const valueIn = ({ textAt, hasFailed }: Followed): number =>
      hasFailed ? Number.NaN : Number(textAt(row, column) ?? withoutCells);
    const values = answers.map(valueIn);
    const known = values.filter(Number.isFinite);
    if (known.every((value) => value === Number(shown[row]![column]))) return [];
    const farthest = [Math.min(...known), Math.max(...known)].map((value) => values.indexOf(value));
    return [...known, ...farthest.flatMap((way) => drawsOf(way).map(valueIn)).filter(Number.isFinite)];
  };
};

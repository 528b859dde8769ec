/**
 * Finds how far a count or a sum of cells can move if the close calls go the other way. A close call is a comparison,
 * such as n > 100, in a row where noise may have decided it. Draws can't show this. If 30 cells lie just below the
 * limit, about half of them pass in the answer and in every draw, but none in truth.
 */
import { remembered } from '@scs/protocol/core';
import { deviationAround, z95OfAll } from '../../numbers/gaussian.ts';
import type { Comparisons } from './comparisons.ts';
import { amongMoreRows } from './same-rows.ts';
import { follower, rowsOver, textToRerun, type Evaluation, type Followed, type Input } from './simulation.ts';

/** So many draws show a margin's deviation, and the noise of the cells that pass. */
const DRAWS = [...Array(60).keys()];

/** A comparison of all pairs of 400 cells has 160,000 margins, and 60 draws of them would take a minute. */
const MOST_DRAWN_MARGINS = 600_000;
const FEWEST_DRAWS = 5;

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
  const affordable = DRAWS.slice(0, Math.max(FEWEST_DRAWS, MOST_DRAWN_MARGINS / shown.length));
  // Rows are found again by their place, which a draw with other rows would shift.
  const drawn = affordable.map(marginsIn).map((margins) => (margins.length === shown.length ? margins : []));
  const reach = z95OfAll(shown.length);
  const close = [...shown.keys()].filter((row) => {
    const margin = Number(shown[row]);
    const draws = drawn.map((margins) => Number(margins[row]));
    return Math.abs(margin) < reach * deviationAround(margin, draws);
  });
  return (draw) => close.flatMap((row) => (draw === undefined ? shown : drawn[draw])?.[row] ?? []);
};

/** Decides the comparisons in turn. The close calls of each are those that the earlier outcomes leave it with. */
const waysOf = (evaluation: Evaluation, { count, marginQueries }: Comparisons): Way[] => {
  // Most comparisons have the same margins in every way, and need their draws only once.
  const known = new Map<string, Margins>();
  const isCorrelated = remembered(
    (comparison: number) => !rowsOver(evaluation, marginQueries(comparison, [], false)[0]!, inputOf(evaluation, [])),
  );
  const closeIn = (way: Way, comparison: number): Margins => {
    const parts = marginQueries(comparison, decidedBy(way), isCorrelated(comparison)).map((sql) => {
      const marginsIn: Margins = (draw) =>
        rowsOver(evaluation, sql, inputOf(evaluation, way, draw))?.map((row) => row.at(-1) ?? 'NaN') ?? [];
      const shown = marginsIn();
      return known.getOrInsertComputed(`${comparison} ${shown.join()}`, () => closeMargins(shown, marginsIn));
    });
    return (draw) => parts.flatMap((part) => part(draw));
  };
  const continued = (way: Way, comparison: number): Way[] => {
    if (comparison === count) return [way];
    const margins = closeIn(way, comparison);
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

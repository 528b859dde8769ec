/**
 * Finds how far a count or a sum of cells can move if the close calls go the other way. A close call is a comparison,
 * such as n > 100, in a row where noise may have decided it. Draws can't show this. If 30 cells lie just below the
 * limit, about half of them pass in the answer and in every draw, but none in truth.
 */
import { remembered } from '@scs/protocol/core';
import { deviationAround, z95OfAll } from '../../numbers/gaussian.ts';
import { amongMoreRows } from './same-rows.ts';
import { follower, rowsOver, textToRerun, type Evaluation } from './simulation.ts';

/** So many draws show a margin's deviation, and the noise of the cells that pass. */
const DRAWS = [...Array(60).keys()];

/** Each comparison doubles the runs, so further ones share the outcomes of the first. */
const MOST_APART = 6;

/** The margins of a comparison's close calls, in the answer or in a draw. */
type Margins = (draw?: number) => string[];

const closeMargins = (evaluation: Evaluation, sql: string): Margins => {
  const marginsIn = (draw?: number): string[] =>
    rowsOver(evaluation, sql, { cells: evaluation.cells, draw, choosesAgain: true })?.map(
      (row) => row.at(-1) ?? 'NaN',
    ) ?? [];
  const shown = marginsIn();
  if (shown.length === 0) return () => [];
  const drawn = DRAWS.map(marginsIn);
  const reach = z95OfAll(shown.length);
  const close = [...shown.keys()].filter((row) => {
    const margin = Number(shown[row]);
    const draws = drawn.map((margins) => Number(margins[row]));
    return Math.abs(margin) < reach * deviationAround(margin, draws);
  });
  return (draw) => close.flatMap((row) => (draw === undefined ? shown : drawn[draw]!)[row] ?? []);
};

/** Gives further numbers that a shown value's interval must hold. There are none without a close call. */
export const valuesByCloseCalls = (evaluation: Evaluation): ((row: number, column: number) => number[]) => {
  const { statement, columns, cells, clauses, shown } = evaluation;
  const { marginQueries, withOutcomes } = clauses.comparisons(textToRerun(evaluation).sql, statement.blocks.length);
  const close = marginQueries
    .map((query) => ({ query, margins: closeMargins(evaluation, query) }))
    .filter(({ margins }) => margins().length > 0);
  if (close.length === 0) return () => [];
  // A way decides all close calls of a comparison alike, by one of its bits.
  const ways = [...Array(2 ** Math.min(close.length, MOST_APART)).keys()];
  const sql = withOutcomes(close.map(({ query }) => query));
  const follow = follower({ ...evaluation, outcomes: close.map(() => '{}') }, sql, amongMoreRows);
  const run = (way: number, draw?: number) => {
    const outcomes = close.map(({ margins }, i) => {
      const outcome = (way >> (i % MOST_APART)) % 2 === 1;
      return JSON.stringify(Object.fromEntries(margins(draw).map((margin) => [margin, outcome])));
    });
    return follow({ cells, draw, choosesAgain: true, outcomes });
  };
  const answers = ways.map((way) => run(way));
  const drawsOf = remembered((way: number) => DRAWS.map((draw) => run(way, draw)));
  return (row, column) => {
    // A count or a sum over no cells has no row, or is NULL.
    const withoutCells = clauses.isTotal(columns[column]!.name) ? 0 : Number.NaN;
    const valueIn = ({ textAt, hasFailed }: ReturnType<typeof run>): number =>
      hasFailed ? Number.NaN : Number(textAt(row, column) ?? withoutCells);
    const values = answers.map(valueIn);
    const known = values.filter(Number.isFinite);
    if (known.every((value) => value === Number(shown[row]![column]))) return [];
    const farthest = [Math.min(...known), Math.max(...known)].map((value) => values.indexOf(value));
    return [...known, ...farthest.flatMap((way) => drawsOf(way).map(valueIn)).filter(Number.isFinite)];
  };
};

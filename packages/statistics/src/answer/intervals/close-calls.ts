/**
 * Finds how far a count or a sum of cells can move if the close calls go the other way. A close call is a comparison,
 * such as n > 100, in a row where noise may have decided it. Draws can't show this. If 30 cells lie just below the
 * limit, about half of them pass in the answer and in every draw, but none in truth.
 */
import { remembered } from '@scs/protocol/core';
import { deviationAround, z95OfAll } from '../../numbers/gaussian.ts';
import type { Decision } from './comparisons.ts';
import { amongMoreRows } from './same-rows.ts';
import { follower, rowsOver, textToRerun, type Evaluation } from './simulation.ts';

/** So many draws show the deviation of a comparison's two sides, and the noise of the cells that pass. */
const DRAWS = [...Array(60).keys()];

/** Each comparison doubles the runs, so further ones share the outcomes of the first. */
const MOST_APART = 6;

type Sides = readonly (string | null)[];

const gapOf = ([left, right]: Sides = []): number => Number(left ?? Number.NaN) - Number(right ?? Number.NaN);

interface Doubt {
  readonly query: string;
  readonly hasCloseCall: boolean;
  /** Decides the close calls alike, in the answer or in a draw. */
  readonly decision: (outcome: boolean, draw?: number) => Decision;
}

/**
 * Measures the reach of a comparison's noise in each row. A limit such as avg(n) changes with the rows that pass an
 * earlier comparison, so a row is found again by either of its sides. Undefined if the sides are not numbers.
 */
const doubtOf = (evaluation: Evaluation, query: string): Doubt | undefined => {
  const sidesIn = (draw?: number): Sides[] =>
    rowsOver(evaluation, query, { cells: evaluation.cells, draw, choosesAgain: true })?.map((row) => row.slice(-2)) ??
    [];
  const shown = sidesIn();
  if (shown.length === 0) return undefined;
  const drawn = DRAWS.map(sidesIn);
  // A row is a close call if its slack is positive.
  const slacks = shown.map(gapOf).map((gap, row) => {
    const gaps = drawn.map((rows) => gapOf(rows[row]));
    return z95OfAll(shown.length) * deviationAround(gap, gaps) - Math.abs(gap);
  });
  const decision: Doubt['decision'] = (outcome, draw) => {
    const left: Record<string, number> = {};
    const right: Record<string, number> = {};
    let unlisted = 0;
    for (const [row, sides] of (draw === undefined ? shown : drawn[draw]!).entries()) {
      // A row keeps its slack, so that each draw has the answer's close calls.
      const reach = Math.abs(gapOf(sides)) + (slacks[row] ?? Number.NaN);
      if (!Number.isFinite(reach)) continue;
      left[sides[0]!] = Math.max(reach, left[sides[0]!] ?? 0);
      right[sides[1]!] = Math.max(reach, right[sides[1]!] ?? 0);
      unlisted = Math.max(reach, unlisted);
    }
    return { outcome, left, right, unlisted };
  };
  return { query, hasCloseCall: slacks.some((slack) => slack > 0), decision };
};

/** Gives further numbers that a shown value's interval must hold. There are none without a close call. */
export const valuesByCloseCalls = (evaluation: Evaluation): ((row: number, column: number) => number[]) => {
  const { statement, columns, cells, clauses, shown } = evaluation;
  const { sideQueries, withDecisions } = clauses.comparisons(textToRerun(evaluation).sql, statement.blocks.length);
  // A comparison that is clear among all rows can be close among those that pass another, so none is left out.
  const doubts = sideQueries
    .flatMap((query) => doubtOf(evaluation, query) ?? [])
    .toSorted((a, b) => Number(b.hasCloseCall) - Number(a.hasCloseCall));
  if (doubts.length === 0) return () => [];
  // A way decides all close calls of a comparison alike, by one of its bits.
  const ways = [...Array(2 ** Math.min(doubts.length, MOST_APART)).keys()];
  const sql = withDecisions(doubts.map(({ query }) => query));
  const follow = follower({ ...evaluation, decisions: doubts.map(() => '{}') }, sql, amongMoreRows);
  const run = (way: number, draw?: number) => {
    const decisions = doubts.map(({ decision }, i) =>
      JSON.stringify(decision((way >> (i % MOST_APART)) % 2 === 1, draw)),
    );
    return follow({ cells, draw, choosesAgain: true, decisions });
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

/**
 * Finds how far a count or a sum of cells can move if they are grouped by a noised number, as in GROUP BY n / 100.
 * Draws can't show this. If 30 cells lie just below 100, about half of them fall into the next bucket in every draw.
 */
import type { Row } from '@scs/planner/postgres';
import { deviationAround, SIMULATIONS, z95OfAll } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import type { Cell } from '../estimate/cells.ts';
import { BOTH_SIDES } from './bias.ts';
import { amongMoreRows } from './same-rows.ts';
import {
  follower,
  rowsOver,
  shifted,
  textToRerun,
  type CellsByBlock,
  type Evaluation,
  type Followed,
} from './simulation.ts';

const SMALLEST_STEP = 0.25;

/** A cell moves by these shares of its reach. */
const STEPS = [SMALLEST_STEP, 0.5, 0.75, 1].flatMap((step) => [-step, step]);

interface Grouping {
  /** The number in GROUP BY shop, n splits no group, however narrow its buckets are. */
  readonly splitsGroups: boolean;
  /** Whether these cells put some row into another bucket. */
  readonly changesWith: (cells: CellsByBlock) => boolean;
}

/** Undefined if the query of the buckets fails, as that of a correlated subquery does. */
const groupingOf = (evaluation: Evaluation, query: string): Grouping | undefined => {
  const keysIn = (cells: CellsByBlock): Row[] | undefined =>
    rowsOver(evaluation, query, { cells })?.map((row) => row.slice(-2));
  const keys = keysIn(evaluation.cells);
  if (!keys) return undefined;
  const textOf = (rows: readonly Row[] = []): string => rows.map(String).toSorted().join();
  const own = textOf(keys);
  return {
    splitsGroups: new Set(keys.map(String)).size > new Set(keys.map(([exact]) => exact)).size,
    changesWith: (cells) => textOf(keysIn(cells)) !== own,
  };
};

/** Moves each cell alone, and adds up the most that each can give to a bucket or take from it. */
export const shiftsByBuckets = (evaluation: Evaluation): ((row: number, column: number) => readonly number[]) => {
  const { cells, clauses, shown } = evaluation;
  const noised = [...cells.values()].flat().filter(({ values }) => values);
  // Each probe costs a query. If there are too many, assume the worst.
  if (noised.length > SIMULATIONS) return () => BOTH_SIDES;
  const reach = z95OfAll(noised.length);
  const withMoved = (moved: Cell, step: number): CellsByBlock =>
    shifted(cells, ({ value, draws }, cell) => (cell === moved ? step * reach * deviationAround(value, draws()) : 0));

  const groupings = clauses.bucketQueries().map((query) => groupingOf(evaluation, query));
  if (!groupings.every((grouping) => grouping !== undefined)) return () => BOTH_SIDES;
  // If the smallest steps take a cell out of its bucket on both sides, other cells can step over that bucket.
  const isNarrow = ({ splitsGroups, changesWith }: Grouping): boolean =>
    splitsGroups &&
    noised.some((cell) => [-SMALLEST_STEP, SMALLEST_STEP].every((step) => changesWith(withMoved(cell, step))));
  if (groupings.some(isNarrow)) return () => BOTH_SIDES;

  const follow = follower(evaluation, textToRerun(evaluation).sql, amongMoreRows);
  // The draws already show what a cell's noise adds to a sum while the cell stays in its bucket. Cells that swap
  // their ranks leave the list of buckets as it was.
  const runsByCell = noised.map((moved) =>
    STEPS.map((step) => withMoved(moved, step))
      .filter((others) => clauses.hasRanks || groupings.some(({ changesWith }) => changesWith(others)))
      .map((others) => follow({ cells: others })),
  );
  // A bucket that has lost its last cell has no row.
  const shiftIn = ({ textAt, hasFailed }: Followed, row: number, column: number): number =>
    hasFailed ? 0 : Number(textAt(row, column) ?? 0) - Number(shown[row]![column]);
  return (row, column) => {
    const shifts = runsByCell.map((runs) => runs.map((run) => shiftIn(run, row, column)));
    return [total(shifts.map((own) => Math.min(0, ...own))), total(shifts.map((own) => Math.max(0, ...own)))];
  };
};

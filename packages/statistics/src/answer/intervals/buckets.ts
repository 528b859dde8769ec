/**
 * Finds how far a count or a sum of cells can move if they are grouped by a noised number, as in GROUP BY n / 100.
 * Draws can't show this. If 30 cells lie just below 100, about half of them fall into the next bucket in every draw.
 */
import { SIMULATIONS, Z95 } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import type { NoisedValue } from '../estimate/statistics.ts';
import { BOTH_SIDES } from './bias.ts';
import { amongMoreRows } from './same-rows.ts';
import { follower, shifted, textToRerun, type Evaluation } from './simulation.ts';

/** A cell moves by these shares of its reach, so that it also lands in buckets that are narrower than its noise. */
const STEPS = [-1, -0.75, -0.5, -0.25, 0.25, 0.5, 0.75, 1];

const deviationOf = ({ value, draws }: NoisedValue): number => {
  const squares = draws()
    .map((draw) => (draw - value) ** 2)
    .filter(Number.isFinite);
  return Math.sqrt(total(squares) / Math.max(1, squares.length));
};

/** Moves each cell alone, and adds up the most that each can give to a bucket or take from it. */
export const shiftsByBuckets = (evaluation: Evaluation): ((row: number, column: number) => readonly number[]) => {
  const { cells, shown } = evaluation;
  const noised = [...cells.values()].flat().filter(({ values }) => values);
  // Each probe costs a query. If there are too many, assume the worst.
  if (noised.length > SIMULATIONS) return () => BOTH_SIDES;
  // By the union bound, noise stays within so many deviations in all cells at once.
  const reach = Math.sqrt(Z95 ** 2 + 2 * Math.log(noised.length));
  const follow = follower(evaluation, textToRerun(evaluation).sql, amongMoreRows);
  const runsByCell = noised.map((moved) =>
    STEPS.map((step) =>
      follow({ cells: shifted(cells, (one, cell) => (cell === moved ? step * reach * deviationOf(one) : 0)) }),
    ).filter(({ hasFailed }) => !hasFailed),
  );
  return (row, column) => {
    const value = Number(shown[row]![column]);
    // A bucket that has lost its last cell has no row.
    const shifts = runsByCell.map((runs) => runs.map(({ textAt }) => Number(textAt(row, column) ?? 0) - value));
    return [total(shifts.map((own) => Math.min(0, ...own))), total(shifts.map((own) => Math.max(0, ...own)))];
  };
};

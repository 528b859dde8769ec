/**
 * Finds what a computed value depends on. Each probe changes some cells, runs the post-processing
 * again, and sees how far the value moves. So ratios, windows and joins need no rules of their own.
 *
 * The post-processing is the SQL that runs on the noised groups, the cells. A cell is suppressed if
 * it has too few people. It is heavy if clipping took a larger share from it than from the others,
 * and its numbers may then be marked as biased.
 */
import { remembered } from '@scs/protocol/core';
import { clamp, SIMULATIONS, UNBOUNDED } from '../../numbers/gaussian.ts';
import { sampleFunction } from '../printable.ts';
import { exactly, type NoisedValue } from '../estimate/statistics.ts';
import type { Bias } from '../sums.ts';
import { BOTH_SIDES } from './bias.ts';
import { isBiased, isOpen } from './marks.ts';
import { withRivals } from './ranking.ts';
import { amongMoreRows, type Matcher } from './same-rows.ts';
import { changed, follower, shifted, textToRerun, valuesIn, type CellsByBlock, type Evaluation } from './simulation.ts';

/** How far each probe moved a value of the shown rows. NaN if it left no value. */
type Shifts = (row: number, column: number) => number[];

const shiftsUnder = (
  evaluation: Evaluation,
  probes: readonly CellsByBlock[],
  { sql = textToRerun(evaluation).sql, match }: { readonly sql?: string; readonly match?: Matcher } = {},
): Shifts => {
  const follow = follower(evaluation, sql, match);
  const runs = probes.map((cells) => follow({ cells }));
  return (row, column) =>
    runs.map(({ textAt }) => Number(textAt(row, column) ?? Number.NaN) - Number(evaluation.shown[row]![column]));
};

/** Fills the suppressed cells with extreme numbers, which moves any value that reads them. */
export const shiftsByRivals = (evaluation: Evaluation): Shifts =>
  shiftsUnder(evaluation, withRivals(evaluation.cells, evaluation.statement.aggregates), { match: amongMoreRows });

/** The truth of one number may lie so far from it. */
interface Move {
  readonly noised: NoisedValue;
  readonly by: number;
}

/** The farthest shift to each side. */
const movesOf = (noised: NoisedValue): Move[] => {
  const { biasShifts = [] } = noised;
  const ends = [Math.min(0, ...biasShifts), Math.max(0, ...biasShifts)];
  return ends.filter((by) => by !== 0).map((by) => ({ noised, by }));
};

/** A move without a limit only shows a direction, so it goes by the number's own size. */
const withMoves = (cells: CellsByBlock, moves: readonly Move[]): CellsByBlock =>
  shifted(cells, (one) => {
    const { by = 0 } = moves.find(({ noised }) => noised === one) ?? {};
    if (!Number.isFinite(by)) return Math.sign(by) * (Math.abs(one.value) + 1);
    return clamp(one.value + by, one.range ?? UNBOUNDED) - one.value;
  });

/**
 * Finds how far a bias could move a value to each side. A probe of each single move shows its direction. All moves
 * toward a side are then made together, because a ratio moves further than by their sum.
 */
export const shiftsByBias = (evaluation: Evaluation): Shifts => {
  const { cells } = evaluation;
  const moves = valuesIn(cells).flatMap(movesOf);
  // Each probe costs a query. If there are too many, assume the worst.
  if (moves.length > SIMULATIONS) return () => BOTH_SIDES;
  const { sql, positiveSql = sql } = textToRerun(evaluation);
  const alone = shiftsUnder(
    evaluation,
    moves.map((move) => withMoves(cells, [move])),
  );
  // A ratio has no limit where its divisor may pass through zero, and `positiveSql` then gives no value.
  const together = remembered((indices: string): Shifts => {
    const chosen = indices.split(',').map((index) => moves[Number(index)]!);
    return shiftsUnder(evaluation, [withMoves(cells, chosen)], { sql: positiveSql });
  });
  return (row, column) => {
    const shifts = alone(row, column);
    if (shifts.some(Number.isNaN)) return BOTH_SIDES;
    const ends = BOTH_SIDES.flatMap((side) => {
      const toward = [...moves.keys()].filter((i) => shifts[i]! * side > 0);
      if (toward.length === 0) return [];
      if (toward.some((i) => !Number.isFinite(moves[i]!.by))) return [side];
      return [...together(toward.join())(row, column), ...toward.map((i) => shifts[i]!)];
    });
    return ends.some(Number.isNaN) ? BOTH_SIDES : ends;
  };
};

/** Counts are rounded, so a shift below this share of a value says nothing. */
const ROUNDING = 0.005;

const exceedsRounding = (shift: number, shownValue: number): boolean =>
  Math.abs(shift) > ROUNDING * Math.abs(shownValue);

/** The sides to which a value moves if a cell whose loss has no limit is twice as large. */
const sidesOpenedByCells = (evaluation: Evaluation): Shifts => {
  const { cells, shown } = evaluation;
  const open = [...cells.values()].flat().filter(({ values }) => values?.some(isOpen));
  if (open.length > SIMULATIONS) return () => BOTH_SIDES;
  // A cell's sums grow together, so that their ratio stays.
  const probes = open.map((grown) => shifted(cells, (one, cell) => (cell === grown && isOpen(one) ? one.value : 0)));
  const shifts = shiftsUnder(evaluation, probes);
  return (row, column) => {
    const moves = shifts(row, column).filter((by) => exceedsRounding(by, Number(shown[row]![column])));
    return BOTH_SIDES.filter((side) => moves.some((by) => by * side > 0));
  };
};

/** Moves all numbers of the cells at once, and gives each value's shift. It is 0 if not finite. */
const shiftIfMoved = (
  evaluation: Evaluation,
  moveOf: (noised: NoisedValue) => number,
): ((row: number, column: number) => number) => {
  const shifts = shiftsUnder(evaluation, [shifted(evaluation.cells, moveOf)]);
  return (row, column) => shifts(row, column).find(Number.isFinite) ?? 0;
};

/**
 * The bias of each computed value, and whether it inherits a mark. Undefined if no cell is heavy.
 */
export const computedBiases = (
  evaluation: Evaluation,
): ((row: number, column: number) => (Bias & { readonly inheritsMark: boolean }) | undefined) => {
  const { cells, shown } = evaluation;
  if (!valuesIn(cells).some(({ bias }) => bias)) return () => undefined;
  const byLikelyBias = shiftIfMoved(evaluation, ({ bias }) => bias?.likely ?? 0);
  const byGreatestBias = shiftIfMoved(evaluation, ({ bias }) => bias?.most ?? 0);
  const byMarkedCells = shiftIfMoved(evaluation, (one) => (isBiased(one) ? one.bias!.likely : 0));
  const openSides = sidesOpenedByCells(evaluation);
  return (row, column) => {
    const likely = byLikelyBias(row, column);
    // The biases cancel in a total, where some cells make up for what the others lack.
    const inheritsMark = byMarkedCells(row, column) !== 0 && exceedsRounding(likely, Number(shown[row]![column]));
    return { likely, most: byGreatestBias(row, column), openSides: openSides(row, column), inheritsMark };
  };
};

/** The indices of the draws to probe with. A single draw might not change a rounded value. */
const DRAWS = [0, 1, 2, 3];

/**
 * The factor by which each value's interval widens for correlated errors of sampling. The errors of
 * a sample's aggregates are drawn independently, although they may come from the same people. k
 * errors add up to at most sqrt(k) times as much, by the Cauchy-Schwarz inequality.
 */
export const correlationFactors = (evaluation: Evaluation): ((row: number, column: number) => number) => {
  const { statement, cells } = evaluation;
  const sampled = statement.blocks.flatMap(({ measures }) => measures.filter((one) => sampleFunction(one.statistic)));
  if (sampled.length < 2) return () => 1;
  const probed = sampled.map((measure) => {
    const drawn = (draw: number): CellsByBlock =>
      changed(cells, ({ values }, { measures }) =>
        values?.map((one, i): NoisedValue => (measures[i] === measure ? exactly(one.draws()[draw]!) : one)),
      );
    return shiftsUnder(evaluation, DRAWS.map(drawn));
  });
  return (row, column) => {
    const measuresRead = probed.filter((shifts) => shifts(row, column).some((by) => by !== 0)).length;
    return Math.sqrt(Math.max(1, measuresRead));
  };
};

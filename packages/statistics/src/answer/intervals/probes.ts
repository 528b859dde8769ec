/**
 * Finds what a computed value depends on. Each probe changes some cells, runs the post-processing
 * again, and sees how far the value moves. So ratios, windows and joins need no rules of their own.
 */
import type { Cell } from '../estimate/cells.ts';
import { SIMULATIONS } from '../../numbers/gaussian.ts';
import { sampleFunction, type PrintableBlock } from '../printable.ts';
import { exactly, type NoisedValue } from '../estimate/statistics.ts';
import { BOTH_SIDES } from './bias.ts';
import { withRivals } from './ranking.ts';
import { hasNamedRows, rerun, textToRerun, type CellsByBlock, type Evaluation } from './simulation.ts';

/** How far each probe moved a value of the shown rows. NaN if it left no value. */
type Shifts = (row: number, column: number) => number[];

const changed = (cells: CellsByBlock, valuesOf: (cell: Cell, block: PrintableBlock) => Cell['values']): CellsByBlock =>
  new Map([...cells].map(([block, own]) => [block, own.map((cell) => ({ ...cell, values: valuesOf(cell, block) }))]));

const shiftsUnder = (evaluation: Evaluation, probes: readonly CellsByBlock[]): Shifts => {
  const { sql } = textToRerun(evaluation);
  const runs = probes
    .map((cells) => rerun({ ...evaluation, cells }, undefined, false, sql))
    .filter((run) => !run?.hasMoreRows || hasNamedRows(evaluation));
  return (row, column) =>
    runs.map((run) => Number(run?.rows[row]?.[column] ?? Number.NaN) - Number(evaluation.shown[row]![column]));
};

/** A total lacks the suppressed cells, and a mean of cells would be lower with them. */
export const shiftsBySuppression = (evaluation: Evaluation): Shifts => {
  const { statement, cells } = evaluation;
  const isComplete = [...cells.values()].flat().every(({ values }) => values);
  if (isComplete || !statement.allowsForSelection) return () => [];
  const filled = (end: 'low' | 'high'): CellsByBlock =>
    changed(cells, ({ values, ifSuppressed }) => values ?? ifSuppressed.map((range) => exactly(range[end])));
  return shiftsUnder(evaluation, [filled('low'), filled('high')]);
};

/** Any value that reads a suppressed cell moves if that cell is extreme. */
export const shiftsByRivals = (evaluation: Evaluation): Shifts =>
  shiftsUnder(evaluation, withRivals(evaluation.cells, evaluation.statement.aggregates));

/** Moves each number that may be biased alone, by its own size. All shifts are infinite. */
export const shiftsByBias = (evaluation: Evaluation): Shifts => {
  const moves = [...evaluation.cells.values()]
    .flatMap((own) => own.flatMap(({ values = [] }) => values))
    .flatMap((noised) => (noised.openSides ?? []).map((side) => ({ noised, side })));
  if (moves.length > SIMULATIONS) return () => BOTH_SIDES;
  const probes = moves.map(({ noised, side }) => {
    const moved = exactly(noised.value + Math.sign(side) * (Math.abs(noised.value) + 1));
    return changed(evaluation.cells, ({ values }) => values?.map((one) => (one === noised ? moved : one)));
  });
  const shifts = shiftsUnder(evaluation, probes);
  return (row, column) =>
    BOTH_SIDES.filter((side) => shifts(row, column).some((by) => Number.isNaN(by) || by * side > 0));
};

/** A single draw may leave a rounded value as it is. */
const DRAWS = [0, 1, 2, 3];

/**
 * The errors of a sample's aggregates are drawn independently, although they may come from the same
 * people. k errors add up to at most sqrt(k) times as much, by the Cauchy-Schwarz inequality.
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
  return (row, column) => Math.sqrt(probed.filter((shifts) => shifts(row, column).some((by) => by !== 0)).length || 1);
};

/**
 * A sealed result is padded to the size of its widest form: the same result with the longest value
 * in every field. So its size tells neither its numbers nor which cells are suppressed.
 *
 * A result's `opening` proves that the numbers shown belong to the committed sum. It has one scalar
 * for each number that stays hidden (masked-sums/opening.ts).
 */
import { WIDEST_SUM } from '../core/size-class.ts';
import type { TaskResult } from './evidence.ts';
import { widestModel } from './rounds.ts';

const WIDEST_SCALAR = '0'.repeat(64);
/** The schema of a result allows no higher bins. */
const WIDEST_QUANTILE_RANGE = [63, 63];

/** Returns the largest opening, which hides every number of every cell and `more` numbers. */
const widestOpening = ({ cells, measures = [] }: TaskResult, more: number): TaskResult['opening'] => {
  // A cell has its count, and then the numbers of its measures.
  let numbersPerCell = 1;
  for (const measure of measures) numbersPerCell += measure.kind === 'quantile' ? measure.grid.length : 1;
  return {
    announcement: WIDEST_SCALAR,
    blinding: WIDEST_SCALAR,
    hidden: Array.from({ length: cells.length * numbersPerCell + more }, () => WIDEST_SCALAR),
  };
};

/**
 * Returns the largest form of a result, with no cell suppressed. In a vector, the proof of a hidden
 * number is longer than the widest number, so the largest form hides all that it can.
 */
export const widestResult = (result: TaskResult, model: TaskResult['model']): object => {
  const { cells, measures = [], vector, numbers, quantileRanges } = result;
  const hasOpening = result.opening !== undefined;
  // The vector of a round of training is shown whole or has no opening.
  const mayHideVector = hasOpening && model === undefined;
  const hiddenCount = vector && mayHideVector ? vector.length : (numbers?.length ?? 0);

  const widest: Partial<Record<keyof TaskResult, unknown>> = { ...result };
  widest.cells = cells.map(({ label }) => ({ label, count: WIDEST_SUM, values: measures.map(() => WIDEST_SUM) }));
  if (hasOpening) widest.opening = widestOpening(result, hiddenCount);
  if (numbers) widest.numbers = numbers.map(() => (hasOpening ? null : WIDEST_SUM));
  if (vector) {
    const entry = hiddenCount > 0 ? null : WIDEST_SUM;
    widest.vector = { ...vector, values: Array.from({ length: vector.length }, () => entry) };
  }
  if (quantileRanges)
    widest.quantileRanges = quantileRanges.map((ranges) => ranges.map(() => [...WIDEST_QUANTILE_RANGE]));
  if (model) widest.model = widestModel(model);
  return widest;
};

/**
 * Hides the cells that noise alone may have lifted over the minimum (ADR 0098). Suppressed cells
 * tell how many are nearly empty: if noise lifts one empty cell in three and 100 are suppressed,
 * about 50 more are shown. A cell stays if its people or one of its sums stand out among so many.
 */
import type { Estimate } from '@scs/protocol/sql';
import { total } from '../scaling/histogram.ts';
import type { AggregateAnswer } from '../true-sums.ts';

/** About one table in ten still shows an empty cell. */
const EMPTY_CELLS_SHOWN = 0.1;

/** The chance that a normal draw is above `z`, for z >= 0 (Abramowitz and Stegun, 26.2.17). */
const normalTail = (z: number): number => {
  const t = 1 / (1 + 0.2316419 * z);
  const series = [0.31938153, -0.356563782, 1.781477937, -1.821255978, 1.330274429];
  return (Math.exp((-z * z) / 2) / Math.sqrt(2 * Math.PI)) * total(series.map((factor, i) => factor * t ** (i + 1)));
};

/** The chance that noise alone gives a cell so large a sum. A percentile's bins are added up. */
const chanceOfSum = ({ values, deviation }: Estimate, cell: number, cells: number): number => {
  const bins = values.length / cells;
  const sum = total(values.slice(cell * bins, (cell + 1) * bins).map(Number));
  return 2 * normalTail(Math.abs(sum) / (deviation * Math.sqrt(bins)));
};

const faintCells = ([people, ...sums]: readonly Estimate[], threshold: number): Set<number> => {
  const { values: counts, deviation } = people!;
  const passes = normalTail(threshold / deviation);
  const empty = counts.filter((count) => count === null).length / (1 - passes);
  if (empty * passes <= EMPTY_CELLS_SHOWN) return new Set();
  // Each of the two tests may let half of the empty cells through.
  const allowed = EMPTY_CELLS_SHOWN / 2 / empty;
  const standsOut = (count: number, cell: number): boolean =>
    normalTail(count / deviation) <= allowed ||
    sums.some((sum) => passes * chanceOfSum(sum, cell, counts.length) * sums.length <= allowed);
  return new Set(counts.flatMap((count, cell) => (count === null || standsOut(count, cell) ? [] : [cell])));
};

/** The answer as if the aggregator had suppressed its faint cells too. */
export const withoutFaintCells = <Answer extends AggregateAnswer>(answer: Answer): Answer => {
  const faint = answer.release ? faintCells(answer.sums, answer.release.threshold) : new Set();
  if (faint.size === 0) return answer;
  const cells = answer.sums[0]!.values.length;
  const sums = answer.sums.map(({ values, deviation }) => ({
    values: values.map((value, i) => (faint.has(Math.floor(i / (values.length / cells))) ? null : value)),
    deviation,
  }));
  return { ...answer, sums };
};

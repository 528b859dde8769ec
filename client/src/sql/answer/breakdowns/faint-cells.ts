/**
 * Hides the cells that noise alone may have lifted over the minimum (ADR 0098). Suppressed cells
 * tell how many are nearly empty: if noise lifts one empty cell in three and 100 are suppressed,
 * about 50 more are shown. A cell stays if its people or one of its sums stand out among so many.
 */
import type { Estimate } from '@scs/protocol/sql';
import { Z95 } from '../gaussian.ts';
import { total } from '../scaling/histogram.ts';
import type { AggregateAnswer, EstimatedSum } from '../true-sums.ts';

/** The share of tables that may still show an empty cell. */
const EMPTY_CELLS_SHOWN = { strict: 0.01, release5: 0.1 };

/** The chance that a normal draw is above `z` (Abramowitz and Stegun, 26.2.17). */
const normalTail = (z: number): number => {
  if (z < 0) return 1 - normalTail(-z);
  const t = 1 / (1 + 0.2316419 * z);
  const series = [0.31938153, -0.356563782, 1.781477937, -1.821255978, 1.330274429];
  return (Math.exp((-z * z) / 2) / Math.sqrt(2 * Math.PI)) * total(series.map((factor, i) => factor * t ** (i + 1)));
};

/** The least z from 0 to `most` that passes the test, to a hundredth. */
const leastZ = (passes: (z: number) => boolean, most = 10): number => {
  let z = 0;
  while (z < most && !passes(z)) z += 0.01;
  return z;
};

/** A cell's distance from zero, in deviations. A percentile's bins are added up. */
const scoreOf = ({ values, deviation }: Estimate, cell: number, cells: number): number => {
  const bins = values.length / cells;
  return Math.abs(total(values.slice(cell * bins, (cell + 1) * bins).map(Number))) / (deviation * Math.sqrt(bins));
};

/** For each sum, the tail beyond which it stands out. Undefined if the minimum alone is enough. */
const levelsOf = ({ sums, release }: AggregateAnswer, isStrict: boolean): number[] | undefined => {
  const { values: counts, deviation } = sums[0]!;
  const passes = release ? normalTail(release.threshold / deviation) : 0;
  // If a table's only empty cell is shown, none is suppressed. So one more is assumed.
  const empty = (counts.filter((count) => count === null).length + Number(isStrict)) / (1 - passes);
  const shown = EMPTY_CELLS_SHOWN[isStrict ? 'strict' : 'release5'];
  if (counts.length === 1 || !(empty * passes > shown)) return undefined;
  // The count may let half of the empty cells through, and the other sums share the other half.
  return sums.map((_, i) => shown / 2 / empty / (i === 0 ? 1 : 2 * passes * (sums.length - 1)));
};

const standingOut = (sums: readonly Estimate[], levels: readonly number[], cell: number): number[] =>
  [...sums.keys()].filter((i) => normalTail(scoreOf(sums[i]!, cell, sums[0]!.values.length)) <= levels[i]!);

/** The answer as if the aggregator had suppressed its faint cells too. */
export const withoutFaintCells = <Answer extends AggregateAnswer>(answer: Answer, isStrict = false): Answer => {
  const levels = levelsOf(answer, isStrict);
  const counts = answer.sums[0]!.values;
  const faint = counts.map((count, cell) => levels && count !== null && !standingOut(answer.sums, levels, cell).length);
  if (!faint.includes(true)) return answer;
  const sums = answer.sums.map(({ values, deviation }) => ({
    values: values.map((value, i) => (faint[Math.floor(i / (values.length / counts.length))] ? null : value)),
    deviation,
  }));
  return { ...answer, sums };
};

/**
 * A number that barely got its cell shown probably had luck. So the end of its interval that is
 * nearer to zero is that of a normal distribution truncated at the cutoff. `answer` has all cells.
 */
export const afterSelection = (sum: EstimatedSum, index: number, answer: AggregateAnswer): EstimatedSum => {
  const { sums, release } = answer;
  const levels = levelsOf(answer, true);
  const minimum = release && index === 0 ? release.threshold / sums[0]!.deviation : 0;
  const level = levels ? leastZ((z) => normalTail(z) <= levels[index]!) : 0;
  const interval = (cell: number) => {
    const { low, high } = sum.interval(cell);
    const score = scoreOf(sums[index]!, cell, sums[0]!.values.length);
    const isAlone = levels && standingOut(sums, levels, cell).every((other) => other === index);
    const cutoff = Math.max(minimum, isAlone ? level : 0);
    const lead = score - cutoff;
    if (cutoff === 0 || !(lead < 2 * Z95)) return { low, high };
    const luck = leastZ((z) => normalTail(z) <= normalTail(Z95) * normalTail(z - lead), score);
    const end = sum.noised.values[cell]! * Math.max(0, 1 - luck / score);
    return { low: Math.min(low, end), high: Math.max(high, end) };
  };
  return { ...sum, interval };
};

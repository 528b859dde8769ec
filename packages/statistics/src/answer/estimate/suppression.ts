/**
 * Finds the faint cells of a table, which noise alone may have lifted over the minimum. Sum 0 counts each cell's
 * people. The Task has already suppressed, as null, each cell whose noised count is below that minimum,
 * `release.threshold`, unless one of its sums is clear (rule S5).
 *
 * Suppressed cells tell how many are nearly empty: if noise lifts one empty cell in three and 100
 * are suppressed, about 50 more pass. A cell is clear if its people or one of its sums stand out
 * among so many, and otherwise faint. Faint cells are shown only if most of them have people.
 */
import { once } from '@scs/protocol/core';
import { CLEAR_SUM_DEVIATIONS, deviationAt, type Estimate } from '@scs/protocol/sql';
import { normalTail, Z95 } from '../../numbers/gaussian.ts';
import { widened } from '../intervals/possible.ts';
import type { DerivableAnswer } from './roll-up.ts';
import { total } from '../../numbers/total.ts';
import type { AggregateAnswer, EstimatedSum } from '../sums.ts';

/** The least z from 0 to `most` that passes the test, to a hundredth. */
const leastZ = (passes: (z: number) => boolean, most = 10): number => {
  let z = 0;
  while (z < most && !passes(z)) z += 0.01;
  return z;
};

/** A cell's distance from zero, in deviations. A percentile's bins are added up. */
export const scoreOf = (sum: Estimate, cell: number, cells: number): number => {
  const { values } = sum;
  const bins = values.length / cells;
  const deviation = deviationAt(sum, cell * bins);
  return Math.abs(total(values.slice(cell * bins, (cell + 1) * bins).map(Number))) / (deviation * Math.sqrt(bins));
};

/** For each sum, the p-value up to which it stands out. Undefined if the minimum is enough. */
export type Levels = readonly number[] | undefined;

/** The share of answers that may still show an empty cell. */
const EMPTY_CELLS_SHOWN = { strict: 0.01, release5: 0.1 };

/** The chance that noise lifts an empty cell over the minimum. */
const passChanceOf = ({ sums, release, passChance }: AggregateAnswer): number =>
  passChance ?? (release ? normalTail(release.threshold / sums[0]!.deviation) : 0);

const suppressedIn = ({ sums }: AggregateAnswer): number => sums[0]!.values.filter((count) => count === null).length;

/**
 * The significance levels of one table's sums. `tables` is the number of tables in the answer. `isStrict` is false for
 * a stored result of release 5, which keeps its looser rule. `ruledOut` counts the cells without numbers that can't
 * exist.
 */
export const levelsOf = (answer: AggregateAnswer, isStrict = true, tables = 1, ruledOut = 0): Levels => {
  const passChance = passChanceOf(answer);
  const suppressedCells = suppressedIn(answer) - ruledOut;
  // If a table's only empty cell is shown, none is suppressed. So one more is assumed.
  const emptyCells = (suppressedCells + (isStrict ? 1 : 0)) / (1 - passChance);
  const toleratedShare = isStrict ? EMPTY_CELLS_SHOWN.strict / tables : EMPTY_CELLS_SHOWN.release5;
  if (!(emptyCells * passChance > toleratedShare)) return undefined;
  // Bonferroni's correction over the empty cells.
  // The count may let half of the empty cells through, and the other sums share the other half.
  const countLevel = toleratedShare / 2 / emptyCells;
  const otherLevel = countLevel / (2 * passChance * (answer.sums.length - 1));
  return answer.sums.map((_, i) => (i === 0 ? countLevel : otherLevel));
};

/** In deviations, the least number of this sum that gets a cell shown. */
const cutoffOf = ({ sums, release }: AggregateAnswer, index: number, levels: Levels): number =>
  Math.max(
    release && index === 0 ? release.threshold / sums[0]!.deviation : 0,
    levels ? leastZ((z) => normalTail(z) <= levels[index]!) : 0,
  );

/**
 * An upper estimate of the mean number of people in a hidden cell. A cell that the aggregator
 * suppressed counted less than the minimum. A faint one has its count.
 */
export const hiddenPeople = (
  { sums: [people], release }: AggregateAnswer,
  shown: AggregateAnswer,
  isRuledOut?: (cell: number) => boolean,
): number => {
  const hidden = people!.values.filter((_, cell) => shown.sums[0]!.values[cell] === null && !isRuledOut?.(cell));
  const counted = total(hidden.map((count) => Math.max(count ?? 0, release?.threshold ?? 0)));
  return (counted + Z95 * people!.deviation * Math.sqrt(hidden.length)) / hidden.length;
};

/** The indices of the sums that stand out from the noise in this cell. */
const standingOut = (sums: readonly Estimate[], levels: readonly number[], cell: number): number[] =>
  [...sums.keys()].filter((i) => normalTail(scoreOf(sums[i]!, cell, sums[0]!.values.length)) <= levels[i]!);

/** For each cell, whether it reached the minimum although none of its sums stands out. */
export const faintCells = ({ sums, rollUp }: DerivableAnswer, levels: readonly number[]): boolean[] => {
  const counts = sums[0]!.values;
  const faint = counts.map((count, cell) => count !== null && standingOut(sums, levels, cell).length === 0);
  if (!rollUp) return faint;
  // A total that stands out is better with its faint parts than without them.
  const isClear = (cell: number): boolean => counts[cell] !== null && !faint[cell];
  const clearTotals = rollUp.members.filter((cells) => cells.some(isClear));
  for (const cell of clearTotals.flat()) faint[cell] = false;
  return faint;
};

/** The share of answers that may show faint cells although most of these are empty. */
const MOSTLY_EMPTY_SHOWN = 0.05;

/**
 * Whether at least half of so many faint cells have people. At worst, all suppressed cells are
 * empty. The empty cells that passed before one more was suppressed are then negative binomial.
 */
export const areMostlyReal = (answer: AggregateAnswer, faint: number, ruledOut = 0): boolean => {
  const passChance = passChanceOf(answer);
  const failures = suppressedIn(answer) - ruledOut + 1;
  // A large table's first terms would underflow without logarithms.
  let logTerm = failures * Math.log1p(-passChance);
  let chanceOfFew = 0;
  for (let passed = 0; passed <= faint / 2; passed++) {
    chanceOfFew += Math.exp(logTerm);
    logTerm += Math.log((passChance * (passed + failures)) / (passed + 1));
  }
  return chanceOfFew >= 1 - MOSTLY_EMPTY_SHOWN;
};

/** The answer as if the aggregator had suppressed these cells too. */
export const withoutCells = (answer: DerivableAnswer, isHidden: readonly boolean[]): DerivableAnswer => {
  if (!isHidden.includes(true)) return answer;
  const sums = answer.sums.map(({ values, ...noise }) => {
    const binsPerCell = values.length / isHidden.length;
    return { values: values.map((value, i) => (isHidden[Math.floor(i / binsPerCell)] ? null : value)), ...noise };
  });
  return { ...answer, sums };
};

/** Whether the cell has missed the minimum, so that only a sum got it shown. */
export const isShownBySum = ({ sums, release }: AggregateAnswer, cell: number): boolean =>
  release?.showsClearSums === true && (sums[0]!.values[cell] ?? Infinity) < release.threshold;

/** The share of tables that may show an empty cell for its sum, on each side of zero. */
const EMPTY_SUMS_SHOWN = 0.0025;

/**
 * In deviations, the least sum that shows a cell below the minimum. The aggregator judges each cell alone, and would
 * show one of 740 empty ones. So this adds Bonferroni's correction over all cells that missed the minimum.
 */
const clearSumScore = (answer: AggregateAnswer): number => {
  const missed = answer.sums[0]!.values.filter((count, cell) => count === null || isShownBySum(answer, cell)).length;
  const level = EMPTY_SUMS_SHOWN / (missed * (answer.sums.length - 1));
  return Math.max(
    CLEAR_SUM_DEVIATIONS,
    leastZ((z) => normalTail(z) <= level),
  );
};

/** Hides the cells below the minimum whose sums may be noise, among so many that are nearly empty. */
export const withoutLuckySums = (answer: DerivableAnswer): DerivableAnswer => {
  const [people, ...sums] = answer.sums;
  const { length } = people!.values;
  const least = once(() => clearSumScore(answer));
  const isLucky = (cell: number): boolean =>
    isShownBySum(answer, cell) && sums.every((sum) => scoreOf(sum, cell, length) < least());
  return withoutCells(
    answer,
    people!.values.map((_, cell) => isLucky(cell)),
  );
};

export const withoutFaintCells = (answer: DerivableAnswer, levels: Levels): DerivableAnswer =>
  levels ? withoutCells(answer, faintCells(answer, levels)) : answer;

/**
 * In deviations, how much further toward zero an interval must reach for a `score` that is only
 * shown above `cutoff`. Undefined if there is no cutoff, or the score is too far above it.
 */
const extraReach = (score: number, cutoff: number): number | undefined => {
  const lead = score - cutoff;
  if (cutoff === 0 || !Number.isFinite(score) || lead >= 2 * Z95) return undefined;
  // If the truth is `luck` below the score, 2.5 % of the scores that pass the cutoff are as high.
  const luck = leastZ((z) => normalTail(z) <= normalTail(Z95) * normalTail(z - lead), score);
  return Math.max(0, Math.min(luck, score) - Z95);
};

/**
 * A number that barely got its cell shown probably had luck. So the end of its interval that is
 * nearer to zero is that of a normal distribution truncated at the cutoff. This is selective
 * inference (Lee, Sun, Sun and Taylor 2016). `answer` has all cells. A cell that `isFaint`
 * marks is shown, and had to pass only the minimum.
 */
export const afterSelection = (
  sum: EstimatedSum,
  index: number,
  answer: AggregateAnswer,
  levels: Levels,
  isFaint?: readonly boolean[],
): EstimatedSum => {
  const { sums } = answer;
  const cutoffs = { alone: cutoffOf(answer, index, levels), besideOthers: cutoffOf(answer, index, undefined) };
  const cutoffAsClearSum = once(() => {
    const ofMinimum = (answer.release!.threshold * (answer.bounds?.[index] ?? 0)) / sums[index]!.deviation;
    return Math.max(ofMinimum, clearSumScore(answer));
  });
  const cutoffAt = (cell: number, score: number): number => {
    // Neither the count nor a sum below its cutoff had a part in showing such a cell.
    if (isShownBySum(answer, cell)) return index > 0 && score >= cutoffAsClearSum() ? cutoffAsClearSum() : 0;
    const standsOutAlone =
      levels && !isFaint?.[cell] && standingOut(sums, levels, cell).every((other) => other === index);
    const least = index === 0 ? answer.leastCounts?.[cell] : undefined;
    const ofMinimum = least === undefined ? cutoffs.besideOthers : least / deviationAt(sums[0]!, cell);
    return standsOutAlone ? Math.max(cutoffs.alone, ofMinimum) : ofMinimum;
  };
  /** How much further the end lies than without suppression. */
  const shiftAt = (cell: number): number => {
    const score = scoreOf(sums[index]!, cell, sums[0]!.values.length);
    const extra = extraReach(score, cutoffAt(cell, score));
    return extra === undefined ? 0 : (-sum.value(cell) * extra) / score;
  };
  const draws = (cell: number): number[] => {
    const value = sum.value(cell);
    const { low, high } = sum.interval(cell);
    const shift = shiftAt(cell);
    if (shift === 0) return [...sum.draws(cell)];
    // Stretch the draws on that side, so that one at the interval's end moves by the whole shift.
    const reach = (shift < 0 ? low : high) - value;
    return sum.draws(cell).map((draw) => draw + shift * Math.max(0, (draw - value) / reach));
  };
  return { ...sum, draws, interval: (cell) => widened(sum.interval(cell), [shiftAt(cell)]) };
};

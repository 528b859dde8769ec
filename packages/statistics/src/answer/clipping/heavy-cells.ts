/**
 * Finds the heavy cells of a table, from which clipping takes more than from the others. Each cell
 * has one of two ratios from 0 to 1:
 *
 *   its measured loss over what it kept    where the Task bought the losses
 *   its mean over the bound                for free, where each person is in one cell
 *
 * A one-sided z-test holds each cell's ratio against the table's, with Bonferroni's correction.
 * A measured loss is noisy, so a cell that passes this test may still be heavy. `loadsByNorm` then
 * reverses the burden of proof for the cells whose people are far larger than the others.
 */
import { deviationAt, type Estimate } from '@scs/protocol/sql';
import { CELL_BIAS } from '../../tuning.ts';
import { clamp, normalTail, Z95 } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import type { PlainSum } from '../sums.ts';

export interface CellLoad {
  readonly isHeavy: boolean;
  /** The share that the cell loses, up to a factor that all cells have in common. */
  readonly rate: number;
  /** The share that it is seen to have lost at least. */
  readonly measuredShare: number;
  /**
   * Whether so many of its people are at the bound that nothing shows how far beyond it they are.
   */
  readonly isSaturated: boolean;
}

/** By the index of each cell that is shown. Empty if no cell is heavy. */
export type CellLoads = ReadonlyMap<number, CellLoad>;

interface Ratio {
  readonly cell: number;
  readonly numerator: number;
  readonly denominator: number;
}

const pooled = (ratios: readonly Ratio[]): number => {
  const ratio = total(ratios.map(({ numerator }) => numerator)) / total(ratios.map(({ denominator }) => denominator));
  return clamp(ratio, { low: 0, high: 1 });
};

/**
 * Tests each cell's ratio against the table's. Empty unless some cells are heavy, and others not.
 * `noise` is that of a numerator less the table's ratio times its denominator. A cell that does not
 * stand out to either side takes the `usual` ratio, which is that of all cells but the heavy ones.
 */
const tested = (ratios: readonly Ratio[], noise: number, sum: Estimate) => {
  if (ratios.length < 2) return [];
  const ofTable = pooled(ratios);
  const denominators = total(ratios.map(({ denominator }) => denominator));
  const scored = ratios.map((one) => {
    // The table's ratio holds the noise of this cell, and of all others.
    const leverage = one.denominator / denominators;
    const ownNoise = deviationAt(sum, one.cell) / sum.deviation || 1;
    const standardError = noise * Math.sqrt((ownNoise * (1 - leverage)) ** 2 + (ratios.length - 1) * leverage ** 2);
    const z = (one.numerator - ofTable * one.denominator) / standardError;
    const standsOut = normalTail(Math.abs(z)) < CELL_BIAS.level / ratios.length;
    return { ...one, standsOut, isHeavy: standsOut && z > 0 };
  });
  const others = scored.filter(({ isHeavy }) => !isHeavy);
  if (others.length === scored.length || others.length === 0) return [];
  const usual = pooled(others);
  return scored.map((one) => ({ ...one, usual, ratio: one.standsOut ? pooled([one]) : usual }));
};

const measuredRatios = (kept: Estimate, centred: Estimate): { ratios: Ratio[]; noise: number } => {
  const ratios = kept.values.flatMap((value, cell) => {
    if (value === null) return [];
    const lost = (centred.values[cell]! + value) / 2;
    return { cell, numerator: Math.sign(value) * lost, denominator: Math.max(Math.abs(value), kept.deviation) };
  });
  // With the table's ratio r, the test reads lost - r * kept = (centred + (1 - 2r) * kept) / 2.
  const noise = Math.hypot(centred.deviation, (1 - 2 * pooled(ratios)) * kept.deviation) / 2;
  return { ratios, noise };
};

const measuredLoad = (isHeavy: boolean, rate: number, ratio: number): CellLoad => {
  const measuredShare = isHeavy ? ratio : 0;
  return { isHeavy, rate, measuredShare, isSaturated: measuredShare > CELL_BIAS.saturatedLoss };
};

/**
 * Finds the heavy cells by their measured losses. `kept` has each cell's sum after clipping.
 * `centred` has 2 * lost - kept, a form in which the loss needs less noise.
 */
export const loadsByLoss = (kept: Estimate, centred: Estimate): CellLoads => {
  const { ratios, noise } = measuredRatios(kept, centred);
  return new Map(
    tested(ratios, noise, kept).map(({ cell, isHeavy, ratio }) => [cell, measuredLoad(isHeavy, ratio, ratio)]),
  );
};

/** `people` counts the people of each cell, and `clipped` those of the table who were clipped. */
export const loadsByMean = (
  { released, bound }: Pick<PlainSum, 'released' | 'bound'>,
  people: Estimate,
  clipped: Estimate | undefined,
): CellLoads => {
  const ratios = released.values.flatMap((value, cell) =>
    value === null ? [] : { cell, numerator: Math.abs(value) / bound, denominator: people.values[cell]! },
  );
  const noise = Math.hypot(released.deviation / bound, pooled(ratios) * people.deviation);
  const mostClipped = clipped ? Math.max(0, clipped.values[0]!) + Z95 * clipped.deviation : Infinity;
  const { ofBound, timesOthers, clippedShare } = CELL_BIAS.saturatedMean;
  return new Map(
    tested(ratios, noise, released).map(({ cell, isHeavy, ratio, usual }) => {
      // Values that lie close together, such as ages, are near their bound without being clipped.
      const mayBeClipped = ratio > timesOthers * usual && mostClipped > clippedShare * people.values[cell]!;
      const isSaturated = isHeavy && ratio > ofBound && mayBeClipped;
      return [cell, { isHeavy, rate: ratio ** CELL_BIAS.meanPower, measuredShare: 0, isSaturated }];
    }),
  );
};

/**
 * Estimates the squared norm of each shown cell's people: their mean there, and what an average person adds to the
 * other cells. Where everybody is in every cell, all cells get the same. `norms` is the total of the kept norms.
 */
const squaredNorms = (means: readonly Ratio[], norms: number): number[] => {
  const squares = total(means.map(({ numerator, denominator }) => numerator ** 2 / denominator));
  const everybody = norms ** 2 / squares;
  return means.map(
    ({ numerator, denominator }) =>
      (numerator / denominator) ** 2 * Math.max(0, 1 - denominator / everybody) + squares / everybody,
  );
};

/** Takes the cells of far larger people for heavy, unless their measured losses are clearly too low for that. */
export const loadsByNorm = (kept: Estimate, centred: Estimate, people: Estimate, norms: number): CellLoads => {
  const means = kept.values.flatMap((value, cell) => {
    if (value === null) return [];
    return { cell, numerator: Math.abs(value), denominator: Math.max(people.values[cell]!, people.deviation) };
  });
  const meanOfTable = total(means.map(({ numerator }) => numerator)) / total(means.map((one) => one.denominator));
  const meanNoise = Math.hypot(kept.deviation, meanOfTable * people.deviation);
  const rates = squaredNorms(means, norms);
  const usualRate =
    total(rates.map((rate, i) => rate * means[i]!.numerator)) / total(means.map((one) => one.numerator));
  const measured = measuredRatios(kept, centred);
  const lostByTable = pooled(measured.ratios);
  const isHeavy = means.map(({ numerator, denominator }, i) => {
    const timesUsual = rates[i]! / usualRate;
    const z = (numerator - meanOfTable * denominator) / meanNoise;
    const shortfall = Math.min(1, lostByTable * timesUsual) * numerator - measured.ratios[i]!.numerator;
    const isLarge = timesUsual > CELL_BIAS.largePeople && normalTail(z) < CELL_BIAS.level / means.length;
    return isLarge && shortfall < Z95 * measured.noise;
  });
  if (!isHeavy.includes(true)) return new Map();
  return new Map(measured.ratios.map((one, i) => [one.cell, measuredLoad(isHeavy[i]!, rates[i]!, pooled([one]))]));
};

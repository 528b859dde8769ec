/**
 * Decides which numbers are marked "may be biased". A cell (a group of GROUP BY) is heavy if
 * clipping took a larger share from it than from the others. The sums of its table then have a
 * `Bias`: the `likely` and the greatest (`most`) shift toward the truth, and the `openSides` on
 * which that shift has no limit.
 */
import { CELL_BIAS } from '../../tuning.ts';
import type { Interval } from '../../numbers/gaussian.ts';
import { isAdditive, isMean, noisedValue, type NoisedValue } from '../estimate/statistics.ts';
import type { PrintableMeasure } from '../printable.ts';
import type { Bias, EstimatedSum } from '../sums.ts';
import { BOTH_SIDES } from './bias.ts';

/** Whether a bias is unlimited, or takes up a notable part of the interval on its side. */
export const outweighs = ({ likely, openSides }: Bias, value: number, { low, high }: Interval): boolean => {
  const room = likely > 0 ? high - value : value - low;
  return openSides.length > 0 || Math.abs(likely) > CELL_BIAS.partOfInterval * room;
};

export const isBiased = ({ bias, value, interval }: NoisedValue): boolean =>
  bias !== undefined && outweighs(bias, value, interval());

export const isOpen = ({ bias }: NoisedValue): boolean => bias !== undefined && bias.openSides.length > 0;

export const hasBiasedCell = ({ bias, noised, value, interval }: EstimatedSum): boolean =>
  bias !== undefined &&
  noised.values.some((kept, cell) => kept !== null && outweighs(bias(cell), value(cell), interval(cell)));

/**
 * Computes the bias of a measure, such as a mean, by shifting each of its sums by that sum's bias.
 * Undefined unless some cell of those sums is heavy.
 */
export const biasOf = (measure: PrintableMeasure, sums: readonly EstimatedSum[], cell: number): Bias | undefined => {
  const ofSums = measure.sums.map((index) => sums[index]!.bias?.(cell));
  if (ofSums.every((bias) => bias === undefined)) return undefined;
  const openSides = ofSums.flatMap((bias) => bias?.openSides ?? []);
  // Nothing shows what a cell lost of its squares and products.
  if (!isMean(measure) && !isAdditive(measure))
    return { likely: 0, most: 0, openSides: openSides.length > 0 ? BOTH_SIDES : [] };
  const valueOf = (inputs: readonly EstimatedSum[]): number => noisedValue(measure, inputs, cell, 0).value;
  const shiftBy = (size: 'likely' | 'most'): number => {
    const shifted = sums.map((sum) => ({ ...sum, value: () => sum.value(cell) + (sum.bias?.(cell)[size] ?? 0) }));
    const shift = valueOf(shifted) - valueOf(sums);
    return Number.isNaN(shift) ? 0 : shift;
  };
  // A mean whose count is clipped with its sum stays a weighted mean of its people's values.
  const isWeightedMean = isMean(measure) && ofSums[0] !== undefined;
  return { likely: shiftBy('likely'), most: shiftBy('most'), openSides: isWeightedMean ? [] : openSides };
};

/**
 * The prior for the upper tail of a histogram of people's contributions. Noise hides the few people in that tail. This
 * file draws candidate tails from fixed seeds, and tail.ts weighs them by the noised counts. A bin is visible if its
 * count stands out from the noise.
 */
import { once } from '@scs/protocol/core';
import { TAIL, TAIL_PRIOR } from '../../tuning.ts';
import { seededUniform, type Uniform } from '../../numbers/gaussian.ts';

/** A tail begins this many bins before the last visible one, and has `HORIZON` bins. */
export const FITTED_BINS = 4;
export const HORIZON = 16;

/** The logarithm of the ratio of two edges. */
const BIN_WIDTH = Math.log(2) / 2;

const between = (uniform: Uniform, low: number, high: number): number => low + (high - low) * uniform();

/**
 * The count falls ever faster, like a lognormal, until it is a Pareto tail of index 2 to 20.
 *
 * Some shapes also drop sharply after the bin `stepAfter`, and are Pareto tails from there on.
 */
const drawShape = (uniform: Uniform): number[] => {
  const firstSlope = between(uniform, ...TAIL_PRIOR.firstSlope);
  const [leastBend, mostBend] = TAIL_PRIOR.bend;
  const bend = Math.exp(between(uniform, Math.log(leastBend), Math.log(mostBend)));
  const paretoIndex = 1 / between(uniform, ...TAIL_PRIOR.extremeValueIndex);
  const stepAfter = uniform() < TAIL.stepShare ? Math.floor(between(uniform, 0, FITTED_BINS + 1)) : Infinity;
  let logCount = 0;
  return Array.from({ length: HORIZON }, (_, bin) => {
    const count = Math.exp(logCount);
    const slope = bin > stepAfter ? Infinity : firstSlope + bend * bin;
    logCount -= Math.min(slope, paretoIndex * BIN_WIDTH);
    if (bin === stepAfter) logCount -= between(uniform, ...TAIL_PRIOR.step);
    return count;
  });
};

/** The normal density in each bin. */
export const normalDensities = (centre: number, width: number, length = HORIZON): number[] =>
  Array.from({ length }, (_, bin) => Math.exp(-(((bin - centre) / width) ** 2) / 2) / (width * Math.sqrt(2 * Math.PI)));

/** A second kind of people beyond the visible ones, such as the sick among lab values. */
const drawOutliers = (uniform: Uniform, farthestBin: number): number[] => {
  const [fewest, most] = TAIL_PRIOR.outliers.people;
  const people = fewest + (most - fewest) * uniform() ** 2;
  const centre = between(uniform, FITTED_BINS + 1, farthestBin);
  const width = between(uniform, ...TAIL_PRIOR.outliers.width);
  return normalDensities(centre, width).map((share) => people * share);
};

const candidates = <Item>({ count, seed }: { count: number; seed: number }, draw: (uniform: Uniform) => Item) => {
  const uniform = seededUniform(seed);
  return once(() => Array.from({ length: count }, () => draw(uniform)));
};

/** The prior's tail shapes. Each gives the people in every bin, up to a factor. */
export const tailShapes = candidates({ count: 600, seed: 0 }, drawShape);

/** Each group has further people in every bin, in units of the histogram's noise. */
export const outlierGroups = {
  linear: candidates({ count: 300, seed: 4 }, (uniform) =>
    drawOutliers(uniform, FITTED_BINS + TAIL_PRIOR.outliers.reach.linear),
  ),
  square: candidates({ count: 300, seed: 4 }, (uniform) =>
    drawOutliers(uniform, FITTED_BINS + TAIL_PRIOR.outliers.reach.square),
  ),
};

const logUniform = (uniform: Uniform, low: number, high: number): number => low * (high / low) ** uniform();

/**
 * The prior's minorities: a share of the people, far above the mean. Amounts that lie close
 * together don't rule one out.
 */
export const minorityGroups = candidates({ count: 300, seed: 5 }, (uniform) => ({
  share: logUniform(uniform, ...TAIL.minority.share),
  timesMean: logUniform(uniform, ...TAIL.minority.timesMean),
}));

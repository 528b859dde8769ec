/** The tails that a histogram of norms is taken to have, before any count is seen (ADR 0096). */
import { once } from '@scs/protocol/core';
import { TAIL } from '../../tuning.ts';
import { seededUniform, type Uniform } from '../../numbers/gaussian.ts';

/** A tail begins this many bins before the last visible one, and has `HORIZON` bins. */
export const FITTED_BINS = 4;
export const HORIZON = 16;

/** The logarithm of the ratio of two edges. */
const BIN_WIDTH = Math.log(2) / 2;

const between = (uniform: Uniform, low: number, high: number): number => low + (high - low) * uniform();

/** The count falls ever faster, like a lognormal, until it is a Pareto tail of index 2 to 20. */
const someShape = (uniform: Uniform): number[] => {
  const firstSlope = between(uniform, -0.3, 1.2);
  const bend = Math.exp(between(uniform, Math.log(0.03), Math.log(1.5)));
  const paretoIndex = 1 / between(uniform, 0.05, 0.5);
  const stepAfter = uniform() < TAIL.stepShare ? Math.floor(between(uniform, 0, FITTED_BINS + 1)) : Infinity;
  let logCount = 0;
  return Array.from({ length: HORIZON }, (_, bin) => {
    const count = Math.exp(logCount);
    const slope = bin > stepAfter ? Infinity : firstSlope + bend * bin;
    logCount -= Math.min(slope, paretoIndex * BIN_WIDTH);
    if (bin === stepAfter) logCount -= between(uniform, 1, 10);
    return count;
  });
};

/** One person in all, spread around a bin. */
export const bellAround = (centre: number, width: number, length = HORIZON): number[] =>
  Array.from({ length }, (_, bin) => Math.exp(-(((bin - centre) / width) ** 2) / 2) / (width * Math.sqrt(2 * Math.PI)));

/** A second kind of people beyond the visible ones, such as the sick among lab values. */
const someOutliers = (uniform: Uniform, farthestBin: number): number[] => {
  const people = 0.5 + 7.5 * uniform() ** 2;
  const centre = between(uniform, FITTED_BINS + 1, farthestBin);
  const width = between(uniform, 1, 2.5);
  return bellAround(centre, width).map((share) => people * share);
};

const candidates = <Item>(count: number, seed: number, draw: (uniform: Uniform) => Item) => {
  const uniform = seededUniform(seed);
  return once(() => Array.from({ length: count }, () => draw(uniform)));
};

/** Each has the people in every bin, up to a factor. */
export const tailShapes = candidates(600, 0, someShape);

/** Each group has further people in every bin, in units of the histogram's noise. */
export const outlierGroups = {
  linear: candidates(300, 4, (uniform) => someOutliers(uniform, FITTED_BINS + 5)),
  square: candidates(300, 4, (uniform) => someOutliers(uniform, FITTED_BINS + 7)),
};

const betweenByRatio = (uniform: Uniform, low: number, high: number): number => low * (high / low) ** uniform();

/** Amounts that lie close together say nothing about a share of the people far above the mean. */
export const minorityGroups = candidates(300, 5, (uniform) => ({
  share: betweenByRatio(uniform, ...TAIL.minority.share),
  timesMean: betweenByRatio(uniform, ...TAIL.minority.timesMean),
}));

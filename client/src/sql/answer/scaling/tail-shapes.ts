/** The tails that a histogram of norms is taken to have, before any count is seen (ADR 0096). */
import { seededUniform, type Uniform } from '../gaussian.ts';

/** A tail begins this many bins before the last visible one, and has `HORIZON` bins. */
export const FITTED_BINS = 4;
export const HORIZON = 16;

/** This share of the tails has a step, as where most people have one row and a few have more. */
const STEP_SHARE = 0.2;
/** The logarithm of the ratio of two edges. */
const BIN_WIDTH = Math.log(2) / 2;

const between = (uniform: Uniform, low: number, high: number): number => low + (high - low) * uniform();

/** The count falls ever faster, like a lognormal, until it is a Pareto tail of index 2 to 20. */
const someShape = (uniform: Uniform): number[] => {
  const firstSlope = between(uniform, -0.3, 1.2);
  const bend = Math.exp(between(uniform, Math.log(0.03), Math.log(1.5)));
  const paretoIndex = 1 / between(uniform, 0.05, 0.5);
  const stepAfter = uniform() < STEP_SHARE ? Math.floor(between(uniform, 0, FITTED_BINS + 1)) : Infinity;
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
  let drawn: readonly Item[] | undefined;
  const uniform = seededUniform(seed);
  return () => (drawn ??= Array.from({ length: count }, () => draw(uniform)));
};

/** Each has the people in every bin, up to a factor. */
export const tailShapes = candidates(600, 0, someShape);

/**
 * The chance of outliers, and groups of them. A group has further people in every bin, in units of
 * the histogram's noise. A few can hold most of a sum of squares, so more is allowed for there.
 */
export const OUTLIERS = {
  linear: { chance: 0.01, groups: candidates(300, 4, (uniform) => someOutliers(uniform, FITTED_BINS + 5)) },
  square: { chance: 0.2, groups: candidates(300, 4, (uniform) => someOutliers(uniform, FITTED_BINS + 7)) },
};

/** The lognormal populations that are tried where no bin stands out. ADR 0096 has their errors. */
export const FAINT = {
  /** Standard deviations, in bins. */
  widths: [0.6, 1.2, 2, 3, 4.2],
  /**
   * In units of the histogram's noise. Fewer give no answer under any bound, and more stand out.
   */
  people: Array.from({ length: 14 }, (_, i) => 3 * 1.25 ** i),
  /** The median norm's prior lies around so many rows, half of a row's limit, or else 1. */
  rows: 4,
  /** The prior's standard deviation, in bins. */
  prior: { limited: 5, unlimited: 20 },
  /** One bound serves the populations whose medians lie within this many bins of it. */
  near: 3,
};

const betweenByRatio = (uniform: Uniform, low: number, high: number): number => low * (high / low) ** uniform();

/**
 * Amounts that lie close together say nothing about a small minority far above them. Each of these
 * is a share of the people, who add so many times the mean. Many people show one or rule it out.
 */
export const MINORITIES = {
  chance: 0.3,
  /** A visible tail that reaches this many times the mean is long, and allows for more itself. */
  longTail: 4,
  groups: candidates(300, 5, (uniform) => ({
    share: betweenByRatio(uniform, 0.003, 0.02),
    timesMean: betweenByRatio(uniform, 4, 10),
  })),
};

/**
 * Normal draws for simulating intervals. They protect nobody, and are seeded so that an answer
 * always prints the same.
 */
import { total } from './total.ts';

/** The 97.5 % quantile of the normal distribution. */
export const Z95 = 1.959964;

/** By the union bound, `count` normal draws all stay within so many deviations at once. */
export const z95OfAll = (count: number): number => Math.sqrt(Z95 ** 2 + 2 * Math.log(Math.max(1, count)));

/** The root mean square distance of the draws from `value`. A draw without a value is left out. */
export const deviationAround = (value: number, draws: readonly number[]): number => {
  const squares = draws.map((draw) => (draw - value) ** 2).filter(Number.isFinite);
  return Math.sqrt(total(squares) / Math.max(1, squares.length));
};

/** The chance that a normal draw is above `z` (Abramowitz and Stegun, 26.2.17). */
export const normalTail = (z: number): number => {
  if (z < 0) return 1 - normalTail(-z);
  const t = 1 / (1 + 0.2316419 * z);
  const series = [0.31938153, -0.356563782, 1.781477937, -1.821255978, 1.330274429];
  return (Math.exp((-z * z) / 2) / Math.sqrt(2 * Math.PI)) * total(series.map((factor, i) => factor * t ** (i + 1)));
};

export type Normal = () => number;

/** Gives numbers between 0 and 1. */
export type Uniform = () => number;

/** SplitMix32. */
export const seededUniform = (seed: number): Uniform => {
  let state = seed;
  return () => {
    state = (state + 0x9e3779b9) | 0;
    const a = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    const b = Math.imul(a ^ (a >>> 15), 0x735a2d97);
    return (((b ^ (b >>> 15)) >>> 0) + 0.5) / 2 ** 32;
  };
};

/** The transform of Box and Muller. */
export const seededNormal = (seed: number): Normal => {
  const uniform = seededUniform(seed);
  return () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform());
};

/** An end is infinite where the noise leaves the number unbounded. */
export interface Interval {
  readonly low: number;
  readonly high: number;
}

export const UNBOUNDED: Interval = { low: -Infinity, high: Infinity };
export const clamp = (value: number, { low, high }: Interval): number => Math.min(high, Math.max(low, value));

/** Whether the interval can't tell the number from zero. */
export const isMostlyNoise = ({ low, high }: Interval): boolean =>
  low < high && ((low <= 0 && high >= 0) || !Number.isFinite(high - low));

/** With this many draws, the fourth from each end leaves 2 % outside on each side. */
export const SIMULATIONS = 199;
const RANK = 4;

/** The Fisher-Yates shuffle. */
export const shuffled = <Item>(items: readonly Item[], seed: number): Item[] => {
  const uniform = seededUniform(seed);
  const result = [...items];
  for (let i = result.length - 1; i > 0; i--) {
    const other = Math.floor(uniform() * (i + 1));
    const item = result[i]!;
    result[i] = result[other]!;
    result[other] = item;
  }
  return result;
};

/** Tukey's lambda distribution is nearly normal with these (Joiner and Rosenblatt 1971). */
const TUKEY = { lambda: 0.14, scale: 4.91 };

/** Evenly spaced quantiles of the normal distribution. */
const QUANTILES = Array.from({ length: SIMULATIONS }, (_, i) => {
  const p = (i + 1) / (SIMULATIONS + 1);
  return TUKEY.scale * (p ** TUKEY.lambda - (1 - p) ** TUKEY.lambda);
});

/** An interval of draws reaches this many deviations to each side, which is a little more than `Z95`. */
export const Z_OF_DRAWS = -QUANTILES[RANK - 1]!;

/**
 * One normal draw for each simulation, by Latin hypercube sampling (McKay, Beckman and Conover
 * 1979). Only their order is random, so intervals jitter less.
 */
export const stratifiedNormals = (seed: number): number[] => shuffled(QUANTILES, seed);

/** The percentile interval. A draw without a value counts as beyond both ends. */
export const intervalOfDraws = (draws: readonly number[]): Interval => {
  const sorted = Float64Array.from(draws.filter(Number.isFinite)).toSorted();
  const rank = RANK - (SIMULATIONS - sorted.length);
  return rank < 1 ? UNBOUNDED : { low: sorted[rank - 1]!, high: sorted.at(-rank)! };
};

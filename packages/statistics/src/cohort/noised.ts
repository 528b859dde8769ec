/** Carries the Gaussian noise of independent sums into the numbers that are computed from them. */
import { total } from '../numbers/total.ts';
import { clamp, UNBOUNDED, Z95, type Interval } from '../numbers/gaussian.ts';
import { nearestPossible, plusOrMinus, widened } from '../answer/intervals/possible.ts';
import type { Estimate } from './model.ts';

export interface Noised {
  readonly value: number;
  /** The standard deviation of its noise. */
  readonly deviation: number;
}

export type Formula = (values: readonly number[]) => number;

export const SHARES: Interval = { low: 0, high: 1 };
export const valuesOf = (inputs: readonly Noised[]): number[] => inputs.map(({ value }) => value);

/** The step of a forward difference, in standard deviations. Formulas are near linear over it. */
const STEP = 0.01;

/** For each input, how far one deviation of its noise moves the formula. */
export const noiseEffects = (inputs: readonly Noised[], formula: Formula): number[] => {
  const values = valuesOf(inputs);
  const result = formula(values);
  return inputs.map(({ value, deviation }, i) => (formula(values.with(i, value + STEP * deviation)) - result) / STEP);
};

/** Propagates independent noise to first order (Oehlert 1992, "A note on the delta method"). */
export const deltaMethod = (inputs: readonly Noised[], formula: Formula): Noised => ({
  value: formula(valuesOf(inputs)),
  deviation: Math.hypot(...noiseEffects(inputs, formula)),
});

/** Weighs independent estimates of one number by their precision (Cochran 1954). */
export const inverseVarianceMean = (estimates: readonly Noised[]): Noised => {
  const precision = total(estimates.map(({ deviation }) => deviation ** -2));
  const hasNoNoise = precision === Infinity;
  if (hasNoNoise) return estimates[0]!;
  const value = total(estimates.map((one) => one.value / one.deviation ** 2)) / precision;
  return { value, deviation: precision ** -0.5 };
};

/** A table has dozens of counts. An empty one passes 3 deviations once in 740, and 2 once in 44. */
const CLEAR_DEVIATIONS = 3;
/** Without noise, a count must still round to one person. */
const HALF_A_PERSON = 0.5;

/** Whether a count is clearly above zero. */
export const standsOut = ({ value, deviation }: Noised): boolean =>
  value > CLEAR_DEVIATIONS * deviation + HALF_A_PERSON;

/** Wald's interval for the noise, moved into the possible range. */
export const estimateOf = ({ value, deviation }: Noised, range = UNBOUNDED): Estimate =>
  nearestPossible(value, plusOrMinus(value, Z95 * deviation), range);

/** Shows a better estimate within the interval of a plain one. */
export const withValue = (estimate: Estimate, value: number): Estimate => ({
  ...estimate,
  value: clamp(value, estimate),
});

export const countOf = (noised: Noised): Estimate => {
  const { value, low, high } = estimateOf(noised, { low: 0, high: Infinity });
  return { value: Math.round(value), low: Math.round(low), high: Math.round(high) };
};

/** So many points miss a linear formula's extreme by at most 1 - cos(pi / 32), or 0.5 %. */
const ELLIPSE_POINTS = 32;
const DIRECTIONS = Array.from({ length: ELLIPSE_POINTS }, (_, i) => (2 * Math.PI * i) / ELLIPSE_POINTS);

/**
 * A profile likelihood interval (Venzon and Moolgavkar 1988), for formulas too curved for the delta
 * method. Its ends are the formula's extremes on the ellipse of 1.96 deviations around both inputs.
 */
export const projectedEstimate = (a: Noised, b: Noised, formula: (a: number, b: number) => number): Estimate | null => {
  const value = formula(a.value, b.value);
  if (!Number.isFinite(value)) return null;
  const shifts = DIRECTIONS.map(
    (angle) =>
      formula(a.value + Z95 * a.deviation * Math.cos(angle), b.value + Z95 * b.deviation * Math.sin(angle)) - value,
  );
  return { value, ...widened(plusOrMinus(value, 0), shifts) };
};

/** One aggregate in one group. */
export interface ReleasedSum {
  /** A histogram has one for each bin. */
  readonly numbers: readonly Noised[];
  /** The boundaries of a histogram's bins, with both outer ends. */
  readonly edges: readonly number[];
}

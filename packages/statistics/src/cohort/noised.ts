/** Carries the Gaussian noise of independent sums into the numbers that are computed from them. */
import { total } from '../numbers/total.ts';
import { clamp, UNBOUNDED, Z95, type Interval } from '../numbers/gaussian.ts';
import { nearestPossible, plusOrMinus, widened } from '../answer/intervals/possible.ts';
import type { Figure } from './model.ts';

export interface Noised {
  readonly value: number;
  /** The standard deviation of its noise. */
  readonly deviation: number;
}

export type Formula = (values: readonly number[]) => number;

export const SHARES: Interval = { low: 0, high: 1 };
export const valuesOf = (inputs: readonly Noised[]): number[] => inputs.map(({ value }) => value);

/** The step of a numerical derivative, in deviations. */
const STEP = 0.01;

/** For each input, how far one deviation of its noise moves the formula. */
export const effectsOn = (inputs: readonly Noised[], formula: Formula): number[] => {
  const values = valuesOf(inputs);
  const result = formula(values);
  return inputs.map(({ value, deviation }, i) => (formula(values.with(i, value + STEP * deviation)) - result) / STEP);
};

/** The delta method. */
export const computed = (inputs: readonly Noised[], formula: Formula): Noised => ({
  value: formula(valuesOf(inputs)),
  deviation: Math.hypot(...effectsOn(inputs, formula)),
});

/** Weighs independent estimates of one number by their precision. */
export const pooled = (estimates: readonly Noised[]): Noised => {
  const precision = total(estimates.map(({ deviation }) => deviation ** -2));
  if (precision === Infinity) return estimates[0]!;
  const value = total(estimates.map((one) => one.value / one.deviation ** 2)) / precision;
  return { value, deviation: precision ** -0.5 };
};

/** A table has dozens of counts, so two deviations would often let an empty one pass. */
export const standsOut = ({ value, deviation }: Noised): boolean => value > 3 * deviation + 0.5;

export const figureOf = ({ value, deviation }: Noised, range = UNBOUNDED): Figure =>
  nearestPossible(value, plusOrMinus(value, Z95 * deviation), range);

/** Shows a better estimate within the interval of a plain one. */
export const withValue = (figure: Figure, value: number): Figure => ({ ...figure, value: clamp(value, figure) });

export const countOf = (noised: Noised): Figure => {
  const { value, low, high } = figureOf(noised, { low: 0, high: Infinity });
  return { value: Math.round(value), low: Math.round(low), high: Math.round(high) };
};

const DIRECTIONS = Array.from({ length: 32 }, (_, i) => (i * Math.PI) / 16);

/** The interval of a curved formula has its extremes over the noise's ellipse. */
export const figureOfTwo = (a: Noised, b: Noised, formula: (a: number, b: number) => number): Figure | null => {
  const value = formula(a.value, b.value);
  if (!Number.isFinite(value)) return null;
  const shifts = DIRECTIONS.map(
    (angle) =>
      formula(a.value + Z95 * a.deviation * Math.cos(angle), b.value + Z95 * b.deviation * Math.sin(angle)) - value,
  );
  return { value, ...widened(plusOrMinus(value, 0), shifts) };
};

/** One aggregate in one group. */
export interface ReadSum {
  /** A histogram has one for each bin. */
  readonly numbers: readonly Noised[];
  /** The boundaries of a histogram's bins, with both outer ends. */
  readonly edges: readonly number[];
}

/**
 * Compares two quotients of noised sums. Each gets a score interval, as in Wilson (1927) for a risk
 * and Fieller (1954) for a ratio. The method of variance estimates recovery (MOVER) joins the two
 * intervals: Newcombe (1998) for the difference, and Donner and Zou (2012) for the ratio.
 */
import { chiSquareTail } from '../fit/estimates.ts';
import { total } from '../numbers/total.ts';
import { clamp, Z95, type Interval } from '../numbers/gaussian.ts';
import type { Contrast, Estimate } from './model.ts';
import { noiseEffects, valuesOf, type Formula, type Noised } from './noised.ts';

export interface Quotient {
  readonly inputs: readonly Noised[];
  /** Both are linear in the inputs. */
  readonly numerator: Formula;
  readonly denominator: Formula;
  /**
   * Describes the sampling error. If the true quotient is q, then (numerator - q * denominator) has
   * the variance a + b q + c q^2. For a risk among n people that is n q (1 - q), or [0, n, -n].
   */
  readonly sampling: readonly [a: number, b: number, c: number];
  readonly range: Interval;
}

/** The quotient, with the values that lie within `z` standard errors of it. */
export type ScoreInterval = (z: number) => Estimate;

/** Null if noise has left no positive denominator. */
export const scoreInterval = ({
  inputs,
  numerator,
  denominator,
  sampling: [a, b, c],
  range,
}: Quotient): ScoreInterval | null => {
  const size = denominator(valuesOf(inputs));
  if (!(size > 0)) return null;
  const value = clamp(numerator(valuesOf(inputs)) / size, range);
  const residualNoise = noiseEffects(inputs, (values) => numerator(values) - value * denominator(values));
  const sizeNoise = noiseEffects(inputs, denominator);
  const noiseCovariance = total(residualNoise.map((effect, i) => effect * sizeNoise[i]!));
  // At the distance d from the estimate, the whole variance is constant + linear d + square d^2.
  const constant = Math.max(0, a + b * value + c * value ** 2) + Math.hypot(...residualNoise) ** 2;
  const linear = b + 2 * c * value - 2 * noiseCovariance;
  const square = c + Math.hypot(...sizeNoise) ** 2;
  return (z) => {
    // The ends are the roots of (size d / z)^2 = that variance.
    const leading = (size / z) ** 2 - square;
    // If the denominator may be zero, the interval is the whole range.
    const mayBeEmpty = leading <= 0;
    if (mayBeEmpty) return { value, low: range.low, high: range.high };
    const root = Math.sqrt(linear ** 2 + 4 * leading * constant);
    const end = (sign: number): number => clamp(value + (linear + sign * root) / (2 * leading), range);
    return { value, low: end(-1), high: end(1) };
  };
};

const differenceOf = (first: Estimate, second: Estimate): Estimate => {
  const value = second.value - first.value;
  return {
    value,
    low: value - Math.hypot(second.value - second.low, first.high - first.value),
    high: value + Math.hypot(second.high - second.value, first.value - first.low),
  };
};

/** The factor r at which MOVER's interval of numerator - r denominator begins at zero. */
const lowerLimitOfRatio = (numerator: Estimate, denominator: Estimate): number => {
  // It is the smaller root of square r^2 - 2 product r + constant.
  const product = numerator.value * denominator.value;
  const constant = numerator.low * (2 * numerator.value - numerator.low);
  const square = denominator.high * (2 * denominator.value - denominator.high);
  if (constant === 0) return 0;
  return constant / (product + Math.sqrt(Math.max(0, product ** 2 - constant * square)));
};

const ratioOf = (first: Estimate, second: Estimate): Estimate | null => {
  const isDefined = first.value > 0 && first.low >= 0 && second.low >= 0;
  if (!isDefined) return null;
  return {
    value: second.value / first.value,
    low: lowerLimitOfRatio(second, first),
    high: 1 / lowerLimitOfRatio(first, second),
  };
};

/** The end of the search for z. Its p-value is 1e-15, near the precision of a double. */
const MAX_Z = 8;
const Z_TOLERANCE = 1e-9;

/** Finds by bisection the level at which the difference's interval reaches zero. */
const pValueOf = (first: ScoreInterval, second: ScoreInterval): number => {
  let z = 0;
  for (let step = MAX_Z / 2; step > Z_TOLERANCE; step /= 2) {
    const { low, high } = differenceOf(first(z + step), second(z + step));
    const excludesZero = low > 0 || high < 0;
    if (excludesZero) z += step;
  }
  return chiSquareTail(z ** 2, 1);
};

export const contrastOf = (first: ScoreInterval | null, second: ScoreInterval | null): Contrast => {
  if (!first || !second) return { difference: null, ratio: null, pValue: null };
  return {
    difference: differenceOf(first(Z95), second(Z95)),
    ratio: ratioOf(first(Z95), second(Z95)),
    pValue: pValueOf(first, second),
  };
};

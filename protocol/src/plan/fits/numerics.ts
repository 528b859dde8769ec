/** Functions that every regression needs, and that give the same bits on every build (rule X3). */
import { clamp, type Measured } from './estimator.ts';

/**
 * Returns e^x for x clamped to -30..30: a series for x / 1024, squared ten times. `Math.exp` may
 * differ between builds.
 */
export const exponential = (exponent: number): number => {
  const t = clamp(exponent, -30, 30) / 1024;
  let power = 1 + t * (1 + (t / 2) * (1 + (t / 3) * (1 + (t / 4) * (1 + t / 5))));
  for (let i = 0; i < 10; i++) power *= power;
  return power;
};

export const logisticCurve = (score: number): number => 1 / (1 + exponential(-score));

/** Returns the Hessian's noise, or the error from rounding each person's part if that is larger. */
export const hessianError = ({ values, noise }: Measured): number =>
  Math.max(noise, 0.000_003 * Math.abs(values[0]!), 1e-9);

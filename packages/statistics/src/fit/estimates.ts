/** Intervals and p-values from the normal distribution. */
import type { Measured } from '@scs/protocol/plan';
import type { Estimate } from '../estimates.ts';
import { Z95 } from '../numbers/gaussian.ts';
import { noisedCount } from '../answer/intervals/possible.ts';

export { noisedCount };

/**
 * Reads a fit's three noised counts: the people whose label is in the lower half of its range,
 * those in the upper half, and those with a NULL. A sum of two counts has sqrt(2) times the noise.
 */
export const countedPeople = ({ values: [lower = 0, upper = 0, incomplete = 0], noise }: Measured) => ({
  people: noisedCount(lower + upper, Math.SQRT2 * noise),
  incomplete: noisedCount(incomplete, noise),
});

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

export const around = (value: number, deviation: number): Estimate => ({
  value,
  low: value - Z95 * deviation,
  high: value + Z95 * deviation,
});

/** Applies a function that never decreases to a value and to both ends of its interval. */
export const mapped = ({ value, low, high }: Estimate, change: (number: number) => number): Estimate => ({
  value: change(value),
  low: change(low),
  high: change(high),
});

/** No approximation here is good for a smaller p-value. */
const LEAST_P = 1e-12;

/** Beyond this, the p-value is below `LEAST_P` for up to 32 degrees of freedom. */
const MAX_STATISTIC = 200;
/** Up to that statistic, later terms of the series are below the precision of a double. */
const SERIES_TERMS = 400;

/** The gamma function of `halves` / 2. */
const gamma = (halves: number): number => {
  if (halves <= 2) return halves === 1 ? Math.sqrt(Math.PI) : 1;
  return (halves / 2 - 1) * gamma(halves - 2);
};

/** The chance of a larger value, by the power series of the incomplete gamma function. */
export const chiSquareTail = (statistic: number, degrees: number): number => {
  if (statistic > MAX_STATISTIC) return LEAST_P;
  const x = statistic / 2;
  let term = (x ** (degrees / 2) * Math.exp(-x)) / gamma(degrees + 2);
  let below = 0;
  for (let n = 1; n < SERIES_TERMS; n++) {
    below += term;
    term *= x / (degrees / 2 + n);
  }
  return Math.max(1 - below, LEAST_P);
};

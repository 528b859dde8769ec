/** Standardised differences of a second group from a first. Null where nothing varies in either. */
import { total } from '../numbers/total.ts';
import { clamp } from '../numbers/gaussian.ts';
import type { Figure } from './model.ts';
import { computed, figureOfTwo, SHARES, type Noised } from './noised.ts';

export interface Moments<Value = Noised> {
  readonly mean: Value;
  readonly variance: Value;
}

export const standardised = (difference: number, variance: number): number =>
  difference && difference / Math.sqrt(Math.max(0, variance));

export const differenceOfMeans = (first: Moments, second: Moments): Figure | null =>
  figureOfTwo(
    computed([first.mean, second.mean], ([a, b]) => b! - a!),
    computed([first.variance, second.variance], (both) => total(both) / 2),
    standardised,
  );

const possibleShare = (share: Noised): Noised => ({ ...share, value: clamp(share.value, SHARES) });

export const differenceOfShares = (first: Noised, second: Noised): Figure | null =>
  figureOfTwo(possibleShare(first), possibleShare(second), (a, b) => {
    const p = clamp(a, SHARES);
    const q = clamp(b, SHARES);
    return standardised(q - p, (p * (1 - p) + q * (1 - q)) / 2);
  });

/**
 * The Mahalanobis distance of two lists of shares, under their mean covariance. With the
 * differences d and the mean shares m, let x be the sum of d^2 / m. By the formula of Sherman and
 * Morrison, the squared distance is x / (1 - x / 4).
 */
export const differenceOfLevels = (first: readonly Noised[], second: readonly Noised[]): Figure | null => {
  const terms = first.map((a, level) => {
    const b = second[level]!;
    const noise = Math.hypot(a.deviation, b.deviation);
    const share = Math.max((a.value + b.value) / 2, noise, Number.MIN_VALUE);
    return { square: (b.value - a.value) ** 2 / share, variance: noise ** 2 / share };
  });
  const squares = total(terms.map(({ square }) => square));
  const variances = terms.map(({ variance }) => variance);
  // Noise alone adds a weighted chi-square. The estimate subtracts its mean, and the interval
  // allows for two deviations more.
  const reach = Math.sqrt(total(variances) + 2 * Math.SQRT2 * Math.hypot(...variances));
  const distance = (root: number): number => standardised(Math.max(0, root), 1 - root ** 2 / 4);
  const value = distance(Math.sqrt(Math.max(0, squares - total(variances))));
  if (!Number.isFinite(value)) return null;
  return { value, low: distance(Math.sqrt(squares) - reach), high: distance(Math.sqrt(squares) + reach) };
};

/** The difference of the groups' mean ranks, and their mean variance. Both groups weigh alike. */
export const rankMoments = (first: readonly number[], second: readonly number[]): Moments<number> => {
  let below = 0;
  let mean = 0;
  let squares = 0;
  for (const [bin, a] of first.entries()) {
    const share = (a + second[bin]!) / 2;
    const rank = below + share / 2 - 0.5;
    mean += rank * (second[bin]! - a);
    squares += rank ** 2 * share;
    below += share;
  }
  return { mean, variance: squares - mean ** 2 / 4 };
};

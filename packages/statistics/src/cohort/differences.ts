/**
 * Standardised differences of a second group from a first: Austin (2009) for means and shares, and
 * Yang and Dalton (2012) for categories and ranks. They are null where nothing varies in either.
 */
import { total } from '../numbers/total.ts';
import { clamp } from '../numbers/gaussian.ts';
import type { Estimate } from './model.ts';
import { deltaMethod, projectedEstimate, SHARES, type Noised } from './noised.ts';

export interface Moments<Value = Noised> {
  readonly mean: Value;
  readonly variance: Value;
}

export const standardised = (difference: number, variance: number): number =>
  difference === 0 ? 0 : difference / Math.sqrt(Math.max(0, variance));

export const differenceOfMeans = (first: Moments, second: Moments): Estimate | null =>
  projectedEstimate(
    deltaMethod([first.mean, second.mean], ([a, b]) => b! - a!),
    deltaMethod([first.variance, second.variance], (both) => total(both) / 2),
    standardised,
  );

const possibleShare = (share: Noised): Noised => ({ ...share, value: clamp(share.value, SHARES) });

export const differenceOfShares = (first: Noised, second: Noised): Estimate | null =>
  projectedEstimate(possibleShare(first), possibleShare(second), (a, b) => {
    const p = clamp(a, SHARES);
    const q = clamp(b, SHARES);
    return standardised(q - p, (p * (1 - p) + q * (1 - q)) / 2);
  });

/**
 * The Mahalanobis distance of two lists of shares, under their mean covariance. With the
 * differences d and the mean shares m, let x be the sum of d^2 / m. By the formula of Sherman and
 * Morrison, the squared distance is x / (1 - x / 4).
 */
export const differenceOfLevels = (first: readonly Noised[], second: readonly Noised[]): Estimate | null => {
  const terms = first.map((a, level) => {
    const b = second[level]!;
    const noise = Math.hypot(a.deviation, b.deviation);
    // A share below its own noise would blow the term up.
    const share = Math.max((a.value + b.value) / 2, noise, Number.MIN_VALUE);
    return { square: (b.value - a.value) ** 2 / share, variance: noise ** 2 / share };
  });
  const squares = total(terms.map(({ square }) => square));
  const variances = terms.map(({ variance }) => variance);
  // Noise alone adds a weighted chi-square. The estimate subtracts its mean, and the interval
  // allows for two deviations more.
  const chiSquareMean = total(variances);
  const chiSquareDeviation = Math.SQRT2 * Math.hypot(...variances);
  const margin = Math.sqrt(chiSquareMean + 2 * chiSquareDeviation);
  const distance = (root: number): number => standardised(Math.max(0, root), 1 - root ** 2 / 4);
  const value = distance(Math.sqrt(Math.max(0, squares - chiSquareMean)));
  if (!Number.isFinite(value)) return null;
  return { value, low: distance(Math.sqrt(squares) - margin), high: distance(Math.sqrt(squares) + margin) };
};

/** The difference of the groups' mean ranks, and their mean variance. Both groups weigh alike. */
export const rankMoments = (first: readonly number[], second: readonly number[]): Moments<number> => {
  let below = 0;
  let mean = 0;
  let squares = 0;
  for (const [bin, a] of first.entries()) {
    const share = (a + second[bin]!) / 2;
    // The midrank as a share (the ridit of Bross 1958), centred on zero.
    const rank = below + share / 2 - 0.5;
    mean += rank * (second[bin]! - a);
    squares += rank ** 2 * share;
    below += share;
  }
  const varianceBetweenGroups = mean ** 2 / 4;
  return { mean, variance: squares - varianceBetweenGroups };
};

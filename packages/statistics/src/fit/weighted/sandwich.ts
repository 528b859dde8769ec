/**
 * The variance of a weighted fit's gradient over samples. It starts from the model's own, which is
 * the dispersion times the Hessian. It moves to the meat of the sandwich estimator (White 1980) as
 * far as the difference between the two stands out from the noise.
 *
 * The meat is the sum of the outer products of each person's gradient with itself.
 */
import {
  eigenpairs,
  fromTriangle,
  meatBound,
  scaled,
  withEigenvalues,
  type Symmetric,
  type WeightedModel,
  type WeightedSums,
} from '@scs/protocol/plan';
import { sum } from '../estimates.ts';

const traceOf = (matrix: Symmetric): number => sum(matrix.map((row, i) => row[i]!));

/** Shrinks a noised matrix towards zero. Its negative part narrows intervals, and shrinks more. */
const denoised = (matrix: Symmetric, noiseStdDev: number): Symmetric => {
  const size = matrix.length;
  const entries = (size * (size + 1)) / 2;
  const pairs = eigenpairs(matrix);
  // The squared norm of pure noise is chi-square. This is its mean plus two standard deviations.
  const squaredNoise = noiseStdDev ** 2 * (entries + 2 * Math.sqrt(2 * entries));
  const signalShare = Math.max(0, 1 - squaredNoise / sum(pairs.map(({ value }) => value ** 2)));
  // By Wigner's semicircle law, noise alone gives hardly any eigenvalue beyond this.
  const edge = noiseStdDev * Math.sqrt(2 * size);
  return withEigenvalues(pairs, (value) =>
    value > 0 ? Math.max(signalShare * value, value - edge) : signalShare * Math.min(value + edge, 0),
  );
};

export const samplingVariance = (
  hessian: Symmetric,
  hessianNoise: number,
  model: WeightedModel,
  sums: WeightedSums,
): Symmetric => {
  // The Vaults divided both sums by `meatBound`. `trace` is the meat's trace, with less noise.
  const meat = scaled(sums.meat!, meatBound(model));
  const trace = sums.trace && scaled(sums.trace, meatBound(model));
  const dispersion = trace ? Math.max(trace.values[0]!, trace.noise) / traceOf(hessian) : 1;
  const excess = denoised(
    fromTriangle(meat.values, hessian.length).map((row, i) =>
      row.map((value, j) => value - dispersion * hessian[i]![j]!),
    ),
    Math.hypot(meat.noise, dispersion * hessianNoise),
  );
  const variance = excess.map((row, i) => row.map((value, j) => value + dispersion * hessian[i]![j]!));
  return withEigenvalues(eigenpairs(variance), (value) => Math.max(value, 0));
};

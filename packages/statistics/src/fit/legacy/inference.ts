/**
 * The interval of any weighted sum of a regression's standardized coefficients
 * (docs/design/models.md, "Fits for inference").
 *
 * The estimate is start + H^-1 g, from the noised Hessian H and gradient g. If the true step is d,
 * then g - H d is normal around zero. Its variance has a part from sampling, one from the noise of
 * g, and one from the noise of H, which grows with d. The interval has all values that this does
 * not rule out, as Fieller's does for a ratio. It is unbounded where noise could have made H.
 */
import {
  eigenpairs,
  fromTriangle,
  hessianError,
  inner,
  quadraticForm,
  times,
  withEigenvalues,
  type Measured,
  type NewtonSums,
  type Vector,
} from '@scs/protocol/plan';
import type { Estimate } from '../../estimates.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import { chiSquareTail, sum } from '../estimates.ts';

export interface Inference {
  /** `offset` is added to the weighted sum. The p-value is that of the result being zero. */
  readonly of: (weights: Vector, offset?: number) => Estimate & { readonly p: number };
  /** For each direction that noise or collinearity hides, the coefficients that make it up. */
  readonly hidden: readonly (readonly number[])[];
  readonly hasConverged: boolean;
}

interface Model {
  readonly isLinear: boolean;
  /** By how much each standardized feature changes when it is an indicator that turns 1, or 0. */
  readonly jumps: Vector;
  /** The factor by which a step along `path` falls short. The default is a logistic model's. */
  readonly stretch?: (path: Vector, weights: Vector) => number;
}

/** An eigenvalue within so many deviations of its noise may be zero. */
const HIDDEN = 3;
const NOTABLE_LOADING = 0.35;
/** The error of a logistic model's last step is about this part of the step's square. */
const CURVATURE = 0.25;

export const inferenceOf = (sums: NewtonSums, meat: Measured | undefined, model: Model): Inference => {
  const { isLinear, jumps, stretch } = model;
  const { start, gradient, labelSquares } = sums;
  const size = start.length;
  const error = hessianError(sums.hessian);
  const pairs = eigenpairs(fromTriangle(sums.hessian.values, size));
  const hessian = withEigenvalues(pairs, (value) => Math.max(value, error));
  const inverse = withEigenvalues(pairs, (value) => 1 / Math.max(value, error));
  const squares = meat && fromTriangle(meat.values, size);
  const step = times(inverse, gradient.values);
  const weight = hessian[0]![0]!;
  const unexplained = (labelSquares.values[0] ?? 0) - inner(step, gradient.values);
  const dispersion = isLinear ? (Math.max(unexplained, 0) + labelSquares.noise) / Math.max(weight - size, 1) : 1;
  const gain = quadraticForm(hessian, step);

  const curvatureError = (weights: Vector, u: Vector): number => {
    const ofAll = gain * Math.sqrt(quadraticForm(hessian, u) / weight);
    const ofSmallGroups = sum(jumps.map((jump, i) => Math.abs(weights[i]!) * jump * step[i]! ** 2));
    return isLinear ? 0 : CURVATURE * Math.max(ofAll, ofSmallGroups);
  };

  // A logistic model's Hessian fades as its scores spread, so a step outward falls short. The
  // part that it loses is about the covariance of the scores with their change.
  const weighted = times(hessian, start);
  const stretchAlong = (path: Vector): number => {
    const covariance = (inner(weighted, path) - (weighted[0]! * inner(hessian[0]!, path)) / weight) / weight;
    return 1 + Math.max(covariance, 0);
  };

  // Noise alone makes a step of a few deviations. A longer one must at least be small.
  const hasConverged =
    isLinear ||
    inverse.every((u, i) => {
      const noise = Math.hypot(gradient.noise, error * Math.hypot(...step)) * Math.hypot(...u);
      const stride = Math.abs(step[i]!) * (jumps[i] || Math.sqrt(hessian[i]![i]! / weight));
      return stride < 0.4 || Math.abs(step[i]!) < 7 * noise;
    });

  const of: Inference['of'] = (weights, offset = 0) => {
    const value = offset + inner(weights, start) + inner(weights, step);
    const u = times(inverse, weights);
    const uu = inner(u, u);
    const sampling = Math.max(dispersion * quadraticForm(hessian, u), squares ? quadraticForm(squares, u) : 0);
    const fixed = sampling + gradient.noise ** 2 * uu + curvatureError(weights, u) ** 2;
    // If the sum is larger by t, the step most likely is step + t v.
    const v = times(inverse, u).map((entry) => entry / uu);
    const ofHessian = (a: Vector, b: Vector): number =>
      (error ** 2 / 2) * (uu * inner(a, b) + inner(u, a) * inner(u, b));
    const constant = fixed + ofHessian(step, step);
    const linear = ofHessian(step, v);
    const quadratic = ofHessian(v, v);
    // The ends solve t^2 = z^2 (constant + 2 linear t + quadratic t^2).
    const opening = 1 / Z95 ** 2 - quadratic;
    if (!(opening > 0) || !hasConverged) return { value, low: -Infinity, high: Infinity, p: 1 };
    const root = Math.sqrt(linear ** 2 + opening * constant);
    const ofNoise = Math.sqrt(1 - sampling / constant);
    const end = (t: number): number => {
      const path = step.map((part, i) => part + ofNoise * t * v[i]!);
      const reach = Math.abs(inner(weights, path));
      return value + t + Math.sign(t) * reach * ((stretch?.(path, weights) ?? stretchAlong(path)) - 1);
    };
    const low = end((linear - root) / opening);
    const high = end((linear + root) / opening);
    const p = chiSquareTail(value ** 2 / (constant - 2 * linear * value + quadratic * value ** 2), 1);
    return { value, low, high, p: low <= 0 && high >= 0 ? Math.max(p, 0.05) : p };
  };

  const hidden = pairs
    .filter(({ value }) => value < HIDDEN * error)
    .map(({ vector }) => {
      const least = NOTABLE_LOADING * Math.max(...vector.map(Math.abs));
      return [...vector.keys()].filter((i) => Math.abs(vector[i]!) >= least);
    });
  return { of, hidden, hasConverged };
};

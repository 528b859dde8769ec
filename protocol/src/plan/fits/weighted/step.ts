/**
 * A damped step of Newton's method, and the next basis. They only choose where the next round
 * measures. The answer is a plain step from the last such model.
 */
import type { PlanTraining } from '../../models/plan.ts';
import { clamp, type Measured } from '../estimator.ts';
import { hessianError } from '../numerics.ts';
import { inner, quadraticForm, times, withEigenvalues, type Symmetric, type Vector } from '../symmetric.ts';
import { basisColumns, shrunkEigenpairs, nextBasis, stepInBasis } from './basis.ts';
import { boundMultiplier, type FitSize } from './bounds.ts';
import { indicatorSteps } from './design.ts';
import type { WeightedModel } from './model.ts';
import { splitNewton } from './sums.ts';
import { DAMPING, SPARSE_LABEL, WHITENING } from './tuning.ts';

/**
 * Limits the change of a category's coefficient. Where a small group has 11 times the expected
 * events, a plain step raises its linear predictor by 10, and ln 11 would be right. The square root
 * stands in for the logarithm, which does not replay exactly.
 */
const limitedForCategory = (change: number, indicatorStep: number, noiseStdDev: number): number => {
  const beyondNoise = Math.max(Math.abs(change) - DAMPING.noiseDeviations * noiseStdDev, 0);
  const radius = clamp(Math.sqrt(beyondNoise * indicatorStep), DAMPING.categoryRadius, DAMPING.trustRadius);
  const limit = radius / indicatorStep;
  return clamp(change, -limit, limit);
};

const withinTrustRegion = (hessian: Symmetric, step: Vector): Vector => {
  const length = Math.sqrt(quadraticForm(hessian, step) / hessian[0]![0]!);
  return step.map((value) => (value * DAMPING.trustRadius) / Math.max(length, DAMPING.trustRadius));
};

/** Spreading the linear predictors changes the mean prediction. The intercept takes that back. */
const withCorrectedIntercept = (
  { kind }: PlanTraining,
  model: WeightedModel,
  hessian: Symmetric,
  step: Vector,
): Vector => {
  const totalWeight = hessian[0]![0]!;
  const mean = inner(hessian[0]!, step) / totalWeight;
  const variance = quadraticForm(hessian, step) / totalWeight - mean * mean;
  // The mean of a log-normal rate grows by exp(variance / 2).
  if (kind !== 'logit') return step.with(0, step[0]! - Math.min(variance / 2, DAMPING.maxInterceptCorrection));
  const isFirstStep = model.coefficients.slice(1).every((value) => value === 0);
  if (!isFirstStep) return step;
  // From the model without features, Fisher's linear discriminant is nearer than Newton's step.
  const risk = model.centres.at(-1)!;
  const unexplained = Math.max(1 - variance * risk * (1 - risk), DAMPING.leastUnexplained);
  return step.with(0, step[0]! - (0.5 - risk) * variance).map((value) => value / unexplained);
};

/** Averages the noise of several rounds once the model stands still (James and Stein 1961). */
const shrinkageOf = ({ values, noise }: Measured): number => {
  const noiseShare = ((values.length - 2) * noise * noise) / inner(values, values);
  return clamp(1 - noiseShare, DAMPING.leastShrinkage, 1);
};

/** Returns the model with new coefficients and a new basis. `sums` are those of `newtonSegment`. */
export const dampedNewtonStep = (
  training: PlanTraining,
  model: WeightedModel,
  sums: Measured,
  fitSize: FitSize,
): WeightedModel => {
  const { gradient, hessian: measured } = splitNewton(sums, model);
  const size = model.coefficients.length;
  // Denoise the Hessian, and keep its eigenvalues above the noise.
  const pairs = shrunkEigenpairs(measured, size);
  const floor = hessianError(measured) * Math.sqrt(size);
  const hessian = withEigenvalues(pairs, (value) => Math.max(value, floor));
  const inverse = withEigenvalues(pairs, (value) => 1 / Math.max(value, floor));
  const columns = basisColumns(model.basis, size);
  const indicators = indicatorSteps(training, model);

  const damped = (step: Vector): Vector => {
    const limited = times(columns, step).map((change, i) => {
      if (!indicators[i]) return change;
      const influence = times(inverse, columns[i]!);
      return limitedForCategory(change, indicators[i], gradient.noise * Math.sqrt(inner(influence, influence)));
    });
    return withCorrectedIntercept(training, model, hessian, withinTrustRegion(hessian, stepInBasis(columns, limited)));
  };
  const shrinkage = shrinkageOf(gradient);
  const newtonStep = times(inverse, gradient.values).map((value) => value * shrinkage);
  const changes = times(columns, training.kind === 'ols' ? newtonStep : damped(newtonStep));

  // Choose the next basis. The ridges keep it from stretching a rare category too far.
  const multiplier = boundMultiplier(training, model, fitSize);
  const leverageRatio = fitSize.nonzero ? SPARSE_LABEL.maxLeverage : WHITENING.maxLeverage;
  const maxLeverage = leverageRatio * size * multiplier * multiplier;
  const ridges = indicators.map((step, i) => (i === 0 ? 0 : WHITENING.leastRidge + (step * step) / maxLeverage));
  const toWhiten = withEigenvalues(pairs, (value) => Math.max(value, WHITENING.eigenvalueFloor * floor));
  return {
    ...model,
    coefficients: model.coefficients.map((value, i) => value + changes[i]!),
    basis: nextBasis(model.basis, toWhiten, ridges),
  };
};

/**
 * A damped step of Newton's method, and the next whitening basis (basis.ts). They only choose where
 * the next round measures. The answer is a plain step from the last such model.
 *
 * Gradient, Hessian and steps are in the model's basis. Their entry 0 is the intercept's, so
 * `hessian[0][0]` is the total weight of all people.
 *
 * A "step" is a vector in that basis, and "changes" are the same move in the model's coefficients.
 * For a term that indicates a category, `indicatorStep` is how far the standardized term moves from
 * no to yes. So a change times `indicatorStep` moves that category's linear predictor.
 */
import type { PlanTraining } from '../../models/plan.ts';
import { clamp, type Measured } from '../estimator.ts';
import { hessianError } from '../numerics.ts';
import {
  inner,
  quadraticForm,
  times,
  withEigenvalues,
  type Eigenpair,
  type Symmetric,
  type Vector,
} from '../symmetric.ts';
import { basisColumns, shrunkEigenpairs, nextBasis, stepInBasis } from './basis.ts';
import { boundMultiplier, type FitSize } from './bounds.ts';
import { indicatorSteps, labelCentre } from './design.ts';
import type { WeightedModel } from './model.ts';
import { splitNewton } from './sums.ts';
import { DAMPING, SPARSE_LABEL, WHITENING } from './tuning.ts';

interface DenoisedHessian {
  readonly pairs: readonly Eigenpair[];
  /** The size of an eigenvalue that noise alone can give. */
  readonly noiseFloor: number;
  /** The Hessian with its eigenvalues raised to the floor, and the inverse of that. */
  readonly matrix: Symmetric;
  readonly inverse: Symmetric;
}

const denoise = (hessian: Measured, size: number): DenoisedHessian => {
  const pairs = shrunkEigenpairs(hessian, size);
  const noiseFloor = hessianError(hessian) * Math.sqrt(size);
  return {
    pairs,
    noiseFloor,
    matrix: withEigenvalues(pairs, (value) => Math.max(value, noiseFloor)),
    inverse: withEigenvalues(pairs, (value) => 1 / Math.max(value, noiseFloor)),
  };
};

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

/** Shortens a step whose root mean square change of the linear predictors exceeds the radius. */
const withinTrustRegion = (hessian: Symmetric, step: Vector): Vector => {
  const length = Math.sqrt(quadraticForm(hessian, step) / hessian[0]![0]!);
  return step.map((value) => (value * DAMPING.trustRadius) / Math.max(length, DAMPING.trustRadius));
};

/**
 * A step that spreads the people's linear predictors also shifts their mean prediction, because the
 * link is not linear. This corrects the intercept for that shift. `mean` and `variance` describe
 * the step's change of the predictors.
 */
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
  const risk = labelCentre(model);
  const unexplained = Math.max(1 - variance * risk * (1 - risk), DAMPING.leastUnexplained);
  return step.with(0, step[0]! - (0.5 - risk) * variance).map((value) => value / unexplained);
};

/**
 * Returns the factor that shortens a step whose gradient is mostly noise (James and Stein 1961).
 * Once the model has converged, shorter steps average the noise of several rounds.
 */
const shrinkageOf = ({ values, noise }: Measured): number => {
  const noiseShare = ((values.length - 2) * noise * noise) / inner(values, values);
  return clamp(1 - noiseShare, DAMPING.leastShrinkage, 1);
};

/** Returns the change of each coefficient. A linear model takes its step without limits. */
const coefficientChanges = (
  training: PlanTraining,
  model: WeightedModel,
  gradient: Measured,
  hessian: DenoisedHessian,
): Vector => {
  const columns = basisColumns(model.basis, model.coefficients.length);
  const shrinkage = shrinkageOf(gradient);
  const newtonStep = times(hessian.inverse, gradient.values).map((value) => value * shrinkage);
  const newtonChanges = times(columns, newtonStep);
  if (training.kind === 'ols') return newtonChanges;

  const indicators = indicatorSteps(training, model);
  const limitedChanges = newtonChanges.map((change, i) => {
    const indicatorStep = indicators[i];
    if (!indicatorStep) return change;
    const influence = times(hessian.inverse, columns[i]!);
    const noiseStdDev = gradient.noise * Math.sqrt(inner(influence, influence));
    return limitedForCategory(change, indicatorStep, noiseStdDev);
  });
  const trustedStep = withinTrustRegion(hessian.matrix, stepInBasis(columns, limitedChanges));
  return times(columns, withCorrectedIntercept(training, model, hessian.matrix, trustedStep));
};

/** The ridges keep the next basis from stretching a rare category too far. */
const whiteningRidges = (training: PlanTraining, model: WeightedModel, fitSize: FitSize): Vector => {
  const multiplier = boundMultiplier(training, model, fitSize);
  const leverageRatio = fitSize.nonzero ? SPARSE_LABEL.maxLeverage : WHITENING.maxLeverage;
  const maxLeverage = leverageRatio * model.coefficients.length * multiplier * multiplier;
  return indicatorSteps(training, model).map((indicatorStep, i) =>
    i === 0 ? 0 : WHITENING.leastRidge + (indicatorStep * indicatorStep) / maxLeverage,
  );
};

/** Returns the model with new coefficients and a new basis. `sums` are those of `newtonSegment`. */
export const dampedNewtonStep = (
  training: PlanTraining,
  model: WeightedModel,
  sums: Measured,
  fitSize: FitSize,
): WeightedModel => {
  const measured = splitNewton(sums, model);
  const hessian = denoise(measured.hessian, model.coefficients.length);
  const changes = coefficientChanges(training, model, measured.gradient, hessian);
  const ridges = whiteningRidges(training, model, fitSize);
  const whiteningFloor = WHITENING.eigenvalueFloor * hessian.noiseFloor;
  const toWhiten = withEigenvalues(hessian.pairs, (value) => Math.max(value, whiteningFloor));
  return {
    ...model,
    coefficients: model.coefficients.map((value, i) => value + changes[i]!),
    basis: nextBasis(model.basis, toWhiten, ridges),
  };
};

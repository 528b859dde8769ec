/**
 * Computes the last Newton step of a private regression, and its covariance. Both are in the last
 * round's basis: coordinates in which the terms are about uncorrelated. The product of a step with
 * column j of that basis is the change of coefficient j.
 *
 * The step is H^-1 g, from the noised Hessian H and gradient g. Its error has four parts: sampling,
 * the noise of g, the noise of H, which grows with the step, and the curvature along the step.
 *
 * The constants are empirical. tools/bench/fits/adjusted.ts lists the models that set them, and
 * measures the coverage on others.
 */
import {
  basisColumns,
  shrunkEigenpairs,
  hessianError,
  inner,
  indicatorSteps,
  quadraticForm,
  splitNewton,
  stepInBasis,
  times,
  withEigenvalues,
  type Measured,
  type PlanTraining,
  type Symmetric,
  type Vector,
  type WeightedModel,
  type WeightedSums,
} from '@scs/protocol/plan';
import { Z95 } from '../../numbers/gaussian.ts';
import { sum } from '../estimates.ts';
import { samplingVariance } from './sandwich.ts';

export interface LastStep {
  readonly step: Vector;
  readonly covariance: Symmetric;
  readonly inverseHessian: Symmetric;
  /** The standard deviation that noise alone gives the step along this direction. */
  readonly noiseAlong: (direction: Vector) => number;
  /** Whether noise or collinearity hides the step along this direction. */
  readonly isHidden: (direction: Vector) => boolean;
  /** For each coefficient, whether it moved too far for one step to have arrived. */
  readonly moving: readonly boolean[];
}

/** An eigenvalue within so many deviations of its noise may be zero. */
const SINGULAR_DEVIATIONS = 3;
/** An eigenvalue below this part of the largest may be zero too, since the rows are rounded. */
const SINGULAR_RATIO = 0.001;
/** A number with more than this share of its noise from such directions has no interval. */
const MAX_SINGULAR_SHARE = 0.6;
/** Newton's method converges quadratically: a step errs by about this part of its square. */
const QUADRATIC_ERROR = 0.25;
/** The earlier rounds' noise leaves a gradient of up to so many times the last round's noise. */
const USUAL_GRADIENT = 3;
/** With a larger gradient, a step may fall short by this part of itself per unit of its length. */
const SHORTFALL = 1.5;
/** A linear predictor has converged if it moves by less than this, or by so much noise. */
const TOLERANCE = { category: 0.4, number: 1, rootMeanSquare: 0.6, deviations: 7 };
/**
 * A category with a larger coefficient may have only one outcome, and every step then adds 1 to it.
 * This is quasi-complete separation (Albert and Anderson 1984).
 */
const SEPARATION = 2;

/**
 * Whether a coefficient has not converged. `indicatorStep` is the change of its standardized term
 * between people outside and inside a category. It is 0 if the term is no category.
 */
const isMoving = (start: number, change: number, noiseStdDev: number, indicatorStep: number): boolean => {
  const exceedsNoise = Math.abs(change) > TOLERANCE.deviations * noiseStdDev;
  if (indicatorStep === 0) return exceedsNoise && Math.abs(change) > TOLERANCE.number;
  const greatestOutwardStep = (Math.sign(start) * change + Z95 * noiseStdDev) * indicatorStep;
  const maySeparate = Math.abs(start) * indicatorStep > SEPARATION && greatestOutwardStep > 1;
  return maySeparate || (exceedsNoise && Math.abs(change) * indicatorStep > TOLERANCE.category);
};

interface RegularizedHessian extends Pick<LastStep, 'isHidden'> {
  readonly hessian: Symmetric;
  readonly inverse: Symmetric;
  /** The inverse, enlarged for the Hessian's own noise. */
  readonly bread: Symmetric;
}

/**
 * Raises the eigenvalues that may be zero to a floor. The first `terms` of the `size` coordinates
 * belong to the model's terms. In a Cox model, the rest are trends of its baseline hazard.
 */
const regularized = (measured: Measured, size: number, terms: number): RegularizedHessian => {
  const noiseStdDev = hessianError(measured);
  const pairs = shrunkEigenpairs(measured, size);
  const floor = Math.max(SINGULAR_DEVIATIONS * noiseStdDev, SINGULAR_RATIO * pairs.at(-1)!.value);
  const raised = (value: number): number => Math.max(value, floor);
  // Nobody reads the trends of a baseline hazard, so noise may hide them.
  const singular = pairs.map(({ value, vector }) => (value < floor ? Math.hypot(...vector.slice(0, terms)) ** 2 : 0));
  return {
    hessian: withEigenvalues(pairs, raised),
    inverse: withEigenvalues(pairs, (value) => 1 / raised(value)),
    // The interval of a ratio is wider by this much if its denominator has noise (Fieller 1954).
    bread: withEigenvalues(pairs, (value) => 1 / Math.sqrt(raised(value) ** 2 - (Z95 * noiseStdDev) ** 2)),
    isHidden: (direction: Vector): boolean => {
      const variances = pairs.map(({ value, vector }) => (inner(vector, direction) / raised(value)) ** 2);
      return inner(variances, singular) > MAX_SINGULAR_SHARE * sum(variances);
    },
  };
};

/** The error of taking only one step in a model that is not linear. */
interface StepError {
  /** This multiple of the Hessian adds to the gradient's variance. */
  readonly dispersion: number;
  /** The outer product of each adds to the step's covariance. */
  readonly vectors: readonly Vector[];
  /** Whether the whole model is far from its solution. */
  readonly isFar: boolean;
}
const EXACT_STEP: StepError = { dispersion: 0, vectors: [], isFar: false };

/** The quadratic error of each category, whose people may move far although most others don't. */
const categoryErrors = (step: Vector, columns: readonly Vector[], indicators: Vector): Vector[] => {
  const changes = times(columns, step);
  return indicators.map((indicatorStep, i) => {
    const error = QUADRATIC_ERROR * indicatorStep * changes[i]! ** 2;
    const inThisTermOnly = changes.map((_, j) => (j === i ? error : 0));
    return stepInBasis(columns, inThisTermOnly);
  });
};

const stepErrorOf = (
  step: Vector,
  gradient: Measured,
  hessian: Symmetric,
  ofCategories: readonly Vector[],
): StepError => {
  const squaredNoise = step.length * (USUAL_GRADIENT * gradient.noise) ** 2;
  const signalShare = Math.max(0, 1 - squaredNoise / inner(gradient.values, gradient.values));
  // Entry 0 is the intercept's. `length` is the root mean square change of the linear predictor.
  const totalWeight = hessian[0]![0]!;
  const length = Math.sqrt(quadraticForm(hessian, step) / totalWeight);
  const shortfall = step.map((part) => signalShare * Math.min(SHORTFALL * length, 1) * part);
  return {
    dispersion: (QUADRATIC_ERROR * quadraticForm(hessian, step)) ** 2 / totalWeight,
    vectors: [...ofCategories, shortfall],
    isFar: signalShare > 0 && length > TOLERANCE.rootMeanSquare,
  };
};

/** The product bread meat bread, plus the outer product of each of `errors` with itself. */
const sandwichWithErrors = (bread: Symmetric, meat: Symmetric, errors: readonly Vector[]): Symmetric =>
  bread.map((row, i) => {
    const sandwichRow = times(bread, times(meat, row));
    return sandwichRow.map((value, j) => value + sum(errors.map((error) => error[i]! * error[j]!)));
  });

/** Takes the last Newton step, and computes its sandwich covariance: bread, meat, bread. */
export const lastStepOf = (training: PlanTraining, model: WeightedModel, sums: WeightedSums): LastStep => {
  const { gradient, hessian: measured } = splitNewton(sums.newton!, model);
  const size = gradient.values.length;
  const indicators = indicatorSteps(training, model);
  const columns = basisColumns(model.basis, size);
  const { hessian, inverse, bread, isHidden } = regularized(measured, size, indicators.length);
  const step = times(inverse, gradient.values);
  const isLinear = training.kind === 'ols';
  const stepError = isLinear
    ? EXACT_STEP
    : stepErrorOf(step, gradient, hessian, categoryErrors(step, columns, indicators));

  // The Hessian's noise E adds E s to the gradient, with covariance var(E) (|s|^2 I + s s') / 2.
  const hessianNoise = hessianError(measured);
  const noiseVariance = gradient.noise ** 2 + (hessianNoise ** 2 * inner(step, step)) / 2;
  const meat = samplingVariance(hessian, hessianNoise, model, sums).map((row, i) =>
    row.map((sampling, j) => {
      const isotropic = i === j ? noiseVariance : 0;
      const alongStep = (hessianNoise ** 2 * step[i]! * step[j]!) / 2;
      return sampling + isotropic + alongStep + stepError.dispersion * hessian[i]![j]!;
    }),
  );
  const covariance = sandwichWithErrors(bread, meat, stepError.vectors);

  const noiseAlong = (direction: Vector): number => Math.sqrt(noiseVariance) * Math.hypot(...times(bread, direction));
  const moving = columns.map((column, i) => {
    if (isLinear) return false;
    if (stepError.isFar) return true;
    return isMoving(model.coefficients[i]!, inner(column, step), noiseAlong(column), indicators[i] ?? 0);
  });
  return { step, covariance, inverseHessian: inverse, noiseAlong, isHidden, moving };
};

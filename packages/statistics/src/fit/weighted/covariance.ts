/**
 * The last step of a weighted fit, and its covariance. Both are in the last round's basis.
 *
 * The step is H^-1 g, from the noised Hessian H and gradient g. Its error has four parts: sampling,
 * the noise of g, the noise of H, which grows with the step, and the curvature along the step.
 */
import {
  basisColumns,
  denoisedPairs,
  eigenpairs,
  fromTriangle,
  hessianError,
  inner,
  jumpsOfTerms,
  meatBound,
  quadraticForm,
  scaled,
  splitNewton,
  stepOfMove,
  times,
  withEigenvalues,
  type PlanTraining,
  type Symmetric,
  type Vector,
  type WeightedModel,
  type WeightedSums,
} from '@scs/protocol/plan';
import { Z95 } from '../../numbers/gaussian.ts';
import { sum } from '../estimates.ts';

export interface LastStep {
  readonly step: Vector;
  readonly covariance: Symmetric;
  /** Whether noise or collinearity hides the step along this direction. */
  readonly isHidden: (direction: Vector) => boolean;
  /** For each coefficient, whether it moved too far for one step to have arrived. */
  readonly moving: readonly boolean[];
}

const traceOf = (matrix: Symmetric): number => sum(matrix.map((row, i) => row[i]!));

/**
 * The variance of the gradient over samples. It is the model's own, and turns into the sandwich
 * estimator's as far as the difference between the two stands out from the noise.
 */
const samplingVariance = (
  hessian: Symmetric,
  hessianNoise: number,
  model: WeightedModel,
  sums: WeightedSums,
): Symmetric => {
  const size = hessian.length;
  const meat = scaled(sums.meat!, meatBound(model));
  const trace = sums.trace && scaled(sums.trace, meatBound(model));
  const dispersion = trace ? Math.max(trace.values[0]!, trace.noise) / traceOf(hessian) : 1;
  const pairs = eigenpairs(
    fromTriangle(meat.values, size).map((row, i) => row.map((value, j) => value - dispersion * hessian[i]![j]!)),
  );
  const noise = Math.hypot(meat.noise, dispersion * hessianNoise);
  const { length } = meat.values;
  const ofNoise = noise ** 2 * (length + 2 * Math.sqrt(2 * length));
  const signal = Math.max(0, 1 - ofNoise / sum(pairs.map(({ value }) => value ** 2)));
  // Noise alone gives hardly any eigenvalue beyond this.
  const edge = noise * Math.sqrt(2 * size);
  const excess = withEigenvalues(pairs, (value) =>
    value > 0 ? Math.max(signal * value, value - edge) : signal * Math.min(value + edge, 0),
  );
  const variance = excess.map((row, i) => row.map((value, j) => value + dispersion * hessian[i]![j]!));
  return withEigenvalues(eigenpairs(variance), (value) => Math.max(value, 0));
};

/** An eigenvalue within so many deviations of its noise may be zero. */
const HIDDEN = 3;
/** So may one below this part of the largest, which the rounding of the rows could explain. */
const ROUNDING = 0.001;
/** A number with more than this share of its noise from such directions has no interval. */
const MOST_HIDDEN = 0.6;
/** The error of a step through a curved model is about this part of the step's square. */
const CURVATURE = 0.25;
/** The earlier rounds' noise leaves a step of up to so many times the last round's. */
const USUAL_STEP = 3;
/** A longer step is still on its way, and may lack this part of itself for each unit of score. */
const SHORTFALL = 1.5;
/** A score that moves by less than this, or by less than so much noise, has arrived. */
const ARRIVED = { category: 0.4, number: 1, stride: 0.6, deviations: 7 };

/** Beyond this score, a category may have no events at all. Every step then adds 1 to it. */
const SEPARATING = 2;

const isMoving = (start: number, move: number, noise: number, jump: number): boolean => {
  const isClear = Math.abs(move) > ARRIVED.deviations * noise;
  if (jump === 0) return isClear && Math.abs(move) > ARRIVED.number;
  const maySeparate = Math.abs(start) * jump > SEPARATING && (Math.sign(start) * move + Z95 * noise) * jump > 1;
  return maySeparate || (isClear && Math.abs(move) * jump > ARRIVED.category);
};

export const lastStepOf = (training: PlanTraining, model: WeightedModel, sums: WeightedSums): LastStep => {
  const { gradient, hessian: measured } = splitNewton(sums.newton!, model);
  const size = gradient.values.length;
  const error = hessianError(measured);
  const pairs = denoisedPairs(measured, size);
  const least = Math.max(HIDDEN * error, ROUNDING * pairs.at(-1)!.value);
  const raised = (value: number): number => Math.max(value, least);
  const hessian = withEigenvalues(pairs, raised);
  const step = times(
    withEigenvalues(pairs, (value) => 1 / raised(value)),
    gradient.values,
  );
  // Fieller's interval for a ratio is wider by this much if its denominator has noise.
  const inverse = withEigenvalues(pairs, (value) => 1 / Math.sqrt(raised(value) ** 2 - (Z95 * error) ** 2));
  const isCurved = training.kind !== 'ols';
  const ofCurvature = isCurved ? (CURVATURE * quadraticForm(hessian, step)) ** 2 / hessian[0]![0]! : 0;
  const ofNoise = gradient.noise ** 2 + (error ** 2 * inner(step, step)) / 2;
  const variance = samplingVariance(hessian, error, model, sums).map((row, i) =>
    row.map(
      (value, j) =>
        value + Number(i === j) * ofNoise + (error ** 2 * step[i]! * step[j]!) / 2 + ofCurvature * hessian[i]![j]!,
    ),
  );
  const jumps = jumpsOfTerms(training, model);
  // Nobody reads the trends of a baseline hazard, so noise may hide them.
  const hidden = pairs.map(({ value, vector }) =>
    value < least ? Math.hypot(...vector.slice(0, jumps.length)) ** 2 : 0,
  );
  const columns = basisColumns(model.basis, size);
  const moves = times(columns, step);
  // A small category's own step can be long, although the mean step is short.
  const ofCategories = (isCurved ? jumps : []).map((jump, i) =>
    stepOfMove(
      columns,
      moves.map((move, j) => Number(i === j) * CURVATURE * jump * move ** 2),
    ),
  );
  const signal = Math.max(0, 1 - (size * (USUAL_STEP * gradient.noise) ** 2) / inner(gradient.values, gradient.values));
  const stride = Math.sqrt(quadraticForm(hessian, step) / hessian[0]![0]!);
  const ofShortfall = step.map((part) => Number(isCurved) * signal * Math.min(SHORTFALL * stride, 1) * part);
  const isFar = signal > 0 && stride > ARRIVED.stride;
  const errors = [...ofCategories, ofShortfall];
  return {
    step,
    covariance: inverse.map((row, i) =>
      times(inverse, times(variance, row)).map((value, j) => value + sum(errors.map((own) => own[i]! * own[j]!))),
    ),
    isHidden: (direction) => {
      const parts = pairs.map(({ value, vector }) => (inner(vector, direction) / raised(value)) ** 2);
      return inner(parts, hidden) > MOST_HIDDEN * sum(parts);
    },
    moving: columns.map((column, i) => {
      const noise = Math.sqrt(ofNoise) * Math.hypot(...times(inverse, column));
      return isCurved && (isFar || isMoving(model.coefficients[i]!, moves[i]!, noise, jumps[i] ?? 0));
    }),
  };
};

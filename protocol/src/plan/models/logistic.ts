/**
 * Logistic regression in a few rounds (docs/design/models.md, "Models for prediction"). The input x is the constant
 * 1/2, followed by each scaled feature minus 1/2.
 *
 * - Round 0 sums x x' and +-x, and solves for Fisher's linear discriminant.
 * - Later rounds sum (label - probability) x, and take a Newton step with the curvature
 *   bounded by x x' / 4 (Böhning and Lindsay 1988).
 *
 * The parameters are the label's log-odds, then a weight for each entry of x. The score is the
 * log-odds plus the weighted sum. Numbers are fixed-point integers, in which `ONE` stands for 1.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';
import { aucOf } from './auc.ts';
import {
  atLeast,
  BIG_ONE,
  sigmoid,
  dot,
  logOdds,
  ONE,
  range,
  ROOT_TWO,
  ceilSqrt,
  clampToNumber,
} from './fixed-point.ts';
import { labelOf, type Learner, type NoisedSums, type VectorSegment, type Scorer } from './learner.ts';
import { INVERSE_BITS, triangleSize, ridgeInverse, fromUpperTriangle, type Matrix } from './matrix.ts';
import type { PlanFeature, PlanTraining, FeatureRow } from './plan.ts';
import { scaleOf } from './scale.ts';
import type { ModelFinding, ModelState } from './state.ts';
import type { Scratch } from '../person-guard.ts';

const MAX_WEIGHT = 256 * ONE;

const inputReader = (features: readonly PlanFeature[], scratch: Scratch): ((row: FeatureRow) => Float64Array) => {
  const scales = features.map(scaleOf);
  const x = scratch(1 + features.length);
  return (row) => {
    x[0] = ONE / 2;
    for (let i = 0; i < scales.length; i++) x[1 + i] = (scales[i]!(row[i]!) - ONE / 2) | 0;
    return x;
  };
};
const scoreOf = (x: Float64Array, parameters: readonly number[]): number => {
  let sum = 0;
  for (let i = 0; i < x.length; i++) sum += x[i]! * parameters[1 + i]!;
  return (parameters[0]! + Math.round(sum / ONE)) | 0;
};
const scorer: Scorer = (features, parameters, scratch) => {
  const input = inputReader(features, scratch);
  return (row) => scoreOf(input(row), parameters);
};

/**
 * Returns |x|^2 of a typical subject. An extreme subject has twice that. Clipping reduces its
 * weight, which costs less accuracy than the extra noise would.
 */
const typicalSquaredNorm = ({ features }: PlanTraining): number => ONE / 4 + (features.length * ONE) / 8;

/** The sums of round 0: the triangle of x x', and then x with the label's sign. */
const momentSegment = (training: PlanTraining): VectorSegment => {
  const size = 1 + training.features.length;
  const square = typicalSquaredNorm(training);
  return {
    length: triangleSize(size) + size,
    // The triangle has the norm |x|^2, so the whole vector has the squared norm |x|^4 + |x|^2.
    bound: ceilSqrt(square * (square + ONE)),
    writer: (_, scratch) => {
      const input = inputReader(training.features, scratch);
      return (row, into) => {
        const x = input(row);
        const label = labelOf(training, row);
        if (label === undefined) return;
        // An entry off the diagonal stands for two, and so gets the factor sqrt(2) (matrix.ts).
        let place = 0;
        for (let i = 0; i < size; i++)
          for (let j = i; j < size; j++)
            into[place++] = Math.round((x[i]! * x[j]! * (i === j ? ONE : ROOT_TWO)) / (ONE * ONE));
        for (let i = 0; i < size; i++) into[place++] = (2 * label - 1) * x[i]!;
      };
    },
  };
};

/** The sums of later rounds. The bound fits a typical x with a squared residual of 3/4. */
const gradientSegment = (training: PlanTraining): VectorSegment => ({
  length: 1 + training.features.length,
  bound: ceilSqrt((typicalSquaredNorm(training) * ONE * 3) / 4),
  writer: (parameters, scratch) => {
    const input = inputReader(training.features, scratch);
    return (row, into) => {
      const x = input(row);
      const label = labelOf(training, row);
      if (label === undefined) return;
      const residual = label * ONE - sigmoid(scoreOf(x, parameters));
      for (let i = 0; i < x.length; i++) into[i] = Math.round((residual * x[i]!) / ONE);
    };
  },
});

const solveRidge = (matrix: Matrix, ridge: bigint, sums: readonly bigint[]): bigint[] =>
  ridgeInverse(matrix, ridge).map((row) => (dot(row, sums) * BIG_ONE) >> INVERSE_BITS);
const clampWeight = (value: bigint): number => clampToNumber(value, -MAX_WEIGHT, MAX_WEIGHT);

/** The noised sums of round 0. */
interface Moments {
  /** The sum of x x'. Since x[0] is 1/2, row 0 is half the sum of x, and begins with count / 4. */
  readonly matrix: Matrix;
  /** The sum of x over the label yes, minus its sum over the label no. */
  readonly signedSums: readonly bigint[];
  readonly deviation: bigint;
}

/** Beyond its noise, a feature must have at least 1/256 of the greatest possible variance. */
const LEAST_VARIANCE_DIVISOR = 256n;
/** A label clearly varies if its spread is above so many deviations of noise. */
const LEAST_LABEL_DEVIATIONS = 50n;

/**
 * Finds a feature that is constant, or that gives the label away. A spread is a sum of squared
 * distances from the mean.
 */
const findingsOfFeature = ({ matrix, signedSums, deviation }: Moments, feature: number): ModelFinding[] => {
  const i = 1 + feature;
  const quarterCount = atLeast(matrix[0]![0]!, 1n);
  const halfSum = matrix[0]![i]!;
  const spread = matrix[i]![i]! - halfSum ** 2n / quarterCount;
  // The spread combines three noised sums, two of them through the feature's mean.
  const noiseMargin = 2n * (deviation + (deviation * halfSum ** 2n) / quarterCount ** 2n);
  if (spread <= noiseMargin + quarterCount / LEAST_VARIANCE_DIVISOR) return [{ code: 'FeatureConstant', feature }];

  const halfLabelSum = signedSums[0]!;
  const labelSpread = 4n * quarterCount - halfLabelSum ** 2n / quarterCount;
  if (labelSpread <= LEAST_LABEL_DEVIATIONS * deviation) return [];
  const covariance = signedSums[i]! - (halfSum * halfLabelSum) / quarterCount;
  // The label leaks if the squared correlation is above 4/5.
  const leaks = 5n * covariance ** 2n > 4n * (spread + noiseMargin) * labelSpread;
  return leaks ? [{ code: 'LabelLeaks', feature }] : [];
};

/** The mean of `slopes` times x, among the subjects whose label is yes (1) or no (-1). */
const meanScore = ({ matrix, signedSums }: Moments, slopes: readonly bigint[], sign: 1n | -1n): bigint => {
  // Adding or subtracting the signed sums cancels the other label, and doubles this one.
  const twiceSums = matrix[0]!.map((halfSum, i) => 2n * halfSum + sign * signedSums[i]!);
  const twiceCount = atLeast(2n * twiceSums[0]!, BIG_ONE);
  return dot(slopes, twiceSums) / twiceCount;
};

/** The mean squared residual counts as at least 1/64, which limits the slopes of a perfect fit. */
const LEAST_RESIDUAL_DIVISOR = 64n;

/**
 * The least-squares solution has the discriminant's direction. Its residual gives the length, and
 * the means of the two labels give the midpoint.
 */
const discriminant = (moments: Moments, ridge: bigint): bigint[] => {
  const { matrix, signedSums } = moments;
  const fitted = solveRidge(matrix, ridge, signedSums);
  const count = atLeast(4n * matrix[0]![0]!, BIG_ONE);
  const residual = atLeast(count - dot(fitted, signedSums) / BIG_ONE, count / LEAST_RESIDUAL_DIVISOR);
  const slopes = fitted.map((value, i) => (i === 0 ? 0n : (2n * value * count) / residual));
  // The midpoint is half the sum of both means. The halving is left to x[0], which is 1/2.
  const intercept = -meanScore(moments, slopes, 1n) - meanScore(moments, slopes, -1n);
  return slopes.with(0, intercept);
};

/** The model after round 0. It remembers the ridge and the triangle for the Newton steps. */
const firstModel: Learner['start'] = ({ features }, { sums, deviation }, { yes = 0, no = 0 }) => {
  const size = 1 + features.length;
  const triangle = sums.slice(0, triangleSize(size));
  const signedSums = sums.slice(triangleSize(size));
  const moments: Moments = { matrix: fromUpperTriangle(triangle, size), signedSums, deviation };
  // The noise's eigenvalues reach deviation * sqrt(2 size). With a smaller ridge, some runs fail
  // badly.
  const ridge = BIG_ONE + integerSqrt(4n * deviation * deviation * BigInt(size));
  return {
    parameters: [logOdds(Math.max(yes, 1), Math.max(no, 1)), ...discriminant(moments, ridge).map(clampWeight)],
    memory: [ridge, ...triangle],
    findings: range(signedSums.length - 1).flatMap((feature) => findingsOfFeature(moments, feature)),
  };
};

/** The curvature is x x' / 4, so the step is 4 times the solution. The log-odds stay the same. */
const newtonStep = ({ sums: gradient }: NoisedSums, { parameters, memory }: ModelState): number[] => {
  const [ridge, ...triangle] = memory;
  const solution = solveRidge(fromUpperTriangle(triangle, gradient.length), ridge!, gradient);
  return parameters.map((value, i) => (i === 0 ? value : clampWeight(BigInt(value) + 4n * solution[i - 1]!)));
};

export const logistic: Learner = {
  rounds: { least: 1, usual: 3, most: 16 },
  part: (training, round) => (round === 0 ? momentSegment(training) : gradientSegment(training)),
  start: firstModel,
  improve: (_, noised, state) => newtonStep(noised, state),
  accepts: ({ features }, _, parameters) => logistic.problem(features.length, parameters) === undefined,
  measure: aucOf(scorer),
  scorer,
  problem: (features, parameters) => {
    if (parameters.length !== features + 2)
      return `${features} features need ${features + 2} parameters, not ${parameters.length}`;
    const place = parameters.findIndex((value) => Math.abs(value) > MAX_WEIGHT);
    return place < 0 ? undefined : `parameters[${place}] is ${parameters[place]}, beyond the bound ${MAX_WEIGHT}`;
  },
};

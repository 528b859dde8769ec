/**
 * Logistic regression in a few rounds (ADR 0040). The input x is the
 * constant 1/2, followed by each scaled feature minus 1/2.
 *
 * - Round 0 sums x x' and +-x, and solves for Fisher's linear discriminant.
 * - Later rounds sum (label - probability) x, and take a Newton step with the curvature
 *   bounded by x x' / 4 (Böhning and Lindsay 1988).
 *
 * The parameters are the label's log-odds, then a weight for each entry of x. The score is the
 * log-odds plus the weighted sum.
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
import { labelOf, type Learner, type VectorSegment, type Scorer } from './learner.ts';
import { INVERSE_BITS, triangleSize, ridgeInverse, fromUpperTriangle, type Matrix } from './matrix.ts';
import type { PlanFeature, PlanTraining, FeatureRow } from './plan.ts';
import { scaleOf } from './scale.ts';
import type { ModelFinding } from './state.ts';
import type { Scratch } from '../person-guard.ts';

const MAX_WEIGHT = 256 * ONE;

const inputOf = (features: readonly PlanFeature[], scratch: Scratch): ((row: FeatureRow) => Float64Array) => {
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
  const input = inputOf(features, scratch);
  return (row) => scoreOf(input(row), parameters);
};

/**
 * Returns |x|^2 of a typical subject. An extreme subject has twice that. Clipping reduces its
 * weight, which costs less accuracy than the extra noise would.
 */
const typicalSquaredNorm = ({ features }: PlanTraining): number => ONE / 4 + (features.length * ONE) / 8;

/** The sums of round 0: the triangle of x x', and then x with the label's sign. */
const products = (training: PlanTraining): VectorSegment => {
  const size = 1 + training.features.length;
  const square = typicalSquaredNorm(training);
  return {
    length: triangleSize(size) + size,
    bound: ceilSqrt(square * (square + ONE)),
    writer: (_, scratch) => {
      const input = inputOf(training.features, scratch);
      return (row, into) => {
        const x = input(row);
        const label = labelOf(training, row);
        if (label === undefined) return;
        let place = 0;
        for (let i = 0; i < size; i++)
          for (let j = i; j < size; j++)
            into[place++] = Math.round((x[i]! * x[j]! * (i === j ? ONE : ROOT_TWO)) / (ONE * ONE));
        for (let i = 0; i < size; i++) into[place++] = (2 * label - 1) * x[i]!;
      };
    },
  };
};
const gradient = (training: PlanTraining): VectorSegment => ({
  length: 1 + training.features.length,
  bound: ceilSqrt((typicalSquaredNorm(training) * ONE * 3) / 4),
  writer: (parameters, scratch) => {
    const input = inputOf(training.features, scratch);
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

/** Derives findings from each feature's variance and its correlation with the label. */
const findingsOf = (matrix: Matrix, signed: readonly bigint[], deviation: bigint): ModelFinding[] => {
  const firstRow = matrix[0]!;
  const quarterCount = atLeast(firstRow[0]!, 1n);
  const labelSpread = 4n * quarterCount - signed[0]! ** 2n / quarterCount;
  return range(signed.length - 1).flatMap((feature): ModelFinding[] => {
    const i = 1 + feature;
    const spread = matrix[i]![i]! - firstRow[i]! ** 2n / quarterCount;
    // The variance combines three noised sums, two of them through the feature's mean.
    const noise = deviation + (deviation * firstRow[i]! ** 2n) / quarterCount ** 2n;
    if (spread <= 2n * noise + quarterCount / 256n) return [{ code: 'FeatureConstant', feature }];
    const covariance = signed[i]! - (firstRow[i]! * signed[0]!) / quarterCount;
    // The label leaks if it clearly varies, and the squared correlation is above 4/5.
    return labelSpread > 50n * deviation && 5n * covariance ** 2n > 4n * (spread + 2n * noise) * labelSpread
      ? [{ code: 'LabelLeaks', feature }]
      : [];
  });
};

/**
 * The least-squares solution has the discriminant's direction. Its residual gives the length, and
 * the means of the two labels give the midpoint.
 */
const discriminant = (matrix: Matrix, signed: readonly bigint[], ridge: bigint): bigint[] => {
  const firstRow = matrix[0]!;
  const fitted = solveRidge(matrix, ridge, signed);
  const count = atLeast(4n * firstRow[0]!, BIG_ONE);
  const residual = atLeast(count - dot(fitted, signed) / BIG_ONE, count / 64n);
  const slopes = fitted.map((value, i) => (i === 0 ? 0n : (2n * value * count) / residual));
  const meanScore = (sign: bigint): bigint => {
    const doubled = firstRow.map((value, i) => 2n * value + sign * signed[i]!);
    return dot(slopes, doubled) / atLeast(2n * doubled[0]!, BIG_ONE);
  };
  return slopes.with(0, -meanScore(1n) - meanScore(-1n));
};

export const logistic: Learner = {
  rounds: { least: 1, usual: 3, most: 16 },
  part: (training, round) => (round === 0 ? products(training) : gradient(training)),
  start: ({ features }, { sums, deviation }, { yes = 0, no = 0 }) => {
    const size = 1 + features.length;
    const triangle = sums.slice(0, triangleSize(size));
    const signed = sums.slice(triangleSize(size));
    const matrix = fromUpperTriangle(triangle, size);
    // The noise's eigenvalues reach deviation * sqrt(2 size). With a smaller ridge, some runs fail
    // badly.
    const ridge = BIG_ONE + integerSqrt(4n * deviation * deviation * BigInt(size));
    return {
      parameters: [logOdds(Math.max(yes, 1), Math.max(no, 1)), ...discriminant(matrix, signed, ridge).map(clampWeight)],
      memory: [ridge, ...triangle],
      findings: findingsOf(matrix, signed, deviation),
    };
  },
  improve: (_, { sums }, { parameters, memory: [ridge, ...triangle] }) => {
    const direction = solveRidge(fromUpperTriangle(triangle, sums.length), ridge!, sums);
    return parameters.map((value, i) => (i === 0 ? value : clampWeight(BigInt(value) + 4n * direction[i - 1]!)));
  },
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

/**
 * Item-to-item recommendation in one round. Slices sum x x' / |x|^2 over each subject's items, and
 * the model is the closed form of Steck, "Embarrassingly Shallow Autoencoders for Sparse Data"
 * (2019). The parameters are the upper triangle of the inverse, then each item's popularity. A task
 * scores one item, so its model holds only the weights towards that item.
 *
 * x has a 1 for each item that the subject has. With P as the inverse of the summed matrix plus a
 * ridge, the weight of item i towards item j is -P[i][j] / P[j][j]. Numbers are in fixed point,
 * where `ONE` stands for 1.
 *
 * The first round also counts the subjects. An optional second round measures the recall.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';
import type { Estimator } from '../fits/estimator.ts';
import { atLeast, BIG_ONE, ONE, range, ROOT_TWO, total, clampToNumber } from './fixed-point.ts';
import { INVERSE_BITS, triangleSize, triangleIndex, ridgeInverse, fromUpperTriangle } from './matrix.ts';
import type { FeatureRow, PlanTraining } from './plan.ts';
import type { NoisedSums, ScoringKind, VectorSegment } from './segments.ts';
import type { ModelQuality, ModelState } from './state.ts';

const MAX_WEIGHT = 16 * ONE;
const MAX_INT32 = 2 ** 31 - 1;
/** The number of fractional bits in the trained parameters. */
const PARAMETER_BITS = 24n;

/** weights[j][i] is how strongly having item i predicts item j, in 4096ths. */
export const itemWeights = (size: number, parameters: readonly number[]): number[][] => {
  const inverseAt = (i: number, j: number): bigint => BigInt(parameters[triangleIndex(size, i, j)]!);
  const weightsTowards = (j: number): number[] => {
    const diagonal = atLeast(inverseAt(j, j), 1n);
    return range(size).map((i) => {
      if (i === j) return 0;
      return clampToNumber((-inverseAt(i, j) * BIG_ONE) / diagonal, -MAX_WEIGHT, MAX_WEIGHT);
    });
  };
  return range(size).map(weightsTowards);
};

/** Returns the number of recommendations among which recall is measured. */
export const recommendationCount = (size: number): number => Math.ceil(size / 10);

const scoreOf = (weights: readonly number[], row: FeatureRow): number =>
  weights.reduce((sum, weight, i) => sum + (row[i]! > 0 ? weight : 0), 0);

/**
 * Hides each of a subject's items in turn, and ranks it among the items that the subject lacks. It
 * is recovered if it would be recommended. The three sums are the subjects, the share that the
 * model recovers, and the share that ranking by popularity recovers.
 */
const recallSegment = ({ features }: PlanTraining): VectorSegment => ({
  length: 3,
  bound: ONE,
  writer: (parameters) => {
    const size = features.length;
    const allItems = range(size);
    const weights = itemWeights(size, parameters);
    const popularity = parameters.slice(triangleSize(size));
    // 4/7 is just below 1/sqrt(3), so three entries of this size keep the bound.
    const oneSubject = Math.floor((ONE * 4) / 7);
    return (row, into) => {
      const owned = allItems.filter((i) => row[i]! > 0);
      const lacking = allItems.filter((i) => row[i] === 0);
      if (owned.length < 2) return;
      const scores = weights.map((towards) => scoreOf(towards, row));
      const shareRecovered = (outranks: (other: number, hidden: number) => boolean): number => {
        let recovered = 0;
        for (const hidden of owned) {
          const rank = lacking.filter((other) => outranks(other, hidden)).length;
          if (rank < recommendationCount(size)) recovered++;
        }
        return Math.round((recovered * oneSubject) / owned.length);
      };
      into[0] = oneSubject;
      // A hidden item adds nothing to the other items' scores.
      into[1] = shareRecovered((other, hidden) => scores[other]! - weights[other]![hidden]! >= scores[hidden]!);
      into[2] = shareRecovered((other, hidden) => popularity[other]! >= popularity[hidden]!);
    };
  },
});

const recallOf = ({ sums, deviation }: NoisedSums, { rounds }: ModelState): ModelQuality => {
  const [noisedSubjects, byModel, byPopularity] = sums;
  const subjects = atLeast(noisedSubjects!, 1n);
  const inThousandths = (recovered: bigint): number => clampToNumber((recovered * 1000n) / subjects, 0, 1000);
  const value = inThousandths(byModel!);
  // Both parts of the ratio have noise, which gives deviation * sqrt(1 + recall^2) / subjects.
  const noiseOfSums = deviation * integerSqrt(BigInt(1000 * 1000 + value * value));
  const noiseRoundedUp = (noiseOfSums + subjects - 1n) / subjects;
  return {
    metric: 'recall',
    value,
    noise: clampToNumber(noiseRoundedUp, 0, 1000),
    baseline: inThousandths(byPopularity!),
    after: rounds,
  };
};

/** The factor sqrt(2) of a triangle (matrix.ts), rounded down to keep the bound. */
const OFF_DIAGONAL = ROOT_TWO - 1;

/** Sums the triangle of x x' / |x|^2, where x is 1 for each item that the subject has. */
const cooccurrenceSegment = ({ features }: PlanTraining): VectorSegment => ({
  length: triangleSize(features.length),
  bound: ONE,
  writer: () => {
    const size = features.length;
    const allItems = range(size);
    return (row, into) => {
      const owned = allItems.filter((i) => row[i]! > 0);
      for (const i of owned)
        for (const j of owned)
          into[triangleIndex(size, i, j)] = Math.floor((i === j ? ONE : OFF_DIAGONAL) / owned.length);
    };
  },
});

/** The ridge is half the diagonal's mean, plus this many times deviation * sqrt(size). */
const RIDGE_DEVIATIONS = 8n;

const trainedParameters = (size: number, { sums, deviation }: NoisedSums): number[] => {
  const matrix = fromUpperTriangle(sums, size);
  const diagonal = matrix.map((row, i) => row[i]!);
  const trace = atLeast(total(diagonal), BIG_ONE);
  const ridge = trace / BigInt(2 * size) + integerSqrt((RIDGE_DEVIATIONS * deviation) ** 2n * BigInt(size));
  const inverseTriangle = ridgeInverse(matrix, ridge).flatMap((row, i) => row.slice(i));
  // The weights are ratios of these entries, so the factor `ridge` only preserves their digits.
  const scaledInverse = inverseTriangle.map((value) => (value * ridge) >> (INVERSE_BITS - PARAMETER_BITS));
  const popularity = diagonal.map((value) => (value << PARAMETER_BITS) / trace);
  return [...scaledInverse, ...popularity].map((value) => clampToNumber(value, -MAX_INT32, MAX_INT32));
};

const SUBJECT_UNIT = ONE / 2;
/** Only the last of the three sums counts. Saved results have this layout, and `verify` recomputes their steps. */
const COUNT_SEGMENT: VectorSegment = {
  length: 3,
  bound: SUBJECT_UNIT,
  writer: () => (_, into) => {
    into[2] = SUBJECT_UNIT;
  },
};

export const MAX_ITEM_ROUNDS = 2;

export const items: Estimator = {
  shares: (rounds) => [19, 1].slice(0, rounds),
  segments: (training, round) =>
    round === 0 ? [cooccurrenceSegment(training), COUNT_SEGMENT] : [recallSegment(training)],
  accepts: ({ features }, _, parameters) => parameters.length === triangleSize(features.length) + features.length,
  step: ({ features }, before, [sums, counts]) => {
    if (before) return { ...before, rounds: before.rounds + 1, quality: recallOf(sums!, before) };
    const subjects = { all: Math.max(Math.round(Number(counts!.sums[2]) / SUBJECT_UNIT), 0) };
    return { rounds: 1, subjects, parameters: trainedParameters(features.length, sums!), memory: [], findings: [] };
  },
};

export const itemScoring: ScoringKind = {
  scorer: (_, parameters) => (row) => scoreOf(parameters, row),
  problem: (features, parameters) => {
    if (parameters.length !== features)
      return `${features} items need ${features} parameters, not ${parameters.length}`;
    const place = parameters.findIndex((value) => Math.abs(value) > MAX_WEIGHT);
    return place < 0 ? undefined : `parameters[${place}] is ${parameters[place]}, beyond the bound ${MAX_WEIGHT}`;
  },
};

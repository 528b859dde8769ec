/**
 * Item-to-item recommendation in one round. Slices sum x x' / |x|^2 over each subject's items, and
 * the model is the closed form of Steck, "Embarrassingly Shallow Autoencoders for Sparse Data"
 * (2019). The parameters are the upper triangle of the inverse, then each item's popularity. A task
 * scores one item, so its model holds only the weights towards that item.
 */
import { integerSqrt } from '../../privacy/gaussian.ts';
import { atLeast, BIG_ONE, ONE, range, ROOT_TWO, total, clampToNumber } from './fixed-point.ts';
import type { Learner, QualityMeasurement } from './learner.ts';
import { INVERSE_BITS, triangleSize, triangleIndex, ridgeInverse, fromUpperTriangle } from './matrix.ts';
import type { FeatureRow } from './plan.ts';

const MAX_WEIGHT = 16 * ONE;
const MAX_INT32 = 2 ** 31 - 1;

/** weights[j][i] is how strongly having item i predicts item j, in 4096ths. */
export const itemWeights = (size: number, parameters: readonly number[]): number[][] =>
  range(size).map((j) => {
    const diagonal = atLeast(BigInt(parameters[triangleIndex(size, j, j)]!), 1n);
    return range(size).map((i) =>
      i === j
        ? 0
        : clampToNumber(
            (-BigInt(parameters[triangleIndex(size, i, j)]!) * BIG_ONE) / diagonal,
            -MAX_WEIGHT,
            MAX_WEIGHT,
          ),
    );
  });
/** Returns the number of recommendations among which recall is measured. */
export const recommendationCount = (size: number): number => Math.ceil(size / 10);

const scoreOf = (weights: readonly number[], row: FeatureRow): number =>
  weights.reduce((sum, weight, i) => sum + (row[i]! > 0 ? weight : 0), 0);

/**
 * Hides each of a subject's items in turn. The three sums are the subjects, the share that the
 * model recovers, and the share that ranking by popularity recovers.
 */
const recall: QualityMeasurement = {
  part: ({ features: { length: size } }, bound) => ({
    length: 3,
    bound,
    writer: (parameters) => {
      const allItems = range(size);
      const weights = itemWeights(size, parameters);
      const popular = parameters.slice(triangleSize(size));
      // 4/7 is just below 1/sqrt(3), so three entries of this size keep the bound.
      const unit = Math.floor((bound * 4) / 7);
      return (row, into) => {
        const has = allItems.filter((i) => row[i]! > 0);
        const lacks = allItems.filter((i) => row[i] === 0);
        if (has.length < 2) return;
        const scores = weights.map((towards) => scoreOf(towards, row));
        const shareRecovered = (beats: (other: number, hidden: number) => boolean): number => {
          const hits = has.filter(
            (hidden) => lacks.filter((other) => beats(other, hidden)).length < recommendationCount(size),
          );
          return Math.round((hits.length * unit) / has.length);
        };
        into[0] = unit;
        into[1] = shareRecovered((other, hidden) => scores[other]! - weights[other]![hidden]! >= scores[hidden]!);
        into[2] = shareRecovered((other, hidden) => popular[other]! >= popular[hidden]!);
      };
    },
  }),
  quality: ({ sums: [subjects, recovered, popular], deviation }, _, { rounds }) => {
    const people = atLeast(subjects!, 1n);
    const value = clampToNumber((recovered! * 1000n) / people, 0, 1000);
    const noise = clampToNumber(
      (deviation * integerSqrt(BigInt(1_000_000 + value * value)) + people - 1n) / people,
      0,
      1000,
    );
    return {
      metric: 'recall',
      value,
      noise,
      baseline: clampToNumber((popular! * 1000n) / people, 0, 1000),
      after: rounds,
    };
  },
};

export const items: Learner = {
  rounds: { least: 1, usual: 2, most: 2 },
  part: ({ features: { length: size } }) => ({
    length: triangleSize(size),
    bound: ONE,
    writer: () => {
      const allItems = range(size);
      return (row, into) => {
        const has = allItems.filter((i) => row[i]! > 0);
        for (const i of has)
          for (const j of has)
            into[triangleIndex(size, i, j)] = Math.floor((i === j ? ONE : ROOT_TWO - 1) / has.length);
      };
    },
  }),
  start: ({ features: { length: size } }, { sums, deviation }) => {
    const matrix = fromUpperTriangle(sums, size);
    const diagonal = matrix.map((row, i) => row[i]!);
    const trace = atLeast(total(diagonal), BIG_ONE);
    const ridge = trace / BigInt(2 * size) + integerSqrt(64n * deviation * deviation * BigInt(size));
    const inverse = ridgeInverse(matrix, ridge).flatMap((row, i) =>
      row.slice(i).map((value) => (value * ridge) >> (INVERSE_BITS - 24n)),
    );
    const popularity = diagonal.map((value) => (value << 24n) / trace);
    return {
      parameters: [...inverse, ...popularity].map((value) => clampToNumber(value, -MAX_INT32, MAX_INT32)),
      memory: [],
      findings: [],
    };
  },
  accepts: ({ features: { length: size } }, _, parameters) => parameters.length === triangleSize(size) + size,
  measure: recall,
  scorer: (_, parameters) => (row) => scoreOf(parameters, row),
  problem: (features, parameters) => {
    if (parameters.length !== features)
      return `${features} items need ${features} parameters, not ${parameters.length}`;
    const place = parameters.findIndex((value) => Math.abs(value) > MAX_WEIGHT);
    return place < 0 ? undefined : `parameters[${place}] is ${parameters[place]}, beyond the bound ${MAX_WEIGHT}`;
  },
};

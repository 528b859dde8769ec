/**
 * Training as rounds of clipped sums (rules I2, B7, X3). A slice computes `roundSums` and adds
 * noise. The aggregator applies `trainingStep` to the total, which costs no budget. Rounds count
 * from 0, and each kind's `Estimator` says which segments their vectors have.
 */
import { gaussianVariance, integerSqrt } from '../../privacy/gaussian.ts';
import type { Estimator } from '../fits/estimator.ts';
import { predictor } from '../fits/predictor/rounds.ts';
import { survival } from '../fits/survival.ts';
import { PersonGuard, type OnFailure } from '../person-guard.ts';
import { weightedFit } from '../fits/weighted/rounds.ts';
import { varianceOfSum, type NoisedSum } from '../shared-noise.ts';
import { ONE, ceilSqrt, total, clampToNumber } from './fixed-point.ts';
import { items } from './items.ts';
import { removedShares } from './legacy/shares.ts';
import type { PlanTraining, FeatureRow } from './plan.ts';
import type { NoisedSums, VectorSegment } from './segments.ts';
import type { ModelState } from './state.ts';

const ESTIMATORS: Partial<Record<PlanTraining['kind'], Estimator>> = { predictor, survival, items };
const findEstimator = ({ kind, weighted }: PlanTraining): Estimator | undefined =>
  weighted ? weightedFit : ESTIMATORS[kind];

/** False for the removed kinds, which only stored plans have. */
export const isTrainable = (training: PlanTraining): boolean => findEstimator(training) !== undefined;

/** Throws RangeError unless `isTrainable`. */
const estimatorOf = (training: PlanTraining): Estimator => {
  const estimator = findEstimator(training);
  if (!estimator) throw new RangeError(`this release has no rounds for this training of kind ${training.kind}`);
  return estimator;
};

const segmentsOf = (training: PlanTraining, round: number): readonly VectorSegment[] =>
  estimatorOf(training).segments(training, round);

/** Returns the length of a round's vector and its L2 sensitivity to one subject. */
export const roundOf = (training: PlanTraining, round: number): { length: number; bound: number } => {
  const segments = segmentsOf(training, round);
  return {
    length: segments.reduce((sum, { length }) => sum + length, 0),
    bound: ceilSqrt(segments.reduce((sum, { bound }) => sum + bound * bound, 0)),
  };
};

/** Returns a round's share of the task's budget, rounded down. */
export const roundRho = (training: PlanTraining, round: number, microRho: bigint): bigint => {
  const shares = (findEstimator(training)?.shares(training.rounds) ?? removedShares(training)).map(BigInt);
  return (microRho * shares[round]!) / total(shares);
};

/**
 * Clips the vector to the bound, and adds it to the sums. Scaling by bound / ceil(norm) and
 * truncating towards zero never exceeds the bound.
 */
const addClipped = (sums: Float64Array, vector: Float64Array, bound: number): void => {
  let square = 0;
  for (let i = 0; i < vector.length; i++) square += vector[i]! * vector[i]!;
  const norm = Math.max(bound, Math.ceil(Math.sqrt(square)));
  for (let i = 0; i < vector.length; i++) sums[i]! += Math.trunc((vector[i]! * bound) / norm);
};

/** Whether the round may start from these parameters. A slice asks before it reads a record. */
export const acceptsModel = (training: PlanTraining, round: number, parameters: readonly number[]): boolean => {
  if (round === 0) return parameters.length === 0;
  return round < training.rounds && estimatorOf(training).accepts(training, round, parameters);
};

const throwFailure: OnFailure = (failure) => {
  throw new RangeError(`a person would add zeros to the round: ${failure}`);
};

/**
 * Accumulates one Vault's exact sums. Each row has the values of `columnsOf`, within their bounds.
 * `parameters` come from the previous step. A row that fails in one segment adds to none. Without
 * `onFailure` it also throws, so that no simulation takes a bug for bias.
 */
export const roundSums = (
  training: PlanTraining,
  round: number,
  parameters: readonly number[],
  onFailure = throwFailure,
): { add: (row: FeatureRow) => void; total: () => bigint[] } => {
  const guard = new PersonGuard();
  const personVector = { values: guard.scratch(roundOf(training, round).length) };
  let end = 0;
  const segments = segmentsOf(training, round).map(({ length, bound, writer }) => {
    end += length;
    const vector = personVector.values.subarray(end - length, end);
    return { bound, write: writer(parameters, guard.scratch), vector, sums: new Float64Array(length) };
  });
  const vectorOf = (row: FeatureRow): typeof personVector => {
    for (const { write, vector } of segments) write(row, vector);
    return personVector;
  };
  return {
    add: (row) => {
      const outcome = guard.vectorOrZeros(vectorOf, row);
      if ('failure' in outcome) return onFailure(outcome.failure);
      for (const { bound, vector, sums } of segments) addClipped(sums, vector, bound);
    },
    total: () => segments.flatMap(({ sums }) => Array.from(sums, (sum) => BigInt(sum))),
  };
};

/** The total of a round, in which one slice's whole noise costs `microRho`. */
export interface RoundAggregate extends NoisedSum {
  readonly sums: readonly bigint[];
  readonly microRho: bigint;
}
/** This exceeds any honest total, and is still a safe integer. */
const MAX_SUM = 2 ** 50;
/** A fit's unit is 4096 times finer. */
const MAX_FINE_SUM = MAX_SUM * ONE;

/** Cuts a round's total into its segments. Throws RangeError if the number of sums is wrong. */
const segmentTotals = (training: PlanTraining, round: number, aggregate: RoundAggregate): NoisedSums[] => {
  const { length, bound } = roundOf(training, round);
  if (aggregate.sums.length !== length)
    throw new RangeError(`round ${round} has ${length} sums, not ${aggregate.sums.length}`);
  const variance = varianceOfSum(gaussianVariance(BigInt(bound), aggregate.microRho), aggregate);
  const deviation = integerSqrt(variance.numerator / variance.denominator);
  const maxSum = training.kind === 'items' ? MAX_SUM : MAX_FINE_SUM;
  const unread = aggregate.sums.map((sum) => BigInt(clampToNumber(sum, -maxSum, maxSum)));
  return segmentsOf(training, round).map((segment) => ({ sums: unread.splice(0, segment.length), deviation }));
};

/**
 * Returns the model after one more round. `before` is undefined in round 0. Throws RangeError if
 * the number of sums is wrong.
 */
export const trainingStep = (
  training: PlanTraining,
  before: ModelState | undefined,
  aggregate: RoundAggregate,
): ModelState => estimatorOf(training).step(training, before, segmentTotals(training, before?.rounds ?? 0, aggregate));

/**
 * Training as rounds of clipped sums (rules I2, B7, X3). A slice computes `roundSums` and adds
 * noise. The aggregator applies `trainingStep` to the total, which costs no budget. Rounds count
 * from 0, and a round's vector has up to three segments, in this order:
 *
 *   learning    the model's own sums         in every round but the last of several
 *   counting    subjects by label            in round 0
 *   measuring   the quality of the model     in the last of several rounds,
 *                                            and from round 1 on if the task names a target
 *
 * A regression with standard errors and a survival curve have the rounds of their `Estimator`.
 */
import { gaussianVariance, integerSqrt } from '../../privacy/gaussian.ts';
import { cox } from '../fits/legacy/cox.ts';
import type { Estimator } from '../fits/estimator.ts';
import { regression } from '../fits/legacy/regression.ts';
import { survival } from '../fits/survival.ts';
import { PersonGuard, type OnFailure } from '../person-guard.ts';
import { weightedFit } from '../fits/weighted/rounds.ts';
import { varianceOfSum, type NoisedSum } from '../shared-noise.ts';
import { ONE, range, ceilSqrt, total, clampToNumber } from './fixed-point.ts';
import { labelOf, type NoisedSums, type VectorSegment } from './learner.ts';
import { learners } from './learners.ts';
import { hasLearner, type LearnerTraining, type PlanTraining, type FeatureRow } from './plan.ts';
import type { ModelFinding, ModelState } from './state.ts';

/** Counts the subjects whose label is no, yes and missing. */
const counting = (training: PlanTraining, bound: number): VectorSegment => ({
  length: 3,
  bound,
  writer: () => (row, into) => {
    into[labelOf(training, row) ?? 2] = bound;
  },
});
const onlyMeasures = ({ rounds }: PlanTraining, round: number): boolean => round > 0 && round === rounds - 1;

const estimatorOf = ({ kind, weighted }: PlanTraining): Estimator => {
  if (weighted) return weightedFit;
  if (kind === 'cox') return cox;
  return kind === 'survival' ? survival : regression;
};

const segmentsOf = (training: PlanTraining, round: number): readonly VectorSegment[] => {
  if (!hasLearner(training)) return estimatorOf(training).segments(training, round);
  const { part, measure } = learners[training.kind];
  if (onlyMeasures(training, round)) return [measure.part(training, ONE)];
  const learning = part(training, round);
  if (round === 0) return [learning, counting(training, learning.bound >> 1)];
  return training.targetAuc === undefined ? [learning] : [learning, measure.part(training, learning.bound)];
};

/** Returns the length of a round's vector and its L2 sensitivity to one subject. */
export const roundOf = (training: PlanTraining, round: number): { length: number; bound: number } => {
  const parts = segmentsOf(training, round);
  return {
    length: parts.reduce((sum, { length }) => sum + length, 0),
    bound: ceilSqrt(parts.reduce((sum, { bound }) => sum + bound * bound, 0)),
  };
};

/** The budget shares of the first round, of all middle rounds together, and of the last round. */
const SHARES = { logistic: [11n, 4n, 5n], items: [19n, 0n, 1n], trees: [4n, 12n, 4n] } as const;
const sharesOf = (training: PlanTraining): readonly bigint[] => {
  if (!hasLearner(training)) return estimatorOf(training).shares(training.rounds).map(BigInt);
  const [first, between, last] = SHARES[training.kind];
  const middleRounds = BigInt(Math.max(training.rounds - 2, 1));
  return range(training.rounds).map((r) => {
    if (r === 0) return first * middleRounds;
    return onlyMeasures(training, r) ? last * middleRounds : between;
  });
};
/** Returns a round's share of the task's budget, rounded down. */
export const roundRho = (training: PlanTraining, round: number, microRho: bigint): bigint => {
  const shares = sharesOf(training);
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
  const { accepts } = hasLearner(training) ? learners[training.kind] : estimatorOf(training);
  return round < training.rounds && accepts(training, round, parameters);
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
  const parts = segmentsOf(training, round).map(({ length, bound, writer }) => {
    end += length;
    const vector = personVector.values.subarray(end - length, end);
    return { bound, write: writer(parameters, guard.scratch), vector, sums: new Float64Array(length) };
  });
  const vectorOf = (row: FeatureRow): typeof personVector => {
    for (const { write, vector } of parts) write(row, vector);
    return personVector;
  };
  return {
    add: (row) => {
      const outcome = guard.vectorOrZeros(vectorOf, row);
      if ('failure' in outcome) return onFailure(outcome.failure);
      for (const { bound, vector, sums } of parts) addClipped(sums, vector, bound);
    },
    total: () => parts.flatMap(({ sums }) => Array.from(sums, (sum) => BigInt(sum))),
  };
};

/** The total of a round, in which one slice's whole noise costs `microRho`. */
export interface RoundAggregate extends NoisedSum {
  readonly sums: readonly bigint[];
  readonly microRho: bigint;
}
/** This exceeds any honest total, and is still a safe integer. */
const MAX_SUM = 2 ** 50;
/** An estimator's unit is 4096 times finer. */
const MAX_FINE_SUM = MAX_SUM * ONE;

const stateAfterFirstRound = (
  training: LearnerTraining,
  learning: NoisedSums,
  counted: NoisedSums,
  bound: number,
): ModelState => {
  const count = (sum: bigint): number => Math.max(Math.round(Number(sum) / bound), 0);
  const [no = 0, yes = 0, missing = 0] = counted.sums.map(count);
  const subjects = training.label ? { all: no + yes + (training.known ? missing : 0), no, yes } : { all: missing };
  const state = { rounds: 1, subjects, ...learners[training.kind].start(training, learning, subjects) };
  if (!training.label) return state;
  const ofLabels: ModelFinding[] = 2 * (no + yes) < subjects.all ? [{ code: 'LabelsMissing' }] : [];
  if (Math.min(no, yes) > count(2n * counted.deviation))
    return { ...state, findings: [...ofLabels, ...state.findings] };
  return { ...state, findings: [...ofLabels, { code: 'LabelConstant' }], stop: 'labels' };
};

const withMeasuredQuality = (
  training: LearnerTraining,
  state: ModelState,
  noised: NoisedSums,
  bound: number,
): ModelState => {
  const quality = learners[training.kind].measure.quality(noised, bound, state);
  const lowerEstimate = quality.value - quality.noise;
  // An AUC of 0.98 or more suggests that a feature gives the label away.
  const leaks =
    quality.metric === 'auc' && lowerEstimate >= 980 && !state.findings.some(({ code }) => code === 'LabelLeaks');
  return {
    ...state,
    quality,
    findings: leaks ? [...state.findings, { code: 'LabelLeaks' }] : state.findings,
    ...(training.targetAuc !== undefined && lowerEstimate >= training.targetAuc && { stop: 'metric' }),
  };
};

/**
 * Returns the model after one more round. `before` is undefined in round 0. Throws RangeError if
 * the number of sums is wrong.
 */
export const trainingStep = (
  training: PlanTraining,
  before: ModelState | undefined,
  aggregate: RoundAggregate,
): ModelState => {
  const round = before?.rounds ?? 0;
  const { length, bound } = roundOf(training, round);
  if (aggregate.sums.length !== length)
    throw new RangeError(`round ${round} has ${length} sums, not ${aggregate.sums.length}`);
  const { numerator, denominator } = varianceOfSum(gaussianVariance(BigInt(bound), aggregate.microRho), aggregate);
  const deviation = integerSqrt(numerator / denominator);
  if (!hasLearner(training)) {
    const unreadSums = aggregate.sums.map((sum) => BigInt(clampToNumber(sum, -MAX_FINE_SUM, MAX_FINE_SUM)));
    const totals = segmentsOf(training, round).map((segment) => ({
      sums: unreadSums.splice(0, segment.length),
      deviation,
    }));
    return estimatorOf(training).step(training, before, totals);
  }
  const sums = aggregate.sums.map((sum) => BigInt(clampToNumber(sum, -MAX_SUM, MAX_SUM)));
  const [first, second] = segmentsOf(training, round);
  const head = { sums: sums.slice(0, first!.length), deviation };
  const tail = { sums: sums.slice(first!.length), deviation };
  if (!before) return stateAfterFirstRound(training, head, tail, second!.bound);
  const rounds = round + 1;
  if (onlyMeasures(training, round)) return { ...withMeasuredQuality(training, before, head, first!.bound), rounds };
  const state = second ? withMeasuredQuality(training, before, tail, second.bound) : before;
  // A model that has reached its target is not updated, so its measured quality stays true.
  const improved = state.stop ? undefined : learners[training.kind].improve?.(training, head, before);
  return { ...state, rounds, parameters: improved ?? state.parameters };
};

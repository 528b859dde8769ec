/**
 * Linear, logistic, Poisson and Cox regression whose noise goes by the usual person, and not by the
 * ends of the ranges. docs/design/models.md has the reasons.
 *
 *   first round    counts and centres (scales.ts)
 *   second round   spreads, and a Cox model's life table or a label's sizes (sparse-label.ts)
 *   later rounds   weighted gradient and Hessian (people.ts), for a step and a basis (step.ts)
 *   last round     the same, and the sums for standard errors and warnings
 *
 * The last step is left to the reader of the result, so the final state has the model at which the
 * last round measured, and that round's sums. round-layout.ts lists the sums of each round.
 */
import { ONE, range } from '../../models/fixed-point.ts';
import type { NoisedSums, VectorSegment } from '../../models/segments.ts';
import type { PlanTraining } from '../../models/plan.ts';
import type { ModelState } from '../../models/state.ts';
import { baselineOf } from '../baseline.ts';
import { boundOfShare, clamp, fromMemory, toMemory, type Estimator, type Measured } from '../estimator.ts';
import { lifeTablesOf } from '../survival.ts';
import { identityBasis } from './basis.ts';
import { hessianSignalToNoise, withBounds, type FitSize } from './bounds.ts';
import { coefficientCount, hasNumericLabel, termCount, timeSteps } from './design.ts';
import { firstLimits, nextResidualLimit } from './limits.ts';
import { baseLogOdds, decodeModel, encodeModel, isModel, type WeightedModel } from './model.ts';
import {
  AUC_SHARE,
  hasAuc,
  isLastRound,
  lastRoundNoise,
  realSegmentsOf,
  rememberedAfter,
  roundShares,
  type SumName,
} from './round-layout.ts';
import { firstScales, secondScales } from './scales.ts';
import { nonzeroLabelsOf, withSparseLabel } from './sparse-label.ts';
import { dampedNewtonStep } from './step.ts';
import { aucMeasurement } from './sums.ts';

export type WeightedSums = Readonly<Partial<Record<SumName, Measured>>>;

/** Reads the sums that a state remembers. */
export const weightedSums = (training: PlanTraining, { rounds, memory }: ModelState): WeightedSums => {
  const lists = fromMemory(memory);
  return Object.fromEntries(rememberedAfter(training, rounds - 1).map((name, i) => [name, lists[i]]));
};

/** Keeps a noised count a safe integer. */
const MAX_COUNT = 1e15;
const labelCounts = ({ values }: Measured): { no: number; yes: number } => ({
  no: clamp(values[0]!, 0, MAX_COUNT),
  yes: clamp(values[1]!, 0, MAX_COUNT),
});

/**
 * Reads the number of people from the first round's counts, and predicts the last round's noise.
 */
export const fitSizeOf = (counts: Measured): FitSize => ({
  people: clamp(counts.values[0]! + counts.values[1]!, 1, MAX_COUNT),
  noise: lastRoundNoise(counts.noise),
});

/** Like `fitSizeOf`, but also describes the nonzero labels if the label is mostly zero. */
export const sizeWithLabels = (training: PlanTraining, { counts, magnitudes }: WeightedSums): FitSize => {
  const size = fitSizeOf(counts!);
  return { ...size, nonzero: magnitudes && nonzeroLabelsOf(training, size.people, magnitudes) };
};

/** The model after the first round. Only its centres, scales and intercept are measured. */
const centredModel = (training: PlanTraining, { counts, centres }: WeightedSums): WeightedModel => {
  const columnScales = firstScales(training, fitSizeOf(counts!).people, labelCounts(counts!).yes, centres!);
  // `baseLogOdds` is in fixed point, where `ONE` stands for 1.
  const intercept = training.kind === 'logit' ? baseLogOdds(columnScales) / ONE : 0;
  return {
    ...columnScales,
    coefficients: range(coefficientCount(training)).fill(0).with(0, intercept),
    basis: identityBasis(termCount(training)),
    rates: range(timeSteps(training)).fill(1),
    ranks: range(timeSteps(training)).fill(0),
    gradientBound: 1,
    hessianBound: 1,
    residualSize: 1,
    residualLimit: 1,
    exposureLimit: 1,
  };
};

/** The model after the second round, with its final scales and its first limits. */
const standardizedModel = (
  training: PlanTraining,
  model: WeightedModel,
  { counts, spreads, table }: WeightedSums,
  size: FitSize,
): WeightedModel => {
  const measured = secondScales(training, model, size.people, spreads!);
  const columnScales = size.nonzero ? withSparseLabel(training, measured, size.people, size.nonzero) : measured;
  const events = Math.max(labelCounts(counts!).yes, 1);
  const baseline = table && baselineOf(lifeTablesOf(table, 1).groups[0]!, table.noise, events);
  return { ...model, ...columnScales, ...firstLimits(training, columnScales, size), ...baseline };
};

const improvedModel = (
  training: PlanTraining,
  model: WeightedModel,
  { newton, residuals }: WeightedSums,
  size: FitSize,
): WeightedModel => {
  const stepped = dampedNewtonStep(training, model, newton!, size);
  if (!residuals) return stepped;
  return { ...stepped, ...nextResidualLimit(training, model, size, residuals) };
};

const nextModel = (training: PlanTraining, before: ModelState | undefined, sums: WeightedSums): WeightedModel => {
  if (!before) return centredModel(training, sums);
  const model = decodeModel(training, before.parameters);
  if (isLastRound(training, before.rounds)) return model;
  const size = sizeWithLabels(training, sums);
  const next =
    before.rounds === 1 ? standardizedModel(training, model, sums, size) : improvedModel(training, model, sums, size);
  const roundsLeft = training.rounds - before.rounds - 1;
  return withBounds(training, next, size, roundsLeft);
};

/** With a lower `hessianSignalToNoise`, noise would leave the intervals unbounded. */
export const LEAST_SIGNAL_TO_NOISE = 6;

/** Returns why further rounds would be wasted, or undefined. */
const reasonToStop = (
  training: PlanTraining,
  round: number,
  model: WeightedModel,
  counts: Measured,
): ModelState['stop'] => {
  const { no, yes } = labelCounts(counts);
  const rarer = training.kind === 'logit' ? Math.min(no, yes) : yes;
  // The count would round to zero if two deviations of noise were taken off.
  const mayBeNobody = rarer < 2 * counts.noise + 0.5;
  if (!hasNumericLabel(training) && mayBeNobody) return 'labels';
  if (round === 1 && hessianSignalToNoise(training, model, fitSizeOf(counts)) < LEAST_SIGNAL_TO_NOISE) return 'noise';
  return undefined;
};

const segmentsOf = (training: PlanTraining, round: number): VectorSegment[] => {
  const segments = realSegmentsOf(training, round);
  if (!hasAuc(training, round)) return segments;
  return [...segments, aucMeasurement(training).part(training, boundOfShare(AUC_SHARE))];
};

/** The sums that this round has measured, together with those remembered from earlier rounds. */
const knownSums = (
  training: PlanTraining,
  before: ModelState | undefined,
  totals: readonly NoisedSums[],
): WeightedSums => {
  const segments = realSegmentsOf(training, before?.rounds ?? 0);
  const parameters = before?.parameters ?? [];
  const measured: Partial<Record<SumName, Measured>> = {};
  for (const [i, { name, read }] of segments.entries()) measured[name] = read(totals[i]!, parameters);
  return before ? { ...weightedSums(training, before), ...measured } : measured;
};

const nextState = (
  training: PlanTraining,
  before: ModelState | undefined,
  totals: readonly NoisedSums[],
): ModelState => {
  const round = before?.rounds ?? 0;
  const sums = knownSums(training, before, totals);
  const model = nextModel(training, before, sums);
  const stop = reasonToStop(training, round, model, sums.counts!);
  const state: ModelState = {
    rounds: round + 1,
    parameters: encodeModel(training, model),
    memory: toMemory(rememberedAfter(training, round).map((name) => sums[name]!)),
    subjects: { all: Math.round(fitSizeOf(sums.counts!).people) },
    findings: stop === 'labels' ? [{ code: 'LabelConstant' }] : [],
  };
  if (stop) state.stop = stop;
  if (hasAuc(training, round))
    state.quality = aucMeasurement(training).quality(totals.at(-1)!, boundOfShare(AUC_SHARE), before!);
  return state;
};

export const weightedFit: Estimator = {
  shares: roundShares,
  segments: segmentsOf,
  accepts: (training, _, parameters) => isModel(training, parameters),
  step: nextState,
};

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
 * last round measured, and that round's sums.
 */
import { ONE, range } from '../../models/fixed-point.ts';
import type { PlanTraining } from '../../models/plan.ts';
import type { ModelState } from '../../models/state.ts';
import { baselineOf } from '../baseline.ts';
import {
  boundOfShare,
  clamp,
  countSegment,
  fromMemory,
  toMemory,
  type Estimator,
  type Measured,
} from '../estimator.ts';
import { lifeTableSegment, lifeTablesOf } from '../survival.ts';
import { identityBasis } from './basis.ts';
import { hessianSignalToNoise, withBounds, type FitSize } from './bounds.ts';
import { coefficientCount, hasNumericLabel, termCount, timeSteps } from './design.ts';
import { firstLimits, nextResidualLimit } from './limits.ts';
import { baseLogOdds, decodeModel, encodeModel, isModel, type WeightedModel } from './model.ts';
import { riskSegment, riskSlopeSegment } from './risks.ts';
import { centreSegment, firstScales, secondScales, spreadSegment } from './scales.ts';
import { magnitudeSegment, nonzeroLabelsOf, withSparseLabel } from './sparse-label.ts';
import { dampedNewtonStep } from './step.ts';
import {
  aucMeasurement,
  lostGradientSegment,
  meatSegment,
  newtonSegment,
  removedSegment,
  residualSegment,
  tailSegment,
  traceSegment,
  type SegmentMaker,
} from './sums.ts';
import { LOST_GRADIENT, SPARSE_LABEL } from './tuning.ts';

/** In percent of the budget. Each step between gets more than the one before. */
const BUDGET = { centres: 4, spreads: 3, between: 31, last: 62 };
/** Parts of their round's budget. All shares have the evidence that tuning.ts names. */
const COUNT_SHARE = 0.35;
const AUC_SHARE = 0.03;
const LIFE_TABLE_SHARE = 0.65;
const EARLY_RESIDUAL_SHARE = 0.2;
/** The rounds between get budget in the proportions 3 : 4 : 5 and so on. */
const FIRST_STEP_WEIGHT = 3;
/** The first, the second and the last. */
const FIXED_ROUNDS = 3;

const SEGMENTS = {
  counts: countSegment,
  centres: centreSegment,
  spreads: spreadSegment,
  table: (training, share) => lifeTableSegment(training, training.features.length - 1, share),
  newton: newtonSegment,
  residuals: residualSegment,
  meat: meatSegment,
  trace: traceSegment,
  removed: removedSegment,
  tails: tailSegment,
  risks: riskSegment,
  riskSlopes: riskSlopeSegment,
  magnitudes: magnitudeSegment,
  lostGradient: lostGradientSegment,
} satisfies Record<string, SegmentMaker>;
type SumName = keyof typeof SEGMENTS;
type Share = readonly [name: SumName, share: number];
export type WeightedSums = Readonly<Partial<Record<SumName, Measured>>>;

const isLast = ({ rounds }: PlanTraining, round: number): boolean => round === rounds - 1;
const hasAuc = (training: PlanTraining, round: number): boolean => training.kind === 'logit' && isLast(training, round);

/** The variance of a yes-or-no outcome follows from its model, and any other must be measured. */
const hasDispersion = ({ kind }: PlanTraining): boolean => kind === 'ols' || kind === 'poisson';

const isRevised = ({ weighted }: PlanTraining): boolean => weighted!.revision !== undefined;
const hasMagnitudes = (training: PlanTraining): boolean => isRevised(training) && hasNumericLabel(training);

const lastShares = (training: PlanTraining): Share[] => {
  const hasRisks = training.weighted!.risksOf !== undefined;
  return [
    ['meat', hasDispersion(training) ? 0.06 : 0.01],
    ['trace', hasDispersion(training) ? 0.02 : 0],
    ['residuals', hasNumericLabel(training) ? 0.04 : 0],
    ['removed', 0.005],
    ['tails', 0.02],
    ['risks', hasRisks ? 0.06 : 0],
    ['riskSlopes', hasRisks ? 0.04 : 0],
    ['lostGradient', isRevised(training) ? LOST_GRADIENT.share : 0],
  ];
};

/**
 * The sums of a round, each with its share of the round's budget. A round's main sums come first,
 * and get the budget that the others leave.
 */
const sharesOf = (training: PlanTraining, round: number): Share[] => {
  const withMain = (main: SumName, others: readonly Share[]): Share[] => [
    [main, others.reduce((remaining, [, share]) => remaining - share, hasAuc(training, round) ? 1 - AUC_SHARE : 1)],
    ...others.filter(([, share]) => share > 0),
  ];
  if (round === 0) return withMain('centres', [['counts', COUNT_SHARE]]);
  if (round === 1)
    return withMain('spreads', [
      ['table', training.kind === 'cox' ? LIFE_TABLE_SHARE : 0],
      ['magnitudes', hasMagnitudes(training) ? SPARSE_LABEL.share : 0],
    ]);
  if (isLast(training, round)) return withMain('newton', lastShares(training));
  return withMain('newton', [['residuals', hasNumericLabel(training) ? EARLY_RESIDUAL_SHARE : 0]]);
};

const realSegmentsOf = (training: PlanTraining, round: number) =>
  sharesOf(training, round).map(([name, share]) => ({
    name,
    ...SEGMENTS[name](training, share, isLast(training, round)),
  }));

/** The sums that the state's `memory` holds after this round, in order. */
const rememberedAfter = (training: PlanTraining, round: number): SumName[] => [
  'counts',
  ...(training.kind === 'cox' && round > 0 ? (['table'] as const) : []),
  ...(hasMagnitudes(training) && round > 0 ? (['magnitudes'] as const) : []),
  ...(isLast(training, round) ? sharesOf(training, round).map(([name]) => name) : []),
];

export const weightedSums = (training: PlanTraining, { rounds, memory }: ModelState): WeightedSums => {
  const lists = fromMemory(memory);
  return Object.fromEntries(rememberedAfter(training, rounds - 1).map((name, i) => [name, lists[i]]));
};

const MAX_COUNT = 1e15;
const labelCounts = ({ values }: Measured): [no: number, yes: number] => [
  clamp(values[0]!, 0, MAX_COUNT),
  clamp(values[1]!, 0, MAX_COUNT),
];

export const fitSizeOf = (counts: Measured): FitSize => ({
  people: clamp(counts.values[0]! + counts.values[1]!, 1, MAX_COUNT),
  noise: counts.noise * Math.sqrt((BUDGET.centres * COUNT_SHARE) / BUDGET.last),
});

export const sizeWithLabels = (training: PlanTraining, { counts, magnitudes }: WeightedSums): FitSize => {
  const size = fitSizeOf(counts!);
  return { ...size, nonzero: magnitudes && nonzeroLabelsOf(training, size.people, magnitudes) };
};

/** The model after the first round. Only its centres, scales and intercept are measured. */
const centred = (training: PlanTraining, { counts, centres }: WeightedSums): WeightedModel => {
  const columnScales = firstScales(training, fitSizeOf(counts!).people, labelCounts(counts!)[1], centres!);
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
const standardized = (
  training: PlanTraining,
  model: WeightedModel,
  { counts, spreads, table }: WeightedSums,
  size: FitSize,
): WeightedModel => {
  const measured = secondScales(training, model, size.people, spreads!);
  const columnScales = size.nonzero ? withSparseLabel(training, measured, size.people, size.nonzero) : measured;
  const events = Math.max(labelCounts(counts!)[1], 1);
  const baseline = table && baselineOf(lifeTablesOf(table, 1).groups[0]!, table.noise, events);
  return { ...model, ...columnScales, ...firstLimits(training, columnScales, size), ...baseline };
};

const improved = (
  training: PlanTraining,
  model: WeightedModel,
  { newton, residuals }: WeightedSums,
  size: FitSize,
): WeightedModel => ({
  ...dampedNewtonStep(training, model, newton!, size),
  ...(residuals && nextResidualLimit(training, model, size, residuals)),
});

const nextModel = (training: PlanTraining, before: ModelState | undefined, sums: WeightedSums): WeightedModel => {
  if (!before) return centred(training, sums);
  const model = decodeModel(training, before.parameters);
  if (isLast(training, before.rounds)) return model;
  const size = sizeWithLabels(training, sums);
  const next = before.rounds === 1 ? standardized(training, model, sums, size) : improved(training, model, sums, size);
  return withBounds(training, next, size, training.rounds - before.rounds - 1);
};

/** With a lower `hessianSignalToNoise`, noise would leave the intervals unbounded. */
export const LEAST_SIGNAL_TO_NOISE = 6;

/** Returns why further rounds would be wasted, or undefined. */
const stopOf = (training: PlanTraining, round: number, model: WeightedModel, counts: Measured): ModelState['stop'] => {
  const [no, yes] = labelCounts(counts);
  const rarer = training.kind === 'logit' ? Math.min(no, yes) : yes;
  const mayBeNobody = rarer < 2 * counts.noise + 0.5;
  if (!hasNumericLabel(training) && mayBeNobody) return 'labels';
  return round === 1 && hessianSignalToNoise(training, model, fitSizeOf(counts)) < LEAST_SIGNAL_TO_NOISE
    ? 'noise'
    : undefined;
};

export const weightedFit: Estimator = {
  shares: (rounds) => {
    const between = range(rounds - FIXED_ROUNDS).map((i) => i + FIRST_STEP_WEIGHT);
    const unit = between.reduce((sum, weight) => sum + weight, 0);
    return [
      BUDGET.centres * unit,
      BUDGET.spreads * unit,
      ...between.map((weight) => BUDGET.between * weight),
      BUDGET.last * unit,
    ];
  },
  segments: (training, round) => [
    ...realSegmentsOf(training, round),
    ...(hasAuc(training, round) ? [aucMeasurement(training).part(training, boundOfShare(AUC_SHARE))] : []),
  ],
  accepts: (training, _, parameters) => isModel(training, parameters),
  step: (training, before, totals) => {
    const round = before?.rounds ?? 0;
    const measured = realSegmentsOf(training, round).map(
      ({ name, read }, i) => [name, read(totals[i]!, before?.parameters ?? [])] as const,
    );
    const sums: WeightedSums = { ...(before && weightedSums(training, before)), ...Object.fromEntries(measured) };
    const model = nextModel(training, before, sums);
    const stop = stopOf(training, round, model, sums.counts!);
    return {
      rounds: round + 1,
      parameters: encodeModel(training, model),
      memory: toMemory(rememberedAfter(training, round).map((name) => sums[name]!)),
      subjects: { all: Math.round(fitSizeOf(sums.counts!).people) },
      findings: stop === 'labels' ? [{ code: 'LabelConstant' }] : [],
      ...(stop && { stop }),
      ...(hasAuc(training, round) && {
        quality: aucMeasurement(training).quality(totals.at(-1)!, boundOfShare(AUC_SHARE), before!),
      }),
    };
  },
};

/**
 * Says which sums each round of a weighted fit measures, and how rounds and sums share the privacy
 * budget. Rounds count from 0. The shares were tuned on the data sets that tuning.ts names.
 */
import { range } from '../../models/fixed-point.ts';
import type { PlanTraining } from '../../models/plan.ts';
import { countSegment, type RealSegment } from '../estimator.ts';
import { lifeTableSegment } from '../survival.ts';
import { hasNumericLabel } from './design.ts';
import { riskSegment, riskSlopeSegment } from './risks.ts';
import { centreSegment, spreadSegment } from './scales.ts';
import { magnitudeSegment } from './sparse-label.ts';
import {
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

/** Percentages for the first round, the second, all rounds between together, and the last. */
const BUDGET = { centres: 4, spreads: 3, between: 31, last: 62 };
/** The rounds between get budget in the proportions 3 : 4 : 5 and so on. */
const FIRST_STEP_WEIGHT = 3;
/** The first, the second and the last. */
const FIXED_ROUNDS = 3;

/** Returns whole numbers in the proportions of the rounds' budgets. */
export const roundShares = (rounds: number): number[] => {
  const weights = range(rounds - FIXED_ROUNDS).map((i) => i + FIRST_STEP_WEIGHT);
  const totalWeight = weights.reduce((sum, weight) => sum + weight, 0);
  return [
    BUDGET.centres * totalWeight,
    BUDGET.spreads * totalWeight,
    ...weights.map((weight) => BUDGET.between * weight),
    BUDGET.last * totalWeight,
  ];
};

/** Parts of their round's budget. */
const COUNT_SHARE = 0.35;
export const AUC_SHARE = 0.03;
const LIFE_TABLE_SHARE = 0.65;
const EARLY_RESIDUAL_SHARE = 0.2;

/** Converts the noise of the first round's counts to the noise at the last round's budget. */
export const lastRoundNoise = (countNoise: number): number =>
  countNoise * Math.sqrt((BUDGET.centres * COUNT_SHARE) / BUDGET.last);

/**
 * Each kind of sum is a segment of a round's vector:
 * - `counts`, `centres`, `spreads`: the number of people, and each column's mean and deviation;
 * - `table`: a Cox model's events and censored people over time;
 * - `newton`: the gradient and the Hessian;
 * - `residuals`, `magnitudes`: the sizes of residuals and labels, which set the clipping limit;
 * - `meat`, `trace`: squared gradients, for the standard errors;
 * - `removed`, `tails`, `lostGradient`: signs that weights and limits have biased the fit;
 * - `risks`, `riskSlopes`: a logistic model's adjusted risk difference and ratio.
 */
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
export type SumName = keyof typeof SEGMENTS;

interface SumShare {
  readonly name: SumName;
  /** The part of the round's budget. With 0, the sums are not measured. */
  readonly share: number;
}

export const isLastRound = ({ rounds }: PlanTraining, round: number): boolean => round === rounds - 1;
export const hasAuc = (training: PlanTraining, round: number): boolean =>
  training.kind === 'logit' && isLastRound(training, round);

/** Whether the outcome's variance must be measured. In other models it follows from the mean. */
const hasDispersion = ({ kind }: PlanTraining): boolean => kind === 'ols' || kind === 'poisson';

const isRevised = ({ weighted }: PlanTraining): boolean => weighted!.revision !== undefined;
const hasMagnitudes = (training: PlanTraining): boolean => isRevised(training) && hasNumericLabel(training);

const mainSumOf = (round: number): SumName => {
  if (round === 0) return 'centres';
  return round === 1 ? 'spreads' : 'newton';
};

const sideSumsOf = (training: PlanTraining, round: number): SumShare[] => {
  if (round === 0) return [{ name: 'counts', share: COUNT_SHARE }];
  if (round === 1)
    return [
      { name: 'table', share: training.kind === 'cox' ? LIFE_TABLE_SHARE : 0 },
      { name: 'magnitudes', share: hasMagnitudes(training) ? SPARSE_LABEL.share : 0 },
    ];
  if (!isLastRound(training, round))
    return [{ name: 'residuals', share: hasNumericLabel(training) ? EARLY_RESIDUAL_SHARE : 0 }];
  const hasRisks = training.weighted!.risksOf !== undefined;
  return [
    { name: 'meat', share: hasDispersion(training) ? 0.06 : 0.01 },
    { name: 'trace', share: hasDispersion(training) ? 0.02 : 0 },
    { name: 'residuals', share: hasNumericLabel(training) ? 0.04 : 0 },
    { name: 'removed', share: 0.005 },
    { name: 'tails', share: 0.02 },
    { name: 'risks', share: hasRisks ? 0.06 : 0 },
    { name: 'riskSlopes', share: hasRisks ? 0.04 : 0 },
    { name: 'lostGradient', share: isRevised(training) ? LOST_GRADIENT.share : 0 },
  ];
};

/** A round's main sums come first, and get the budget that the others leave. */
const sumsOf = (training: PlanTraining, round: number): SumShare[] => {
  const sideSums = sideSumsOf(training, round).filter(({ share }) => share > 0);
  let remaining = hasAuc(training, round) ? 1 - AUC_SHARE : 1;
  for (const { share } of sideSums) remaining -= share;
  return [{ name: mainSumOf(round), share: remaining }, ...sideSums];
};

/** The segments of a round's vector in their order, without that of the AUC. */
export const realSegmentsOf = (training: PlanTraining, round: number): (RealSegment & { readonly name: SumName })[] =>
  sumsOf(training, round).map(({ name, share }) => ({
    name,
    ...SEGMENTS[name](training, share, isLastRound(training, round)),
  }));

/** The sums that the state's `memory` holds after this round, in order. */
export const rememberedAfter = (training: PlanTraining, round: number): SumName[] => {
  const names: SumName[] = ['counts'];
  if (training.kind === 'cox' && round > 0) names.push('table');
  if (hasMagnitudes(training) && round > 0) names.push('magnitudes');
  if (isLastRound(training, round)) names.push(...sumsOf(training, round).map(({ name }) => name));
  return names;
};

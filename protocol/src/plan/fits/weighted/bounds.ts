/**
 * Chooses the contribution bounds of a weighted fit: the norms that one person's gradient and
 * Hessian may have. Wider bounds need more noise. Narrower ones give more people a weight below 1
 * (people.ts), which moves the answer away from that of a plain fit.
 *
 * Where noise is as large as the sampling error, the bounds just fit a usual person. As people or
 * budget grow, they widen until they fit everybody within the columns' declared ranges. So the
 * weights fade first, and then the noise.
 *
 * A person's leverage is |z|^2, where z is their whitened row (basis.ts). The label is the outcome
 * to predict. A row holds it as 0..`label.most`, and `labelCentre` is its mean on a scale from 0
 * to 1. So for a yes-or-no label, `labelCentre` is the share of the people with yes.
 */
import type { PlanTraining } from '../../models/plan.ts';
import { clamp } from '../estimator.ts';
import { whiten } from './basis.ts';
import {
  coefficientCount,
  exposureCentre,
  factorsOfTerms,
  hasNumericLabel,
  labelCentre,
  labelScale,
  type ColumnScales,
} from './design.ts';
import type { WeightedModel } from './model.ts';
import { SPARE_EVENTS } from './people.ts';
import type { NonzeroLabels } from './sparse-label.ts';
import { BOUNDS, HESSIAN_SHARE, RESIDUAL_LIMIT, SPARSE_LABEL, USUAL_PERSON } from './tuning.ts';

export interface FitSize {
  readonly people: number;
  /** The noise that the last round will add to a sum of vectors of norm 1. */
  readonly noise: number;
  /** Present if the label is mostly zero. */
  readonly nonzero?: NonzeroLabels | undefined;
}

/**
 * Estimates the variance of the sum of all residuals, divided by the square of the largest residual
 * that one person can add. For example, 1,000 people whose residuals are clipped at 2.5 standard
 * deviations give 1000 / 2.5^2 = 160.
 */
const effectiveSampleSize = (training: PlanTraining, scales: ColumnScales, { people, nonzero }: FitSize): number => {
  if (nonzero) return nonzero.count / (SPARSE_LABEL.limitRatio * SPARSE_LABEL.limitRatio);
  const mean = labelCentre(scales);
  if (training.kind === 'cox') return people * mean;
  if (!hasNumericLabel(training)) return people * mean * (1 - mean);
  const squaredLimit = RESIDUAL_LIMIT.leastDeviations * RESIDUAL_LIMIT.leastDeviations;
  if (training.kind === 'ols') return people / squaredLimit;
  const squaredLimitOfRareEvents = (SPARE_EVENTS * SPARE_EVENTS) / mean / training.label!.most;
  return people / Math.max(squaredLimit, squaredLimitOfRareEvents);
};

/** The factor by which the bounds are wider than a usual person needs. */
export const boundMultiplier = (training: PlanTraining, scales: ColumnScales, size: FitSize): number => {
  const noiseVariance = size.noise * size.noise * coefficientCount(training);
  const noiseOverSampling = noiseVariance / effectiveSampleSize(training, scales, size);
  const affordable = Math.max(1, Math.sqrt(BOUNDS.noiseShare / noiseOverSampling));
  // Cox and Poisson models expect arbitrarily many events, so no bound fits everybody. They widen
  // only by the root, so that the noise shrinks while the weights approach 1.
  const multiplier = training.kind === 'cox' || training.kind === 'poisson' ? Math.sqrt(affordable) : affordable;
  // A numeric label gets the root, because the factor widens both the bounds and the residual
  // limit.
  return hasNumericLabel(training) ? Math.sqrt(multiplier) : multiplier;
};

/** A curvature is the second derivative of a person's loss: the working weight of a GLM. */
interface UsualPerson {
  /** The largest residual and curvature that keep the weight 1. */
  readonly residual: number;
  readonly curvature: number;
  readonly meanCurvature: number;
}

const usualCoxPerson = (eventShare: number): UsualPerson => ({
  residual: 1,
  curvature: Math.min(USUAL_PERSON.riskRatio * eventShare, 1),
  meanCurvature: eventShare,
});

const usualLogisticPerson = (yesShare: number): UsualPerson => {
  const risk = Math.min(yesShare, 1 - yesShare);
  const meanCurvature = risk * (1 - risk);
  const curvature = Math.min(USUAL_PERSON.riskRatio * meanCurvature, USUAL_PERSON.maxCurvature);
  return { residual: 1 - USUAL_PERSON.lowRiskRatio * risk, curvature, meanCurvature };
};

const usualLinearPerson = (model: WeightedModel): UsualPerson => {
  const mean = labelCentre(model);
  const farthestLabel = Math.max(mean, 1 - mean) / labelScale(model);
  return { residual: Math.min(model.residualLimit, farthestLabel), curvature: 1, meanCurvature: 1 };
};

/** Events count in units of the label's mean. The limit is the one that people.ts applies. */
const usualPoissonPerson = ({ label, weighted }: PlanTraining, model: WeightedModel): UsualPerson => {
  const mean = labelCentre(model);
  const meanExposure = weighted!.hasTime ? exposureCentre(model) : 1;
  const expected = (USUAL_PERSON.rateRatio * model.exposureLimit) / meanExposure;
  const limit = Math.max((model.residualLimit * (1 + expected)) / 2, SPARE_EVENTS / mean / label!.most);
  const greatestLabel = 1 / mean;
  return { residual: Math.max(expected, Math.min(limit, greatestLabel)), curvature: expected, meanCurvature: 1 };
};

const usualPerson = (training: PlanTraining, model: WeightedModel): UsualPerson => {
  if (training.kind === 'cox') return usualCoxPerson(labelCentre(model));
  if (training.kind === 'logit') return usualLogisticPerson(labelCentre(model));
  if (training.kind === 'ols') return usualLinearPerson(model);
  return usualPoissonPerson(training, model);
};

/**
 * Predicts the ratio of an eigenvalue of the last round's Hessian to its noise, supposing that the
 * Hessian got that round's whole budget.
 */
export const hessianSignalToNoise = (
  training: PlanTraining,
  model: WeightedModel,
  { people, noise }: FitSize,
): number => {
  const { curvature, meanCurvature } = usualPerson(training, model);
  return (people * meanCurvature) / (noise * curvature * coefficientCount(training));
};

/** An upper bound on |z|^2 for anybody within the ranges. */
const greatestLeverage = (training: PlanTraining, { centres, scales, basis }: WeightedModel): number => {
  const greatestTerm = (factors: readonly number[]): number =>
    factors.reduce((product, i) => (product * Math.max(centres[i]!, 1 - centres[i]!)) / scales[i]!, 1);
  const greatestRow = Float64Array.from(factorsOfTerms(training), greatestTerm);
  const absoluteBasis = Float64Array.from(basis, Math.abs);
  return whiten(absoluteBasis, greatestRow, new Float64Array(greatestRow.length));
};

/** The bounds are kept as 32-bit floats, and must not round down. */
const ROUNDING_MARGIN = 1.001;

interface Norms {
  readonly gradient: number;
  readonly hessian: number;
}

/**
 * Upper bounds on the norms of a person's gradient and Hessian. They are infinite for Poisson and
 * Cox models, because the ranges do not limit expected events.
 */
const greatestNorms = (training: PlanTraining, model: WeightedModel): Norms => {
  const leverage = ROUNDING_MARGIN * greatestLeverage(training, model);
  // A logistic residual is at most 1, and its curvature at most 1/4.
  if (training.kind === 'logit') return { gradient: Math.sqrt(leverage), hessian: leverage / 4 };
  if (training.kind === 'ols') return { gradient: model.residualLimit * Math.sqrt(leverage), hessian: leverage };
  return { gradient: Infinity, hessian: Infinity };
};

/** Whether everybody within the ranges has the weight 1. */
export const hasUnitWeights = (training: PlanTraining, model: WeightedModel): boolean => {
  const { gradient, hessian } = greatestNorms(training, model);
  const gradientPart = gradient / model.gradientBound;
  const hessianPart = hessian / model.hessianBound;
  return gradientPart * gradientPart + hessianPart * hessianPart <= ROUNDING_MARGIN;
};

/**
 * The Hessian's share of the budget. The gradient's noise stays in the answer, so the Hessian gets
 * only the share that it needs.
 */
const hessianShareOf = (coefficients: number, noiseToSignal: number, roundsLeft: number): number => {
  const { least, most, spectralNorm, leastSignalToNoise, earlyFactor } = HESSIAN_SHARE;
  const forManyTerms = spectralNorm * Math.sqrt(coefficients) * noiseToSignal;
  // Noise falls with the root of the share, so the wanted signal-to-noise ratio gives that root.
  const rootForFewTerms = (leastSignalToNoise * noiseToSignal * (coefficients + 1)) / coefficients;
  const needed = Math.max(forManyTerms, rootForFewTerms * rootForFewTerms);
  return clamp(roundsLeft > 1 ? earlyFactor * needed : needed, least, most);
};

/** The norms of a usual person times `multiplier`, but no more than anybody can reach. */
const normsToFit = (training: PlanTraining, model: WeightedModel, size: FitSize, multiplier: number): Norms => {
  const coefficients = coefficientCount(training);
  const { residual, curvature } = usualPerson(training, model);
  // After whitening, the mean of |z|^2 is the number of coefficients. A sparse label's noise
  // outweighs its sampling error, so it can't afford a margin above that.
  const usualLeverage = size.nonzero ? coefficients : coefficients + 1;
  const gradientMultiplier = size.nonzero ? Math.min(multiplier, SPARSE_LABEL.maxMultiplier) : multiplier;
  const greatest = greatestNorms(training, model);
  return {
    gradient: Math.min(gradientMultiplier * residual * Math.sqrt(usualLeverage), greatest.gradient),
    hessian: Math.min(multiplier * curvature * usualLeverage, greatest.hessian),
  };
};

/**
 * Returns the model with the bounds of gradient and Hessian for the next round. Each norm is
 * divided by the root of its budget share. A person with exactly these norms then has (gradient /
 * gradientBound)^2 + (hessian / hessianBound)^2 = 1, the most that anybody may add.
 */
export const withBounds = (
  training: PlanTraining,
  model: WeightedModel,
  size: FitSize,
  roundsLeft: number,
): WeightedModel => {
  const multiplier = Math.min(boundMultiplier(training, model, size), BOUNDS.maxMultiplier);
  const noiseToSignal = multiplier / hessianSignalToNoise(training, model, size);
  const hessianShare = hessianShareOf(coefficientCount(training), noiseToSignal, roundsLeft);
  const norms = normsToFit(training, model, size, multiplier);
  return {
    ...model,
    gradientBound: norms.gradient / Math.sqrt(1 - hessianShare),
    hessianBound: norms.hessian / Math.sqrt(hessianShare),
  };
};

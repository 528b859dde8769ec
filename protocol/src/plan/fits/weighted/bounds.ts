/**
 * Chooses the bounds of a weighted fit. Where noise is as large as the error of sampling, they just
 * fit a usual person. As people or budget grow, they widen until they fit everybody within the
 * ranges. So the weights fade first, and then the noise.
 */
import type { PlanTraining } from '../../models/plan.ts';
import { clamp } from '../estimator.ts';
import { whiten } from './basis.ts';
import { coefficientCount, factorsOfTerms, hasNumericLabel, type ColumnScales } from './design.ts';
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

/** The variance of all residuals together, over the square of one person's largest. */
const effectiveSampleSize = (
  training: PlanTraining,
  { centres }: ColumnScales,
  { people, nonzero }: FitSize,
): number => {
  if (nonzero) return nonzero.count / (SPARSE_LABEL.limitRatio * SPARSE_LABEL.limitRatio);
  const mean = centres.at(-1)!;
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
  // No bound fits everybody's expected events, so there the noise must fade along with the weights.
  const multiplier = training.kind === 'cox' || training.kind === 'poisson' ? Math.sqrt(affordable) : affordable;
  // For a numeric label it applies twice: to the weights, and to the limit of the residuals.
  return hasNumericLabel(training) ? Math.sqrt(multiplier) : multiplier;
};

/** A curvature is the second derivative of a person's loss: the working weight of a GLM. */
interface UsualPerson {
  /** The largest residual and curvature that keep the weight 1. */
  readonly residual: number;
  readonly curvature: number;
  readonly meanCurvature: number;
}

const usualPerson = ({ kind, label, weighted }: PlanTraining, model: WeightedModel): UsualPerson => {
  const { centres, scales, residualLimit, exposureLimit } = model;
  const { riskRatio, rateRatio, lowRiskRatio, maxCurvature } = USUAL_PERSON;
  const mean = centres.at(-1)!;
  if (kind === 'cox') return { residual: 1, curvature: Math.min(riskRatio * mean, 1), meanCurvature: mean };
  if (kind === 'logit') {
    const risk = Math.min(mean, 1 - mean);
    const meanCurvature = risk * (1 - risk);
    const curvature = Math.min(riskRatio * meanCurvature, maxCurvature);
    return { residual: 1 - lowRiskRatio * risk, curvature, meanCurvature };
  }
  if (kind === 'ols') {
    const farthestLabel = Math.max(mean, 1 - mean) / scales.at(-1)!;
    return { residual: Math.min(residualLimit, farthestLabel), curvature: 1, meanCurvature: 1 };
  }
  const meanExposure = weighted!.hasTime ? centres.at(-2)! : 1;
  const expected = (rateRatio * exposureLimit) / meanExposure;
  const limit = Math.max((residualLimit * (1 + expected)) / 2, SPARE_EVENTS / mean / label!.most);
  const greatestLabel = 1 / mean;
  return { residual: Math.max(expected, Math.min(limit, greatestLabel)), curvature: expected, meanCurvature: 1 };
};

/** An eigenvalue of the last Hessian over its noise, if that Hessian took the round's budget. */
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
  const farthest = Float64Array.from(factorsOfTerms(training), (factors) =>
    factors.reduce((product, i) => (product * Math.max(centres[i]!, 1 - centres[i]!)) / scales[i]!, 1),
  );
  return whiten(Float64Array.from(basis, Math.abs), farthest, new Float64Array(farthest.length));
};

/** The bounds are kept as 32-bit floats, and must not round down. */
const ROUNDING_MARGIN = 1.001;

/**
 * Upper bounds on the norms of a person's gradient and Hessian. They are infinite for Poisson and
 * Cox models, because the ranges do not limit expected events.
 */
const greatestNorms = (training: PlanTraining, model: WeightedModel) => {
  const leverage = ROUNDING_MARGIN * greatestLeverage(training, model);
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
  const rootForFewTerms = (leastSignalToNoise * noiseToSignal * (coefficients + 1)) / coefficients;
  const needed = Math.max(forManyTerms, rootForFewTerms * rootForFewTerms);
  return clamp(roundsLeft > 1 ? earlyFactor * needed : needed, least, most);
};

/** Returns the model with the bounds of gradient and Hessian for the next round. */
export const withBounds = (
  training: PlanTraining,
  model: WeightedModel,
  size: FitSize,
  roundsLeft: number,
): WeightedModel => {
  const coefficients = coefficientCount(training);
  const { residual, curvature } = usualPerson(training, model);
  const multiplier = Math.min(boundMultiplier(training, model, size), BOUNDS.maxMultiplier);
  const noiseToSignal = multiplier / hessianSignalToNoise(training, model, size);
  const hessianShare = hessianShareOf(coefficients, noiseToSignal, roundsLeft);
  // After whitening, the mean of |z|^2 is the number of coefficients. A sparse label's noise
  // outweighs its sampling error, so it can't afford a margin above that.
  const usualLeverage = size.nonzero ? coefficients : coefficients + 1;
  const greatest = greatestNorms(training, model);
  const gradientMultiplier = size.nonzero ? Math.min(multiplier, SPARSE_LABEL.maxMultiplier) : multiplier;
  const gradientNorm = Math.min(gradientMultiplier * residual * Math.sqrt(usualLeverage), greatest.gradient);
  const hessianNorm = Math.min(multiplier * curvature * usualLeverage, greatest.hessian);
  return {
    ...model,
    gradientBound: gradientNorm / Math.sqrt(1 - hessianShare),
    hessianBound: hessianNorm / Math.sqrt(hessianShare),
  };
};

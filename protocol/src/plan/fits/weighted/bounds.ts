/**
 * Chooses the bounds of a weighted fit. Where noise is as large as the error of sampling, they just
 * fit a usual person. As people or budget grow, they widen until they fit everybody within the
 * ranges. So the weights fade first, and then the noise.
 */
import type { PlanTraining } from '../../models/plan.ts';
import { clamp, type Measured } from '../estimator.ts';
import { whiten } from './basis.ts';
import { coefficientCount, factorsOfTerms, hasNumericLabel, type ColumnScales } from './design.ts';
import type { WeightedModel } from './model.ts';
import { SPARE_EVENTS } from './people.ts';
import { DEVIATION_RATIO } from './scales.ts';

export interface FitSize {
  readonly people: number;
  /** The noise that the last round will add to a sum of vectors of norm 1. */
  readonly noise: number;
}

/** A residual is clipped at no less than so many standard deviations. */
const LEAST_DEVIATIONS = 2.5;

/** The variance of all residuals together, over the square of one person's largest. */
const informationOf = (training: PlanTraining, { centres }: ColumnScales, people: number): number => {
  const mean = centres.at(-1)!;
  if (!hasNumericLabel(training)) return people * mean * (training.kind === 'cox' ? 1 : 1 - mean);
  const ofRareEvents = training.kind === 'poisson' ? (SPARE_EVENTS * SPARE_EVENTS) / mean / training.label!.most : 0;
  return people / Math.max(LEAST_DEVIATIONS * LEAST_DEVIATIONS, ofRareEvents);
};

/** The bounds widen until the noise has this part of the sampling variance. */
const NOISE_SHARE = 0.4;

/** The factor by which the bounds are wider than a usual person needs. */
export const slackOf = (training: PlanTraining, scales: ColumnScales, { people, noise }: FitSize): number => {
  const ofNoise = (noise * noise * coefficientCount(training)) / informationOf(training, scales, people);
  const affordable = Math.max(1, Math.sqrt(NOISE_SHARE / ofNoise));
  // No bound fits everybody's expected events, so there the noise must fade along with the weights.
  const slack = training.kind === 'cox' || training.kind === 'poisson' ? Math.sqrt(affordable) : affordable;
  // The weights and the limit of the residuals share it.
  return hasNumericLabel(training) ? Math.sqrt(slack) : slack;
};

/** People who matter to the Hessian have about so many times the mean risk, or rate. */
const RISK_SPREAD = 2;
const RATE_SPREAD = 1.2;
/** A logistic model's curvature is at most a quarter, and few people have that. */
const HIGH_CURVATURE = 0.22;

/** The largest residual and curvature of a usual person, and the mean curvature. */
const usualPerson = ({ kind, label, weighted }: PlanTraining, model: WeightedModel) => {
  const { centres, scales, residualLimit, exposureLimit } = model;
  const mean = centres.at(-1)!;
  if (kind === 'cox') return { residual: 1, curvature: Math.min(RISK_SPREAD * mean, 1), meanCurvature: mean };
  if (kind === 'logit') {
    const risk = Math.min(mean, 1 - mean);
    const meanCurvature = risk * (1 - risk);
    return {
      residual: 1 - 0.7 * risk,
      curvature: Math.min(RISK_SPREAD * meanCurvature, HIGH_CURVATURE),
      meanCurvature,
    };
  }
  if (kind === 'ols')
    return {
      residual: Math.min(residualLimit, Math.max(mean, 1 - mean) / scales.at(-1)!),
      curvature: 1,
      meanCurvature: 1,
    };
  const curvature = (RATE_SPREAD * exposureLimit) / (weighted!.hasTime ? centres.at(-2)! : 1);
  const limit = Math.max((residualLimit * (1 + curvature)) / 2, SPARE_EVENTS / mean / label!.most);
  return { residual: Math.max(curvature, Math.min(limit, 1 / mean)), curvature, meanCurvature: 1 };
};

/** An eigenvalue of the last Hessian over its noise, if that Hessian took the round's budget. */
export const clarityOf = (training: PlanTraining, model: WeightedModel, { people, noise }: FitSize): number => {
  const { curvature, meanCurvature } = usualPerson(training, model);
  return (people * meanCurvature) / (noise * curvature * coefficientCount(training));
};

/** Nobody within the ranges has a greater |z|^2. */
const farthestSquare = (training: PlanTraining, { centres, scales, basis }: WeightedModel): number => {
  const reaches = Float64Array.from(factorsOfTerms(training), (factors) =>
    factors.reduce((product, i) => (product * Math.max(centres[i]!, 1 - centres[i]!)) / scales[i]!, 1),
  );
  return whiten(Float64Array.from(basis, Math.abs), reaches, new Float64Array(reaches.length));
};

/** The bounds are kept as 32-bit floats, and must not round down. */
const ROUNDING_MARGIN = 1.001;

/** Nobody's gradient or Hessian is greater. Expected events have no limit from the ranges. */
const greatestNorms = (training: PlanTraining, model: WeightedModel) => {
  const square = ROUNDING_MARGIN * farthestSquare(training, model);
  if (training.kind === 'logit') return { gradient: Math.sqrt(square), hessian: square / 4 };
  if (training.kind === 'ols') return { gradient: model.residualLimit * Math.sqrt(square), hessian: square };
  return { gradient: Infinity, hessian: Infinity };
};

/** Whether everybody within the ranges has the weight 1. */
export const fitsEverybody = (training: PlanTraining, model: WeightedModel): boolean => {
  const { gradient, hessian } = greatestNorms(training, model);
  const ofGradient = gradient / model.gradientBound;
  const ofHessian = hessian / model.hessianBound;
  return ofGradient * ofGradient + ofHessian * ofHessian <= ROUNDING_MARGIN;
};

/** Beyond this, rounding a person's vector to integers would show in the answer. */
const MAX_SLACK = 400;

/** The noise of a Hessian moves its eigenvalues by about the root of their number. */
const HESSIAN_NEED = 2;
/** However few the terms, an eigenvalue must be so many times its noise to survive a poor basis. */
const LEAST_SIGNAL = 16;

export const withBounds = (
  training: PlanTraining,
  model: WeightedModel,
  size: FitSize,
  roundsLeft: number,
): WeightedModel => {
  const count = coefficientCount(training);
  const { residual, curvature } = usualPerson(training, model);
  const slack = Math.min(slackOf(training, model, size), MAX_SLACK);
  // The gradient's noise stays in the answer, so the Hessian gets only the share that it needs.
  const noise = slack / clarityOf(training, model, size);
  const leastPart = (LEAST_SIGNAL * noise * (count + 1)) / count;
  const needed = Math.max(HESSIAN_NEED * Math.sqrt(count) * noise, leastPart * leastPart);
  const ofHessian = clamp(roundsLeft > 1 ? 2 * needed : needed, 0.05, 0.5);
  const square = count + 1;
  const greatest = greatestNorms(training, model);
  return {
    ...model,
    gradientBound: Math.min(slack * residual * Math.sqrt(square), greatest.gradient) / Math.sqrt(1 - ofHessian),
    hessianBound: Math.min(slack * curvature * square, greatest.hessian) / Math.sqrt(ofHessian),
  };
};

/** With this limit, no residual of a sensible model is clipped. */
const widestLimit = ({ kind }: PlanTraining, { centres, scales }: ColumnScales): number =>
  2 / (kind === 'poisson' ? centres : scales).at(-1)!;

/** The deviation that chance alone gives a residual. */
const leastDeviation = ({ kind, label }: PlanTraining, { centres }: ColumnScales): number => {
  if (kind === 'poisson') return Math.sqrt(1 / centres.at(-1)! / label!.most);
  return kind === 'ols' ? Number(label!.most === 1) : Math.sqrt(centres.at(-1)!);
};

const EXPOSURE_DEVIATIONS = 3;

export const firstLimits = (training: PlanTraining, found: ColumnScales, size: FitSize) => {
  const widest = widestLimit(training, found);
  const residualSize = leastDeviation(training, found);
  if (!hasNumericLabel(training)) return { residualSize, residualLimit: widest, exposureLimit: 1 };
  const { centres, scales } = found;
  const slack = slackOf(training, found, size);
  const deviation = training.kind === 'poisson' ? scales.at(-1)! / centres.at(-1)! : 1;
  const longest = centres.at(-2)! + slack * EXPOSURE_DEVIATIONS * scales.at(-2)!;
  return {
    residualSize,
    residualLimit: Math.min(slack * LEAST_DEVIATIONS * deviation, widest),
    exposureLimit: training.weighted!.hasTime ? Math.min(longest, 1) : 1,
  };
};

/** The limit grows while more than this share of the people is clipped on one side alone. */
const ONE_SIDED = 0.01;

/** `sizes` are those of `residualSegment`. */
export const nextResidualLimit = (training: PlanTraining, model: WeightedModel, size: FitSize, sizes: Measured) => {
  const [within = 0, above = 0, below = 0] = sizes.values.map((sum) => Math.max(sum, 0) / size.people);
  const doubt = sizes.noise / size.people;
  const slack = slackOf(training, model, size);
  const deviation = DEVIATION_RATIO * Math.max(within + above + below, doubt);
  const ofSpread = slack * LEAST_DEVIATIONS * deviation;
  const ofTail = slack * Math.sqrt(Math.sqrt(Math.max(Math.abs(above - below) - doubt, 0) / ONE_SIDED));
  const factor = clamp(Math.max(ofSpread, ofTail), 0.4, 3);
  return {
    residualSize: Math.max(model.residualLimit * deviation, leastDeviation(training, model)),
    residualLimit: Math.min(model.residualLimit * factor, widestLimit(training, model)),
  };
};

/**
 * One person's weight and residual under a model. x is their row of the design matrix (design.ts),
 * and z is that row after whitening (basis.ts).
 *
 * The weight is the largest, up to 1, with which the person's vector would keep the bound under
 * every outcome (Mallows 1975). Their real outcome has no part in it, so the weighted gradient
 * of a correct model still has a mean of zero.
 *
 * A condition on a person's values is a factor of 0 or 1, so that everybody takes the same steps.
 */
import type { FeatureRow, PlanTraining } from '../../models/plan.ts';
import { cumulativeHazard, TRENDS, trendsAt } from '../baseline.ts';
import { clamp, completeness } from '../estimator.ts';
import { exponential, logisticCurve } from '../numerics.ts';
import { STEP_PARTS } from '../spec.ts';
import { inner } from '../symmetric.ts';
import { whiten } from './basis.ts';
import { coefficientCount, exposureCentre, hasNumericLabel, labelCentre, labelScale, termReader } from './design.ts';
import type { WeightedModel } from './model.ts';
import { unguardedScratch, type Scratch } from '../../person-guard.ts';

/** Without the weight, the gradient is `residual` z and the Hessian is `curvature` z z'. */
interface Outcome {
  readonly weight: number;
  readonly residual: number;
  /** The residual of a plain fit, which neither clips nor censors early. */
  readonly plainResidual: number;
  readonly curvature: number;
  /** The fraction of the person's time that is left after the exposure limit or early censoring. */
  readonly timeKept: number;
  /** The residual before it was clipped, over its limit. */
  readonly relativeResidual: number;
  /** In a Cox model: the gradient of the trends, and the integrals of `cumulativeHazard`. */
  readonly trends?: { readonly gradient: readonly number[]; readonly integrals: Float64Array };
}

/** `predictor` is the linear predictor, and `leverage` is |z|^2. */
type OutcomeReader = (row: FeatureRow, predictor: number, leverage: number) => Outcome;

/** A kind of regression. It prepares once per round, and its reader runs for each person. */
type Family = (training: PlanTraining, model: WeightedModel, isLastRound: boolean, scratch: Scratch) => OutcomeReader;

/**
 * Returns the norm of a person's unweighted vector: the gradient and the Hessian, each divided by
 * its bound. Their own norms are |residual| |z| and curvature |z|^2. A result above 1 is too long.
 */
const normOf = (model: WeightedModel, leverage: number, residual: number, curvature: number): number => {
  const gradientPart = residual / model.gradientBound;
  const hessianPart = (curvature * leverage) / model.hessianBound;
  return Math.sqrt(gradientPart * gradientPart * leverage + hessianPart * hessianPart);
};

const logistic: Family = ({ features }, model) => {
  const labelAt = features.length;
  return (row, predictor, leverage) => {
    const risk = logisticCurve(predictor);
    const curvature = risk * (1 - risk);
    const worstResidual = Math.max(risk, 1 - risk);
    const weight = 1 / Math.max(1, normOf(model, leverage, worstResidual, curvature));
    const residual = row[labelAt]! - risk;
    return { weight, residual, plainResidual: residual, curvature, timeKept: 1, relativeResidual: 0 };
  };
};

/**
 * The factor on the curvature under Huber's loss. In the last round it is 0 for a clipped residual,
 * as the standard errors need. Earlier steps would overshoot with that, so they use the weight of
 * reweighted least squares.
 */
const huberSlope = (relativeResidual: number, isLastRound: boolean): number =>
  isLastRound ? Number(Math.abs(relativeResidual) <= 1) : 1 / Math.max(1, Math.abs(relativeResidual));

/** Residuals are in the label's scale. */
const linear: Family = ({ features, label }, model, isLastRound) => {
  const labelAt = features.length;
  const leastLabel = -labelCentre(model) / labelScale(model);
  const rangeWidth = 1 / labelScale(model);
  const greatestLabel = leastLabel + rangeWidth;
  const limit = model.residualLimit;
  return (row, predictor, leverage) => {
    const observed = leastLabel + (rangeWidth * row[labelAt]!) / label!.most;
    const error = observed - predictor;
    const worstResidual = Math.min(limit, Math.max(predictor - leastLabel, greatestLabel - predictor));
    return {
      weight: 1 / Math.max(1, normOf(model, leverage, worstResidual, 1)),
      residual: clamp(error, -limit, limit),
      plainResidual: error,
      curvature: huberSlope(error / limit, isLastRound),
      timeKept: 1,
      relativeResidual: error / limit,
    };
  };
};

/** However rare the events are, a person may have so many more than expected. */
export const SPARE_EVENTS = 2;

/**
 * Residuals are in units of the label's mean. An event may end the exposure, so the weight goes by
 * the longest exposure and not by the person's own.
 */
const poisson: Family = (training, model, isLastRound) => {
  const { features, label, weighted } = training;
  const { residualLimit, exposureLimit } = model;
  const timeAt = features.length - 1;
  const labelAt = features.length;
  const eventUnit = 1 / label!.most / labelCentre(model);
  const greatestLabel = label!.most * eventUnit;
  const usualTime = weighted!.hasTime ? exposureCentre(model) : 1;
  // The limit grows with the expected events. It is `residualLimit` at 1, the label's mean.
  const limitAt = (expected: number): number =>
    Math.max((residualLimit * (1 + expected)) / 2, SPARE_EVENTS * eventUnit);
  return (row, predictor, leverage) => {
    const time = weighted!.hasTime ? row[timeAt]! / features.at(-1)!.most : 1;
    const timeKept = exposureLimit / Math.max(time, exposureLimit);
    const rate = exponential(predictor) / usualTime;
    const maxExpected = rate * exposureLimit;
    const expected = rate * time * timeKept;
    const limit = limitAt(expected);
    const error = row[labelAt]! * eventUnit * timeKept - expected;
    const worstResidual = Math.max(maxExpected, Math.min(limitAt(maxExpected), greatestLabel));
    const relativeResidual = hasNumericLabel(training) ? error / limit : 0;
    return {
      weight: 1 / Math.max(1, normOf(model, leverage, worstResidual, maxExpected)),
      residual: Math.min(error, limit),
      plainResidual: error / timeKept,
      curvature: expected * huberSlope(Math.max(relativeResidual, 0), isLastRound),
      timeKept,
      relativeResidual: Math.max(relativeResidual, -1),
    };
  };
};

/**
 * A Cox model lowers a person's weight rather than censor them before this many expected events.
 */
const LEAST_EXPECTED = 1;

/**
 * Expected events have no upper limit, so a person is censored when theirs fill the bound. The
 * features alone decide that time. An event is taken to lie anywhere in its step, which treats ties
 * much as Efron (1977) does.
 */
const cox: Family = ({ features }, model, _isLastRound, scratch) => {
  const hazard = cumulativeHazard(model, model.coefficients.slice(-TRENDS), scratch);
  const totalHazard = hazard.until(model.rates.length, 1)[0]!;
  const timeAt = features.length - 1;
  const eventAt = features.length;
  return (row, predictor, featureLeverage) => {
    // 1. From the features alone: the weight's divisor, and the time at which the bound is full.
    const leverage = featureLeverage + TRENDS;
    const risk = exponential(predictor);
    const normPerExpected = normOf(model, leverage, 1, 1);
    const normOfEventAtStart = normOf(model, leverage, 1, 0);
    const normWithoutEvent = normPerExpected * Math.min(risk * totalHazard, LEAST_EXPECTED);
    const worstNorm = Math.max(1, normOfEventAtStart, normWithoutEvent);
    const censoringTime = hazard.timeOf(worstNorm / normPerExpected / risk);

    // 2. The follow-up, in steps. The row holds 1 + STEP_PARTS * time, or 0 for a negative time.
    const encodedTime = row[timeAt]!;
    const event = row[eventAt]!;
    const hasValidTime = Number(encodedTime > 0);
    const time = Math.max(encodedTime - 1, 0) / STEP_PARTS;
    const step = Math.max(Math.ceil(time) - 1, 0);

    // 3. Its end, with and without early censoring. An event is uniform in its step.
    const uncensoredPartOfStep = clamp(censoringTime - step, 0, 1);
    const meanEventTime = step + uncensoredPartOfStep * (1 - uncensoredPartOfStep / 2);
    const end = Math.min(censoringTime, event * meanEventTime + (1 - event) * time);
    const plainEnd = event * (step + 0.5) + (1 - event) * time;

    // 4. Observed minus expected events. `until` reuses its array, so the order of calls matters.
    const plainExpected = hazard.until(plainEnd, risk)[0]!;
    const integrals = hazard.until(end, risk);
    const expected = integrals[0]!;
    const observed = event * uncensoredPartOfStep;
    const gradient = trendsAt(model.ranks[step]!).map((trend, i) => observed * trend - integrals[1 + i]!);
    return {
      weight: hasValidTime / worstNorm,
      residual: observed - expected,
      plainResidual: hasValidTime * (event - plainExpected),
      curvature: expected,
      timeKept: censoringTime / Math.max(time, censoringTime),
      relativeResidual: 0,
      trends: { gradient, integrals },
    };
  };
};

const FAMILIES: Partial<Record<PlanTraining['kind'], Family>> = { ols: linear, logit: logistic, poisson, cox };

export interface Person {
  readonly x: Float64Array;
  /** In a Cox model, it ends with the means of the trends over the person's expected events. */
  readonly z: Float64Array;
  /** The person's gradient, already multiplied by their weight. */
  readonly gradient: Float64Array;
  readonly outcome: Outcome;
  /** It is 0 for a person with a NULL, and otherwise 1. */
  readonly complete: number;
}

/**
 * Returns a function that evaluates a row under the model. Each call overwrites the last one's
 * arrays.
 */
export const personReader = (
  training: PlanTraining,
  model: WeightedModel,
  isLastRound: boolean,
  scratch: Scratch,
): ((row: FeatureRow) => Person) => {
  const termsOf = termReader(training, model, scratch);
  const outcomeOf = FAMILIES[training.kind]!(training, model, isLastRound, scratch);
  const basis = Float64Array.from(model.basis);
  const coefficients = Float64Array.from(model.coefficients);
  const z = scratch(coefficientCount(training));
  const gradient = scratch(z.length);
  return (row) => {
    const x = termsOf(row);
    const leverage = whiten(basis, x, z);
    const outcome = outcomeOf(row, inner(x, coefficients), leverage);
    const { residual, curvature, trends } = outcome;
    const complete = completeness(training, row);
    const weight = complete * outcome.weight;
    for (let i = 0; i < x.length; i++) gradient[i] = weight * residual * z[i]!;
    if (trends) {
      for (let i = 0; i < TRENDS; i++) {
        gradient[x.length + i] = weight * trends.gradient[i]!;
        z[x.length + i] = trends.integrals[1 + i]! / (curvature || 1);
      }
    }
    return { x, z, gradient, outcome, complete };
  };
};

/** Says how the last round treats a made-up person. */
export const outcomeOfRow = (training: PlanTraining, model: WeightedModel, row: FeatureRow): Outcome =>
  personReader(training, model, true, unguardedScratch)(row).outcome;

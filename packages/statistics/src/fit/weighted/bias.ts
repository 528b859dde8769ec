/**
 * Judges for each term how far the plain fit's coefficient may lie from the weighted one. The plain
 * fit is the textbook regression. The weighted fit limits each person's influence, by weights,
 * clipped residuals and early censoring. These can fall on one small group, which a total over
 * everybody hides.
 *
 * Each shift below is a possible value of the plain coefficient minus the weighted one. A model's
 * `centres` and `scales` standardize each column after it is mapped to [0, 1]. The label comes
 * last.
 *
 * Evidence for the constants: tools/bench/bias, on seeds below 1000.
 */
import {
  hasUnitWeights,
  inner,
  outcomeOfRow,
  times,
  type PlanTraining,
  type WeightedModel,
  type WeightedSums,
} from '@scs/protocol/plan';
import type { Estimate } from '../../estimates.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import { chiSquareTail, mapped } from '../estimates.ts';
import type { LastStep } from './covariance.ts';
import type { Term } from './terms.ts';

interface LastRound {
  readonly training: PlanTraining;
  readonly model: WeightedModel;
  readonly sums: WeightedSums;
  readonly last: LastStep;
  readonly isMostlyClipped: boolean;
}

/** By how many standard errors each end of an interval must move outward. */
export interface Bias {
  readonly below: number;
  readonly above: number;
}

/**
 * A shift counts from so many standard errors on. The shifts by censoring and by separation are
 * unlikely worst cases, so they must be larger than a measured one.
 */
const NOTABLE = { measured: 0.5, censoring: 1, separation: Z95 };

/**
 * The z-score at which noise alone marks some term in about one fit of 20, for any number of terms.
 */
const noiseThreshold = (terms: number): number => Math.sqrt(2 * Math.log(6 * terms));

/**
 * Takes a Newton step along `lostGradient`, the noised difference between the plain and the
 * weighted gradient. Returns the far end of that step's interval, or 0 if the step is small or
 * noise explains it.
 */
const measuredShift = (
  { training, model, sums: { lostGradient }, last }: LastRound,
  term: Term,
  standardError: number,
): number => {
  const isPlain = training.kind === 'logit' && hasUnitWeights(training, model);
  if (!lostGradient || isPlain) return 0;
  const { values, noise } = lostGradient;
  const influence = times(last.inverseHessian, term.direction).slice(0, values.length);
  const shift = inner(influence, values);
  const noiseStdDev = noise * Math.hypot(...influence);
  const least = Math.max(noiseThreshold(values.length) * noiseStdDev, NOTABLE.measured * standardError);
  return Math.abs(shift) > least ? shift + Math.sign(shift) * Z95 * noiseStdDev : 0;
};

/** The rarer value of an indicator. Its centre is the share of the people who have a 1. */
const rareValueOf = ({ model }: LastRound, feature: number): number => (model.centres[feature]! < 0.5 ? 1 : 0);

/**
 * The residuals of a made-up person with this value of an indicator, mean values otherwise, and the
 * label 0. A residual is thus minus the prediction. `plainResidual` is neither clipped nor
 * censored.
 */
const typicalPerson = ({ training, model }: LastRound, feature: number, value: number) => {
  const { features, weighted } = training;
  const row = features.map(({ name, most }, i) => {
    if (name === features[feature]!.name) return i === feature ? value : 0;
    const isTime = weighted!.hasTime && i === features.length - 1;
    return isTime ? most : most * model.centres[i]!;
  });
  const label = 0;
  const complete = 1;
  return outcomeOfRow(training, model, [...row, label, complete]);
};

/**
 * A Cox model censors people early by a public rule. At worst, none of them has the event later.
 * Their group then has the same events over a longer time at risk, and so a lower hazard.
 */
const censoringShift = (round: LastRound, feature: number, standardError: number): number => {
  const fallOfLogHazard = (value: number): number => {
    const { residual, plainResidual } = typicalPerson(round, feature, value);
    // Without an event, a residual is minus the cumulative hazard.
    const survivors = Math.exp(residual);
    const unseenHazard = residual - plainResidual;
    return Math.log1p((survivors * unseenHazard) / (1 - survivors));
  };
  const shift = fallOfLogHazard(0) - fallOfLogHazard(1);
  return Math.abs(shift) > NOTABLE.censoring * standardError ? shift : 0;
};

/**
 * Wald's interval is too short on the side where a category runs out of one outcome (Hauck and
 * Donner 1977). If its information falls as exp(-k x), a Newton step s stands for -ln(1 - k s) / k.
 * Returns how far that lies beyond the interval, for the longest step that the noise allows.
 */
const separationShift = (round: LastRound, term: Term, feature: number, standardError: number): number => {
  const { training, last } = round;
  const rareValue = rareValueOf(round, feature);
  const risk = training.kind === 'logit' ? -typicalPerson(round, feature, rareValue).residual : 0;
  // The information is proportional to risk * (1 - risk), whose logarithm falls by 2 * risk - 1 for
  // each unit of log-odds. `rate` is the k above, and `side` is the direction of the fall.
  const decay = rareValue === 1 ? 2 * risk - 1 : 1 - 2 * risk;
  const side = Math.sign(decay);
  const rate = Math.abs(decay);
  const step = side * inner(term.direction, last.step);
  const longest = step + Z95 * last.noiseAlong(term.direction);
  const solution = rate * longest < 1 ? -Math.log1p(-rate * longest) / rate : Infinity;
  const beyond = solution - (step + Z95 * standardError);
  return beyond > NOTABLE.separation * standardError ? side * beyond : 0;
};

/** A group's mean is high above these multiples of the overall mean and of the residual limit. */
const BIG_SPENDERS = { mean: 2.5, limit: 0.4 };

/**
 * An amount's spread grows with its mean, but a linear model has one limit for all residuals. It
 * clips much of a group whose mean comes near that limit, and nothing says by how much.
 */
const clippingShift = (round: LastRound, feature: number): number => {
  const { centres, scales, residualLimit } = round.model;
  const coversRange = residualLimit * scales.at(-1)! >= 1;
  const rareValue = rareValueOf(round, feature);
  const groupMean = -typicalPerson(round, feature, rareValue).plainResidual;
  const mean = centres.at(-1)! / scales.at(-1)!;
  if (coversRange || groupMean < Math.max(BIG_SPENDERS.mean * mean, BIG_SPENDERS.limit * residualLimit)) return 0;
  return rareValue === 1 ? Infinity : -Infinity;
};

/**
 * The possible biases of a rare category's term. Noise can hide its part of `lostGradient`, so
 * these shifts come from the model's own predictions, which cost no privacy budget.
 */
const shiftsOfRareCategory = (round: LastRound, term: Term, standardError: number): number[] => {
  if (!term.isRare || term.features.length > 1) return [];
  const feature = term.features[0]!;
  if (round.training.kind === 'ols') return [clippingShift(round, feature)];
  const separation = separationShift(round, term, feature, standardError);
  return round.training.kind === 'cox' ? [separation, censoringShift(round, feature, standardError)] : [separation];
};

/** If most of the label was clipped away, its effects can be any multiple of those found. */
const shiftsOfLostLabel = ({ value, features }: Term, standardError: number): number[] => {
  const hasKnownSign = features.length > 0 && Math.abs(value) > Z95 * standardError;
  return hasKnownSign ? [Math.sign(value) * Infinity] : [-Infinity, Infinity];
};

/** Returns undefined if nothing shows a bias that could outweigh the interval. */
export const biasOf = (round: LastRound, term: Term, standardError: number): Bias | undefined => {
  if (standardError === Infinity) return undefined;
  const shifts = [
    measuredShift(round, term, standardError),
    ...shiftsOfRareCategory(round, term, standardError),
    ...(round.isMostlyClipped ? shiftsOfLostLabel(term, standardError) : []),
  ];
  if (shifts.every((shift) => shift === 0)) return undefined;
  return { below: -Math.min(0, ...shifts) / standardError, above: Math.max(0, ...shifts) / standardError };
};

/** Widens the interval, and sets `noiseOnly`, the mark for a number that may be biased. */
export const withBias = (estimate: Estimate, standardError: number, bias: Bias | undefined): Estimate => {
  if (!bias || standardError === Infinity) return estimate;
  const { value, low, high } = estimate;
  return { value, low: low - bias.below * standardError, high: high + bias.above * standardError, noiseOnly: true };
};

/** Wald's test of the value nearest to zero that the bias allows. */
export const pValueOf = (value: number, standardError: number, bias: Bias | undefined): number => {
  const towardsZero = (value > 0 ? bias?.below : bias?.above) ?? 0;
  return chiSquareTail(Math.max(Math.abs(value) / standardError - towardsZero, 0) ** 2, 1);
};

/** Transforms an estimate, and keeps its mark. */
export const mappedWithMark = (estimate: Estimate, change: (value: number) => number): Estimate => ({
  ...estimate,
  ...mapped(estimate, change),
});

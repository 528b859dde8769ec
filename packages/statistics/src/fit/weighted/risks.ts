/**
 * The adjusted risk difference and ratio of a logistic fit, with the delta method's intervals.
 *
 * The exposure is the yes-or-no feature whose effect is wanted. The Vaults sum each person's
 * predicted risk without it, and the difference that it makes. They use the model from before the
 * last Newton step, so both means are moved along their slopes by that step.
 */
import { inner, meanRisks, quadraticForm, type WeightedModel, type WeightedSums } from '@scs/protocol/plan';
import type { AdjustedRisks, Estimate } from '../../estimates.ts';
import { around } from '../estimates.ts';
import type { FitOutcome } from '../findings.ts';
import { termName, termsOfColumn } from '../terms.ts';
import { mappedWithMark, pValueOf, withBias, type Bias } from './bias.ts';
import type { LastStep } from './covariance.ts';

/** The mean predictions before the last step, and their slopes along it. */
type MeanRisks = ReturnType<typeof meanRisks>;

/** A number that is, to first order, a weighted sum of the unexposed risk and the difference. */
interface Combination {
  readonly ofRisk: number;
  readonly ofDifference: number;
  /**
   * The number's variance between people, which counts because another sample would have other
   * covariates. For the two risks and for their ratio, it is overstated.
   */
  readonly amongPeople: number;
}

/** Combines the errors of the coefficients, of the sample's covariates and of the noised means. */
const standardErrorOf = (
  { ofRisk, ofDifference, amongPeople }: Combination,
  means: MeanRisks,
  { step, covariance }: LastStep,
  difference: number,
): number => {
  const { people, riskSlope, differenceSlope } = means;
  const slope = riskSlope.values.map((value, i) => ofRisk * value + ofDifference * differenceSlope.values[i]!);
  const variance = quadraticForm(covariance, slope) + Math.max(amongPeople, 0) / people;
  const length = Math.hypot(...step);
  const riskNoise = Math.hypot(means.risk.noise, length * riskSlope.noise);
  const countNoise = Math.SQRT2 * difference * means.risk.noise;
  const differenceNoise = Math.hypot(means.difference.noise, length * differenceSlope.noise, countNoise);
  return Math.hypot(Math.sqrt(variance), ofRisk * riskNoise, ofDifference * differenceNoise);
};

const estimateOf = (value: number, error: number, bias: Bias | undefined): Estimate =>
  withBias(around(value, error), error, bias);

const possibleRisk = (value: number): number => Math.min(Math.max(value, 0), 1);
const possibleDifference = (value: number): number => Math.min(Math.max(value, -1), 1);

/** The mean risk if nobody is exposed, and if everybody is. `bias` is that of the exposure. */
export const adjustedRisks = (
  { columns, training }: FitOutcome,
  model: WeightedModel,
  sums: WeightedSums,
  last: LastStep,
  bias: Bias | undefined,
): AdjustedRisks => {
  const exposure = training.weighted!.risksOf!;
  const means = meanRisks(training, model, sums.risks!, sums.riskSlopes!);
  const unexposed = means.risk.values[0]! + inner(means.riskSlope.values, last.step);
  const difference = means.difference.values[0]! + inner(means.differenceSlope.values, last.step);
  const exposed = unexposed + difference;

  // The intercept's coefficient comes before those of the features.
  const lacksInterval = last.moving[1 + exposure]! || last.isHidden(means.differenceSlope.values);
  const errorOf = (combination: Combination): number =>
    lacksInterval ? Infinity : standardErrorOf(combination, means, last, difference);
  const meanSquare = means.squaredDifference.values[0]!;
  const errors = {
    unexposed: errorOf({ ofRisk: 1, ofDifference: 0, amongPeople: unexposed * (1 - unexposed) }),
    exposed: errorOf({ ofRisk: 1, ofDifference: 1, amongPeople: exposed * (1 - exposed) }),
    difference: errorOf({ ofRisk: 0, ofDifference: 1, amongPeople: meanSquare - means.difference.values[0]! ** 2 }),
    logRatio: errorOf({
      ofRisk: 1 / exposed - 1 / unexposed,
      ofDifference: 1 / exposed,
      amongPeople: meanSquare / exposed / unexposed,
    }),
  };

  // A greater effect means a lower risk without the exposure.
  const mirroredBias = bias && { below: bias.above, above: bias.below };
  const risks = {
    of: termName(columns.flatMap(termsOfColumn)[exposure]!),
    unexposed: mappedWithMark(estimateOf(unexposed, errors.unexposed, mirroredBias), possibleRisk),
    exposed: mappedWithMark(estimateOf(exposed, errors.exposed, bias), possibleRisk),
    difference: mappedWithMark(estimateOf(difference, errors.difference, bias), possibleDifference),
  };
  const p = lacksInterval ? NaN : pValueOf(difference, errors.difference, bias);
  const hasRatio = Math.min(exposed, unexposed) > 0;
  if (!hasRatio) return { ...risks, p };
  const logRatio = estimateOf(Math.log(exposed / unexposed), errors.logRatio, bias);
  return { ...risks, ratio: mappedWithMark(logRatio, Math.exp), p };
};

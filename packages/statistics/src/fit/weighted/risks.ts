/** The adjusted risk difference and ratio of a logistic fit, with the delta method's intervals. */
import { inner, meanRisks, quadraticForm, type WeightedModel, type WeightedSums } from '@scs/protocol/plan';
import type { AdjustedRisks } from '../../estimates.ts';
import { around } from '../estimates.ts';
import type { FitOutcome } from '../findings.ts';
import { termName, termsOfColumn } from '../terms.ts';
import { mappedWithMark, pValueOf, withBias, type Bias } from './bias.ts';
import type { LastStep } from './covariance.ts';

const within = (low: number) => (value: number) => Math.min(Math.max(value, low), 1);

export const adjustedRisks = (
  { columns, training }: FitOutcome,
  model: WeightedModel,
  sums: WeightedSums,
  { step, covariance, isHidden, moving }: LastStep,
  biasOfExposure: Bias | undefined,
): AdjustedRisks => {
  const at = training.weighted!.risksOf!;
  const means = meanRisks(training, model, sums.risks!, sums.riskSlopes!);
  const { people, riskSlope, differenceSlope, squaredDifference } = means;
  const unexposed = means.risk.values[0]! + inner(riskSlope.values, step);
  const difference = means.difference.values[0]! + inner(differenceSlope.values, step);
  const exposed = unexposed + difference;
  const isLost = moving[1 + at]! || isHidden(differenceSlope.values);
  const length = Math.hypot(...step);

  /** The error of a times the unexposed risk plus b times the difference. */
  const deviationOf = (a: number, b: number, amongPeople: number): number => {
    const slope = riskSlope.values.map((value, i) => a * value + b * differenceSlope.values[i]!);
    const riskNoise = Math.hypot(means.risk.noise, length * riskSlope.noise);
    const countNoise = Math.SQRT2 * difference * means.risk.noise;
    const differenceNoise = Math.hypot(means.difference.noise, length * differenceSlope.noise, countNoise);
    const variance = quadraticForm(covariance, slope) + Math.max(amongPeople, 0) / people;
    return isLost ? Infinity : Math.hypot(Math.sqrt(variance), a * riskNoise, b * differenceNoise);
  };
  // Another sample has other covariates too. For risks and ratio, that part is overstated.
  const square = squaredDifference.values[0]!;
  const differenceError = deviationOf(0, 1, square - means.difference.values[0]! ** 2);
  const logRatioError = deviationOf(1 / exposed - 1 / unexposed, 1 / exposed, square / exposed / unexposed);
  const hasRatio = Math.min(exposed, unexposed) > 0;
  const estimateOf = (value: number, error: number, bias = biasOfExposure) =>
    withBias(around(value, error), error, bias);
  // A greater effect means a lower risk without the exposure.
  const mirrored = biasOfExposure && { below: biasOfExposure.above, above: biasOfExposure.below };
  return {
    of: termName(columns.flatMap(termsOfColumn)[at]!),
    unexposed: mappedWithMark(
      estimateOf(unexposed, deviationOf(1, 0, unexposed * (1 - unexposed)), mirrored),
      within(0),
    ),
    exposed: mappedWithMark(estimateOf(exposed, deviationOf(1, 1, exposed * (1 - exposed))), within(0)),
    difference: mappedWithMark(estimateOf(difference, differenceError), within(-1)),
    ...(hasRatio && { ratio: mappedWithMark(estimateOf(Math.log(exposed / unexposed), logRatioError), Math.exp) }),
    p: isLost ? NaN : pValueOf(difference, differenceError, biasOfExposure),
  };
};

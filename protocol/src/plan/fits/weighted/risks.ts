/**
 * The sums behind a logistic model's adjusted risk difference and ratio (standardisation). The
 * model predicts each person's risk twice: with one indicator, such as `treated`, set to 0
 * (unexposed) and to 1 (exposed).
 *
 * The sums are measured before the fit's last Newton step. So the risks' slopes along the basis
 * (basis.ts) are summed too. They carry the risks over that step, and give their variance.
 */
import { range } from '../../models/fixed-point.ts';
import type { FeatureRow, PlanTraining } from '../../models/plan.ts';
import { clamp, completeness, realSegment, type Measured } from '../estimator.ts';
import { logisticCurve } from '../numerics.ts';
import { inner } from '../symmetric.ts';
import { basisColumns, whiten } from './basis.ts';
import { factorsOfTerms, termCount, termReader } from './design.ts';
import { decodeModel, type WeightedModel } from './model.ts';
import { scaled, type SegmentMaker } from './sums.ts';
import type { Scratch } from '../../person-guard.ts';

interface Prediction {
  readonly risk: number;
  /** The derivative of the risk by its log-odds. */
  readonly slope: number;
  /** The whitened row. */
  readonly z: Float64Array;
}

/**
 * Returns a function that predicts a row's risk with the indicator set to `level`. Each call
 * overwrites z.
 */
const riskPredictor = (
  training: PlanTraining,
  model: WeightedModel,
  level: number,
  scratch: Scratch,
): ((row: FeatureRow) => Prediction) => {
  const termsOf = termReader(training, model, scratch);
  const basis = Float64Array.from(model.basis);
  const counterfactual = scratch(training.features.length);
  const z = scratch(termCount(training));
  return (row) => {
    for (let i = 0; i < counterfactual.length; i++) counterfactual[i] = row[i]!;
    counterfactual[training.weighted!.risksOf!] = level;
    const x = termsOf(counterfactual);
    whiten(basis, x, z);
    const risk = logisticCurve(inner(x, model.coefficients));
    return { risk, slope: risk * (1 - risk), z };
  };
};

/** Differences are divided by the greatest one, so it must not be zero. */
const LEAST_DIFFERENCE = 0.001;

/**
 * An upper bound on one person's risk difference. A risk changes by at most a quarter of the change
 * in its log-odds.
 */
const greatestDifference = (training: PlanTraining, { centres, scales, coefficients }: WeightedModel): number => {
  const indicator = training.weighted!.risksOf!;
  const greatestFactor = (feature: number): number => {
    const distance = feature === indicator ? 1 : Math.max(centres[feature]!, 1 - centres[feature]!);
    return distance / scales[feature]!;
  };
  const termChanges = factorsOfTerms(training).map((factors) => {
    if (!factors.includes(indicator)) return 0;
    return factors.reduce((product, feature) => product * greatestFactor(feature), 1);
  });
  const logOddsChange = inner(termChanges, coefficients.map(Math.abs));
  return clamp(logOddsChange / 4, LEAST_DIFFERENCE, 1);
};

/**
 * Scales the squared differences down. They add little to the estimated variance, so they can take
 * more noise and leave more of the budget to the other sums.
 */
const SQUARE_WEIGHT = 0.5;

/** The indices of the four sums in `riskSegment`. */
const RISK = 0;
const COMPLEMENT = 1;
const DIFFERENCE = 2;
const SQUARED_DIFFERENCE = 3;

/** Sums the risk without exposure, its complement, the risk difference and its square. */
export const riskSegment: SegmentMaker = (training, share) =>
  realSegment(4, share, (parameters, scratch) => {
    const model = decodeModel(training, parameters);
    const unexposed = riskPredictor(training, model, 0, scratch);
    const exposed = riskPredictor(training, model, 1, scratch);
    const unit = greatestDifference(training, model);
    return {
      // Risk and complement add at most 1 to the squared norm, and so does the scaled difference.
      norm: Math.sqrt(2 + SQUARE_WEIGHT * SQUARE_WEIGHT),
      write: (row, into) => {
        const complete = completeness(training, row);
        const { risk } = unexposed(row);
        const difference = (exposed(row).risk - risk) / unit;
        into[RISK] = complete * risk;
        into[COMPLEMENT] = complete * (1 - risk);
        into[DIFFERENCE] = complete * difference;
        into[SQUARED_DIFFERENCE] = complete * SQUARE_WEIGHT * difference * difference;
      },
    };
  });

/** Scales the risk's slope down, since it is longer than the difference's and matters less. */
const RISK_SLOPE_WEIGHT = 0.3;

/**
 * The norm to which a person's slopes are clipped. It allows for the change of z with the exposure
 * and for a part of z itself, each at the steepest slope of 1/4.
 */
const slopeNorm = (training: PlanTraining, model: WeightedModel): number => {
  const indicator = training.weighted!.risksOf!;
  const column = basisColumns(model.basis, termCount(training))[1 + indicator]!;
  const termsWithIndicator = factorsOfTerms(training).filter((factors) => factors.includes(indicator)).length;
  const exposureNorm = Math.sqrt(termsWithIndicator * inner(column, column)) / model.scales[indicator]!;
  return (exposureNorm + model.gradientBound / 2) / 4;
};

/** Sums the slopes of the risk without exposure, and then those of the risk difference. */
export const riskSlopeSegment: SegmentMaker = (training, share) => {
  const size = termCount(training);
  return realSegment(2 * size, share, (parameters, scratch) => {
    const model = decodeModel(training, parameters);
    const unexposed = riskPredictor(training, model, 0, scratch);
    const exposed = riskPredictor(training, model, 1, scratch);
    return {
      norm: slopeNorm(training, model),
      write: (row, into) => {
        const complete = completeness(training, row);
        const ifUnexposed = unexposed(row);
        const ifExposed = exposed(row);
        for (let i = 0; i < size; i++) {
          into[i] = complete * RISK_SLOPE_WEIGHT * ifUnexposed.slope * ifUnexposed.z[i]!;
          into[size + i] = complete * (ifExposed.slope * ifExposed.z[i]! - ifUnexposed.slope * ifUnexposed.z[i]!);
        }
      },
    };
  });
};

interface MeanRisks {
  readonly people: number;
  readonly risk: Measured;
  readonly difference: Measured;
  readonly squaredDifference: Measured;
  readonly riskSlope: Measured;
  readonly differenceSlope: Measured;
}

const sliceOf = ({ values, noise }: Measured, from: number, length = 1): Measured => ({
  values: range(length).map((i) => values[from + i]!),
  noise,
});

/** Turns the two segments into means over the people. */
export const meanRisks = (
  training: PlanTraining,
  model: WeightedModel,
  risks: Measured,
  slopes: Measured,
): MeanRisks => {
  const people = Math.max(risks.values[RISK]! + risks.values[COMPLEMENT]!, 1);
  const size = termCount(training);
  const unit = greatestDifference(training, model);
  const mean = (sums: Measured, factor = 1): Measured => scaled(sums, factor / people);
  return {
    people,
    risk: mean(sliceOf(risks, RISK)),
    difference: mean(sliceOf(risks, DIFFERENCE), unit),
    squaredDifference: mean(sliceOf(risks, SQUARED_DIFFERENCE), (unit * unit) / SQUARE_WEIGHT),
    riskSlope: mean(sliceOf(slopes, 0, size), 1 / RISK_SLOPE_WEIGHT),
    differenceSlope: mean(sliceOf(slopes, size, size)),
  };
};

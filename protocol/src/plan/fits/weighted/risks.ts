/**
 * Standardisation: the risks that a logistic model predicts for everybody, with an indicator set to
 * 0 and to 1. Their slopes along the basis carry them over the last step, and give their variance.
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

/**
 * Returns a function that predicts a row's risk with the indicator set to `level`. Each call
 * overwrites z.
 */
const predictor = (training: PlanTraining, model: WeightedModel, level: number, scratch: Scratch) => {
  const termsOf = termReader(training, model, scratch);
  const basis = Float64Array.from(model.basis);
  const changed = scratch(training.features.length);
  const z = scratch(termCount(training));
  return (row: FeatureRow) => {
    for (let i = 0; i < changed.length; i++) changed[i] = row[i]!;
    changed[training.weighted!.risksOf!] = level;
    const x = termsOf(changed);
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
  const farthest = (i: number): number => (i === indicator ? 1 : Math.max(centres[i]!, 1 - centres[i]!)) / scales[i]!;
  const changes = factorsOfTerms(training).map((factors) =>
    factors.includes(indicator) ? factors.reduce((product, i) => product * farthest(i), 1) : 0,
  );
  return clamp(inner(changes, coefficients.map(Math.abs)) / 4, LEAST_DIFFERENCE, 1);
};

/** The squares only add a little to the variance, so they leave the budget to the others. */
const SQUARE_WEIGHT = 0.5;

/** Sums the risk without exposure, its complement, the risk difference and its square. */
export const riskSegment: SegmentMaker = (training, share) =>
  realSegment(4, share, (parameters, scratch) => {
    const model = decodeModel(training, parameters);
    const unexposed = predictor(training, model, 0, scratch);
    const exposed = predictor(training, model, 1, scratch);
    const unit = greatestDifference(training, model);
    return {
      norm: Math.sqrt(2 + SQUARE_WEIGHT * SQUARE_WEIGHT),
      write: (row, into) => {
        const complete = completeness(training, row);
        const { risk } = unexposed(row);
        const difference = (exposed(row).risk - risk) / unit;
        into[0] = complete * risk;
        into[1] = complete * (1 - risk);
        into[2] = complete * difference;
        into[3] = complete * SQUARE_WEIGHT * difference * difference;
      },
    };
  });

/** The slope of the risk is long and hardly matters, beside that of the difference. */
const RISK_SLOPE_WEIGHT = 0.3;

/** Sums the slopes of the risk without exposure, and then those of the risk difference. */
export const riskSlopeSegment: SegmentMaker = (training, share) => {
  const size = termCount(training);
  return realSegment(2 * size, share, (parameters, scratch) => {
    const model = decodeModel(training, parameters);
    const unexposed = predictor(training, model, 0, scratch);
    const exposed = predictor(training, model, 1, scratch);
    const indicator = training.weighted!.risksOf!;
    const column = basisColumns(model.basis, size)[1 + indicator]!;
    const terms = factorsOfTerms(training).filter((factors) => factors.includes(indicator)).length;
    const exposureNorm = Math.sqrt(terms * inner(column, column)) / model.scales[indicator]!;
    return {
      norm: (exposureNorm + model.gradientBound / 2) / 4,
      write: (row, into) => {
        const complete = completeness(training, row);
        const without = unexposed(row);
        const { slope, z } = exposed(row);
        for (let i = 0; i < size; i++) {
          into[i] = complete * RISK_SLOPE_WEIGHT * without.slope * without.z[i]!;
          into[size + i] = complete * (slope * z[i]! - without.slope * without.z[i]!);
        }
      },
    };
  });
};

/** Turns the two segments into means over the people. */
export const meanRisks = (training: PlanTraining, model: WeightedModel, risks: Measured, slopes: Measured) => {
  const people = Math.max(risks.values[0]! + risks.values[1]!, 1);
  const size = termCount(training);
  const unit = greatestDifference(training, model);
  const mean = ({ values, noise }: Measured, from: number, length: number, factor: number): Measured =>
    scaled({ values: range(length).map((i) => values[from + i]!), noise }, factor / people);
  return {
    people,
    risk: mean(risks, 0, 1, 1),
    difference: mean(risks, 2, 1, unit),
    squaredDifference: mean(risks, 3, 1, (unit * unit) / SQUARE_WEIGHT),
    riskSlope: mean(slopes, 0, size, 1 / RISK_SLOPE_WEIGHT),
    differenceSlope: mean(slopes, size, size, 1),
  };
};

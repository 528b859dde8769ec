/**
 * The sums over people in the later rounds of a weighted fit, a regression that gives unusual
 * people less weight. Each sum is a segment of the round's vector. A person's contribution is
 * clipped to the segment's own bound, whatever the model is.
 *
 * - x is a person's row of the design matrix: 1, the standardized features, and their interactions.
 * - z is x after whitening, which makes its entries about uncorrelated (basis.ts).
 * - The trends are two functions of time that a Cox model fits too. Their means end z.
 * - A triangle is the upper half of a symmetric matrix, row by row. Entries off the diagonal stand
 *   for two, and are multiplied by sqrt(2) so that the triangle has the matrix's norm.
 * - `complete` is 0 for a person with a NULL, and otherwise 1. Conditions on a person are factors
 *   and not branches, so that everybody takes the same steps.
 */
import { aucOf } from '../../models/auc.ts';
import { ONE } from '../../models/fixed-point.ts';
import type { QualityMeasurement } from '../../models/segments.ts';
import { triangleSize } from '../../models/matrix.ts';
import type { PlanTraining } from '../../models/plan.ts';
import { TRENDS } from '../baseline.ts';
import { completeness, realSegment, type Measured, type RealSegment } from '../estimator.ts';
import { inner, writeProducts } from '../symmetric.ts';
import { coefficientCount, featureCount, termCount, termReader } from './design.ts';
import { decodeModel, type WeightedModel } from './model.ts';
import { personReader, type Person } from './people.ts';
import { LOST_GRADIENT } from './tuning.ts';

/** `share` is the segment's part of its round's budget. */
export type SegmentMaker = (training: PlanTraining, share: number, isLastRound: boolean) => RealSegment;

interface PersonSum {
  readonly length: (coefficients: number) => number;
  /** Writes one person's vector, which is then clipped to the norm 1. */
  readonly write: (person: Person, model: WeightedModel, into: Float64Array) => void;
}

const sumOverPeople =
  ({ length, write }: PersonSum): SegmentMaker =>
  (training, share, isLastRound) =>
    realSegment(length(coefficientCount(training)), share, (parameters, scratch) => {
      const model = decodeModel(training, parameters);
      const personOf = personReader(training, model, isLastRound, scratch);
      return { norm: 1, write: (row, into) => write(personOf(row), model, into) };
    });

/** Indices into the integrals of `cumulativeHazard` (baseline.ts). */
const FIRST_TREND_SQUARED = 3;
const TREND_PRODUCT = 4;
const SECOND_TREND_SQUARED = 5;

/**
 * Sums the Hessian's triangle and then the gradient. They share one bound, because few people are
 * large in both.
 */
export const newtonSegment = sumOverPeople({
  length: (coefficients) => triangleSize(coefficients) + coefficients,
  write: ({ z, gradient, outcome, complete }, model, into) => {
    const { weight, curvature, trends } = outcome;
    const gradientStart = triangleSize(z.length);
    const factor = (complete * weight) / model.hessianBound;
    writeProducts(z, factor * curvature, into);
    for (let i = 0; i < z.length; i++) into[gradientStart + i] = gradient[i]! / model.gradientBound;
    if (!trends) return;
    // A Cox model's trends change during a follow-up, so their means in z do not give their
    // products. Their integrals replace the last corner of the triangle.
    const corner = gradientStart - triangleSize(TRENDS);
    into[corner] = factor * trends.integrals[FIRST_TREND_SQUARED]!;
    into[corner + 1] = factor * trends.integrals[TREND_PRODUCT]! * Math.SQRT2;
    into[corner + 2] = factor * trends.integrals[SECOND_TREND_SQUARED]!;
  },
});

export const scaled = ({ values, noise }: Measured, factor: number): Measured => ({
  values: values.map((value) => value * factor),
  noise: noise * factor,
});

/** Reads the sums of `newtonSegment`, and undoes their division by the bounds. */
export const splitNewton = (
  { values, noise }: Measured,
  model: WeightedModel,
): { hessian: Measured; gradient: Measured } => ({
  hessian: scaled({ values: values.slice(0, -model.coefficients.length), noise }, model.hessianBound),
  gradient: scaled({ values: values.slice(-model.coefficients.length), noise }, model.gradientBound),
});

/**
 * In the meat, a gradient's norm is capped at this many typical residuals. Contributions are scaled
 * to integers by their bound, so a wider bound would round a typical squared gradient to zero.
 */
const MEAT_RESIDUALS = 500;

/**
 * Returns the bound on one person's contribution to the "meat", which is the middle matrix in the
 * sandwich estimator of the covariance (White 1980).
 */
export const meatBound = ({ gradientBound, residualSize }: WeightedModel): number => {
  const norm = Math.min(gradientBound, MEAT_RESIDUALS * residualSize);
  return norm * norm;
};

/** Sums the meat: the outer product of each person's gradient with itself. */
export const meatSegment = sumOverPeople({
  length: triangleSize,
  write: ({ gradient }, model, into) => writeProducts(gradient, 1 / meatBound(model), into),
});

/** The meat's trace, with less noise than the sum of its diagonal has. */
export const traceSegment = sumOverPeople({
  length: () => 1,
  write: ({ gradient }, model, into) => into.fill(inner(gradient, gradient) / meatBound(model)),
});

/**
 * Counts how many people the fit loses to weights and to shortened follow-up times. For example, a
 * person with the weight 0.8, of whose time half is kept, adds 1 - 0.8 * 0.5 = 0.6.
 */
export const removedSegment = sumOverPeople({
  length: () => 1,
  write: ({ outcome, complete }, _, into) => into.fill(complete * (1 - outcome.weight * outcome.timeKept)),
});

/**
 * Sums the gradient of a plain, unweighted fit minus the weighted gradient. The inverse Hessian
 * turns this sum into each coefficient's distance from the plain fit. Contributions are clipped, so
 * the sum tends to understate that distance.
 */
export const lostGradientSegment: SegmentMaker = (training, share, isLastRound) =>
  realSegment(termCount(training), share, (parameters, scratch) => {
    const model = decodeModel(training, parameters);
    const personOf = personReader(training, model, isLastRound, scratch);
    return {
      norm: LOST_GRADIENT.norm * model.gradientBound,
      write: (row, into) => {
        const { z, gradient, outcome, complete } = personOf(row);
        for (let i = 0; i < into.length; i++) into[i] = complete * outcome.plainResidual * z[i]! - gradient[i]!;
      },
    };
  });

/**
 * Sums the absolute residuals that are not clipped, and counts the people who are clipped from
 * above and from below. `relativeResidual` is the residual divided by its clipping limit.
 */
export const residualSegment = sumOverPeople({
  length: () => 3,
  write: ({ outcome: { relativeResidual }, complete }, _, into) => {
    into[0] = complete * Number(Math.abs(relativeResidual) <= 1) * Math.abs(relativeResidual);
    into[1] = complete * Number(relativeResidual > 1);
    into[2] = complete * Number(relativeResidual < -1);
  },
});

/** A value lies in a tail if it is more than this many standard deviations from the centre. */
const TAIL_SCALES = 2.5;

/** For each numeric feature, the people in its upper tail minus those in its lower one. */
export const tailSegment: SegmentMaker = (training, share) =>
  realSegment(featureCount(training), share, (parameters, scratch) => {
    const termsOf = termReader(training, decodeModel(training, parameters), scratch);
    return {
      norm: 1,
      write: (row, into) => {
        const x = termsOf(row);
        for (let i = 0; i < into.length; i++) {
          // x[0] is the intercept, so feature i is x[1 + i].
          const side = Number(x[1 + i]! > TAIL_SCALES) - Number(x[1 + i]! < -TAIL_SCALES);
          // `most` is the feature's greatest value, which is 1 for a yes-or-no feature.
          const isNumeric = Number(training.features[i]!.most > 1);
          into[i] = completeness(training, row) * isNumeric * side;
        }
      },
    };
  });

/**
 * Measures the area under the ROC curve. A person's score is their linear predictor, which `aucOf`
 * takes in fixed point, where `ONE` stands for 1.
 */
export const aucMeasurement = (training: PlanTraining): QualityMeasurement =>
  aucOf((_, parameters, scratch) => {
    const model = decodeModel(training, parameters);
    const termsOf = termReader(training, model, scratch);
    return (row) => ONE * inner(termsOf(row), model.coefficients);
  });

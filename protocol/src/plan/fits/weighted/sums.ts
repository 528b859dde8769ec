/**
 * The sums over people in a weighted fit's later rounds. Each is a segment of the round's vector,
 * and is clipped to its own bound, under any model. Conditions on a person, such as `complete`, are
 * factors of 0 or 1, so that everybody takes the same steps.
 */
import { aucOf } from '../../models/auc.ts';
import { ONE } from '../../models/fixed-point.ts';
import type { QualityMeasurement } from '../../models/learner.ts';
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

/** Under a bound of more than so many usual residuals, a usual square would round to zero. */
const MEAT_RESIDUALS = 500;

/** The "meat" is the middle of the sandwich estimator of the covariance (White 1980). */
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

/** Sums the part of each person that the weight and early censoring take away. */
export const removedSegment = sumOverPeople({
  length: () => 1,
  write: ({ outcome, complete }, _, into) => into.fill(complete * (1 - outcome.weight * outcome.timeKept)),
});

/**
 * The plain gradient minus the weighted one. The inverse Hessian turns its sum into each term's
 * distance from the plain fit. A person's part is clipped, so the sum tends to understate that.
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

/** The sizes of the residuals within their limit, and the people above and below it. */
export const residualSegment = sumOverPeople({
  length: () => 3,
  write: ({ outcome: { relativeResidual }, complete }, _, into) => {
    into[0] = complete * Number(Math.abs(relativeResidual) <= 1) * Math.abs(relativeResidual);
    into[1] = complete * Number(relativeResidual > 1);
    into[2] = complete * Number(relativeResidual < -1);
  },
});

/** A number lies in its tail if it is so many scales from its centre. */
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
          const side = Number(x[1 + i]! > TAIL_SCALES) - Number(x[1 + i]! < -TAIL_SCALES);
          const isNumeric = Number(training.features[i]!.most > 1);
          into[i] = completeness(training, row) * isNumeric * side;
        }
      },
    };
  });

export const aucMeasurement = (training: PlanTraining): QualityMeasurement =>
  aucOf((_, parameters, scratch) => {
    const model = decodeModel(training, parameters);
    const termsOf = termReader(training, model, scratch);
    return (row) => ONE * inner(termsOf(row), model.coefficients);
  });

/** The sums of a weighted fit's later rounds. Each is clipped to its own bound, under any model. */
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
export type SegmentMaker = (training: PlanTraining, share: number, isLast: boolean) => RealSegment;

/**
 * Makes a segment that sums a function of each `Person`. `write` gives a vector with a norm of at
 * most 1.
 */
const overPeople =
  (
    length: (coefficients: number) => number,
    write: (person: Person, model: WeightedModel, into: Float64Array) => void,
  ): SegmentMaker =>
  (training, share, isLast) =>
    realSegment(length(coefficientCount(training)), share, (parameters, scratch) => {
      const model = decodeModel(training, parameters);
      const personOf = personReader(training, model, isLast, scratch);
      return { norm: 1, write: (row, into) => write(personOf(row), model, into) };
    });

/**
 * Sums the Hessian's triangle and then the gradient. They share one bound, because few people are
 * large in both.
 */
export const newtonSegment = overPeople(
  (size) => triangleSize(size) + size,
  ({ z, gradient, outcome: { weight, curvature, trends }, complete }, model, into) => {
    const end = triangleSize(z.length);
    const factor = (complete * weight) / model.hessianBound;
    writeProducts(z, factor * curvature, into);
    for (let i = 0; i < z.length; i++) into[end + i] = gradient[i]! / model.gradientBound;
    if (!trends) return;
    // The trends change during a follow-up, so their means do not give their products.
    const first = end - triangleSize(TRENDS);
    into[first] = factor * trends.integrals[3]!;
    into[first + 1] = factor * trends.integrals[4]! * Math.SQRT2;
    into[first + 2] = factor * trends.integrals[5]!;
  },
);

export const scaled = ({ values, noise }: Measured, factor: number): Measured => ({
  values: values.map((value) => value * factor),
  noise: noise * factor,
});

export const splitNewton = ({ values, noise }: Measured, model: WeightedModel) => ({
  hessian: scaled({ values: values.slice(0, -model.coefficients.length), noise }, model.hessianBound),
  gradient: scaled({ values: values.slice(-model.coefficients.length), noise }, model.gradientBound),
});

/** Under a bound of more than so many usual residuals, a usual square would round to zero. */
const MEAT_RESIDUALS = 500;

export const meatBound = ({ gradientBound, residualSize }: WeightedModel): number => {
  const norm = Math.min(gradientBound, MEAT_RESIDUALS * residualSize);
  return norm * norm;
};

/** The squares of the gradients: the middle of the sandwich estimator (White 1980). */
export const meatSegment = overPeople(triangleSize, ({ gradient }, model, into) =>
  writeProducts(gradient, 1 / meatBound(model), into),
);

/** The meat's trace, with less noise than the sum of its diagonal has. */
export const traceSegment = overPeople(
  () => 1,
  ({ gradient }, model, into) => into.fill(inner(gradient, gradient) / meatBound(model)),
);

/** Sums the part of each person that the weight and early censoring take away. */
export const removedSegment = overPeople(
  () => 1,
  ({ outcome, complete }, _, into) => into.fill(complete * (1 - outcome.weight * outcome.timeKept)),
);

/**
 * The plain gradient minus the weighted one. The inverse Hessian turns its sum into each term's
 * distance from the plain fit. A person's part is clipped, so the sum tends to understate that.
 */
export const lostGradientSegment: SegmentMaker = (training, share, isLast) =>
  realSegment(termCount(training), share, (parameters, scratch) => {
    const model = decodeModel(training, parameters);
    const personOf = personReader(training, model, isLast, scratch);
    return {
      norm: LOST_GRADIENT.norm * model.gradientBound,
      write: (row, into) => {
        const { z, gradient, outcome, complete } = personOf(row);
        for (let i = 0; i < into.length; i++) into[i] = complete * outcome.plainResidual * z[i]! - gradient[i]!;
      },
    };
  });

/** The sizes of the residuals within their limit, and the people above and below it. */
export const residualSegment = overPeople(
  () => 3,
  ({ outcome: { relativeResidual }, complete }, _, into) => {
    into[0] = complete * Number(Math.abs(relativeResidual) <= 1) * Math.abs(relativeResidual);
    into[1] = complete * Number(relativeResidual > 1);
    into[2] = complete * Number(relativeResidual < -1);
  },
);

/** A number lies in its tail if it is so many scales from its centre. */
const TAIL = 2.5;

/** For each number, the people in its upper tail minus those in its lower one. */
export const tailSegment: SegmentMaker = (training, share) =>
  realSegment(featureCount(training), share, (parameters, scratch) => {
    const termsOf = termReader(training, decodeModel(training, parameters), scratch);
    return {
      norm: 1,
      write: (row, into) => {
        const x = termsOf(row);
        for (let i = 0; i < into.length; i++) {
          const side = Number(x[1 + i]! > TAIL) - Number(x[1 + i]! < -TAIL);
          into[i] = completeness(training, row) * Number(training.features[i]!.most > 1) * side;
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

/**
 * Linear and logistic regression with standard errors (docs/design/models.md, "Fits for inference"). Let x be 1
 * followed by a person's standardized features, y the label, and r the residual.
 *
 *   first round      counts, means and spreads (standardize.ts)
 *   rounds between   linear: the products of all pairs from x and y, once
 *                    logistic: the gradient r x and the Hessian, for a step of Newton's method
 *   last round       r^2 x x', for standard errors that hold where the model does not
 *
 * The bounds of the rounds between follow from the columns' ranges, so nobody is clipped there.
 * Without noise, the coefficients are those of least squares and of maximum likelihood.
 */
import { aucOf } from '../../models/auc.ts';
import { ONE, range } from '../../models/fixed-point.ts';
import type { NoisedSums } from '../../models/learner.ts';
import { triangleSize } from '../../models/matrix.ts';
import type { FeatureRow, PlanTraining } from '../../models/plan.ts';
import type { ModelState } from '../../models/state.ts';
import {
  boundOfShare,
  clamp,
  completeness,
  countSegment,
  fromMemory,
  realSegment,
  toMemory,
  type Estimator,
  type Measured,
  type RealSegment,
} from '../estimator.ts';
import { logisticCurve } from '../numerics.ts';
import { logisticStep, newtonSums, shrunkStep, type NewtonSums } from './newton.ts';
import {
  areRegressionParameters,
  fromParameters,
  maxSquaredNorm,
  momentSegment,
  reachOf,
  standardizations,
  standardizer,
  toParameters,
  withLabel,
  type RegressionParameters,
  type Standardization,
} from './standardize.ts';
import { fromTriangle, inner, toTriangle, writeProducts } from '../symmetric.ts';
import type { Scratch } from '../../person-guard.ts';

export interface RegressionSums {
  /** As `countSegment` has them. */
  readonly counts: Measured;
  readonly newton?: NewtonSums | undefined;
  /** The sum of r^2 x x': the middle of the sandwich estimator (White 1980). */
  readonly meat?: Measured | undefined;
}

export const regressionSums = ({ memory }: ModelState): RegressionSums => {
  const [counts = { values: [], noise: 0 }, start, gradient, hessian, labelSquares, meat] = fromMemory(memory);
  const newton = start &&
    gradient &&
    hessian &&
    labelSquares && { start: start.values, gradient, hessian, labelSquares };
  return { counts, newton, meat };
};

const isLinear = ({ kind }: PlanTraining): boolean => kind === 'ols';
const sizeOf = ({ features }: PlanTraining): number => 1 + features.length;

/** Gives a person's x, their residual, and the variance that a logistic model expects of it. */
const residualOf = (training: PlanTraining, { columns, coefficients }: RegressionParameters, scratch: Scratch) => {
  const standardized = standardizer(training, columns.slice(0, -1), scratch);
  const { centre, scale } = columns.at(-1)!;
  return (row: FeatureRow) => {
    const x = standardized(row);
    const score = inner(x, coefficients);
    const predicted = isLinear(training) ? score : logisticCurve(score);
    const label = (row[x.length - 1]! / training.label!.most - (isLinear(training) ? centre : 0)) / scale;
    const weight = completeness(training, row);
    return { x, score, residual: weight * (label - predicted), variance: weight * predicted * (1 - predicted) };
  };
};

/** The sum of y^2 only gives the residuals' variance, so it leaves its budget to the others. */
const SQUARE_WEIGHT = 0.4;

const productSegment = (training: PlanTraining): RealSegment =>
  realSegment(triangleSize(sizeOf(training) + 1), 1, (parameters, scratch) => {
    const { columns } = fromParameters(parameters);
    const standardized = standardizer(training, columns, scratch);
    const reach = reachOf(columns.at(-1)!);
    const ofFeatures = maxSquaredNorm(training, columns);
    const ofSquare = SQUARE_WEIGHT * reach * reach;
    return {
      norm: Math.sqrt(ofFeatures * (ofFeatures + 2 * reach * reach) + ofSquare * ofSquare),
      write: (row, into) => {
        writeProducts(standardized(row), completeness(training, row), into);
        into[into.length - 1]! *= SQUARE_WEIGHT;
      },
    };
  });

/** A segment that is computed from each person's residual. */
const residualSegment = (
  training: PlanTraining,
  shape: { readonly length: number; readonly share: number },
  norm: (squaredNorm: number, parameters: RegressionParameters) => number,
  write: (person: ReturnType<ReturnType<typeof residualOf>>, into: Float64Array) => void,
): RealSegment =>
  realSegment(shape.length, shape.share, (integers, scratch) => {
    const parameters = fromParameters(integers);
    const personOf = residualOf(training, parameters, scratch);
    return {
      norm: norm(maxSquaredNorm(training, parameters.columns), parameters),
      write: (row, into) => write(personOf(row), into),
    };
  });

/** The noise of the last gradient stays in the answer, so that gradient gets the most. */
const newtonSegments = (training: PlanTraining, round: number): [gradient: RealSegment, hessian: RealSegment] => {
  const share = round === training.rounds - 2 ? 0.65 : 0.55;
  const size = sizeOf(training);
  return [
    residualSegment(training, { length: size, share }, Math.sqrt, ({ x, residual }, into) => {
      for (let i = 0; i < size; i++) into[i] = residual * x[i]!;
    }),
    residualSegment(
      training,
      { length: triangleSize(size), share: 1 - share },
      (squaredNorm) => squaredNorm / 4,
      ({ x, variance }, into) => writeProducts(x, variance, into),
    ),
  ];
};

const AUC_SHARE = 0.35;
const auc = (training: PlanTraining) =>
  aucOf((_, parameters, scratch) => {
    const personOf = residualOf(training, fromParameters(parameters), scratch);
    return (row) => ONE * personOf(row).score;
  });

const meatSegment = (training: PlanTraining): RealSegment =>
  residualSegment(
    training,
    { length: triangleSize(sizeOf(training)), share: isLinear(training) ? 1 : 1 - AUC_SHARE },
    (_, { gradientBound }) => gradientBound * gradientBound,
    ({ x, residual }, into) => writeProducts(x, residual * residual, into),
  );

/** The label's part of the products' norm, beside the features'. It makes the noise about least. */
const LABEL_WEIGHT = 0.8;

/** The parameters of the model without features. `found` are the columns of the first round. */
const firstParameters = (training: PlanTraining, found: readonly Standardization[]): number[] => {
  const { centre } = found.at(-1)!;
  const scale = Math.max(centre, 1 - centre) / Math.sqrt(LABEL_WEIGHT * maxSquaredNorm(training, found));
  const columns = found.with(-1, { centre, scale: isLinear(training) ? scale : 1 });
  const flat = { columns, coefficients: range(sizeOf(training)).fill(0), gradientBound: 1 };
  const intercept = isLinear(training) ? 0 : toParameters(flat)[0]! / ONE;
  return toParameters({ ...flat, coefficients: flat.coefficients.with(0, intercept) });
};

const moments = (training: PlanTraining): RealSegment =>
  momentSegment(withLabel(training), (row) => completeness(training, row));

const started = (training: PlanTraining, totals: readonly NoisedSums[]): ModelState => {
  const counts = countSegment(training).read(totals[0]!, []);
  const [no = 0, yes = 0] = counts.values.map((count) => clamp(count, 0, 1e15));
  const people = Math.max(no + yes, 1);
  const found = standardizations(withLabel(training), people, moments(training).read(totals[1]!, []));
  const columns = isLinear(training) ? found : found.with(-1, { centre: yes / people, scale: 1 });
  const isConstant = !isLinear(training) && Math.min(no, yes) < 2 * counts.noise + 0.5;
  return {
    rounds: 1,
    parameters: firstParameters(training, columns),
    memory: toMemory([counts]),
    subjects: { all: Math.round(no + yes) },
    findings: isConstant ? [{ code: 'LabelConstant' }] : [],
    ...(isConstant && { stop: 'labels' }),
  };
};

/** Least squares is one step of Newton's method from zero. */
const linearSums = (training: PlanTraining, { parameters }: ModelState, totals: readonly NoisedSums[]): NewtonSums => {
  const size = sizeOf(training);
  const { values, noise } = productSegment(training).read(totals[0]!, parameters);
  const products = fromTriangle(values, size + 1);
  return {
    start: range(size).fill(0),
    gradient: { values: products[size]!.slice(0, size), noise: noise / Math.SQRT2 },
    hessian: { values: toTriangle(products.slice(0, size).map((row) => row.slice(0, size))), noise },
    labelSquares: { values: [values.at(-1)! / SQUARE_WEIGHT], noise: noise / SQUARE_WEIGHT },
  };
};

const logisticSums = (training: PlanTraining, before: ModelState, totals: readonly NoisedSums[]): NewtonSums => {
  const measured = newtonSegments(training, before.rounds).map(({ read }, i) => read(totals[i]!, before.parameters));
  return newtonSums(fromParameters(before.parameters).coefficients, measured, regressionSums(before).newton);
};

/** The meat's noise is to be about this part of the smallest variance of a gradient's entry. */
const MEAT_ERROR = 0.3;

/** A count in the last round would have about half the noise of those in the first. */
const gradientBoundOf = (training: PlanTraining, next: RegressionParameters, sums: NewtonSums, counts: Measured) => {
  const { columns, coefficients } = next;
  const diagonal = fromTriangle(sums.hessian.values, coefficients.length).map((row, i) =>
    Math.max(row[i]!, sums.hessian.noise),
  );
  const unexplained = (sums.labelSquares.values[0] ?? 0) - inner(coefficients, sums.gradient.values);
  const dispersion = isLinear(training) ? Math.max(unexplained, sums.labelSquares.noise) / diagonal[0]! : 1;
  const variance = dispersion * Math.min(...diagonal) + sums.gradient.noise * sums.gradient.noise;
  const affordable = Math.sqrt((MEAT_ERROR * variance) / (counts.noise / 2));
  const reaches = [1, ...columns.map(reachOf)];
  const maxResidual = isLinear(training) ? inner([...coefficients.map(Math.abs), 1], reaches) : 1;
  return clamp(affordable, 0.001, maxResidual * Math.sqrt(maxSquaredNorm(training, columns)));
};

const stepped = (training: PlanTraining, before: ModelState, totals: readonly NoisedSums[]): ModelState => {
  const sums = (isLinear(training) ? linearSums : logisticSums)(training, before, totals);
  const { start, gradient, hessian, labelSquares } = sums;
  const parameters = fromParameters(before.parameters);
  const proposed = shrunkStep(gradient, hessian);
  const step = isLinear(training) ? proposed : logisticStep(training, parameters, hessian, proposed);
  const next = { ...parameters, coefficients: start.map((value, i) => value + step[i]!) };
  const { counts } = regressionSums(before);
  return {
    ...before,
    parameters: toParameters({ ...next, gradientBound: gradientBoundOf(training, next, sums, counts) }),
    memory: toMemory([counts, { values: start, noise: 0 }, gradient, hessian, labelSquares]),
  };
};

const finished = (training: PlanTraining, before: ModelState, [meat, bands]: readonly NoisedSums[]): ModelState => ({
  ...before,
  memory: [...before.memory, ...toMemory([meatSegment(training).read(meat!, before.parameters)])],
  ...(bands && { quality: auc(training).quality(bands, boundOfShare(AUC_SHARE), before) }),
});

export const regression: Estimator = {
  // The steps before the last get 28 % together, and each more than the one before.
  shares: (rounds) => {
    const early = range(rounds - 3).map((i) => i + 2);
    const unit = early.reduce((sum, weight) => sum + weight, 0);
    return unit === 0 ? [5, 89, 6] : [6 * unit, ...early.map((weight) => 28 * weight), 59 * unit, 7 * unit];
  },
  segments: (training, round) => {
    if (round === 0) return [countSegment(training), moments(training)];
    if (round < training.rounds - 1)
      return isLinear(training) ? [productSegment(training)] : newtonSegments(training, round);
    const bands = isLinear(training) ? [] : [auc(training).part(training, boundOfShare(AUC_SHARE))];
    return [meatSegment(training), ...bands];
  },
  accepts: (training, _, parameters) => areRegressionParameters(parameters, sizeOf(training)),
  step: (training, before, totals) => {
    if (!before) return started(training, totals);
    const rounds = before.rounds + 1;
    return { ...(rounds < training.rounds ? stepped : finished)(training, before, totals), rounds };
  },
};

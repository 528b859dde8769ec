/** Reads the state of a saved unweighted regression or Cox model. */
import { range } from '../../models/fixed-point.ts';
import type { PlanTraining } from '../../models/plan.ts';
import type { ModelState } from '../../models/state.ts';
import { fromMemory, type Measured } from '../estimator.ts';
import { STEP_PARTS } from '../spec.ts';
import type { Vector } from '../symmetric.ts';

/** A column from 0 to 1 entered the regression as (value - centre) / scale. */
export interface Standardization {
  readonly centre: number;
  readonly scale: number;
}

/** The sums behind the last step of Newton's method. Matrices are upper triangles. */
export interface NewtonSums {
  /** The coefficients at which the gradient was taken. */
  readonly start: Vector;
  readonly gradient: Measured;
  readonly hessian: Measured;
  /** The sum of y^2 in a linear model. */
  readonly labelSquares: Measured;
}

const UNIT = 1 << 20;

/**
 * Returns the standardization of each feature, and then the label's. The parameters are two numbers that only the
 * rounds needed, the coefficients, and then each column's centre and scale.
 */
export const regressionColumns = (parameters: readonly number[]): Standardization[] => {
  const reals = parameters.slice(2).map((value) => value / UNIT);
  const size = reals.length / 3;
  return range(size).map((i) => ({ centre: reals[size + 2 * i]!, scale: reals[size + 2 * i + 1]! }));
};

/** A Cox model's parameters end with two numbers for each time step. The time is its last feature. */
export const coxColumns = ({ features }: PlanTraining, parameters: readonly number[]): Standardization[] => {
  const steps = (features.at(-1)!.most - 1) / STEP_PARTS;
  return regressionColumns(parameters.slice(0, -2 * steps));
};

/** `counts` are those of `countSegment`. `meat` is the sum of r^2 x x' of the sandwich estimator (White 1980). */
export const regressionSums = ({ memory }: ModelState) => {
  const [counts = { values: [], noise: 0 }, start, gradient, hessian, labelSquares, meat] = fromMemory(memory);
  const newton: NewtonSums | undefined = start &&
    gradient &&
    hessian &&
    labelSquares && { start: start.values, gradient, hessian, labelSquares };
  return { counts, newton, meat };
};

export const coxSums = ({ memory }: ModelState) => {
  const [counts, table, start, gradient, hessian] = fromMemory(memory);
  const newton: NewtonSums | undefined = start &&
    gradient &&
    hessian && { start: start.values, gradient, hessian, labelSquares: { values: [], noise: 0 } };
  return { counts: counts!, table: table!, newton };
};

/**
 * Turns the coefficients of standardized columns into those of the user's columns. A coefficient b
 * of (age - 50) / 10 gives age the coefficient b / 10, and adds -5 b to the intercept.
 */
import { basisColumns, factorsOfTerms, inner, type Vector, type WeightedModel } from '@scs/protocol/plan';
import type { ModelTerm } from '@scs/planner/formats';
import { sum } from '../estimates.ts';
import type { FitOutcome } from '../findings.ts';
import { extentOf, INTERCEPT, termName, termsOfColumn } from '../terms.ts';
import type { LastStep } from './covariance.ts';

export interface Term {
  readonly name: string;
  /** The features that it multiplies: none for the intercept, and several for an interaction. */
  readonly factors: readonly ModelTerm[];
  /** The index of each factor among the plan's features. */
  readonly features: readonly number[];
  /** Whether it is about a category that few people are in, or that few are not in. */
  readonly isRare: boolean;
  readonly value: number;
  /** A Newton step, in the fit's own coordinates, changes `value` by its product with this. */
  readonly direction: Vector;
  /** Whether its coefficient has not converged. */
  readonly isMoving: boolean;
  /** Whether noise or collinearity hides its coefficient. */
  readonly isHidden: boolean;
}

/** A category is rare below this share of the people. Its coefficient hardly moves the others. */
const RARE_SHARE = 0.1;

/** The fit sees a value x as (x - origin) / unit. A list of these ends with the label's. */
interface Standardization {
  readonly origin: number;
  readonly unit: number;
}

const standardizationsOf = (inputs: readonly ModelTerm[], { centres, scales }: WeightedModel): Standardization[] =>
  inputs.map(extentOf).map(({ low, width }, i) => ({ origin: low + width * centres[i]!, unit: width * scales[i]! }));

/** The part of the intercept that was taken out of the label: its origin, or that as a log rate. */
const interceptOffset = (
  { kind, weighted }: FitOutcome['training'],
  standardizations: readonly Standardization[],
): number => {
  const label = standardizations.at(-1)!;
  if (kind === 'ols') return label.origin;
  if (kind !== 'poisson') return 0;
  const usualTime = weighted!.hasTime ? standardizations.at(-2)!.origin : 1;
  return Math.log(label.origin / usualTime);
};

/**
 * Multiplies out `labelUnit` times a `product` of standardized features. Returns the coefficient
 * that this gives to the product of the plain features `wanted`.
 */
const expandedCoefficient = (
  product: readonly number[],
  wanted: readonly number[],
  standardizations: readonly Standardization[],
  labelUnit: number,
): number => {
  if (!wanted.every((feature) => product.includes(feature))) return 0;
  let coefficient = labelUnit;
  for (const feature of product) {
    const { origin, unit } = standardizations[feature]!;
    if (!wanted.includes(feature)) coefficient *= -origin;
    coefficient /= unit;
  }
  return coefficient;
};

const isRare = (features: readonly number[], inputs: readonly ModelTerm[], { centres }: WeightedModel): boolean => {
  let share = 1;
  // A category's centre is the share of the people who are in it.
  for (const i of features) if ('value' in inputs[i]!) share *= Math.min(centres[i]!, 1 - centres[i]!);
  return share < RARE_SHARE;
};

/**
 * Returns each term's coefficient, in the units of the user's columns. A Cox model's intercept
 * belongs to its baseline hazard, and is left out.
 */
export const termsOf = ({ columns, training }: FitOutcome, model: WeightedModel, last: LastStep): Term[] => {
  const inputs = columns.flatMap(termsOfColumn);
  const standardizations = standardizationsOf(inputs, model);
  const labelUnit = training.kind === 'ols' ? standardizations.at(-1)!.unit : 1;
  const basis = basisColumns(model.basis, last.step.length);
  const termFeatures = factorsOfTerms(training);
  const terms = termFeatures.map((features, at): Term => {
    // The term's coefficient is a weighted sum of the standardized ones.
    const weights = termFeatures.map((product) => expandedCoefficient(product, features, standardizations, labelUnit));
    const direction = last.step.map((_, i) => sum(weights.map((weight, j) => weight * basis[j]![i]!)));
    const offset = at === 0 ? interceptOffset(training, standardizations) : 0;
    const factors = features.map((i) => inputs[i]!);
    return {
      name: factors.map(termName).join(':') || INTERCEPT,
      factors,
      features,
      isRare: isRare(features, inputs, model),
      value: offset + inner(weights, model.coefficients) + inner(direction, last.step),
      direction,
      isMoving: last.moving[at]!,
      isHidden: last.isHidden(direction),
    };
  });
  return terms.slice(training.kind === 'cox' ? 1 : 0);
};

export const lacksInterval = ({ isHidden, isMoving }: Term): boolean => isHidden || isMoving;

/** Turns the coefficients of standardized columns into those of the user's columns. */
import { basisColumns, factorsOfTerms, inner, type Vector, type WeightedModel } from '@scs/protocol/plan';
import type { ModelTerm } from '@scs/planner/formats';
import { sum } from '../estimates.ts';
import type { FitOutcome } from '../findings.ts';
import { extentOf, INTERCEPT, termName, termsOfColumn } from '../terms.ts';
import type { LastStep } from './covariance.ts';

export interface Term {
  readonly name: string;
  readonly factors: readonly ModelTerm[];
  /** The index of each factor among the plan's features. */
  readonly features: readonly number[];
  /** Whether it is about a category that few people are in, or that few are not in. */
  readonly isRare: boolean;
  readonly value: number;
  /** Its product with a step in the basis is the change of the value. */
  readonly direction: Vector;
  readonly isMoving: boolean;
  readonly isHidden: boolean;
}

/** The coefficient of a smaller category hardly moves the others. */
const RARE_SHARE = 0.1;

/**
 * Returns each term's coefficient, in the units of the user's columns. A Cox model's intercept
 * belongs to its baseline hazard, and is left out.
 */
export const termsOf = ({ columns, training }: FitOutcome, model: WeightedModel, last: LastStep): Term[] => {
  const inputs = columns.flatMap(termsOfColumn);
  const origins = inputs.map(extentOf).map(({ low, width }, i) => low + width * model.centres[i]!);
  const units = inputs.map(extentOf).map(({ width }, i) => width * model.scales[i]!);
  const offsets: Partial<Record<typeof training.kind, number>> = {
    ols: origins.at(-1)!,
    poisson: Math.log(origins.at(-1)! / (training.weighted!.hasTime ? origins.at(-2)! : 1)),
  };
  const unit = training.kind === 'ols' ? units.at(-1)! : 1;
  const basis = basisColumns(model.basis, last.step.length);
  const termFeatures = factorsOfTerms(training);
  /** Multiplies out a product of (x - origin) / unit, and gives the coefficient of `own`. */
  const expanded = (product: readonly number[], own: readonly number[]): number => {
    if (!own.every((i) => product.includes(i))) return 0;
    return product.reduce((factor, i) => (own.includes(i) ? factor : factor * -origins[i]!) / units[i]!, unit);
  };
  const minorityShare = (i: number): number =>
    'value' in inputs[i]! ? Math.min(model.centres[i]!, 1 - model.centres[i]!) : 1;
  const terms = termFeatures.map((features, at): Term => {
    const weights = termFeatures.map((product) => expanded(product, features));
    const direction = last.step.map((_, i) => sum(weights.map((weight, j) => weight * basis[j]![i]!)));
    const offset = at === 0 ? (offsets[training.kind] ?? 0) : 0;
    const factors = features.map((i) => inputs[i]!);
    return {
      name: factors.map(termName).join(':') || INTERCEPT,
      factors,
      features,
      isRare: features.reduce((share, i) => share * minorityShare(i), 1) < RARE_SHARE,
      value: offset + inner(weights, model.coefficients) + inner(direction, last.step),
      direction,
      isMoving: last.moving[at]!,
      isHidden: last.isHidden(direction),
    };
  });
  return terms.slice(training.kind === 'cox' ? 1 : 0);
};

export const lacksInterval = ({ isHidden, isMoving }: Term): boolean => isHidden || isMoving;

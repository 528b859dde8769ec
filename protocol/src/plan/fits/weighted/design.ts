/**
 * The terms of a weighted fit. A person's x is 1, the standardized features, and the products of
 * those that interact. The time of a Cox or Poisson model follows the features in a row.
 */
import type { FeatureRow, PlanTraining } from '../../models/plan.ts';
import { TRENDS } from '../baseline.ts';
import { STEP_PARTS } from '../spec.ts';
import type { Vector } from '../symmetric.ts';
import type { Scratch } from '../../person-guard.ts';

export const featureCount = ({ features, weighted }: PlanTraining): number =>
  features.length - Number(weighted!.hasTime);

/** For each entry of x, the features whose product it is. */
export const factorsOfTerms = (training: PlanTraining): readonly (readonly number[])[] => [
  [],
  ...training.features.slice(0, featureCount(training)).map((_, i) => [i]),
  ...training.weighted!.products,
];

export const termCount = (training: PlanTraining): number => factorsOfTerms(training).length;

/** A Cox model also fits the trends of its baseline hazard. */
export const coefficientCount = (training: PlanTraining): number =>
  termCount(training) + (training.kind === 'cox' ? TRENDS : 0);

export const timeSteps = ({ kind, features }: PlanTraining): number =>
  kind === 'cox' ? (features.at(-1)!.most - 1) / STEP_PARTS : 0;

/** Such an outcome can be far from its prediction, so its residuals need a limit. */
export const hasNumericLabel = ({ label }: PlanTraining): boolean => label!.most > 1;

/** A column from 0 to 1 is standardized as (value - centre) / scale. The label comes last. */
export interface ColumnScales {
  readonly centres: Vector;
  readonly scales: Vector;
}

/** For each entry of x that is made of indicators, its change when they turn 1, and otherwise 0. */
export const jumpsOfTerms = (training: PlanTraining, { scales }: ColumnScales): number[] =>
  factorsOfTerms(training).map((factors) =>
    factors.reduce((jump, i) => (training.features[i]!.most === 1 ? jump / scales[i]! : 0), Math.sign(factors.length)),
  );

/** Gives a row's x, in an array that the next call overwrites. */
export const termReader = (
  training: PlanTraining,
  { centres, scales }: ColumnScales,
  scratch: Scratch,
): ((row: FeatureRow) => Float64Array) => {
  const count = featureCount(training);
  const { products } = training.weighted!;
  const slopes = Float64Array.from(training.features, ({ most }, i) => 1 / most / scales[i]!);
  const offsets = Float64Array.from(centres, (centre, i) => centre / scales[i]!);
  const x = scratch(termCount(training));
  return (row) => {
    x[0] = 1;
    for (let i = 0; i < count; i++) x[1 + i] = row[i]! * slopes[i]! - offsets[i]!;
    for (let i = 0; i < products.length; i++) x[1 + count + i] = x[1 + products[i]![0]!]! * x[1 + products[i]![1]!]!;
    return x;
  };
};

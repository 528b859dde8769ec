/**
 * The design matrix of a weighted fit. A person's row x holds 1 for the intercept, the standardized
 * features, and the products of those that interact. The time of a Cox or Poisson model is the
 * plan's last feature, and is no term.
 *
 * For example, features a and b that interact give x = [1, a, b, a * b]. Each entry is a term. A
 * raw feature is an integer from 0 to its `most`, and an indicator is a feature with `most` = 1.
 */
import type { FeatureRow, PlanTraining } from '../../models/plan.ts';
import { TRENDS } from '../baseline.ts';
import { STEP_PARTS } from '../spec.ts';
import type { Vector } from '../symmetric.ts';
import type { Scratch } from '../../person-guard.ts';

export const featureCount = ({ features, weighted }: PlanTraining): number =>
  weighted!.hasTime ? features.length - 1 : features.length;

/** Lists the features that each term multiplies: [[], [0], [1], [0, 1]] in the example above. */
export const factorsOfTerms = (training: PlanTraining): readonly (readonly number[])[] => [
  [],
  ...training.features.slice(0, featureCount(training)).map((_, i) => [i]),
  ...training.weighted!.products,
];

export const termCount = (training: PlanTraining): number => factorsOfTerms(training).length;

/** A Cox model also fits the trends of its baseline hazard. */
export const coefficientCount = (training: PlanTraining): number =>
  termCount(training) + (training.kind === 'cox' ? TRENDS : 0);

/** The steps of a Cox model's baseline hazard. A row holds a time as 1 + STEP_PARTS * steps. */
export const timeSteps = ({ kind, features }: PlanTraining): number =>
  kind === 'cox' ? (features.at(-1)!.most - 1) / STEP_PARTS : 0;

/**
 * Whether the label has more than two values. It can then be far from its prediction, so its
 * residuals need a limit.
 */
export const hasNumericLabel = ({ label }: PlanTraining): boolean => label!.most > 1;

/** A column from 0 to 1 is standardized as (value - centre) / scale. The label comes last. */
export interface ColumnScales {
  readonly centres: Vector;
  readonly scales: Vector;
}

export const labelCentre = ({ centres }: ColumnScales): number => centres.at(-1)!;
export const labelScale = ({ scales }: ColumnScales): number => scales.at(-1)!;

/** These two are for a Poisson model with an exposure time, which comes just before the label. */
export const exposureCentre = ({ centres }: ColumnScales): number => centres.at(-2)!;
export const exposureScale = ({ scales }: ColumnScales): number => scales.at(-2)!;

/**
 * For each entry of x, by how much it changes when its indicators turn from 0 to 1. The intercept
 * and the terms with a numeric factor get 0.
 */
export const indicatorSteps = (training: PlanTraining, { scales }: ColumnScales): number[] => {
  const isIndicator = (feature: number): boolean => training.features[feature]!.most === 1;
  return factorsOfTerms(training).map((factors) => {
    const isIntercept = factors.length === 0;
    if (isIntercept || !factors.every(isIndicator)) return 0;
    return factors.reduce((step, feature) => step / scales[feature]!, 1);
  });
};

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
    for (let i = 0; i < products.length; i++) {
      const pair = products[i]!;
      x[1 + count + i] = x[1 + pair[0]!]! * x[1 + pair[1]!]!;
    }
    return x;
  };
};

/**
 * The first round of a regression. It finds each column's mean and spread, so that later rounds
 * centre the columns, and give one that fills little of its range less noise.
 */
import { logOdds, range } from '../../models/fixed-point.ts';
import type { FeatureRow, PlanFeature, PlanTraining } from '../../models/plan.ts';
import { clamp, realSegment, type Measured, type RealSegment } from '../estimator.ts';
import type { Vector } from '../symmetric.ts';
import type { Scratch } from '../../person-guard.ts';

/** A column from 0 to 1 enters the regression as (value - centre) / scale. */
export interface Standardization {
  readonly centre: number;
  readonly scale: number;
}

/** The slices of the next round need all of this. */
export interface RegressionParameters {
  /** The features, and then the label. */
  readonly columns: readonly Standardization[];
  /** The intercept, and then one for each standardized feature. */
  readonly coefficients: Vector;
  /** The largest norm of a person's gradient: in a Cox model, and for robust standard errors. */
  readonly gradientBound: number;
}

const UNIT = 1 << 20;
const MAX_PARAMETER = 2000;

/** The first number is the label's log-odds in 4096ths, as the measurement of the AUC needs it. */
export const toParameters = ({ columns, coefficients, gradientBound }: RegressionParameters): number[] => {
  const yes = clamp(Math.round(columns.at(-1)!.centre * UNIT), 1, UNIT - 1);
  const reals = [gradientBound, ...coefficients, ...columns.flatMap(({ centre, scale }) => [centre, scale])];
  return [
    logOdds(yes, UNIT - yes),
    ...reals.map((value) => Math.round(clamp(value, -MAX_PARAMETER, MAX_PARAMETER) * UNIT) | 0),
  ];
};

export const fromParameters = (parameters: readonly number[]): RegressionParameters => {
  const [, gradientBound = 0, ...rest] = parameters.map((value) => value / UNIT);
  const size = rest.length / 3;
  return {
    gradientBound,
    coefficients: rest.slice(0, size),
    columns: range(size).map((i) => ({ centre: rest[size + 2 * i]!, scale: rest[size + 2 * i + 1]! })),
  };
};

/** Whether `toParameters` can give these integers for so many coefficients. */
export const areRegressionParameters = (integers: readonly number[], size: number): boolean => {
  if (integers.length !== 2 + 3 * size) return false;
  const { gradientBound, columns } = fromParameters(integers);
  return gradientBound > 0 && columns.every(({ centre, scale }) => centre >= 0 && centre <= 1 && scale > 0);
};

export const isIndicator = ({ most }: PlanFeature): boolean => most === 1;
export const withLabel = ({ features, label }: PlanTraining): PlanFeature[] => [...features, label!];

/** The indices of each column's features. At most one indicator of a listed column is 1. */
const byColumn = (features: readonly PlanFeature[]): number[][] => [
  ...Map.groupBy(features.keys(), (i) => features[i]!.name).values(),
];

/** The farthest that a standardized value can lie from zero. */
export const reachOf = ({ centre, scale }: Standardization): number => Math.max(centre, 1 - centre) / scale;

/** Returns the greatest |x|^2 that the ranges allow, where x is 1 and the standardized features. */
export const maxSquaredNorm = ({ features }: PlanTraining, columns: readonly Standardization[]): number => {
  const squareAt = (value: number, i: number): number => {
    const standardized = (value - columns[i]!.centre) / columns[i]!.scale;
    return standardized * standardized;
  };
  return byColumn(features).reduce((sum, own) => {
    const atZero = own.reduce((squares, i) => squares + squareAt(0, i), 0);
    return sum + atZero + Math.max(0, ...own.map((i) => squareAt(1, i) - squareAt(0, i)));
  }, 1);
};

/** Gives 1 and the standardized columns of a row, in an array that the next call overwrites. */
export const standardizer = (
  training: PlanTraining,
  columns: readonly Standardization[],
  scratch: Scratch,
): ((row: FeatureRow) => Float64Array) => {
  const features = withLabel(training);
  const x = scratch(1 + columns.length);
  return (row) => {
    x[0] = 1;
    for (let i = 0; i < columns.length; i++)
      x[1 + i] = (row[i]! / features[i]!.most - columns[i]!.centre) / columns[i]!.scale;
    return x;
  };
};

/**
 * An indicator adds itself. A number becomes u from -1 to 1, and adds u and 1 - u^2, which have a
 * norm of at most 1 together.
 */
export const momentSegment = (features: readonly PlanFeature[], weightOf: (row: FeatureRow) => number): RealSegment =>
  realSegment(2 * features.length, 0.7, () => ({
    norm: Math.sqrt(byColumn(features).length),
    write: (row, into) => {
      const weight = weightOf(row);
      for (let i = 0; i < features.length; i++) {
        const u = (2 * row[i]!) / features[i]!.most - 1;
        into[2 * i] = weight * (isIndicator(features[i]!) ? row[i]! : u);
        into[2 * i + 1] = weight * (1 - u * u);
      }
    },
  }));

/** A column with less variance than this, on its scale from 0 to 1, is treated as if it had it. */
const LEAST_VARIANCE = 0.000_01;

/**
 * Dividing by the deviation would give all coefficients the relative noise of the worst, and
 * dividing by the range would starve a narrow column. So the scale lies between them, at
 * deviation^(3/4) range^(1/4).
 */
const standardizationOf = (centre: number, variance: number): Standardization => {
  const deviation = Math.sqrt(clamp(variance, LEAST_VARIANCE, 0.25));
  return { centre, scale: Math.sqrt(deviation * Math.sqrt(deviation * Math.max(centre, 1 - centre))) };
};

export const standardizations = (
  features: readonly PlanFeature[],
  people: number,
  moments: Measured,
): Standardization[] =>
  features.map((feature, i) => {
    const mean = clamp(moments.values[2 * i]! / people, isIndicator(feature) ? 0 : -1, 1);
    const doubt = moments.noise / people;
    if (isIndicator(feature)) return standardizationOf(mean, mean * (1 - mean) + doubt);
    const variance = 1 - moments.values[2 * i + 1]! / people - mean * mean;
    return standardizationOf((mean + 1) / 2, (Math.max(variance, 0) + 2 * doubt) / 4);
  });

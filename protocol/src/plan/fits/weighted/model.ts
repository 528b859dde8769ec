/** The numbers that the slices of a weighted fit get from the round before. */
import { logOdds, range } from '../../models/fixed-point.ts';
import { triangleSize } from '../../models/matrix.ts';
import type { PlanTraining } from '../../models/plan.ts';
import type { Baseline } from '../baseline.ts';
import { clamp } from '../estimator.ts';
import type { Vector } from '../symmetric.ts';
import { coefficientCount, termCount, timeSteps, type ColumnScales } from './design.ts';

export interface WeightedModel extends ColumnScales, Baseline {
  /** One for each entry of x, and then for each trend. */
  readonly coefficients: Vector;
  /** The rows of a lower triangle. It turns x into z, whose entries are about uncorrelated. */
  readonly basis: Vector;
  /** A person's gradient and Hessian, each over its bound, together have a norm of at most 1. */
  readonly gradientBound: number;
  readonly hessianBound: number;
  /** The size and the limit of a usual person's residual, in the unit of its family. */
  readonly residualSize: number;
  readonly residualLimit: number;
  /** The longest exposure that a Poisson model counts in full, as a part of the range. */
  readonly exposureLimit: number;
}

/** Within these, no person's arithmetic overflows or becomes subnormal, which would be slow. */
const TINY = 1 / (1 << 30);
const HUGE = 1 << 30;

/** The length, the least and the greatest value of each field, in their order. */
const layoutOf = (training: PlanTraining) =>
  [
    ['centres', training.features.length + 1, TINY, 1],
    ['scales', training.features.length + 1, TINY, 1],
    ['coefficients', coefficientCount(training), -HUGE, HUGE],
    ['basis', triangleSize(termCount(training)), -HUGE, HUGE],
    ['rates', timeSteps(training), TINY, 2],
    ['ranks', timeSteps(training), 0, 1],
    ['gradientBound', 1, TINY, HUGE],
    ['hessianBound', 1, TINY, HUGE],
    ['residualSize', 1, TINY, HUGE],
    ['residualLimit', 1, TINY, HUGE],
    ['exposureLimit', 1, TINY, 1],
  ] as const;

const MILLION = 1_000_000;

/** The label's log-odds, in 4096ths. */
export const baseLogOdds = ({ centres }: ColumnScales): number => {
  const yes = clamp(Math.round(centres.at(-1)! * MILLION), 1, MILLION - 1);
  return logOdds(yes, MILLION - yes);
};

/**
 * Encodes the model as 32-bit integers. The first is the label's log-odds, which the measurement of
 * the AUC reads. The others are the bits of floats.
 */
export const encodeModel = (training: PlanTraining, model: WeightedModel): number[] => {
  const reals = layoutOf(training).flatMap(([field, , low, high]) =>
    [model[field]].flat().map((value) => clamp(Math.abs(value) < TINY ? 0 : value, low, high)),
  );
  return [baseLogOdds(model), ...new Int32Array(Float32Array.from(reals).buffer)];
};

const realsOf = (parameters: readonly number[]): number[] => [
  ...new Float32Array(Int32Array.from(parameters.slice(1)).buffer),
];

/** Whether `encodeModel` could have given these parameters. */
export const isModel = (training: PlanTraining, parameters: readonly number[]): boolean => {
  const limits = layoutOf(training).flatMap(([, length, low, high]) => range(length).map(() => ({ low, high })));
  const isInRange = (value: number, i: number): boolean =>
    value >= limits[i]!.low && value <= limits[i]!.high && (value === 0 || Math.abs(value) >= TINY);
  return parameters.length === 1 + limits.length && realsOf(parameters).every(isInRange);
};

export const decodeModel = (training: PlanTraining, parameters: readonly number[]): WeightedModel => {
  const reals = realsOf(parameters);
  const fields = new Map(layoutOf(training).map(([field, length]) => [field, reals.splice(0, length)]));
  const read = (field: keyof WeightedModel): Vector => fields.get(field)!;
  return {
    centres: read('centres'),
    scales: read('scales'),
    coefficients: read('coefficients'),
    basis: read('basis'),
    rates: read('rates'),
    ranks: read('ranks'),
    gradientBound: read('gradientBound')[0]!,
    hessianBound: read('hessianBound')[0]!,
    residualSize: read('residualSize')[0]!,
    residualLimit: read('residualLimit')[0]!,
    exposureLimit: read('exposureLimit')[0]!,
  };
};

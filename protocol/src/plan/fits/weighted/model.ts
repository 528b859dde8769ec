/**
 * The model that the slices of a weighted fit get from the round before, and its encoding as a list
 * of integers. x is a person's row of the design matrix (design.ts).
 */
import { logOdds, range } from '../../models/fixed-point.ts';
import { triangleSize } from '../../models/matrix.ts';
import type { PlanTraining } from '../../models/plan.ts';
import type { Baseline } from '../baseline.ts';
import { clamp } from '../estimator.ts';
import type { Vector } from '../symmetric.ts';
import { coefficientCount, labelCentre, termCount, timeSteps, type ColumnScales } from './design.ts';

export interface WeightedModel extends ColumnScales, Baseline {
  /** One for each entry of x, and then for each trend of a Cox model's baseline hazard. */
  readonly coefficients: Vector;
  /** The rows of a lower triangle. It turns x into z, whose entries are about uncorrelated. */
  readonly basis: Vector;
  /** A person's gradient and Hessian, each over its bound, together have a norm of at most 1. */
  readonly gradientBound: number;
  readonly hessianBound: number;
  /**
   * The size of a typical residual, and the size at which residuals are clipped. A linear model
   * measures both in the label's scale, and a Poisson model in units of the label's mean.
   */
  readonly residualSize: number;
  readonly residualLimit: number;
  /** The longest exposure that a Poisson model counts in full, as a part of the range. */
  readonly exposureLimit: number;
}

/** Within these, no person's arithmetic overflows or becomes subnormal, which would be slow. */
const TINY = 1 / (1 << 30);
const HUGE = 1 << 30;

/** A field is encoded as `length` numbers, each from `low` to `high`. */
interface FieldLayout {
  readonly field: keyof WeightedModel;
  readonly length: number;
  readonly low: number;
  readonly high: number;
}

const layoutOf = (training: PlanTraining): FieldLayout[] => [
  { field: 'centres', length: training.features.length + 1, low: TINY, high: 1 },
  { field: 'scales', length: training.features.length + 1, low: TINY, high: 1 },
  { field: 'coefficients', length: coefficientCount(training), low: -HUGE, high: HUGE },
  { field: 'basis', length: triangleSize(termCount(training)), low: -HUGE, high: HUGE },
  { field: 'rates', length: timeSteps(training), low: TINY, high: 2 },
  { field: 'ranks', length: timeSteps(training), low: 0, high: 1 },
  { field: 'gradientBound', length: 1, low: TINY, high: HUGE },
  { field: 'hessianBound', length: 1, low: TINY, high: HUGE },
  { field: 'residualSize', length: 1, low: TINY, high: HUGE },
  { field: 'residualLimit', length: 1, low: TINY, high: HUGE },
  { field: 'exposureLimit', length: 1, low: TINY, high: 1 },
];

const flushToZero = (value: number): number => (Math.abs(value) < TINY ? 0 : value);

const MILLION = 1_000_000;

/** The label's log-odds, in 4096ths. */
export const baseLogOdds = (scales: ColumnScales): number => {
  const yes = clamp(Math.round(labelCentre(scales) * MILLION), 1, MILLION - 1);
  return logOdds(yes, MILLION - yes);
};

/**
 * Encodes the model as 32-bit integers. The first is the label's log-odds, which the measurement of
 * the AUC reads. The others are the bits of floats.
 */
export const encodeModel = (training: PlanTraining, model: WeightedModel): number[] => {
  const reals = layoutOf(training).flatMap(({ field, low, high }) => {
    const values = [model[field]].flat();
    return values.map((value) => clamp(flushToZero(value), low, high));
  });
  return [baseLogOdds(model), ...new Int32Array(Float32Array.from(reals).buffer)];
};

const realsOf = (parameters: readonly number[]): number[] => [
  ...new Float32Array(Int32Array.from(parameters.slice(1)).buffer),
];

/** Whether `encodeModel` could have given these parameters. */
export const isModel = (training: PlanTraining, parameters: readonly number[]): boolean => {
  const limits = layoutOf(training).flatMap(({ length, low, high }) => range(length).map(() => ({ low, high })));
  const isInRange = (value: number, i: number): boolean =>
    value >= limits[i]!.low && value <= limits[i]!.high && (value === 0 || Math.abs(value) >= TINY);
  return parameters.length === 1 + limits.length && realsOf(parameters).every(isInRange);
};

export const decodeModel = (training: PlanTraining, parameters: readonly number[]): WeightedModel => {
  const unread = realsOf(parameters);
  const fields = new Map<keyof WeightedModel, Vector>();
  for (const { field, length } of layoutOf(training)) fields.set(field, unread.splice(0, length));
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

/** A fit's last round, made by hand so that each formula can be checked on round numbers. */
import {
  factorsOfTerms,
  range,
  type FitColumn,
  type FitSpec,
  type Measured,
  type ModelState,
  type WeightedModel,
  type WeightedSums,
} from '@scs/protocol/plan';
import { aWeightedState } from '@scs/protocol/testing/fit-state.ts';
import type { FitDesign } from '@scs/planner/formats';
import { total } from '../../numbers/total.ts';
import type { FitOutcome } from '../findings.ts';
import type { LastStep } from '../weighted/covariance.ts';
import { designWith } from './studies.ts';

export const measured = (values: readonly number[], noise = 0): Measured => ({ values, noise });

/** The upper triangle of a diagonal matrix. */
export const diagonal = (...entries: number[]): number[] =>
  entries.flatMap((entry, i) => range(entries.length - i).map((j) => (j === 0 ? entry : 0)));

export const anOutcome = (design: FitDesign, state: ModelState): FitOutcome => ({
  ...design,
  state,
  threshold: 60,
  countNoise: 1,
});

export const codesOf = (notes: readonly { readonly code: string }[] = []): string[] => notes.map(({ code }) => code);

export interface RoundChanges {
  readonly model?: Partial<WeightedModel>;
  readonly sums?: WeightedSums;
  /** Its diagonal. */
  readonly hessian?: number[];
  readonly gradient?: number[];
  readonly noise?: number;
}

/** By default, 1000 people give each standardized coefficient the value 0 and the error 0.1. */
export const aLastRound = (fit: FitSpec, columns: readonly FitColumn[], changes: RoundChanges = {}) => {
  const design = designWith({ ...fit, method: 'weighted' }, ...columns);
  const { training } = design;
  const zeros = factorsOfTerms(training).map(() => 0);
  const halves = range(training.features.length + 1).fill(0.5);
  const { hessian = zeros.map(() => 100), gradient = zeros, noise = 1e-8 } = changes;
  const model: WeightedModel = {
    centres: halves,
    scales: halves,
    coefficients: zeros,
    basis: zeros.flatMap((_, i) => [...zeros.slice(0, i), 1]),
    rates: [],
    ranks: [],
    gradientBound: 1,
    hessianBound: 1,
    residualSize: 1,
    residualLimit: 1,
    exposureLimit: 1,
    ...changes.model,
  };
  const sums: WeightedSums = {
    counts: measured([500, 500, 0]),
    newton: measured([...diagonal(...hessian), ...gradient], noise),
    meat: measured(diagonal(...hessian)),
    trace: measured([total(hessian)]),
    removed: measured([0]),
    tails: measured([0]),
    residuals: measured([100, 0, 0]),
    ...changes.sums,
  };
  return { training, model, sums, outcome: anOutcome(design, aWeightedState(training, model, sums)) };
};

export const aLastStep = (more: Partial<LastStep> = {}): LastStep => ({
  step: [0, 0],
  covariance: [
    [0.01, 0],
    [0, 0.01],
  ],
  inverseHessian: [
    [0.01, 0],
    [0, 0.01],
  ],
  noiseAlong: () => 0,
  isHidden: () => false,
  moving: [false, false],
  ...more,
});

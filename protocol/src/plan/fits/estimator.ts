/**
 * The interface of a fit, and of any other training in rounds (docs/design/models.md, "Fits for inference").
 *
 * A fit runs in rounds. In each, every person contributes a vector of integers, the Vaults add the
 * vectors up with noise, and `step` computes the next model from the totals. A segment is a part of
 * that vector with a contribution bound of its own. Fits compute with real numbers, so this file
 * also converts those to integers and back.
 */
import type { ModelCheck, NoisedSums, VectorSegment } from '../models/segments.ts';
import type { FeatureRow, PlanTraining } from '../models/plan.ts';
import type { ModelState } from '../models/state.ts';
import type { Vector } from './symmetric.ts';
import { unguardedScratch, type Scratch } from '../person-guard.ts';

export interface Estimator {
  /** Each round's part of the budget, in any unit. */
  readonly shares: (rounds: number) => readonly number[];
  readonly segments: (training: PlanTraining, round: number) => readonly VectorSegment[];
  readonly accepts: ModelCheck;
  /** `totals` has an entry for each segment. `before` is undefined in round 0. */
  readonly step: (training: PlanTraining, before: ModelState | undefined, totals: readonly NoisedSums[]) => ModelState;
}

/** Sums over people, and the standard deviation of the noise in each. */
export interface Measured {
  readonly values: Vector;
  readonly noise: number;
}

export interface RealSegment extends VectorSegment {
  readonly read: (total: NoisedSums, parameters: readonly number[]) => Measured;
}
interface Contribution {
  /** A longer vector of one person is clipped to this L2 norm. */
  readonly norm: number;
  /** Writes into a zeroed array. */
  readonly write: (row: FeatureRow, into: Float64Array) => void;
}

/** The norm of a whole round's vector. Rounding to integers then costs about the seventh digit. */
const ROUND_BOUND = 1 << 24;
/** The squares of the segments' bounds add up, so a share of the budget enters by its root. */
export const boundOfShare = (share: number): number => Math.floor(ROUND_BOUND * Math.sqrt(share));

/**
 * Makes a segment for vectors of real numbers. Each person's vector is clipped and scaled to
 * integers, and `read` scales the total back. `share` is the segment's part of its round's budget.
 */
export const realSegment = (
  length: number,
  share: number,
  contribution: (parameters: readonly number[], scratch: Scratch) => Contribution,
): RealSegment => {
  const bound = boundOfShare(share);
  return {
    length,
    bound,
    writer: (parameters, scratch) => {
      const { norm, write } = contribution(parameters, scratch);
      const reals = scratch(length);
      return (row, into) => {
        write(row, reals);
        let squaredNorm = 0;
        for (let i = 0; i < length; i++) squaredNorm += reals[i]! * reals[i]!;
        const factor = bound / Math.max(norm, Math.sqrt(squaredNorm));
        for (let i = 0; i < length; i++) into[i] = Math.round(reals[i]! * factor);
      };
    },
    read: ({ sums, deviation }, parameters) => {
      const unit = contribution(parameters, unguardedScratch).norm / bound;
      return { values: sums.map((sum) => Number(sum) * unit), noise: Math.max(Number(deviation), 1) * unit };
    },
  };
};

/** Returns 1 for a row without NULLs, and otherwise 0. A row ends with its label and this flag. */
export const completeness = ({ features }: PlanTraining, row: FeatureRow): number => row[features.length + 1]!;

const DEFAULT_COUNT_SHARE = 0.3;
const INCOMPLETE_INDEX = 2;

/**
 * Makes a segment of three counts: the people whose label lies in the lower half of its range,
 * those in the upper half, and those who have a NULL.
 */
export const countSegment = (training: PlanTraining, share: number = DEFAULT_COUNT_SHARE): RealSegment =>
  realSegment(3, share, () => ({
    norm: 1,
    write: (row, into) => {
      const label = row[training.features.length]!;
      const halfIndex = Number(2 * label > training.label!.most);
      into[completeness(training, row) ? halfIndex : INCOMPLETE_INDEX] = 1;
    },
  }));

/** NaN becomes `low`. */
export const clamp = (value: number, low: number, high: number): number => (value > low ? Math.min(value, high) : low);

/** `ModelState.memory` keeps sums for later rounds, in fixed point with this value for 1. */
const MEMORY_UNIT = 1 << 30;
/** Honest sums stay far below this, and the product with the unit stays below `WIDEST_SUM`. */
const MAX_REMEMBERED = 1e28;
const toFixedPoint = (value: number): bigint =>
  BigInt(Math.round(clamp(value, -MAX_REMEMBERED, MAX_REMEMBERED) * MEMORY_UNIT));

/** Writes each list as its length, its noise and its values. */
export const toMemory = (lists: readonly Measured[]): bigint[] =>
  lists.flatMap(({ values, noise }) => [values.length, noise, ...values]).map(toFixedPoint);

export const fromMemory = (memory: readonly bigint[]): Measured[] => {
  const numbers = memory.map((value) => Number(value) / MEMORY_UNIT);
  const lists: Measured[] = [];
  while (numbers.length > 0) {
    const [length = 0, noise = 0] = numbers.splice(0, 2);
    lists.push({ values: numbers.splice(0, length), noise });
  }
  return lists;
};

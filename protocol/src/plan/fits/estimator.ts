/**
 * The interface of a fit with standard errors, and the way of its real numbers through a round's
 * integers (ADR 0122).
 */
import type { ModelCheck, NoisedSums, VectorSegment } from '../models/learner.ts';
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
        let square = 0;
        for (let i = 0; i < length; i++) square += reals[i]! * reals[i]!;
        const factor = bound / Math.max(norm, Math.sqrt(square));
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

/** Counts the people whose label lies in the lower half, in the upper half, and who have a NULL. */
export const countSegment = (training: PlanTraining, share = 0.3): RealSegment =>
  realSegment(3, share, () => ({
    norm: 1,
    write: (row, into) => {
      const half = Number(2 * row[training.features.length]! > training.label!.most);
      into[completeness(training, row) ? half : 2] = 1;
    },
  }));

const MEMORY_UNIT = 1 << 30;
/** Honest sums stay far below this, and the product with the unit stays below `WIDEST_SUM`. */
const MAX_REMEMBERED = 1e28;
export const clamp = (value: number, low: number, high: number): number => (value > low ? Math.min(value, high) : low);

/** Writes each list as its length, its noise and its values. */
export const toMemory = (lists: readonly Measured[]): bigint[] =>
  lists
    .flatMap(({ values, noise }) => [values.length, noise, ...values])
    .map((value) => BigInt(Math.round(clamp(value, -MAX_REMEMBERED, MAX_REMEMBERED) * MEMORY_UNIT)));

export const fromMemory = (memory: readonly bigint[]): Measured[] => {
  const numbers = memory.map((value) => Number(value) / MEMORY_UNIT);
  const lists: Measured[] = [];
  while (numbers.length > 0) {
    const [length = 0, noise = 0] = numbers.splice(0, 2);
    lists.push({ values: numbers.splice(0, length), noise });
  }
  return lists;
};

/**
 * The contribution bounds behind a column, in the units of its statement. A bound is the most that
 * one person adds to a sum. A row limit is the most rows of one person that a table declares.
 */
import { factorOf } from '@scs/planner/formats';
import type { PrintableColumn, PrintableMeasure } from '../printable.ts';
import { ROW_LIMIT } from '../../tuning.ts';
import { isAdditive } from '../estimate/statistics.ts';
import type { EstimatedAggregate, EstimatedSum, PlainSum } from '../sums.ts';
import { roomForSharing } from '../row-limit.ts';
import { canClip, clipsWithinLimit } from './plain-sum.ts';
import { isClearCount } from './report.ts';
import { spreadOf } from './restored-sum.ts';

export interface StatedBound {
  /** The sum's label, as `--bound` takes it. */
  readonly sum: string;
  readonly unit: string | undefined;
  /** Divide `bound` by this to get `unit`. It is 100 if a join added up 9.25 as 925. */
  readonly divisor: number;
  readonly bound: number;
  /** Set if row limits apply: the most that they let a person add, and the highest of them. */
  readonly limit: { readonly norm: number; readonly rows: number } | undefined;
  /** Whether the bound clips only people who exceed the row limits. */
  readonly isLimit: boolean;
  /** Whether the noised count of clipped people clearly shows that some exceed the row limits. */
  readonly isExceeded: boolean;
  /**
   * Whether a count's or a sum's bound is far below what the row limits allow. A few people whom
   * the noise hides could then add much to the true total, unless its interval allows for them.
   */
  readonly isFarBelowLimit: boolean;
}

/** A plan rounds its bounds up, by less than this factor. */
const ROUNDING_SLACK = 1.001;

/** The row limits of a sum, unless the statement limits it as much, or its bound is above them. */
const applicableLimit = ({ sum, bound }: PlainSum): StatedBound['limit'] => {
  const { declared, maxNorm, limit: norm = Infinity } = sum;
  if (!declared) return undefined;
  const applies = norm < maxNorm && bound <= ROUNDING_SLACK * norm;
  return applies ? { norm, rows: declared.rows } : undefined;
};

/**
 * Estimates how many times the bound a person can add to all cells together. A bound is an L2 norm,
 * so a bound of 10 allows 10 in one cell, but 5 in each of four cells.
 */
const roomBySpread = ({ plain, losses }: EstimatedSum): number => {
  if (!losses) return 1;
  const widerSpread = losses.at(-1)!.widerSpread ?? 1;
  return Math.max(1, spreadOf(plain!.released, losses) * widerSpread);
};

const boundsOf = ({ answer, sums }: EstimatedAggregate, measure: PrintableMeasure): StatedBound[] => {
  const onlyLimitsClip = sums.every(({ losses, noEstimate }) => !losses && !noEstimate);
  return measure.sums.flatMap((index) => {
    const plain = sums[index]!.plain!;
    const { sum, bound } = plain;
    if (!canClip(bound, sum) || sum.squaresOf !== undefined) return [];
    const limit = applicableLimit(plain);
    const room = roomBySpread(sums[index]!) * roomForSharing(sum);
    const mayBeHigher = isAdditive(measure) && sums[index]!.allowance !== 'checked';
    return {
      sum: sum.label,
      unit: sum.unit,
      divisor: factorOf([measure], index, sum.scale),
      bound,
      limit,
      isLimit: limit !== undefined && !clipsWithinLimit(plain),
      isExceeded: onlyLimitsClip && answer.scaledDown !== undefined && isClearCount(answer.scaledDown),
      isFarBelowLimit: mayBeHigher && limit !== undefined && limit.norm >= ROW_LIMIT.far * bound * room,
    };
  });
};

/**
 * Lists a column's bounds. Empty if nobody can be clipped. With ROLLUP, each grouping has its own.
 */
export const statedBounds = ({ measures }: PrintableColumn, estimated: readonly EstimatedAggregate[]): StatedBound[] =>
  measures.flatMap(({ block, measure }) =>
    estimated.flatMap((one) => (one.aggregate.block === block ? boundsOf(one, measure) : [])),
  );

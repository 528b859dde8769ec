/** The contribution bounds behind a column, in the units of its statement. */
import type { PrintableColumn, PrintableMeasure } from '../printable.ts';
import { ROW_LIMIT } from '../../tuning.ts';
import { isAdditive } from '../estimate/statistics.ts';
import type { EstimatedAggregate } from '../sums.ts';
import { canClip, clipsWithinLimit } from './plain-sum.ts';
import { isClearCount } from './report.ts';
import { spreadOf } from './restored-sum.ts';

export interface StatedBound {
  /** The sum's label, as `--bound` takes it. */
  readonly sum: string;
  readonly unit: string | undefined;
  /** A join counts a decimal in parts, of which so many make one. */
  readonly divisor: number;
  readonly bound: number;
  /** Set if row limits apply: the most that they let a person add, and the highest of them. */
  readonly limit: { readonly norm: number; readonly rows: number } | undefined;
  /** Whether it clips only people beyond the row limits. */
  readonly isLimit: boolean;
  /** Whether such people stand out from the noise. */
  readonly isExceeded: boolean;
  /** Whether it is a total's, to which a few unseen people within the limit could add much. */
  readonly isFarBelowLimit: boolean;
}

const boundsOf = ({ answer, sums }: EstimatedAggregate, measure: PrintableMeasure): StatedBound[] => {
  const onlyLimitsClip = sums.every(({ losses, noEstimate }) => !losses && !noEstimate);
  const divisor = (measure.divisor ?? 1) ** (measure.statistic.kind === 'variance' ? 0.5 : 1);
  return measure.sums.flatMap((index) => {
    const plain = sums[index]!.plain!;
    const { sum, bound } = plain;
    if (!canClip(bound, sum) || sum.squaresOf !== undefined) return [];
    const { label, unit, scale, declared, limit: norm = Infinity } = sum;
    // A plan rounds its bounds up.
    const limit = declared && norm < sum.maxNorm && bound <= 1.001 * norm ? { norm, rows: declared.rows } : undefined;
    const isLimit = limit !== undefined && !clipsWithinLimit(plain);
    const { losses } = sums[index]!;
    // A bound has room for more rows the more cells they lie in.
    const spread = losses ? Math.max(1, spreadOf(plain.released, losses) * (losses.at(-1)!.widerSpread ?? 1)) : 1;
    return {
      sum: label,
      unit,
      divisor: scale === 'count' || scale === 'square' ? 1 : divisor,
      bound,
      limit,
      isLimit,
      isExceeded: onlyLimitsClip && answer.scaledDown !== undefined && isClearCount(answer.scaledDown),
      isFarBelowLimit: limit !== undefined && isAdditive(measure) && norm >= ROW_LIMIT.far * bound * spread,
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

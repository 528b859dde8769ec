/** Turns the tables' row limits into the most that one person counts for in a sum. */
import type { PresentedSum, WithLimit } from '@scs/planner/formats';
import type { NormHistogram } from './clipping/histogram.ts';
import { ROW_LIMIT } from '../tuning.ts';

export interface JoinSize {
  readonly vaults: number;
  readonly sides: number;
}

/**
 * Adds the `limit` that follows from a sum's declared row limits. In a join, a person may have a
 * table's rows in each Vault of its side.
 */
export const withLimit = <Sum extends Pick<PresentedSum, 'declared'>>(sum: Sum, join?: JoinSize): Sum & WithLimit => {
  if (!sum.declared) return sum;
  const vaultsOfSide = join ? Math.max(1, join.vaults - join.sides + 1) : 1;
  return { ...sum, limit: sum.declared.norm * vaultsOfSide ** sum.declared.tables, isLimitAssumed: join !== undefined };
};

/**
 * How many times its `limit` a sum's estimate allows a person. Subjects who share an identifier pass the limit, and
 * may be too few to refute it.
 */
export const roomForSharing = ({ declared }: Pick<PresentedSum, 'declared'>): number =>
  declared?.mayBeShared ? ROW_LIMIT.timesIfShared : 1;

/**
 * The limit that applies to a sum with this histogram. Infinite without a limit, under weights of
 * cells, and where the histogram refutes a join's.
 */
export const limitUnder = (
  { limit = Infinity, isLimitAssumed }: WithLimit,
  histogram?: NormHistogram | null,
): number => {
  if (!histogram) return limit;
  const { values, edges, deviation, weights } = histogram;
  const isRefuted =
    isLimitAssumed && edges.some((edge, bin) => edge >= limit && values[bin + 1]! > ROW_LIMIT.exceeded * deviation);
  return weights || isRefuted ? Infinity : limit;
};

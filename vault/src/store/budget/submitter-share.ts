/** The share of the budget that a submitter's rule gives it (rule C5). It is public (B4). */
import { percentText } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';
import { IS_AMONG_ADDRESSES, type Counted, type QuotaRequest } from './quotas.ts';

/**
 * Says why the task does not fit into `share`, which is in micro-rho, if it does not. Tasks from
 * `periodStart` on count even if the masters have replenished the usage since.
 */
export const shareProblem = async (
  sql: Sql,
  { addresses, usage, ask }: Counted & Pick<QuotaRequest, 'usage' | 'ask'>,
  share: bigint,
  periodStart?: number,
): Promise<string | undefined> => {
  const taken = await sql.bigint(
    `SELECT coalesce(sum(ask), 0)::BIGINT AS taken FROM reservations r
      WHERE ${IS_AMONG_ADDRESSES} AND usage = $usage AND state <> 'released'
        AND (NOT EXISTS (SELECT 1 FROM former_reservations f WHERE f.id = r.id)
          OR task IN (SELECT task FROM quota_uses WHERE time >= $start::BIGINT))`,
    { addresses: addresses.join(), usage, start: periodStart === undefined ? null : BigInt(periodStart) },
  );
  const left = share - taken;
  if (ask <= left) return undefined;
  const remainder = left > 0n ? `${percentText(left, share)} of it is left` : 'nothing is left';
  return `the task takes more of the budget for ${usage} than the rule for this submitter leaves, and ${remainder}: ask for a smaller epsilon, or wait until budgets come back`;
};

/** Counts how consents changed by month, for the Vault's owners. Erased people are not counted. */
import type { VaultSummary } from '@scs/protocol/rules';
import type { Sql } from '../database/database.ts';
import { lastAccount } from './accounts.ts';
import { coverBegunSql } from './bases.ts';
import { GROUND_TIME, LATEST_CONSENT_SQL, objectionsSql } from './consents.ts';
import { wishesSql } from './wishes.ts';

/** This many accounts are counted at a time, which bounds the memory. */
const ACCOUNTS_PER_READ = 262_144;
const IN_RANGE = `id >= $from::BIGINT AND id < $from::BIGINT + ${ACCOUNTS_PER_READ}`;

/**
 * Counts the grants and revocations that changed somebody's state, by usage and month:
 * 1. `dated` gives each consent its time, `since`. A grant on a ground, which the enterprise stated
 *    in place of the person's decision, counts from when it was `stated`. So does a source's basis.
 *    Neither counts for a person who objects to another usage.
 * 2. `states` has one state per person, usage and moment. All times before `$first` are one moment.
 * 3. `changes` adds the state `before`, which is NULL at a person's first moment.
 *
 * Changes before `$first` have the month ''. Future times count for the current month.
 */
const CHANGES_SQL = `
  WITH entries AS (
    SELECT c.*, stated
      FROM (SELECT id, usage, granted, time FROM ${wishesSql(IN_RANGE)}) c
      LEFT JOIN (FROM grounds WHERE ${IN_RANGE}) g ON g.id = c.id AND g.usage = c.usage AND time = ${GROUND_TIME} AND granted
    UNION ALL SELECT id, usage, true, ${GROUND_TIME}, stated FROM ${coverBegunSql(IN_RANGE)}),
  dated AS (
    SELECT c.*, coalesce(stated, c.time) AS since FROM entries c
      ANTI JOIN ${objectionsSql(IN_RANGE)} o ON o.id = c.id AND objected <> c.usage AND stated IS NOT NULL
      -- A decision wins over a ground, even over one that was stated later.
      QUALIFY stated IS NULL OR since = min(since) OVER (PARTITION BY c.id, c.usage)),
  states AS (
    SELECT id, usage, greatest(since, $first::BIGINT - 1) AS moment, ${LATEST_CONSENT_SQL} AS granted FROM dated GROUP BY ALL),
  changes AS (SELECT *, lag(granted) OVER (PARTITION BY id, usage ORDER BY moment) AS before FROM states)
  SELECT usage, CASE WHEN moment < $first::BIGINT THEN '' ELSE strftime(epoch_ms(least(moment, $now::BIGINT)), '%Y-%m') END AS month,
      count(*) FILTER (granted AND before IS NOT TRUE) AS granted, count(*) FILTER (before AND NOT granted) AS revoked,
      count(*) FILTER (before IS NULL AND NOT granted) AS uncounted
    FROM changes GROUP BY ALL`;

export const consentHistory = async (sql: Sql, firstMonth: string, now: number): Promise<VaultSummary['consents']> => {
  const period = { first: BigInt(Date.parse(firstMonth)), now: BigInt(now) };
  const last = Number(await lastAccount(sql));
  const counts = new Map<string, VaultSummary['consents'][number]>();
  for (let from = 0; from <= last; from += ACCOUNTS_PER_READ)
    for (const row of await sql.rows(CHANGES_SQL, { ...period, clock: period.now, from })) {
      const group = { usage: String(row['usage']), month: String(row['month']) };
      const key = `${group.usage} ${group.month}`;
      const { granted = 0, revoked = 0, uncounted = 0 } = counts.get(key) ?? {};
      const allUncounted = uncounted + Number(row['uncounted']);
      counts.set(key, {
        ...group,
        granted: granted + Number(row['granted']),
        revoked: revoked + Number(row['revoked']),
        ...(allUncounted > 0 && { uncounted: allUncounted }),
      });
    }
  return [...counts].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, count]) => count);
};

/**
 * A pilot's Vault counts the calendar year by its own clock, over all usages and tables (rule A4).
 * No replenishment touches these sums, and they depend on no subject (B4). Later years count too,
 * so a clock that is set back frees nothing.
 */
import { percentText } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';

const yearStart = (time: number): bigint => BigInt(Date.UTC(new Date(time).getUTCFullYear(), 0));

/** A task whose slice has read records counts even if the masters have given its budget back. */
export const yearProblem = async (sql: Sql, ask: bigint, limit: bigint, now: number): Promise<string | undefined> => {
  const taken = await sql.bigint(
    `SELECT coalesce(sum(r.ask), 0)::BIGINT FROM reservations r JOIN quota_uses q USING (task)
      WHERE q.time >= $start::BIGINT
        AND (r.state <> 'released' OR task IN (SELECT task FROM access WHERE what = 'opened'))`,
    { start: yearStart(now) },
  );
  const left = limit - taken;
  if (ask <= left) return undefined;
  return `the task takes ${percentText(ask, limit)} of what this Vault allows in a year, over all tables and usages, and ${percentText(left > 0n ? left : 0n, limit)} is left: ask for a smaller epsilon, or wait until 1 January`;
};

/**
 * Masters can have a slice start again and again for one charge, and time each run. The limit is
 * above the 7,700 cheapest tasks that a year of the policy `study` pays for.
 */
export const MAX_OPENINGS_A_YEAR = 10_000n;

export const hasOpeningsLeft = async (sql: Sql, now: number): Promise<boolean> =>
  (await sql.countRows(`access WHERE what = 'opened' AND time >= ${yearStart(now)}`)) < MAX_OPENINGS_A_YEAR;

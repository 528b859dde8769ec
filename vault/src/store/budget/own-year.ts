/**
 * The yearly limits that a Vault's owner has accepted (rules A4, C5). The Vault sums the budget that
 * tasks asked for in the calendar year, by its own clock. No replenishment touches these sums, and
 * they depend on no subject (B4). Later years count too, so a clock that is set back frees nothing.
 */
import { percentText } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';
import { IS_AMONG_ADDRESSES, type Counted, type QuotaRequest } from './quotas.ts';

const yearStart = (time: number): bigint => BigInt(Date.UTC(new Date(time).getUTCFullYear(), 0));

/** The limits for one task, in micro-rho. */
export interface YearLimits {
  /** For all tasks of the year. */
  readonly all: bigint;
  /** For those of the task's usage, if the owner has limited that. */
  readonly usage?: bigint;
  /** For those of the task's submitter, if its rule has a share. */
  readonly submitter?: bigint;
}

const SCOPES = [
  { scope: 'submitter', code: 'ShareExhausted', allowed: 'the rule for this submitter allows in a year' },
  { scope: 'all', code: 'YearExhausted', allowed: 'this Vault allows in a year, over all tables and usages' },
  { scope: 'usage', code: 'YearExhausted', allowed: 'this Vault allows in a year for that usage' },
] as const;
const IS_IN_SCOPE = { submitter: IS_AMONG_ADDRESSES, all: 'true', usage: 'r.usage = $usage' };

/**
 * A reservation `r` counts unless its budget was given back (`released`). Release 6 of the software
 * gave back the budget of some tasks that had read records, and those count all the same.
 */
const IS_COUNTED = "(r.state <> 'released' OR task IN (SELECT task FROM access WHERE what = 'opened'))";

export const yearRefusal = async (
  sql: Sql,
  { addresses, usage, ask, time }: Counted & QuotaRequest,
  limits: YearLimits,
): Promise<{ readonly code: 'ShareExhausted' | 'YearExhausted'; readonly message: string } | undefined> => {
  for (const { scope, code, allowed } of SCOPES) {
    const limit = limits[scope];
    if (limit === undefined) continue;
    const taken = await sql.bigint(
      `SELECT coalesce(sum(r.ask), 0)::BIGINT FROM reservations r JOIN quota_uses q USING (task)
        WHERE q.time >= $start::BIGINT AND ${IS_COUNTED} AND ${IS_IN_SCOPE[scope]}`,
      { start: yearStart(time), addresses: addresses.join(), usage },
    );
    const left = limit > taken ? limit - taken : 0n;
    if (ask <= left) continue;
    const message = `the task takes ${percentText(ask, limit)} of what ${allowed}, and ${percentText(left, limit)} is left: ask for a smaller epsilon, or wait until 1 January`;
    return { code, message };
  }
  return undefined;
};

/**
 * A pilot's limit on opened slices. Masters can time each opening, and can have a task's pods start
 * again. The limit is above the 7,700 cheapest tasks that a year of the policy `study` pays for.
 */
export const MAX_OPENINGS_A_YEAR = 10_000n;

export const hasOpeningsLeft = async (sql: Sql, now: number): Promise<boolean> =>
  (await sql.countRows(`access WHERE what = 'opened' AND time >= ${yearStart(now)}`)) < MAX_OPENINGS_A_YEAR;

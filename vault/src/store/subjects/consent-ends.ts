/**
 * A row of consents may name a time at which the consent ends (rule C4). The end is stored, and compared with the clock
 * whenever facts are gathered. It belongs to the grant of the time `since`, and yields only to a *renewal*: a later grant
 * that is her own, or comes from a file with a column of ends. Any other grant may know nothing of the end.
 */
import type { Sql } from '../database/database.ts';
import { listedRows, parseListed } from '../journaling/listed-rows.ts';
import { NO_ACCOUNTS } from './accounts.ts';

/** The `ends` of a renewal that is stated to have no end. */
export const NEVER = Number.MAX_SAFE_INTEGER;

/** Selects (id, usage, time). A refused file stores ends without their grants, and those renew nothing. */
const renewalsSql = (which: string): string => `(SELECT id, usage, time FROM own_grants WHERE ${which}
  UNION ALL SELECT id, usage, time FROM (SELECT id, usage, since AS time FROM consent_ends WHERE ends > since AND ${which})
    SEMI JOIN (FROM consents WHERE granted AND ${which}) USING (id, usage, time))`;

/** Selects (id, usage, granted, time): the ends that `$clock` has passed without a renewal, as revocations. */
export const passedEndsSql = (which: string): string =>
  `(SELECT id, usage, false AS granted, ends AS time FROM (FROM consent_ends WHERE ends <= $clock::BIGINT AND ${which}) e
     ANTI JOIN ${renewalsSql(which)} r ON r.id = e.id AND r.usage = e.usage AND r.time > e.since AND r.time <= e.ends)`;

/** The journal lists an account, a usage, `since` and the end. */
const LISTED_END = /^(\d{1,18}) ([a-z]{1,20}) (\d{1,18}) (\d{1,18})$/;

const applyChangedEnds = async (sql: Sql): Promise<void> => {
  await sql.run(
    'DELETE FROM consent_ends e USING changed_ends c WHERE c.id = e.id AND c.usage = e.usage AND c.since = e.since',
  );
  await sql.run('INSERT INTO consent_ends FROM changed_ends ORDER BY id');
};

export const replayEnds = async (sql: Sql, rows: string): Promise<void> => {
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE changed_ends AS SELECT e[1]::BIGINT AS id, e[2] AS usage, e[3]::BIGINT AS since, e[4]::BIGINT AS ends
       FROM unnest(from_json($ends, '[["VARCHAR"]]')) t(e)`,
    { ends: JSON.stringify(parseListed(rows, LISTED_END)) },
  );
  await applyChangedEnds(sql);
  await sql.dropTables('changed_ends');
};

/**
 * Stores the ends in `source` (id, usage, since, ends), and counts the changes. `ends` is NULL for a grant that is stated
 * to have no end. Most grants are such, so that is stored only where it lifts or renews an end.
 * Unless `mayExtend` is set, an end only moves to an earlier time. `changedEnds` must follow.
 */
export const storeEnds = async (sql: Sql, source: string, mayExtend: boolean): Promise<bigint> => {
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE changed_ends AS SELECT id, usage, since, n.ends
       FROM (SELECT id, usage, since, coalesce(min(ends), ${NEVER}) AS ends FROM ${source} s
         SEMI JOIN (FROM consent_ends UNION ALL BY NAME FROM ${source} WHERE ends IS NOT NULL) known
           ON known.id = s.id AND known.usage = s.usage AND known.since <= s.since GROUP BY ALL) n
       LEFT JOIN consent_ends e USING (id, usage, since)
       WHERE ${mayExtend ? 'n.ends IS DISTINCT FROM e.ends' : `n.ends < coalesce(e.ends, ${NEVER})`}`,
  );
  const count = await sql.countRows('changed_ends');
  await (count > 0n ? applyChangedEnds(sql) : sql.dropTables('changed_ends'));
  return count;
};

/** Yields the journal's entries for the changes that `storeEnds` has counted, if there were any. */
export const changedEnds = async function* (sql: Sql, count: bigint): AsyncGenerator<object, void> {
  if (count === 0n) return;
  for await (const ends of listedRows(sql, 'changed_ends', 'id, usage, since, ends'))
    yield { accounts: NO_ACCOUNTS, packed: [], ends };
  await sql.dropTables('changed_ends');
};

/**
 * A row of consents may name a time at which the consent ends (rule C4). The end is stored, and compared with the clock
 * whenever facts are gathered. It belongs to the grant of the time `since`, so a later grant is a renewal and outlasts it.
 */
import type { Sql } from '../database/database.ts';
import { listedRows, parseListed } from '../journaling/listed-rows.ts';
import { NO_ACCOUNTS } from './accounts.ts';

/** Selects (id, usage, granted, time): the ends that `$clock` has passed, as revocations. */
export const passedEndsSql = (which: string): string =>
  `(SELECT id, usage, false AS granted, ends AS time FROM (FROM consent_ends WHERE ends <= $clock::BIGINT AND ${which}) e
     ANTI JOIN (SELECT id AS renewer, usage AS renewed, time FROM consents WHERE granted AND ${which})
       ON renewer = e.id AND renewed = e.usage AND time > since)`;

/** The journal lists an account, a usage, `since` and the end. An end of 0 removes the stored one. */
const LISTED_END = /^(\d{1,18}) ([a-z]{1,20}) (\d{1,18}) (\d{1,18})$/;

const applyChangedEnds = async (sql: Sql): Promise<void> => {
  await sql.run(
    'DELETE FROM consent_ends e USING changed_ends c WHERE c.id = e.id AND c.usage = e.usage AND c.since = e.since',
  );
  await sql.run('INSERT INTO consent_ends FROM changed_ends WHERE ends > 0 ORDER BY id');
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
 * to have no end. Unless `mayExtend` is set, an end only moves to an earlier time. `changedEnds` must follow.
 */
export const storeEnds = async (sql: Sql, source: string, mayExtend: boolean): Promise<bigint> => {
  const isChange = mayExtend ? 'n.ends IS DISTINCT FROM e.ends' : 'n.ends < e.ends OR (n.ends > 0 AND e.ends IS NULL)';
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE changed_ends AS SELECT id, usage, since, coalesce(n.ends, 0) AS ends
       FROM (SELECT id, usage, since, min(ends) AS ends FROM ${source} GROUP BY ALL) n
       LEFT JOIN consent_ends e USING (id, usage, since) WHERE ${isChange}`,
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

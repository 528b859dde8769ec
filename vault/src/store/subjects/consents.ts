/**
 * Consents in SQL (rules C1, C4). This makes the same decision as
 * `protocol/src/rules/budget/consent.ts`, for all subjects at once.
 */
import { guessSubjectKind, normalizeName, normalizeSubject } from '@scs/ingest';
import type { Sql } from '../database/database.ts';
import { hasRows } from '../database/tables.ts';
import { namingOf, normalFormOf } from './spellings.ts';
import { forgetImportedObjects, recordErasure } from './erasures.ts';
import { appendJournal } from '../journaling/table.ts';
import { eraseRecords } from '../records.ts';
import { accountBatches, NO_ACCOUNTS, subjectHashSql, type AccountRange, type NewAccounts } from './accounts.ts';
import { accountsReachedBy } from './twins.ts';

/** For each account and usage, the latest entry wins. A revocation wins a tie. */
export const LATEST_CONSENT_SQL = 'arg_max(granted, 2 * time + (NOT granted)::BIGINT)';
/** A grant on a stated ground has this time, so that every decision wins over it. */
export const GROUND_TIME = 0;
/** A table expression of the accounts that consent to `$usage`. */
export const CONSENTING = `(SELECT id FROM (SELECT id, ${LATEST_CONSENT_SQL} AS granted FROM consents WHERE usage = $usage GROUP BY id) WHERE granted)`;

/**
 * One journal entry's part of the added consents. `said` is a comma-separated list of `id usage
 * granted time`.
 */
interface AddedConsents {
  readonly accounts: NewAccounts;
  readonly said: string;
}
/**
 * Adds the consents in `source` (columns id, usage, granted, time). `addedConsents` yields their
 * journal entries.
 */
export const addConsents = async (sql: Sql, source: string): Promise<void> => {
  await sql.run(`INSERT INTO consents SELECT id, usage, granted, time FROM ${source} ORDER BY id`);
  if (await hasRows(sql, `${source} JOIN erasures USING (id)`)) await forgetImportedObjects(sql);
};

/**
 * Batch sizes for queries and journal entries. `MAX_HASHES` in `accounts.ts` explains why entries
 * are small.
 */
const ENTRIES_PER_QUERY = 40;
const CONSENTS_PER_ENTRY = 1_000;
/** The order within an entry means nothing, because the time of a consent decides. */
const encodeConsents = async function* (sql: Sql, source: string): AsyncGenerator<string, void> {
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE said AS SELECT (row_number() OVER () - 1) // ${CONSENTS_PER_ENTRY} AS entry, *
       FROM (SELECT id, usage, granted, time FROM ${source} ORDER BY id, usage, time)`,
  );
  for (let from = 0; ; from += ENTRIES_PER_QUERY) {
    const entries = await sql.rows(
      `SELECT string_agg(concat_ws(' ', id, usage, granted, time), ',') AS said FROM said
         WHERE entry >= ${from} AND entry < ${from + ENTRIES_PER_QUERY} GROUP BY entry ORDER BY entry`,
    );
    for (const { said } of entries) yield String(said);
    if (entries.length < ENTRIES_PER_QUERY) break;
  }
  await sql.run('DROP TABLE said');
};
/** Yields at least one journal entry for the added consents, with the new accounts first. */
export const addedConsents = async function* (
  sql: Sql,
  source: string,
  range: AccountRange,
): AsyncGenerator<AddedConsents, void> {
  let accounts: NewAccounts = NO_ACCOUNTS;
  for await (const piece of accountBatches(sql, range)) {
    if (accounts !== NO_ACCOUNTS) yield { accounts, said: '' };
    accounts = piece;
  }
  let yielded = false;
  for await (const said of encodeConsents(sql, source)) {
    yield { accounts, said };
    [accounts, yielded] = [NO_ACCOUNTS, true];
  }
  if (!yielded) yield { accounts, said: '' };
};

/**
 * Erases a subject's records, consents and identity (C4). The account and its ledger remain under
 * the keyed hash. Returns false for an unknown subject.
 */
export const eraseSubject = async (
  sql: Sql,
  name: string,
  recordTables: readonly string[],
  now: number,
  subjectKey: string,
): Promise<boolean> => {
  const reached = await accountsReachedBy(sql, name, 'erasure');
  for (const { id, subject } of reached)
    await eraseNow(sql, id, await hashesOfNormalForms(sql, id, subject, subjectKey), recordTables, now);
  return reached.length > 0;
};
/**
 * An erased account is also known by the hashes of its name's normal forms, so that every spelling
 * finds the spent budget. That includes the form of a kind that the Vault may declare later.
 */
const hashesOfNormalForms = async (
  sql: Sql,
  id: bigint,
  subject: string,
  subjectKey: string,
): Promise<readonly string[]> => {
  const guessed = normalizeSubject(subject, { kind: guessSubjectKind(subject) }) ?? subject;
  const spelled = await sql.rows('SELECT name FROM spellings WHERE id = $id::BIGINT', { id });
  const forms = [normalizeName(subject), normalFormOf(subject, await namingOf(sql)), guessed];
  const hashes: string[] = [];
  for (const name of new Set([subject, ...forms, ...spelled.map((row) => String(row['name']))])) {
    const [row] = await sql.rows(`SELECT ${subjectHashSql('$name')} AS hash`, { name, subjectKey });
    hashes.push(String(row!['hash']));
  }
  return hashes;
};
const eraseNow = async (
  sql: Sql,
  id: bigint,
  hashes: readonly string[],
  recordTables: readonly string[],
  now: number,
): Promise<void> => {
  // The time is never before the subject's latest consent, so that a wrong clock cannot undo the
  // erasure.
  const [row] = await sql.rows(
    'SELECT greatest($now::BIGINT, max(time))::BIGINT AS time FROM consents WHERE id = $id::BIGINT',
    {
      id,
      now,
    },
  );
  const time = row!['time'] as bigint;
  await eraseAccount(sql, id, recordTables, hashes);
  const { sequence } = await appendJournal(sql, 'erase', { account: id, time, hashes });
  await recordErasure(sql, id, sequence, time);
};

/**
 * Deletes an account's records, consents and name. Its ledger remains, under its own hash and
 * `hashes`.
 */
export const eraseAccount = async (
  sql: Sql,
  id: bigint,
  recordTables: readonly string[],
  hashes: readonly string[] = [],
): Promise<void> => {
  await eraseRecords(sql, id);
  for (const table of recordTables) await sql.run(`DELETE FROM ${table} WHERE subject = $id::BIGINT`, { id });
  await sql.run('DELETE FROM consents WHERE id = $id::BIGINT', { id });
  await sql.run('DELETE FROM grounds WHERE id = $id::BIGINT', { id });
  await sql.run('DELETE FROM own_revocations WHERE id = $id::BIGINT', { id });
  await sql.run('DELETE FROM undated_revocations WHERE id = $id::BIGINT', { id });
  await sql.run('DELETE FROM audience_members WHERE id = $id::BIGINT', { id });
  await sql.run('DELETE FROM feature_values WHERE id = $id::BIGINT', { id });
  await sql.run('DELETE FROM subject_keys WHERE id = $id::BIGINT', { id });
  await sql.run('DELETE FROM subjects WHERE id = $id::BIGINT', { id });
  await sql.run('DELETE FROM spellings WHERE id = $id::BIGINT', { id });
  await sql.run(
    `INSERT INTO nameless FROM (SELECT id, hash FROM accounts WHERE id = $id::BIGINT
       UNION SELECT $id::BIGINT, unnest(string_split(nullif($hashes, ''), ','))) EXCEPT FROM nameless WHERE id = $id::BIGINT`,
    { id, hashes: hashes.join() },
  );
};

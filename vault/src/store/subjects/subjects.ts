/**
 * Data subjects (rule C4). Each has a permanent ID and a keyed hash, and a name until they are
 * erased.
 */
import type { Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';
import { accountHashes, type NewAccounts } from './accounts.ts';
import { isAnyUnnamed, unnamedMatchesSql } from './aliases.ts';
import { LAST_ERASURES, recordErasure, revokeForErasure, STILL_ERASED } from './erasures.ts';
import { IS_NO_CODE } from './name-forms.ts';
import { enrol, identify, IS_TWIN_OF_ERASED } from './people.ts';
import { nameCodeSql, namesakesOf, namingOf, normalFormOf } from './spellings.ts';

export { MAX_NAME_LENGTH as MAX_SUBJECT_LENGTH } from '@scs/ingest';

/** Looks up a subject by their exact name, or else by another spelling of it. */
export const subjectId = async (sql: Sql, subject: string): Promise<bigint | undefined> => {
  const { own, caseTwins } = await namesakesOf(sql, subject);
  if (own.length > 0 || caseTwins.length === 0) return own[0]?.id;
  // As in `identify`, an address that was erased keeps its one account in every letter case.
  const [twin] = await sql.rows(
    `SELECT id FROM (SELECT id, subject AS name FROM subjects WHERE id IN (${caseTwins.map(({ id }) => id).join()}))
       SEMI JOIN erasures USING (id) WHERE ${IS_NO_CODE} ORDER BY id`,
  );
  return twin?.['id'] as bigint | undefined;
};

/**
 * A restore leaves accounts without their names until their files come again. This gives one its
 * name back, and creates no account. It returns that account, whose twins the caller must search for.
 */
export const recallName = async (sql: Sql, subject: string, subjectKey: string): Promise<bigint | undefined> => {
  const isErased = `id IN (SELECT id FROM ${STILL_ERASED})`;
  const named = `subjects WHERE name_code = ${nameCodeSql('$subject')} AND subject = $subject`;
  if (!(await isAnyUnnamed(sql)) || (await sql.hasRows(named, { subject }))) return undefined;
  await sql.run('CREATE OR REPLACE TEMP TABLE recalled AS SELECT $subject AS written', { subject });
  // `identify` fills the temporary table `people`, and sets `spelling` only for an account without
  // a name. `enrol` then names the accounts that remain in that table.
  await identify(sql, 'recalled', subjectKey);
  await sql.run(`DELETE FROM people WHERE spelling IS NULL OR ${isErased}`);
  await enrol(sql, subjectKey);
  const [row] = await sql.rows('SELECT id FROM people');
  await sql.dropTables('recalled', 'people');
  return row?.['id'] as bigint | undefined;
};

/** Checks whether a restore has left this subject's account without its name. */
export const isUnnamed = async (sql: Sql, subject: string, subjectKey: string): Promise<boolean> => {
  if ((await subjectId(sql, subject)) !== undefined) return false;
  const naming = await namingOf(sql);
  const matches = unnamedMatchesSql('(SELECT $name AS name)', naming.kind);
  return sql.hasRows(`${matches} WHERE is_own`, { name: normalFormOf(subject, naming), subjectKey });
};

/** Finds the account of somebody who is still erased, and does not give it her name back. */
export const erasedAccountOf = async (sql: Sql, subject: string, subjectKey: string): Promise<bigint | undefined> => {
  if (!(await sql.hasRows(STILL_ERASED))) return undefined;
  await sql.run('CREATE OR REPLACE TEMP TABLE sought AS SELECT $subject AS written', { subject });
  await identify(sql, 'sought', subjectKey);
  const [row] = await sql.rows(`SELECT id FROM people SEMI JOIN ${STILL_ERASED} USING (id)`);
  await sql.dropTables('sought', 'people');
  return row?.['id'] as bigint | undefined;
};

/**
 * Enrols one subject. A known subject costs only a lookup. An erased code's twin may be another person, so it gets
 * an account of its own. It may also be the same person, so that account begins as erased, and no basis covers it.
 * `journalErasure` adds that entry to the journal, and returns its sequence.
 */
export const enrolOne = async (
  sql: Sql,
  subject: string,
  subjectKey: string,
  journalErasure = async (entry: object): Promise<bigint> => (await appendJournal(sql, 'erase', entry)).sequence,
): Promise<{ readonly id: bigint; readonly accounts: NewAccounts }> => {
  const known = (await namesakesOf(sql, subject)).own[0]?.id;
  if (known !== undefined) return { id: known, accounts: { first: known, hashes: '' } };
  await sql.run('CREATE OR REPLACE TEMP TABLE newcomer AS SELECT $subject AS written', { subject });
  await identify(sql, 'newcomer', subjectKey);
  const [erasure] = await sql.rows(
    `SELECT time, id IN (SELECT id FROM own_revocations) AS is_own FROM ${LAST_ERASURES}
       WHERE id IN (SELECT id FROM people WHERE ${IS_TWIN_OF_ERASED})`,
  );
  if (erasure) await sql.run('UPDATE people SET id = NULL');
  const range = await enrol(sql, subjectKey);
  const accounts = { first: range.first, hashes: await accountHashes(sql, range) };
  const id = await sql.bigint('SELECT id FROM people');
  await sql.dropTables('newcomer', 'people');
  if (!erasure) return { id, accounts };

  const time = erasure['time'] as bigint;
  const by = erasure['is_own'] === true ? 'subject' : 'operator';
  await revokeForErasure(sql, id, by);
  await recordErasure(sql, id, await journalErasure({ account: id, time, by, accounts }), time);
  return { id, accounts: { first: id, hashes: '' } };
};

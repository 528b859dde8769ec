/** Erases a person from each table, as `tables.ts` declares (rule C4). */
import { guessSubjectKind, normalizeName, normalizeSubject } from '@scs/ingest';
import type { Sql } from '../database/database.ts';
import { isAnyUnnamed, unnamedMatchesSql, withRecordsSql } from '../subjects/aliases.ts';
import { sameFormSql } from '../subjects/name-forms.ts';
import {
  ANY_CASE,
  DECLARES_CODES,
  declaresCodes,
  nameCodeSql,
  namesakesOf,
  namingOf,
  normalFormOf,
} from '../subjects/spellings.ts';
import { recordErasure, revokeForErasure, type Eraser } from '../subjects/erasures.ts';
import { appendEntries, appendJournal } from '../journaling/table.ts';
import { keysOwnedBy } from '../links/key-owners.ts';
import { lastUploadsOf, recordErasedUploads } from '../receipts/erased-uploads.ts';
import { eraseRecords } from '../records.ts';
import { subjectHashSql, type NewAccounts } from '../subjects/accounts.ts';
import { awaitErasure } from '../subjects/awaited-erasures.ts';
import { enrolOne, recallName } from '../subjects/subjects.ts';
import { searchFor, updateTwins } from '../subjects/twin-search.ts';
import { twinsOfAccount } from '../subjects/twins.ts';
import { declaredTables, tablesOfDomains } from './tables.ts';

interface Account {
  readonly id: bigint;
  readonly subject: string;
}

/** Returns the accounts that a restore has left without a name, and that the name surely means. */
const unnamedAccountsOf = async (sql: Sql, written: string, subjectKey: string): Promise<Account[]> => {
  if (!(await isAnyUnnamed(sql))) return [];
  const naming = await namingOf(sql);
  const name = normalFormOf(written, naming);
  const isCode = guessSubjectKind(name) === 'code' || (await declaresCodes(sql));
  const matches = `${unnamedMatchesSql('(SELECT $name AS name)', naming.kind)} WHERE is_own OR ${!isCode}`;
  const ids = await sql.texts(`SELECT id FROM ${matches} ORDER BY id`, { name, subjectKey });
  return ids.map((id) => ({ id: BigInt(id), subject: name }));
};

/**
 * Returns the accounts that are surely this person's. A near spelling may be another person's, and an erasure can't be
 * undone, so that account only hears of the erasure (`wishes.ts`).
 */
export const accountsToErase = async (sql: Sql, written: string, subjectKey: string): Promise<readonly Account[]> => {
  const { own } = await namesakesOf(sql, written);
  const same = await sql.rows(
    `SELECT id, subject FROM subjects WHERE name_code = ${nameCodeSql('$name')} AND ${sameFormSql('subject')} = ${sameFormSql('$name')}
       AND NOT ${DECLARES_CODES} ORDER BY id`,
    { name: normalizeName(written) },
  );
  const others = same
    .map((row) => ({ id: row['id'] as bigint, subject: String(row['subject']) }))
    .filter(({ id }) => !own.some((account) => account.id === id));
  return [...own, ...others, ...(await unnamedAccountsOf(sql, written, subjectKey))];
};

/** Whether an erasure of this name would delete a record or a document. */
export const holdsRecordsOf = async (sql: Sql, name: string, subjectKey: string): Promise<boolean> => {
  const ids = (await accountsToErase(sql, name, subjectKey)).map(({ id }) => id).join();
  if (ids === '') return false;
  return sql.hasRows(
    `(${await withRecordsSql(sql, ids)} UNION ALL SELECT subject FROM documents WHERE subject IN (${ids}))`,
  );
};

/**
 * Erases a subject's records, consents and identity (C4). The account and its ledger remain under
 * the keyed hash. Returns false for an unknown subject. That erasure is kept too, under a nameless
 * account, because the person's first record may still be on its way.
 */
export const eraseSubject = async (
  sql: Sql,
  name: string,
  domains: readonly string[],
  now: number,
  subjectKey: string,
  by: Eraser = 'operator',
): Promise<boolean> => {
  await recallName(sql, name, subjectKey);
  await awaitErasure(sql, name, subjectKey);
  const reached = await accountsToErase(sql, name, subjectKey);
  const targets: readonly (Account & { accounts?: NewAccounts })[] =
    reached.length > 0 ? reached : [{ ...(await enrolOne(sql, name, subjectKey)), subject: name }];
  for (const { id, subject, accounts } of targets) {
    const twins = await Array.fromAsync(updateTwins(sql, subjectKey, { ...searchFor(id), erased: subject }));
    const hashes = await hashesOfNormalForms(sql, id, subject, subjectKey);
    const isHers = `id IN (${[id, ...(await twinsOfAccount(sql, id))].join()})`;
    // The time is never before the latest consent of the subject or a twin, so that a wrong clock cannot undo the
    // erasure.
    const time = await sql.bigint(`SELECT greatest($now::BIGINT, max(time)) FROM consents WHERE ${isHers}`, { now });
    const uploads = await lastUploadsOf(sql, id);
    await eraseAccount(sql, id, domains, hashes);
    await revokeForErasure(sql, id, by);
    await recordErasedUploads(sql, id, uploads);
    const keys = await keysOwnedBy(sql, id);
    const entry = {
      account: id,
      time,
      hashes,
      by,
      ...(accounts && { accounts }),
      ...(keys.length > 0 && { keys }),
      ...(uploads.length > 0 && { uploads }),
    };
    const { sequence } = await appendJournal(sql, 'erase', entry);
    await recordErasure(sql, id, sequence, time);
    await appendEntries(sql, 'twins', twins);
  }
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
  const kind = guessSubjectKind(subject);
  const guessed = normalizeSubject(subject, { kind }) ?? subject;
  const spelled = await sql.texts('SELECT name FROM spellings WHERE id = $id::BIGINT', { id });
  const naming = await namingOf(sql);
  const forms = [normalizeName(subject), normalFormOf(subject, naming), guessed];
  const lower = normalizeName(subject).toLowerCase();
  if (kind !== 'code') forms.push(lower);
  else if (naming.kind === 'code' && !(await sql.hasRows(`twins WHERE id = ${id} AND has_records`)))
    forms.push(ANY_CASE + lower);
  const hashes: string[] = [];
  for (const name of new Set([subject, ...forms, ...spelled]))
    hashes.push(...(await sql.texts(`SELECT ${subjectHashSql('$name')}`, { name, subjectKey })));
  return hashes;
};

/**
 * Deletes an account's records, consents and name. Its ledger remains, under its own hash and
 * `hashes`.
 */
export const eraseAccount = async (
  sql: Sql,
  id: bigint,
  domains: readonly string[],
  hashes: readonly string[] = [],
): Promise<void> => {
  const deletions = declaredTables(domains).flatMap(([table, { erasure }]) =>
    erasure !== 'impersonal' && 'deletesBy' in erasure ? [{ table, ...erasure }] : [],
  );
  for (const { before } of deletions) await before?.(sql, id);
  await eraseRecords(
    sql,
    id,
    tablesOfDomains(domains).map(([table]) => table),
  );
  for (const { table, deletesBy } of deletions) await sql.run(`DELETE FROM ${table} WHERE ${deletesBy} = ${id}`);
  await sql.run(
    `INSERT INTO nameless FROM (SELECT id, hash FROM accounts WHERE id = $id::BIGINT
       UNION SELECT $id::BIGINT, unnest(string_split(nullif($hashes, ''), ','))) EXCEPT FROM nameless WHERE id = $id::BIGINT`,
    { id, hashes: hashes.join() },
  );
};

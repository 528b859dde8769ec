/**
 * One person may have several accounts: under spellings that were stored before the Vault knew the kind of its names,
 * or under codes that differ in letter case alone. A revocation reaches all of them (rule C4;
 * docs/design/imports.md, "Names of subjects").
 */
import { guessSubjectKind } from '@scs/ingest';
import type { Sql } from '../database/database.ts';
import { isAnyUnnamed, unnamedMatchesSql, withRecordsSql } from './aliases.ts';
import { CASELESS, namesakesOf, namingOf, normalFormOf, type NamedAccount, type Namesakes } from './spellings.ts';

/** Selects those of the accounts in `ids` that have records, or had some before a restore. */
const hadRecordsSql = async (sql: Sql, ids: string): Promise<string> =>
  `${await withRecordsSql(sql, ids)} UNION ALL SELECT id FROM aliases WHERE records = 'lost' AND id IN (${ids})`;

export const hadRecords = async (sql: Sql, ids: readonly bigint[]): Promise<boolean> =>
  ids.length > 0 && sql.hasRows(`(${await hadRecordsSql(sql, ids.join())})`);

/** Adds the accounts that a restore has left without a name, under the form that found them. */
export const withUnnamed = async (
  sql: Sql,
  named: Namesakes,
  written: string,
  subjectKey: string,
): Promise<Namesakes> => {
  if (!(await isAnyUnnamed(sql))) return named;
  const naming = await namingOf(sql);
  const matches = unnamedMatchesSql('(SELECT $name AS name)', naming.kind);
  const rows = await sql.rows(`SELECT id, is_own, if(is_own, name, lower(name)) AS form FROM ${matches} ORDER BY id`, {
    name: normalFormOf(written, naming),
    subjectKey,
  });
  const accounts = (isOwn: boolean): NamedAccount[] =>
    rows
      .filter((row) => row['is_own'] === isOwn)
      .map((row) => ({ id: row['id'] as bigint, subject: String(row['form']), idle: false }));
  return { own: [...named.own, ...accounts(true)], caseTwins: [...named.caseTwins, ...accounts(false)] };
};

/**
 * Returns the accounts that a revocation or an erasure under this name applies to. These are the
 * name's `own` accounts and its twins, whose names differ in letter case alone. Case never tells
 * two addresses or hashes apart, but the codes `ab1` and `AB1` may be two people. So the twins of a
 * code are left out in either of two cases:
 * - The act is an erasure, which can't be undone.
 * - The code has records of its own.
 */
export const accountsReachedBy = async (
  sql: Sql,
  name: string,
  act: 'revocation' | 'erasure',
  subjectKey: string,
): Promise<readonly NamedAccount[]> => {
  const namesakes = await withUnnamed(sql, await namesakesOf(sql, name), name, subjectKey);
  return accountsReachedAmong(sql, namesakes, name, act);
};

/** Does the same for a caller that has found the name's accounts, including the unnamed ones. */
export const accountsReachedAmong = async (
  sql: Sql,
  { own, caseTwins: twins }: Namesakes,
  name: string,
  act: 'revocation' | 'erasure',
): Promise<readonly NamedAccount[]> => {
  const isCode = guessSubjectKind(name) === 'code';
  if (isCode && act === 'erasure') return own;
  const ownIds = own.map(({ id }) => id);
  if (isCode && twins.length > 0 && (await hadRecords(sql, ownIds))) return own;
  return [...own, ...twins];
};

/** Returns the twins that a revocation under this name reaches, and an erasure does not. */
export const twinsSparedByErasure = async (sql: Sql, name: string, subjectKey: string): Promise<NamedAccount[]> => {
  const erased = await accountsReachedBy(sql, name, 'erasure', subjectKey);
  const revoked = await accountsReachedBy(sql, name, 'revocation', subjectKey);
  return revoked.filter(({ id }) => !erased.some((one) => one.id === id));
};

const NORMAL_NAMES =
  '(SELECT id, coalesce(p.name, s.subject) AS name FROM subjects s LEFT JOIN spellings p USING (id))';
/** Grouped by account and usage, this selects the latest consent. A revocation wins a tie. */
const LATEST_CONSENTS = `SELECT id, usage, max(time) AS time, arg_max(granted, 2 * time + (NOT granted)::BIGINT) AS granted FROM consents`;

/**
 * Creates the temporary table `twins` (origin, id, surely): a revocation by the account `origin`
 * reaches the account `id`. `surely` is false for two codes that differ in letter case.
 */
const pairTwins = async (sql: Sql, subjectKey: string, changed: string): Promise<void> => {
  const { kind } = await namingOf(sql);
  const folded = kind === 'code' ? 'lower(name)' : 'name';
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE twins AS
       SELECT a.id AS origin, b.id, a.name = b.name OR a.caseless AS surely FROM (
         SELECT *, ${folded} AS folded, ${CASELESS} AS caseless FROM ${NORMAL_NAMES} WHERE id IN (SELECT id FROM consents WHERE NOT granted)) a
       JOIN (SELECT *, ${folded} AS folded FROM ${NORMAL_NAMES}) b USING (folded) WHERE a.id <> b.id`,
  );
  const sought = `(FROM ${NORMAL_NAMES} SEMI JOIN ${changed} USING (id))`;
  // A named and an unnamed account are paired in both directions.
  if (await isAnyUnnamed(sql))
    await sql.run(
      `INSERT INTO twins SELECT unnest([named.id, unnamed.id]), unnest([unnamed.id, named.id]), is_own OR ${CASELESS}
         FROM ${sought} named JOIN ${unnamedMatchesSql(sought, kind)} unnamed USING (name)`,
      { subjectKey },
    );
  // A code with records of its own may be another person, so its revocation is not passed on.
  if (await sql.hasRows('twins WHERE NOT surely'))
    await sql.run(
      `DELETE FROM twins WHERE NOT surely AND origin IN (${await hadRecordsSql(sql, 'SELECT origin FROM twins')})`,
    );
};

/**
 * Creates the temporary table `carried` (id, usage, granted, time, origin). It has a revocation for
 * each account whose grant is no newer than the revocation of a twin, the `origin`, or that has a source's
 * legal basis and no decision. All stored
 * revocations count, because the grant may arrive after the revocation. Unnamed twins are sought
 * only for the accounts in the table `changed`, since each search takes a hash. In the SQL, `r` is
 * the origin's latest consent, and `g` is that of the account which it reaches.
 */
export const findCarriedRevocations = async (sql: Sql, subjectKey: string, changed: string): Promise<void> => {
  await pairTwins(sql, subjectKey, changed);
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE carried AS
       SELECT t.id, r.usage, false AS granted, max(r.time) AS time, arg_max(t.origin, r.time) AS origin FROM twins t
       JOIN (${LATEST_CONSENTS} WHERE id IN (SELECT origin FROM twins) GROUP BY id, usage) r ON r.id = t.origin
       LEFT JOIN (${LATEST_CONSENTS} WHERE id IN (SELECT id FROM twins) GROUP BY id, usage) g ON g.id = t.id AND g.usage = r.usage
       WHERE NOT r.granted AND coalesce(g.granted AND g.time <= r.time, t.id IN (SELECT id FROM covered)) GROUP BY t.id, r.usage`,
  );
  await sql.dropTables('twins');
};

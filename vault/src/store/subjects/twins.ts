/**
 * One person may have several accounts: under spellings that were stored before the Vault knew the
 * kind of its names, or under codes that differ in letter case alone. A revocation reaches all of
 * them (rule C4; ADR 0073).
 */
import { guessSubjectKind } from '@scs/ingest';
import type { Sql } from '../database/database.ts';
import { recordsTable, storedDomains } from '../database/schema.ts';
import { namesakesOf, namingOf, type NamedAccount, type Namesakes } from './spellings.ts';

/** Selects those of the accounts in `ids` that have a record in any domain. */
export const withRecordsSql = async (sql: Sql, ids: string): Promise<string> => {
  const domains = [...(await storedDomains(sql)).keys()];
  const each = domains.map(
    (domain) => `SELECT DISTINCT subject FROM ${recordsTable(domain)} WHERE subject IN (${ids})`,
  );
  return ['SELECT 0::BIGINT WHERE false', ...each].join(' UNION ALL ');
};

/**
 * Returns the accounts that a revocation or an erasure under this name applies to. Letter case
 * never tells two addresses or hashes apart. It may tell codes apart, so a code with records of its
 * own speaks for no other, and an erasure, which can't be undone, takes a code as it is written.
 */
export const accountsReachedBy = async (
  sql: Sql,
  name: string,
  act: 'revocation' | 'erasure',
  found?: Namesakes,
): Promise<readonly NamedAccount[]> => {
  const { own, caseTwins: twins } = found ?? (await namesakesOf(sql, name));
  const isCode = guessSubjectKind(name) === 'code';
  if (isCode && act === 'erasure') return own;
  if (isCode && twins.length > 0 && own.length > 0) {
    const stocked = await withRecordsSql(sql, own.map(({ id }) => id).join());
    if (await sql.hasRows(`(${stocked})`)) return own;
  }
  return [...own, ...twins];
};

const NAMES = '(SELECT id, coalesce(p.name, s.subject) AS name FROM subjects s LEFT JOIN spellings p USING (id))';
const LATEST = `SELECT id, usage, max(time) AS time, arg_max(granted, 2 * time + (NOT granted)::BIGINT) AS granted FROM consents`;
const CASELESS = "(contains(name, '@') OR regexp_full_match(name, '(0x)?([0-9a-fA-F]{8}){4,16}'))";
/**
 * Creates the temporary table `carried` (id, usage, granted, time, origin). It has a revocation for
 * each account whose grant is no newer than the revocation of a twin, the `origin`. All stored
 * revocations count, because the grant may arrive after the revocation.
 */
export const findCarriedRevocations = async (sql: Sql): Promise<void> => {
  const folded = (await namingOf(sql)).kind === 'code' ? 'lower(name)' : 'name';
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE twins AS
       SELECT a.id AS origin, b.id, a.name = b.name OR a.caseless AS surely FROM (
         SELECT *, ${folded} AS folded, ${CASELESS} AS caseless FROM ${NAMES} WHERE id IN (SELECT id FROM consents WHERE NOT granted)) a
       JOIN (SELECT *, ${folded} AS folded FROM ${NAMES}) b USING (folded) WHERE a.id <> b.id`,
  );
  if (await sql.hasRows('twins WHERE NOT surely'))
    await sql.run(
      `DELETE FROM twins WHERE NOT surely AND origin IN (${await withRecordsSql(sql, 'SELECT origin FROM twins')})`,
    );
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE carried AS
       SELECT t.id, r.usage, false AS granted, max(r.time) AS time, arg_max(t.origin, r.time) AS origin FROM twins t
       JOIN (${LATEST} WHERE id IN (SELECT origin FROM twins) GROUP BY id, usage) r ON r.id = t.origin
       JOIN (${LATEST} WHERE id IN (SELECT id FROM twins) GROUP BY id, usage) g ON g.id = t.id AND g.usage = r.usage
       WHERE NOT r.granted AND g.granted AND g.time <= r.time GROUP BY t.id, r.usage`,
  );
  await sql.dropTables('twins');
};

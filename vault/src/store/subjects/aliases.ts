/**
 * A restore leaves accounts without their names, and a name must still find the same people (rules
 * B8, C4). Most accounts are found by the hash of the name in lower or in upper case. Each of the
 * others has an alias, which the journal keeps:
 * - `normal` is the keyed hash of the name's normal form, unless that is the account's own hash.
 * - `folded` is that of the normal form in lower case, or as it is if the names are not codes.
 * - `idle` is as in `spellings`.
 * - `records` says whether a code that has a twin has records. A replay turns `held` into `lost`.
 */
import * as z from 'zod';
import { Hex32 } from '@scs/protocol/core';
import type { SubjectNaming } from '@scs/protocol/resources';
import type { Sql } from '../database/database.ts';
import { recordsTable, storedDomains } from '../database/schema.ts';
import { subjectHashSql } from './accounts.ts';
import { STILL_ERASED } from './erasures.ts';
import { namingOf } from './spellings.ts';

/** The hashes of the accounts that a restore has left without a name. */
export const UNNAMED = `(FROM nameless ANTI JOIN ${STILL_ERASED} USING (id))`;
/** The first statement is the quicker one, and settles it for most Vaults. */
export const isAnyUnnamed = async (sql: Sql): Promise<boolean> =>
  (await sql.hasRows('nameless')) && sql.hasRows(UNNAMED);

/**
 * Selects (name, id, is_own): the unnamed accounts that each `name` of `source` may mean. `is_own`
 * is false for a code in another letter case. It needs the parameter `$subjectKey`.
 */
export const unnamedMatchesSql = (source: string, kind: SubjectNaming['kind']): string => {
  const isCode = kind === 'code';
  const forms = `SELECT DISTINCT name, unnest(${isCode ? '[name, lower(name), upper(lower(name))]' : '[name]'}) AS form FROM ${source}`;
  const hashed = `SELECT name, form = name AS is_as_given, ${subjectHashSql('form')} AS hash FROM (${forms}) WHERE lower(form) = lower(name)`;
  const known = `SELECT id, hash, true AS is_exact FROM ${UNNAMED}
    UNION ALL SELECT id, normal, true FROM aliases SEMI JOIN ${UNNAMED} USING (id)
    UNION ALL SELECT id, folded, ${!isCode} FROM aliases SEMI JOIN ${UNNAMED} USING (id)`;
  return `(SELECT name, id, bool_or(is_as_given AND is_exact) AS is_own FROM (${hashed}) JOIN (${known}) USING (hash) GROUP BY name, id)`;
};

/** Selects those of the accounts in `ids` that have a record in any domain. */
export const withRecordsSql = async (sql: Sql, ids: string): Promise<string> => {
  const domains = [...(await storedDomains(sql)).keys()];
  const each = domains.map(
    (domain) => `SELECT DISTINCT subject FROM ${recordsTable(domain)} WHERE subject IN (${ids})`,
  );
  return ['SELECT 0::BIGINT WHERE false', ...each].join(' UNION ALL ');
};

const Alias = z.tuple([z.bigint(), Hex32.nullable(), Hex32, z.boolean(), z.enum(['none', 'held', 'lost'])]);
export const AliasEntry = z.object({ aliases: z.array(Alias).min(1) });
export type AliasEntry = z.infer<typeof AliasEntry>;

export const replayAliases = async (sql: Sql, { aliases }: AliasEntry): Promise<void> => {
  await sql.run(`DELETE FROM aliases WHERE id IN (${aliases.map(([id]) => id).join()})`);
  await sql.append(
    'aliases',
    aliases.map(([id, normal, folded, idle, records]) => [
      id,
      normal,
      folded,
      idle,
      records === 'none' ? 'none' : 'lost',
    ]),
  );
};
/** The journal does not say whose records an undone import had. In doubt a revocation reaches. */
export const forgetLostRecords = (sql: Sql): Promise<void> =>
  sql.run("UPDATE aliases SET records = 'none' WHERE records = 'lost'");

const NOT_LOWER = 'subject <> lower(subject)';
const NOT_UPPER = 'subject <> upper(lower(subject))';
/** Selects the named accounts that need an alias, and have none. */
export const WITHOUT_ALIAS = `(FROM (SELECT id FROM subjects WHERE ${NOT_LOWER} AND ${NOT_UPPER} UNION ALL SELECT id FROM spellings)
  ANTI JOIN aliases USING (id))`;
const CASE_TWINS = `SELECT id FROM subjects WHERE name_code IN (SELECT name_code FROM subjects GROUP BY name_code HAVING count(*) > 1)
  QUALIFY count(*) OVER (PARTITION BY lower(subject)) > 1`;
const NOBODY = 'SELECT 0::BIGINT AS id WHERE false';
/** Selects the codes that differ from another in letter case alone. */
export const caseTwinsSql = async (sql: Sql): Promise<string> => {
  const mayHaveAny =
    (await namingOf(sql)).kind === 'code' &&
    (await sql.hasRows(`subjects WHERE ${NOT_LOWER}`)) &&
    (await sql.hasRows(`subjects WHERE ${NOT_UPPER}`));
  return mayHaveAny ? CASE_TWINS : NOBODY;
};

/** An entry then has at most 40 KB. */
const ALIASES_PER_ENTRY = 250;
const ALIASES_PER_READ = 100 * ALIASES_PER_ENTRY;
/**
 * Brings the aliases of the named accounts in the selections `ids` and `twins` up to date, and
 * yields the changes. The caller must journal them after their accounts.
 */
export const updateAliases = async function* (
  sql: Sql,
  subjectKey: string,
  ids: string,
  twins = NOBODY,
): AsyncGenerator<AliasEntry, void> {
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE aliased AS SELECT id, false AS is_twin FROM (${ids}) UNION ALL SELECT id, true FROM (${twins})`,
  );
  if (!(await sql.hasRows('aliased'))) return sql.dropTables('aliased');

  const name = 'coalesce(p.name, s.subject)';
  const folded = (await namingOf(sql)).kind === 'code' ? `lower(${name})` : name;
  const stocked = await withRecordsSql(sql, 'SELECT id FROM aliased WHERE is_twin');
  const current = `SELECT id, nullif(${subjectHashSql(name)}, a.hash) AS normal, ${subjectHashSql(folded)} AS folded,
      coalesce(p.idle, false) AS idle,
      CASE WHEN id IN (${stocked}) THEN 'held' WHEN former.records = 'lost' THEN 'lost' ELSE 'none' END AS records
    FROM (FROM subjects SEMI JOIN aliased USING (id)) s JOIN accounts a USING (id)
      LEFT JOIN spellings p USING (id) LEFT JOIN aliases former USING (id)`;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE changed_aliases AS SELECT row_number() OVER (ORDER BY id) AS number, *
       FROM (${current} EXCEPT FROM aliases SEMI JOIN aliased USING (id))`,
    { subjectKey },
  );
  await sql.run('DELETE FROM aliases WHERE id IN (SELECT id FROM changed_aliases)');
  await sql.run('INSERT INTO aliases SELECT * EXCLUDE (number) FROM changed_aliases');

  const count = Number(await sql.countRows('changed_aliases'));
  for (let done = 0; done < count; done += ALIASES_PER_READ) {
    const rows = await sql.rows(
      `SELECT * EXCLUDE (number) FROM changed_aliases WHERE number > ${done} AND number <= ${done + ALIASES_PER_READ} ORDER BY id`,
    );
    for (let at = 0; at < rows.length; at += ALIASES_PER_ENTRY)
      yield AliasEntry.parse({ aliases: rows.slice(at, at + ALIASES_PER_ENTRY).map(Object.values) });
  }
  await sql.dropTables('aliased', 'changed_aliases');
};

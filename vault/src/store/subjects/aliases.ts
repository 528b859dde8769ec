/**
 * A restore leaves accounts without their names, and a name must still find the same people (rules
 * B8, C4). Most accounts are found by the hash of the name in lower or in upper case. Each of the
 * others has an alias, which the journal keeps:
 * - `normal` is the keyed hash of the name's normal form, if the name was stored in another form.
 *   An erased account has it too, because its name may have come back in another letter case.
 * - `folded` is that of the normal form in lower case, or as it is if the names are not codes.
 * - `idle` marks an account without records, whose name leads to another account that has some.
 * - `records` is `none`, unless a journal of formats 8 to 10 says that the account has records.
 *
 * A code is a name such as a customer number.
 */
import * as z from 'zod';
import type { SubjectNaming } from '@scs/protocol/resources';
import type { Sql } from '../database/database.ts';
import { recordsTable, storedDomains } from '../database/schema.ts';
import { subjectHashSql } from './accounts.ts';
import { STILL_ERASED } from './erasures.ts';
import { namingOf } from './spellings.ts';

/** The hashes of the accounts that a restore has left without a name. */
export const UNNAMED = `(FROM nameless ANTI JOIN ${STILL_ERASED} USING (id))`;
/** Whether a restore left any account unnamed. The quick first query settles it for most Vaults. */
export const isAnyUnnamed = async (sql: Sql): Promise<boolean> =>
  (await sql.hasRows('nameless')) && sql.hasRows(UNNAMED);

/**
 * Selects (name, id, is_own): the unnamed accounts that each `name` of `source` may mean. `is_own`
 * is false for a code in another letter case. It needs the parameter `$subjectKey`.
 */
export const unnamedMatchesSql = (source: string, kind: SubjectNaming['kind']): string => {
  const isCode = kind === 'code';
  // Each case variant of the name is hashed, and looked up among the accounts' own hashes and their
  // aliases. A code's `folded` hash is no exact match, because it has lost the letter case.
  const caseVariants = isCode ? '[name, lower(name), upper(lower(name))]' : '[name]';
  const forms = `SELECT DISTINCT name, unnest(${caseVariants}) AS form FROM ${source}`;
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

/** Aliases with commas between them. SQL writes them, which is much quicker than JSON. */
export const AliasEntry = z.object({ aliases: z.string() });
export type AliasEntry = z.infer<typeof AliasEntry>;
const ALIAS_SQL = "concat_ws(' ', id, coalesce(normal, ''), folded, idle, records)";
/** Parses one alias as `ALIAS_SQL` writes it. */
const ALIAS = /^(\d{1,18}) ([0-9a-f]{64})? ([0-9a-f]{64}) (true|false) (none|held|lost)$/;

export const replayAliases = async (sql: Sql, { aliases }: AliasEntry): Promise<void> => {
  const rows = aliases.split(',').map((alias) => {
    const [, id, normal = null, folded, idle, records] = ALIAS.exec(alias) ?? [];
    if (id === undefined) throw new RangeError('malformed alias');
    return [BigInt(id), normal, folded!, idle === 'true', records === 'none' ? 'none' : 'lost'] as const;
  });
  const ids = rows.map(([id]) => id);
  // The range spares a pass over all aliases for each entry.
  await sql.run(`DELETE FROM aliases WHERE id BETWEEN ${ids[0]} AND ${ids.at(-1)} AND id IN (${ids.join()})`);
  await sql.append('aliases', rows);
};
/**
 * Clears the mark that an alias had records before a restore, because the journal does not say
 * whose records an undone import had. Without the mark, its revocation also reaches its twins.
 */
export const forgetLostRecords = (sql: Sql): Promise<void> =>
  sql.run("UPDATE aliases SET records = 'none' WHERE records = 'lost'");

const NOT_LOWER = 'subject <> lower(subject)';
const NOT_UPPER = 'subject <> upper(lower(subject))';
/** Selects the named accounts that need an alias, and have none. */
export const WITHOUT_ALIAS = `(FROM (SELECT id FROM subjects WHERE ${NOT_LOWER} AND ${NOT_UPPER} UNION ALL SELECT id FROM spellings
  UNION SELECT id FROM subjects SEMI JOIN erasures USING (id))
  ANTI JOIN aliases USING (id))`;

/** An entry then has less than 64 KB. */
const ALIASES_PER_ENTRY = 400;
const ACCOUNTS_PER_READ = 50_000;

/**
 * Computes the aliases of the accounts in the temporary table `aliased`. Those that differ from the
 * stored ones replace them, and remain in the temporary table `changed_aliases`.
 */
const storeChangedAliases = async (sql: Sql, subjectKey: string): Promise<void> => {
  // `s` has the stored name, `p` its normal form if that differs, and `former` the stored alias.
  const name = 'coalesce(p.name, s.subject)';
  const folded = (await namingOf(sql)).kind === 'code' ? `lower(${name})` : name;
  const current = `SELECT id,
      CASE WHEN coalesce(p.name, former.normal) IS NOT NULL OR id IN (SELECT id FROM erasures) THEN ${subjectHashSql(name)} END AS normal,
      ${subjectHashSql(folded)} AS folded,
      coalesce(p.idle, false) AS idle,
      'none' AS records
    FROM (FROM subjects SEMI JOIN aliased USING (id)) s LEFT JOIN spellings p USING (id) LEFT JOIN aliases former USING (id)`;
  await sql.run(`CREATE OR REPLACE TEMP TABLE changed_aliases AS ${current} ORDER BY id`, { subjectKey });
  await sql.run(
    `DELETE FROM changed_aliases c USING aliases a WHERE a.id = c.id AND a.normal IS NOT DISTINCT FROM c.normal
       AND a.folded = c.folded AND a.idle = c.idle AND a.records = c.records`,
  );
  await sql.run('DELETE FROM aliases WHERE id IN (SELECT id FROM changed_aliases)');
  await sql.run('INSERT INTO aliases FROM changed_aliases');
};

/** Yields `changed_aliases` as journal entries, each in the order of its accounts. */
const changedAliasEntries = async function* (sql: Sql): AsyncGenerator<AliasEntry, void> {
  const pages = await sql.texts(`SELECT DISTINCT (id - id % ${ACCOUNTS_PER_READ})::VARCHAR FROM changed_aliases`);
  for (const first of pages) {
    const entries = await sql.texts(
      `SELECT string_agg(${ALIAS_SQL}, ',' ORDER BY id) FROM (
         SELECT *, (row_number() OVER (ORDER BY id) - 1) // ${ALIASES_PER_ENTRY} AS entry FROM changed_aliases
           WHERE id >= ${first} AND id < ${first} + ${ACCOUNTS_PER_READ})
       GROUP BY entry ORDER BY entry`,
    );
    for (const aliases of entries) yield { aliases };
  }
};

/**
 * Brings the aliases of the named accounts in the selection `ids` up to date, and
 * yields the changes. The caller must journal them after their accounts.
 */
export const updateAliases = async function* (
  sql: Sql,
  subjectKey: string,
  ids: string,
): AsyncGenerator<AliasEntry, void> {
  await sql.run(`CREATE OR REPLACE TEMP TABLE aliased AS SELECT id FROM (${ids})`);
  if (!(await sql.hasRows('aliased'))) return sql.dropTables('aliased');

  await storeChangedAliases(sql, subjectKey);
  yield* changedAliasEntries(sql);
  await sql.dropTables('aliased', 'changed_aliases');
};

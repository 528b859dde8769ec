/**
 * Finds the twins of accounts that have just got their names, and stores their keys (`twins.ts`). It uses these
 * temporary tables:
 * - `searched` has the accounts whose names are new to the Vault;
 * - `keyed` has the accounts that need their keys;
 * - `found_keys` has those keys, and `changed_twins` the new rows of `twins`.
 */
import type { Sql } from '../database/database.ts';
import { storedDomains } from '../database/schema.ts';
import { missingImports } from '../imports/lost-imports.ts';
import { listedRows } from '../journaling/listed-rows.ts';
import { appendEntries } from '../journaling/table.ts';
import { subjectHashSql } from './accounts.ts';
import { withRecordsSql } from './aliases.ts';
import { IS_NO_CODE, nearFormSql, sameFormSql } from './name-forms.ts';
import { ANY_CASE, namingOf } from './spellings.ts';
import { nearKeySql, sameKeySql, type TwinsEntry } from './twins.ts';

/** Selects (id, name) for the accounts in a table: the stored name, and its normal form if that differs. */
const namesSql = (accounts: string): string =>
  `(SELECT id, subject AS name FROM subjects SEMI JOIN ${accounts} USING (id) UNION ALL SELECT id, name FROM spellings SEMI JOIN ${accounts} USING (id))`;
const keysSql = (names: string): string =>
  `SELECT id, unnest([${sameKeySql('name')}, ${nearKeySql('name')}]) AS key FROM ${names}`;

const SAID_NO = `(SELECT id FROM consents WHERE NOT granted UNION ALL SELECT id FROM erasures UNION ALL SELECT id FROM consent_ends)`;
const withoutKeysSql = (accounts: string): string => `(FROM ${accounts} ANTI JOIN name_keys USING (id))`;

/** Adds to `keyed` the named accounts that share a near form or a normal form with a searched one. */
const findNamedTwins = async (sql: Sql): Promise<void> => {
  // `name_code` is a short hash of the near form, so only a few names are read.
  await sql.run(
    `INSERT INTO keyed SELECT id FROM subjects WHERE name_code IN (
         SELECT name_code FROM subjects WHERE name_code IN (SELECT name_code FROM subjects SEMI JOIN searched USING (id))
           GROUP BY name_code HAVING count(*) > 1)
       QUALIFY count(*) OVER (PARTITION BY ${nearFormSql('subject')}) > 1`,
  );
  if (!(await sql.hasRows('spellings'))) return;
  await sql.run(
    `INSERT INTO keyed SELECT id FROM (SELECT id, name FROM spellings UNION SELECT id, subject FROM subjects)
       WHERE name IN (SELECT name FROM ${namesSql('searched')}) QUALIFY count(*) OVER (PARTITION BY name) > 1`,
  );
};

/** Finds the searched accounts that have the key of an account without a name. */
const findNamelessTwins = async (sql: Sql, subjectKey: string): Promise<void> => {
  const keys = '(SELECT key FROM name_keys SEMI JOIN nameless USING (id))';
  if (!(await sql.hasRows(keys))) return;
  // A number that was erased before the Vault knew its calling code may have lacked that code.
  const { countryCode } = await namingOf(sql);
  const national = `unnest([name, regexp_replace(name, '^\\+${countryCode}', '')])`;
  const names = `(SELECT id, ${countryCode === undefined ? 'name' : national} AS name FROM ${namesSql('searched')})`;
  await sql.run(
    `INSERT INTO found_keys FROM (SELECT id, ${nearKeySql('name')} AS key FROM ${names}) SEMI JOIN ${keys} USING (key)`,
    { subjectKey },
  );
  await sql.run('INSERT INTO keyed SELECT id FROM found_keys');
};

/**
 * Journals of format 10 and earlier have no keys, so a no may lie on an account with neither a name nor a key. Its
 * hashes are compared with those of each searched name's forms. A form that matches gives the account its keys.
 * An erased code that had records has no hash with `ANY_CASE`, and matches nothing.
 */
const findKeylessTwins = async (sql: Sql, subjectKey: string): Promise<void> => {
  const keyless = withoutKeysSql('nameless');
  if (!(await sql.hasRows(keyless))) return;
  const hashes = `(SELECT id AS origin, hash, id IN (SELECT id FROM erasures) AS is_erased FROM (
      FROM ${keyless} UNION ALL SELECT id, unnest([normal, folded]) FROM aliases SEMI JOIN ${keyless} USING (id))
    SEMI JOIN ${SAID_NO} USING (id))`;
  if (!(await sql.hasRows(hashes))) return;
  const near = nearFormSql('name');
  const inAnyCase = `if(${IS_NO_CODE}, [], ['${ANY_CASE}' || lower(name), '${ANY_CASE}' || ${near}])`;
  const ofRevokers = (await sql.hasRows(`${hashes} WHERE NOT is_erased`))
    ? `[lower(name), upper(lower(name)), ${near}]`
    : '[]';
  const forms = `list_distinct(if(${IS_NO_CODE}, [name, lower(name), ${sameFormSql('name')}], []) || ${inAnyCase} || ${ofRevokers})`;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE matched AS SELECT id, origin, name, ${IS_NO_CODE} AND lower(form) IN (lower(name), ${sameFormSql('name')}) AS is_same
       FROM (SELECT id, name, unnest(${forms}) AS form FROM ${namesSql('searched')}) JOIN ${hashes} ON hash = ${subjectHashSql('form')}
       WHERE NOT is_erased OR is_same OR starts_with(form, '${ANY_CASE}')`,
    { subjectKey },
  );
  await sql.run(
    `INSERT INTO found_keys SELECT origin, ${nearKeySql('name')} FROM matched UNION ALL SELECT origin, ${sameKeySql('name')} FROM matched WHERE is_same`,
    { subjectKey },
  );
  await sql.run('INSERT INTO keyed SELECT id FROM matched');
  await sql.dropTables('matched');
};

/**
 * Creates `changed_twins`, for those of the `accounts` of which `twins` does not say the truth. An account keeps its
 * row if it is erased or has no name, and loses no records while a restore's imports are missing.
 */
const findChangedTwins = async (sql: Sql, accounts: string): Promise<void> => {
  await sql.run(`CREATE OR REPLACE TEMP TABLE marked AS SELECT DISTINCT id FROM ${accounts}`);
  const isRestoring = (await missingImports(sql, [...(await storedDomains(sql)).keys()])).length > 0;
  const withRecords = await withRecordsSql(sql, 'SELECT id FROM marked');
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE changed_twins AS SELECT id, is_held AS has_records FROM (
       SELECT id, has_records AS before, CASE
           WHEN before IS NOT NULL AND id IN (SELECT id FROM erasures) THEN before
           WHEN id IN (${withRecords}) THEN true
           WHEN ${isRestoring} OR id IN (SELECT id FROM nameless) THEN coalesce(before, id IN (SELECT id FROM aliases WHERE records <> 'none'))
           ELSE false END AS is_held
         FROM marked LEFT JOIN twins USING (id))
       WHERE is_held IS DISTINCT FROM before ORDER BY id`,
  );
  await sql.dropTables('marked');
};

export interface TwinSearch {
  /** Selects the accounts whose names are new to the Vault, or have come back. */
  readonly named: string;
  /** A step for one account leaves the others as they are, and so stays quick. */
  readonly isForOne?: boolean;
  /** The name under which the one account is about to be erased. It needs its keys now, even if a restore took its name. */
  readonly erased?: string;
}

/** Brings `name_keys` and `twins` up to date, and yields the changes. The caller must journal them after their accounts. */
export const updateTwins = async function* (
  sql: Sql,
  subjectKey: string,
  { named, isForOne = false, erased }: TwinSearch,
): AsyncGenerator<TwinsEntry, void> {
  const isErasing = erased !== undefined;
  const unkeyed = isForOne ? `searched WHERE ${isErasing}` : withoutKeysSql(SAID_NO);
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE searched AS SELECT id FROM (${named});
     CREATE OR REPLACE TEMP TABLE keyed AS SELECT id FROM ${unkeyed};
     CREATE OR REPLACE TEMP TABLE found_keys (id BIGINT, key VARCHAR)`,
  );
  if (await sql.hasRows('searched')) {
    await findNamedTwins(sql);
    await findNamelessTwins(sql, subjectKey);
    await findKeylessTwins(sql, subjectKey);
  }
  if (isErasing)
    await sql.run(`INSERT INTO found_keys ${keysSql('(SELECT id, $erased AS name FROM searched)')}`, {
      erased,
      subjectKey,
    });
  if (await sql.hasRows('keyed')) {
    await sql.run(
      `CREATE OR REPLACE TEMP TABLE found_keys AS
         FROM (FROM found_keys UNION ${keysSql(namesSql('keyed'))} EXCEPT FROM name_keys) ORDER BY id, key`,
      { subjectKey },
    );
    await sql.run('INSERT INTO name_keys FROM found_keys');
    for await (const rows of listedRows(sql, 'found_keys', 'id, key')) yield { table: 'name_keys', rows };
  }

  const keys = isForOne
    ? 'name_keys WHERE key IN (SELECT key FROM name_keys SEMI JOIN searched USING (id))'
    : 'name_keys';
  const twins = `(SELECT id FROM ${keys} QUALIFY count(DISTINCT id) OVER (PARTITION BY key) > 1 UNION ALL FROM searched WHERE ${isErasing})`;
  if (await sql.hasRows(twins)) {
    await findChangedTwins(sql, twins);
    await sql.run('DELETE FROM twins WHERE id IN (SELECT id FROM changed_twins); INSERT INTO twins FROM changed_twins');
    for await (const rows of listedRows(sql, 'changed_twins', 'id, has_records')) yield { table: 'twins', rows };
  }
  await sql.dropTables('searched', 'keyed', 'found_keys', 'changed_twins');
};

export const journalTwins = async (sql: Sql, subjectKey: string, search: TwinSearch): Promise<void> =>
  void (await appendEntries(sql, 'twins', updateTwins(sql, subjectKey, search)));

/** The search after a change of records alone. */
export const NO_NEW_NAMES: TwinSearch = { named: 'FROM subjects WHERE false' };
export const searchFor = (id: bigint): TwinSearch => ({ named: `SELECT ${id}::BIGINT AS id`, isForOne: true });

const SEARCHED = 'subjects/twins';
/** Has the next start search among all names. */
export const forgetTwinSearch = (sql: Sql): Promise<void> => sql.run(`DELETE FROM meta WHERE key = '${SEARCHED}'`);
export const isTwinSearchDue = async (sql: Sql): Promise<boolean> =>
  !(await sql.hasRows(`meta WHERE key = '${SEARCHED}'`));
export const searchAllTwins = async (sql: Sql, subjectKey: string): Promise<void> => {
  await journalTwins(sql, subjectKey, { named: 'FROM subjects' });
  await sql.run(`INSERT OR REPLACE INTO meta VALUES ('${SEARCHED}', ''::BLOB)`);
};

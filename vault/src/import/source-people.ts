/** Finds the people of each source's records, and keeps the table `covered` up with them (rule C4). */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Sql } from '../store/database/database.ts';
import { IMPORT_ID_COLUMN, recordsTable } from '../store/database/schema.ts';
import { missingImports } from '../store/imports/lost-imports.ts';
import { appendEntries } from '../store/journaling/table.ts';
import { allRecordVersions } from '../store/records.ts';
import { coveredEntries, uncover } from '../store/subjects/bases.ts';
import { lackingSql, LISTED } from '../store/subjects/uncovered.ts';
import type { VaultStore } from '../store/vault-store.ts';

/** The imports that a table has under one name of a source. Those of commands have the name ''. */
export interface Origin {
  readonly domain: string;
  readonly name: string;
}
export const keyOf = ({ domain, name }: Origin): string => `${domain} ${name}`;
const originOf = (key: string): Origin => {
  const [domain = '', ...name] = (key.startsWith(LISTED) ? key.slice(LISTED.length) : key).split(' ');
  return { domain, name: name.join(' ') };
};

export const importsSql = ({ domain, name }: Origin): string =>
  `import_reports WHERE domain = ${quoteLiteral(domain)} AND source = ${quoteLiteral(name)}`;
export const peopleSql = (domain: string, condition: string): string =>
  `(FROM (SELECT DISTINCT subject AS id FROM ${recordsTable(domain)} WHERE subject > 0 AND ${condition}) ANTI JOIN erasures USING (id))`;
/** Selects the people who have a record from one of the origin's imports, up to `lastImport` if that is given. */
export const ownPeopleSql = (origin: Origin, lastImport?: bigint): string =>
  peopleSql(
    origin.domain,
    `${quoteIdentifier(IMPORT_ID_COLUMN)} IN (SELECT id FROM ${importsSql(origin)} AND id <= ${lastImport ?? 'id'})`,
  );
export const coveredSql = (keys: readonly string[]): string =>
  `(SELECT id FROM covered WHERE source IN (${['NULL', ...keys.map(quoteLiteral)].join()}))`;

/** Adds the people in the table expression `people` to those under `key`, and journals that. */
export const addPeople = async (sql: Sql, key: string, people: string, time: bigint): Promise<void> => {
  await sql.run(`CREATE OR REPLACE TEMP TABLE newcomers AS FROM ${people}`);
  await sql.run(`INSERT INTO covered SELECT id, $key, ${time} FROM newcomers ORDER BY id`, { key });
  await appendEntries(sql, 'covered', coveredEntries(sql, 'newcomers', { source: key, time }));
  await sql.dropTables('newcomers');
};

const unlistedSql = (origin: Origin): string =>
  `(FROM ${ownPeopleSql(origin)} ANTI JOIN ${coveredSql([keyOf(origin), LISTED + keyOf(origin)])} USING (id))`;
const hasUnlisted = async (sql: Sql, origin: Origin): Promise<boolean> =>
  (await sql.hasRows(lackingSql(`(SELECT ${quoteLiteral(keyOf(origin))} AS source)`))) &&
  sql.hasRows(unlistedSql(origin));

/** Lists the origin's people, if it lacks a usage. */
const listUncovered = async (sql: Sql, origin: Origin): Promise<void> => {
  if (await hasUnlisted(sql, origin))
    await addPeople(sql, LISTED + keyOf(origin), unlistedSql(origin), BigInt(Date.now()));
};

const ALL_ORIGINS = "SELECT DISTINCT domain || ' ' || source FROM import_reports WHERE kind = 'records' ORDER BY 1";

/**
 * Ends a change of records in its transaction, before a Task can read them. A change may also link another table's rows
 * to a person, so this covers each table whose version differs from the one `before`.
 */
export const listUncoveredSince = async (sql: Sql, before: ReadonlyMap<string, bigint>): Promise<void> => {
  if (!(await sql.hasRows('bases'))) return;
  const after = await allRecordVersions(sql);
  for (const origin of (await sql.texts(ALL_ORIGINS)).map(originOf))
    if (after.get(origin.domain) !== before.get(origin.domain)) await listUncovered(sql, origin);
};

/** Takes out the people who have lost their last record under `key`. A restore's gaps don't count as such a loss. */
const dropLeavers = async (store: VaultStore, key: string): Promise<void> => {
  const leavers = `(FROM ${coveredSql([key])} ANTI JOIN ${ownPeopleSql(originOf(key))} USING (id))`;
  const hasAny = await store.database.read(
    async (sql) => (await missingImports(sql, store.domains)).length === 0 && sql.hasRows(leavers),
  );
  if (!hasAny) return;
  await store.write('import consents', async (sql) => {
    await sql.run(`CREATE OR REPLACE TEMP TABLE leavers AS FROM ${leavers}`);
    await uncover(sql, key, 'id IN (SELECT id FROM leavers)');
    await appendEntries(sql, 'covered', coveredEntries(sql, 'leavers', { source: key }));
    await sql.dropTables('leavers');
  });
};

const keysIn = async (store: VaultStore, select: string): Promise<string[]> =>
  (await store.database.read((sql) => sql.texts(select))).filter((key) =>
    store.storedColumns.has(originOf(key).domain),
  );

/** Lists the people of all origins that lack a usage. Throws StoreError and JournalError. */
export const listAllUncovered = async (store: VaultStore): Promise<void> => {
  for (const origin of (await keysIn(store, ALL_ORIGINS)).map(originOf))
    if (await store.database.read((sql) => hasUnlisted(sql, origin)))
      await store.write('import consents', (sql) => listUncovered(sql, origin));
};

/** Throws StoreError and JournalError. */
export const dropAllLeavers = async (store: VaultStore): Promise<void> => {
  for (const key of await keysIn(store, 'SELECT DISTINCT source FROM covered ORDER BY 1'))
    await dropLeavers(store, key);
};

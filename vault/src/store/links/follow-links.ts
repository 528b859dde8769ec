/**
 * Some tables find their person through a link to a parent table: a line belongs to the person of its order. While
 * there is no such order, the line waits unused under a negative `subject` (`key-owners.ts`;
 * docs/design/imports.md, "Linked tables"). Every transaction that changes records keeps this true. So owners follow
 * from what the tables hold, and not from the order of imports.
 *
 * A table's `owner` is its link to that parent. The negative `subject` is a hash of the missing
 * parent's key (`keyNumberSql`).
 */
import { storedTables, type Catalogue, type StoredLink, type StoredTable } from '@scs/protocol/catalogue';
import { ImportError, importNote, type ImportNote } from '@scs/ingest';
import {
  assertMatchLimits,
  assertUniqueKey,
  fieldsSql,
  keyTextSql,
  linksToSql,
  withOwnersSql,
} from '@scs/ingest/staging';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { type Sql } from '../database/database.ts';
import { recordsTable, removedTable, storedDomains, VERSION_COLUMN } from '../database/schema.ts';
import { columnsToKeep } from '../imports/removed-records.ts';
import { allRecordVersions, deleteRecords, insertRecords } from '../records.ts';
import { isAnyErased } from '../subjects/erasures.ts';
import { ERASED_KEYS, hasKeyOwners, keyNumberSql, saveKeyOwners } from './key-owners.ts';

export interface Linking {
  readonly sql: Sql;
  readonly subjectKey: string;
  /** The tables that the Vault stores, each after the one through which it finds its person. */
  readonly tables: readonly StoredTable[];
  /** The versions of their records before the change. */
  readonly before: ReadonlyMap<string, bigint>;
}

const hasLinkFields = ({ key, owner }: StoredTable, columns: readonly { readonly name: string }[]): boolean => {
  const present = ['subject', ...columns.map(({ name }) => name)];
  const needed = [...(key?.fields ?? []), ...(owner?.fields ?? [])];
  return needed.every((field) => present.includes(field));
};

/** Notes the linked tables and their versions. Call it before the records change. */
export const beginLinking = async (sql: Sql, catalogue: Catalogue, subjectKey: string): Promise<Linking> => {
  const declared = storedTables(catalogue);
  const hasKeysOrLinks = declared.some(({ key, links }) => key !== undefined || links.length > 0);
  if (!hasKeysOrLinks) return { sql, subjectKey, tables: [], before: new Map() };
  const stored = await storedDomains(sql);
  // A table that the manifest no longer offers gains no columns.
  const tables = declared.filter((table) => {
    const columns = stored.get(table.name);
    return columns !== undefined && hasLinkFields(table, columns);
  });
  return { sql, subjectKey, tables, before: await allRecordVersions(sql) };
};

export const isParent = ({ tables }: Linking, { name }: StoredTable): boolean =>
  tables.some(({ owner }) => owner?.table === name);
export const isNewSql = ({ before }: Linking, table: string): string =>
  `${quoteIdentifier(VERSION_COLUMN)} > ${before.get(table) ?? 0n}`;

/**
 * Gives records to the person of their parent row, or lets them wait if there is none. It looks
 * only at those that wait, are new, or belong to somebody who lost a row of the parent.
 */
const moveToOwners = async (linking: Linking, table: string, link: StoredLink): Promise<void> => {
  const { sql, subjectKey, before } = linking;
  // 1. List in `moves` the candidates `d` whose owner changes. `former` is the stored subject, and
  //    `subject` is the person of the parent row `p`, or NULL if there is none. A record moves if
  //    that person differs, or if it had a person and must now wait.
  const lostParentRow = `SELECT subject FROM record_removals WHERE domain = ${quoteLiteral(link.table)} AND version > ${before.get(link.table) ?? 0n}`;
  const candidates = `(SELECT rowid AS place, subject AS former, ${fieldsSql(link.fields).join(', ')} FROM ${recordsTable(table)}
    WHERE subject < 0 OR ${isNewSql(linking, table)} OR subject IN (${lostParentRow}))`;
  const parents = `(FROM ${recordsTable(link.table)} p SEMI JOIN ${candidates} d ON ${linksToSql(link, 'd', 'p')} WHERE subject > 0)`;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE moves AS
       SELECT place AS "move/place", coalesce(subject, ${keyNumberSql(link.table, keyTextSql(link.fields))}) AS "move/to"
       FROM (${withOwnersSql(link, candidates, parents)}) WHERE coalesce(subject <> former, former > 0)`,
    { subjectKey },
  );
  // 2. Insert those records again under their new subject, and delete the originals.
  const columns = await columnsToKeep(sql, table);
  const moved = columns.map((column) => (column === '"subject"' ? '"move/to"' : column));
  await insertRecords(
    sql,
    table,
    columns,
    `SELECT ${moved.join(', ')} FROM ${recordsTable(table)} r JOIN moves ON "move/place" = r.rowid`,
  );
  await deleteRecords(sql, table, 'r.rowid IN (SELECT "move/place" FROM moves)');
  await sql.dropTables('moves');
  // 3. Give a record's replaced versions to the new owner too, so that only its owner's erasure
  //    deletes them.
  await sql.run(
    `UPDATE ${removedTable(table)} r SET subject = p.subject FROM ${recordsTable(link.table)} p
       WHERE ${linksToSql(link, 'r', 'p')} AND p.${isNewSql(linking, link.table)} AND p.subject > 0 AND p.subject <> r.subject`,
  );
};

/** Deletes the waiting rows of erased people. */
const dropWaitingOfErased = async (linking: Linking, table: StoredTable): Promise<void> => {
  const { sql, subjectKey } = linking;
  // These are the waiting rows, with the erased person's ID in place of the negative subject.
  const theirs = `(SELECT r.* REPLACE (e.id AS subject) FROM ${recordsTable(table.name)} r JOIN ${ERASED_KEYS} e ON e.key = r.subject)`;
  if (isParent(linking, table)) await saveKeyOwners(sql, table, theirs, subjectKey);
  const isTheirs = `r.subject < 0 AND r.subject IN (SELECT key FROM ${ERASED_KEYS})`;
  await deleteRecords(sql, table.name, isTheirs);
  await sql.run(`DELETE FROM ${removedTable(table.name)} r WHERE ${isTheirs}`);
};

const ADVICE =
  'correct the file; to give a row to another person, delete it by mapping.deleted or import all rows with --replace all, which also corrects rows that are older than the key';

export const sharedWithErased = ({ name, key }: StoredTable): ImportError =>
  new ImportError(
    'KeyNotUnique',
    `${key?.columns.join(', ')} is the key of ${name}, and a value of an erased person would lead to somebody else; correct such rows, or leave them out by mapping.where`,
  );

/**
 * Throws ImportError if a value of the table's key repeats. The key may have been declared after
 * the records came, so the first check reads all of them. The table `versions` then notes the last
 * version checked, and later checks read only the rows that share a key with a newer record.
 */
const checkUnique = async (sql: Sql, table: StoredTable, fields: readonly string[]): Promise<void> => {
  const records = recordsTable(table.name);
  const version = quoteIdentifier(VERSION_COLUMN);
  const mark = quoteLiteral(`key/${table.name}/${fields.join()}`);
  const [checked] = await sql.rows(`SELECT version FROM versions WHERE name = ${mark}`);
  const rowsToCheck = checked
    ? `(FROM ${records} SEMI JOIN (FROM ${records} WHERE ${version} > ${String(checked['version'])}) USING (${fieldsSql(fields).join(', ')}))`
    : records;
  await assertUniqueKey(sql, table, rowsToCheck, table.withoutPeople ? undefined : ADVICE);
  await sql.run(`INSERT OR REPLACE INTO versions SELECT ${mark}, coalesce(max(${version}), 0) FROM ${records}`);
};

/** Notes who owns a parent table's new keys. With `refuses`, a bad key throws ImportError. */
const checkAndSaveKeys = async (linking: Linking, table: StoredTable, refuses: boolean): Promise<void> => {
  const { sql, subjectKey, before } = linking;
  const { name, key } = table;
  if (!key) return;
  const records = recordsTable(name);
  // Records may be older than the first link to their table.
  const isFirst = !before.has(name) || (isParent(linking, table) && !(await hasKeyOwners(sql, name)));
  const fresh = isFirst ? records : `(FROM ${records} WHERE ${isNewSql(linking, name)})`;
  if (refuses) {
    await checkUnique(sql, table, key.fields);
    await assertMatchLimits(sql, table, records);
  }
  if (!isParent(linking, table)) return;
  const tookKeyOfErased = await saveKeyOwners(sql, table, fresh, subjectKey);
  if (tookKeyOfErased && refuses) throw sharedWithErased(table);
};

const waitingNote = (count: bigint, table: string, owner: StoredLink): ImportNote => {
  const note = importNote('rows-without-person');
  return note`${count} rows of ${table} have no person, and are not used until their ${owner.columns.join(', ')} leads to one in ${owner.table}`;
};

/**
 * Follows a change of the table `changed`, and returns notes on the rows that wait. With `refuses`,
 * a repeated key throws ImportError KeyNotUnique. A replay of the journal must turn that off.
 */
export const followLinks = async (
  linking: Linking,
  changed: string,
  { refuses = true } = {},
): Promise<ImportNote[]> => {
  const { sql, tables } = linking;
  // The change reaches its table and all descendants. Parents come first, so one pass finds them.
  const reached = new Set([changed]);
  const notes: ImportNote[] = [];
  for (const table of tables) {
    const { name, owner } = table;
    const parent = tables.find((one) => one.name === owner?.table);
    if (parent && reached.has(parent.name)) reached.add(name);
    if (!reached.has(name)) continue;
    if (owner && parent) {
      if (!(await hasKeyOwners(sql, parent.name))) await checkAndSaveKeys(linking, parent, refuses);
      await moveToOwners(linking, name, owner);
      if (await isAnyErased(sql)) await dropWaitingOfErased(linking, table);
      const waiting = await sql.countRows(`${recordsTable(name)} WHERE subject < 0`);
      if (waiting > 0n) notes.push(waitingNote(waiting, name, owner));
    }
    await checkAndSaveKeys(linking, table, refuses);
  }
  return notes;
};

/**
 * Corrects `key_owners`, the last person to whom each key led, where the stored rows mislead:
 * - An import is undone. If it gave an order to Bob, the order's key returns to its earlier owner.
 * - An erasure is replayed after a restore. The backup may give the person other keys than they had
 *   at the erasure.
 *
 * A table's `owner` is the link through which its rows find their person, such as a line's order.
 */
import type { StoredLink, StoredTable } from '@scs/protocol/catalogue';
import { fieldsSql, keyTextSql, linksToSql } from '@scs/ingest/staging';
import { quoteIdentifier } from '@scs/protocol/core';
import { recordsTable, removedTable } from '../database/schema.ts';
import { columnsToKeep } from '../imports/removed-records.ts';
import { importsBehind, type TakeBack } from '../imports/take-back.ts';
import { deleteRecords, insertRecords } from '../records.ts';
import type { Linking } from './follow-links.ts';
import { ERASED_KEYS, hasKeyOwners, keyNumberSql, saveKeyOwners, type OwnedKey } from './key-owners.ts';

/** Builds the negative `subject` under which a row waits for its parent: the link's key number. */
const waitingSubjectSql = ({ table, fields }: StoredLink): string => keyNumberSql(table, keyTextSql(fields));

/**
 * Gives the keys of the doubted rows to their last person outside the import, or to nobody.
 * `isDoubted` and `isOfImport` are SQL conditions on a row `r`.
 */
const reviseOwners = async (
  linking: Linking,
  table: StoredTable,
  isDoubted: string,
  isOfImport: string,
): Promise<void> => {
  const { sql, subjectKey, tables } = linking;
  const { name, key, owner } = table;
  if (!key || !(await hasKeyOwners(sql, name))) return;
  const fields = fieldsSql(key.fields).join(', ');
  const versions = `(FROM ${recordsTable(name)} UNION ALL BY NAME FROM ${removedTable(name)}) r`;
  const doubted = quoteIdentifier(`doubted/${name}`);

  // 1. Forget the owners of the doubted keys, unless they are erased people.
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE ${doubted} AS
       FROM (SELECT ${fields}, ${keyNumberSql(name, keyTextSql(key.fields))} AS "key/number" FROM ${versions} WHERE ${isDoubted})
       WHERE "key/number" NOT IN (SELECT key FROM ${ERASED_KEYS})`,
    { subjectKey },
  );
  await sql.run(`DELETE FROM key_owners WHERE key IN (SELECT "key/number" FROM ${doubted})`);

  // 2. Take each key's owner from the newest version of its row that another import brought. The
  //    current version has no `import/remover`, and sorts first. A child table's row is passed as
  //    waiting, so that `saveKeyOwners` looks up the owner of its parent's key.
  const subject = owner ? waitingSubjectSql(owner) : 'r.subject';
  const latest = `(SELECT r.* REPLACE (${subject} AS subject)
    FROM ${versions} SEMI JOIN ${doubted} USING (${fields}) WHERE (${isOfImport}) IS NOT TRUE
    QUALIFY row_number() OVER (PARTITION BY ${fields} ORDER BY "import/remover" DESC NULLS FIRST) = 1)`;
  await saveKeyOwners(sql, table, latest, subjectKey);

  // 3. Pass the owners on to the child tables' removed rows, and revise those tables' keys too.
  for (const child of tables) {
    if (child.owner?.table !== name) continue;
    const isLinked = linksToSql(child.owner, 'r', 'd');
    await sql.run(
      `UPDATE ${removedTable(child.name)} r SET subject = coalesce(o.subject, "key/number")
         FROM ${doubted} d LEFT JOIN key_owners o ON o.key = "key/number" WHERE ${isLinked}`,
    );
    await reviseOwners(linking, child, `EXISTS (FROM ${doubted} d WHERE ${isLinked})`, isOfImport);
  }
  await sql.dropTables(doubted);
};

/** Forgets the key owners that an import brought. Call it before the import's records go. */
export const forgetOwnersFrom = async (linking: Linking, entry: TakeBack): Promise<void> => {
  const table = linking.tables.find(({ name }) => name === entry.domain);
  const ids = await importsBehind(linking.sql, entry);
  const isOfImport = `r."import/id" IN (${ids.join()})`;
  if (table && ids.length > 0) await reviseOwners(linking, table, isOfImport, isOfImport);
};

/**
 * Builds a condition for the rows that belong to account `id` although they link to none of `keys`,
 * or that link to one of `keys` and belong to another owner of those keys.
 */
const isMisassignedSql = (table: string, link: StoredLink, id: bigint, keys: string): string =>
  `rowid IN (WITH near AS MATERIALIZED (SELECT rowid AS "move/place", * FROM ${table}
        WHERE subject IN (SELECT ${id} UNION SELECT subject FROM key_owners WHERE key IN ${keys}))
      SELECT "move/place" FROM near WHERE (subject = ${id}) <> (${waitingSubjectSql(link)} IN ${keys}))`;

/**
 * Before an erasure is replayed, gives the account exactly the keys that it `owned` at that
 * erasure. Rows whose key the person gained or lost since the backup are set to wait under that
 * key. The erasure then deletes the rows of gained keys, and spares the rows of lost keys.
 */
export const restoreKeysOf = async (linking: Linking, id: bigint, owned: readonly OwnedKey[]): Promise<void> => {
  const { sql, subjectKey, tables } = linking;
  const keys = `(SELECT unnest([${owned.map(({ key }) => key).join()}]::BIGINT[]))`;
  for (const { name, owner } of tables) {
    if (!owner) continue;
    const waitingSubject = waitingSubjectSql(owner);
    const isMisassignedIn = (table: string): string => isMisassignedSql(table, owner, id, keys);
    const records = recordsTable(name);
    const removed = removedTable(name);
    const columns = await columnsToKeep(sql, name);
    const waiting = columns.map((column) => (column === '"subject"' ? waitingSubject : column)).join(', ');
    await insertRecords(sql, name, columns, `SELECT ${waiting} FROM ${records} WHERE ${isMisassignedIn(records)}`, {
      subjectKey,
    });
    await deleteRecords(sql, name, isMisassignedIn(records), { subjectKey });
    await sql.run(`UPDATE ${removed} SET subject = ${waitingSubject} WHERE ${isMisassignedIn(removed)}`, {
      subjectKey,
    });
  }
  await sql.run(`DELETE FROM key_owners WHERE subject = ${id} OR key IN ${keys}`);
  await sql.append(
    'key_owners',
    owned.map(({ domain, key }) => [domain, key, id]),
  );
};

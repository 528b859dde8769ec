/** Deletes documents: first the row, which holds the key, and then the file. */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { quoteIdentifier } from '@scs/protocol/core';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import { type Sql } from '../database/database.ts';
import { IMPORT_ID_COLUMN } from '../database/schema.ts';
import { discardFiles, LISTED_IDS } from '../personal-files.ts';
import { deleteRecords } from '../records.ts';

/**
 * Returns the IDs of a document. A content has two IDs if the operator added it after its receipt's
 * picture had gone.
 */
export const documentIds = async (sql: Sql, account: bigint, document: string): Promise<readonly bigint[]> => {
  // With the hash as a condition, DuckDB may decompress everybody's hashes.
  const rows = await sql.rows(`SELECT id, document FROM documents WHERE subject = ${account}`);
  return rows.filter((row) => row['document'] === document).map((row) => row['id'] as bigint);
};

/** Deletes the records that were parsed from the receipt in this document. */
export const dropReceiptRecords = async (sql: Sql, id: bigint): Promise<void> => {
  await deleteRecords(sql, RECEIPT_DOMAIN, `${quoteIdentifier(IMPORT_ID_COLUMN)} = -$id::BIGINT`, { id });
};

/**
 * Also deletes the document's receipt and its records.
 * Returns the receipt's ID if it had records.
 */
export const dropDocument = async (sql: Sql, account: bigint, document: string): Promise<bigint | undefined> => {
  const ids = await documentIds(sql, account, document);
  if (ids.length === 0) return undefined;
  const listed = `WHERE id IN (${ids.join()})`;
  await discardFiles(sql, 'document', `documents ${listed}`);
  await sql.deleteRows(`documents ${listed}`);
  const [receipt] = await sql.rows(`SELECT id, state FROM receipts ${listed}`);
  if (!receipt) return undefined;
  const id = receipt['id'] as bigint;
  await dropReceiptRecords(sql, id);
  await sql.run('DELETE FROM receipts WHERE id = $id::BIGINT', { id });
  // A person keeps her reward, which another picture could not earn again. The enterprise loses one
  // that is not final. A scored claim remains in any case, as in the masters' log.
  await sql.run(
    `UPDATE parse_tasks SET account = if(by_person, account, NULL), due = 0,
       claimed = if(score > 0 OR (by_person AND account IS NOT NULL), claimed, NULL) WHERE id = $id::BIGINT`,
    { id },
  );
  return receipt['state'] === 'kept' ? id : undefined;
};

/**
 * Removes the files that a crash or a restore has left without a row. It lists all documents, and
 * none may be added meanwhile, so it runs only at a start.
 */
export const removeOrphanedDocuments = async (sql: Sql, folder: string): Promise<void> => {
  const names = await readdir(folder);
  const idOf = (name: string): string | undefined => /^(\d{1,19})\.sealed$/.exec(name)?.[1];
  const orphans = await sql.texts(
    `SELECT id || '.sealed' FROM ${LISTED_IDS} ANTI JOIN (FROM documents WHERE gone IS NULL) USING (id)`,
    { ids: names.flatMap((name) => idOf(name) ?? []).join() },
  );
  const unfinished = names.filter((name) => idOf(name) === undefined);
  for (const name of [...orphans, ...unfinished]) await rm(join(folder, name), { force: true });
};

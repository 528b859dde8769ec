/** Deletes documents: first the row, which holds the key, and then the file. */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { quoteIdentifier } from '@scs/protocol/core';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import { type Sql } from '../database/database.ts';
import { IMPORT_ID_COLUMN } from '../database/schema.ts';
import { deleteRecords } from '../records.ts';

/** Deletes the records that were parsed from the receipt in this document. */
export const dropReceiptRecords = async (sql: Sql, id: bigint): Promise<void> => {
  await deleteRecords(sql, RECEIPT_DOMAIN, `${quoteIdentifier(IMPORT_ID_COLUMN)} = -$id::BIGINT`, { id });
};

/**
 * Also deletes the document's receipt, its records and any reward that is not final yet.
 * `removeOrphanedDocuments` removes the file.
 */
export const dropDocument = async (sql: Sql, account: bigint, document: string): Promise<void> => {
  const which = 'FROM documents WHERE subject = $account::BIGINT AND document = $document';
  const [receipt] = await sql.rows(`SELECT id FROM receipts WHERE id IN (SELECT id ${which})`, { account, document });
  await sql.run(`DELETE ${which}`, { account, document });
  if (!receipt) return;
  const id = receipt['id'] as bigint;
  await dropReceiptRecords(sql, id);
  await sql.run('DELETE FROM receipts WHERE id = $id::BIGINT', { id });
  // A scored claim remains, as in the masters' log, so that the same receipt cannot earn twice.
  await sql.run(
    'UPDATE parse_tasks SET account = NULL, claimed = if(score > 0, claimed, NULL), due = 0 WHERE id = $id::BIGINT',
    { id },
  );
};

/**
 * Removes files without a committed entry. This runs as the writer, so no transaction is creating
 * one meanwhile.
 */
export const removeOrphanedDocuments = async (sql: Sql, folder: string): Promise<void> => {
  const held = new Set((await sql.rows('SELECT id FROM documents')).map((row) => `${String(row['id'])}.sealed`));
  for (const name of await readdir(folder)) if (!held.has(name)) await rm(join(folder, name), { force: true });
};

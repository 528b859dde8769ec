/** The rows that make up one receipt, without its picture. A removed one has only its task. */
import { existsSync } from 'node:fs';
import * as z from 'zod';
import { attributeTypes } from '@scs/protocol/catalogue';
import { quoteIdentifier } from '@scs/protocol/core';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import type { RecordColumn } from '@scs/ingest/staging';
import { CodedError } from '@scs/runtime';
import type { Sql } from '../database/database.ts';
import { IMPORT_ID_COLUMN, recordsTable } from '../database/schema.ts';
import { insertRecords } from '../records.ts';
import { sealedPath } from '../snapshots/sealed-file.ts';
import { dropReceiptRecords } from '../subjects/document-rows.ts';
import { CopiedRows, copyRows, insertRows, selectionOf } from './copied-rows.ts';

export const CopiedReceipt = z.object({
  documents: CopiedRows,
  receipts: CopiedRows,
  tasks: CopiedRows,
  columns: z.array(z.object({ name: z.string(), type: z.enum(attributeTypes) })),
  records: CopiedRows,
  /** The address of the records' producer, whose ID may be another after a restore. */
  producer: z.string().optional(),
});
type CopiedReceipt = z.infer<typeof CopiedReceipt>;

export interface ReceiptPlaces {
  /** The folder of the pictures. */
  readonly documents: string;
  /** The attributes in the table of receipts' records, if the database has that table. */
  readonly columns: readonly RecordColumn[] | undefined;
}

/**
 * The catalogue has grown since the backup. DuckDB can't alter a table that its transaction has
 * changed, so the caller adds the columns and replays again.
 */
export class ColumnsMissing extends CodedError<'StoreFailed'> {
  readonly columns: readonly RecordColumn[];
  constructor(columns: readonly RecordColumn[]) {
    super('StoreFailed', 'the journal has a receipt with newer columns: restart the Vault');
    this.columns = columns;
  }
}

export const copyReceipt = async (sql: Sql, id: bigint, { columns = [] }: ReceiptPlaces): Promise<CopiedReceipt> => {
  const names = ['subject', 'producer', IMPORT_ID_COLUMN, ...columns.map(({ name }) => name)].map(quoteIdentifier);
  const records = await copyRows(
    sql,
    `(SELECT ${names.join(', ')} FROM ${recordsTable(RECEIPT_DOMAIN)} WHERE ${quoteIdentifier(IMPORT_ID_COLUMN)} = ${-id})`,
  );
  const [producer] = await sql.texts('SELECT address FROM producers WHERE id = $id::BIGINT', {
    id: records[0]?.['producer'] ?? null,
  });
  return {
    documents: await copyRows(sql, `documents WHERE id = ${id}`),
    receipts: await copyRows(sql, `receipts WHERE id = ${id}`),
    tasks: await copyRows(sql, `parse_tasks WHERE id = ${id}`),
    columns: [...columns],
    records,
    producer,
  };
};

const producerId = async (sql: Sql, address: string): Promise<string> => {
  const [known] = await sql.texts('SELECT id FROM producers WHERE address = $address', { address });
  if (known !== undefined) return known;
  const id = await sql.bigint('SELECT coalesce(max(id), 0) + 1 FROM producers');
  await sql.append('producers', [[id, address]]);
  return String(id);
};

/** Replaces the receipt's rows. Throws ColumnsMissing. */
export const restoreReceipt = async (
  sql: Sql,
  id: bigint,
  copied: CopiedReceipt,
  places: ReceiptPlaces,
): Promise<void> => {
  const known = places.columns?.map(({ name }) => name);
  if (!known || copied.columns.some(({ name }) => !known.includes(name))) throw new ColumnsMissing(copied.columns);

  if ((await sql.deleteRows(`parse_tasks WHERE id = ${id}`)) > 0n) {
    for (const table of ['documents', 'receipts']) await sql.deleteRows(`${table} WHERE id = ${id}`);
    await dropReceiptRecords(sql, id);
  }
  const hasPicture = existsSync(sealedPath(places.documents, id));
  const documents = copied.documents.map((row) =>
    hasPicture ? row : { ...row, key: '', gone: row['gone'] ?? 'lost' },
  );
  await insertRows(sql, 'documents', documents);
  await insertRows(sql, 'receipts', copied.receipts);
  await insertRows(sql, 'parse_tasks', copied.tasks);
  if (copied.records.length === 0) return;

  const producer = copied.producer === undefined ? {} : { producer: await producerId(sql, copied.producer) };
  const { columns, select, values } = selectionOf(copied.records.map((row) => ({ ...row, ...producer })));
  await insertRecords(sql, RECEIPT_DOMAIN, columns, select, values);
};

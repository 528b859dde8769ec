/**
 * Subjects' documents, such as a receipt's picture or a PDF. Each is a sealed file on the volume,
 * with its own key that exists only in the encrypted database. An erasure deletes that key with the
 * records, which destroys the document. Only the operator and the subject can read documents.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { fromHex } from '@scs/protocol/core';
import { writeDurably } from '../../durable-file.ts';
import type { Row, Sql } from '../database/database.ts';
import { documentIds, dropDocument } from './document-rows.ts';
import { MAX_DOCUMENT_BYTES } from './document-size.ts';
import { appendJournal } from '../journaling/table.ts';
import { hasRecordKey, type RecordName } from '../imports/record-keys.ts';
import { encryptFile, newFileId } from '../personal-files.ts';
import { IS_REWARDED } from '../receipts/erased-uploads.ts';
import { hashedPurchase, purchasesOf } from '../receipts/purchases.ts';
import { openSealed } from '../snapshots/sealed-file.ts';
import { subjectId } from './subjects.ts';
import type { VaultStore } from '../vault-store.ts';

export { MAX_DOCUMENT_BYTES };
export const MAX_NAME_LENGTH = 200;
/** The limits per subject and per Vault. Receipts have separate limits. */
const MAX_DOCUMENTS = { ofOne: 100n, ofAll: 100_000n };

export interface StoredDocument {
  /** The keyed hash of the content, in hex. */
  readonly document: string;
  /** The file name. */
  readonly name: string;
  readonly bytes: number;
  /** An RFC 3339 timestamp. */
  readonly addedAt: string;
  readonly of: RecordName | null;
}
export interface NewDocument {
  readonly subject: string;
  readonly name: string;
  readonly of?: RecordName | undefined;
  readonly content: Uint8Array;
  /** Unix time in milliseconds. */
  readonly time: number;
}
export type AddDocumentOutcome =
  | { readonly ok: true; readonly document: string }
  | {
      readonly ok: false;
      readonly code: 'SubjectUnknown' | 'RecordUnknown' | 'TooManyDocuments' | 'DocumentTooLarge' | 'DocumentEmpty';
    };

const isAtDocumentLimit = async (sql: Sql, subject: bigint): Promise<boolean> => {
  const counted = 'documents ANTI JOIN receipts USING (id)';
  const ofSubject = await sql.countRows(`${counted} WHERE subject = $subject::BIGINT`, { subject });
  return ofSubject >= MAX_DOCUMENTS.ofOne || (await sql.countRows(counted)) >= MAX_DOCUMENTS.ofAll;
};

export const documentHash = (store: VaultStore, content: Uint8Array): string =>
  createHmac('sha256', fromHex(store.keys.subjectKey)).update(content).digest('hex');

/**
 * Stores a document within a writer's step. Returns its ID, or the existing ID if the subject
 * already has it.
 */
export const sealDocument = async (
  sql: Sql,
  store: VaultStore,
  subject: bigint,
  { content, name, of, time }: Omit<NewDocument, 'subject'>,
): Promise<bigint> => {
  const document = documentHash(store, content);
  const known = await rowOf(sql, subject, document);
  if (known) return known['id'] as bigint;
  const id = newFileId();
  const key = randomBytes(32);
  await writeDurably(join(store.folders.documents, `${id}.sealed`), encryptFile(content, key));
  await sql.append('documents', [
    [
      subject,
      document,
      id,
      name,
      of?.domain ?? null,
      of?.record ?? null,
      BigInt(content.length),
      BigInt(time),
      key,
      null,
    ],
  ]);
  await appendJournal(sql, 'document', { account: subject, document, added: true });
  return id;
};

/**
 * Adds a document for a known subject. Adding the same content again yields the same document, and
 * links it to the record if one is named. Throws StoreError and JournalError.
 */
export const addDocument = async (
  store: VaultStore,
  { subject: name, content, of, ...given }: NewDocument,
): Promise<AddDocumentOutcome> => {
  if (content.length === 0) return { ok: false, code: 'DocumentEmpty' };
  if (content.length > MAX_DOCUMENT_BYTES) return { ok: false, code: 'DocumentTooLarge' };
  const document = documentHash(store, content);
  const add = async (sql: Sql): Promise<AddDocumentOutcome> => {
    const subject = await subjectId(sql, name);
    if (subject === undefined) return { ok: false, code: 'SubjectUnknown' };
    if (of && !(store.domains.includes(of.domain) && (await hasRecordKey(sql, subject, of, store.keys.subjectKey))))
      return { ok: false, code: 'RecordUnknown' };
    if (await rowOf(sql, subject, document)) {
      const link =
        'UPDATE documents SET domain = $domain, record = $record WHERE subject = $subject::BIGINT AND document = $document';
      if (of) await sql.run(link, { ...of, subject, document });
      return { ok: true, document };
    }
    if (await isAtDocumentLimit(sql, subject)) return { ok: false, code: 'TooManyDocuments' };
    await sealDocument(sql, store, subject, { ...given, content, of });
    return { ok: true, document };
  };
  return store.write('import document', add, content.length);
};

/** Removes a document. Returns false if the subject has no such document. */
export const removeDocument = async (store: VaultStore, subject: string, document: string): Promise<boolean> => {
  const removed = await store.write('document', async (sql) => {
    const account = await subjectId(sql, subject);
    if (account === undefined || (await documentIds(sql, account, document)).length === 0) return false;
    const purchases = await purchasesOf(sql, account);
    const receipt = await dropDocument(sql, account, document);
    await appendJournal(sql, 'document', { account, document, added: false });
    if (receipt === undefined) return true;
    const { purchase } = purchases.find(({ id }) => id === receipt)!;
    await sql.run(`UPDATE parse_tasks SET removed_purchase = $purchase WHERE id = ${receipt} AND ${IS_REWARDED}`, {
      purchase: JSON.stringify(hashedPurchase(purchase, account, store.keys.subjectKey)),
    });
    await store.attach(sql, account, receipt);
    return true;
  });
  if (removed) await store.deleteDiscardedFiles();
  return removed;
};
/**
 * Checks whether the subject had this content and it was later removed or erased. It reads the
 * journal, so a restored Vault gives the same answer.
 */
export const wasWithdrawn = (store: VaultStore, subject: string, content: Uint8Array): Promise<boolean> =>
  store.database.read(async (sql) => {
    const id = await subjectId(sql, subject);
    if (id === undefined) return false;
    const [last] = await sql.rows(
      `SELECT contains(decode(entry), '"added":false') OR sequence < (SELECT max(sequence) FROM erasures WHERE id = $id::BIGINT) AS gone
         FROM journal WHERE kind = 'document' AND contains(decode(entry), $document) AND contains(decode(entry), $account)
         ORDER BY sequence DESC LIMIT 1`,
      { id, document: documentHash(store, content), account: `"account":"#${id}"` },
    );
    return last?.['gone'] === true;
  });
const rowOf = async (sql: Sql, subject: bigint, document: string): Promise<Row | undefined> => {
  const ids = await documentIds(sql, subject, document);
  if (ids.length === 0) return undefined;
  return (await sql.rows(`FROM documents WHERE id IN (${ids.join()}) AND gone IS NULL`))[0];
};
const storedDocumentOf = (row: Row): StoredDocument => ({
  document: String(row['document']),
  name: String(row['name']),
  bytes: Number(row['bytes']),
  addedAt: new Date(Number(row['time'])).toISOString(),
  of: typeof row['record'] === 'string' ? { domain: String(row['domain']), record: row['record'] } : null,
});

/** Returns an account's documents, oldest first. */
export const documentsOf = async (sql: Sql, id: bigint): Promise<readonly StoredDocument[]> =>
  (await sql.rows('FROM documents WHERE subject = $id::BIGINT AND gone IS NULL ORDER BY time, document', { id })).map(
    storedDocumentOf,
  );
export const listDocuments = (store: VaultStore, subject: string): Promise<readonly StoredDocument[]> =>
  store.database.read(async (sql) => {
    const id = await subjectId(sql, subject);
    return id === undefined ? [] : documentsOf(sql, id);
  });

export interface OpenDocument extends StoredDocument {
  /** If the file was altered, this throws after the last chunk at the latest. */
  readonly content: AsyncIterable<Uint8Array>;
}
/** Returns undefined if the subject has no such document. */
export const openDocument = async (
  store: VaultStore,
  subject: string,
  document: string,
): Promise<OpenDocument | undefined> => {
  const row = await store.database.read(async (sql) => {
    const account = await subjectId(sql, subject);
    return account === undefined ? undefined : rowOf(sql, account, document);
  });
  if (!row) return undefined;
  const file = { id: row['id'] as bigint, key: Uint8Array.from(row['key'] as Uint8Array), bytes: Number(row['bytes']) };
  return { ...storedDocumentOf(row), content: openSealed(file, store.folders.documents) };
};

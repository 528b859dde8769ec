/**
 * Documents and the journal's attachments are sealed files that belong to one person (rule C4). The
 * transaction that ends a file lists it in `discarded_files`. The file is deleted afterwards, while
 * the writer goes on.
 */
import { createCipheriv, createDecipheriv, randomInt } from 'node:crypto';
import type { Database, Sql, Values } from './database/database.ts';

export type FileKind = 'document' | 'attachment';

const RANDOM_BITS = 20;
/**
 * IDs ascend with time, so a search for one skips nearly all of a table. They are not counted,
 * because a restored Vault would count again, and mistake one file for another.
 */
export const newFileId = (): bigint =>
  (BigInt(Date.now()) << BigInt(RANDOM_BITS)) + BigInt(randomInt(2 ** RANDOM_BITS));

/** Each key encrypts a single file, so the nonce can be fixed. */
const NONCE = new Uint8Array(12);
const TAG_BYTES = 16;
export const encryptFile = (content: Uint8Array, key: Uint8Array): Uint8Array => {
  const cipher = createCipheriv('aes-256-gcm', key, NONCE);
  return Buffer.concat([cipher.update(content), cipher.final(), cipher.getAuthTag()]);
};
/** Returns undefined if the file was altered. */
export const decryptFile = (sealed: Uint8Array, key: Uint8Array): Buffer | undefined => {
  try {
    const decipher = createDecipheriv('aes-256-gcm', key, NONCE, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(sealed.subarray(0, -TAG_BYTES)), decipher.final()]);
  } catch {
    return undefined;
  }
};

/** Selects the column `id` from the parameter `$ids`, which has commas between the IDs. */
export const LISTED_IDS = "(SELECT unnest(string_split(nullif($ids, ''), ','))::BIGINT AS id)";

/** Discards the files that the column `id` of `from` names, and returns their number. */
export const discardFiles = (sql: Sql, kind: FileKind, from: string, values?: Values): Promise<bigint> =>
  sql.bigint(`INSERT INTO discarded_files SELECT '${kind}', id FROM ${from}`, values);

export const dropAttachments = async (sql: Sql, condition: string): Promise<void> => {
  const rows = `attachments WHERE ${condition}`;
  if ((await discardFiles(sql, 'attachment', rows)) > 0n) await sql.deleteRows(rows);
};

const DELETIONS_AT_ONCE = 64;
/** Deletes the discarded files of a kind. After a failure or a crash, the next call goes on. */
export const deleteDiscarded = async (
  database: Database,
  kind: FileKind,
  remove: (id: string) => Promise<void>,
): Promise<void> => {
  const discarded = `discarded_files WHERE kind = '${kind}'`;
  for (;;) {
    const ids = await database.readOne((sql) => sql.texts(`SELECT id FROM ${discarded} LIMIT ${DELETIONS_AT_ONCE}`));
    if (ids.length === 0) return;
    await Promise.all(ids.map(remove));
    await database.write((sql) => sql.deleteRows(`${discarded} AND id IN (${ids.join()})`));
  }
};

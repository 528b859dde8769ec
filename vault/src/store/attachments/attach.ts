/**
 * An attachment is an encrypted file beside the journal's copy (rules B8, C4). It holds the name of
 * a person who has added a sign-in key or kept a receipt, and those keys or rows. People enter
 * these on the page, so importing the enterprise's files again would not restore them.
 *
 * The file is written before its entry, which holds the file's key. A crash between the two leaves
 * a file that nobody can read. A correction, a removal and an erasure delete the earlier file, and
 * a replay passes over its entry.
 */
import { randomBytes } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import * as z from 'zod';
import { fromHex, hex, Hex32 } from '@scs/protocol/core';
import { JournalError, type AttachmentFiles } from '../../journal/copy.ts';
import type { Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';
import { decryptFile, dropAttachments, encryptFile, newFileId } from '../personal-files.ts';
import { nameCodeSql } from '../subjects/spellings.ts';
import { CopiedReceipt, copyReceipt, restoreReceipt, type ReceiptPlaces } from './copied-receipt.ts';
import { CopiedRows, copyRows, insertRows } from './copied-rows.ts';

export interface AttachmentPlaces extends ReceiptPlaces {
  readonly files: AttachmentFiles;
}

/** Stands in place of a receipt's ID, for an attachment that holds the name and sign-in keys. */
export const NAME_ONLY = 0n;

export const AttachmentEntry = z.object({ id: z.bigint(), key: Hex32, account: z.bigint(), receipt: z.bigint() });
type AttachmentEntry = z.infer<typeof AttachmentEntry>;
const Content = z.object({
  subjects: CopiedRows,
  spellings: CopiedRows,
  keys: CopiedRows.optional(),
  receipt: CopiedReceipt.optional(),
});

export const recordAttachment = async (sql: Sql, { id, account, receipt }: AttachmentEntry): Promise<void> => {
  await dropAttachments(sql, `receipt = ${receipt} AND account = ${account}`);
  await sql.append('attachments', [[id, account, receipt]]);
};

type SealedFile = Pick<AttachmentEntry, 'id' | 'key'>;

export const writeAttachment = async (files: AttachmentFiles, content: Uint8Array | string): Promise<SealedFile> => {
  const id = newFileId();
  const key = randomBytes(32);
  await files.put(String(id), encryptFile(deflateRawSync(content), key));
  return { id, key: hex(key) };
};

/** Returns undefined if the file was deleted. Throws JournalError. */
export const readAttachment = async (files: AttachmentFiles, { id, key }: SealedFile): Promise<Buffer | undefined> => {
  const sealed = await files.get(String(id));
  if (!sealed) return undefined;
  const packed = decryptFile(sealed, fromHex(key));
  if (packed) return inflateRawSync(packed);
  throw new JournalError(
    'JournalDamaged',
    `attachments/${id} of the journal's copy was altered: put the file back, or delete it and lose its receipt or wallet`,
  );
};

/**
 * Writes and journals an attachment. Call it in the writer's step, after the rows have changed.
 * Throws JournalError.
 */
export const attach = async (sql: Sql, places: AttachmentPlaces, account: bigint, receipt: bigint): Promise<void> => {
  const content: z.infer<typeof Content> = {
    subjects: await copyRows(sql, `subjects WHERE id = ${account}`),
    spellings: await copyRows(sql, `spellings WHERE id = ${account}`),
    keys: receipt === NAME_ONLY ? await copyRows(sql, `subject_keys WHERE id = ${account}`) : undefined,
    receipt: receipt === NAME_ONLY ? undefined : await copyReceipt(sql, receipt, places),
  };
  // The person was erased meanwhile.
  if (content.subjects.length === 0) return;
  const entry = { ...(await writeAttachment(places.files, JSON.stringify(content))), account, receipt };
  await recordAttachment(sql, entry);
  await appendJournal(sql, 'attachment', entry);
};

/**
 * Restores the name and the receipt from an attachment, if its file still exists. Throws
 * JournalError and ColumnsMissing.
 */
export const replayAttachment = async (
  sql: Sql,
  entry: AttachmentEntry,
  places: AttachmentPlaces | undefined,
): Promise<void> => {
  await recordAttachment(sql, entry);
  const content = places && (await readAttachment(places.files, entry));
  if (!places || !content) return;
  const { subjects, spellings, keys, receipt } = Content.parse(JSON.parse(content.toString()));
  // `nameless` lists the accounts that lack their name. Any other account keeps the name it has.
  if ((await sql.deleteRows(`nameless WHERE id = ${entry.account}`)) > 0n) {
    await insertRows(sql, 'subjects', subjects);
    // Attachments of format 10 and earlier have another `name_code`.
    await sql.run(`UPDATE subjects SET name_code = ${nameCodeSql('subject')} WHERE id = ${entry.account}`);
    await insertRows(sql, 'spellings', spellings);
  }
  if (keys) {
    await sql.deleteRows(`subject_keys WHERE id = ${entry.account}`);
    await insertRows(sql, 'subject_keys', keys);
  }
  if (receipt) await restoreReceipt(sql, entry.receipt, receipt, places);
};

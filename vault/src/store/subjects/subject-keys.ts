/**
 * The keys with which subjects sign their requests (rule C4). Each key belongs to one subject, and
 * an erased subject has none. A key may be a wallet's too, so only an attachment has it, and no
 * entry of the journal.
 */
import { addressOf } from '@scs/protocol/core';
import { appendAccessLog } from './access-log.ts';
import type { Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';
import { NO_ACCOUNTS } from './accounts.ts';
import { journalNameOf } from './naming.ts';
import { enrolOne, subjectId } from './subjects.ts';

export interface KeyChange {
  readonly subject: string;
  /** An Ed25519 public key in hex. */
  readonly publicKey: string;
  readonly by: 'subject' | 'operator';
  /** Unix time in milliseconds. */
  readonly time: number;
}
export type KeyChangeOutcome =
  | { readonly ok: true }
  | { readonly ok: false; readonly code: 'KeyTaken' | 'TooManyKeys' };
export const MAX_KEYS = 8;

const ownerOf = async (sql: Sql, publicKey: string): Promise<bigint | undefined> => {
  const [row] = await sql.rows('SELECT id FROM subject_keys WHERE public_key = $publicKey', { publicKey });
  return row?.['id'] as bigint | undefined;
};
export interface SubjectKey {
  readonly publicKey: string;
  readonly since: number;
}
export const keysOf = async (sql: Sql, id: bigint): Promise<readonly SubjectKey[]> => {
  const rows = await sql.rows('FROM subject_keys WHERE id = $id::BIGINT ORDER BY since, public_key', { id });
  return rows.map((row) => ({ publicKey: String(row['public_key']), since: Number(row['since']) }));
};

/** Registers the key, and the subject too if they are unknown. It is idempotent. */
export const addKey = async (
  sql: Sql,
  { subject, publicKey, by, time }: KeyChange,
  subjectKey: string,
): Promise<KeyChangeOutcome> => {
  const known = await subjectId(sql, subject);
  const owner = (await subjectId(sql, addressOf(publicKey))) ?? (await ownerOf(sql, publicKey));
  if (owner !== undefined) return owner === known ? { ok: true } : { ok: false, code: 'KeyTaken' };
  if (known !== undefined && (await keysOf(sql, known)).length >= MAX_KEYS) return { ok: false, code: 'TooManyKeys' };
  const { id: account, accounts } = await enrolOne(sql, subject, subjectKey);
  await sql.append('subject_keys', [[account, publicKey, BigInt(time)]]);
  await appendAccessLog(sql, { time, what: 'key added', account, by });
  await appendJournal(sql, 'subject-key', { accounts, account, added: true, time: BigInt(time) });
  await journalNameOf(sql, subjectKey, account);
  return { ok: true };
};

/** Returns false if the key does not belong to the subject. */
export const removeKey = async (sql: Sql, { subject, publicKey, by, time }: KeyChange): Promise<boolean> => {
  const account = await subjectId(sql, subject);
  if (account === undefined || (await ownerOf(sql, publicKey)) !== account) return false;
  await sql.run('DELETE FROM subject_keys WHERE public_key = $publicKey', { publicKey });
  await appendAccessLog(sql, { time, what: 'key removed', account, by });
  await appendJournal(sql, 'subject-key', {
    accounts: NO_ACCOUNTS,
    account,
    added: false,
    time: BigInt(time),
  });
  return true;
};

/**
 * Returns the subject whose name is the key's account address, or else the subject that the key is
 * registered for. The address comes first, because the operator could register somebody else's key,
 * and a database may hold keys that were registered without proof.
 */
export const subjectOfKey = async (sql: Sql, publicKey: string): Promise<string | undefined> => {
  const address = addressOf(publicKey);
  if ((await subjectId(sql, address)) !== undefined) return address;
  const holders = 'SELECT subject FROM subjects JOIN subject_keys USING (id) WHERE public_key = $publicKey';
  return (await sql.texts(holders, { publicKey }))[0];
};

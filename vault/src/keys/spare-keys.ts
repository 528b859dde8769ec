/**
 * A spare copy of the Vault's own keys lies beside its journal's copy (rule B8). It is encrypted
 * under a key that the Secret or the KMS wraps. With both, a Vault that has lost its volume and has
 * no backup comes back as itself.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { fromHex, parseJsonAs } from '@scs/protocol/core';
import type { SpareKeyFile } from '../journal/copy.ts';
import { readIdentity, VaultIdentity } from '../store/identity.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { newDataKey, WrappedKey, type KeyManager } from './key-file.ts';
import { KeyError } from './key-source.ts';

const StoredFile = WrappedKey.extend({ format: z.literal(1), sealed: z.base64() });
const SpareKeys = z.strictObject({
  identity: VaultIdentity,
  /** The journal had this many entries when the file was written, so a shorter copy was cut. */
  entries: z.int().min(0),
});
export type SpareKeys = z.infer<typeof SpareKeys>;

const CIPHER = 'aes-256-gcm';
const IV_BYTES = 12;
const TAG_BYTES = 16;

const seal = (key: string, spare: SpareKeys): string => {
  const iv = randomBytes(IV_BYTES);
  const cipher = createCipheriv(CIPHER, fromHex(key), iv);
  return Buffer.concat([iv, cipher.update(JSON.stringify(spare)), cipher.final(), cipher.getAuthTag()]).toString(
    'base64',
  );
};

/** Returns undefined if the text was altered. */
const unseal = (key: string, sealed: string): SpareKeys | undefined => {
  const bytes = Buffer.from(sealed, 'base64');
  try {
    const decipher = createDecipheriv(CIPHER, fromHex(key), bytes.subarray(0, IV_BYTES), { authTagLength: TAG_BYTES });
    decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
    const plain = Buffer.concat([decipher.update(bytes.subarray(IV_BYTES, -TAG_BYTES)), decipher.final()]);
    return parseJsonAs(SpareKeys, plain.toString());
  } catch {
    return undefined;
  }
};

/** Decrypts the text of the spare keys' file. Throws KeyError. */
export const openSpareKeys = async (text: string, keyManager: KeyManager): Promise<SpareKeys> => {
  const stored = parseJsonAs(StoredFile, text);
  const spare = stored && unseal(await keyManager.unwrap(stored), stored.sealed);
  if (spare) return spare;
  throw new KeyError('KeyFileInvalid', "the spare keys beside the journal's copy are damaged: restore a backup");
};

/** Returns undefined if the file is missing, is damaged, or is not wrapped by the present key. */
const currentSpareKeys = async (file: SpareKeyFile, keyManager: KeyManager): Promise<SpareKeys | undefined> => {
  const stored = parseJsonAs(StoredFile, (await file.readSpareKeys()) ?? '');
  if (!stored) return undefined;
  const key = await keyManager.unwrapIfCurrent(stored).catch((error: unknown) => {
    if (error instanceof KeyError && error.code !== 'KeyUnavailable') return undefined;
    throw error;
  });
  return key === undefined ? undefined : unseal(key, stored.sealed);
};

/** Writes the file unless it is current. Throws JournalError, KeyError and StoreError. */
export const keepSpareKeys = async (store: VaultStore, keyManager: KeyManager, file: SpareKeyFile): Promise<void> => {
  // The data key must still unwrap, or a wrong Secret would lock the only spare.
  await keyManager.open();
  const identity = await store.database.read(readIdentity);
  const entries = Number((await store.journal()).sequence);
  const current = await currentSpareKeys(file, keyManager);
  // A bucket may keep every version, so the count is renewed only when it has doubled.
  if (current && isDeepStrictEqual(current.identity, identity) && entries <= 2 * current.entries) return;
  const key = newDataKey();
  const stored = { format: 1, ...(await keyManager.wrap(key)), sealed: seal(key, { identity, entries }) };
  await file.writeSpareKeys(`${JSON.stringify(stored)}\n`);
};

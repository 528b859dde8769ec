/**
 * A Vault's secrets. They are generated once and stored in the encrypted database (rule B6). A
 * wrapped copy lies beside the journal's (`keys/spare-keys.ts`).
 */
import { hkdfSync, randomBytes } from 'node:crypto';
import { fromHex, hex, publicKeyOf } from '@scs/protocol/core';
import { commit } from '@scs/protocol/task';
import { generateSealKey } from '@scs/proto';
import type { Database, Sql } from './database/database.ts';

export interface VaultKeys {
  /** The Ed25519 seed, in hex, that signs answers and release statements. */
  readonly signSeed: string;
  readonly publicKey: string;
  /** The key from which all noise is derived: 32 bytes in hex. */
  readonly noiseKey: string;
  /** A hiding commitment to the noise key, which the Vault registers. */
  readonly noiseKeyCommitment: string;
  /** The X25519 public key to which slices seal their releases. */
  readonly sealKey: string;
  readonly sealPrivateKey: string;
  /** The key of the subjects' hashes (C4), in hex. */
  readonly subjectKey: string;
  /**
   * The key, in hex, that seals the journal's copy (B8). It is never rotated, because a backup from
   * before a rotation must still read later entries.
   */
  readonly journalKey: string;
}

const random = (): string => randomBytes(32).toString('hex');
const names = ['signSeed', 'noiseKey', 'noiseNonce', 'sealKey', 'sealPrivateKey', 'subjectKey', 'journalKey'] as const;
type StoredKeys = Record<(typeof names)[number], string>;

const generateKeys = async (): Promise<StoredKeys> => {
  const seal = await generateSealKey();
  return {
    signSeed: random(),
    noiseKey: random(),
    noiseNonce: random(),
    sealKey: seal.publicKey,
    sealPrivateKey: seal.privateKey,
    subjectKey: random(),
    journalKey: random(),
  };
};
/** Returns new keys as rows of the table `meta`. */
export const newKeyRows = async (): Promise<Record<string, string>> =>
  Object.fromEntries(Object.entries(await generateKeys()).map(([name, value]) => [`key/${name}`, value]));

/** Derives the journal key of a database that predates key rotation and so does not store one. */
const journalKeyOf = (dataKey: string, subjectKey: string): string =>
  hex(new Uint8Array(hkdfSync('sha256', fromHex(dataKey), fromHex(subjectKey), 'SCS::journal-copy', 32)));
const loadKeys = async (sql: Sql): Promise<Partial<StoredKeys>> => {
  const rows = await sql.rows("SELECT key, value FROM meta WHERE key LIKE 'key/%'");
  return Object.fromEntries(
    rows.map((row) => [String(row['key']).slice('key/'.length), hex(row['value'] as Uint8Array)]),
  );
};
const hasAllKeys = (stored: Partial<StoredKeys>): stored is StoredKeys =>
  names.every((name) => stored[name] !== undefined);

const saveKey = (sql: Sql, name: (typeof names)[number], value: string): Promise<void> =>
  sql.run('INSERT INTO meta VALUES ($key, $value)', { key: `key/${name}`, value: fromHex(value) });

/**
 * `dataKey` is the database's encryption key. Only databases that predate key rotation need it
 * here.
 */
export const loadOrCreateVaultKeys = (database: Database, dataKey: string): Promise<VaultKeys> =>
  database.write(async (sql) => {
    let stored = await loadKeys(sql);
    if (Object.keys(stored).length === 0) {
      stored = await generateKeys();
      for (const name of names) await saveKey(sql, name, stored[name]!);
    } else if (stored.journalKey === undefined && stored.subjectKey !== undefined) {
      stored.journalKey = journalKeyOf(dataKey, stored.subjectKey);
      await saveKey(sql, 'journalKey', stored.journalKey);
    }
    if (!hasAllKeys(stored)) throw new Error("the Vault's file lacks some of its keys");
    const { noiseNonce, ...keys } = stored;
    const noiseKeyCommitment = commit('noise-key', noiseNonce, fromHex(keys.noiseKey));
    return { ...keys, publicKey: publicKeyOf(keys.signSeed), noiseKeyCommitment };
  });

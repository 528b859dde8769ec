/**
 * The key file (`keys.json` in the Vault's folder) names the database file and holds its wrapped
 * data key. Replacing it makes a rotation take effect atomically.
 *
 * - The first start generates a data key, wraps it and writes the file.
 * - Later starts unwrap it. If an older key or another source wrapped it, it is wrapped again.
 * - An old database has no key file, and the Secret's key is its data key. That key is wrapped and
 *   stays in use until it is rotated.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { fromHex, hex, parseJsonAs } from '@scs/protocol/core';
import { wrappingKeyIdOf } from '@scs/protocol/resources';
import { writeDurably } from '../durable-file.ts';
import { FIRST_FILE } from '../store/database/files.ts';
import { KeyError, type KeySource } from './key-source.ts';

export const WrappedKey = z.strictObject({ source: z.enum(['secret', 'kms']), wrapped: z.base64().max(8192) });
const KeyFile = WrappedKey.extend({
  format: z.literal(1),
  file: z.string().regex(/^(vault\.db|store\/vault-[1-9]\d{0,8}\.db)$/),
});
type KeyFile = z.infer<typeof KeyFile>;
export type WrappedKey = z.infer<typeof WrappedKey>;

export interface OpenKey {
  /** The key's 32 bytes in hex. */
  readonly dataKey: string;
  /** The database's path within the Vault's folder. */
  readonly file: string;
}
export interface KeyRing {
  /** The source that wraps new keys. */
  readonly preferred: KeySource;
  /** Sources that may unwrap older keys. */
  readonly others: readonly KeySource[];
  /** Returns the Secret's key in hex, for a database that predates the key file. */
  readonly legacy?: () => Promise<string>;
}

const pathOf = (folder: string): string => join(folder, 'keys.json');

/** Manages the data key of the Vault in `folder`. Every method throws KeyError. */
export class KeyManager {
  readonly #folder: string;
  readonly #ring: KeyRing;
  #inUse: WrappedKey | undefined;
  constructor(folder: string, ring: KeyRing) {
    this.#folder = folder;
    this.#ring = ring;
  }

  /** Returns the data key, generating it at the first start. */
  async open(): Promise<OpenKey> {
    const keyFile = await this.#read();
    this.#inUse = keyFile;
    if (keyFile) return { dataKey: await this.unwrap(keyFile), file: keyFile.file };
    await mkdir(this.#folder, { recursive: true, mode: 0o700 });
    const legacy = existsSync(join(this.#folder, FIRST_FILE)) ? await this.#ring.legacy?.() : undefined;
    const opened = { dataKey: legacy ?? newDataKey(), file: FIRST_FILE };
    await this.save(opened);
    return opened;
  }

  /**
   * Wraps the data key again if its source has a newer key or another source is preferred. Returns
   * whether it did.
   */
  async rewrapIfNeeded(): Promise<boolean> {
    const keyFile = await this.#read();
    if (!keyFile) return false;
    const { dataKey, current } = await this.#unwrapped(keyFile);
    if (current && keyFile.source === this.#ring.preferred.name) return false;
    await this.save({ dataKey, file: keyFile.file });
    return true;
  }

  /** Atomically replaces the key file. */
  async save(opened: OpenKey): Promise<void> {
    const file: KeyFile = { format: 1, file: opened.file, ...(await this.wrap(opened.dataKey)) };
    await writeDurably(pathOf(this.#folder), `${JSON.stringify(file)}\n`);
    this.#inUse = file;
  }

  async wrap(dataKey: string): Promise<WrappedKey> {
    const { preferred } = this.#ring;
    return { source: preferred.name, wrapped: Buffer.from(await preferred.wrap(fromHex(dataKey))).toString('base64') };
  }

  /** Unwraps a data key, and returns its 32 bytes in hex. */
  async unwrap(wrappedKey: WrappedKey): Promise<string> {
    return (await this.#unwrapped(wrappedKey)).dataKey;
  }
  /** Like `unwrap`, but returns undefined unless the preferred source's present key wraps it. */
  async unwrapIfCurrent(wrappedKey: WrappedKey): Promise<string | undefined> {
    if (wrappedKey.source !== this.#ring.preferred.name) return undefined;
    const { dataKey, current } = await this.#unwrapped(wrappedKey);
    return current ? dataKey : undefined;
  }
  /** Returns the Secret's key that wraps the data key, even if the Secret has lost it since. */
  async wrappingKey(): Promise<string> {
    const key = this.#recall(await this.#read());
    if (key === undefined) throw new KeyError('KeyRefused', 'no Secret wraps its data key; see spec.encryption');
    return key;
  }
  /** The ID of the Secret's key that wraps the data key, for the agent. It is empty under a KMS. */
  get wrappingKeyId(): string {
    const key = this.#recall(this.#inUse);
    return key === undefined ? '' : wrappingKeyIdOf(key);
  }
  /** Checks whether the folder holds a Vault. */
  async exists(): Promise<boolean> {
    return existsSync(pathOf(this.#folder)) || existsSync(join(this.#folder, FIRST_FILE));
  }

  async #read(): Promise<KeyFile | undefined> {
    const text = await readFile(pathOf(this.#folder), 'utf8').catch((error: unknown) => {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
      throw new KeyError('KeyUnavailable', "the Vault's keys.json can't be read", error);
    });
    if (text === undefined) return undefined;
    const file = parseJsonAs(KeyFile, text);
    if (file) return file;
    throw new KeyError('KeyFileInvalid', "the Vault's keys.json is damaged: restore it with its file from a backup");
  }

  #recall(keyFile: WrappedKey | undefined): string | undefined {
    return keyFile && this.#sourceNamed(keyFile.source)?.recall?.(Buffer.from(keyFile.wrapped, 'base64'));
  }

  #sourceNamed(source: KeySource['name']): KeySource | undefined {
    return [this.#ring.preferred, ...this.#ring.others].find(({ name }) => name === source);
  }

  async #unwrapped({ source, wrapped }: WrappedKey): Promise<{ readonly dataKey: string; readonly current: boolean }> {
    const keySource = this.#sourceNamed(source);
    if (!keySource)
      throw new KeyError('KeyRefused', `the data key is wrapped by a ${source}, which spec.encryption doesn't give`);
    const { dataKey, current } = await keySource.unwrap(Uint8Array.from(Buffer.from(wrapped, 'base64')));
    if (dataKey.length !== 32) throw new KeyError('KeyFileInvalid', 'the unwrapped data key has not 32 bytes');
    return { dataKey: hex(dataKey), current };
  }
}

export const newDataKey = (): string => randomBytes(32).toString('hex');

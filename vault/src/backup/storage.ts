/**
 * Backup storage: a folder on a separate volume, or a bucket. Names are `<id>/<file>`, and each
 * file is written atomically.
 */
import { createReadStream } from 'node:fs';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { CodedError, errorCode } from '@scs/runtime';
import { CloudError, PART_BYTES, type Bucket } from '@scs/runtime/cloud';
import { writeDurably } from '../durable-file.ts';

/**
 * BackupUnavailable is transient. BackupRefused means wrong credentials or permissions for the
 * bucket.
 */
export class BackupError extends CodedError<
  | 'BackupUnavailable'
  | 'BackupRefused'
  | 'BackupMissing'
  | 'BackupDamaged'
  | 'BackupNotConfigured'
  | 'SpareKeysMissing'
  | 'VolumeEmpty'
> {}

export const BACKUPS_OFF = 'its backups are turned off: remove spec.backup.enabled';

/** Every method throws BackupError. */
export interface BackupStorage {
  put(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Throws BackupMissing if the file does not exist. */
  get(name: string): AsyncIterable<Uint8Array>;
  /** Returns the names in sorted order. */
  list(): Promise<readonly string[]>;
  remove(name: string): Promise<void>;
}

const unavailable = (error: unknown): BackupError => {
  if (error instanceof BackupError) return error;
  if (error instanceof CloudError)
    return new BackupError(
      error.code === 'CloudRefused' ? 'BackupRefused' : 'BackupUnavailable',
      `spec.backup: ${error.message}`,
      error,
    );
  return new BackupError('BackupUnavailable', 'the place of the backups can’t be read or written', error);
};
const isMissing = (error: unknown): boolean => ['CloudMissing', 'ENOENT'].includes(errorCode(error));
const withBackupErrors = async <T>(work: () => Promise<T>): Promise<T> => {
  try {
    return await work();
  } catch (error) {
    throw unavailable(error);
  }
};
const streamWithBackupErrors = async function* (chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  try {
    yield* chunks;
  } catch (error) {
    throw isMissing(error) ? new BackupError('BackupMissing', 'there is no such backup', error) : unavailable(error);
  }
};

export class FolderBackupStorage implements BackupStorage {
  readonly #folder: string;
  constructor(folder: string) {
    this.#folder = folder;
  }
  put(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return withBackupErrors(async () => {
      const path = join(this.#folder, name);
      await mkdir(dirname(path), { recursive: true, mode: 0o700 });
      await writeDurably(path, chunks);
    });
  }
  get(name: string): AsyncIterable<Uint8Array> {
    return streamWithBackupErrors(createReadStream(join(this.#folder, name), { highWaterMark: 1024 ** 2 }));
  }
  list(): Promise<readonly string[]> {
    return withBackupErrors(async () => {
      await mkdir(this.#folder, { recursive: true, mode: 0o700 });
      const entries = await readdir(this.#folder, { recursive: true, withFileTypes: true });
      return entries
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name).slice(this.#folder.length + 1))
        .toSorted();
    });
  }
  remove(name: string): Promise<void> {
    return withBackupErrors(() => rm(join(this.#folder, name), { force: true }));
  }
}

export class BucketBackupStorage implements BackupStorage {
  readonly #bucket: Bucket;
  /** The key prefix, which ends with a slash. */
  readonly #under: string;
  constructor(bucket: Bucket, under: string) {
    this.#bucket = bucket;
    this.#under = under;
  }
  put(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return withBackupErrors(() => this.#bucket.put(this.#under + name, chunks));
  }
  get(name: string): AsyncIterable<Uint8Array> {
    return streamWithBackupErrors(this.#chunks(this.#under + name));
  }
  async *#chunks(name: string): AsyncGenerator<Uint8Array, void> {
    const { bytes, etag } = await this.#bucket.stat(name);
    for (let at = 0; at < bytes; at += PART_BYTES)
      yield await this.#bucket.range(name, at, Math.min(bytes, at + PART_BYTES) - 1, etag);
  }
  list(): Promise<readonly string[]> {
    return withBackupErrors(async () => {
      const names: string[] = [];
      for await (const { name } of this.#bucket.list(this.#under)) names.push(name.slice(this.#under.length));
      return names;
    });
  }
  remove(name: string): Promise<void> {
    return withBackupErrors(() => this.#bucket.remove(this.#under + name));
  }
}

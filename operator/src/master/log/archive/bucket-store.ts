/**
 * An `ArchiveStore` in a bucket. Each file is written to a folder first and sent later, so a bucket that is down delays
 * no step of the archive. A file leaves the folder once the bucket has given it back unchanged.
 */
import { equalBytes } from '@scs/protocol/core';
import { errorCode, errorFields, type Clock, type Logger } from '@scs/runtime';
import type { S3Bucket } from '@scs/runtime/cloud';
import { ArchiveError } from './archive-file.ts';
import type { ArchiveStore } from './archive-store.ts';

export type Bucket = Pick<S3Bucket, 'get' | 'put' | 'list' | 'remove'>;

/** No file of the archive is larger. */
export const MAX_FILE_BYTES = 32 * 1024 * 1024;
export const PAUSE_MS = { sent: 5_000, failed: 30_000 } as const;

export class BucketStore implements ArchiveStore {
  readonly #folder: ArchiveStore;
  readonly #bucket: Bucket;
  #unsent = 0;
  constructor(folder: ArchiveStore, bucket: Bucket) {
    this.#folder = folder;
    this.#bucket = bucket;
  }

  put(name: string, content: Uint8Array): Promise<void> {
    return this.#folder.put(name, content);
  }
  /** Files move from the folder to the bucket, so reading in this order misses none. */
  async get(name: string): Promise<Uint8Array | undefined> {
    return (await this.#folder.get(name)) ?? this.#fromBucket(name);
  }
  async names(): Promise<readonly string[]> {
    const names = new Set(await this.#folder.names());
    for await (const { name } of this.#bucket.list()) names.add(name);
    return [...names].toSorted();
  }
  async drop(name: string): Promise<void> {
    await this.#folder.drop(name);
    await this.#bucket.remove(name);
  }
  #fromBucket(name: string): Promise<Uint8Array | undefined> {
    return this.#bucket.get(name, MAX_FILE_BYTES).catch((error: unknown) => {
      if (errorCode(error) === 'CloudMissing') return undefined;
      throw error;
    });
  }

  /** Returns the number of files that waited in the folder at the last look. */
  unsent(): number {
    return this.#unsent;
  }
  /** Moves all files from the folder to the bucket. Rejects with CloudError or ArchiveError. */
  async send(signal: AbortSignal): Promise<void> {
    const names = await this.#folder.names();
    this.#unsent = names.length;
    for (const name of names) {
      if (signal.aborted) return;
      const content = await this.#folder.get(name);
      if (content) {
        await this.#bucket.put(name, [content]);
        const back = await this.#fromBucket(name);
        if (!back || !equalBytes(back, content))
          throw new ArchiveError('ArchiveDamaged', `the bucket gives another ${name} than it was sent`);
        await this.#folder.drop(name);
      }
      this.#unsent -= 1;
    }
  }
  /** Runs until the signal aborts. */
  async run({ clock, logger }: { clock: Clock; logger: Logger }, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      let pauseMs: number = PAUSE_MS.sent;
      try {
        await this.send(signal);
      } catch (error) {
        pauseMs = PAUSE_MS.failed;
        logger.error(errorFields(error), 'files of the archive stay on the volume');
      }
      await clock.sleep(pauseMs, signal);
    }
  }
}

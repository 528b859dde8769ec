/**
 * Copies the sealed segments that slices read into a bucket, so that later slices read them from there and the Vault's
 * network card does not bound them (docs/design/storage.md, "Helper pods"). The bucket is a cache of ciphertext. A
 * slice checks every segment, and asks the Vault for one that the bucket lacks. The sealed rows of a large join also
 * wait there, until their task ends.
 */
import { readdir } from 'node:fs/promises';
import { basename } from 'node:path';
import { digest, fromHex } from '@scs/protocol/core';
import { SEGMENT_TAG_BYTES } from '@scs/protocol/task';
import { errorCode, type Logger } from '@scs/runtime';
import type { Bucket } from '@scs/runtime/cloud';
import type { StoredSegment } from '../../store/snapshots/segment-rows.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { sealedBytes } from './opened-ranges.ts';
import { paddedChunks } from './sealed-stream.ts';

type Objects = Pick<Bucket, 'put' | 'list' | 'remove' | 'signedUrl' | 'signedPutUrl'>;
export interface RowUrls {
  readonly putUrls: string[];
  readonly getUrls: string[];
}

const URL_LIFETIME_SECONDS = 300;
/** The joiner reads a side's last part only after all sides have been written. */
const ROW_URL_LIFETIME_SECONDS = 3600;
const ROWS = 'rows';

export class SegmentBucket {
  readonly #store: VaultStore;
  readonly #bucket: Objects;
  readonly #log: Logger;
  #present = new Set<string>();
  readonly #queued = new Set<string>();
  /** Uploads and sweeps run one after the other. */
  #work = Promise.resolve();

  constructor(store: VaultStore, bucket: Objects, log: Logger) {
    this.#store = store;
    this.#bucket = bucket;
    this.#log = log;
  }

  /**
   * Names a segment's object by file and key. A restored Vault may reuse a name, but never a key.
   */
  #nameOf(segment: StoredSegment): string {
    const file = basename(this.#store.segmentPath(segment));
    const keyDigest = digest('segment-object', fromHex(segment.key)).slice(0, 32);
    return `${file}/${keyDigest}`;
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    this.#work = this.#work
      .then(work)
      .catch((error: unknown) =>
        this.#log.warn({ code: errorCode(error) }, 'the bucket of segments fails; slices read from the Vault'),
      );
    return this.#work;
  }

  /** Returns a URL for each segment, or undefined until all are uploaded. Never rejects. */
  async urlsOf(segments: readonly StoredSegment[]): Promise<string[] | undefined> {
    const names = segments.map((segment) => this.#nameOf(segment));
    if (names.every((name) => this.#present.has(name)))
      return Promise.all(names.map((name) => this.#bucket.signedUrl(name, URL_LIFETIME_SECONDS))).catch(
        () => undefined,
      );
    for (const segment of segments) this.#upload(segment);
    return undefined;
  }

  #upload(segment: StoredSegment): void {
    const name = this.#nameOf(segment);
    if (this.#present.has(name) || this.#queued.has(name)) return;
    this.#queued.add(name);
    void this.#enqueue(async () => {
      try {
        if (this.#present.has(name)) return;
        await this.#bucket.put(
          name,
          paddedChunks(sealedBytes(this.#store, segment), segment.bytes + SEGMENT_TAG_BYTES),
        );
        this.#present.add(name);
      } finally {
        this.#queued.delete(name);
      }
    });
  }

  /** Returns URLs for the parts of the rows that one set of enclaves joins. Throws CloudError. */
  async rowUrls(task: string, mailbox: string, parts: number): Promise<RowUrls> {
    const names = Array.from({ length: parts }, (_, part) => `${ROWS}/${task}/${mailbox}/${part}`);
    return {
      putUrls: await Promise.all(names.map((name) => this.#bucket.signedPutUrl(name, ROW_URL_LIFETIME_SECONDS))),
      getUrls: await Promise.all(names.map((name) => this.#bucket.signedUrl(name, ROW_URL_LIFETIME_SECONDS))),
    };
  }

  /** Learns what the bucket has, and removes what no segment or task needs. Never rejects. */
  sweep(): Promise<void> {
    return this.#enqueue(async () => {
      const files = new Set(await readdir(this.#store.folders.sealed));
      const present = new Set<string>();
      for await (const { name } of this.#bucket.list()) {
        // An object is named `FILE/KEY_DIGEST` or `rows/TASK/MAILBOX/PART`.
        const [folder = '', task = ''] = name.split('/');
        if (files.has(folder)) {
          present.add(name);
          continue;
        }
        const reservation = folder === ROWS ? await this.#store.reservation(task) : undefined;
        if (!reservation || reservation.ended) await this.#bucket.remove(name);
      }
      this.#present = present;
    });
  }
}

/**
 * Downloads the segments (encrypted Parquet files) of one range of subjects into the pod's scratch
 * volume, from the Vault or its bucket (rules A2, A3). They are decrypted and hashed as they
 * arrive, so the sidecar holds one chunk at a time.
 */
import { createHash } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { paddedFileSize } from '@scs/protocol/core';
import { linkedSources, planOfVault } from '@scs/protocol/plan';
import { linkedFiles } from '@scs/protocol/sql';
import { SEGMENT_TAG_BYTES, wholeFileCommitment, type Segment } from '@scs/protocol/task';
import { openSegment, SealError, type OpenedSegment, type RangeChunk } from '@scs/proto';
import { errorCode, httpRequest } from '@scs/runtime';
import { vaultFault, type Snapshot } from '../sealed-input.ts';
import { orScratchFull } from '../scratch.ts';
import type { VaultLink } from '../vault-link.ts';

/** A bucket that takes longer to begin its reply, or stalls for as long, is given up. */
const BUCKET_PATIENCE_MS = 5_000;

/** A segment, and the path in scratch for its plaintext. */
type SegmentFile = Segment & { readonly path: string };
type TakeBytes = (length: number) => AsyncIterable<Uint8Array>;

/** Returns a function that takes the next so many bytes of a stream, or fewer at its end. */
const reader = (next: () => Promise<Uint8Array | undefined>, first: Uint8Array = new Uint8Array()): TakeBytes => {
  let unread = first;
  return async function* (length) {
    for (let left = length; left > 0;) {
      if (unread.length === 0) {
        const bytes = await next();
        if (!bytes) return;
        unread = bytes;
      }
      const part = unread.subarray(0, Math.min(left, unread.length));
      unread = unread.subarray(part.length);
      left -= part.length;
      yield part;
    }
  };
};
/**
 * Reads the padding to its end. A stream that was cut before its padding would show the size that
 * the padding hides (B4).
 */
const skipPadding = async (take: TakeBytes, bytes: number): Promise<void> => {
  const paddingBytes = paddedFileSize(bytes) - bytes;
  // Asking for one byte more makes the reader wait for the end of the stream.
  for await (const _ of take(paddingBytes + 1));
};

/**
 * Opens a URL as a stream. Node's `fetch` would end the process if a server closes its connection
 * while the reader is behind.
 */
const openUrl = async (url: string, signal: AbortSignal): Promise<TakeBytes> => {
  const response = await httpRequest(url, { signal, timeout: BUCKET_PATIENCE_MS });
  const chunks: AsyncIterator<Uint8Array, undefined> = response[Symbol.asyncIterator]();
  return reader(async () => (await chunks.next()).value);
};

/** Writes the plaintext, and returns whether it is the one that the snapshot commits to. */
const writeSegment = async (
  sealed: AsyncIterable<Uint8Array>,
  segment: Segment,
  { nonce, commitment }: Snapshot,
  path: string,
): Promise<boolean> => {
  // A snapshot that is one whole file lists no digest, so its commitment is checked directly.
  const isWholeFile = segment.digest === undefined;
  const hash = createHash(isWholeFile ? 'sha3-256' : 'sha256');
  const hashed = async function* (): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of openSegment(sealed, segment)) {
      hash.update(chunk);
      yield chunk;
    }
  };
  await rm(path, { force: true });
  try {
    await orScratchFull(writeFile(path, hashed(), { mode: 0o400, flag: 'wx' }));
  } catch (error) {
    if (error instanceof SealError) return false;
    throw error;
  }
  if (isWholeFile) return wholeFileCommitment(nonce, hash.digest()) === commitment;
  return hash.digest('hex') === segment.digest;
};

/** Fetches the ranges of one snapshot, from the Vault's bucket until that fails once. */
export class RangeFetcher {
  readonly #vault: VaultLink;
  readonly #snapshot: Snapshot;
  #takesUrls = true;
  constructor(vault: VaultLink, snapshot: Snapshot) {
    this.#vault = vault;
    this.#snapshot = snapshot;
  }

  /**
   * Writes a range's decrypted segments into `folder`. Throws as the calls of `VaultLink` do, and
   * once `until` has aborted.
   */
  async fetch(range: number, folder: string, until: AbortSignal): Promise<readonly OpenedSegment[]> {
    const { segments } = this.#snapshot.ranges[range]!;
    const files = segments.map((segment, i) => ({ ...segment, path: join(folder, `${i}.parquet`) }));
    await this.#download(range, files, until);
    return files.map(({ path, removes }) => ({ path, removes }));
  }

  /**
   * Fetches the linked files that the plan reads. Each is a column of a table without people. The
   * snapshot may also list files that only other plans read.
   */
  async fetchLinked(folder: string): Promise<{ readonly name: string; readonly path: string }[]> {
    const { expected, session } = this.#vault;
    const { ranges, linked } = this.#snapshot;
    const wanted = linkedFiles(linkedSources(planOfVault(expected.plan, expected.vault)));
    const fetched = [];
    for (const [i, file] of linked.entries()) {
      if (!wanted.some(({ name }) => name === file.name)) continue;
      const path = join(folder, `linked-${i}.parquet`);
      // The linked files are numbered like further ranges.
      await this.#download(ranges.length + i, [{ ...file, path }], session.signal);
      fetched.push({ name: file.name, path });
    }
    return fetched;
  }

  #download(range: number, files: readonly SegmentFile[], until: AbortSignal): Promise<void> {
    return this.#vault.retry(({ signal }) => this.#attemptDownload(range, files, signal), until);
  }

  async #attemptDownload(range: number, files: readonly SegmentFile[], signal: AbortSignal): Promise<void> {
    const { port, expected, session } = this.#vault;
    const request = { task: expected.task, snapshot: this.#snapshot.commitment, range, takesUrls: this.#takesUrls };
    const stream: AsyncIterator<RangeChunk, undefined> = port.readRange(request, { signal })[Symbol.asyncIterator]();
    // The Vault's first chunk either begins the bytes, or gives URLs into its bucket.
    const { bytes, urls = [] } = (await stream.next()).value ?? {};
    if (urls.length === 0 || !this.#takesUrls) {
      const take = reader(async () => (await stream.next()).value?.bytes, bytes);
      return this.#writeFiles(take, files);
    }
    try {
      for (const [i, file] of files.entries()) {
        const take = await openUrl(urls[i] ?? '', signal);
        await this.#writeFiles(take, [file]);
      }
    } catch (error) {
      signal.throwIfAborted();
      session.log.warn({ code: errorCode(error) }, 'the bucket does not give a segment; reading from the Vault');
      this.#takesUrls = false;
      return this.#attemptDownload(range, files, signal);
    }
  }

  /** Reads a stream that has these sealed segments one after the other, and then padding. */
  async #writeFiles(take: TakeBytes, files: readonly SegmentFile[]): Promise<void> {
    let totalBytes = 0;
    for (const file of files) {
      const sealedBytes = file.bytes + SEGMENT_TAG_BYTES;
      const isGenuine = await writeSegment(take(sealedBytes), file, this.#snapshot, file.path);
      if (!isGenuine) throw vaultFault(this.#vault.expected.vault, 'a segment that does not open its commitment');
      totalBytes += sealedBytes;
    }
    await skipPadding(take, totalBytes);
  }
}

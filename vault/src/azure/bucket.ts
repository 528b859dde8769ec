/** The blobs under one prefix of a container in Azure Blob Storage. */
import { randomBytes } from 'node:crypto';
import type { BlockBlobClient } from '@azure/storage-blob';
import type { AzureLocation } from '@scs/protocol/resources';
import { AGAIN, retry } from '@scs/runtime';
import {
  CloudError,
  PART_BYTES,
  readWholeBody,
  TRIES,
  TRIES_WHEN_THROTTLED,
  type Bucket,
  type Chunks,
  type CloudAccess,
  type ListedObject,
  type ObjectVersion,
} from '@scs/runtime/cloud';
import { azureError, isThrottled } from './errors.ts';
import type { AzureSession } from './sign-in.ts';

export interface AzureAccess extends Omit<CloudAccess, 'credentials'> {
  /** The mounted Secret. Without an account key there, the pod's workload identity is used. */
  readonly secretFolder?: string | undefined;
}
type Request<Client, T> = (client: Client, abortSignal: AbortSignal) => Promise<T>;

/** The limit for a request, including its body, which is seldom larger than one part. */
const TIMEOUT_MS = 120_000;

/** A blob has at most 50,000 blocks, so small chunks are gathered. */
const blocksOf = async function* (chunks: Chunks): AsyncGenerator<Buffer, void> {
  const pending: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of chunks) {
    pending.push(chunk);
    bytes += chunk.length;
    if (bytes < PART_BYTES) continue;
    yield Buffer.concat(pending.splice(0));
    bytes = 0;
  }
  if (bytes > 0) yield Buffer.concat(pending);
};

export class AzureBucket implements Bucket {
  readonly #place: AzureLocation;
  readonly #access: AzureAccess;
  #session: Promise<AzureSession> | undefined;
  constructor(place: AzureLocation, access: AzureAccess) {
    this.#place = place;
    this.#access = access;
  }

  get(name: string, limit: number): Promise<Uint8Array<ArrayBuffer>> {
    return this.#askBlob(name, async (blob, abortSignal) => {
      const { readableStreamBody } = await blob.download(0, undefined, { abortSignal });
      return readWholeBody(readableStreamBody, limit);
    });
  }
  range(name: string, from: number, until: number, ifMatch: string): Promise<Uint8Array<ArrayBuffer>> {
    const count = until - from + 1;
    return this.#askBlob(name, async (blob, abortSignal) => {
      const { readableStreamBody } = await blob.download(from, count, { abortSignal, conditions: { ifMatch } });
      const bytes = await readWholeBody(readableStreamBody, count);
      if (bytes.length === count) return bytes;
      throw new CloudError('CloudUnavailable', `container ${this.#place.container} gave less than was asked for`);
    });
  }
  async stat(name: string): Promise<ObjectVersion> {
    const found = await this.#askBlob(name, (blob, abortSignal) => blob.getProperties({ abortSignal }));
    return { bytes: found.contentLength ?? 0, etag: found.etag ?? '' };
  }
  async put(name: string, chunks: Chunks): Promise<void> {
    const ids: string[] = [];
    for await (const block of blocksOf(chunks)) {
      // Random ids keep two writers of one name from mixing their blocks.
      const id = randomBytes(18).toString('base64');
      await this.#askBlob(name, (blob, abortSignal) => blob.stageBlock(id, block, block.length, { abortSignal }));
      ids.push(id);
    }
    await this.#askBlob(name, (blob, abortSignal) => blob.commitBlockList(ids, { abortSignal }));
  }
  async putNew(name: string, body: Uint8Array): Promise<void> {
    const conditions = { ifNoneMatch: '*' };
    await this.#askBlob(name, (blob, abortSignal) => blob.uploadData(body, { abortSignal, conditions }), 1);
  }
  async remove(name: string): Promise<void> {
    await this.#askBlob(name, (blob, abortSignal) => blob.deleteIfExists({ abortSignal }));
  }
  async *list(under = '', after = ''): AsyncGenerator<ListedObject, void> {
    const { prefix } = this.#place;
    const range = { prefix: prefix + under, includeMetadata: true, ...(after && { startFrom: prefix + after }) };
    let continuationToken = '';
    do {
      const page = await this.#ask(({ container }, abortSignal) => {
        const blobs = container.listBlobsFlat({ ...range, abortSignal });
        return blobs.byPage(continuationToken ? { continuationToken } : {}).next();
      });
      if (page.done) return;
      for (const { name, properties, metadata } of page.value.segment.blobItems) {
        // `startFrom` includes its own name, and a hierarchical namespace lists folders as blobs.
        if (name <= prefix + after || metadata?.['hdi_isfolder'] === 'true') continue;
        // An ETag has quotes in a header, and none in a list.
        const etag = `"${properties.etag.replaceAll('"', '')}"`;
        yield { name: name.slice(prefix.length), bytes: properties.contentLength ?? 0, etag };
      }
      continuationToken = page.value.continuationToken ?? '';
    } while (continuationToken);
  }
  signedUrl(name: string, seconds: number): Promise<string> {
    return this.#ask(({ signUrl }, signal) => signUrl(this.#place.prefix + name, 'r', seconds, signal));
  }
  signedPutUrl(name: string, seconds: number): Promise<string> {
    return this.#ask(({ signUrl }, signal) => signUrl(this.#place.prefix + name, 'w', seconds, signal));
  }

  #askBlob<T>(name: string, request: Request<BlockBlobClient, T>, tries?: number): Promise<T> {
    const path = this.#place.prefix + name;
    return this.#ask(({ container }, signal) => request(container.getBlockBlobClient(path), signal), tries);
  }
  /** Runs a request, and retries with jittered exponential backoff while Azure is unavailable. */
  async #ask<T>(request: Request<AzureSession, T>, tries = TRIES): Promise<T> {
    const { secretFolder, onWait, backoff } = this.#access;
    const delayMs = (attempt: number): number =>
      backoff?.computeNextBackoffDelay(attempt) ?? Math.random() * 250 * 2 ** attempt;
    return retry<T>({ delayMs }, async (attempt) => {
      try {
        this.#session ??= import('./sign-in.ts').then(({ signIn }) => signIn(this.#place, secretFolder));
        return await request(await this.#session, AbortSignal.timeout(TIMEOUT_MS));
      } catch (cause) {
        const error = azureError(cause, `container ${this.#place.container}`);
        // The next request reads the Secret again, whose key may have been rotated.
        if (error.code === 'CloudRefused') this.#session = undefined;
        const mostTries = isThrottled(cause) ? TRIES_WHEN_THROTTLED : tries;
        if (error.code !== 'CloudUnavailable' || attempt >= mostTries) throw error;
        if (isThrottled(cause)) onWait?.('azure');
        return AGAIN;
      }
    });
  }
}

/** The interface of object stores. Every method throws CloudError. */
import { Readable } from 'node:stream';
import { readAtMost } from '../read-at-most.ts';
import { CloudError } from './cloud-error.ts';

/** S3 allows 10,000 parts of at least 5 MiB, so this size limits an object to about 160 GiB. */
export const PART_BYTES = 16 * 1024 ** 2;

export type Chunks = AsyncIterable<Uint8Array> | readonly Uint8Array[];
export interface ObjectVersion {
  readonly bytes: number;
  readonly etag: string;
}
export interface ListedObject extends ObjectVersion {
  readonly name: string;
}

/** The objects under one prefix, which their names leave out. */
export interface Bucket {
  /** Reads a whole object, unless it exceeds `limit` bytes. */
  get(name: string, limit: number): Promise<Uint8Array<ArrayBuffer>>;
  /** Reads the bytes from `from` to `until` inclusive, if the object still has this `etag`. */
  range(name: string, from: number, until: number, etag: string): Promise<Uint8Array<ArrayBuffer>>;
  stat(name: string): Promise<ObjectVersion>;
  /** Uploads atomically in parts, so that memory does not grow with the object. */
  put(name: string, chunks: Chunks): Promise<void>;
  /**
   * Creates an object, or throws CloudConflict if it exists. It is not retried, because after a
   * lost response only the caller can tell who wrote the object.
   */
  putNew(name: string, body: Uint8Array): Promise<void>;
  remove(name: string): Promise<void>;
  /** Lists objects by name, starting after `after`. Pages are fetched on demand. */
  list(under?: string, after?: string): AsyncGenerator<ListedObject, void>;
  /** Returns a URL with which anybody can read the object for a while. */
  signedUrl(name: string, seconds: number): Promise<string>;
  /** Returns a URL with which anybody can write the object for a while. */
  signedPutUrl(name: string, seconds: number): Promise<string>;
}

/** Rejects if the response is truncated. Throws CloudError if it exceeds `limit` bytes. */
export const readWholeBody = async (body: unknown, limit: number): Promise<Uint8Array<ArrayBuffer>> => {
  const tooLarge = (): Error => new CloudError('CloudRefused', `the answer has more than ${limit} bytes`);
  return Uint8Array.from(await readAtMost(body instanceof Readable ? body : [], limit, tooLarge));
};

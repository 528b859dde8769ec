/**
 * Decrypts the segments of a Vault's snapshot, for the Vault and for its enclave, the slice (rule
 * A2). A segment is a Parquet file. Several segments make up the rows of one range of subjects.
 */
import { createDecipheriv } from 'node:crypto';
import { fromHex } from '@scs/protocol/core';
import { SEGMENT_TAG_BYTES, type Segment } from '@scs/protocol/task';
import { SealError } from './sealing.ts';

/** DuckDB's options for a file whose pages an executor reads directly. */
export const segmentFormat = (version: 'V1' | 'V2' = 'V2'): string =>
  `FORMAT parquet, PARQUET_VERSION '${version}', COMPRESSION zstd, COMPRESSION_LEVEL 1, WRITE_BLOOM_FILTER false`;

/** A Vault gives no task a range with more segments. The timing padding relies on that (B4). */
export const MAX_RANGE_SEGMENTS = 24;

/** Each key encrypts a single file, so a fixed nonce is never reused under a key. */
const NONCE = new Uint8Array(12);

/**
 * Yields the plaintext of a sealed segment. Throws SealError after the last chunk if the file was
 * altered or cut, so the caller must use none of it before.
 */
export const openSegment = async function* (
  sealed: AsyncIterable<Uint8Array>,
  { key, bytes }: Pick<Segment, 'key' | 'bytes'>,
): AsyncGenerator<Uint8Array, void> {
  const decipher = createDecipheriv('aes-256-gcm', fromHex(key), NONCE, { authTagLength: SEGMENT_TAG_BYTES });
  const tag: Uint8Array[] = [];
  // The file has `bytes` of ciphertext and then the tag, within which `left` is negative.
  let left = bytes;
  for await (const chunk of sealed) {
    if (left > 0) yield decipher.update(chunk.subarray(0, left));
    if (chunk.length > left) tag.push(chunk.subarray(Math.max(0, left)));
    left -= chunk.length;
    if (left < -SEGMENT_TAG_BYTES) break;
  }
  try {
    decipher.setAuthTag(Buffer.concat(tag)).final();
  } catch (error) {
    throw new SealError(error);
  }
};

/** A segment's plaintext in memory-backed scratch. */
export interface OpenedSegment {
  readonly path: string;
  /** Marks a tombstone: a list of subjects whose rows in earlier segments are deleted. */
  readonly removes?: boolean | undefined;
}

/** No column of a snapshot has this name. */
const PLACE = '"segment/place"';

/**
 * Returns a DuckDB query of the rows of a range, whose segments come oldest first. `quote` turns a
 * path into SQL, and `condition` chooses rows in each segment. It opens each file once, and has
 * one join for any number of tombstones.
 */
export const rangeRowsSql = (
  segments: readonly OpenedSegment[],
  quote: (path: string) => string,
  condition = 'TRUE',
): string => {
  const records: string[] = [];
  const tombstones: string[] = [];
  for (const [place, { path, removes }] of segments.entries()) {
    const file = `read_parquet(${quote(path)})`;
    if (removes) tombstones.push(`SELECT subject, ${place} AS place FROM ${file}`);
    else records.push(`SELECT *, ${place} AS ${PLACE} FROM ${file} WHERE ${condition}`);
  }
  const rows = `SELECT r.* EXCLUDE (${PLACE}) FROM (${records.join(' UNION ALL BY NAME ')}) r`;
  if (tombstones.length === 0) return rows;
  // A row `r` is dropped if its subject's latest tombstone `t` comes after the row's segment.
  const latest = `SELECT subject, max(place) AS place FROM (${tombstones.join(' UNION ALL ')}) GROUP BY subject`;
  return `${rows} ANTI JOIN (${latest}) t ON r.subject = t.subject AND r.${PLACE} < t.place`;
};

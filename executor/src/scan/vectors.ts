/** Reads DuckDB's vectors in their own memory, since asking for each item takes far longer. */
import type { DuckDBDataChunk, DuckDBVector } from '@duckdb/node-api';

const itemsOf = (vector: DuckDBVector): unknown =>
  'items' in vector ? vector.items : 'dataView' in vector && vector.dataView;

/**
 * Frees a vector's copy of DuckDB's items at once, so that its pages serve the next chunk too. Node
 * 20 can't do that, and leaves it to the garbage collector.
 */
const free = (view: unknown): void => {
  if (ArrayBuffer.isView(view) && view.buffer instanceof ArrayBuffer) view.buffer.transfer(0);
};

/** Passes a chunk's vectors to `take`, and frees them. */
export const withVectors = (chunk: DuckDBDataChunk, take: (vectors: readonly DuckDBVector[]) => void): void => {
  const vectors = Array.from({ length: chunk.columnCount }, (_, i) => chunk.getColumnVector(i));
  take(vectors);
  for (const vector of vectors) free(itemsOf(vector));
};

/** Returns a view of the vector's memory, in which each item takes `perItem` int32s. */
export const numbersOf = (vector: DuckDBVector, perItem: number): Int32Array => {
  const view = itemsOf(vector);
  if (!ArrayBuffer.isView(view) || view.byteLength !== 4 * perItem * vector.itemCount)
    throw new TypeError('the column does not have the expected width');
  return new Int32Array(view.buffer, view.byteOffset, vector.itemCount * perItem);
};

/** Writes 0 for each NULL, and else 1. */
export const copyKnown = (vector: DuckDBVector, into: Uint8Array, at: number): void => {
  const validity = 'validity' in vector && vector.validity;
  if (typeof validity !== 'object' || !validity || !('data' in validity)) throw new TypeError('the column has no mask');
  const count = vector.itemCount;
  const mask = validity.data;
  if (!ArrayBuffer.isView(mask)) return void into.fill(1, at, at + count);
  const bits = new Uint8Array(mask.buffer, mask.byteOffset, mask.byteLength);
  for (let i = 0; i < count; i++) into[at + i] = (bits[i >> 3]! >> (i & 7)) & 1;
};

/** Copies the lower or the upper 64 bits of each UUID. */
export const copyHalves = (vector: DuckDBVector, half: number, into: Int32Array, at: number): void => {
  const numbers = numbersOf(vector, 4);
  for (let from = 2 * half, to = 2 * at; from < numbers.length; from += 4, to += 2) {
    into[to] = numbers[from]!;
    into[to + 1] = numbers[from + 1]!;
  }
};

/**
 * A BLOB of up to this many bytes lies inline in its vector, as four int32s: its length, and then
 * its bytes padded with zeros.
 */
export const INLINE_BYTES = 12;

/**
 * Copies `count` of the three int32s that hold each inline BLOB's bytes, from index `first` on. A
 * short BLOB is padded with 0xff. No UTF-8 text has that byte, so different texts stay different.
 */
export const copyInline = (vector: DuckDBVector, first: number, count: number, into: Int32Array, at: number): void => {
  const numbers = numbersOf(vector, 4);
  for (let from = 0, to = count * at; from < numbers.length; from += 4)
    for (let part = first; part < first + count; part++) {
      const bytes = Math.max(0, Math.min(numbers[from]! - 4 * part, 4));
      // Shift by 8 * bytes in two halves, because JavaScript treats a shift by 32 as a shift by 0.
      into[to++] = numbers[from + 1 + part]! | ((-1 << (4 * bytes)) << (4 * bytes));
    }
};

/** The constants are those of MurmurHash3's finalizer. */
const mixed = (number: number): number => {
  const first = Math.imul(number ^ (number >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
};

/**
 * Hashes a key, such as a visit's ID, into 64 bits by a Feistel network. The key is an inline BLOB:
 * four numbers from `from` on. The hash need not resist attacks, because a plan can neither name a
 * key nor compute one. Snapshots store it too (vault/src/store/snapshots/key-digests.ts).
 */
export const foldKey = (numbers: Int32Array, from: number, into: Int32Array, to: number): void => {
  let left = numbers[from + 1]!;
  let right = numbers[from + 2]!;
  right ^= mixed(left ^ 1);
  left ^= mixed(right ^ 2);
  right ^= mixed(left ^ 3);
  left ^= mixed(right ^ 4);
  into[to] = left ^ numbers[from]!;
  into[to + 1] = right ^ numbers[from + 3]!;
};

export const copyDigests = (vector: DuckDBVector, into: Int32Array, at: number): void => {
  const numbers = numbersOf(vector, 4);
  for (let from = 0, to = 2 * at; from < numbers.length; from += 4, to += 2) foldKey(numbers, from, into, to);
};

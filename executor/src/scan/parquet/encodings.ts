/**
 * The encodings that DuckDB writes, as Encodings.md of apache/parquet-format defines them. Each
 * function fills all of `into`. An integer takes two of its numbers, the lower half first. A text
 * takes two as well: its length, and its offset in the page. `into` must be one of the buffers.
 */
import { asBytes, type Buffers } from './buffers.ts';
import { check, type Cursor } from './cursor.ts';

const MAX_CODE_BITS = 30;
/** For fewer numbers, a loop takes less time than a call of `fill`. */
const MIN_FILLED = 32;
const MIN_MINIBLOCK = 32;

/**
 * Reads the hybrid of runs and packed bits. Each code must be below `limit`, and gets `offset`
 * added. Returns the sum of the stored codes, modulo 2^32.
 */
export const readCodes = (
  cursor: Cursor,
  into: Int32Array,
  { loops, packedBytes, results }: Buffers,
  { bits, limit, offset }: Readonly<Record<'bits' | 'limit' | 'offset', number>>,
): number => {
  check(bits <= MAX_CODE_BITS, 'the codes are too wide');
  // Levels and codes take fewer bytes for a row than this buffer has.
  packedBytes.set(cursor.bytes.subarray(0, packedBytes.length));
  let sum = 0;
  let maximum = -1;
  for (let at = 0; at < into.length;) {
    // A header's lowest bit tells packed codes from a run of one code. Its other bits count the
    // packed groups of 8 codes, or the repeats.
    const head = cursor.varint() | 0;
    const isPacked = (head & 1) === 1;
    const count = Math.min(into.length - at, (head >>> 1) * (isPacked ? 8 : 1));
    if (isPacked) {
      const bytes = (count * bits + 7) >> 3;
      const start = cursor.skip(bytes);
      check(start + bytes <= packedBytes.length, 'the codes take too many bytes');
      loops.unpack(count, packedBytes.byteOffset + start, bits, offset, into.byteOffset + 4 * at, results.byteOffset);
      sum += results[0]!;
      maximum = Math.max(maximum, results[1]!);
    } else {
      const start = cursor.skip((bits + 7) >> 3);
      const codeMask = (1 << bits) - 1;
      const code = cursor.view.getInt32(start, true) & codeMask;
      if (count >= MIN_FILLED) into.fill(code + offset, at, at + count);
      else for (let i = 0; i < count; i++) into[at + i] = code + offset;
      sum += code * count;
      maximum = Math.max(maximum, code);
    }
    sum |= 0;
    at += count;
  }
  check(maximum < limit, 'a code has no value');
  return sum;
};

/**
 * Reads DELTA_BINARY_PACKED: a header with the first value, and then blocks of packed deltas. For
 * integers of 32 bits, only the lower halves are right.
 */
export const readDeltas = (cursor: Cursor, into: Int32Array, { loops, packedBytes, results }: Buffers): void => {
  const blockSize = cursor.varint();
  const miniblocks = cursor.varint();
  const count = cursor.varint();
  const miniblockSize = blockSize / miniblocks;
  check(
    miniblockSize > 0 && miniblockSize % MIN_MINIBLOCK === 0 && 2 * count === into.length,
    'the deltas do not fit their page',
  );
  const firstValue = cursor.zigzag();
  into.set(firstValue);
  for (let done = 1; done < count;) {
    const leastDelta = cursor.zigzag();
    results.set(leastDelta);
    const bitsOfMiniblocks = cursor.take(miniblocks);
    for (const bits of bitsOfMiniblocks) {
      if (done >= count) break;
      check(bits <= 64, 'the deltas are too wide');
      const used = Math.min(miniblockSize, count - done);
      const start = cursor.skip((miniblockSize / 8) * bits);
      packedBytes.set(cursor.bytes.subarray(start, start + Math.ceil((used * bits) / 8)));
      loops.addDeltas(used, packedBytes.byteOffset, bits, results.byteOffset, into.byteOffset + 8 * done);
      done += used;
    }
  }
};

/** Reads DELTA_LENGTH_BYTE_ARRAY. */
export const readDeltaTexts = (cursor: Cursor, into: Int32Array, buffers: Buffers): void => {
  readDeltas(cursor, into, buffers);
  for (let at = 0; at < into.length; at += 2) into[at + 1] = cursor.skip(into[at]!);
};

/** Without `length`, each text follows its own length. */
export const readPlainTexts = (cursor: Cursor, into: Int32Array, length?: number): void => {
  for (let at = 0; at < into.length; at += 2) {
    into[at] = length ?? cursor.int32();
    into[at + 1] = cursor.skip(into[at]!);
  }
};

export const readPlainInt64 = (cursor: Cursor, into: Int32Array): void =>
  asBytes(into).set(cursor.take(into.byteLength));

/** It writes only the lower halves. */
export const readPlainInt32 = (cursor: Cursor, into: Int32Array): void => {
  for (let at = 0; at < into.length; at += 2) into[at] = cursor.int32();
};

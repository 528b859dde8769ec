/**
 * Turns the values of a Parquet page into the numbers that a compiled plan reads (rules S1, X3).
 * They equal those of DuckDB's path (column-sql.ts) bit for bit, so a replay may use either path.
 *
 * `pairs` has two int32s for each value. For an integer they are its lower and upper half. For a
 * text or a UUID they are its length and its offset in the page.
 */
import { hash } from 'node:crypto';
import type { Decoding } from '../../kernel/columns.ts';
import type { Values } from '../parquet/pages.ts';
import { foldKey, INLINE_BYTES } from '../vectors.ts';

/** Writes one or two int32 for each of a page's values. */
export type Conversion = (values: Values, into: Int32Array) => void;

const wholeIntegers: Conversion = ({ pairs }, into) => into.set(pairs);

const widenedIntegers: Conversion = ({ pairs }, into) => {
  for (let at = 0; at < pairs.length; at += 2) {
    into[at] = pairs[at]!;
    into[at + 1] = pairs[at]! >> 31;
  }
};

const days: Conversion = ({ count, pairs }, into) => {
  for (let i = 0; i < count; i++) into[i] = pairs[2 * i]!;
};

const ones: Conversion = ({ count }, into) => void into.fill(1, 0, count);

/**
 * Copies the lower (0) or upper (1) half of each UUID. Parquet stores a UUID with its highest byte
 * first. DuckDB flips the highest bit.
 */
const identifierHalves =
  (half: number): Conversion =>
  ({ pairs, page: { view } }, into) => {
    for (let at = 0; at < pairs.length; at += 2) {
      const start = pairs[at + 1]! + 8 * (1 - half);
      into[at] = view.getInt32(start + 4);
      into[at + 1] = view.getInt32(start) ^ (half << 31);
    }
  };

/** Reads a little-endian int32 at `at`, and zeroes all but its first `bytes` bytes. */
const wordOf = (view: DataView, at: number, bytes: number): number => {
  // Shift by 8 * bytes in two halves, because JavaScript treats a shift by 32 as a shift by 0.
  const shift = 4 * Math.max(0, Math.min(bytes, 4));
  return view.getInt32(at, true) & ~((-1 << shift) << shift);
};

/** Lays each key out as DuckDB's inline BLOB, with a long one hashed, and folds it to 64 bits. */
const keyDigests: Conversion = ({ pairs, page }, into) => {
  const inline = new Int32Array(4);
  const inlineBytes = new Uint8Array(inline.buffer, 4);
  for (let at = 0; at < pairs.length; at += 2) {
    const length = pairs[at]!;
    const start = pairs[at + 1]!;
    inline[0] = Math.min(length, INLINE_BYTES);
    if (length > INLINE_BYTES) {
      const digest = hash('md5', page.bytes.subarray(start, start + length), 'binary');
      for (let i = 0; i < INLINE_BYTES; i++) inlineBytes[i] = digest.charCodeAt(i);
    } else for (let i = 0; i < 3; i++) inline[1 + i] = wordOf(page.view, start + 4 * i, length - 4 * i);
    foldKey(inline, 0, into, at);
  }
};

/** Returns undefined for a listed text, and for a column that needs DuckDB's functions. */
export const conversionOf = (
  column: Decoding,
  type: string | undefined,
  areKeysNumbers: boolean,
): Conversion | undefined => {
  if (column.kind === 'integer' && type === 'BIGINT') return wholeIntegers;
  if (column.kind === 'integer' && type === 'INTEGER') return widenedIntegers;
  if (column.kind === 'day' && type === 'DATE') return days;
  if (column.kind === 'identifier' && type === 'UUID') return identifierHalves(column.word);
  if (!('view' in column)) return undefined;
  if (column.view.kind === 'isPresent') return ones;
  if (column.kind !== 'key' || column.view.kind !== 'digest') return undefined;
  if (areKeysNumbers) return wholeIntegers;
  return type === 'VARCHAR' ? keyDigests : undefined;
};

/**
 * Turns a slice's rows into what the joiner reads: one row for each identifier, under its pseudonym, sorted, and padded
 * range by range. The slice's host owns these records, so this code need not hide its accesses.
 *
 * A row is `width` words of 32 bits: a key of four words, and then its fields. The key is first the
 * identifier's digest, and then its pseudonym. There are two passes:
 *
 *   1. `placesByRange` lists the rows whose pseudonyms fall into each range.
 *   2. For each range, those rows are copied, given their pseudonyms, sorted and padded.
 */
import { createCipheriv } from 'node:crypto';
import { joinRowBytes, rangeCapacity, type JoinSideSize } from '@scs/protocol/task';
import type { PoolRows } from '@scs/proto';
import { KEY_WORDS, LEADING_WORD, ROWS_AT_ONCE, SortedRange } from './sorted-range.ts';

const wordsIn = ({ buffer, byteOffset, length }: Uint8Array): Int32Array =>
  new Int32Array(buffer, byteOffset, length / 4);

/** Copies the key of each row between two arrays whose rows differ in width. */
const copyKeys = (from: Int32Array, fromWidth: number, into: Int32Array, intoWidth: number): void => {
  for (let at = 0, to = 0; at < from.length; at += fromWidth, to += intoWidth) {
    into[to] = from[at]!;
    into[to + 1] = from[at + 1]!;
    into[to + 2] = from[at + 2]!;
    into[to + 3] = from[at + 3]!;
  }
};

/** Gives the pseudonyms of the digests that begin these rows, which are `ROWS_AT_ONCE` at most. */
type PseudonymsOf = (rows: Int32Array) => Int32Array;

/** Makes pseudonyms by encrypting the digests. AES on single blocks is a pseudorandom function. */
const pseudonymsUnder = (key: Uint8Array, width: number): PseudonymsOf => {
  const cipher = createCipheriv('aes-256-ecb', key, null).setAutoPadding(false);
  const digests = new Int32Array(ROWS_AT_ONCE * KEY_WORDS);
  return (rows) => {
    copyKeys(rows, width, digests, KEY_WORDS);
    return wordsIn(cipher.update(digests.subarray(0, (rows.length / width) * KEY_WORDS)));
  };
};

/** The subjects' rows, in several parts. A row's place is `(part << rowBits) + indexInPart`. */
interface Source {
  readonly parts: readonly Int32Array[];
  /** The words of a row. */
  readonly width: number;
  readonly rowBits: number;
}

const sourceOf = (subjectRows: readonly Uint8Array[], width: number): Source => {
  const parts = subjectRows.map(wordsIn);
  const maxRowsInPart = Math.max(...parts.map(({ length }) => length / width));
  return { parts, width, rowBits: 32 - Math.clz32(maxRowsInPart) };
};

/**
 * Writes each row's range into `rowRanges`, and counts the rows of each range. The ranges divide
 * the values of a pseudonym's most significant word evenly. Rows without an identifier have a key
 * of zeros, and go to an extra range at the end of `counts`.
 */
const assignRanges = (
  rows: Int32Array,
  width: number,
  pseudonyms: Int32Array,
  rowRanges: Int32Array,
  counts: Int32Array,
): void => {
  const ranges = counts.length - 1;
  for (let row = 0, at = 0; at < rows.length; row++, at += width) {
    const hasIdentifier = (rows[at]! | rows[at + 1]! | rows[at + 2]! | rows[at + 3]!) !== 0;
    const fraction = (pseudonyms[KEY_WORDS * row + LEADING_WORD]! >>> 0) / 2 ** 32;
    const range = hasIdentifier ? Math.floor(fraction * ranges) : ranges;
    rowRanges[row] = range;
    counts[range]!++;
  }
};

/** Appends each row's place to the list of its range. `first` is the place of row 0. */
const appendPlaces = (
  rowRanges: Int32Array,
  first: number,
  places: readonly Int32Array[],
  filled: Int32Array,
): void => {
  for (let row = 0; row < rowRanges.length; row++) {
    const range = rowRanges[row]!;
    const end = filled[range]!;
    places[range]![end] = first + row;
    filled[range] = end + 1;
  }
};

/** Returns the places of the rows in each range of pseudonyms, in ascending order. */
const placesByRange = ({ parts, width, rowBits }: Source, pseudonymsOf: PseudonymsOf, ranges: number): Int32Array[] => {
  const counts = new Int32Array(ranges + 1);
  const rowRangesByPart = parts.map((words) => {
    const rowRanges = new Int32Array(words.length / width);
    for (let first = 0; first < rowRanges.length; first += ROWS_AT_ONCE) {
      const rows = words.subarray(first * width, (first + ROWS_AT_ONCE) * width);
      assignRanges(rows, width, pseudonymsOf(rows), rowRanges.subarray(first), counts);
    }
    return rowRanges;
  });
  const places = Array.from(counts, (count) => new Int32Array(count));
  const filled = new Int32Array(ranges + 1);
  for (const [part, rowRanges] of rowRangesByPart.entries()) appendPlaces(rowRanges, part << rowBits, places, filled);
  return places.slice(0, ranges);
};

/** Copies every `step`th word of the rows at these places. */
const copyWords = ({ parts, width, rowBits }: Source, places: Int32Array, into: Int32Array, step: number): void => {
  for (let row = 0, to = 0; row < places.length; row++, to += width) {
    const place = places[row]!;
    const words = parts[place >>> rowBits]!;
    const indexInPart = place & ((1 << rowBits) - 1);
    const from = indexInPart * width;
    for (let word = 0; word < width; word += step) into[to + word] = words[from + word]!;
  }
};

/**
 * Copies the rows at `places`. They lie far apart, so a short first pass touches both ends of each,
 * which lets the CPU wait for many cache misses at once.
 */
const fetchRows = (source: Source, places: Int32Array, into: Int32Array): void => {
  copyWords(source, places, into, source.width - 1);
  copyWords(source, places, into, 1);
};

/** Fills `rows` with padding, which has the greatest key and zeros for its fields. */
const pad = (rows: Int32Array, width: number): void => {
  // Write one row, and then double the written part until it covers all rows.
  rows.fill(-1, 0, KEY_WORDS).fill(0, KEY_WORDS, width);
  for (let filled = width; filled < rows.length; filled *= 2) rows.copyWithin(filled, 0, filled);
};

/**
 * Yields the padded rows of each range of pseudonyms, always in the same buffer. `pool` merges the
 * rows of subjects who share an identifier. It gets them in the subjects' order, so no result
 * depends on `key`.
 */
export function* pseudonymousRanges(
  subjectRows: readonly Uint8Array[],
  key: Uint8Array,
  size: JoinSideSize,
  pool: PoolRows,
): Generator<Uint8Array, void> {
  const width = joinRowBytes(size.fields) >> 2;
  const source = sourceOf(subjectRows, width);
  const pseudonymsOf = pseudonymsUnder(key, width);
  const sorted = new SortedRange(size, pool);
  const padded = new Int32Array(rangeCapacity(size) * width);
  for (const places of placesByRange(source, pseudonymsOf, size.ranges)) {
    for (let first = 0; first < places.length; first += ROWS_AT_ONCE) {
      const batch = places.subarray(first, first + ROWS_AT_ONCE);
      const rows = sorted.inbox(batch.length);
      fetchRows(source, batch, rows);
      copyKeys(pseudonymsOf(rows), KEY_WORDS, rows, width);
      sorted.add(batch.length);
    }
    const filledWords = sorted.moveTo(padded);
    pad(padded.subarray(filledWords), width);
    yield new Uint8Array(padded.buffer);
  }
}

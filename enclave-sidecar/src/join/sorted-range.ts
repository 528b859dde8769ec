/**
 * Sorts and pools the rows of one range of pseudonyms. Pseudonyms are uniform, so a bucket sort
 * puts about one row into each bucket. To pool is to merge the fields of rows that have one key.
 *
 * The rows stay in the order of their arrival, and each bucket is a sorted linked list of them. One
 * array holds both kinds of link, so inserting at the head of a list is no special case:
 *
 *   links[row]                 the next row in the same bucket, or NO_ROW
 *   links[capacity + bucket]   the bucket's first row, or NO_ROW
 */
import { JOIN_KEY_BYTES, joinRowBytes, rangeCapacity, type JoinSideSize } from '@scs/protocol/task';
import type { PoolRows } from '@scs/proto';

export const KEY_WORDS = JOIN_KEY_BYTES / 4;
/**
 * The index of a key's most significant 32-bit word. It is not 0, because the joiner compares keys
 * as two little-endian halves of 64 bits.
 */
export const LEADING_WORD = 1;
export const ROWS_AT_ONCE = 1024;
/** The index of a row's first field, counted in doubles. */
const FIRST_FIELD = JOIN_KEY_BYTES / 8;
const NO_ROW = -1;

/** Returns -1, 0 or 1 for the keys at two indices, in the joiner's order. */
const compareKeys = (words: Int32Array, a: number, b: number): number => {
  for (let rank = 0; rank < KEY_WORDS; rank++) {
    // The words decide in the order 1, 0, 3, 2.
    const word = rank ^ LEADING_WORD;
    const unsignedA = words[a + word]! >>> 0;
    const unsignedB = words[b + word]! >>> 0;
    if (unsignedA !== unsignedB) return unsignedA < unsignedB ? -1 : 1;
  }
  return 0;
};

export class SortedRange {
  /** The words of a row. */
  readonly #width: number;
  readonly #capacity: number;
  readonly #ranges: number;
  readonly #pool: PoolRows;
  /** The rows in the order of their arrival. */
  readonly #words: Int32Array;
  /** The same memory as `#words`, at half the indices. */
  readonly #doubles: Float64Array;
  readonly #links: Int32Array;
  /** Shifting a word right by this leaves the number of a bucket. */
  readonly #bucketShift: number;
  #count = 0;

  constructor(size: JoinSideSize, pool: PoolRows) {
    this.#width = joinRowBytes(size.fields) >> 2;
    this.#capacity = rangeCapacity(size);
    this.#ranges = size.ranges;
    this.#pool = pool;
    this.#words = new Int32Array((this.#capacity + ROWS_AT_ONCE) * this.#width);
    this.#doubles = new Float64Array(this.#words.buffer);
    this.#bucketShift = Math.clz32(this.#capacity);
    const buckets = 2 ** (32 - this.#bucketShift);
    this.#links = new Int32Array(this.#capacity + buckets).fill(NO_ROW);
  }

  /** Returns the buffer into which the caller writes the next rows, `ROWS_AT_ONCE` at most. */
  inbox(rows: number): Int32Array {
    return this.#words.subarray(this.#count * this.#width, (this.#count + rows) * this.#width);
  }

  /** Adds the rows of the inbox in order. Throws RangeError beyond the range's capacity. */
  add(rows: number): void {
    const end = this.#count + rows;
    for (let row = this.#count; row < end; row++) this.#addRow(row * this.#width);
  }

  /** Links the row at word `from` into its sorted bucket, or pools it with a row of equal key. */
  #addRow(from: number): void {
    const words = this.#words;
    const links = this.#links;
    const width = this.#width;
    // `#ranges` is a power of two, so the multiplication shifts out the top bits, which all
    // pseudonyms of a range share. The next bits choose the bucket.
    const bucket = Math.imul(words[from + LEADING_WORD]!, this.#ranges) >>> this.#bucketShift;
    let link = this.#capacity + bucket;
    while (links[link] !== NO_ROW) {
      const listedRow = links[link]!;
      const at = listedRow * width;
      const order = compareKeys(words, at, from);
      if (order === 0) return this.#pool(this.#doubles, at / 2 + FIRST_FIELD, this.#doubles, from / 2 + FIRST_FIELD);
      if (order > 0) break;
      link = listedRow;
    }
    if (this.#count === this.#capacity) throw new RangeError('a range of pseudonyms exceeds its capacity');
    const row = this.#count++;
    // Close the gap that pooled rows have left in the inbox.
    if (row * width < from) words.copyWithin(row * width, from, from + width);
    links[row] = links[link]!;
    links[link] = row;
  }

  /** Writes the rows in order, and returns their number of words. The range is then empty. */
  moveTo(into: Int32Array): number {
    const words = this.#words;
    const links = this.#links;
    const width = this.#width;
    this.#count = 0;
    let filled = 0;
    for (let head = this.#capacity; head < links.length; head++) {
      for (let row = links[head]!; row !== NO_ROW; row = links[row]!)
        for (let word = 0; word < width; word++) into[filled++] = words[row * width + word]!;
      links[head] = NO_ROW;
    }
    return filled;
  }
}

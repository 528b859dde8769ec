/**
 * Looks subjects up in the list of those whose records may be used (rule A2). A subject's place is
 * their index in the sorted list. IDs have 64 bits, and are kept as two int32s, lower half first.
 */
import type { Buffers } from '../parquet/buffers.ts';
import type { Footer } from '../parquet/footer.ts';
import { PageReader, type Values } from '../parquet/pages.ts';

/** An odd multiplier from MurmurHash3's finalizer. */
const HASH_MULTIPLIER = 0x85ebca6b;

/** Whether the 64-bit numbers, given as pairs of a lower and an upper half, strictly ascend. */
const ascends = (halves: Int32Array): boolean => {
  for (let at = 2; at < halves.length; at += 2) {
    const upperRise = halves[at + 1]! - halves[at - 1]!;
    const lowerRise = (halves[at]! >>> 0) - (halves[at - 2]! >>> 0);
    if (upperRise < 0 || (upperRise === 0 && lowerRise <= 0)) return false;
  }
  return true;
};

/**
 * Appends the values of a page's rows to `into` from `start` on, and returns the new end. A row's
 * code is 0 for NULL, which is skipped, and else 1 plus its value's index in `pairs`.
 */
const copyPresent = (codes: Int32Array, pairs: Int32Array, into: Int32Array, start: number): number => {
  let end = start;
  for (let row = 0; row < codes.length; row++) {
    if (codes[row] === 0) continue;
    const valueIndex = codes[row]! - 1;
    into[end++] = pairs[2 * valueIndex]!;
    into[end++] = pairs[2 * valueIndex + 1]!;
  }
  return end;
};

/** Reads the file's subjects, and returns their halves in the subjects' ascending order. */
const distinctSubjects = ({ rows, rowGroups }: Footer, buffers: Buffers): Int32Array => {
  const halves = new Int32Array(2 * rows);
  const pages = new PageReader(buffers);
  let end = 0;
  for (const { chunks } of rowGroups)
    pages.read(chunks.get('subject')!, {
      values: () => undefined,
      codes: (codes) => {
        end = copyPresent(codes, buffers.pairs, halves, end);
      },
    });
  // A sidecar's list always ascends.
  if (ascends(halves.subarray(0, end))) return halves.subarray(0, end);
  const sorted = new BigInt64Array(halves.buffer, 0, end / 2).toSorted();
  return new Int32Array(sorted.filter((subject, i) => subject !== sorted[i - 1]).buffer);
};

export class Eligible {
  /** The lower and the upper half of the subject at each place. */
  readonly #halves: Int32Array;
  /** A hash table with chaining. Its entries are places plus 1, and 0 ends a chain. */
  readonly #heads: Int32Array;
  readonly #next: Int32Array;
  readonly #slotBits: number;

  constructor(file: Footer, buffers: Buffers) {
    this.#halves = distinctSubjects(file, buffers);
    const length = this.#halves.length / 2;
    // One bit more than the length has, so that the table is less than half full.
    this.#slotBits = 33 - Math.clz32(length);
    this.#heads = new Int32Array(2 ** this.#slotBits);
    this.#next = new Int32Array(length + 1);
    for (let place = 0; place < length; place++) {
      const slot = this.#slotOf(this.#halves[2 * place]!, this.#halves[2 * place + 1]!);
      this.#next[place + 1] = this.#heads[slot]!;
      this.#heads[slot] = place + 1;
    }
  }

  /** Writes each subject's place plus 1, or 0 if the subject is not eligible. */
  find({ count, pairs }: Values, into: Int32Array): void {
    const halves = this.#halves;
    for (let i = 0; i < count; i++) {
      const low = pairs[2 * i]!;
      const high = pairs[2 * i + 1]!;
      let entry = this.#heads[this.#slotOf(low, high)]!;
      while (entry !== 0 && (halves[2 * entry - 2] !== low || halves[2 * entry - 1] !== high))
        entry = this.#next[entry]!;
      into[i] = entry;
    }
  }

  /** The hash function. Subjects are numbered in turn, and neighbours get neighbouring slots. */
  #slotOf(low: number, high: number): number {
    return (low + Math.imul((low >> this.#slotBits) ^ high, HASH_MULTIPLIER)) & (this.#heads.length - 1);
  }
}

/**
 * Finds the texts of a Parquet page in a list that the plan gives. It compares their bytes, without
 * making strings of them. A text's place is its position among the list's distinct texts.
 */
import { randomInt } from 'node:crypto';
import type { Values } from '../parquet/pages.ts';

export class TextIndex {
  /** The place of each listed text, from 1 on. */
  readonly places: ReadonlyMap<string, number>;
  readonly #bytes: Uint8Array;
  /** The text at a place ends here in `#bytes`, and begins where the one before it ends. */
  readonly #ends: Int32Array;
  readonly #hashes: Int32Array;
  /** A hash table with linear probing. An empty slot is 0. */
  readonly #slots: Int32Array;
  /** The hash's seed is secret, so nobody can list texts that make one search slow (rule B4). */
  readonly #seed = randomInt(2 ** 30);

  constructor(texts: readonly string[]) {
    this.places = new Map(Array.from(new Set(texts), (text, i) => [text, i + 1]));
    const encoded = Array.from(this.places.keys(), (text) => Buffer.from(text));
    this.#bytes = new Uint8Array(Buffer.concat(encoded));
    this.#ends = new Int32Array(encoded.length + 1);
    this.#hashes = new Int32Array(encoded.length + 1);
    this.#slots = new Int32Array(2 ** Math.ceil(Math.log2(1_024 + 8 * encoded.length)));
    for (const [i, { length }] of encoded.entries()) {
      const start = this.#ends[i]!;
      this.#ends[i + 1] = start + length;
      this.#hashes[i + 1] = this.#hash(this.#bytes, start, length);
      this.#slots[this.#slotOf(this.#bytes, start, length)] = i + 1;
    }
  }

  /** Writes each value's place, or 0 if it is not listed. `pairs` has its length and its offset. */
  find({ count, pairs, page: { bytes } }: Values, into: Int32Array): void {
    for (let i = 0; i < count; i++) into[i] = this.#slots[this.#slotOf(bytes, pairs[2 * i + 1]!, pairs[2 * i]!)]!;
  }

  #hash(bytes: Uint8Array, start: number, length: number): number {
    let hash = this.#seed;
    for (let at = start; at < start + length; at++) {
      hash = Math.imul(hash ^ bytes[at]!, 0x85ebca6b);
      hash ^= hash >>> 15;
    }
    return hash;
  }

  /** The slot that has the text, or else the empty one where it belongs. */
  #slotOf(bytes: Uint8Array, start: number, length: number): number {
    const hash = this.#hash(bytes, start, length);
    const mask = this.#slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const place = this.#slots[slot]!;
      if (place === 0 || (this.#hashes[place] === hash && this.#isAt(place, bytes, start, length))) return slot;
    }
  }

  #isAt(place: number, bytes: Uint8Array, start: number, length: number): boolean {
    const listed = this.#bytes;
    const from = this.#ends[place - 1]!;
    if (this.#ends[place]! - from !== length) return false;
    for (let i = 0; i < length; i++) if (listed[from + i] !== bytes[start + i]) return false;
    return true;
  }
}

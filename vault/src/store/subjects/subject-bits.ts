/** Builds sets of subjects, and moves them to and from SQL as words of 32 bits. */
import { SubjectSet } from '@scs/protocol/task';
import type { Sql, Values } from '../database/database.ts';

export const NOBODY = SubjectSet.of([]);

/**
 * A set under construction. It must not change after `toSet`. A subject is bit `id & 7` of byte
 * `id >>> 3`, so subject 10 is bit 2 of byte 1.
 */
export class SubjectBits {
  #bytes: Uint8Array;
  constructor(start: SubjectSet = NOBODY) {
    this.#bytes = new Uint8Array(start.bytes);
  }

  add(ids: Iterable<number>): this {
    for (const id of ids) {
      const at = id >>> 3;
      const bytes = this.#growTo(at);
      bytes[at]! |= 1 << (id & 7);
    }
    return this;
  }
  /** Bit i of `bits` stands for the ID `32 * word + i`. */
  addWord(word: number, bits: number): void {
    const bytes = this.#growTo(4 * word + 3);
    for (let i = 0; i < 4; i++) bytes[4 * word + i]! |= bits >>> (8 * i);
  }
  remove(ids: Iterable<number>): this {
    for (const id of ids) {
      const at = id >>> 3;
      if (at < this.#bytes.length) this.#bytes[at]! &= ~(1 << (id & 7));
    }
    return this;
  }
  removeRange(from: number, below: number): this {
    const end = Math.min(below, 8 * this.#bytes.length);
    // Clear single bits up to a byte's boundary, then whole bytes, then the bits that remain.
    let id = from;
    for (; id < end && id % 8 !== 0; id++) this.remove([id]);
    if (id < end) this.#bytes.fill(0, id / 8, Math.floor(end / 8));
    for (id = Math.max(id, end - (end % 8)); id < end; id++) this.remove([id]);
    return this;
  }
  toSet(): SubjectSet {
    return SubjectSet.fromBytes(this.#bytes);
  }

  /** Returns the bytes, grown with an eighth to spare if they lack the index `at`. */
  #growTo(at: number): Uint8Array {
    if (at >= this.#bytes.length) {
      const wider = new Uint8Array(at + 1 + (at >>> 3));
      wider.set(this.#bytes);
      this.#bytes = wider;
    }
    return this.#bytes;
  }
}

export const intersection = (a: SubjectSet, b: SubjectSet): SubjectSet => a.without(a.without(b));

/** Returns bits `32 * word` to `32 * word + 31` of a set. */
export const wordOf = ({ bytes }: SubjectSet, word: number): number => {
  const at = 4 * word;
  const low = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
  return (low | ((bytes[at + 2] ?? 0) << 16) | ((bytes[at + 3] ?? 0) << 24)) >>> 0;
};
export const wordCount = ({ bytes }: SubjectSet): number => Math.ceil(bytes.length / 4);

/** Groups ascending IDs into words. */
export const wordsOfIds = (ids: Uint32Array): ReadonlyMap<number, number> => {
  const words = new Map<number, number>();
  for (const id of ids) {
    const word = id >>> 5;
    const bits = (words.get(word) ?? 0) | (1 << (id & 31));
    words.set(word, bits >>> 0);
  }
  return words;
};

/** Turns a table expression with the column `id` into a query of `word` and `bits`. */
export const wordsSql = (ids: string): string =>
  `SELECT id >> 5 AS word, bit_or(1::BIGINT << (id & 31)) AS bits FROM ${ids} GROUP BY 1`;

/** Adds the subjects of a query with the columns `word` and `bits`. */
export const readWords = async (
  sql: Sql,
  query: string,
  values: Values = {},
  into = new SubjectBits(),
): Promise<SubjectBits> => {
  await sql.sums(`SELECT word::UINTEGER, bits::BIGINT FROM (${query})`, values, (word, bits) =>
    into.addWord(word, Number(bits)),
  );
  return into;
};

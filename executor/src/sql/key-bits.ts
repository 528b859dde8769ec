/**
 * The sums that find keys (protocol/src/sql/key-search.ts). A person's distinct texts are counted
 * in each run, and that vector of counts gets the person's factor. The bits of a run have the norm
 * 1, so the vector of bits is no longer than the vector of counts (rule B7).
 */
import { FINGERPRINT_BYTES, runsOf, type KeyBits } from '@scs/protocol/sql';
import { opened } from './open-text.ts';
import type { PersonRows } from './person-rows.ts';
import { placeAmong } from './search.ts';
import type { Terms } from './terms.ts';
import { holds, type Value, type Whole } from './values.ts';

/** A BIGINT holds so many bytes of a text, with the first as its highest. */
const WORD_BYTES = 7;
const bytesRange = (bytes: number) => ({ low: 0n, high: 256n ** BigInt(bytes) - 1n });

const fingerprintOf = (terms: Terms, { sql, known }: Value): Value => {
  const digest = terms.define(`CAST('0x' || left(md5(${sql}), 8) AS BIGINT)`);
  const fingerprint = terms.define(`256 * ${digest} + xor(least(strlen(${sql}), 255), ${digest} & 255)`);
  return { type: 'integer', ...bytesRange(FINGERPRINT_BYTES), sql: fingerprint, known };
};

export interface CompiledBits {
  /** The index of the text's run. */
  readonly run: Whole;
  /** 1 if the text has a run. */
  readonly hasRun: string;
  readonly words: readonly Whole[];
  readonly wordBytes: number;
}

export const compileBits = (terms: Terms, of: KeyBits, value: Value): CompiledBits => {
  const text = opened(terms, value);
  const fingerprint = fingerprintOf(terms, text);
  const runs = runsOf(of);
  const runAt = (sql: string): Whole => ({ sql: terms.operand(sql), low: 0n, high: BigInt(runs.length - 1) });
  if (of.fn === 'sketch')
    return {
      run: runAt(`${fingerprint.sql} % ${of.buckets}`),
      hasRun: '1',
      words: [fingerprint],
      wordBytes: FINGERPRINT_BYTES,
    };
  const place = placeAmong(terms, fingerprint, of.fingerprints.map(BigInt));
  const count = Math.ceil(Math.max(...runs) / WORD_BYTES);
  const bytes = terms.define(`encode(${text.sql} || repeat(' ', ${count * WORD_BYTES}))`);
  const words = Array.from({ length: count }, (_, i) => ({
    ...bytesRange(WORD_BYTES),
    sql: `CAST('0x' || hex(${bytes}[${i * WORD_BYTES + 1}:${(i + 1) * WORD_BYTES}]) AS BIGINT)`,
  }));
  return {
    run: runAt(`greatest(${place} - 1, 0)`),
    hasRun: holds(terms, `${place} > 0`),
    words,
    wordBytes: WORD_BYTES,
  };
};

/** How to read the bits from a statement's rows. */
export interface BitColumns {
  /** The bytes of each run. */
  readonly runs: readonly number[];
  readonly columns: readonly number[];
  readonly wordBytes: number;
}

/**
 * Adds the rows up by the value of each byte, which takes an eighth of the steps that bits would.
 */
export class BitTotals {
  readonly #rows: PersonRows;
  readonly #bits: BitColumns;
  readonly #counted: number;
  readonly #runOfRow: Int32Array;
  readonly #starts: readonly number[];
  /** A little more than the norm of each run's bits, so that no rounding makes a vector longer. */
  readonly #norms: readonly number[];
  readonly #byValue: Float64Array;

  /** The column `counted` is 1 in the rows that add their bits. */
  constructor(rows: PersonRows, bits: BitColumns, counted: number, runOfRow: Int32Array) {
    this.#rows = rows;
    this.#bits = bits;
    this.#counted = counted;
    this.#runOfRow = runOfRow;
    let bytes = 0;
    this.#starts = bits.runs.map((length) => (bytes += length) - length);
    this.#norms = bits.runs.map((length) => Math.sqrt(8 * length) + 1e-6);
    this.#byValue = new Float64Array(256 * bytes);
  }

  /** Adds `count` rows from `first` on. Each text counts as `units` of the output. */
  add(first: number, count: number, units: number): void {
    const { runs, columns, wordBytes } = this.#bits;
    const all = this.#rows.columns;
    const { words, stride, offset } = all[this.#counted]!;
    for (let row = first; row < first + count; row++) {
      const run = this.#runOfRow[row]!;
      const amount = Math.floor(units / this.#norms[run]!) * words[offset + row * stride]!;
      for (let byte = 0; byte < runs[run]!; byte++) {
        const fromEnd = wordBytes - 1 - (byte % wordBytes);
        const word = words[all[columns[Math.floor(byte / wordBytes)]!]!.offset + row * stride + (fromEnd >> 2)]!;
        this.#byValue[256 * (this.#starts[run]! + byte) + ((word >>> (8 * (fromEnd & 3))) & 255)]! += amount;
      }
    }
  }

  get output(): bigint[] {
    return Array.from({ length: this.#byValue.length / 32 }, (_, bit) => {
      const amounts = this.#byValue.subarray(256 * (bit >> 3), 256 * (bit >> 3) + 256);
      return BigInt(amounts.reduce((sum, amount, value) => sum + (value & (128 >> (bit & 7)) ? amount : -amount), 0));
    });
  }
}

/**
 * Orders the texts that a plan sorts or compares with each other (rules B4, X3). A text's rank
 * follows from the plan's own texts and from its person's, and from nobody else's.
 *
 * The upper half of a rank places the text among the plan's texts. It is odd if the text is one of
 * them. Otherwise the lower half counts the person's texts up to this one.
 *
 * If the plan has the text "m", a person's "a", "b", "m" and "z" get the ranks (upper, lower) of
 * (0, 0), (0, 1), (1, 0) and (2, 3). A column has two int32 for each record, the lower half first.
 */
import { DuckDBBlobVector, type DuckDBVector } from '@duckdb/node-api';
import type { Batch, BatchColumn } from '../kernel/batch.ts';
import type { PublicColumn, ScanColumn } from '../kernel/columns.ts';
import type { Program } from '../kernel/program.ts';
import { RANKED_BYTES } from './column-sql.ts';
import { INLINE_BYTES, numbersOf } from './vectors.ts';

export const isRanked = (column: ScanColumn | PublicColumn): boolean => 'view' in column && column.view.kind === 'rank';

/** A text's length, and its entries in the arrays that sort one person's texts. */
const OVERHEAD_BYTES = 40;

/** The room for the longest texts that so many records can have. */
export const rankingBytes = ({ columns, publicColumns }: Program, records: number): number => {
  let bytes = 0;
  for (const { column } of columns.values())
    if (isRanked(column)) bytes += records * (OVERHEAD_BYTES + RANKED_BYTES[column.kind === 'key' ? 'key' : 'text']);
  for (const { column } of publicColumns.values())
    if (isRanked(column)) bytes += column.texts.length * (OVERHEAD_BYTES + RANKED_BYTES.text);
  return bytes;
};

export class TextRanks {
  /**
   * All kept texts. Each has an int32 with its length in bytes, and then its bytes, padded with
   * zeros to whole int32s. A text's place is the index of its length.
   */
  readonly #pool: Int32Array;
  /** Two more views of the pool's memory. */
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #used = 0;
  #publicEnd = 0;
  /** The places of the plan's own texts in the pool, by ascending text. */
  #public: readonly number[] = [];

  constructor(bytes: number) {
    this.#bytes = new Uint8Array(bytes);
    this.#pool = new Int32Array(this.#bytes.buffer);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** Keeps the texts, and writes each one's place in the pool where its rank will stand. */
  keep(vector: DuckDBVector, { numbers, known }: Pick<BatchColumn, 'numbers' | 'known'>, at: number): void {
    if (!(vector instanceof DuckDBBlobVector)) throw new TypeError('not a column of texts');
    const pool = this.#pool;
    // DuckDB has four int32 for each text: its length, and then a short text's own bytes.
    const items = numbersOf(vector, 4);
    for (let i = 0; i < items.length / 4; i++) {
      const place = this.#used;
      // A NULL counts as an empty text.
      const length = known[at + i]! * items[4 * i]!;
      const entries = (length + 3) >> 2;
      // Clear the last entry first, because the text may fill only a part of it.
      pool[place + entries] = 0;
      pool[place] = length;
      if (length > INLINE_BYTES) this.#bytes.set(vector.getItemBytes(i)!, 4 * (place + 1));
      else for (let entry = 1; entry <= entries; entry++) pool[place + entry] = items[4 * i + entry]!;
      numbers[2 * (at + i)] = place;
      this.#used += 1 + entries;
    }
  }

  /** Ranks the plan's own texts, which must be all that was kept so far. */
  rankPublic(columns: readonly Int32Array[]): void {
    this.#publicEnd = this.#used;
    this.#public = columns
      .flatMap((numbers) => Array.from(numbers).filter((_, i) => i % 2 === 0))
      .toSorted((a, b) => this.#compare(a, b));
    for (const numbers of columns)
      for (let i = 0; i < numbers.length; i += 2) numbers.set([0, this.#upperHalf(numbers[i]!)], i);
  }

  /** Makes room for the next batch. */
  forgetRecords(): void {
    this.#used = this.#publicEnd;
  }

  /** Replaces the places in a person's records by ranks. */
  rank(batch: Batch, columns: readonly BatchColumn[], person: number): void {
    const places: number[] = [];
    for (const { column, numbers } of columns)
      for (const record of batch.recordsOf(person, column.table)) places.push(numbers[2 * record]!);
    const lowerHalves = this.#denseRanks(places);
    let next = 0;
    for (const { column, numbers } of columns)
      for (const record of batch.recordsOf(person, column.table)) {
        const upper = this.#upperHalf(places[next]!);
        const isPublic = upper % 2 === 1;
        numbers[2 * record] = isPublic ? 0 : lowerHalves[next]!;
        numbers[2 * record + 1] = upper;
        next++;
      }
  }

  /** For the text at each of these places, the number of distinct smaller texts among them. */
  #denseRanks(places: readonly number[]): number[] {
    const order = places.map((_, i) => i).toSorted((a, b) => this.#compare(places[a]!, places[b]!));
    const ranks = places.map(() => 0);
    for (let i = 1; i < order.length; i++) {
      const previous = order[i - 1]!;
      const current = order[i]!;
      const isNew = this.#compare(places[previous]!, places[current]!) !== 0;
      ranks[current] = ranks[previous]! + Number(isNew);
    }
    return ranks;
  }

  /** The upper half of a rank: twice the number of smaller public texts, plus 1 if one is equal. */
  #upperHalf(place: number): number {
    const texts = this.#public;
    let less = 0;
    for (let end = texts.length; less < end;) {
      const middle = (less + end) >> 1;
      if (this.#compare(texts[middle]!, place) < 0) less = middle + 1;
      else end = middle;
    }
    return 2 * less + Number(less < texts.length && this.#compare(texts[less]!, place) === 0);
  }

  /** Compares the texts at two places, four bytes at a time. Big-endian numbers sort as bytes. */
  #compare(a: number, b: number): number {
    const pool = this.#pool;
    const entries = (Math.min(pool[a]!, pool[b]!) + 3) >> 2;
    for (let i = 1; i <= entries; i++)
      if (pool[a + i] !== pool[b + i])
        return this.#view.getUint32(4 * (a + i)) < this.#view.getUint32(4 * (b + i)) ? -1 : 1;
    return pool[a]! - pool[b]!;
  }
}

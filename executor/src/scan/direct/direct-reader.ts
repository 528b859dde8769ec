/**
 * Copies records from the pages of their Parquet files (segments) into a batch, without DuckDB.
 * Only those of eligible subjects reach the batch (rule A2). The files may have any order.
 *
 * For each row group, the reader:
 * 1. fills the buffers `people` and `tables` with each row's subject and table;
 * 2. lists each table's rows whose subject is wanted;
 * 3. copies those rows of each column.
 *
 * A subject's place is their index among the eligible subjects. `people` holds that place plus 1,
 * and `tables` the table's index plus 1, because 0 means that the row takes no part. `loops` are
 * WebAssembly functions, which take a count first and arrays as addresses.
 */
import { setImmediate } from 'node:timers/promises';
import { paddedCount } from '@scs/protocol/core';
import { TABLE_COLUMN } from '@scs/protocol/sql';
import type { ExecutionContext } from '../../execution-context.ts';
import type { Batch } from '../../kernel/batch.ts';
import type { Program } from '../../kernel/program.ts';
import { paddedSizes } from '../capacity.ts';
import { asBytes, type Buffers, type BufferSizes } from '../parquet/buffers.ts';
import type { RowGroup } from '../parquet/footer.ts';
import { areKeysNumbers, scannedOfTable, type Places, type RangeReader } from '../reader.ts';
import { ColumnCopier, type Source } from './column-copier.ts';
import { Eligible } from './eligible.ts';
import { sourcesOf } from './sources.ts';
import { TextIndex } from './text-index.ts';

const mostRows = (groups: readonly RowGroup[]): number => groups.reduce((most, { rows }) => Math.max(most, rows), 0);

/** The buffers' sizes. They are padded, so that the next range mostly fits into the same memory. */
export const bufferSizesOf = (program: Program, { footers, sizes }: ExecutionContext): BufferSizes => {
  const files = [footers.eligible, ...footers.segments, ...(footers.linked?.values() ?? [])];
  const rowGroups = files.flatMap((footer) => footer.rowGroups);
  let texts = 0;
  for (const { column } of program.columns.values()) if (column.kind === 'listed') texts += column.texts.length;
  return { rows: paddedCount(mostRows(rowGroups), 8_192), subjects: paddedSizes(sizes).subjects, texts };
};

/** A column that a file lacks is NULL, as it is for DuckDB. */
const writeNulls = ({ targets }: Source, first: number, end: number): void => {
  for (const { width, numbers, known, isAlwaysKnown } of targets) {
    numbers.fill(0, (first * width) / 4, (end * width) / 4);
    known.fill(isAlwaysKnown ? 1 : 0, first, end);
  }
};

export class DirectReader implements RangeReader {
  readonly #execution: ExecutionContext;
  readonly #batch: Batch;
  readonly #buffers: Buffers;
  readonly #copier: ColumnCopier;
  readonly #sourcesByTable: readonly (readonly Source[])[];
  readonly #eligible: Eligible;
  /** Undefined if the files don't name their rows' tables, because they have only one. */
  readonly #tables: TextIndex | undefined;

  /** The batch and the buffers must lie in one memory. */
  constructor(execution: ExecutionContext, program: Program, batch: Batch, buffers: Buffers) {
    const { footers, columns: types } = execution;
    this.#execution = execution;
    this.#batch = batch;
    this.#buffers = buffers;
    this.#copier = new ColumnCopier(buffers);
    this.#sourcesByTable = program.tables.map((_, table) =>
      sourcesOf(scannedOfTable(program, batch, table), types, areKeysNumbers(program, types)),
    );
    this.#eligible = new Eligible(footers.eligible, buffers);
    if (types.has(TABLE_COLUMN)) this.#tables = new TextIndex(program.tables);
  }

  async count(): Promise<Int32Array> {
    const { people } = this.#buffers;
    const counts = new Int32Array(this.#execution.sizes.subjects);
    await this.#forEachPart({ first: 0, end: counts.length, skipped: [] }, (rows) => {
      for (let i = 0; i < rows.length; i++) {
        const place = people[rows[i]!]! - 1;
        counts[place]!++;
      }
    });
    return counts;
  }

  async decode(places: Places): Promise<number> {
    const { loops, people } = this.#buffers;
    const { groups } = this.#batch;
    const tables = this.#sourcesByTable.length;
    // A batch's record 0 stays NULL.
    let at = 1;
    await this.#forEachPart(places, (rows, table, { chunks }) => {
      if (at + rows.length > groups.length) throw new RangeError('the files have more records than they say');
      // Write each record's group: its person in the batch * tables + its table.
      const offset = table - (places.first + 1) * tables;
      loops.scale(rows.length, rows.byteOffset, people.byteOffset, tables, offset, groups.byteOffset + 4 * at);
      for (const source of this.#sourcesByTable[table]!) {
        const chunk = chunks.get(source.from);
        if (chunk) this.#copier.copy(chunk, source, rows, at);
        else writeNulls(source, at, at + rows.length);
      }
      at += rows.length;
    });
    return at - 1;
  }

  /** Visits these subjects' rows, for each row group and each table that has some. */
  async #forEachPart(places: Places, visit: (rows: Int32Array, table: number, group: RowGroup) => void): Promise<void> {
    const { footers, database } = this.#execution;
    const { people, tables } = this.#buffers;
    const isWanted = this.#markWanted(places);
    // A segment with `removes` lists subjects whose older records are void, so the newest is first.
    for (const { rowGroups, removes } of footers.segments.toReversed())
      for (const group of rowGroups) {
        await setImmediate();
        database.throwIfInterrupted();
        this.#findAll(group, 'subject', this.#eligible, people);
        if (removes) {
          for (const person of people.subarray(0, group.rows)) isWanted[person] = 0;
          continue;
        }
        if (this.#tables) this.#findAll(group, TABLE_COLUMN, this.#tables, tables);
        // The reader of linked files overwrites this buffer after each batch.
        else tables.fill(1, 0, group.rows);
        for (const table of this.#sourcesByTable.keys()) {
          const rows = this.#wantedRows(group, table);
          if (rows.length > 0) visit(rows, table, group);
        }
      }
  }

  /** Fills the buffer `isWanted` with a flag for each subject, and returns it. */
  #markWanted({ first, end, skipped }: Places): Uint8Array {
    const isWanted = asBytes(this.#buffers.isWanted.fill(0));
    isWanted.fill(1, first + 1, end + 1);
    for (const place of skipped) isWanted[place + 1] = 0;
    return isWanted;
  }

  /** Writes the place of each row's value in the index, from 1 on, or else 0. */
  #findAll({ chunks }: RowGroup, column: string, index: Eligible | TextIndex, into: Int32Array): void {
    this.#copier.copyAll(chunks.get(column)!, (values, places) => index.find(values, places), into);
  }

  /**
   * Lists the rows of `table` whose subject is wanted. The loop writes their count to `results`.
   */
  #wantedRows({ rows }: RowGroup, table: number): Int32Array {
    const { loops, people, isWanted, tables, chosenRows, results } = this.#buffers;
    const wanted = [people.byteOffset, isWanted.byteOffset, tables.byteOffset, table + 1] as const;
    loops.choose(rows, ...wanted, chosenRows.byteOffset, results.byteOffset);
    return chosenRows.subarray(0, results[0]);
  }
}

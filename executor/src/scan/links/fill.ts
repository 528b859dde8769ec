/**
 * Gives records their linked columns (rules A2, B4). For each field:
 * 1. Follow each record's row number to the field's table.
 * 2. Mark the rows in use.
 * 3. Decode those rows, with the plan's patterns and lists, into the first places of each column.
 * 4. Give each record the value of its row.
 *
 * A value follows from its row alone, so it does not matter who else links to it. No condition of
 * a plan changes which rows are in use, and the arrays' sizes follow from the numbers of rows.
 * The loops over records don't branch on values: `x & -flag` is x if the flag is 1, and else 0.
 *
 * A linked column comes from another table through foreign keys, such as a purchase's product
 * category. Each further foreign key on the way is a hop. Row number 0 means that there is no row.
 */
import type { DuckDBVector } from '@duckdb/node-api';
import { quoteIdentifier } from '@scs/protocol/core';
import type { ExecutionContext } from '../../execution-context.ts';
import type { Batch, BatchColumn } from '../../kernel/batch.ts';
import type { ScanColumn } from '../../kernel/columns.ts';
import type { Program } from '../../kernel/program.ts';
import { ColumnSql, saltOf } from '../column-sql.ts';
import { areKeysNumbers } from '../reader.ts';
import { numbersOf } from '../vectors.ts';
import { linkedPath, ROW } from './files.ts';
import { lookupsOf, type SizedFile } from './lookups.ts';

/** Copies a vector as the scan does for its own columns. */
type Copy = (vector: DuckDBVector, into: BatchColumn, at: number) => void;

const DIGIT_ZERO = '0'.charCodeAt(0);
const ROW_NUMBER = `CAST(r.${ROW} AS INTEGER)`;

/** Returns `row`, or 0 if it lies beyond the table, so that no row number can fail a Task. */
const within = (row: number, rows: number): number => row & -Number(row >>> 0 < rows);

/**
 * Marks the records of other tables as NULL, because the scan writes nothing for them. A record's
 * entry in `groups` is `person * tables + table`.
 */
const clearOthers = ({ column: { table }, known }: BatchColumn, groups: Int32Array, tables: number): void => {
  for (let i = 0; i < known.length; i++) known[i]! &= Number(groups[i]! % tables === table);
};

/**
 * Copies each record's row number in the first linked table into `rows`, with 0 for NULL. The
 * column has 64-bit integers, whose lower halves lie at the even indices.
 */
const readStarts = ({ numbers, known }: BatchColumn, rows: Int32Array): void => {
  for (let i = 0; i < rows.length; i++) rows[i] = numbers[2 * i]! & -known[i]!;
};

/** Replaces each row number by its entry in `next`. */
const follow = (rows: Int32Array, next: Int32Array): void => {
  for (let i = 0; i < rows.length; i++) rows[i] = next[within(rows[i]!, next.length)]!;
};

/** Sets the character '1' for each row in use. DuckDB casts `digits` to a string of bits. */
const markUsed = (rows: Int32Array, digits: Uint8Array): void => {
  for (let i = 0; i < rows.length; i++) digits[within(rows[i]!, digits.length)] = DIGIT_ZERO + 1;
};

const notePlaces = (rows: Int32Array, places: Int32Array, first: number): void => {
  for (let i = 0; i < rows.length; i++) places[rows[i]!] = first + i;
};

/**
 * Writes 1 for each record that has a linked row, and otherwise NULL. `sql/records.ts` reads this
 * column as a place in the list `['1']`, counted from 1, so the value and its place are equal.
 */
const writeFound = (rows: Int32Array, { numbers, known }: BatchColumn): void => {
  // The sign bit of the negated row number is 1 for every row above 0.
  for (let i = 0; i < rows.length; i++) numbers[i] = -rows[i]! >>> 31;
  known.set(numbers);
};

type Values = Pick<BatchColumn, 'numbers' | 'known'>;

/**
 * Gives each record the value at its place. A value has one or two 32-bit numbers, so copying the
 * first and the last covers both cases without a branch.
 */
const gather = (places: Int32Array, from: Values, { width, numbers, known }: BatchColumn): void => {
  // The index of a value's last number: 0 for a width of 4 bytes, and 1 for 8.
  const last = width >> 3;
  for (let i = 0; i < places.length; i++) {
    const place = places[i]!;
    known[i] = from.known[place]!;
    numbers[i << last] = from.numbers[place << last]!;
    numbers[(i << last) + last] = from.numbers[(place << last) + last]!;
  }
};

export class LinkFiller {
  readonly #execution: ExecutionContext;
  readonly #program: Program;
  readonly #batch: Batch;
  readonly #copy: Copy;
  /** Each record's row number in the table that its lookup has reached. */
  readonly #rowOfRecord: Int32Array;
  /** For each row of a file, its row in the next table or its place among the decoded values. */
  readonly #nextOfRow: Int32Array;
  readonly #usedMask: Buffer;
  /** One column's values of the rows in use, from place 1 on. Place 0 is NULL. */
  readonly #usedValues: Values;

  constructor(execution: ExecutionContext, program: Program, batch: Batch, copy: Copy) {
    const lookups = lookupsOf(program);
    const files = lookups.flatMap(({ hops, values }) => hops.concat(values ?? []));
    const mostRows = Math.max(0, ...files.map(({ rows }) => rows));
    this.#execution = execution;
    this.#program = program;
    this.#batch = batch;
    this.#copy = copy;
    this.#rowOfRecord = new Int32Array(lookups.length > 0 ? batch.groups.length : 0);
    this.#nextOfRow = new Int32Array(mostRows);
    this.#usedMask = Buffer.alloc(mostRows);
    const places = 1 + Math.min(mostRows, batch.groups.length);
    this.#usedValues = { numbers: new Int32Array(2 * places), known: new Uint8Array(places) };
  }

  /** Fills the linked columns of the batch's first `records` records. */
  async fill(records: number): Promise<void> {
    const rows = this.#rowOfRecord.subarray(0, records);
    // Record 0 must stay NULL.
    const groups = this.#batch.groups.subarray(1);
    const partOf = (column: ScanColumn): BatchColumn => this.#recordsOf(column, records);
    const lookups = lookupsOf(this.#program);
    const tables = this.#program.tables.length;
    if (tables > 1)
      for (const start of new Set(lookups.map((lookup) => lookup.start))) clearOthers(partOf(start), groups, tables);
    for (const { start, hops, values, columns } of lookups) {
      readStarts(partOf(start), rows);
      for (const hop of hops) follow(rows, await this.#readHop(hop));
      if (values) await this.#decode(values, rows, columns.map(partOf));
      else for (const column of columns) writeFound(rows, partOf(column));
    }
  }

  /** A view of a column's first so many records, without record 0. */
  #recordsOf(column: ScanColumn, records: number): BatchColumn {
    const { width, numbers, known } = this.#batch.columns.find((one) => one.column === column)!;
    const perValue = width / 4;
    const end = records + 1;
    return { column, width, numbers: numbers.subarray(perValue, end * perValue), known: known.subarray(1, end) };
  }

  /** Returns the next table's row for each row. */
  async #readHop({ name, rows }: SizedFile): Promise<Int32Array> {
    const { database, files } = this.#execution;
    const next = this.#nextOfRow.subarray(0, rows).fill(0);
    const selected = [ROW_NUMBER, 'coalesce(TRY_CAST(value AS INTEGER), 0)'];
    const query = { selected, from: 'read_parquet($1) r', parameters: [linkedPath(files, name)!] };
    await database.stream(query, (vectors) => {
      const from = numbersOf(vectors[0]!, 1);
      const to = numbersOf(vectors[1]!, 1);
      for (let i = 0; i < from.length; i++) next[from[i]!] = to[i]!;
    });
    return next;
  }

  /** Steps 2 to 4. They overwrite `rows`. */
  async #decode(file: SizedFile, rows: Int32Array, targets: readonly BatchColumn[]): Promise<void> {
    const digits = this.#usedMask.subarray(0, file.rows).fill(DIGIT_ZERO);
    markUsed(rows, digits);
    // A row that the file lacks keeps place 0.
    const places = this.#nextOfRow.subarray(0, file.rows).fill(0);
    const count = await this.#decodeUsed(file, digits, places, targets);
    follow(rows, places);
    for (const target of targets) gather(rows, this.#setAside(target, count), target);
  }

  /**
   * Decodes the rows that `digits` marks into the start of each target, and notes their `places`.
   * Returns the number of those rows.
   */
  async #decodeUsed(
    file: SizedFile,
    digits: Buffer,
    places: Int32Array,
    targets: readonly BatchColumn[],
  ): Promise<number> {
    const { database, files, columns: types } = this.#execution;
    const sql = new ColumnSql(saltOf(this.#program));
    const expressions = targets.map(({ column }) => sql.column(column, types, areKeysNumbers(this.#program, types)));
    const selected = [ROW_NUMBER, ...new Set(expressions)];
    const path = sql.parameters.add(linkedPath(files, file.name)!);
    const used = sql.parameters.add(digits.toString('latin1'));
    const from = `(SELECT ${ROW}, value AS ${quoteIdentifier(targets[0]!.column.from)} FROM read_parquet(${path}) r
      WHERE get_bit(CAST(${used} AS BIT), ${ROW_NUMBER}) = 1) r ${sql.joins.join(' ')}`;
    let count = 0;
    await database.stream({ selected, from, parameters: sql.parameters.list }, (vectors) => {
      for (const [i, target] of targets.entries())
        this.#copy(vectors[selected.indexOf(expressions[i]!)]!, target, count);
      notePlaces(numbersOf(vectors[0]!, 1), places, 1 + count);
      count += vectors[0]!.itemCount;
    });
    return count;
  }

  /** Copies a target's decoded values out of it, because `gather` overwrites them. */
  #setAside(target: BatchColumn, count: number): Values {
    const { numbers, known } = this.#usedValues;
    const perValue = target.width / 4;
    numbers.fill(0, 0, perValue);
    numbers.set(target.numbers.subarray(0, count * perValue), perValue);
    known.set(target.known.subarray(0, count), 1);
    return this.#usedValues;
  }
}

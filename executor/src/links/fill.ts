/**
 * Gives records their linked columns (rules A2, B4). For each field:
 * 1. Follow each record's row number to the field's table.
 * 2. Choose one record for each row in use, its holder.
 * 3. Decode those rows, with the plan's patterns and lists, into their holders' places.
 * 4. Copy each holder's value to the other records of its row.
 *
 * A value follows from its row alone, so it does not matter whose record holds it. No condition of
 * a plan changes which rows are in use, and the arrays' sizes follow from the numbers of rows.
 */
import type { DuckDBVector } from '@duckdb/node-api';
import type { ExecutionContext } from '../execution-context.ts';
import type { Batch, BatchColumn } from '../kernel/batch.ts';
import type { ScanColumn } from '../kernel/columns.ts';
import type { Program } from '../kernel/program.ts';
import { ColumnSql, saltOf } from '../scan/column-sql.ts';
import { areKeysNumbers } from '../scan/reader.ts';
import { numbersOf } from '../scan/vectors.ts';
import { quote } from '../statement.ts';
import { linkedPath, ROW } from './files.ts';
import { lookupsOf, type SizedFile } from './lookups.ts';

/** Copies a vector as the scan does for its own columns. */
type Copy = (vector: DuckDBVector, into: BatchColumn, at: number) => void;

/** DuckDB's vectors have at most so many items. */
const CHUNK_ROWS = 2_048;
const ZERO = '0'.charCodeAt(0);
const ROW_NUMBER = `CAST(r.${ROW} AS INTEGER)`;

/** A number beyond the table leads to row 0, so that none can fail a Task. */
const within = (row: number, rows: number): number => row & -Number(row >>> 0 < rows);

/** The scan writes nothing into a column for the records of other tables. */
const clearOthers = ({ column: { table }, known }: BatchColumn, groups: Int32Array, tables: number): void => {
  for (let i = 0; i < known.length; i++) known[i]! &= Number(groups[i]! % tables === table);
};

const readStarts = ({ numbers, known }: BatchColumn, rows: Int32Array): void => {
  for (let i = 0; i < rows.length; i++) rows[i] = numbers[2 * i]! & -known[i]!;
};

const follow = (rows: Int32Array, next: Int32Array): void => {
  for (let i = 0; i < rows.length; i++) rows[i] = next[within(rows[i]!, next.length)]!;
};

const chooseHolders = (rows: Int32Array, holders: Int32Array): void => {
  for (let i = 0; i < rows.length; i++) holders[within(rows[i]!, holders.length)] = i;
};

const markUsed = (holders: Int32Array, digits: Uint8Array): void => {
  for (let row = 0; row < holders.length; row++) digits[row] = ZERO + 1 + (holders[row]! >> 31);
};

/** The column is the place in a list of the one value 1, as `sql/records.ts` asks for it. */
const writeFound = (rows: Int32Array, { numbers, known }: BatchColumn): void => {
  for (let i = 0; i < rows.length; i++) numbers[i] = -rows[i]! >>> 31;
  known.set(numbers);
};

/** A value has one number or two, so its first and its last are all of them. */
const copyValue = (source: BatchColumn, from: number, target: BatchColumn, to: number): void => {
  const last = source.width >> 3;
  target.known[to] = source.known[from]!;
  target.numbers[to << last] = source.numbers[from << last]!;
  target.numbers[(to << last) + last] = source.numbers[(from << last) + last]!;
};

const scatter = (chunk: BatchColumn, rows: Int32Array, holders: Int32Array, target: BatchColumn): void => {
  for (let i = 0; i < rows.length; i++) copyValue(chunk, i, target, holders[rows[i]!]!);
};

const gather = (holders: Int32Array, target: BatchColumn): void => {
  for (let i = 0; i < holders.length; i++) copyValue(target, holders[i]!, target, i);
};

export class LinkFiller {
  readonly #execution: ExecutionContext;
  readonly #program: Program;
  readonly #batch: Batch;
  readonly #copy: Copy;
  readonly #ofRecords: Int32Array;
  readonly #ofRows: Int32Array;
  readonly #digits: Buffer;
  readonly #chunk = { numbers: new Int32Array(2 * CHUNK_ROWS), known: new Uint8Array(CHUNK_ROWS) };

  constructor(execution: ExecutionContext, program: Program, batch: Batch, copy: Copy) {
    const lookups = lookupsOf(program);
    const files = lookups.flatMap(({ hops, values }) => hops.concat(values ?? []));
    const mostRows = Math.max(0, ...files.map(({ rows }) => rows));
    this.#execution = execution;
    this.#program = program;
    this.#batch = batch;
    this.#copy = copy;
    this.#ofRecords = new Int32Array(lookups.length > 0 ? batch.groups.length : 0);
    this.#ofRows = new Int32Array(mostRows);
    this.#digits = Buffer.alloc(mostRows);
  }

  /** The scan has decoded so many records. */
  async fill(records: number): Promise<void> {
    const rows = this.#ofRecords.subarray(0, records);
    // Record 0 must stay NULL.
    const groups = this.#batch.groups.subarray(1);
    const partOf = (column: ScanColumn): BatchColumn => {
      const { width, numbers, known } = this.#batch.columns.find((one) => one.column === column)!;
      const own = numbers.subarray(width / 4, ((records + 1) * width) / 4);
      return { column, width, numbers: own, known: known.subarray(1, records + 1) };
    };
    const lookups = lookupsOf(this.#program);
    for (const start of new Set(lookups.map((lookup) => lookup.start)))
      clearOthers(partOf(start), groups, this.#program.tables.length);
    for (const { start, hops, values, columns } of lookups) {
      readStarts(partOf(start), rows);
      for (const hop of hops) follow(rows, await this.#readHop(hop));
      if (values) await this.#decode(values, rows, columns.map(partOf));
      else for (const column of columns) writeFound(rows, partOf(column));
    }
  }

  /** Returns the next table's row for each row. */
  async #readHop({ name, rows }: SizedFile): Promise<Int32Array> {
    const { database, files } = this.#execution;
    const next = this.#ofRows.subarray(0, rows).fill(0);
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
    const { database, files, columns: types } = this.#execution;
    const holders = this.#ofRows.subarray(0, file.rows).fill(-1);
    chooseHolders(rows, holders);
    markUsed(holders, this.#digits);
    // A row that the file lacks must not show what an earlier batch has left there.
    for (const { numbers, known } of targets) {
      numbers.fill(0);
      known.fill(0);
    }

    const sql = new ColumnSql(saltOf(this.#program));
    const expressions = targets.map(({ column }) => sql.column(column, types, areKeysNumbers(this.#program, types)));
    const selected = [ROW_NUMBER, ...new Set(expressions)];
    const path = sql.parameters.add(linkedPath(files, file.name)!);
    const used = sql.parameters.add(this.#digits.toString('latin1', 0, file.rows));
    const from = `(SELECT ${ROW}, value AS ${quote(targets[0]!.column.from)} FROM read_parquet(${path}) r
      WHERE get_bit(CAST(${used} AS BIT), ${ROW_NUMBER}) = 1) r ${sql.joins.join(' ')}`;
    await database.stream({ selected, from, parameters: sql.parameters.list }, (vectors) => {
      for (const [i, target] of targets.entries()) {
        const chunk = { ...target, ...this.#chunk };
        this.#copy(vectors[selected.indexOf(expressions[i]!)]!, chunk, 0);
        scatter(chunk, numbersOf(vectors[0]!, 1), holders, target);
      }
    });

    follow(rows, holders);
    for (const target of targets) gather(rows, target);
  }
}

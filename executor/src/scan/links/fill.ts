/**
 * Gives records their linked columns (rules A2, B4). For each field:
 * 1. Follow each record's row number to the field's table.
 * 2. Mark the rows in use.
 * 3. Decode those rows, with the plan's patterns and lists, into the first places of each column.
 * 4. Give each record the value of its row.
 *
 * A value follows from its row alone, so it does not matter who else links to it. No condition of
 * a plan changes which rows are in use, and the arrays' sizes follow from the numbers of rows.
 * The loops over records don't branch on values: they multiply by flags of 0 or 1.
 *
 * A linked column comes from another table through foreign keys, such as a purchase's product
 * category. Each further foreign key on the way is a hop. Row number 0 means that there is no row.
 */
import type { Batch, BatchColumn } from '../../kernel/batch.ts';
import type { ScanColumn } from '../../kernel/columns.ts';
import type { Program } from '../../kernel/program.ts';
import { lookupsOf, type Lookup, type SizedFile } from './lookups.ts';
import { UNUSED, USED, type LinkReader } from './reader.ts';

/** Returns `row`, or 0 if it lies beyond the table, so that no row number can fail a Task. */
const within = (row: number, rows: number): number => Math.imul(row, Number(row >>> 0 < rows));

/** The batch's records from `first` up to, but without, `end`. */
interface Span {
  readonly first: number;
  readonly end: number;
}

/**
 * Returns the span from a table's first record to its last. A record's entry in `groups` is
 * `person * tables + table`, and record 0 must stay NULL.
 */
const spanOf = (table: number, groups: Int32Array, tables: number): Span => {
  let first = 1;
  let end = groups.length;
  while (first < end && groups[first]! % tables !== table) first++;
  while (first < end && groups[end - 1]! % tables !== table) end--;
  return { first, end };
};

/** Marks the records of other tables as NULL, because the scan writes nothing for them. */
const clearOthers = ({ column: { table }, known }: BatchColumn, groups: Int32Array, tables: number): void => {
  for (let i = 0; i < known.length; i++) known[i]! &= Number(groups[i]! % tables === table);
};

/**
 * Copies each record's row number in the first linked table into `rows`, with 0 for NULL. The
 * column has 64-bit integers, whose lower halves lie at the even indices.
 */
const readStarts = ({ numbers, known }: BatchColumn, rows: Int32Array): void => {
  for (let i = 0; i < rows.length; i++) rows[i] = Math.imul(numbers[2 * i]!, known[i]!);
};

/** Replaces each row number by its entry in `next`. */
const follow = (rows: Int32Array, next: Int32Array): void => {
  for (let i = 0; i < rows.length; i++) rows[i] = next[within(rows[i]!, next.length)]!;
};

const markUsed = (rows: Int32Array, marks: Uint8Array): void => {
  for (let i = 0; i < rows.length; i++) marks[within(rows[i]!, marks.length)] = USED;
};

/**
 * Writes 1 for each record that has a linked row, and otherwise NULL. `sql/records.ts` reads this
 * column as a place in the list `['1']`, counted from 1, so the value and its place are equal.
 */
const writeFound = (rows: Int32Array, { numbers, known }: BatchColumn): void => {
  for (let i = 0; i < rows.length; i++) numbers[i] = Number(rows[i]! > 0);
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
  readonly #program: Program;
  readonly #batch: Batch;
  readonly #reader: LinkReader;
  /** Each record's row number in the table that its lookup has reached. */
  readonly #rowOfRecord: Int32Array;
  /** For each row of a file, its row in the next table or its place among the decoded values. */
  readonly #nextOfRow: Int32Array;
  readonly #usedMask: Buffer;
  /** One column's values of the rows in use, from place 1 on. Place 0 is NULL. */
  readonly #usedValues: Values;

  constructor(program: Program, batch: Batch, reader: LinkReader) {
    const lookups = lookupsOf(program);
    const files = lookups.flatMap(({ hops, values }) => hops.concat(values ?? []));
    const mostRows = Math.max(0, ...files.map(({ rows }) => rows));
    this.#program = program;
    this.#batch = batch;
    this.#reader = reader;
    this.#rowOfRecord = new Int32Array(lookups.length > 0 ? batch.groups.length : 0);
    this.#nextOfRow = new Int32Array(mostRows);
    this.#usedMask = Buffer.alloc(mostRows);
    const places = 1 + Math.min(mostRows, batch.groups.length);
    this.#usedValues = { numbers: new Int32Array(2 * places), known: new Uint8Array(places) };
  }

  /** Fills the linked columns of the batch's first `records` records. */
  async fill(records: number): Promise<void> {
    const groups = this.#batch.groups.subarray(0, records + 1);
    const tables = this.#program.tables.length;
    for (const [start, lookups] of Map.groupBy(lookupsOf(this.#program), (lookup) => lookup.start)) {
      const span = spanOf(start.table, groups, tables);
      if (tables > 1) clearOthers(this.#partOf(start, span), groups.subarray(span.first), tables);
      for (const lookup of lookups) await this.#lookUp(lookup, span);
    }
  }

  async #lookUp({ start, hops, values, columns }: Lookup, span: Span): Promise<void> {
    const rows = this.#rowOfRecord.subarray(span.first, span.end);
    const targets = columns.map((column) => this.#partOf(column, span));
    readStarts(this.#partOf(start, span), rows);
    for (const hop of hops) {
      const next = this.#nextOfRow.subarray(0, hop.rows).fill(0);
      await this.#reader.readHop(hop.name, next);
      follow(rows, next);
    }
    if (values) await this.#decode(values, rows, targets);
    else for (const target of targets) writeFound(rows, target);
  }

  /** A view of a column's records in the span. */
  #partOf(column: ScanColumn, { first, end }: Span): BatchColumn {
    const { width, numbers, known } = this.#batch.columns.find((one) => one.column === column)!;
    const perValue = width / 4;
    return {
      column,
      width,
      numbers: numbers.subarray(first * perValue, end * perValue),
      known: known.subarray(first, end),
    };
  }

  /** Steps 2 to 4. They overwrite `rows`. */
  async #decode(file: SizedFile, rows: Int32Array, targets: readonly BatchColumn[]): Promise<void> {
    const marks = this.#usedMask.subarray(0, file.rows).fill(UNUSED);
    markUsed(rows, marks);
    // A row that the file lacks keeps place 0.
    const places = this.#nextOfRow.subarray(0, file.rows).fill(0);
    const count = await this.#reader.decodeUsed(file.name, marks, places, targets);
    follow(rows, places);
    for (const target of targets) gather(rows, this.#setAside(target, count), target);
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

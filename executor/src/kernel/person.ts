/**
 * `Person` is the only interface that a plan's operators (filters, joins and so on) get (rules A2,
 * B4, B7). They read one person's columns, and use a workspace that is wiped before each person. So
 * even a wrong operator learns nothing of anybody else, and can't touch the totals.
 *
 * The functions here run while a plan is compiled. A `Word` is an expression in the compiled code.
 *
 * Two things are called `order`. The batch's `order` is an array that lists the records by person
 * and table, and its `starts` says where each list begins. A `RecordOrder` tracks, while compiling,
 * whether an operator's result could depend on the order of the records.
 */
import type { PublicColumn, ScanColumn } from './columns.ts';
import { newFold, type Fold, type FoldShape } from './folds.ts';
import { Addresses, type Region, type Width } from './memory.ts';
import { mergeSort, type PackedKey, type SortedKeys } from './merge-sort.ts';
import { RecordOrder } from './record-order.ts';
import type { Routine, Variable } from './routine.ts';
import { Size } from './sizes.ts';
import * as word from './words.ts';
import type { Word } from './words.ts';
import { Workspace, type WorkArray } from './workspace.ts';

export interface Person {
  readonly records: (table: number) => Size;
  /** Both words are 0 for a NULL, and for a row that the person does not have. */
  readonly column: (column: ScanColumn, row: Word) => { readonly number: Word; readonly known: Word };
  /** Reads the number that stands for one of the plan's own constant texts. */
  readonly publicColumn: (column: PublicColumn, index: Word) => Word;
  readonly array: (size: Size, width: Width) => WorkArray;
  readonly variable: (initial: Word) => Variable;
  /** Creates running sums or maxima, which don't depend on the records' order. */
  readonly fold: (shape: FoldShape) => Fold;
  /**
   * Computes a number of 32 bits once for each row. Unlike a write to an array, this does not count
   * as depending on the records' order.
   */
  readonly computed: (rows: Size, numberAt: (row: Word) => Word) => (row: Word) => Word;
  readonly sort: (rows: Size, keyAt: (row: Word) => PackedKey) => SortedKeys;
  readonly loop: (size: Size, build: (index: Word) => void) => void;
}

/** The kernel keeps `routine` and `order` to itself, and hands operators only `person`. */
export type BuildRoutine = (person: Person, routine: Routine, order: RecordOrder) => void;

/** The places in memory of a program's inputs. `batch.ts` describes and fills them. */
export interface Layout {
  readonly tables: readonly string[];
  /** The workspace begins behind the regions. */
  readonly regionBytes: number;
  /** The addresses of the batch's `starts` and `order`, and of the workspace. */
  readonly index: Region;
  /** The region has the addresses of the column's numbers and of its flags. */
  readonly placeOf: (column: ScanColumn) => { readonly addresses: Region; readonly width: Width };
  readonly publicPlaceOf: (column: PublicColumn) => Region;
}

/** The words of `Layout.index`, and of a column's `addresses`. Each has an array's address. */
const INDEX_SLOT = { starts: 0, order: 1, workspace: 2 };
const COLUMN_SLOT = { numbers: 0, known: 1 };
const INT32_BYTES = 4;
const FLAG_BYTES = 1;
/** This entry of the batch's `order` lists the record that is NULL in every column. */
const NULL_ENTRY = 0;

const ABSOLUTE = new Addresses(() => 0);
const loadEntry = (address: Word, index: Word, width: Width): Word =>
  ABSOLUTE.load(word.add(address, word.multiply(index, width)), width);
const loadIndex = (address: Word, index: Word): Word =>
  ABSOLUTE.loadUnsigned(word.add(address, word.multiply(index, INT32_BYTES)));

/** The index in the batch's `order` at which a person's records of a table begin. */
const startOf = (layout: Layout, person: Word, table: number): Word => {
  const group = word.add(word.multiply(person, layout.tables.length), table);
  return loadIndex(layout.index.load(INDEX_SLOT.starts), group);
};

const recordCount = (layout: Layout, person: Word, table: number): Size => {
  const count = word.subtract(startOf(layout, person, table + 1), startOf(layout, person, table));
  return new Size(count, (records) => records);
};

/** The part of the batch's `order` that lists a person's records of a table. No row is checked. */
export const listedRecords = (layout: Layout, person: Word, table: number): Pick<Region, 'load' | 'store'> => {
  const offset = word.multiply(startOf(layout, person, table), INT32_BYTES);
  const first = word.add(layout.index.load(INDEX_SLOT.order), offset);
  const address = (row: Word): Word => word.add(first, word.multiply(row, INT32_BYTES));
  return {
    load: (row) => ABSOLUTE.loadUnsigned(address(row)),
    store: (row, record) => ABSOLUTE.store(address(row), INT32_BYTES, record),
  };
};

/** Reads one record's value. The column joins the program only if one of the words is used. */
const loadColumn = (layout: Layout, column: ScanColumn, record: Word): ReturnType<Person['column']> => {
  const known = word.deferred(() => {
    const { addresses } = layout.placeOf(column);
    return loadEntry(addresses.load(COLUMN_SLOT.known), record, FLAG_BYTES);
  });
  const stored = word.deferred(() => {
    const { addresses, width } = layout.placeOf(column);
    return loadEntry(addresses.load(COLUMN_SLOT.numbers), record, width);
  });
  // Multiplying makes a NULL 0. Under a NULL, DuckDB leaves whatever an earlier record had.
  return { known, number: word.multiply(stored, known) };
};

const columnsOf = (
  layout: Layout,
  person: Word,
  counts: readonly Size[],
  order: RecordOrder,
): Pick<Person, 'column' | 'publicColumn'> => ({
  column: (column, row) => {
    const { table } = column;
    const record = word.deferred(() => {
      const loopIndex = order.noteRead(column, row);
      // A loop over the table stays within the person's records. Any other row must be checked.
      if (loopIndex !== undefined) return listedRecords(layout, person, table).load(loopIndex);
      const isOwn = word.isBelow(row, counts[table]!.word);
      const entry = word.select(isOwn, word.add(startOf(layout, person, table), row), NULL_ENTRY);
      return loadIndex(layout.index.load(INDEX_SLOT.order), entry);
    });
    return loadColumn(layout, column, record);
  },
  publicColumn: (column, index) =>
    word.deferred(() => {
      const region = layout.publicPlaceOf(column);
      return region.load(word.indexUpTo(index, region.length - 1));
    }),
});

/** Tells `order` of each write, because it can pass state from one turn of a loop to the next. */
const trackedArray = (array: WorkArray, order: RecordOrder): WorkArray => ({
  ...array,
  set: (index, value) => {
    order.noteState();
    array.set(index, value);
  },
});

/** Like `trackedArray`, for a variable that has just been declared. */
const trackedVariable = ({ get, set }: Variable, order: RecordOrder): Variable => {
  // Each turn of the loops around a variable begins it again, so it carries nothing for those.
  const enclosingLoops = order.openLoops;
  return {
    get,
    set: (value) => {
      order.noteState(enclosingLoops);
      set(value);
    },
  };
};

/**
 * Lets `build` write a routine for one person. Returns the bytes of its workspace, for a person who
 * has so many records in each table.
 */
export const forOnePerson = (routine: Routine, layout: Layout, build: BuildRoutine): ((records: number) => number) => {
  const personIndex = routine.parameters[0]!;
  const counts = layout.tables.map((_, table) => recordCount(layout, personIndex, table));
  const order = new RecordOrder(routine, counts);
  const workspace = new Workspace(routine, () => layout.regionBytes);
  const computed: Person['computed'] = (rows, numberAt) => {
    const numbers = workspace.array(rows, INT32_BYTES);
    const { indexOf } = order.derive(rows, (row, index) => numbers.set(index, numberAt(row)));
    return (row) => numbers.at(indexOf(row));
  };
  const person: Person = {
    ...columnsOf(layout, personIndex, counts, order),
    records: (table) => counts[table]!,
    array: (size, width) => trackedArray(workspace.array(size, width), order),
    variable: (initial) => trackedVariable(routine.variable(initial), order),
    computed,
    sort: (rows, keyAt) => mergeSort(routine, workspace, order, rows, keyAt),
    fold: (shape) => newFold(routine, workspace, order, shape),
    loop: (size, body) => order.loop(size, (row) => body(row)),
  };
  build(person, routine, order);
  workspace.wipeInPrologue(layout.index.load(INDEX_SLOT.workspace));
  return (records) => workspace.bytesAt(records);
};

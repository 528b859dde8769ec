/**
 * All that a plan's operators can reach (rules A2, B4, B7). They read one person's columns, and
 * read and write a workspace that is wiped before that person. So even a wrong operator learns
 * nothing of anybody else, and can't touch the totals.
 */
import type { PublicColumn, ScanColumn } from './columns.ts';
import { Addresses, type Region, type Width } from './memory.ts';
import type { Routine, Variable } from './routine.ts';
import { Size } from './sizes.ts';
import * as word from './words.ts';
import type { Instruction, Word } from './words.ts';

/** It begins as zeros. An index outside of it leads to some other place of the same workspace. */
export interface WorkArray {
  readonly set: (index: Word, value: Word) => void;
  /** Reads at this point of the program. */
  readonly get: (index: Word) => Word;
  /** Reads wherever the word is first needed. It is for arrays that are complete. */
  readonly at: (index: Word) => Word;
}

export interface Person {
  readonly records: (table: number) => Size;
  /** Both words are 0 for a NULL, and for a row that the person does not have. */
  readonly column: (column: ScanColumn, row: Word) => { readonly number: Word; readonly known: Word };
  readonly publicColumn: (column: PublicColumn, index: Word) => Word;
  readonly array: (size: Size, width: Width) => WorkArray;
  readonly variable: (initial: Word) => Variable;
  readonly loop: (size: Size, build: (index: Word) => void) => void;
}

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

const ABSOLUTE = new Addresses(() => 0);
const entry = (address: Word, index: Word, width: Width): Word =>
  ABSOLUTE.load(word.add(address, word.multiply(index, width)), width);

const recordsOf = (layout: Layout, person: Word): Pick<Person, 'records' | 'column' | 'publicColumn'> => {
  const startOf = (table: number): Word =>
    entry(layout.index.load(0), word.add(word.multiply(person, layout.tables.length), table), 4);
  const counts = layout.tables.map((_, table) => new Size(word.subtract(startOf(table + 1), startOf(table)), Number));
  return {
    records: (table) => counts[table]!,
    column: (column, row) => {
      const isOwn = word.isBelow(row, counts[column.table]!.word);
      const record = entry(layout.index.load(1), word.select(isOwn, word.add(startOf(column.table), row), 0), 4);
      const known = word.deferred(() => entry(layout.placeOf(column).addresses.load(1), record, 1));
      const stored = word.deferred(() => {
        const { addresses, width } = layout.placeOf(column);
        return entry(addresses.load(0), record, width);
      });
      // Under a NULL, DuckDB leaves whatever an earlier record had.
      return { known, number: word.multiply(stored, known) };
    },
    publicColumn: (column, index) =>
      word.deferred(() => {
        const region = layout.publicPlaceOf(column);
        return region.load(word.indexUpTo(index, region.length - 1));
      }),
  };
};

const FILL: Instruction = {
  code: () => [0xfc, 0x0b, 0],
  conversions: [word.TO_32_BITS, word.TO_32_BITS, word.TO_32_BITS],
  steps: 100,
};
/** A word that begins at the workspace's last address ends so many bytes later at most. */
const OVERHANG = 8;

/**
 * Lets `build` write a routine for one person. Returns the bytes of its workspace, for a person who
 * has so many records in each table.
 */
export const forOnePerson = (
  routine: Routine,
  layout: Layout,
  build: (person: Person) => void,
): ((records: number) => number) => {
  const workspace = new Addresses(() => layout.regionBytes);
  // The workspace has a power of two of bytes, and this mask keeps every address within it.
  const mask = routine.register(1, true);
  const arrays: Size[] = [];
  let end: Word = 0;
  const array: Person['array'] = (size, width) => {
    const start = end;
    const bytes = size.times(width);
    arrays.push(bytes);
    end = routine.operand(word.add(start, bytes.word));
    const address = (index: Word): Word => word.and(word.add(start, word.shiftLeft(index, Math.log2(width))), mask);
    return {
      set: (index, value) => routine.write(workspace.store(address(index), width, value)),
      get: (index) => routine.read(workspace.load(address(index), width)),
      at: (index) => workspace.load(address(index), width),
    };
  };
  build({
    ...recordsOf(layout, routine.parameters[0]!),
    array,
    variable: (initial) => routine.variable(initial),
    loop: (size, body) => routine.loop(size, body),
  });
  if (arrays.length === 0) return () => 0;

  const { doublings } = new Size(end, (records) => arrays.reduce((sum, bytes) => sum + bytes.at(records), 0));
  const bytes = word.shiftLeft(1, doublings.word);
  routine.assign(mask, word.subtract(bytes, 1), 0);
  routine.write({ kind: 'apply', instruction: FILL, args: [layout.index.load(2), 0, word.add(bytes, OVERHANG)] }, 0);
  return (records) => 2 ** doublings.at(records) + OVERHANG;
};

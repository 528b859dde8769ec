/**
 * Emits the code that sorts a person's records by content, so that no result depends on the order
 * of a file (rules B7, X3). It runs before the plan's operators. The sort key has every bit of the
 * columns whose order operators could observe, so they can't tell tied records apart.
 */
import { bitsOf, type ScanColumn } from './columns.ts';
import { INDEX_BITS, packFields, type PackedKey } from './merge-sort.ts';
import { listedRecords, type BuildRoutine, type Layout, type Person } from './person.ts';
import type { Routine } from './routine.ts';
import type { Word } from './words.ts';

/** A longer key takes several stable sorts, so that the workspace does not grow with it. */
const MAX_KEY_WORDS = 4;
const MAX_KEY_BITS = MAX_KEY_WORDS * 64 - INDEX_BITS;

/** Splits the columns into keys, each of one table. A column takes one more bit for NULL. */
const keysOf = (columns: readonly ScanColumn[]): ScanColumn[][] => {
  const keys: ScanColumn[][] = [];
  const fits = (key: readonly ScanColumn[]): boolean =>
    key.reduce((bits, column) => bits + 1 + bitsOf(column), 0) <= MAX_KEY_BITS;
  for (const column of columns) {
    const key = keys.find((others) => others[0]!.table === column.table && fits([...others, column]));
    if (key) key.push(column);
    else keys.push([column]);
  }
  return keys;
};

/** Packs a row's sort key: for each column, a bit that is 0 for NULL and then its number. */
const packKey = (person: Person, key: readonly ScanColumn[], row: Word): PackedKey => {
  const fields = key.flatMap((column) => {
    const { known, number } = person.column(column, row);
    return [
      { value: known, bits: 1 },
      { value: number, bits: bitsOf(column) },
    ];
  });
  return packFields(fields);
};

/** Emits the code that sorts the person's list of record numbers by one key. No record moves. */
const sortByKey = (layout: Layout, key: readonly ScanColumn[], person: Person, routine: Routine): void => {
  const { table } = key[0]!;
  const rows = person.records(table);
  const { rowAt } = person.sort(rows, (row) => packKey(person, key, row));
  const personIndex = routine.parameters[0]!;
  const listed = listedRecords(layout, personIndex, table);
  // Writing in place would overwrite entries that are still to be read, so a copy comes first.
  const sorted = person.array(rows, 4);
  routine.loop(rows, (position) => {
    const record = routine.read(listed.load(rowAt(position)));
    sorted.set(position, record);
  });
  routine.loop(rows, (position) => routine.write(listed.store(position, sorted.get(position))));
};

/** Returns a routine for each key into which the columns are split. */
export const recordSorts = (layout: Layout, columns: readonly ScanColumn[]): BuildRoutine[] =>
  keysOf(columns).map((key) => (person, routine) => sortByKey(layout, key, person, routine));

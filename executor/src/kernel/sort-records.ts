/**
 * Sorts a person's records by content, before any operator runs (rules B7, X3). The key has every
 * bit of the columns whose order operators could observe, so they can't tell tied records apart.
 */
import { bitsOf, type ScanColumn } from './columns.ts';
import { INDEX_BITS, packFields } from './merge-sort.ts';
import { listedRecords, type BuildRoutine, type Layout } from './person.ts';

/** A longer key takes several stable sorts, so that the workspace does not grow with it. */
const MAX_KEY_BITS = 4 * 64 - INDEX_BITS;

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

/** Returns a routine for each key, which reorders the person's part of the batch's `order`. */
export const recordSorts = (layout: Layout, columns: readonly ScanColumn[]): BuildRoutine[] =>
  keysOf(columns).map((key) => (person, routine) => {
    const { table } = key[0]!;
    const rows = person.records(table);
    const { rowAt } = person.sort(rows, (row) =>
      packFields(
        key.flatMap((column) => {
          const { known, number } = person.column(column, row);
          return [
            { value: known, bits: 1 },
            { value: number, bits: bitsOf(column) },
          ];
        }),
      ),
    );
    const listed = listedRecords(layout, routine.parameters[0]!, table);
    const sorted = person.array(rows, 4);
    routine.loop(rows, (position) => sorted.set(position, routine.read(listed.load(rowAt(position)))));
    routine.loop(rows, (position) => routine.write(listed.store(position, sorted.get(position))));
  });

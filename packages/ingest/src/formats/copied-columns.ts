/**
 * The export of a join often has a column twice. Its name is ambiguous only if the cells differ, so
 * an exact copy is left out.
 */
import { columnFinder } from '../column-names.ts';
import { formatColumnNames } from '../fields.ts';
import { importNote } from '../import-note.ts';
import type { FileRows } from './rows.ts';

/** The indexes of a column and of an earlier one with its name. */
interface Namesakes {
  readonly first: number;
  readonly later: number;
}

/** Comparing takes a pass over the file, which is spared for columns that are not `wanted`. */
const namesakesIn = ({ columns }: FileRows, wanted: readonly string[]): Namesakes[] => {
  const names = columns.map(({ name }) => name.trim());
  const firstIndexes = new Map(names.map((name, i) => [name, i] as const).toReversed());
  const find = columnFinder(columns);
  const read = wanted.length === 0 ? columns : wanted.flatMap((name) => find(name)?.columns ?? []);
  return names
    .map((name, later) => ({ first: firstIndexes.get(name)!, later }))
    .filter(({ first, later }) => first < later && names[later] !== '' && read.includes(columns[later]!));
};

/** `quietly` yields the same rows as `file`, without reporting those that it skips. Throws ImportError. */
export const withoutCopiedColumns = async (
  file: FileRows,
  wanted: readonly string[],
  quietly = file.batches,
): Promise<FileRows> => {
  let copies = namesakesIn(file, wanted);
  if (copies.length === 0) return file;
  for await (const rows of quietly()) {
    copies = copies.filter(({ first, later }) => rows.every(({ cells }) => cells[first] === cells[later]));
    if (copies.length === 0) return file;
  }

  const isKept = (_: unknown, index: number): boolean => !copies.some(({ later }) => later === index);
  const names = formatColumnNames(copies.map(({ later }) => file.columns[later]!.name));
  return {
    ...file,
    columns: file.columns.filter(isKept),
    notes: [
      ...file.notes,
      importNote('columns-unread')`columns that are there twice with the same cells are read once: ${names}`,
    ],
    async *batches() {
      for await (const rows of file.batches()) yield rows.map((row) => ({ ...row, cells: row.cells.filter(isKept) }));
    },
  };
};

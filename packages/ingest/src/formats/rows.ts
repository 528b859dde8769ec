/** The rows of a file as text, with the types that a Vault gives its columns. */
import type { CsvLayout, CsvRow } from './csv.ts';
import type { FileColumn } from '../fields.ts';
import type { ImportNote } from '../import-note.ts';

export interface FileRows {
  readonly columns: readonly FileColumn[];
  /** A sentence for `import --check` that says what the file is. */
  readonly description: string;
  /** A description of the layout that is appended to messages about columns. */
  readonly shape: string;
  readonly notes: readonly ImportNote[];
  /** The layout of a CSV file. */
  readonly layout?: CsvLayout;
  /** Yields the rows in batches. A missing value is an empty text. */
  readonly batches: () => AsyncGenerator<readonly CsvRow[], void>;
}

/** A cell that no attribute can be read from. `problem` continues the sentence "column x ...". */
export interface UnreadableCell {
  readonly problem: string;
}
/** A cell of JSON or Excel, where each cell has a type but a column has none. */
export type TypedCell = string | number | boolean | Date | UnreadableCell | undefined;
export interface TypedRow {
  readonly cells: readonly TypedCell[];
  readonly line: number;
}

const typeOf = (cell: string | number | boolean | Date): string => {
  if (typeof cell === 'number') return Number.isSafeInteger(cell) ? 'BIGINT' : 'DOUBLE';
  if (typeof cell === 'boolean') return 'BOOLEAN';
  return typeof cell === 'string' ? 'VARCHAR' : 'TIMESTAMP';
};
const NUMBERS = ['BIGINT', 'DOUBLE'];
const widened = (before: string | undefined, next: string): string => {
  if (before === undefined || before === next) return next;
  return NUMBERS.includes(before) && NUMBERS.includes(next) ? 'DOUBLE' : 'VARCHAR';
};
const textOf = (cell: TypedCell): string => {
  if (cell instanceof Date) return cell.toISOString().slice(0, 19).replace('T00:00:00', '').replace('T', ' ');
  if (cell === undefined || typeof cell === 'object') return '';
  // The number 1.234 is written as 1.2340. In a column of text, its point could otherwise be taken
  // for a thousands separator.
  return typeof cell === 'number' ? String(cell).replace(/^-?[1-9]\d{0,2}\.\d{3}$/, '$&0') : String(cell);
};

/**
 * Reads all rows once, to give each column the type that its cells share, or else text. `names` may
 * grow during that pass.
 */
export const typedRows = async (
  names: readonly string[],
  read: () => AsyncGenerator<readonly TypedRow[], void>,
): Promise<Pick<FileRows, 'columns' | 'batches'>> => {
  const types = [] as (string | undefined)[];
  const problems = [] as (string | undefined)[];
  for await (const rows of read())
    for (const { cells } of rows)
      for (const [i, cell] of cells.entries()) {
        if (cell === undefined || cell === '') continue;
        if (typeof cell === 'object' && !(cell instanceof Date)) problems[i] = cell.problem;
        else types[i] = widened(types[i], typeOf(cell));
      }
  return {
    columns: names.map((name, i) => ({ name, type: types[i] ?? 'VARCHAR', problem: problems[i] })),
    async *batches() {
      let row = 0;
      for await (const rows of read())
        yield rows.map(({ cells, line }) => ({ cells: names.map((_, i) => textOf(cells[i])), row: ++row, line }));
    },
  };
};

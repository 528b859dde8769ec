/**
 * Decides whether a run can read its Parquet files (segments) without DuckDB, and builds the
 * sources for such a run. A source reads one stored column, and fills one or more target columns. A
 * listed column gives a text's position in one of the plan's lists, counted from 1.
 */
import { TABLE_COLUMN } from '@scs/protocol/sql';
import type { ExecutionContext } from '../../execution-context.ts';
import type { BatchColumn } from '../../kernel/batch.ts';
import type { ScanColumn } from '../../kernel/columns.ts';
import type { Program } from '../../kernel/program.ts';
import type { Columns } from '../../statement.ts';
import type { Footer } from '../parquet/footer.ts';
import { isReadable } from '../parquet/pages.ts';
import { areKeysNumbers, scannedColumns } from '../reader.ts';
import { asStored } from '../stored-digests.ts';
import type { Source, Target } from './column-copier.ts';
import { conversionOf } from './conversions.ts';
import { TextIndex } from './text-index.ts';

/** Whether the file has the column with the expected type, and in pages that can be read. */
export const hasReadable = (file: Footer, name: string, type: string | undefined): boolean =>
  type !== undefined &&
  file.types.get(name) === type &&
  file.rowGroups.every(({ chunks }) => isReadable(chunks.get(name)!));

/** The stored columns that a run reads from a segment of records. */
const namesReadFrom = (file: Footer, program: Program, types: Columns): string[] => {
  const required = types.has(TABLE_COLUMN) ? ['subject', TABLE_COLUMN] : ['subject'];
  const scanned = scannedColumns(program).map((column) => asStored(column, types).from);
  // A trial has a file for each table, which lacks the columns of the others.
  return [...required, ...scanned.filter((name) => file.types.has(name))];
};

export const canConvert = (column: ScanColumn, type: string | undefined, asNumbers: boolean): boolean =>
  column.kind === 'listed' ? type === 'VARCHAR' : conversionOf(column, type, asNumbers) !== undefined;

export const canConvertAll = (program: Program, types: Columns): boolean => {
  const asNumbers = areKeysNumbers(program, types);
  return scannedColumns(program).every((column) => canConvert(column, types.get(column.from), asNumbers));
};

/**
 * Whether the direct reader can decode all that the program reads. The answer follows from the
 * plan, the columns' types and the writer's options (rule B4).
 */
export const canReadDirectly = (program: Program, { columns: types, footers }: ExecutionContext): boolean => {
  if (types.get('subject') !== 'BIGINT') return false;
  if ((types.get(TABLE_COLUMN) ?? 'VARCHAR') !== 'VARCHAR') return false;
  if (!hasReadable(footers.eligible, 'subject', 'BIGINT')) return false;
  for (const file of footers.segments) {
    // A segment with `removes` has no records, and only lists subjects.
    const names = file.removes ? ['subject'] : namesReadFrom(file, program, types);
    if (!names.every((name) => hasReadable(file, name, types.get(name)))) return false;
  }
  return canConvertAll(program, types);
};

/**
 * Returns one source for all lists of a stored column. A stored text is searched once, however many
 * lists the plan has for its column.
 */
const listedSource = (from: string, lists: readonly (Target & { readonly texts: readonly string[] })[]): Source => {
  const index = new TextIndex(lists.flatMap(({ texts }) => texts));
  const targets = lists.map(({ texts, width, numbers, known }): Target => {
    // Maps a text's position among all lists to its position in this list, or to 0.
    const translation = new Int32Array(index.places.size + 1);
    for (const [i, text] of texts.entries()) translation[index.places.get(text)!] = i + 1;
    return { width, numbers, known, translation };
  });
  return { from, convert: (values, into) => index.find(values, into), targets };
};

/**
 * Returns the sources that fill the columns. The columns must be those of one table, in a run that
 * `canReadDirectly`.
 */
export const sourcesOf = (columns: readonly BatchColumn[], types: Columns, asNumbers: boolean): Source[] => {
  const lists = columns.flatMap(({ column, ...target }) =>
    column.kind === 'listed' ? [{ ...target, ...column }] : [],
  );
  const others = columns
    .filter(({ column }) => column.kind !== 'listed')
    .map((target) => ({ ...target, column: asStored(target.column, types) }))
    .map(({ column, width, numbers, known }): Source => ({
      from: column.from,
      convert: conversionOf(column, types.get(column.from), asNumbers)!,
      targets: [{ width, numbers, known, isAlwaysKnown: 'view' in column && column.view.kind === 'isPresent' }],
    }));
  const byColumn = Map.groupBy(lists, ({ from }) => from);
  return [...Array.from(byColumn, ([from, columnLists]) => listedSource(from, columnLists)), ...others];
};

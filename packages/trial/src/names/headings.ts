/** Matches the columns of a table's files by their headings, and names them. */
import { formatColumnNames, NAMINGS, signedNameOf, sqlNameOf, uniqueNameOf, unreadColumns } from '@scs/ingest';
import { ScsError } from '@scs/client/errors';
import { withSettings, type SourceColumn, type SourceFile } from '@scs/ingest/staging';

export interface TableColumn {
  /** Its name in SQL. */
  readonly name: string;
  /** Its heading in the first file that has it. */
  readonly heading: string;
  readonly inFiles: readonly (SourceColumn | undefined)[];
}

const repeated = (texts: readonly string[]): string[] =>
  [...Map.groupBy(texts, (text) => text)].flatMap(([text, { length }]) => (length > 1 ? text : []));

/**
 * Pairs each of a file's columns with the heading by which it is matched. A mapping may give a
 * column another heading, and each site may have its own for the person.
 */
const headedColumns = (file: SourceFile, person: string | undefined) => {
  const columns = unreadColumns(withSettings(file), [])
    .filter(({ name }) => name.trim() !== '')
    .map((column) => ({
      column,
      heading:
        column.name === file.settings.subject && person ? person : (column.given?.attribute ?? column.name.trim()),
    }));
  const [twice] = repeated(columns.map(({ heading }) => heading));
  if (twice) throw new ScsError('ColumnTwice', `${file.path} has two columns called ${twice}. Rename one of them.`);
  return columns;
};

/** The files may order and spell their columns differently, and lack some. Throws ScsError. */
export const tableColumns = (files: readonly SourceFile[]): readonly TableColumn[] => {
  const person = files.map(({ settings }) => settings.subject).find(Boolean);
  const headed = files.map((file) => headedColumns(file, person));
  const ambiguous = new Set([
    '',
    ...headed.flatMap((own) => repeated(own.map(({ heading }) => signedNameOf(heading)))),
  ]);
  const matched = Map.groupBy(
    headed.flatMap((own, file) => own.map((one) => ({ ...one, file }))),
    ({ heading }) => (ambiguous.has(signedNameOf(heading)) ? uniqueNameOf(heading) : signedNameOf(heading)),
  );
  const groups = [...matched.values()];
  // Each column takes the first of its possible names that no other column could have.
  const names = groups.map(([first]) => NAMINGS.map((naming) => naming(first!.heading)));
  const contested = new Set(['', ...repeated(names.flatMap((own) => [...new Set(own)]))]);
  return groups.map((group, i) => ({
    name: names[i]!.find((name) => !contested.has(name)) ?? names[i]!.at(-1)!,
    heading: group[0]!.column.name.trim(),
    inFiles: files.map((_, file) => group.find((one) => one.file === file)?.column),
  }));
};

/** Finds a column by its heading or by its name in SQL. */
export const columnCalled = <C extends TableColumn>(columns: readonly C[], wanted: string): C | undefined =>
  columns.find(({ name, inFiles }) => name === wanted || inFiles.some((column) => column?.name === wanted)) ??
  columns.find(({ name }) => name === sqlNameOf(wanted));

export const headingsOf = (columns: readonly TableColumn[]): string =>
  formatColumnNames(columns.map(({ heading }) => heading));

/** Ends a refusal with how the files were read, such as which sheets were not. */
export const layoutNotes = (files: readonly SourceFile[]): string =>
  files.flatMap(({ path, table }) => table.notes.map((note) => `\nNote: ${path}: ${note.text}`)).join('');

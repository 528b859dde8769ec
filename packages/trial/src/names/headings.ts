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

/** A column of one file, with the heading by which it is matched. */
interface HeadedColumn {
  readonly column: SourceColumn;
  readonly heading: string;
  readonly fileIndex: number;
}

const repeated = (texts: readonly string[]): string[] =>
  [...Map.groupBy(texts, (text) => text)].filter(([, copies]) => copies.length > 1).map(([text]) => text);

/**
 * Lists a file's columns. A mapping may give a column another heading. Each site may have its own
 * heading for the person, so that column is matched as `person`.
 */
const headedColumns = (file: SourceFile, fileIndex: number, person: string | undefined): HeadedColumn[] => {
  const headingOf = ({ name, given }: SourceColumn): string => {
    if (person && name === file.settings.subject) return person;
    return given?.attribute ?? name.trim();
  };
  const columns = unreadColumns(withSettings(file), [])
    .filter(({ name }) => name.trim() !== '')
    .map((column) => ({ column, heading: headingOf(column), fileIndex }));
  const [twice] = repeated(columns.map(({ heading }) => heading));
  if (twice) throw new ScsError('ColumnTwice', `${file.path} has two columns called ${twice}. Rename one of them.`);
  return columns;
};

/**
 * Groups the files' columns that are one column of the table. Spelling is ignored, as in "Order ID"
 * and "order_id", unless that would merge two columns of one file or leave no name.
 */
const matchColumns = (files: readonly SourceFile[]): HeadedColumn[][] => {
  const person = files.map(({ settings }) => settings.subject).find(Boolean);
  const byFile = files.map((file, i) => headedColumns(file, i, person));
  const ambiguous = new Set(byFile.flatMap((columns) => repeated(columns.map(({ heading }) => signedNameOf(heading)))));
  const keyOf = ({ heading }: HeadedColumn): string => {
    const name = signedNameOf(heading);
    return name === '' || ambiguous.has(name) ? uniqueNameOf(heading) : name;
  };
  return [...Map.groupBy(byFile.flat(), keyOf).values()];
};

/** Gives each heading the first of its possible names that no other heading could have. */
const sqlNamesFor = (headings: readonly string[]): string[] => {
  const choices = headings.map((heading) => NAMINGS.map((naming) => naming(heading)));
  const contested = new Set(repeated(choices.flatMap((names) => [...new Set(names)])));
  return choices.map((names) => names.find((name) => name !== '' && !contested.has(name)) ?? names.at(-1)!);
};

/** The files may order and spell their columns differently, and lack some. Throws ScsError. */
export const tableColumns = (files: readonly SourceFile[]): readonly TableColumn[] => {
  const groups = matchColumns(files);
  const names = sqlNamesFor(groups.map((group) => group[0]!.heading));
  return groups.map((group, i) => ({
    name: names[i]!,
    heading: group[0]!.column.name.trim(),
    inFiles: files.map((_, file) => group.find(({ fileIndex }) => fileIndex === file)?.column),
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

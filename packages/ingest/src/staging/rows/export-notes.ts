/** Samples a file's rows, and warns of what its exporting tool did to them. */
import { columnFinder } from '../../column-names.ts';
import { isIdHeading, isLoadingHeading, isToolHeading } from '../../exports/columns.ts';
import { cutIdNotes } from '../../exports/cut-ids.ts';
import { repeatedRecordNotes } from '../../exports/repeated-records.ts';
import { writtenTimeNotes } from '../../exports/written-times.ts';
import { problemOf, type ImportField } from '../../fields.ts';
import { isPersonHeading, isSubjectHeading } from '../../guess/person-column.ts';
import { isPresent } from '../../guess/profile.ts';
import type { MappingPreset } from '../../guess/settings.ts';
import { ImportError } from '../../import-error.ts';
import type { ImportNote } from '../../import-note.ts';
import { keptRows } from '../cells/inputs.ts';
import type { Sql } from '../database/sql.ts';
import { firstRows, type FileTable, type TableColumn, type TableHost } from '../table.ts';

const SAMPLED_ROWS = 2000;
const MAX_COLUMNS = 64;
const MAX_CELL_LENGTH = 100;
/** A longer file is read to its end only if a heading speaks of loads or versions. */
const SCANNED_ROWS = 100_000;

/** A mapping, with its fields once the table is known. */
interface ExportRules extends Pick<MappingPreset, 'subject' | 'key' | 'where' | 'missing' | 'attributes'> {
  readonly expected?: readonly ImportField[];
}

const called = (columns: readonly TableColumn[], name: string | undefined): TableColumn | undefined =>
  name === undefined ? undefined : columnFinder(columns)(name)?.columns[0];

/** The file's own person, if the mapping or a heading shows it. A bare `id` may number the rows. */
const personAmong = (columns: readonly TableColumn[], { subject }: ExportRules): TableColumn | undefined =>
  called(columns, subject) ??
  columns.find(({ name }) => isPersonHeading(name)) ??
  columns.find(({ name }) => isSubjectHeading(name) && !isIdHeading(name)) ??
  columns.find(({ name }) => isSubjectHeading(name));

/** All rows of some values of `anchor`, so that a record's copies are sampled together. */
const sampleOf = (table: FileTable, anchor: TableColumn, rules: ExportRules): FileTable => {
  const readsAll = table.columns.some(({ name }) => isLoadingHeading(name));
  const scanned = Math.min(Number(table.rows ?? SAMPLED_ROWS), readsAll ? Infinity : SCANNED_ROWS);
  const rows = `(FROM ${keptRows(table, rules).source} ${readsAll ? '' : `LIMIT ${SCANNED_ROWS}`})`;
  const name = `nullif(${anchor.sql}::VARCHAR, '')`;
  const isSampled = `${name} IS NOT NULL AND hash(${name}) % ${Math.ceil(scanned / SAMPLED_ROWS)} = 0`;
  const readable = table.columns.filter((column) => !problemOf(column));
  const telling = readable.filter((column) => isLoadingHeading(column.name) || isIdHeading(column.name));
  const columns = [...new Set([anchor, ...telling, ...readable])]
    .slice(0, MAX_COLUMNS)
    .map((column) =>
      column.type === 'VARCHAR' ? { ...column, sql: `left(${column.sql}, ${MAX_CELL_LENGTH})` } : column,
    );
  return { ...table, columns, source: `(FROM ${rows} WHERE ${isSampled})` };
};

/** The headings of the columns that become plain numbers or texts. */
const plainHeadings = ({ columns }: FileTable, { expected, attributes = [] }: ExportRules): string[] => {
  const find = columnFinder(columns);
  const headingsOf = (name: string): string[] => find(name)?.columns.map((column) => column.name) ?? [];
  const stored = expected
    ?.filter(({ of, kind, identifier }) => of && !identifier && (kind === 'integer' || kind === 'string'))
    .flatMap(({ from }) => headingsOf(from));
  const converted = attributes
    .filter(({ dateFormat, values }) => dateFormat ?? values.length > 0)
    .flatMap(({ column }) => headingsOf(column));
  return (stored ?? columns.map(({ name }) => name)).filter((name) => !converted.includes(name));
};

const notesOfSample = async (sql: Pick<Sql, 'rows'>, table: FileTable, rules: ExportRules): Promise<ImportNote[]> => {
  const own = table.columns.filter((column) => !problemOf(column) && !isToolHeading(column.name));
  const person = personAmong(own, rules);
  const anchor = person ?? own.find(({ name }) => isIdHeading(name)) ?? own[0];
  if (!anchor) return [];
  const sample = await firstRows(sql, sampleOf(table, anchor, rules), 4 * SAMPLED_ROWS);
  const columns = sample.columns.map(({ name, type }, place) => {
    const cells = sample.rows.map((row) => row[place]?.trim() ?? '');
    const isUnread = type === 'BOOLEAN' && cells.every((cell) => cell === '');
    return { name, isUnread, cells: cells.map((cell) => (isPresent(cell) ? cell : '')) };
  });
  const key = rules.key ?? rules.expected?.find(({ name }) => name === 'key')?.from;
  const dropsRepeats = key !== undefined && !isToolHeading(key);
  const plain = plainHeadings(table, rules).filter((name) => name !== person?.name);
  return [
    ...(dropsRepeats ? [] : repeatedRecordNotes({ columns, anchor: columns[0]!, hasPerson: person !== undefined })),
    ...columns.filter(({ name }) => name === person?.name || isIdHeading(name)).flatMap(cutIdNotes),
    ...columns.filter(({ name }) => plain.includes(name)).flatMap(writtenTimeNotes),
  ];
};

/**
 * Run it outside a transaction. It also reads columns that the mapping ignores, whose faults must
 * not refuse the file. The import reports all other faults itself.
 */
export const exportNotes = (sql: Pick<Sql, 'rows'>, table: FileTable, rules: ExportRules): Promise<ImportNote[]> =>
  notesOfSample(sql, table, rules).catch((cause: unknown) => {
    if (cause instanceof ImportError) return [];
    throw cause;
  });

export const withExportNotes = async (host: TableHost, table: FileTable, rules: ExportRules): Promise<FileTable> => {
  const notes = await host.database.read((sql) => exportNotes(sql, table, rules));
  return { ...table, notes: [...table.notes, ...notes] };
};

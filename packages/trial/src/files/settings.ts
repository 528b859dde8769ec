/**
 * Opens files, each with the settings that the user's mappings have for it. A mapping (`--mapping`)
 * says how to read files: which column names the person, which rows to keep, what to compute.
 */
import { basename, join, resolve, sep } from 'node:path';
import { textsOf } from '@scs/protocol/core';
import { MAX_TABLE_COLUMNS, type Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from '@scs/client/errors';
import {
  columnFinder,
  HEADER_ROWS,
  ImportError,
  lacksHeader,
  mergedSettings,
  secondHeaderProblem,
  wordsOf,
  type FileColumn,
  type MappingPreset,
} from '@scs/ingest';
import {
  firstRows,
  inputsOfComputed,
  keptRows,
  type FileTable,
  type OpenTable,
  type SourceFile,
} from '@scs/ingest/staging';
import type { DatabaseTable } from './declarations.ts';
import { assertComputes, withOwnComputed } from './computed.ts';
import type { TablePlace } from './discovery.ts';
import { unitedParts, type OpenPart } from './parts.ts';
import { inFile, type Scratch } from './scratch.ts';

export interface FileMapping {
  /** The path of a file or of its folder, or a file's name. Without it, all files are meant. */
  readonly file?: string | undefined;
  readonly settings: MappingPreset;
  /** The types that a DataFrame's columns had before they became CSV, by heading. */
  readonly types?: Readonly<Record<string, 'float' | 'text'>>;
}
export interface ReadOptions {
  /** A later mapping overrides an earlier one. */
  readonly mappings?: readonly FileMapping[] | undefined;
  /** Without it, the tables are inferred. */
  readonly catalogue?: Catalogue | undefined;
}
export interface OpenFile extends OpenTable, SourceFile {}
type TableSource = Pick<TablePlace, 'path' | 'parts' | 'database'>;

const NO_HEADER =
  "its header seems to be missing, since the first row looks like a record; add a row of headings, or name the columns by --mapping 'csv: { columns: [id, age] }'";

const refuseWide = ({ length }: readonly FileColumn[]): void => {
  if (length > MAX_TABLE_COLUMNS + 1)
    throw new ImportError(
      'FileTooLarge',
      `it has ${length} columns, and a table has at most ${MAX_TABLE_COLUMNS} beside the person; export fewer, or write a table file with those that you need`,
    );
};

const isWithin = (path: string, folder: string): boolean =>
  join(resolve(path), sep).startsWith(join(resolve(folder), sep));

const appliesTo = ({ file }: FileMapping, path: string): boolean =>
  file === undefined || file === basename(path) || isWithin(path, file);

/** The settings of each mapping that applies to the path. */
const presetsFor = (path: string, mappings: readonly FileMapping[]): MappingPreset[] =>
  mappings.filter((mapping) => appliesTo(mapping, path)).map(({ settings }) => settings);

/** Reads only the top of a file. Undefined if it has no headings that can be read. */
export const headingsOf = async (
  scratch: Scratch,
  path: string,
  { mappings = [] }: ReadOptions,
): Promise<string[] | undefined> => {
  const { csv, sheet } = presetsFor(path, mappings).reduce(mergedSettings, {});
  try {
    const columns = await scratch.columnsOf(path, { csv, sheet });
    return columns.map(({ name }) => name);
  } catch (cause) {
    if (cause instanceof ImportError || cause instanceof ScsError) return undefined;
    throw cause;
  }
};

/** The text's words between spaces, so that `includes` matches only whole words. */
const spacedWords = (text: string): string => ` ${wordsOf(text).join(' ')} `;

/** Whether the user's settings name the table, or may name one of its columns. */
export const isMapped = (
  { path, headings = [] }: TablePlace,
  { mappings = [] }: ReadOptions,
  identifier = '',
): boolean => {
  const applicable = mappings.filter((mapping) => appliesTo(mapping, path) && !mapping.types);
  if (applicable.some(({ file }) => file)) return true;
  const settingWords = spacedWords(JSON.stringify([identifier, applicable.map(({ settings }) => settings)]));
  return headings.some((heading) => settingWords.includes(spacedWords(heading)));
};

/** One mapping may serve several tables, so each file takes the settings of its own columns. */
const settingsFor = (
  columns: readonly FileColumn[],
  { subject, where, attributes, computed: _computed, ...rest }: MappingPreset,
): MappingPreset => {
  const find = columnFinder(columns);
  const person = subject === undefined ? undefined : find(subject)?.columns[0];
  return {
    ...rest,
    ...(person && { subject: person.name }),
    ...(where && { where: where.filter(({ column }) => find(column)) }),
    ...(attributes && { attributes: attributes.filter(({ column }) => find(column)) }),
  };
};

const withDataFrameTypes = (table: FileTable, types: NonNullable<FileMapping['types']>): FileTable => {
  const columns = table.columns.map((column) =>
    types[column.name] === 'float'
      ? { ...column, type: 'DOUBLE', sql: `${column.sql}::DOUBLE` }
      : { ...column, isText: types[column.name] === 'text' },
  );
  return { ...table, columns };
};

/** Throws ImportError if the file seems to have no row of headings, or two. */
const checkHeader = async ({ sql }: Scratch, table: FileTable, settings: MappingPreset): Promise<void> => {
  const topRows = await firstRows(sql, keptRows(table, settings), HEADER_ROWS);
  const isMissing = !settings.csv?.columns && lacksHeader(topRows);
  const problem = isMissing ? NO_HEADER : secondHeaderProblem(topRows, settings);
  if (problem) throw new ImportError('FormatInvalid', [problem, ...textsOf(table.notes)].join('; '));
};

/** Opens the file at `path`, or the file `part` in that folder, and checks its header. */
const openFile = async (
  scratch: Scratch,
  path: string,
  { mappings = [], catalogue }: ReadOptions,
  part = '',
): Promise<OpenFile> => {
  const presets = presetsFor(path, mappings);
  const opened = await scratch.read(
    part ? join(path, part) : path,
    {
      rules: { ...presets.reduce(mergedSettings, {}), computed: undefined },
      ...(!catalogue && { onColumns: refuseWide }),
    },
    part,
  );
  const { table } = opened;
  const settings = presets.map((one) => settingsFor(table.columns, one)).reduce(mergedSettings, {});
  const types = mappings.find((mapping) => mapping.types && appliesTo(mapping, path))?.types;
  if (types) return { ...opened, table: withDataFrameTypes(table, types), path, settings };
  if (table.format === 'csv' || table.format === 'xlsx') await checkHeader(scratch, table, settings);
  return { ...opened, path, settings };
};

/** Opens a folder's parts as one table. A mapping for the table's folder applies to each part. */
const openParts = async (
  scratch: Scratch,
  folder: string,
  names: readonly string[],
  options: ReadOptions,
): Promise<OpenFile> => {
  const parts: (OpenFile & OpenPart)[] = [];
  for (const name of names) {
    const path = join(folder, name);
    const file = await openFile(scratch, folder, options, name).catch(inFile(path));
    parts.push({ ...file, path, name });
  }
  const widest = parts.reduce((a, b) => (b.table.columns.length > a.table.columns.length ? b : a));
  return { ...(await unitedParts(scratch, parts, widest.settings)), path: folder, settings: widest.settings };
};

/** Copies a database's table and opens the copy. Its types are declared, so text stays text. */
const openCopy = async (
  scratch: Scratch,
  path: string,
  { copy }: DatabaseTable,
  { mappings = [], catalogue }: ReadOptions,
): Promise<OpenFile> => {
  const copied = await copy();
  const opened = await scratch.read(copied.path, { rules: {}, ...(!catalogue && { onColumns: refuseWide }) });
  const columns = opened.table.columns.map((column) => ({
    ...column,
    ...copied.columns.get(column.name),
    isText: column.type === 'VARCHAR',
  }));
  const presets = presetsFor(path, mappings).map((preset) => settingsFor(columns, preset));
  return {
    ...opened,
    table: { ...opened.table, columns },
    path,
    settings: presets.reduce(mergedSettings, copied.settings),
  };
};

const openSource = (
  scratch: Scratch,
  { path, parts, database }: TableSource,
  options: ReadOptions,
): Promise<OpenFile> => {
  if (database) return openCopy(scratch, path, database, options);
  if (parts) return openParts(scratch, path, parts, options);
  return openFile(scratch, path, options);
};

/** Adds the computed columns. Other settings may name these, so the settings are chosen again. */
const withComputedColumns = async (
  { sql }: Scratch,
  file: OpenFile,
  { mappings = [] }: ReadOptions,
): Promise<OpenFile> => {
  const presets = presetsFor(file.path, mappings);
  const { table, computed } = await withOwnComputed(sql, file.table, presets.reduce(mergedSettings, {}));
  if (computed.length === 0) return { ...file, table };
  const { where: _chosenAgain, ...earlier } = file.settings;
  const settings = {
    ...presets.map((one) => settingsFor(table.columns, one)).reduce(mergedSettings, earlier),
    computed,
  };
  await assertComputes(sql, { ...file, table, settings });
  return { ...file, table, settings };
};

/** Throws if a filter is invalid. A later step would throw too, but could not name the file. */
const withValidFilters = (file: OpenFile): OpenFile => {
  keptRows(file.table, file.settings);
  return file;
};

const pathList = (files: readonly OpenFile[]): string => files.map(({ path }) => path).join(', ');

/** Throws ScsError if the mapping names a file or a column that is not there. */
const checkUsed = async ({ sql }: Scratch, mapping: FileMapping, files: readonly OpenFile[]): Promise<void> => {
  const mappedFiles = files.filter(({ path }) => appliesTo(mapping, path));
  if (mappedFiles.length === 0)
    throw new ScsError('MappingInvalid', `A mapping is for ${mapping.file}, but the files are ${pathList(files)}.`);

  const paths = pathList(mappedFiles);
  const { subject, where = [], attributes = [], computed = [] } = mapping.settings;
  const used = new Set(mappedFiles.flatMap(({ settings }) => settings.computed ?? []).map(({ column }) => column));
  const unused = computed.find(({ column }) => !used.has(column));
  if (unused) {
    const inputs = (await inputsOfComputed(sql, [unused])).join(' and ');
    throw new ScsError(
      'ColumnMissing',
      `Computed column ${unused.column} needs a file with ${inputs}, unlike ${paths}.`,
    );
  }

  const find = columnFinder(mappedFiles.flatMap(({ table }) => table.columns));
  const namedColumns = [...where, ...attributes].map(({ column }) => column);
  const unknown = [subject, ...namedColumns].find((name) => name && !find(name));
  if (unknown) throw new ScsError('ColumnMissing', `A mapping names the column ${unknown}, which is not in ${paths}.`);
};

/** Throws ScsError, also for a setting that applies to no file. */
export const openFiles = async (
  scratch: Scratch,
  places: readonly (string | TableSource)[],
  options: ReadOptions,
): Promise<OpenFile[]> => {
  const files: OpenFile[] = [];
  for (const place of places) {
    const source = typeof place === 'string' ? { path: place } : place;
    const file = await openSource(scratch, source, options)
      .then((opened) => withComputedColumns(scratch, opened, options))
      .then(withValidFilters)
      .catch(inFile(source.path));
    files.push(file);
  }
  for (const mapping of options.mappings ?? []) await checkUsed(scratch, mapping, files);
  return files;
};

/** Exposes a file as an SQL table, with DuckDB's auto-detection turned off. */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import type { FilePlace } from '../formats/bytes.ts';
import { bytesReading, CONTROL_CHARACTER, inspectParquet } from '../formats/parquet.ts';
import { foldColumnName } from '../column-names.ts';
import { ImportError, RowError } from '../import-error.ts';
import { INSTANT_TYPE, partitionsOf, wantedColumns, type FileColumn, type ImportField } from '../fields.ts';
import { LOGGED, type Progress } from '../progress.ts';
import { MAX_ROW_LENGTH } from '../formats/csv.ts';
import { SAMPLE_ROWS } from '../check.ts';
import { textRows } from '../formats/text-rows.ts';
import { unreadableFileError, type FileFormat } from '../formats/text.ts';
import type { FileRows } from '../formats/rows.ts';
import type { FirstRows } from '../guess/profile.ts';
import { storageFullError, StoreError } from './database/store-error.ts';
import type { Row, Sql } from './database/sql.ts';
import { withComputed, type Computing } from './computed/columns.ts';
import { inputsOfComputed } from './computed/syntax.ts';
import type { FileTable, TableColumn } from './file-table.ts';
import { countStrictCsv, rewriteAsStrictCsv } from './plain-csv.ts';

export type { FileTable, TableColumn };

export interface ImportFile {
  readonly path: FilePlace;
  readonly format: FileFormat;
  /** A text file's encoding, which overrides the mapping's. */
  readonly encoding?: string | undefined;
}
export interface FileCopy {
  readonly path: FilePlace;
  readonly remove: () => PromiseLike<void>;
}
/** The parts of a Vault's store that reading a file needs. A trial has its own. */
export interface TableHost {
  readonly database: { read<T>(work: (sql: Sql) => Promise<T>): Promise<T> };
  /** Stores the copy of a file that DuckDB can't read as it is. */
  writeCopy(text: AsyncIterable<string>): Promise<FileCopy>;
  hasFreeSpace(): Promise<boolean>;
}

export const damaged = (format: FileFormat): ImportError => unreadableFileError(format, 'it is cut short or damaged');
/** Matches errors that the file did not cause: a full disk, no memory or a broken store. */
const STORE_FAILURE =
  /No space left|out of disk space|Out of Memory Error|FATAL Error|has been invalidated|INTERNAL Error|Constraint Error|^HTTP Error|^IO Error: .* error for HTTP/i;
/**
 * DuckDB's errors about files that may be undamaged, each with the reason that the user is shown.
 */
const UNREADABLE = [
  [/UTF-?8/, 'a column that is read as text is not in UTF-8'],
  [/\bencrypted\b/i, 'it is encrypted; export it without'],
  [/Unsupported compression codec/, "it has a codec that a Vault can't read; write it with SNAPPY or ZSTD"],
  [/Unsupported page encoding/, "it has an encoding that a Vault can't read; write it as Parquet 1.0"],
  [/^Not implemented Error/, "it is damaged, or has a type that a Vault can't read; export the needed columns alone"],
] as const;
/**
 * Runs `work`, which reads the file. DuckDB's parse errors may quote the data, so they are replaced
 * by ImportError FormatInvalid.
 */
export const withFormatErrors = async <T>(
  { format }: { readonly format: FileFormat },
  work: () => Promise<T>,
): Promise<T> => {
  try {
    return await work();
  } catch (error) {
    const message = error instanceof Error ? error.message : '';
    if (error instanceof ImportError || error instanceof StoreError || STORE_FAILURE.test(message)) throw error;
    const [, why] = UNREADABLE.find(([sign]) => sign.test(message)) ?? [];
    throw why === undefined ? damaged(format) : unreadableFileError(format, why);
  }
};

const ROW_NUMBER_SQL = 'row_number() OVER ()';
/** Escapes glob characters, or DuckDB would match `sales[1].csv` to `sales1.csv`. */
const fileSql = (path: FilePlace): string =>
  quoteLiteral(typeof path === 'string' ? path.replaceAll(/[*?[]/g, '[$&]') : path.url);

type Query = (select: string) => Promise<readonly Row[]>;
/**
 * Lists the columns of `source`, or the fields of `parent`. A structure is followed by its fields.
 */
const columnsIn = async (query: Query, source: string, parent?: TableColumn): Promise<readonly TableColumn[]> => {
  const columns: TableColumn[] = [];
  const selected = parent ? `unnest(${parent.sql})` : '*';
  for (const row of await query(`DESCRIBE SELECT ${selected} FROM ${source}`)) {
    const name = String(row['column_name']);
    const type = String(row['column_type']);
    const column = parent
      ? { name: `${parent.name}.${name}`, type, sql: `${parent.sql}[${quoteLiteral(name)}]`, isInner: true }
      : { name, type, sql: quoteIdentifier(name) };
    columns.push(column);
    const isStructure = /^STRUCT.*\)$/s.test(type);
    if (isStructure) columns.push(...(await columnsIn(query, source, column)));
  }
  // A column that is itself called `customer.id` hides the field of that name.
  const outerNames = new Set(columns.filter(({ isInner }) => !isInner).map(({ name }) => name));
  return columns.filter(({ name, isInner }) => !isInner || !outerNames.has(name));
};
/** Makes a BLOB column readable, as text or as hex, by what its values look like. */
const withBytesRead = async (query: Query, source: string, column: TableColumn): Promise<TableColumn> => {
  const { sql, name } = column;
  const [row] = await query(
    `SELECT count(try(decode(${sql}))) = count(${sql}) AS utf8, min(octet_length(${sql})) AS least, max(octet_length(${sql})) AS most,
       bool_or(regexp_matches(try(decode(${sql})), '${CONTROL_CHARACTER}')) AS controls FROM ${source}`,
  );
  const least = Number(row!['least']);
  const most = Number(row!['most']);
  const values = { isUtf8: row!['utf8'] === true, hasControls: row!['controls'] === true, least, most };
  const { isHex, ...reading } = bytesReading(name, values);
  return { ...column, ...reading, sql: isHex ? `lower(hex(${sql}))` : `try(decode(${sql}))` };
};

const MAX_PREFETCHED_BYTES = 256 * 1024 ** 2;
/**
 * From a URL, each of DuckDB's threads fetches a whole row group into memory. If that could exhaust it, DuckDB is told
 * to read page by page, which is slower. The setting stays, because nobody here knows when all such files are closed.
 */
const limitPrefetching = async (query: Query, groupBytes: number): Promise<void> => {
  const [settings] = await query("SELECT current_setting('threads') AS threads");
  if (groupBytes * Number(settings!['threads']) > MAX_PREFETCHED_BYTES)
    await query('SET GLOBAL disable_parquet_prefetching = true');
};

/** Opens a Parquet file. Without `wanted` names, all columns will be read. Throws ImportError. */
const parquetTable = async (store: TableHost, path: FilePlace, wanted?: readonly string[]): Promise<FileTable> => {
  const format = 'parquet';
  const facts = await inspectParquet(path);
  const source = `read_parquet(${fileSql(path)}, hive_partitioning = false)`;
  const query: Query = (select) => store.database.read((sql) => withFormatErrors({ format }, () => sql.rows(select)));
  if (typeof path !== 'string') await limitPrefetching(query, facts.groupBytes);
  const columns: TableColumn[] = [];
  for (const described of await columnsIn(query, source)) {
    const column = { ...described, ...facts.columns.get(described.name) };
    const isWanted = !wanted || wanted.map(foldColumnName).includes(foldColumnName(column.name));
    const needsDecoding = isWanted && !column.problem && column.type === 'BLOB';
    columns.push(needsDecoding ? await withBytesRead(query, source, column) : column);
  }
  const [stated] = await query(`SELECT num_rows FROM parquet_file_metadata(${fileSql(path)})`);
  // Parquet's own row numbers allow parallel reads, unless a column of the same name hides them.
  const number = columns.some(({ name }) => foldColumnName(name) === 'file_row_number')
    ? ROW_NUMBER_SQL
    : 'file_row_number + 1';
  return { format, source, number, rows: stated!['num_rows'] as bigint, columns, shape: '', notes: facts.notes };
};
const SERVED_BUFFER_BYTES = 4 * MAX_ROW_LENGTH;
/** `path` has the rows as strict CSV. */
const csvTable = (path: FilePlace, delimiter: string, format: FileFormat, rows: FileRows): FileTable => {
  const columns = rows.columns.map((column, i) => ({ ...column, sql: `c${i}` }));
  const types = columns.map(({ sql, type }) => `${sql}: '${type}'`).join(', ');
  // A statement that needs only the first rows would have 32 MB decrypted for it.
  const buffer = typeof path === 'string' ? '' : `, buffer_size = ${SERVED_BUFFER_BYTES}`;
  const source = `read_csv(${fileSql(path)}, header = true, auto_detect = false, columns = {${types}},
    delim = ${quoteLiteral(delimiter)}, quote = '"', escape = '"', strict_mode = true, compression = 'none', hive_partitioning = false, max_line_size = ${MAX_ROW_LENGTH}${buffer})`;
  return {
    format,
    source,
    number: ROW_NUMBER_SQL,
    columns,
    shape: rows.shape,
    delimiter: rows.layout?.delimiter,
    notes: rows.notes,
  };
};
/** Adds a constant column for each Hive partition in the path, unless the file has that column. */
const partitioned = (table: FileTable, name: string): FileTable => {
  const more = partitionsOf(name).filter(
    ([column]) => !table.columns.some((existing) => foldColumnName(existing.name) === foldColumnName(column)),
  );
  return {
    ...table,
    columns: [
      ...table.columns,
      ...more.map(([column, value]) => ({
        name: column,
        type: 'VARCHAR',
        sql: quoteLiteral(value),
        isPartition: true,
      })),
    ],
  };
};
/** SQL knows only row numbers, so the line of an invalid cell is looked up afterwards. */
const withLine = async (error: unknown, file: FileRows): Promise<unknown> => {
  if (!(error instanceof RowError)) return error;
  for await (const rows of file.batches()) {
    const found = rows.find(({ row }) => row === error.fault.row);
    if (found) return new RowError(error.code, { ...error.fault, line: found.line }).withCauses(error.causes);
  }
  return error;
};

export interface TableRequest {
  readonly file: ImportFile;
  /** The file's display name, including its folders. */
  readonly name: string;
  /** Sees a file's columns before its rows are read, and may refuse it. */
  readonly onColumns?: (columns: readonly FileColumn[]) => void;
  /** Takes the fault of each CSV row of another width, which is then skipped. */
  readonly onRaggedRow?: ((fault: ImportError) => void) | undefined;
  /** Without `expected`, any column may be read. */
  readonly rules: { readonly expected?: readonly ImportField[] } & Pick<Mapping, 'csv' | 'sheet'> & Computing;
}
export interface OpenTable {
  readonly table: FileTable;
  /** Adds the line of the file to an error that names a row. */
  readonly located: (error: unknown) => Promise<unknown>;
  readonly close: () => Promise<void>;
}

/** A file that DuckDB can read: the user's own, or a copy. */
interface StrictCsv extends FileCopy {
  readonly delimiter: string;
  readonly rowCount: number;
}

/** Undefined unless the file is strict CSV as it is, and no copy of a column is left out. */
const asStrictCsv = async (path: FilePlace, { layout, columns }: FileRows): Promise<StrictCsv | undefined> => {
  if (layout?.names.length !== columns.length) return undefined;
  const rowCount = await countStrictCsv(path, layout);
  return rowCount === undefined
    ? undefined
    : { path, remove: () => Promise.resolve(), delimiter: layout.delimiter, rowCount };
};

const CHUNKS_PER_PROGRESS_LINE = 400;
const writeStrictCsv = async (store: TableHost, rows: FileRows, progress: Progress): Promise<StrictCsv> => {
  let chunks = 0;
  let rowCount = 0;
  const beforeChunk = async (chunkRows: number): Promise<void> => {
    rowCount += chunkRows;
    if (!(await store.hasFreeSpace())) throw storageFullError();
    chunks++;
    if (chunks % CHUNKS_PER_PROGRESS_LINE === 0) progress('still reading the file', LOGGED);
  };
  const copy = await store.writeCopy(rewriteAsStrictCsv(rows, beforeChunk));
  return { ...copy, delimiter: ',', rowCount };
};

/** `inputs` names the columns that the computed columns read. */
const openFile = async (
  store: TableHost,
  { file, name, rules, onColumns, onRaggedRow }: TableRequest,
  inputs: readonly string[],
  progress: Progress,
): Promise<OpenTable> => {
  const { path, format, encoding = rules.csv?.encoding } = file;
  const wanted = rules.expected && [...new Set([...wantedColumns(rules.expected), ...inputs])];
  if (format === 'parquet') {
    const table = partitioned(await parquetTable(store, path, wanted), name);
    onColumns?.(table.columns);
    return { table, located: (error) => Promise.resolve(error), close: () => Promise.resolve() };
  }
  const reading = { csv: { ...rules.csv, encoding }, sheet: rules.sheet };
  const rows = await textRows({ path, format }, wanted ?? [], reading, onRaggedRow);
  onColumns?.(rows.columns);
  try {
    const csv = (await asStrictCsv(path, rows)) ?? (await writeStrictCsv(store, rows, progress));
    const table = csvTable(csv.path, csv.delimiter, format, rows);
    const counted = csv.rowCount > 0 ? { ...table, rows: BigInt(csv.rowCount) } : table;
    return {
      table: partitioned(counted, name),
      located: (error) => withLine(error, rows),
      close: async () => csv.remove(),
    };
  } catch (error) {
    throw await withLine(error, rows);
  }
};

/**
 * Opens a file with its computed columns. The caller must close it. Throws ImportError, or
 * StoreError if there is no space to rewrite the file as CSV.
 */
export const openTable = async (store: TableHost, request: TableRequest, progress: Progress): Promise<OpenTable> => {
  const { rules } = request;
  if (!rules.computed?.length) return openFile(store, request, [], progress);
  const inputs = await store.database.read((sql) => inputsOfComputed(sql, rules.computed));
  const opened = await openFile(store, request, inputs, progress);
  try {
    return { ...opened, table: await store.database.read((sql) => withComputed(sql, opened.table, rules)) };
  } catch (error) {
    await opened.close();
    throw error;
  }
};

/** The table exists while `use` runs. Throws as `openTable` does. */
export const withTable = async <T>(
  store: TableHost,
  request: TableRequest,
  progress: Progress,
  use: (table: FileTable) => Promise<T>,
): Promise<T> => {
  const { table, located, close } = await openTable(store, request, progress);
  try {
    return await use(table);
  } catch (error) {
    throw await located(error);
  } finally {
    await close();
  }
};

export const cellTextSql = ({ sql, type, problem }: TableColumn): string => {
  if (problem) return 'NULL';
  return type === INSTANT_TYPE ? `timezone('UTC', ${sql}) || 'Z'` : `${sql}::VARCHAR`;
};
/** Returns the first rows as texts, from which a mapping is proposed. Throws ImportError. */
export const firstRows = async (sql: Pick<Sql, 'rows'>, table: FileTable, count = SAMPLE_ROWS): Promise<FirstRows> => {
  const select = `SELECT [${table.columns.map(cellTextSql).join(', ')}] AS cells FROM ${table.source} LIMIT ${count}`;
  const rows = await withFormatErrors(table, () => sql.rows(select));
  return { columns: table.columns, rows: rows.map((row) => row['cells'] as FirstRows['rows'][number]) };
};

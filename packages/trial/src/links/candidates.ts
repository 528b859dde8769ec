/**
 * Copies the candidates, which are the columns that could be keys. Each cell is copied as a number,
 * so that all rows can be compared quickly.
 */
import { columnFinder, MARKERS, problemOf } from '@scs/ingest';
import { asText, deletedSql, keptRows, withFormatErrors } from '@scs/ingest/staging';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { DataFile } from '../import/layout.ts';
import { inFile, type Scratch } from '../files/scratch.ts';
import { tableColumns, type TableColumn } from '../names/headings.ts';
import { withDeclarations, type DeclaredColumn } from './declared.ts';
import { namedColumns, type NamedColumn } from '../names/link-names.ts';

export interface Candidate extends DeclaredColumn {
  /** The number of rows with a value. */
  readonly filled: number;
  /** The number of rows whose value ends in `.0`, as when an integer was exported as a float. */
  readonly floated: number;
  readonly isInteger: boolean;
}
export interface CopiedTable {
  readonly name: string;
  files: readonly DataFile[];
  readonly columns: readonly Candidate[];
  readonly count: number;
  /** An SQL relation with the candidates and VAULT. */
  readonly rows: string;
}

/** The added column with the name of a row's Vault. */
export const VAULT = '"link/vault"';
const MAX_CANDIDATES = 32;
/** A text's hash lies above this, and a whole number below. */
const FIRST_HASH = 10n ** 18n;

export const namesSql = (columns: readonly NamedColumn[], alias = 'r'): string[] =>
  columns.map(({ name }) => `${alias}.${quoteIdentifier(name)}`);

/**
 * Returns SQL for a cell of file `index` as a BIGINT: a whole number itself, any other text's hash,
 * or NULL if the value is missing.
 */
export const numberSql = ({ inFiles }: TableColumn, { settings }: DataFile, index: number): string => {
  const column = inFiles[index];
  if (!column || problemOf(column)) return 'NULL::BIGINT';
  const text = asText(column.sql, column.type);
  const missing = ['', ...(settings.missing ?? MARKERS)].map(quoteLiteral);
  // The cases: a plain integer of up to 15 digits; one with spaces or `.0`; any other value.
  return `CASE WHEN strlen(${text}) <= 15 AND try_cast(${text} AS BIGINT)::VARCHAR = ${text} THEN ${text}::BIGINT
    WHEN regexp_full_match(${text}, ' *(0|-?[1-9]\\d{0,14})(\\.0)? *') THEN ${text}::BIGINT
    WHEN NOT list_contains([${missing.join()}], trim(${text})) THEN ${FIRST_HASH} + (hash(trim(${text})) >> 2)::BIGINT END`;
};

const floatedSql = ({ inFiles }: TableColumn, index: number): string =>
  inFiles[index]?.type === 'VARCHAR' ? `suffix(${inFiles[index].sql}, '.0')` : 'false';

/** Returns SQL for a file's current rows. In a file of changes, each key's last row counts. */
const currentRowsSql = ({ table, settings }: DataFile): string => {
  const { source } = keptRows(table, settings);
  const { key, keyWith = [], changed, deleted } = settings;
  if (key === undefined || changed !== 'replace') return source;
  const cellOf = (name = ''): string => `${columnFinder(table.columns)(name)?.columns[0]?.sql ?? 'NULL'}::VARCHAR`;
  // From the inside out: number the rows, keep the last row of each key, and drop deletions.
  return `(FROM (FROM (SELECT *, row_number() OVER () AS "link/row" FROM ${source})
    QUALIFY "link/row" = max("link/row") OVER (PARTITION BY ${[key, ...keyWith].map(cellOf).join()}))
    WHERE NOT ${deletedSql(settings, cellOf(deleted?.column))})`;
};

/** Copies the chosen columns of each file. Returns the SQL relation of all the copies. */
const copyAsNumbers = async (
  scratch: Scratch,
  files: readonly DataFile[],
  chosen: readonly DeclaredColumn[],
): Promise<string> => {
  const paths = files.map(() => quoteLiteral(scratch.newPath('parquet')));
  for (const [i, file] of files.entries()) {
    const values = chosen.map(
      (column, place) =>
        `${numberSql(column, file, i)} AS ${quoteIdentifier(column.name)}, ${floatedSql(column, i)} AS "floated/${place}"`,
    );
    const select = `SELECT ${quoteLiteral(file.vault)} AS ${VAULT}, ${values.join()} FROM ${currentRowsSql(file)}`;
    await withFormatErrors(file.table, () =>
      scratch.sql.run(`COPY (${select}) TO ${paths[i]} (COMPRESSION uncompressed, DICTIONARY_SIZE_LIMIT 1)`),
    ).catch(inFile(file.path));
  }
  return `read_parquet([${paths.join()}])`;
};

/** Counts the copied rows, and the kinds of values in each column, by one query. */
const countValues = async (
  scratch: Scratch,
  rows: string,
  chosen: readonly DeclaredColumn[],
): Promise<Pick<CopiedTable, 'columns' | 'count'>> => {
  const counters = namesSql(chosen).map((column, place) => ({
    filled: `count(${column})`,
    hasText: `max(${column}) >= ${FIRST_HASH}`,
    floated: `count_if("floated/${place}")`,
  }));
  const aggregates = ['count(*)', ...counters.flatMap(({ filled, hasText, floated }) => [filled, hasText, floated])];
  const selectList = aggregates.map((aggregate, i) => `${aggregate} AS n${i}`);
  const [row = {}] = await scratch.sql.rows(`SELECT ${selectList.join()} FROM ${rows} r`);
  const resultOf = (aggregate: string): number => Number(row[`n${aggregates.indexOf(aggregate)}`]);

  const columns = chosen.map((column, place) => {
    const { filled, hasText, floated } = counters[place]!;
    return { ...column, filled: resultOf(filled), isInteger: !resultOf(hasText), floated: resultOf(floated) };
  });
  return { columns, count: resultOf('count(*)') };
};

/** Copies a table's first column, those with a key's heading, and the `isWanted` ones. */
export const copyCandidates = async (
  scratch: Scratch,
  [name, files]: readonly [string, readonly DataFile[]],
  isWanted: (column: TableColumn & NamedColumn) => boolean,
): Promise<CopiedTable> => {
  const chosen = namedColumns(tableColumns(files))
    .map((column) => withDeclarations(files, column))
    .filter((column, i) => i === 0 || column.isKeyLike || isWanted(column))
    .filter((column, i) => i < MAX_CANDIDATES || column.origin !== undefined || isWanted(column));
  const rows = await copyAsNumbers(scratch, files, chosen);
  const { columns, count } = await countValues(scratch, rows, chosen);
  return { name, files, columns, count, rows };
};

/**
 * Counts the rows that repeat a key within their Vault. If the key is missing in any row, this
 * returns the number of all rows, so that the key is rejected.
 */
export const repeatsOf = async (
  scratch: Scratch,
  { rows, count }: CopiedTable,
  key: readonly Candidate[],
): Promise<number> => {
  if (key.some(({ filled }) => filled < count)) return count;
  const distinct = `(SELECT DISTINCT ${VAULT}, ${namesSql(key).join()} FROM ${rows} r)`;
  return count - Number(await scratch.sql.countRows(distinct));
};

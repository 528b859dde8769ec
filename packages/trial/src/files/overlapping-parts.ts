/** Treats the parts of a table as a Vault treats a source's files, which may repeat each other's rows. */
import { overlapNotes, overlapSql, problemOf, type MappingPreset, type Overlap } from '@scs/ingest';
import type { FileTable } from '@scs/ingest/staging';
import type { Scratch } from './scratch.ts';
import { parquetSql, writeParquet } from './snapshot.ts';

/** A part's rows in a Parquet file that has the columns of the whole table. */
export interface CopiedPart {
  readonly pathSql: string;
  readonly rowsBefore: number;
  readonly rows: number;
}

/** Selects all rows, each with its `digest`, its `delivery` and its `place` in the whole table. */
const rowsSql = ({ columns }: FileTable, parts: readonly CopiedPart[]): string => {
  const cells = columns.filter((column) => !problemOf(column)).map(({ sql }) => sql);
  const rowsBefore = `[${parts.map((part) => part.rowsBefore).join()}][file_index::BIGINT + 1]`;
  return `(SELECT *, hash(${['0', ...cells].join()}) AS digest, file_index AS delivery, ${rowsBefore} + file_row_number + 1 AS place
    FROM read_parquet([${parts.map(({ pathSql }) => pathSql).join()}], hive_partitioning = false))`;
};

/** Two equal rows of one part both stay, unless an earlier part has two as well. */
const withoutRepeats = async (scratch: Scratch, table: FileTable, rows: string): Promise<FileTable> => {
  const counted = `SELECT *, row_number() OVER (PARTITION BY digest, delivery ORDER BY place) AS nth FROM ${rows}`;
  const kept = `FROM (${counted}) QUALIFY row_number() OVER (PARTITION BY digest, nth ORDER BY place) = 1 ORDER BY place`;
  const source = parquetSql(await writeParquet(scratch, kept));
  return { ...table, source, number: 'place', rows: await scratch.sql.countRows(source) };
};

/** Drops the repeated rows if the mapping says `cumulative`, and notes them if it says nothing. */
export const withOverlapJudged = async (
  scratch: Scratch,
  table: FileTable,
  parts: readonly CopiedPart[],
  { key, cumulative }: MappingPreset,
): Promise<FileTable> => {
  if (parts.length < 2 || key !== undefined || cumulative === false) return table;
  const rows = rowsSql(table, parts);
  if (cumulative) return withoutRepeats(scratch, table, rows);
  const [counts] = await scratch.sql.rows(overlapSql(rows));
  const overlap = { ...(counts as Omit<Overlap, 'sizes'>), sizes: parts.map((part) => part.rows) };
  return { ...table, notes: [...table.notes, ...overlapNotes(overlap, 'those of an earlier file')] };
};

/**
 * Counts the filled cells of a file's local attributes, which are the columns that map to no
 * attribute of the group's catalogue. A Vault may report roughly how complete they are (rule S3).
 */
import { LocalAttribute as Schema, type LocalAttribute } from '@scs/protocol/log';
import type { TableColumn } from './table.ts';
import type { Sql } from './database/sql.ts';

export interface LocalCount {
  readonly name: string;
  readonly type: LocalAttribute['type'];
  readonly present: bigint;
  readonly records: bigint;
}

const TYPES: readonly (readonly [RegExp, LocalAttribute['type']])[] = [
  [/^(VARCHAR|UUID|ENUM.*)$/, 'string'],
  [/^U?(TINY|SMALL|BIG|HUGE)?INT(EGER)?$/, 'integer'],
  [/^(DATE|TIMESTAMP.*)$/, 'date'],
];
export const MAX_REPORTED_ATTRIBUTES = 64;

/**
 * Returns the reportable columns, sorted by name. It skips names that are unsafe to print and types
 * from which nothing can be derived.
 */
const candidates = (columns: readonly TableColumn[]) =>
  columns
    .flatMap(({ name, type: fileType, sql }) => {
      const type = TYPES.find(([pattern]) => pattern.test(fileType))?.[1];
      const isReportable = type !== undefined && Schema.shape.name.safeParse(name).success;
      return isReportable ? [{ name, type, sql }] : [];
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .slice(0, MAX_REPORTED_ATTRIBUTES);

/** Counts the values of the unmapped columns in one pass over the file. */
export const countLocal = async (
  sql: Sql,
  source: string,
  others: readonly TableColumn[],
): Promise<readonly LocalCount[]> => {
  const columns = candidates(others);
  if (columns.length === 0) return [];
  const counts = columns.map((column, i) => `count(${column.sql}) AS c${i}`).join(', ');
  const [row] = await sql.rows(`SELECT count(*) AS records, ${counts} FROM ${source}`);
  return columns.map(({ name, type }, i) => ({
    name,
    type,
    present: row![`c${i}`] as bigint,
    records: row!['records'] as bigint,
  }));
};

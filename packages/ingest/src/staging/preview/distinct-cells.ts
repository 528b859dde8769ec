/** Samples the different cells of one column, from the whole file. */
import { isPresent } from '../../guess/profile.ts';
import { normalizeName } from '../../spelling.ts';
import { keptRows } from '../cells/inputs.ts';
import type { Sql } from '../database/sql.ts';
import { textSql, type SourceColumn, type SourceFile } from './sample-sql.ts';

export interface DistinctCells {
  /** The tidy cells, without markers of a missing value. */
  readonly cells: readonly string[];
  /** The sample's share of the column's different cells. */
  readonly share: number;
}

/** The cells are chosen by their hashes, so the file's order does not matter. */
export const distinctCells = async (
  sql: Pick<Sql, 'rows'>,
  { table, settings }: SourceFile,
  column: SourceColumn,
  limit: number,
): Promise<DistinctCells> => {
  const [row] = await sql.rows(
    `SELECT count(*) AS total, min_by(cell, hash(cell), ${limit}) AS cells
       FROM (SELECT DISTINCT ${textSql(column)} AS cell FROM ${keptRows(table, settings).source}) WHERE cell IS NOT NULL`,
  );
  const written = (row?.['cells'] ?? []) as readonly string[];
  return {
    cells: written.map(normalizeName).filter((cell) => isPresent(cell) && !settings.missing?.includes(cell)),
    share: written.length / Math.max(1, Number(row?.['total'])),
  };
};

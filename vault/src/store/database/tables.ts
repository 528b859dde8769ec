/** Conditions that narrow a scan. `from` is what follows FROM, with any conditions. */
import type { Sql } from '@scs/ingest/staging';

/**
 * Returns a condition on `column` that every value of `values` in `from` meets. A scan passes over
 * the row groups that lie outside of it, which a join alone does not always achieve.
 */
export const withinRangeSql = async (sql: Sql, column: string, values: string, from: string): Promise<string> => {
  const [row] = await sql.rows(`SELECT min(${values})::VARCHAR AS least, max(${values})::VARCHAR AS most FROM ${from}`);
  const { least, most } = row as { least: string | null; most: string | null };
  return least === null ? 'false' : `${column} BETWEEN '${least}' AND '${most}'`;
};
const MAX_LISTED = 2000;
/** Like `withinRangeSql` for integers, where a few stray ones must not widen the range. */
export const amongSql = async (sql: Sql, column: string, values: string, from: string): Promise<string> => {
  const rows = await sql.rows(`SELECT DISTINCT ${values} AS value FROM ${from} LIMIT ${MAX_LISTED + 1}`);
  if (rows.length > MAX_LISTED) return withinRangeSql(sql, column, values, from);
  return rows.length === 0 ? 'false' : `${column} IN (${rows.map((row) => row['value'] as bigint).join()})`;
};

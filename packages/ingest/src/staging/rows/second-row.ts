/** Finds a person's further rows in a file whose table allows only one. */
import type { Sql } from '../database/sql.ts';

const laterRowsSql = (rows: string): string =>
  `(SELECT number FROM ${rows} SEMI JOIN (SELECT subject FROM ${rows} GROUP BY subject HAVING count(*) > 1) USING (subject)
     QUALIFY row_number() OVER (PARTITION BY subject ORDER BY number) > 1)`;
/** Returns the number of the first of the `rows` whose subject has an earlier one. */
export const secondRowIn = async (sql: Sql, rows: string): Promise<number | undefined> => {
  const [row] = await sql.rows(`FROM ${laterRowsSql(rows)} ORDER BY number LIMIT 1`);
  return row && Number(row['number']);
};

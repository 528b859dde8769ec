/**
 * The view `staged` has the rows of the file being imported, within the import's transaction. A
 * rollback drops it with the other temporary tables.
 */
import type { Sql } from './database/sql.ts';

export const unstage = async (sql: Sql): Promise<void> => {
  for (const name of ['staged', 'checked']) {
    const isView = await sql.hasRows('duckdb_views() WHERE temporary AND view_name = $name', { name });
    await sql.run(`DROP ${isView ? 'VIEW' : 'TABLE'} ${name}`);
  }
  await sql.dropTables('people', 'entries', 'decisions', 'digests');
};

/**
 * Takes an import of records back: its records go, and those that it replaced or deleted return.
 * The journal has an entry for it, so a Vault that is restored takes it back again (rule B8).
 */
import * as z from 'zod';
import type { Sql } from '../database/database.ts';
import { keysTable, removedTable } from '../database/schema.ts';
import { deleteRecords } from '../records.ts';
import { doubtFormerKeys, restoreRecords } from './removed-records.ts';

export const TakeBack = z.object({
  id: z.bigint(),
  domain: z.string(),
  /** The file's digest. It is empty if an earlier release imported the file and noted none. */
  digest: z.string(),
  /** The mapping's digest. A source with this mapping does not load the file again. */
  reading: z.string(),
  /** The number of earlier imports of the same file that stay. A backup may hold only those. */
  earlier: z.bigint().exactOptional(),
  time: z.bigint(),
});
export type TakeBack = z.infer<typeof TakeBack>;

/**
 * Returns the import's ID and those by which release 9 and earlier brought the same file's rows for subjects
 * who had returned after an erasure (`again`). A restored Vault numbers its imports again, so it
 * finds them by the digest.
 */
export const importsBehind = async (
  sql: Sql,
  { id, domain, digest, earlier = 0n }: Omit<TakeBack, 'reading' | 'time'>,
): Promise<readonly bigint[]> => {
  // `same` holds the file's imports that are not undone. The query takes the last full import and
  // all after it. It takes nothing if the database has only the `earlier` full imports.
  const rows = await sql.rows(
    `WITH same AS (FROM import_reports WHERE domain = $domain AND coalesce(digest, '') = $digest AND taken_back IS NULL AND ($digest <> '' OR id = $id::BIGINT))
     SELECT id FROM same WHERE id >= (SELECT max(id) FROM same WHERE again IS NOT TRUE HAVING count(*) > $earlier::BIGINT) ORDER BY id`,
    { id, domain, digest, earlier },
  );
  return rows.map((row) => row['id'] as bigint);
};

export const applyTakeBack = async (
  sql: Sql,
  entry: TakeBack,
): Promise<{ readonly removed: bigint; readonly restored: bigint }> => {
  const { domain } = entry;
  if (entry.reading !== '') await sql.run('INSERT INTO taken_back VALUES ($domain, $digest, $reading)', entry);
  const ids = (await importsBehind(sql, entry)).join();
  if (ids === '') return { removed: 0n, restored: 0n };
  const restored = await restoreRecords(sql, domain, ids);
  const isOfImports = `r."import/id" IN (${ids})`;
  await doubtFormerKeys(sql, domain, isOfImports);
  const removed = await deleteRecords(sql, domain, isOfImports);
  await sql.run(`DELETE FROM ${removedTable(domain)} r WHERE ${isOfImports}`);
  await sql.run(`DELETE FROM ${keysTable(domain)} WHERE import IN (${ids})`);
  await sql.run(`UPDATE import_reports SET taken_back = $time::BIGINT WHERE id IN (${ids})`, entry);
  await sql.run(
    `DELETE FROM imports WHERE domain = $domain AND digest = $digest
         AND NOT EXISTS (FROM import_reports WHERE domain = $domain AND digest = $digest AND taken_back IS NULL)`,
    entry,
  );
  // A source that still has the file must not pass it over as unchanged.
  await sql.run('DELETE FROM source_objects');
  return { removed, restored };
};
/** Lets sources load a file again that was imported after it had been taken back. */
export const forgetTakeBack = (sql: Sql, domain: string, digest: string): Promise<void> =>
  sql.run('DELETE FROM taken_back WHERE domain = $domain AND digest = $digest', { domain, digest });

/**
 * The records that an import replaced or deleted are kept aside for a while, so that the import can
 * be taken back. No task reads them, and an erasure deletes them at once (rule C4).
 */
import { quoteIdentifier } from '@scs/protocol/core';
import { type Sql } from '../database/database.ts';
import { keysTable, recordsTable, removedTable, storedDomains } from '../database/schema.ts';
import { deleteRecords, insertRecords } from '../records.ts';
import { DOUBTFUL_KEY, FORMER_KEY } from './record-keys.ts';

export const KEPT_DAYS = 30;
const KEPT_MS = KEPT_DAYS * 86_400_000;
/** Other writes wait for a prune, which comes again within seconds. */
const MAX_ROWS_PER_PRUNE = 262_144;

export const columnsToKeep = async (sql: Sql, domain: string): Promise<readonly string[]> =>
  (
    await sql.rows(`SELECT column_name FROM (DESCRIBE ${removedTable(domain)}) WHERE column_name <> 'import/remover'`)
  ).map((row) => quoteIdentifier(String(row['column_name'])));

/**
 * Earlier releases stored record keys by subject only (`FORMER_KEY`). When a subject loses such a
 * record `r`, nobody knows which key was its own, so all their former keys are marked as doubtful.
 */
export const doubtFormerKeys = async (sql: Sql, domain: string, condition: string): Promise<void> => {
  if (await sql.hasRows(`${keysTable(domain)} WHERE import = ${FORMER_KEY}`))
    await sql.run(
      `UPDATE ${keysTable(domain)} SET import = ${DOUBTFUL_KEY} WHERE import = ${FORMER_KEY}
         AND subject IN (SELECT subject FROM ${recordsTable(domain)} r WHERE ${condition} AND r."import/key" IS NULL)`,
    );
};

interface Chosen {
  /** A table whose column `place` has the records' row IDs. */
  readonly places: string;
  /** A condition that these records `r` meet, by which a scan passes over most others. */
  readonly near: string;
}
/** Sets the records aside for an import, and counts them. */
export const removeRecords = async (
  sql: Sql,
  domain: string,
  { places, near }: Chosen,
  importId: bigint,
): Promise<bigint> => {
  if (!(await sql.hasRows(places))) return 0n;
  const condition = `${near} AND r.rowid IN (SELECT place FROM ${places})`;
  const columns = (await columnsToKeep(sql, domain)).join(', ');
  await sql.run(
    `INSERT INTO ${removedTable(domain)} (${columns}, "import/remover") SELECT ${columns}, ${importId} FROM ${recordsTable(domain)} r WHERE ${condition}`,
  );
  await doubtFormerKeys(sql, domain, condition);
  return deleteRecords(sql, domain, condition);
};

/** Puts back the records that the imports removed, and counts them. `ids` is an SQL list. */
export const restoreRecords = async (sql: Sql, domain: string, ids: string): Promise<bigint> => {
  const columns = await columnsToKeep(sql, domain);
  const removed = `FROM ${removedTable(domain)} WHERE "import/remover" IN (${ids})`;
  const count = await insertRecords(sql, domain, columns, `SELECT ${columns.join(', ')} ${removed}`);
  await sql.run(`DELETE ${removed}`);
  return count;
};

/** Whether the records that were removed at `time` are still kept. Times are Unix milliseconds. */
export const areStillKept = (time: bigint, now: number): boolean => time >= now - KEPT_MS;
export const pruneRemovedRecords = async (sql: Sql, now: number): Promise<void> => {
  for (const domain of (await storedDomains(sql)).keys())
    await sql.run(
      `DELETE FROM ${removedTable(domain)} WHERE rowid IN (SELECT rowid FROM ${removedTable(domain)}
         WHERE "import/remover" IN (SELECT id FROM import_reports WHERE time < $before::BIGINT) LIMIT ${MAX_ROWS_PER_PRUNE})`,
      { before: BigInt(now - KEPT_MS) },
    );
};

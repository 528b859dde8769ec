/**
 * A Vault numbers the rows of a table without people by their place in the database, which needs no
 * sort. A checkpoint or a restore can move rows. So a snapshot notes a checksum of the numbers that
 * it has used, and nothing is added to it under other numbers.
 */
import type { LinkStep } from '@scs/protocol/sql';
import { fieldsSql, ROW, type NumberedRows } from '@scs/ingest/staging';
import type { Sql } from '../database/database.ts';
import { recordsTable } from '../database/schema.ts';
import { allRecordVersions } from '../records.ts';
import type { Numbering } from '../snapshots/segment-rows.ts';

export const numberedRecords: NumberedRows = (table) =>
  `(SELECT *, 1 + rowid - (SELECT min(rowid) FROM ${recordsTable(table)}) AS ${ROW} FROM ${recordsTable(table)})`;

export const numberingsOf = async (sql: Sql, steps: readonly LinkStep[]): Promise<Numbering[]> => {
  const versions = await allRecordVersions(sql);
  const numberings: Numbering[] = [];
  for (const step of steps) {
    const fields = fieldsSql([...step.key, ...(step.nth?.order ?? [])]);
    const [checksum = ''] = await sql.texts(
      `SELECT coalesce(sum(hash(hash(${ROW}, ${fields.join()}))), 0)::VARCHAR FROM ${numberedRecords(step.table)}`,
    );
    numberings.push({ step, version: versions.get(step.table) ?? 0n, checksum });
  }
  return numberings;
};

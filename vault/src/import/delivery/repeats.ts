/** Finds the rows without a key that repeat stored records, by their values. */
import { importNote } from '@scs/ingest';
import { attributesOf } from '@scs/ingest/staging';
import { quoteIdentifier } from '@scs/protocol/core';
import { recordsTable } from '../../store/database/schema.ts';
import { withinRangeSql } from '../../store/database/tables.ts';
import { equalSql, incomingSql, isKeyed, type Changes, type RecordStep } from './incoming.ts';

/** Builds a condition that holds for all records that a row of `table` could repeat. */
const candidatesSql = async ({ sql, staged }: RecordStep, table: string): Promise<string> => {
  const conditions = [`subject IN (SELECT subject FROM ${table})`];
  if (isKeyed(staged)) conditions.push('"import/key" IS NULL');
  // A night's rows are of the last few days, so the scan passes over all older records.
  for (const { name, kind } of staged.fields) {
    if (kind !== 'date') continue;
    const day = quoteIdentifier(name);
    const hasUndatedRows = await sql.hasRows(`${table} WHERE ${day} IS NULL`);
    if (!hasUndatedRows) conditions.push(await withinRangeSql(sql, day, day, table));
  }
  return conditions.join(' AND ');
};

/**
 * Selects the numbers of the rows in `table` that are already stored. Identical records are
 * counted, because one of two identical coffees may be new.
 */
const alreadyStoredSql = async (step: RecordStep, table: string): Promise<string> => {
  const compared = ['subject', ...attributesOf(step.staged)];
  const columns = compared.join(', ');
  const isCandidate = await candidatesSql(step, table);
  const numberedRows = `SELECT *, row_number() OVER (PARTITION BY ${columns} ORDER BY number) AS nth FROM ${table}`;
  const recordCounts = `SELECT ${columns}, count(*) AS held FROM ${recordsTable(step.domain)} WHERE ${isCandidate} GROUP BY ALL`;
  return `(SELECT number FROM (${numberedRows}) i
    JOIN (${recordCounts}) r
      ON ${equalSql('i', 'r', compared)} WHERE nth <= held)`;
};

/** Drops the rows of a cumulative file that are already stored. */
export const dropStoredRows = async (step: RecordStep): Promise<Changes> => ({
  duplicates: await step.sql.deleteRows(`incoming WHERE number IN ${await alreadyStoredSql(step, 'incoming')}`),
});

/** So many rows at each end of a file are compared with the records. */
const PROBED = 100n;
const REPEATS_NOTE = importNote(
  'records-repeated',
)`the file repeats records that were held, and they now count twice; if exports overlap, take this import back and set mapping.key, mapping.replaces or mapping.cumulative`;
/** Warns if a third of the first and last rows are already stored. An export grows at one end. */
export const noteRepeats = async (step: RecordStep): Promise<Changes> => {
  const { sql, staged, domain, subjectKey } = step;
  if (!(await sql.hasRows(recordsTable(domain)))) return {};
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE probed AS FROM (${incomingSql(step, 'true')}) WHERE number <= ${PROBED} OR number > ${staged.rows - PROBED}`,
    { domain, subjectKey },
  );
  const held = await sql.countRows(await alreadyStoredSql(step, 'probed'));
  await sql.dropTables('probed');
  const probedRows = staged.rows < 2n * PROBED ? staged.rows : 2n * PROBED;
  const isThirdStored = held > 0n && held * 3n >= probedRows;
  return isThirdStored ? { notes: [REPEATS_NOTE] } : {};
};

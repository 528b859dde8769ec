/** Finds the rows without a key that repeat stored records, by their values. */
import { importNote } from '@scs/ingest';
import { attributesOf } from '@scs/ingest/staging';
import { quoteIdentifier } from '@scs/protocol/core';
import { recordsTable } from '../../store/database/schema.ts';
import { withinRangeSql } from '../../store/database/tables.ts';
import { equalSql, incomingSql, isKeyed, type Changes, type RecordStep } from './incoming.ts';

/**
 * Selects the numbers of the rows in `table` that are already stored. Identical records are
 * counted, because one of two identical coffees may be new.
 */
const alreadyStoredSql = async ({ sql, staged, domain }: RecordStep, table: string): Promise<string> => {
  const same = ['subject', ...attributesOf(staged)];
  const conditions = [
    `subject IN (SELECT subject FROM ${table})`,
    ...(isKeyed(staged) ? ['"import/key" IS NULL'] : []),
  ];
  // A night's rows are of the last few days, so the scan passes over all older records.
  for (const day of staged.fields.filter(({ kind }) => kind === 'date').map(({ name }) => quoteIdentifier(name)))
    if (!(await sql.hasRows(`${table} WHERE ${day} IS NULL`)))
      conditions.push(await withinRangeSql(sql, day, day, table));
  return `(SELECT number FROM (SELECT *, row_number() OVER (PARTITION BY ${same.join(', ')} ORDER BY number) AS nth FROM ${table}) i
    JOIN (SELECT ${same.join(', ')}, count(*) AS held FROM ${recordsTable(domain)} WHERE ${conditions.join(' AND ')} GROUP BY ALL) r
      ON ${equalSql('i', 'r', same)} WHERE nth <= held)`;
};

/** Drops the rows of a cumulative file that are already stored. */
export const dropStoredRows = async (step: RecordStep): Promise<Changes> => ({
  duplicates: await step.sql.deleteRows(`incoming WHERE number IN ${await alreadyStoredSql(step, 'incoming')}`),
});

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
  return held > 0n && (held * 3n >= staged.rows || held * 3n >= 2n * PROBED) ? { notes: [REPEATS_NOTE] } : {};
};

/**
 * Enforces a table's `rows: one-per-subject`: a subject's new row replaces the stored one. The
 * table `incoming` has the file's rows.
 */
import { importNote, RowError, secondRowFault } from '@scs/ingest';
import { columnOf, secondRowIn } from '@scs/ingest/staging';
import { recordsTable } from '../../store/database/schema.ts';
import { removeRecords } from '../../store/imports/removed-records.ts';
import type { Changes, RecordStep } from './incoming.ts';

/** Throws ImportError KeyNotUnique if the file has two rows of one subject. */
export const assertOneRowEach = async ({ sql, staged }: RecordStep): Promise<void> => {
  const second = await secondRowIn(sql, '(FROM incoming WHERE NOT deleted)');
  if (second !== undefined) throw new RowError('KeyNotUnique', secondRowFault(columnOf(staged, 'subject'), second));
};

/** Removes the records of the subjects who are left in `incoming`. */
export const replaceHeldRows = async ({ sql, domain, id }: RecordStep): Promise<Changes> => {
  const records = recordsTable(domain);
  if (!(await sql.hasRows(records))) return {};
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE held AS SELECT rowid AS place FROM ${records} WHERE subject IN (SELECT subject FROM incoming)`,
  );
  const replaced = await removeRecords(sql, domain, { places: 'held', near: 'true' }, id);
  await sql.dropTables('held');
  const several = await sql.countRows(`(SELECT 1 FROM ${records} GROUP BY subject HAVING count(*) > 1)`);
  const note = importNote(
    'several-rows',
  )`${several} subjects still have several rows from before the table had one for each; import all rows with --replace all`;
  return { replaced, notes: several > 0n ? [note] : [] };
};

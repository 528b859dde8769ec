/**
 * Enforces a table's `rows: one-per-subject`: a subject's new row replaces the stored one. The
 * table `incoming` has the file's rows. With `again`, an old file is read once more, for erased
 * subjects who have consented since.
 */
import { importNote, RowError, secondRowFault } from '@scs/ingest';
import { columnOf, laterRowsSql, secondRowIn } from '@scs/ingest/staging';
import { recordsTable } from '../../store/database/schema.ts';
import { removeRecords } from '../../store/imports/removed-records.ts';
import type { Changes, RecordStep } from './incoming.ts';

/**
 * Throws ImportError KeyNotUnique if the file has two rows of one subject. A file that is read
 * `again` may be older than the table's rule, so its extra rows are dropped instead.
 */
export const assertOneRowEach = async ({ sql, staged, again }: RecordStep): Promise<void> => {
  const rows = '(FROM incoming WHERE NOT deleted)';
  if (again) return sql.run(`DELETE FROM incoming WHERE number IN ${laterRowsSql(rows)}`);
  const second = await secondRowIn(sql, rows);
  if (second !== undefined) throw new RowError('KeyNotUnique', secondRowFault(columnOf(staged, 'subject'), second));
};

/**
 * Drops the rows of subjects who have a record from a newer file, and counts them. Files are
 * ordered by their ordinary imports, so that reading a file `again` does not make it newer.
 */
const dropOutdated = ({ sql, domain, seen }: RecordStep): Promise<bigint> => {
  const firstReads = 'import_reports WHERE again IS NOT TRUE';
  const newer = `SELECT digest FROM ${firstReads} AND id > (SELECT max(id) FROM ${firstReads} AND digest = '${seen.digest}')`;
  const later = `${recordsTable(domain)} WHERE "import/id" IN (SELECT id FROM import_reports WHERE digest IN (${newer}))`;
  return sql.deleteRows(`incoming WHERE subject IN (SELECT subject FROM ${later})`);
};

/** Removes the records of the subjects who are left in `incoming`. */
export const replaceHeldRows = async (step: RecordStep): Promise<Changes> => {
  const { sql, domain, id, again } = step;
  const records = recordsTable(domain);
  if (!(await sql.hasRows(records))) return {};
  const duplicates = again ? await dropOutdated(step) : 0n;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE held AS SELECT rowid AS place FROM ${records} WHERE subject IN (SELECT subject FROM incoming)`,
  );
  const replaced = await removeRecords(sql, domain, { places: 'held', near: 'true' }, id);
  await sql.dropTables('held');
  const several = await sql.countRows(`(SELECT 1 FROM ${records} GROUP BY subject HAVING count(*) > 1)`);
  const note = importNote(
    'several-rows',
  )`${several} subjects still have several rows from before the table had one for each; import all rows with --replace all`;
  return { duplicates, replaced, notes: several > 0n ? [note] : [] };
};

/**
 * Connects the staged rows with the table `people`. An import stores only the rows of those who are
 * still in that table, so a person is left out by deleting them there.
 */
import { describeSubjects, importNote, isMoreThanFew, ownerOnly, type ImportNote } from '@scs/ingest';
import { columnOf, namesPeople, stagedRowsSql, type StagedFile, type UnmatchedCount } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import { identify } from '../../store/subjects/people.ts';

/** The subject of the rows of a table without people. No snapshot has a negative one. */
const NOBODY = -1;

/** Counts the rows in `from`, which has their `number`, as left out. */
export const countLeftOut = async (
  sql: Sql,
  from: string,
  column: string,
  reason: UnmatchedCount['reason'],
): Promise<readonly UnmatchedCount[]> => {
  const [row] = await sql.rows(`SELECT count(*) AS rows, min(number) AS first FROM ${from}`);
  return row!['rows'] === 0n ? [] : [{ column, reason, rows: String(row!['rows']), firstRow: String(row!['first']) }];
};
/** Leaves out the people for whom the condition holds, and counts their rows. */
export const leaveOut = async (
  sql: Sql,
  staged: StagedFile,
  condition: string,
  reason: UnmatchedCount['reason'],
): Promise<readonly UnmatchedCount[]> => {
  if (!(await sql.hasRows(`people WHERE ${condition}`))) return [];
  const theirs = `${stagedRowsSql(staged)} SEMI JOIN (FROM people WHERE ${condition}) USING (written)`;
  const counts = await countLeftOut(sql, theirs, columnOf(staged, 'subject'), reason);
  await sql.run(`DELETE FROM people WHERE ${condition}`);
  return counts;
};

/** More than a few such numbers point to a wrong calling code. */
const impossibleNote = ({ column, rows, firstRow }: UnmatchedCount, total: bigint): ImportNote =>
  importNote(isMoreThanFew(Number(rows), Number(total)) ? 'impossible-phones' : 'impossible-phone', {
    column,
  })`column ${column}: ${Number(rows)} rows${ownerOnly(`, first row ${firstRow},`)} have a phone number that can't exist, and are left out; check it and spec.subjects.countryCode`;
/**
 * Creates `people`. A row whose name is not of the Vault's kind does not map. An impossible phone
 * number is a typing error, and its row is counted and left out.
 */
export const identifyStaged = async (sql: Sql, staged: StagedFile, subjectKey: string): Promise<StagedFile> => {
  if (!namesPeople(staged.fields)) {
    await sql.run(
      `CREATE OR REPLACE TEMP TABLE people AS SELECT written, written AS name, ${NOBODY}::BIGINT AS id, NULL::BIGINT AS waits_as, written AS spelling
         FROM ${stagedRowsSql(staged)} GROUP BY written`,
    );
    return { ...staged, subjects: Number(await sql.countRows('people')) };
  }
  const naming = await identify(sql, stagedRowsSql(staged), subjectKey, staged.subjects);
  // An `unfit` name is not of the Vault's kind. If it has a `former` form, it looks like a phone number but can't
  // exist.
  const isTypingError = !(await sql.hasRows('people WHERE unfit AND former IS NULL'));
  const [unfit] = await leaveOut(sql, staged, 'unfit', 'TypeInvalid');
  if (!unfit) return staged;
  const rows = staged.rows - BigInt(unfit.rows);
  const loss = { ...unfit, expected: describeSubjects(naming) };
  if (isTypingError && rows > 0n)
    return { ...staged, rows, impossible: unfit, notes: [...staged.notes, impossibleNote(unfit, staged.rows)] };
  const losses = [...staged.losses, loss];
  return { ...staged, rows, losses: losses.toSorted((a, b) => Number(a.firstRow) - Number(b.firstRow)) };
};

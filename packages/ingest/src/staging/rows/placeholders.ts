/** Finds the names that stand for a crowd, such as "guest" or "0". */
import { RECORD_CAP } from '@scs/protocol/plan';
import { crowdNotes, MIN_PLACEHOLDER_ROWS, type CountedName } from '../../guess/placeholders.ts';
import type { ImportNote } from '../../import-note.ts';
import type { Sql } from '../database/sql.ts';
import type { StagedFile } from '../stage.ts';
import { columnOf, namesPeople } from './staged-rows.ts';

export const COMPARED_NAMES = 10;

/** Whether the file is large enough for one name to have too many rows. */
export const mayHaveCrowd = ({ fields, rows }: StagedFile): boolean =>
  namesPeople(fields) && rows >= MIN_PLACEHOLDER_ROWS;

/** Judges the file alone. A Vault counts in its records instead, which have the earlier files too. */
export const stagedCrowdNotes = async (sql: Sql, staged: StagedFile): Promise<ImportNote[]> => {
  if (!mayHaveCrowd(staged)) return [];
  const rows = await sql.rows(
    `SELECT subject, count(*) AS rows FROM staged GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${COMPARED_NAMES}`,
  );
  const heaviest = rows.map((row): CountedName => ({ name: String(row['subject']), rows: Number(row['rows']) }));
  const capped = heaviest.filter((one) => one.rows > RECORD_CAP);
  return crowdNotes(columnOf(staged, 'subject'), heaviest, Number(staged.rows), capped);
};

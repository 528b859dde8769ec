/** Counts the cells of text that were tidied, or that mark a missing value. */
import { cellNote, type CellNote } from '@scs/ingest';
import type { Sql } from '../../store/database/database.ts';
import { normalizeNameSql } from '../../store/subjects/spellings.ts';
import type { ExpectedField } from '../columns.ts';
import type { FileTable } from '../table.ts';
import type { Pass } from './checked.ts';
import { among, isFloated } from './inputs.ts';

const TESTS: readonly (readonly [CellNote, (field: ExpectedField) => string])[] = [
  ['respelled', () => 'tidy <> raw'],
  ['marked', ({ markers }) => among('tidy', markers.filter(Boolean))],
  ['doubtful', ({ doubtful }) => among('tidy', doubtful)],
  ['floated', ({ kind }) => (kind === 'name' ? isFloated('raw') : 'false')],
];

export const cellNotes = async (
  sql: Sql,
  { source }: FileTable,
  { inputs, isKept }: Pass,
): Promise<readonly string[]> => {
  const texts = inputs.filter(({ type }) => type === 'VARCHAR');
  if (texts.length === 0) return [];
  // Each cell becomes a row, so that the statement hardly grows with the number of columns.
  const counts = TESTS.map(([note, testOf]) => {
    const places = Map.groupBy(texts.keys(), (place) => testOf(texts[place]!.field));
    const cases = Array.from(
      places,
      ([test, own]) => `WHEN ${test} AND list_contains([${own.join(', ')}], place) THEN 1`,
    );
    return `count(CASE ${cases.join(' ')} END) AS ${note}`;
  });
  const rows = await sql.rows(
    `SELECT ${counts.join(', ')} FROM (SELECT *, ${normalizeNameSql('raw')} AS tidy FROM (
       SELECT unnest([${texts.map(({ raw }) => raw).join(', ')}]) AS raw, unnest(range(${texts.length})) AS place FROM ${source} WHERE ${isKept}))
     GROUP BY place ORDER BY place`,
  );
  const notes = rows.flatMap((row, place) =>
    TESTS.flatMap(([note]) => (row[note] ? cellNote(texts[place]!.field, note, Number(row[note])) : [])),
  );
  return [...new Set(notes)];
};

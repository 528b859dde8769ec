/** Finds the rows that a column such as `is_deleted` marks, where the mapping says nothing of them. */
import { isDeletionName } from '../../column-names.ts';
import { problemOf } from '../../fields.ts';
import { importNote, type ImportNote } from '../../import-note.ts';
import { deletionNote } from '../../notes.ts';
import { DOUBTFUL_MARKERS, FALSE_WORDS, MARKERS } from '../../spelling.ts';
import { among, asText } from '../columns.ts';
import type { Sql } from '../database/sql.ts';
import type { FileTable } from '../table.ts';

const UNSET = ['', ...FALSE_WORDS, ...[...MARKERS, ...DOUBTFUL_MARKERS].map((marker) => marker.toLowerCase())];
/** A column such as `lines_deleted` counts things, and marks no row. A mark is 1, a word, a day or a Unix time. */
const COUNT = '[2-9]|[1-9][0-9]{1,6}';

const awaitedNote = (column: string): ImportNote => {
  const note = importNote('deletions-awaited', { column });
  return note`column ${column} marks no row yet; a file in which it does is refused, unless mapping.where or mapping.deleted names it`;
};

/** `isKept` is the condition of `mapping.where`. The file is read only if it has such a heading. */
export const deletedRowNotes = async (
  sql: Pick<Sql, 'rows'>,
  { columns, source }: Pick<FileTable, 'columns' | 'source'>,
  isKept: string,
): Promise<ImportNote[]> => {
  const notes: ImportNote[] = [];
  for (const { name, sql: cell, type } of columns.filter((one) => isDeletionName(one.name) && !problemOf(one))) {
    const [found] = await sql.rows(
      `SELECT bool_or(regexp_full_match(value, '${COUNT}')) AS counts FROM (
         SELECT DISTINCT lower(trim(${asText(cell, type)})) AS value FROM ${source} WHERE ${isKept})
       WHERE NOT ${among('value', UNSET)}`,
    );
    // Without any marked row, `counts` is NULL.
    if (found!['counts'] === null) notes.push(awaitedNote(name));
    else if (found!['counts'] === false)
      notes.push(importNote('deletions-unmapped', { column: name })`column ${name} ${deletionNote(name)}`);
  }
  return notes;
};

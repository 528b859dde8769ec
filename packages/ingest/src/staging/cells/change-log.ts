/** Recognises a file of changes (change data capture), whose rows are not the table's rows. */
import { importNote, type ImportNote } from '../../import-note.ts';
import { problemOf } from '../../fields.ts';
import { toYamlFlow } from '../../guess/settings.ts';
import { wordsOf } from '../../column-names.ts';
import type { Row, Sql } from '../database/sql.ts';
import type { FileTable } from '../table.ts';

/** Matches a heading without its punctuation, such as Op, _change_type or METADATA$ACTION. */
const OPERATION =
  /^(cdc|dms|dml|sys|header|row|payload)?(change)?(op|oper|operation|change|dml|iud)(type|code|flag)?$|^(metadata|cdc|dml)action$/;
/** Debezium writes c for a new row, and r for a row of the first snapshot. */
const INSERTS = /^(i|c|r|insert(ed)?|created?|load|read|refresh)$/;
const UPDATES = /^(u|updated?|upsert|update_(pre|post)image)$/;
const DELETES = /^(d|deleted?)$/;
/** SQL Server's column `__$operation` has numbers. */
const NUMBERED = new Map(Object.entries({ 1: 'd', 2: 'i', 3: 'u', 4: 'u' }));
const MAX_OPERATIONS = 12;

export const isOperationName = (heading: string): boolean => OPERATION.test(wordsOf(heading).join(''));

export interface ChangeRules {
  readonly hasKey: boolean;
  /** The headings that `mapping.deleted` and `mapping.where` name. */
  readonly handled: readonly string[];
}

/** Returns a cell's operation as a word in lower case. */
const operationOf = (column: string, cell: string): string => {
  const numbered = column.includes('$') ? NUMBERED.get(cell) : undefined;
  return numbered ?? cell.toLowerCase();
};

const totalRows = (counts: readonly Row[]): number => counts.reduce((sum, { rows }) => sum + Number(rows), 0);

/** `counts` has each `value` of the column with its number of `rows`. */
const changeLogNote = (column: string, counts: readonly Row[], hasKey: boolean): ImportNote | undefined => {
  const matching = (words: RegExp): Row[] =>
    counts.filter(({ value }) => words.test(operationOf(column, String(value))));
  const inserts = matching(INSERTS);
  const updates = matching(UPDATES);
  const deletes = matching(DELETES);
  const hasOnlyOperations = inserts.length + updates.length + deletes.length === counts.length;
  const hasUnhandledChanges = deletes.length > 0 || (updates.length > 0 && !hasKey);
  if (!hasOnlyOperations || !hasUnhandledChanges) return undefined;

  const values = deletes.length > 0 ? deletes.map(({ value }) => String(value)) : ['D'];
  const setting = toYamlFlow({ key: 'COLUMN', changed: 'replace', deleted: { column, values } });
  const note = importNote('change-log', { column });
  return note`column ${column} seems to mark changes, and its ${totalRows(updates)} updates and ${totalRows(deletes)} deletions count as plain rows; to apply them, give this file the mapping ${setting}, where COLUMN identifies a row`;
};

/**
 * Warns of updates and deletions that would count as plain rows. It reads the file only if a
 * heading suggests changes.
 */
export const changeLogNotes = async (
  sql: Pick<Sql, 'rows'>,
  { columns, source }: Pick<FileTable, 'columns' | 'source'>,
  { hasKey, handled }: ChangeRules,
): Promise<ImportNote[]> => {
  if (handled.some(isOperationName)) return [];
  const notes: ImportNote[] = [];
  for (const { name, sql: cell } of columns.filter((column) => isOperationName(column.name) && !problemOf(column))) {
    const counts = await sql.rows(
      `SELECT min(value) AS value, count(*) AS rows FROM (SELECT trim(${cell}::VARCHAR) AS value FROM ${source})
         WHERE value <> '' GROUP BY lower(value) ORDER BY 1 LIMIT ${MAX_OPERATIONS}`,
    );
    const note = changeLogNote(name, counts, hasKey);
    if (note) notes.push(note);
  }
  return notes;
};

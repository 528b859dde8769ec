/** Recognises a file of changes (change data capture), whose rows are not the table's rows. */
import { importNote, type ImportNote } from '../../import-note.ts';
import { problemOf } from '../../fields.ts';
import { toYamlFlow } from '../../guess/settings.ts';
import { wordsOf } from '../../column-names.ts';
import type { Sql } from '../database/sql.ts';
import type { FileTable } from '../table.ts';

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
    const operations = await sql.rows(
      `SELECT min(value) AS value, count(*) AS rows FROM (SELECT trim(${cell}::VARCHAR) AS value FROM ${source})
         WHERE value <> '' GROUP BY lower(value) ORDER BY 1 LIMIT ${MAX_OPERATIONS}`,
    );
    const meaningOf = (value: string): string => (name.includes('$') && NUMBERED.get(value)) || value.toLowerCase();
    const among = (words: RegExp) => operations.filter(({ value }) => words.test(meaningOf(String(value))));
    const rowsOf = (words: RegExp): number => among(words).reduce((sum, { rows }) => sum + Number(rows), 0);
    const isLog = [INSERTS, UPDATES, DELETES].flatMap(among).length === operations.length;
    if (!isLog || rowsOf(DELETES) + (hasKey ? 0 : rowsOf(UPDATES)) === 0) continue;
    const values = among(DELETES).map(({ value }) => String(value));
    const deleted = { column: name, values: values.length > 0 ? values : ['D'] };
    notes.push(
      importNote('change-log', {
        column: name,
      })`column ${name} seems to mark changes, and its ${rowsOf(UPDATES)} updates and ${rowsOf(DELETES)} deletions count as plain rows; to apply them, give this file the mapping ${toYamlFlow({ key: 'COLUMN', changed: 'replace', deleted })}, where COLUMN identifies a row`,
    );
  }
  return notes;
};

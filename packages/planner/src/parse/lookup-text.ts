/**
 * Writes the submitter's tables into each statement that names them, as WITH name AS (VALUES ...). That text is planned
 * and signed, so `result` and `verify` need no file (docs/design/plans.md, "Windows, functions and lookups").
 */
import type { RangeVar, ScanToken, SelectStmt } from 'libpg-query';
import type { Catalogue } from '@scs/protocol/catalogue';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { MAX_SQL_TEXT_LENGTH, tablesOf } from '@scs/protocol/sql';
import { findTable } from '../find-table.ts';
import type { Postgres } from '../postgres/postgres.ts';
import { as, findAll } from '../postgres/syntax-tree.ts';
import { Refusal, type LookupRows, type SqlSource } from '../refusal.ts';
import { edited, type Edit, type EditedText } from './edits.ts';
import { columnsToSign, type ColumnsOf } from './lookup-columns.ts';
import { isComment, parseTrees } from './parse.ts';

const MAX_CELL_LENGTH = 128;
const CONTROL_CHARACTER = /\p{Cc}/u;

const literalOf = (cell: string | null, type: LookupRows['columns'][number]['type']): string => {
  if (cell === null) return 'NULL';
  return type === 'text' || type === 'date' ? quoteLiteral(cell) : cell;
};

/** The same headings and the same number of rows, with a zero in each cell. */
const blanked = ({ columns, rows }: LookupRows): LookupRows => {
  const zeros = columns.map(() => '0');
  return { columns: columns.map((column) => ({ ...column, type: 'number' as const })), rows: rows.map(() => zeros) };
};

/** The query of WITH that holds the lookup's `used` columns. */
const definitionOf = (name: string, lookup: LookupRows, used: readonly number[], at: object): string => {
  // Without a named column only the number of rows counts, and a refusal can list the headings.
  if (used.length === 0) return definitionOf(name, blanked(lookup), [...lookup.columns.keys()], at);
  const cellText = (cell: string | null, index: number, row: number): string => {
    const { name: column, type } = lookup.columns[index]!;
    if (cell !== null && (cell.length > MAX_CELL_LENGTH || CONTROL_CHARACTER.test(cell))) {
      const message = `In row ${row + 1} of ${name}, ${column} is not one line of at most ${MAX_CELL_LENGTH} characters. Shorten it.`;
      throw new Refusal('SqlTooLarge', message, at);
    }
    const value = literalOf(cell, type);
    // The first row gives the column its type.
    return type === 'date' && row === 0 ? `${value}::date` : value;
  };
  const rows = lookup.rows.map((cells, row) => {
    const texts = used.map((i) => cellText(cells[i] ?? null, i, row));
    return `(${texts.join(',')})`;
  });
  const names = used.map((i) => quoteIdentifier(lookup.columns[i]!.name));
  return `${quoteIdentifier(name)}(${names.join(', ')}) AS (VALUES ${rows.join(',')})`;
};

const columnNames = (written: string, lookups: ReadonlyMap<string, LookupRows>, catalogue: Catalogue): string[] => {
  const lookup = lookups.get(written);
  if (lookup) return lookup.columns.map(({ name }) => name);
  const table = findTable(written, tablesOf(catalogue));
  return typeof table === 'string' ? [] : [table.subject ?? 'subject', ...table.columns.map(({ name }) => name)];
};

/** Finds where the statement reads the lookup. Throws Refusal if WITH defines the same name. */
const mentionOf = (name: string, select: SelectStmt): RangeVar | undefined => {
  const mention = findAll('RangeVar', select).find(({ schemaname, relname }) => !schemaname && relname === name);
  if (!mention) return undefined;
  const namesake = findAll('CommonTableExpr', select).find(({ ctename }) => ctename === name);
  if (namesake) throw new Refusal('SqlInvalid', `A lookup is named ${name} too. Rename one of them.`, namesake);
  return mention;
};

const checkTextLength = (length: number, name: string, at: object): void => {
  if (length <= MAX_SQL_TEXT_LENGTH) return;
  const message = `With the rows of ${name}, the text has ${length} characters, and a Task takes ${MAX_SQL_TEXT_LENGTH}. Keep the rows that you need, shorten their texts, or look up a shorter key, such as left(code, 3).`;
  throw new Refusal('SqlTooLarge', message, at);
};

/** Puts the definitions first in the statement's WITH, or into a new WITH at its `start`. */
const insertion = (
  definitions: readonly string[],
  { withClause }: SelectStmt,
  start: number,
  tokens: readonly ScanToken[],
): Edit => {
  const from = as('CommonTableExpr', withClause?.ctes?.[0])?.location ?? start;
  const at = tokens.find((token) => token.start >= from && !isComment(token))?.start ?? from;
  const list = definitions.join(', ');
  return { start: at, end: at, text: withClause ? `${list},\n` : `WITH ${list}\n` };
};

/** Undefined if the text names none of the lookups. Throws Refusal. */
export const withLookups = (
  given: string,
  lookups: SqlSource['lookups'],
  catalogue: Catalogue,
  postgres: Postgres,
): EditedText | undefined => {
  if (!lookups?.size) return undefined;
  const { trees, tokens } = parseTrees(given, postgres);
  const columnsOf: ColumnsOf = (written) => columnNames(written, lookups, catalogue);
  const edits: Edit[] = [];
  let length = given.length;
  for (const { stmt, stmt_location: start = 0 } of trees) {
    const select = as('SelectStmt', stmt);
    if (!select) continue;
    const definitions: string[] = [];
    for (const [name, lookup] of lookups) {
      const mention = mentionOf(name, select);
      if (!mention) continue;
      const used = columnsToSign(name, lookup, select, columnsOf, mention);
      const definition = definitionOf(name, lookup, used, mention);
      length += definition.length + 'WITH \n'.length;
      checkTextLength(length, name, mention);
      definitions.push(definition);
    }
    if (definitions.length > 0) edits.push(insertion(definitions, select, start, tokens));
  }
  return edited(given, edits);
};

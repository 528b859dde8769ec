/**
 * Writes the submitter's tables into each statement that names them, as WITH name AS (VALUES ...).
 * That text is planned and signed, so `result` and `verify` need no file (ADR 0111).
 */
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

const MAX_TEXT_LENGTH = 128;

/** The query of WITH that holds the lookup's `used` columns. */
const definitionOf = (name: string, lookup: LookupRows, used: readonly number[], at: object): string => {
  const cellText = (cell: string | null, index: number, row: number): string => {
    const { name: column, type } = lookup.columns[index]!;
    if (cell !== null && (cell.length > MAX_TEXT_LENGTH || /\p{Cc}/u.test(cell))) {
      const message = `In row ${row + 1} of ${name}, ${column} is not one line of at most ${MAX_TEXT_LENGTH} characters. Shorten it.`;
      throw new Refusal('SqlTooLarge', message, at);
    }
    const value = cell === null ? 'NULL' : type === 'text' || type === 'date' ? quoteLiteral(cell) : cell;
    // The first row gives the column its type.
    return type === 'date' && row === 0 ? `${value}::date` : value;
  };
  // Without a named column only the number of rows counts, and a refusal can list the headings.
  if (used.length === 0) {
    const blank = lookup.columns.map(() => '0');
    const columns = lookup.columns.map((column) => ({ ...column, type: 'number' as const }));
    return definitionOf(name, { columns, rows: lookup.rows.map(() => blank) }, [...columns.keys()], at);
  }
  const rows = lookup.rows.map((cells, row) => `(${used.map((i) => cellText(cells[i] ?? null, i, row)).join(',')})`);
  const names = used.map((i) => quoteIdentifier(lookup.columns[i]!.name));
  return `${quoteIdentifier(name)}(${names.join(', ')}) AS (VALUES ${rows.join(',')})`;
};

/** Undefined if the text names none of the lookups. Throws Refusal. */
export const withLookups = (
  given: string,
  lookups: SqlSource['lookups'],
  catalogue: Catalogue,
  postgres: Postgres,
): EditedText | undefined => {
  if (!lookups?.size) return undefined;
  const { trees, tokens: allTokens } = parseTrees(given, postgres);
  const tokens = allTokens.filter((token) => !isComment(token));
  const columnsOf: ColumnsOf = (written) => {
    const lookup = lookups.get(written);
    if (lookup) return lookup.columns.map(({ name }) => name);
    const table = findTable(written, tablesOf(catalogue));
    return typeof table === 'string' ? [] : [table.subject ?? 'subject', ...table.columns.map(({ name }) => name)];
  };
  let length = given.length;
  const edits = trees.flatMap(({ stmt, stmt_location: start = 0 }): Edit[] => {
    const select = as('SelectStmt', stmt);
    if (!select) return [];
    const { withClause } = select;
    const definitions = [...lookups].flatMap(([name, lookup]) => {
      const range = findAll('RangeVar', select).find(({ schemaname, relname }) => !schemaname && relname === name);
      if (!range) return [];
      const namesake = findAll('CommonTableExpr', select).find(({ ctename }) => ctename === name);
      if (namesake) throw new Refusal('SqlInvalid', `A lookup is named ${name} too. Rename one of them.`, namesake);
      const definition = definitionOf(name, lookup, columnsToSign(name, lookup, select, columnsOf, range), range);
      length += definition.length + 'WITH \n'.length;
      if (length <= MAX_SQL_TEXT_LENGTH) return [definition];
      const message = `With the rows of ${name}, the text has ${length} characters, and a Task takes ${MAX_SQL_TEXT_LENGTH}. Keep the rows that you need, shorten their texts, or look up a shorter key, such as left(code, 3).`;
      throw new Refusal('SqlTooLarge', message, range);
    });
    if (definitions.length === 0) return [];
    const from = withClause ? (as('CommonTableExpr', withClause.ctes?.[0])?.location ?? start) : start;
    const at = tokens.find((token) => token.start >= from)?.start ?? from;
    return [
      { start: at, end: at, text: withClause ? `${definitions.join(', ')},\n` : `WITH ${definitions.join(', ')}\n` },
    ];
  });
  return edited(given, edits);
};

/** Puts a subquery with a condition, or another table, in the place of a statement's tables. */
import type { RangeVar, ScanToken, SelectStmt } from 'libpg-query';
import { quoteIdentifier } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import { findTable } from './find-table.ts';
import { edited, type Edit } from './parse/edits.ts';
import { isComment, parseTrees } from './parse/parse.ts';
import { takeChoices } from './parse/vault-choice.ts';
import type { Postgres } from './postgres/postgres.ts';
import { as, findAll, tableName, walk } from './postgres/syntax-tree.ts';

/**
 * Finds the items of FROM that mean a query of WITH. A name of WITH hides a table after its own
 * definition, and only within its SELECT.
 */
const namedQueriesIn = (tree: unknown): Set<RangeVar> => {
  const hidden = new Set<RangeVar>();
  for (const node of walk(tree)) {
    const { withClause, ...body } = node as SelectStmt;
    const definitions = withClause?.ctes ?? [];
    for (const [i, definition] of definitions.entries()) {
      const name = as('CommonTableExpr', definition)?.ctename;
      const scope = [body, definitions.slice(withClause?.recursive ? 0 : i + 1)];
      for (const range of findAll('RangeVar', scope)) if (tableName(range) === name) hidden.add(range);
    }
  }
  return hidden;
};

/** The end of a table's name, or of the choice of Vaults that follows it. */
const endOf = (range: RangeVar, allTokens: readonly ScanToken[]): number => {
  const tokens = allTokens.filter((token) => token.start >= (range.location ?? 0) && !isComment(token));
  // Each qualifier takes two tokens: its name and a dot.
  const last = 2 * [range.catalogname, range.schemaname].filter(Boolean).length;
  const token = tokens[last + 1]?.text === '(' ? tokens.find(({ text }) => text === ')') : tokens[last];
  return token?.end ?? 0;
};

/** The bytes of a table's mention in any of its forms: `t`, `t *`, `ONLY t` and `ONLY (t)`. */
const spanOf = (range: RangeVar, tokens: readonly ScanToken[]): Pick<Edit, 'start' | 'end'> => {
  const nameStart = range.location ?? 0;
  const nameEnd = endOf(range, tokens);
  const next = tokens.find((token) => token.start >= nameEnd && !isComment(token));
  const end = next?.text === '*' ? next.end : nameEnd;
  const hasOnly = !range.inh;
  if (!hasOnly) return { start: nameStart, end };
  const before = tokens.filter((token) => token.start < nameStart && !isComment(token));
  if (before.at(-1)!.text === '(') return { start: before.at(-2)!.start, end: next!.end };
  return { start: before.at(-1)!.start, end };
};

/**
 * Wraps each table in a subquery with its condition. A table for which `conditionOn` gives nothing
 * stays as it is. Throws Refusal.
 */
export const withConditions = (
  text: string,
  tables: readonly Table[],
  conditionOn: (table: Table) => string | undefined,
  postgres: Postgres,
): string => {
  const { trees, tokens } = parseTrees(text, postgres);
  const { tree } = takeChoices(trees);
  const named = namedQueriesIn(tree);
  const edits = findAll('RangeVar', tree).flatMap((range): Edit[] => {
    if (named.has(range)) return [];
    const table = findTable(tableName(range), tables);
    const isUnknown = typeof table === 'string';
    if (isUnknown) return [];
    const condition = conditionOn(table);
    if (condition === undefined) return [];
    const start = range.location ?? 0;
    const end = endOf(range, tokens);
    const alias = range.alias ? '' : ` AS "${range.relname}"`;
    return [
      { start, end: start, text: '(SELECT * FROM ' },
      { start: end, end, text: ` WHERE ${condition})${alias}` },
    ];
  });
  return edited(text, edits)?.text ?? text;
};

/**
 * `sqlFor` gives the name or the subquery that replaces a table, together with its ONLY. Columns
 * still find it under its old name. Throws Refusal.
 */
export const withTableNames = (
  text: string,
  sqlFor: (range: RangeVar) => string | undefined,
  postgres: Postgres,
): string => {
  const { trees, tokens } = parseTrees(text, postgres);
  const named = namedQueriesIn(trees);
  const edits = findAll('RangeVar', trees).flatMap((range): Edit[] => {
    const sql = named.has(range) ? undefined : sqlFor(range);
    if (sql === undefined) return [];
    const alias = range.alias ? '' : quoteIdentifier(range.relname!);
    return [{ ...spanOf(range, tokens), text: `${sql} ${alias}` }];
  });
  return edited(text, edits)?.text ?? text;
};

/** Limits the rows that a statement reads, by putting a subquery in the place of each table. */
import type { RangeVar, ScanToken, SelectStmt } from 'libpg-query';
import type { Table } from '@scs/protocol/sql';
import { findTable } from './find-table.ts';
import { edited, type Edit } from './parse/edits.ts';
import { isComment, parseTrees } from './parse/parse.ts';
import { takeChoices } from './parse/vault-choice.ts';
import type { Postgres } from './postgres/postgres.ts';
import { as, findAll, tableName, walk } from './postgres/syntax-tree.ts';

/** A name of WITH hides a table after its own definition, and only within its SELECT. */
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
  const last = 2 * [range.catalogname, range.schemaname].filter(Boolean).length;
  const token = tokens[last + 1]?.text === '(' ? tokens.find(({ text }) => text === ')') : tokens[last];
  return token?.end ?? 0;
};

/** A table for which `conditionOn` gives nothing stays as it is. Throws Refusal. */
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
    const table = named.has(range) ? '' : findTable(tableName(range), tables);
    const condition = typeof table === 'string' ? undefined : conditionOn(table);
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

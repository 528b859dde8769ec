/**
 * Finds the candidates that meet a statement's conditions. PostgreSQL itself tests each comparison
 * on each candidate, so all its functions work. A comparison of several columns is left to chance.
 */
import type { Node } from 'libpg-query';
import type { Table, TableColumn } from '@scs/protocol/sql';
import { PostgresError, type Postgres } from '@scs/client/postgres';
import { as, columnNode, findAll, findOwn, lastName, rewrite, walk } from '@scs/client/syntax-tree';
import { candidatesFor, type Candidate, type Candidates } from './candidates.ts';

export type Condition =
  | { readonly kind: 'all' | 'any'; readonly parts: readonly Condition[] }
  | { readonly kind: 'among'; readonly column: TableColumn; readonly fitting: readonly Candidate[] };

/** The values that a dummy table may have, and the conditions that its rows should meet. */
export interface TableWishes {
  readonly candidates: ReadonlyMap<TableColumn, Candidates>;
  /** One for each clause of the statement that says something of the table. */
  readonly conditions: readonly Condition[];
}

/** Returns the conditions of all WHERE, ON, FILTER and WHEN clauses. */
const clausesIn = (tree: unknown): Node[] => [
  ...walk(tree).flatMap((node) => ('whereClause' in node ? [node.whereClause as Node] : [])),
  ...findAll('JoinExpr', tree).flatMap(({ quals }) => quals ?? []),
  ...findAll('FuncCall', tree).flatMap((call) => call.agg_filter ?? []),
  ...findAll('CaseWhen', tree).flatMap(({ expr }) => expr ?? []),
];

const comparisonsIn = (node: Node): Node[] => as('BoolExpr', node)?.args?.flatMap(comparisonsIn) ?? [node];
const columnsIn = (node: Node): Set<string> =>
  new Set(findOwn('ColumnRef', node).map(({ fields }) => lastName(fields)));
const constantsIn = (tree: unknown): string[] =>
  findAll('A_Const', tree).flatMap(
    ({ sval, fval, ival }) => sval?.sval ?? fval?.fval ?? (ival ? String(ival.ival ?? 0) : []),
  );

/** Returns the candidates for which PostgreSQL evaluates `comparison` to `wanted`. */
const fittingCandidates = (
  comparison: Node,
  wanted: boolean,
  { type, all }: Candidates,
  postgres: Postgres,
): Candidate[] => {
  const ofValue = rewrite(comparison, (node) => ('ColumnRef' in node ? columnNode('value') : undefined));
  const select = postgres.deparse({ SelectStmt: { targetList: [{ ResTarget: { val: ofValue } }], op: 'SETOP_NONE' } });
  const values = `SELECT text::${type} AS value, place FROM json_array_elements_text($1) WITH ORDINALITY v(text, place)`;
  try {
    const { rows } = postgres.query(`SELECT (${select}) = ${wanted} FROM (${values}) v ORDER BY place`, [
      JSON.stringify(all.map(({ value }) => value)),
    ]);
    return all.filter((_, i) => rows[i]?.[0] === 't');
  } catch (error) {
    // The comparison may read a subquery, or another column of the same name.
    if (error instanceof PostgresError) return [];
    throw error;
  }
};

const STARTS_WITH_YEAR = /^\d{4}-/;

/** Gives each column candidates that suit the constants which the statement compares it with. */
const candidatesByColumn = (table: Table, tree: unknown, today: string): TableWishes['candidates'] => {
  const comparisons = clausesIn(tree).flatMap(comparisonsIn);
  // A subquery may rename a column of days, so all days of the text count for it.
  const days = constantsIn(tree).filter((constant) => STARTS_WITH_YEAR.test(constant));
  const candidates = new Map<TableColumn, Candidates>();
  for (const column of table.columns) {
    const constants = constantsIn(comparisons.filter((node) => columnsIn(node).has(column.name)));
    const holdsDays = ['date', 'timestamp'].includes(column.type);
    candidates.set(column, candidatesFor(column, holdsDays ? [...constants, ...days] : constants, today));
  }
  return candidates;
};

/** The condition under which `node` evaluates to `wanted`. Empty if that is left to chance. */
const conditionOf = (
  node: Node,
  wanted: boolean,
  candidates: TableWishes['candidates'],
  postgres: Postgres,
): Condition[] => {
  const { boolop, args = [] } = as('BoolExpr', node) ?? {};
  if (boolop === 'NOT_EXPR') return args.flatMap((arg) => conditionOf(arg, !wanted, candidates, postgres));
  if (boolop) {
    const parts = args.flatMap((arg) => conditionOf(arg, wanted, candidates, postgres));
    // A true AND and a false OR need all their parts (De Morgan's laws).
    const kind = (boolop === 'AND_EXPR') === wanted ? 'all' : 'any';
    return parts.length > 0 ? [{ kind, parts }] : [];
  }
  const names = columnsIn(node);
  const column = [...candidates.keys()].find(({ name }) => names.has(name));
  if (names.size !== 1 || !column) return [];
  const fitting = fittingCandidates(node, wanted, candidates.get(column)!, postgres);
  return fitting.length > 0 ? [{ kind: 'among', column, fitting }] : [];
};

/**
 * Reads from a statement what a table's dummy rows should look like. `text` must parse. `today` is
 * a date.
 */
export const wishesFor = (table: Table, text: string, today: string, postgres: Postgres): TableWishes => {
  const tree = postgres.parse(text);
  const candidates = candidatesByColumn(table, tree, today);
  const conditions = clausesIn(tree).flatMap((clause) => conditionOf(clause, true, candidates, postgres));
  return { candidates, conditions };
};

/**
 * Finds the comparisons of noised numbers in a statement's post-processing, such as n > 100, wherever they stand. The
 * margin of a comparison in a row is its left side minus its right side.
 */
import {
  allOf,
  as,
  binaryOperation,
  findOwn,
  functionName,
  nameNodes,
  rewrite,
  walk,
  type Node,
  type Postgres,
  type SelectStmt,
} from '@scs/planner/postgres';
import { unfilteredTexts } from './filters.ts';

export interface Comparisons {
  /** A query for each comparison. Its last column has the margins, in an order that noise does not change. */
  readonly marginQueries: readonly string[];
  /**
   * The post-processing with a further parameter for each of these queries: a JSON object that gives some margins an
   * outcome. Other comparisons stay as they are, since one of dates or texts has no margin.
   */
  readonly withOutcomes: (queries: readonly string[]) => string;
}

const operation = (lexpr: Node, operator: string, rexpr: Node): Node => ({
  A_Expr: { kind: 'AEXPR_OP', name: nameNodes(operator), lexpr, rexpr },
});

const withoutBetween = (tree: Node): Node =>
  rewrite(tree, (node) => {
    const { kind, lexpr, rexpr } = as('A_Expr', node) ?? {};
    if (kind !== 'AEXPR_BETWEEN' && kind !== 'AEXPR_NOT_BETWEEN') return undefined;
    const [low, high] = as('List', rexpr)!.items!;
    const both = allOf([operation(lexpr!, '>=', low!), operation(structuredClone(lexpr!), '<=', high!)]);
    return kind === 'AEXPR_BETWEEN' ? both : { BoolExpr: { boolop: 'NOT_EXPR', args: [both] } };
  });

const selectOf = (sql: string, postgres: Postgres): SelectStmt => as('SelectStmt', postgres.parse(sql)[0]!.stmt)!;

const ownNodes = (select: SelectStmt): object[] =>
  walk({ ...select, larg: undefined, rarg: undefined }, (node) => !('SelectStmt' in node));

/** Each SELECT, with the WITH clauses in whose scope it stands. The innermost comes first. */
const scopedSelects = (select: SelectStmt, outer: readonly string[], postgres: Postgres) => {
  const { withClause, larg, rarg } = select;
  const own = withClause && postgres.deparse({ SelectStmt: { ...selectOf('SELECT *', postgres), withClause } });
  const scopes = own ? [own, ...outer] : outer;
  const inner = [larg, rarg, ...ownNodes(select).map((node) => as('SelectStmt', node))];
  const found = [{ select, scopes }];
  for (const one of inner) if (one) found.push(...scopedSelects(one, scopes, postgres));
  return found;
};

/** A comparison of aggregates has a margin for each group, and any other has one for each row of FROM. */
const marginSelect = (select: SelectStmt, margin: Node, postgres: Postgres): SelectStmt => {
  const { fromClause, whereClause, windowClause, groupClause, targetList = [] } = select;
  const isOfGroups = findOwn('FuncCall', margin).some(
    (call) => !call.over && postgres.functions.get(functionName(call)) === 'aggregate',
  );
  const parts = Object.entries({ fromClause, whereClause, windowClause, ...(isOfGroups && { groupClause }) });
  return {
    ...selectOf('SELECT', postgres),
    ...Object.fromEntries(parts.filter(([, part]) => part)),
    targetList: [...(isOfGroups ? targetList : []), { ResTarget: { val: margin } }],
  };
};

/** `mayVary` says whether noise can change a condition. `parameters` counts those that the text already has. */
export const comparisonsIn = (
  sql: string,
  parameters: number,
  mayVary: (condition: Node) => boolean,
  postgres: Postgres,
): Comparisons => {
  const tree = withoutBetween(postgres.parse(sql)[0]!.stmt!);
  const expression = (text: string): Node => as('ResTarget', selectOf(`SELECT ${text}`, postgres).targetList![0])!.val!;
  const found = new Map<object | undefined, { readonly margin: string; readonly query: string }>();
  for (const { select, scopes } of scopedSelects(as('SelectStmt', tree)!, [], postgres))
    for (const A_Expr of ownNodes(select).flatMap((node) => as('A_Expr', node) ?? [])) {
      const { operator = '', left, right } = binaryOperation({ A_Expr }) ?? {};
      if (!/^[<=>]+$/.test(operator) || !mayVary({ A_Expr })) continue;
      const margin = [left!, right!].map((side) => `(${postgres.deparse(side)})::numeric`).join(' - ');
      const own = postgres.deparse({ SelectStmt: marginSelect(select, expression(margin), postgres) });
      const scoped = selectOf(
        scopes.reduce((inner, scope) => `${scope} FROM (${inner}) margins`, own),
        postgres,
      );
      for (const node of walk(scoped)) delete as('SelectStmt', node)?.sortClause;
      const filtered = postgres.deparse({ SelectStmt: scoped });
      found.set(A_Expr, { margin, query: unfilteredTexts(filtered, mayVary, postgres).at(-1) ?? filtered });
    }
  const withOutcomes = (queries: readonly string[]): Node =>
    rewrite(tree, (node) => {
      const { margin, query = '' } = found.get(as('A_Expr', node)) ?? {};
      if (!queries.includes(query)) return undefined;
      const outcome = `$${parameters + 1 + queries.indexOf(query)}::jsonb ->> (${margin})::text`;
      return expression(`coalesce((${outcome})::boolean, ${postgres.deparse(node)})`);
    });
  return {
    // GROUP BY repeats an expression of the select list, and both must stay alike.
    marginQueries: [...new Set(found.values().map(({ query }) => query))],
    withOutcomes: (queries) => postgres.deparse(withOutcomes(queries)),
  };
};

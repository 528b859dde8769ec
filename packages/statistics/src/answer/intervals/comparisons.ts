/** Finds the comparisons of noised numbers in a statement's post-processing, such as n > 100, wherever they stand. */
import { allOf, as, binaryOperation, nameNodes, rewrite, type Node, type Postgres } from '@scs/planner/postgres';
import { unfilteredTexts } from './filters.ts';
import { expressionOf, ownNodes, rowQuery, scopedSelects } from './row-queries.ts';

/** Decides a comparison in the rows whose two sides are nearer to each other than the reach of both. */
export interface Decision {
  readonly outcome: boolean;
  /** The reach of each side, by the text of its value. */
  readonly left: Readonly<Record<string, number>>;
  readonly right: Readonly<Record<string, number>>;
  /** The reach of a row whose sides are both unlisted. */
  readonly unlisted: number;
}

export interface Comparisons {
  /** A query for each comparison. Its last two columns are the sides, in all rows that noise could let through. */
  readonly sideQueries: readonly string[];
  /**
   * The post-processing with a further parameter for each of these queries: a `Decision` in JSON. Other comparisons
   * stay as they are, since the sides of some are dates or texts.
   */
  readonly withDecisions: (queries: readonly string[]) => string;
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

const sidesOf = (comparison: Node, postgres: Postgres): string[] => {
  const { left, right } = binaryOperation(comparison)!;
  return [left, right].map((side) => `(${postgres.deparse(side)})::numeric`);
};

/** Applies the `Decision` in a parameter. PostgreSQL's `least` passes over the NULL of an unlisted side. */
const decided = (comparison: Node, parameter: number, postgres: Postgres): Node => {
  const [left, right] = sidesOf(comparison, postgres);
  const decision = `$${parameter}::jsonb`;
  const reachOf = (side: string, value = ''): string => `(${decision} -> '${side}' ->> ${value}::text)::numeric`;
  const reach = `least(${reachOf('left', left)}, ${reachOf('right', right)}, (${decision} ->> 'unlisted')::numeric)`;
  const outcome = `(${decision} ->> 'outcome')::boolean`;
  return expressionOf(
    `CASE WHEN abs(${left} - ${right}) < ${reach} THEN ${outcome} ELSE ${postgres.deparse(comparison)} END`,
    postgres,
  );
};

/** `mayVary` says whether noise can change a condition. `parameters` counts those that the text already has. */
export const comparisonsIn = (
  sql: string,
  parameters: number,
  mayVary: (condition: Node) => boolean,
  postgres: Postgres,
): Comparisons => {
  const tree = withoutBetween(postgres.parse(sql)[0]!.stmt!);
  const queryOf = new Map<object | undefined, string>();
  for (const scoped of scopedSelects(as('SelectStmt', tree)!, postgres))
    for (const A_Expr of ownNodes(scoped.select).flatMap((node) => as('A_Expr', node) ?? [])) {
      const { operator = '' } = binaryOperation({ A_Expr }) ?? {};
      if (!/^[<=>]+$/.test(operator) || !mayVary({ A_Expr })) continue;
      const sides = sidesOf({ A_Expr }, postgres).map((side) => expressionOf(side, postgres));
      const filtered = rowQuery(scoped, sides, postgres);
      queryOf.set(A_Expr, unfilteredTexts(filtered, mayVary, postgres).at(-1) ?? filtered);
    }
  const withDecisions = <Tree>(part: Tree, queries: readonly string[]): Tree =>
    rewrite(part, (node) => {
      const comparison = as('A_Expr', node);
      const place = queries.indexOf(queryOf.get(comparison) ?? '');
      if (!comparison || place < 0) return undefined;
      // A side may hold a subquery with a comparison of its own.
      return decided({ A_Expr: withDecisions(comparison, queries) }, parameters + 1 + place, postgres);
    });
  return {
    // GROUP BY repeats an expression of the select list, and both must stay alike.
    sideQueries: [...new Set(queryOf.values())],
    withDecisions: (queries) => postgres.deparse(withDecisions(tree, queries)),
  };
};

/**
 * Finds the comparisons of noised numbers in a statement's post-processing, such as n > 100, wherever they stand. The
 * margin of a comparison in a row is its left side minus its right side.
 */
import { allOf, as, binaryOperation, nameNodes, rewrite, walk, type Node, type Postgres } from '@scs/planner/postgres';
import { filtersOf, outerFiltersOf, TRUE, unfilteredTexts } from './filters.ts';
import {
  expressionOf,
  ownNodes,
  rowQuery,
  scopedSelects,
  uncorrelated,
  unsortedText,
  type ScopedSelect,
} from './row-queries.ts';

/**
 * The comparisons are numbered, each after those whose rows it reads. The texts have a further parameter: a JSON object
 * that gives some margins of each `decided` comparison an outcome. Other comparisons stay as they are, since one of
 * dates or texts has no margin.
 */
export interface Comparisons {
  readonly count: number;
  /**
   * Queries whose last column has a comparison's margins. One reads the rows that pass the earlier filters, since a
   * limit such as avg(n) changes with those. The other reads all rows, since noise can bring any of them past a LIMIT.
   * Those of a correlated subquery fail without `isCorrelated`.
   */
  readonly marginQueries: (comparison: number, decided: readonly number[], isCorrelated: boolean) => readonly string[];
  /** The post-processing itself. */
  readonly withOutcomes: (decided: readonly number[]) => string;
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

const marginOf = (comparison: Node): Node => {
  const { left, right } = binaryOperation(comparison)!;
  const asNumber = (arg: Node): Node => ({ TypeCast: { arg, typeName: { names: nameNodes('numeric'), typemod: -1 } } });
  return operation(asNumber(left), '-', asNumber(right));
};

/** A condition is tested in all rows of its clause, so the conditions beside it choose none. */
const filtersBeside = (comparison: Node, { select }: ScopedSelect): Node[] => {
  const { havingClause, ...beforeGroups } = select;
  const clauses = [filtersOf(beforeGroups), filtersOf(havingClause ? { havingClause } : {}), ...outerFiltersOf(select)];
  return clauses.find((filters) => walk(filters).includes(comparison)) ?? [];
};

/** `mayVary` says whether noise can change a condition. `parameters` counts those that the text already has. */
export const comparisonsIn = (
  sql: string,
  parameters: number,
  mayVary: (condition: Node) => boolean,
  postgres: Postgres,
): Comparisons => {
  const tree = withoutBetween(postgres.parse(sql)[0]!.stmt!);
  const outcomes = `$${parameters + 1}::jsonb`;
  const isComparison = (node: Node): boolean => /^[<=>]+$/.test(binaryOperation(node)?.operator ?? '') && mayVary(node);
  const found = scopedSelects(as('SelectStmt', tree)!).flatMap((scoped) =>
    (ownNodes(scoped.select) as Node[]).filter(isComparison).map((node) => ({ node, scoped })),
  );
  // PostgreSQL refuses a parameter that the query does not read.
  const queryOf = (node: Node, scoped: ScopedSelect): Node =>
    rowQuery(scoped, [expressionOf(`${outcomes} IS NULL`, postgres), marginOf(node)], postgres);
  // GROUP BY repeats an expression of the select list, and both must stay alike.
  // The operator counts too, since no row passes both n < 200 and n >= 200.
  const textOf = ({ node, scoped }: (typeof found)[number]): string =>
    `${binaryOperation(node)!.operator} ${postgres.deparse(queryOf(node, scoped))}`;
  const alike = [...Map.groupBy(found, textOf).values()];
  const numberOf = new Map(alike.flatMap((group, number) => group.map(({ node }) => [node, number])));

  const rewritten = <Part>(part: Part, decided: readonly number[], leftOut: readonly Node[] = []): Part =>
    rewrite(part, (node) => {
      if (leftOut.includes(node)) return TRUE;
      const number = numberOf.get(node) ?? -1;
      if (!decided.includes(number)) return undefined;
      // A side may hold a subquery with a comparison of its own.
      const comparison = { A_Expr: rewritten(as('A_Expr', node)!, decided) };
      const outcome = `${outcomes} -> '${number}' ->> (${postgres.deparse(marginOf(comparison))})::text`;
      return expressionOf(`coalesce((${outcome})::boolean, ${postgres.deparse(comparison)})`, postgres);
    });
  return {
    count: alike.length,
    marginQueries: (comparison, decided, isCorrelated) => {
      const { node, scoped } = alike[comparison]![0]!;
      const query = queryOf(node, isCorrelated ? scoped : uncorrelated(scoped));
      const leftOut = filtersBeside(node, scoped).filter(mayVary);
      const filtered = unsortedText(rewritten(query, decided, leftOut), postgres);
      const unfiltered = unfilteredTexts(filtered, mayVary, postgres).slice(-1);
      return [filtered, ...unfiltered.map((text) => unsortedText(postgres.parse(text)[0]!.stmt!, postgres))];
    },
    withOutcomes: (decided) => postgres.deparse(rewritten(tree, decided)),
  };
};

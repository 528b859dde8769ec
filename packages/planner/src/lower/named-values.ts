/**
 * Translates a subquery that only gives names to values of the outer row, such as
 * (SELECT a * a FROM (SELECT spend + 1 AS a) named). The plan computes each of them once.
 */
import type { Node, SelectStmt, SubLink } from 'libpg-query';
import { withColumns } from '../algebra/relation.ts';
import { column, identifies, misusedIdentity, withKnownType, type Value } from '../algebra/value.ts';
import { findBinding, translate, type Binding, type Scope } from '../bind/scope.ts';
import { as, findAll, targetsOf } from '../postgres/syntax-tree.ts';

const hasOnly = (select: SelectStmt, ...clauses: string[]): boolean =>
  Object.keys(select).every((key) => ['op', 'limitOption', ...clauses].includes(key));

/** Undefined for any other subquery. */
export const ofNamedValues = ({ subLinkType, subselect }: SubLink, scope: Scope): Value | undefined => {
  const outer = as('SelectStmt', subselect)!;
  if (subLinkType !== 'EXPR_SUBLINK' || outer.fromClause?.length !== 1 || targetsOf(outer).length !== 1)
    return undefined;
  const { subquery, alias } = as('RangeSubselect', outer.fromClause[0]) ?? {};
  const inner = as('SelectStmt', subquery);
  if (!inner || !hasOnly(inner, 'targetList') || !hasOnly(outer, 'targetList', 'fromClause')) return undefined;
  const targets = targetsOf(inner);
  const readsOtherRows = findAll('SubLink', outer).length > 0 || findAll('FuncCall', outer).some(({ over }) => over);
  const isNamed = !alias?.colnames && targets.every(({ name }) => name);
  if (readsOtherRows || !isNamed || findAll('ColumnRef', inner).length === 0) return undefined;

  const values = targets.map(({ val }) => withKnownType(translate(val!, scope)));
  const identity = values.find(identifies);
  if (identity) throw misusedIdentity(identity, targets);
  const expressions = values.map(({ expression }) => expression);
  const { relation, names } = withColumns(scope.relation, expressions);
  scope.relation = relation;
  const bindings = values.map((value, i): Binding => ({
    name: targets[i]!.name!,
    table: alias?.aliasname,
    value: { ...value, expression: column(names[i]!) },
  }));
  const outerValue = (node: Node): Value | undefined =>
    'ColumnRef' in node && !findBinding(node.ColumnRef, bindings) ? translate(node, scope) : undefined;
  return translate(targetsOf(outer)[0]!.val!, { ...scope, bindings, computed: outerValue });
};

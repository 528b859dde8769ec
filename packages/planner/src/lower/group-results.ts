/**
 * A subquery that aggregates all people's rows of the outer row's group, as in
 *
 *   WHERE quantity < (SELECT avg(quantity) FROM line l WHERE l.product = p.id)
 *
 * A preliminary Task answers it for all groups at once, and each row then looks up its own.
 */
import type { FuncCall, Node, SelectStmt, SubLink } from 'libpg-query';
import { allOf, columnNode, findAll, findOwn, fromItems, functionName, nameNodes } from '../postgres/syntax-tree.ts';
import { call, integer, type Value } from '../algebra/value.ts';
import { linksOfValue, tableOfValue, withoutPeople } from '../bind/links.ts';
import type { Context, Scope } from '../bind/scope.ts';
import { conditionsOf, isOver } from './equalities.ts';
import { linkedTable } from './linked-tables.ts';
import { lookUpRows, publicTable } from './lookups.ts';
import type { Pair } from './same-person.ts';

/** An equality of the subquery. `left` is the value of `outer`, and `right` that of `inner`. */
interface GroupKey extends Pair {
  readonly inner: Node;
  readonly outer: Node;
}

/**
 * Returns conditions that limit the groups to those that the outer query needs. If the outer query
 * keeps only some products, the other products need no cell.
 */
const wantedGroups = ({ inner, outer, left, right }: GroupKey, link: SubLink, context: Context): Node[] => {
  const isLinked = linksOfValue(right, context).some(
    ({ columns, table, key }) =>
      table === tableOfValue(left, context)?.name &&
      columns.join() === right.source?.name &&
      key.join() === left.source?.name,
  );
  const around = [context.outermost, ...findAll('SelectStmt', context.outermost)].find((select) =>
    findOwn('SubLink', [select.whereClause, select.targetList]).includes(link),
  );
  return fromItems(isLinked ? around?.fromClause : []).flatMap((item) => {
    const bindings = withoutPeople([item], context) ? linkedTable(item, context).bindings : [];
    if (!isOver(outer, bindings)) return [];
    const outerConditions = conditionsOf(around?.whereClause, context).filter(
      (node) => isOver(node, bindings) && findOwn('SubLink', node).length === 0,
    );
    const keys = {
      targetList: [{ ResTarget: { val: outer } }],
      fromClause: [item],
      whereClause: allOf(outerConditions),
    };
    return { SubLink: { subLinkType: 'ANY_SUBLINK', testexpr: inner, subselect: { SelectStmt: keys } } };
  });
};

/** The value of each call for the outer row. `select` lacks the equalities `keys`. */
export const groupResults = (
  link: SubLink,
  {
    select,
    keys,
    calls,
  }: { readonly select: SelectStmt; readonly keys: readonly GroupKey[]; readonly calls: readonly FuncCall[] },
  scope: Scope,
): Value[] => {
  const { havingClause: _, ...rows } = select;
  const groupClause = keys.map(({ inner }) => inner);
  const grouped: SelectStmt = {
    ...rows,
    targetList: [...groupClause, ...calls.map((FuncCall) => ({ FuncCall }))].map((val, i) => ({
      ResTarget: { name: `_group${i}`, val },
    })),
    whereClause: allOf([select.whereClause!, ...keys.flatMap((key) => wantedGroups(key, link, scope.context))]),
    groupClause,
  };
  const item = { RangeSubselect: { subquery: { SelectStmt: grouped }, alias: { aliasname: '_groups' } } };
  const conditions = keys.map(({ outer }, i): Node => ({
    A_Expr: { kind: 'AEXPR_OP', name: nameNodes('='), lexpr: outer, rexpr: columnNode(`_group${i}`) },
  }));
  const { bindings } = lookUpRows(scope, publicTable(item, scope.context), { using: [], conditions, at: link });
  return bindings
    .slice(keys.length)
    .map(({ value }, i) =>
      functionName(calls[i]!) === 'count'
        ? { ...value, expression: call('coalesce', value.expression, integer(0)) }
        : value,
    );
};

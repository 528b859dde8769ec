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

/** Whether the key's inner column is a link that leads to its outer column. */
const linksToOuter = ({ left, right }: GroupKey, context: Context): boolean =>
  linksOfValue(right, context).some(
    ({ columns, table, key }) =>
      table === tableOfValue(left, context)?.name &&
      columns.join() === right.source?.name &&
      key.join() === left.source?.name,
  );

const selectAround = (subquery: SubLink, { outermost }: Context): SelectStmt | undefined =>
  [outermost, ...findAll('SelectStmt', outermost)].find((select) =>
    findOwn('SubLink', [select.whereClause, select.targetList]).includes(subquery),
  );

/** Builds `inner IN (SELECT outer FROM item WHERE conditions)`. */
const isAmongOuterKeys = ({ inner, outer }: GroupKey, item: Node, conditions: readonly Node[]): Node => {
  const keys = { targetList: [{ ResTarget: { val: outer } }], fromClause: [item], whereClause: allOf(conditions) };
  return { SubLink: { subLinkType: 'ANY_SUBLINK', testexpr: inner, subselect: { SelectStmt: keys } } };
};

/**
 * Returns conditions that limit the groups to those that the outer query needs. If the outer query
 * keeps only some products, the other products need no cell.
 */
const wantedGroups = (key: GroupKey, subquery: SubLink, context: Context): Node[] => {
  if (!linksToOuter(key, context)) return [];
  const around = selectAround(subquery, context);
  return fromItems(around?.fromClause).flatMap((item) => {
    const bindings = withoutPeople([item], context) ? linkedTable(item, context).bindings : [];
    if (!isOver(key.outer, bindings)) return [];
    const outerConditions = conditionsOf(around?.whereClause, context).filter(
      (node) => isOver(node, bindings) && findOwn('SubLink', node).length === 0,
    );
    return [isAmongOuterKeys(key, item, outerConditions)];
  });
};

interface GroupedSubquery {
  /** The subquery without the equalities `keys`. */
  readonly select: SelectStmt;
  readonly keys: readonly GroupKey[];
  readonly calls: readonly FuncCall[];
}

const columnName = (index: number): string => `_group${index}`;

/** Builds `(SELECT keys, calls FROM ... GROUP BY keys) AS _groups`, as an item of FROM. */
const tableOfGroups = (subquery: SubLink, { select, keys, calls }: GroupedSubquery, context: Context): Node => {
  const { havingClause: _, ...rows } = select;
  const groupClause = keys.map(({ inner }) => inner);
  const columns = [...groupClause, ...calls.map((FuncCall) => ({ FuncCall }))];
  const grouped: SelectStmt = {
    ...rows,
    targetList: columns.map((val, i) => ({ ResTarget: { name: columnName(i), val } })),
    whereClause: allOf([select.whereClause!, ...keys.flatMap((key) => wantedGroups(key, subquery, context))]),
    groupClause,
  };
  return { RangeSubselect: { subquery: { SelectStmt: grouped }, alias: { aliasname: '_groups' } } };
};

/** The value of each call for the outer row. */
export const groupResults = (subquery: SubLink, parts: GroupedSubquery, scope: Scope): Value[] => {
  const { keys, calls } = parts;
  const groups = publicTable(tableOfGroups(subquery, parts, scope.context), scope.context);
  const conditions = keys.map(({ outer }, i): Node => ({
    A_Expr: { kind: 'AEXPR_OP', name: nameNodes('='), lexpr: outer, rexpr: columnNode(columnName(i)) },
  }));
  const { bindings } = lookUpRows(scope, groups, { using: [], conditions, at: subquery });
  return bindings.slice(keys.length).map(({ value }, i) => {
    if (functionName(calls[i]!) !== 'count') return value;
    // A row without a group has a count of zero.
    return { ...value, expression: call('coalesce', value.expression, integer(0)) };
  });
};

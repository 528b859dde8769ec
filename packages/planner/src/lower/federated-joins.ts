/** Joins that the joiner runs: those that multiply rows, and those that pick one row. */
import type { JoinExpr, Node, SelectStmt } from 'libpg-query';
import type { Expression } from '@scs/protocol/sql';
import { as, binaryOperation, directionOf, findOwn, locationOf } from '../postgres/syntax-tree.ts';
import { sideOf } from '../algebra/product.ts';
import { compare, condition } from './operators.ts';
import { aggregateCalls } from './per-person-aggregates.ts';
import { Refusal } from '../refusal.ts';
import { carriedValue, filter, pairedWith, type Ordering, type PersonRelation } from '../algebra/relation.ts';
import { bindsAll, namedTarget, selectList, translate, type Binding, type Context, type Scope } from '../bind/scope.ts';
import { enterWith, renamed } from '../bind/sources.ts';
import {
  and,
  columnsIn,
  expressionsOf,
  identifies,
  misusedIdentity,
  onlyIf,
  TRUE,
  withOrigin,
  type Value,
} from '../algebra/value.ts';

/** The rows of `left` beside all of the same person in `right`, until a condition is chosen. */
const pairedScopes = (left: Scope, right: Scope, further: readonly Value[] = []) => {
  const values = [...right.bindings.map(({ value }) => value), ...further];
  const pairing = pairedWith(left.relation, right.relation, expressionsOf(values));
  const more = further.map((value, i) => carriedValue(value, pairing.carried[right.bindings.length + i]!, TRUE));
  const bindingsWhere = (matched: Expression): Binding[] =>
    right.bindings.map((one, i) => ({ ...one, value: carriedValue(one.value, pairing.carried[i]!, matched) }));
  return { ...pairing, bindingsWhere, more };
};

/**
 * Refuses subqueries and windows in a join's condition. A subquery would join to the pairs of rows,
 * and the condition could not reach it.
 */
export const refuseSubqueries = (nodes: unknown): void => {
  const [link] = [...findOwn('SubLink', nodes), ...findOwn('FuncCall', nodes).filter(({ over }) => over)];
  if (link) throw new Refusal('SqlUnsupported', 'Compute this in WITH, and use its column here.', link);
};

/** A join on `pairs` and `conditions` whose rows may multiply. The bindings are of `right`. */
export const pairRows = (
  kind: 'inner' | 'left',
  left: Scope,
  right: Scope,
  pairs: readonly { readonly left: Value; readonly right: Value }[],
  conditions: readonly Node[],
  at: object,
): Pick<Scope, 'relation' | 'bindings'> => {
  refuseSubqueries(conditions);
  const { all, where, bindingsWhere, more } = pairedScopes(left, right, sideOf('right', pairs));
  const both: Scope = { ...left, relation: all, bindings: [...left.bindings, ...bindingsWhere(TRUE)] };
  const equalities = pairs.map((pair, i) => compare('=', pair.left, more[i]!, both, at));
  const on = withOrigin(and(...equalities, ...conditions.map((node) => condition(node, both))), locationOf(at));
  const { relation, matched } = where(kind, on, []);
  return { relation, bindings: bindingsWhere(matched) };
};

export const takesOneRow = ({ limitCount, limitOffset, limitOption }: SelectStmt): boolean =>
  as('A_Const', limitCount)?.ival?.ival === 1 && !limitOffset && limitOption !== 'LIMIT_OPTION_WITH_TIES';

/** Whether the query only filters and orders its rows. */
export const isPlainSelect = (select: SelectStmt, { postgres }: Context): boolean =>
  select.fromClause !== undefined &&
  !(select.groupClause ?? select.havingClause ?? select.distinctClause) &&
  aggregateCalls([select.targetList, select.sortClause], postgres).length === 0;

const isSamePerson = (node: Node, scope: Scope, isInner: (node: Node) => boolean): boolean => {
  const { operator, left = node, right = node } = binaryOperation(node) ?? {};
  return (
    operator === '=' &&
    isInner(left) !== isInner(right) &&
    [left, right].every((side) => translate(side, scope).type === 'subject')
  );
};

const orderingOf = (item: Node, select: SelectStmt, own: Scope, isInner: (node: Node) => boolean): Ordering => {
  const { node: written, sortby_dir: direction } = as('SortBy', item)!;
  const node = namedTarget(written!, selectList(select, own.bindings))?.node ?? written!;
  if (!isInner(node) || direction === 'SORTBY_USING')
    throw new Refusal('SqlUnsupported', "Order by the subquery's own columns, as in ORDER BY day DESC.", written);
  const value = translate(node, own);
  if (identifies(value)) throw misusedIdentity(value, node);
  return { value: value.expression, ...directionOf(as('SortBy', item)!) };
};

/** A subquery's own names, and those of the query around it that they do not hide. */
export const besideOuter = (own: readonly Binding[], outer: Scope): Binding[] => [
  ...own,
  ...outer.bindings
    .filter(({ table }) => table === undefined || own.every((one) => one.table !== table))
    .map((one) => (own.some(({ name }) => name === one.name) ? { ...one, qualifiedOnly: true } : one)),
];

export type FromScope = (select: SelectStmt, context: Context) => { scope: Scope; conditions: readonly Node[] };

/**
 * Joins the first row of a correlated subquery to each row of `outer`, and gives its columns. With
 * `required`, rows without one are left out.
 */
export const joinFirstRow = (
  select: SelectStmt,
  outer: Scope,
  fromScope: FromScope,
  required = false,
): { columns: Binding[]; matched: Expression } => {
  const { scope: inner, conditions } = fromScope(select, enterWith(select, outer.context));
  const isInner = (node: Node): boolean => bindsAll(node, inner.bindings);
  const correlated = conditions.filter((node) => !isInner(node));
  refuseSubqueries([correlated, select.targetList, select.sortClause]);
  const kept = and(...conditions.filter(isInner).map((node) => condition(node, inner)));
  const { all, where, bindingsWhere, carried } = pairedScopes(outer, {
    ...inner,
    relation: filter(inner.relation, kept),
  });
  const innerScope: Scope = { context: inner.context, relation: all, bindings: bindingsWhere(TRUE) };
  const both: Scope = { ...innerScope, bindings: besideOuter(innerScope.bindings, outer) };
  if (!correlated.some((node) => isSamePerson(node, both, isInner)))
    throw new Refusal(
      'SqlMixesPeople',
      'This would combine the rows of different people. Add WHERE b.subject = a.subject.',
      select.fromClause,
    );
  const on = withOrigin(and(...correlated.map((node) => condition(node, both))), locationOf(correlated));
  const order = (select.sortClause ?? []).map((item) => orderingOf(item, select, innerScope, isInner));
  const { relation, matched } = where('first', on, order, required);
  outer.relation = relation;
  const isCarried = (expression: Expression): boolean =>
    expression.op === 'column' && carried.flatMap(columnsIn).includes(expression.name);
  const columns = selectList(select, innerScope.bindings).map(({ name, node }) => {
    const value = translate(node, { ...both, relation });
    return { name, value: isCarried(value.expression) && value.type !== 'subject' ? value : onlyIf(matched, value) };
  });
  return { columns, matched };
};

/** LATERAL may pick one row for each row before it, such as a purchase's last contact. */
export const joinLateral = (
  left: Omit<Scope, 'relation'> & { readonly relation: PersonRelation | undefined },
  { jointype, rarg, quals, usingClause, isNatural, alias: ofJoin }: JoinExpr,
  fromScope: FromScope,
): Pick<Scope, 'relation' | 'bindings'> => {
  const { subquery, alias } = as('RangeSubselect', rarg)!;
  const select = as('SelectStmt', subquery)!;
  const isAlways = !usingClause && !isNatural && !ofJoin && (!quals || as('A_Const', quals)?.boolval?.boolval);
  const picksOne = takesOneRow(select) && isPlainSelect(select, left.context);
  if (!left.relation || !isAlways || !picksOne || (jointype !== 'JOIN_INNER' && jointype !== 'JOIN_LEFT')) {
    const message =
      'In a join, LATERAL picks one row: [LEFT] JOIN LATERAL (SELECT ... WHERE b.subject = a.subject AND ... ORDER BY ... LIMIT 1) b ON true. For aggregates, write LEFT JOIN and GROUP BY subject.';
    throw new Refusal('SqlUnsupported', message, rarg);
  }
  const scope = { ...left, relation: left.relation };
  const { columns } = joinFirstRow(select, scope, fromScope, jointype === 'JOIN_INNER');
  const own = renamed(columns, alias?.colnames).map((one) => ({ ...one, table: alias?.aliasname }));
  return { relation: scope.relation, bindings: [...left.bindings, ...own] };
};

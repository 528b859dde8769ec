/**
 * Joins across Vaults, which the joiner runs: those that multiply rows, and those that pick one
 * row. Both first pair all rows of a person, so that the condition can be translated over the
 * columns of both sides. The join by that condition then replaces these pairs.
 */
import type { JoinExpr, Node, SelectStmt } from 'libpg-query';
import { msg } from '@scs/protocol/core';
import type { Expression } from '@scs/protocol/sql';
import { as, binaryOperation, directionOf, findOwn, locationOf } from '../postgres/syntax-tree.ts';
import { sideOf } from '../algebra/product.ts';
import { compare, condition } from './operators.ts';
import { aggregateCalls } from './per-person-aggregates.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { carriedValue, filter, pairedWith, type Ordering, type PersonRelation } from '../algebra/relation.ts';
import {
  bindsAll,
  findBinding,
  namedTarget,
  selectList,
  translate,
  type Binding,
  type Context,
  type Scope,
} from '../bind/scope.ts';
import { enterWith, renamed } from '../bind/sources.ts';
import {
  and,
  columnsIn,
  expressionsOf,
  identifies,
  misusedIdentity,
  onlyIf,
  TRUE,
  withKnownType,
  withOrigin,
  type Value,
} from '../algebra/value.ts';

interface PairedScopes extends ReturnType<typeof pairedWith> {
  /** The right side's names after the join, for a join whose flag of a match is `matched`. */
  readonly bindingsWhere: (matched: Expression) => Binding[];
  /** The right side's keys as columns of the pairs. */
  readonly pairedKeys: readonly Value[];
}

/** The rows of `left` beside all of the same person in `right`, until a condition is chosen. */
const pairedScopes = (left: Scope, right: Scope, rightKeys: readonly Value[] = []): PairedScopes => {
  const values = [...right.bindings.map(({ value }) => value), ...rightKeys];
  const pairing = pairedWith(left.relation, right.relation, expressionsOf(values));
  const keyColumns = pairing.carried.slice(right.bindings.length);
  const pairedKeys = rightKeys.map((key, i) => carriedValue(key, keyColumns[i]!, TRUE));
  const bindingsWhere = (matched: Expression): Binding[] =>
    right.bindings.map((one, i) => ({ ...one, value: carriedValue(one.value, pairing.carried[i]!, matched) }));
  return { ...pairing, bindingsWhere, pairedKeys };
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
): Pick<Scope, 'relation' | 'bindings'> & { readonly matched: Expression } => {
  refuseSubqueries(conditions);
  const { all, where, bindingsWhere, pairedKeys } = pairedScopes(left, right, sideOf('right', pairs));
  const both: Scope = { ...left, relation: all, bindings: [...left.bindings, ...bindingsWhere(TRUE)] };
  const equalities = pairs.map((pair, i) => compare('=', pair.left, pairedKeys[i]!, both, at));
  const on = withOrigin(and(...equalities, ...conditions.map((node) => condition(node, both))), locationOf(at));
  const { relation, matched } = where(kind, on, []);
  return { relation, bindings: bindingsWhere(matched), matched };
};

export const takesOneRow = ({ limitCount, limitOffset, limitOption }: SelectStmt): boolean =>
  as('A_Const', limitCount)?.ival?.ival === 1 && !limitOffset && limitOption !== 'LIMIT_OPTION_WITH_TIES';

/** Whether the query only filters and orders its rows. */
export const isPlainSelect = (select: SelectStmt, { postgres }: Context): boolean =>
  select.fromClause !== undefined &&
  !(select.groupClause ?? select.havingClause ?? select.distinctClause) &&
  aggregateCalls([select.targetList, select.sortClause], postgres).length === 0;

/** Throws unless a condition equates the subquery's subject with that of the outer row. */
const checkEqualSubjects = (
  correlated: readonly Node[],
  scope: Scope,
  isInner: (node: Node) => boolean,
  at: object | undefined,
): void => {
  for (const node of correlated) {
    const equality = binaryOperation(node);
    if (equality?.operator !== '=' || isInner(equality.left) === isInner(equality.right)) continue;
    if ([equality.left, equality.right].every((side) => translate(side, scope).type === 'subject')) return;
  }
  const message = msg`This would combine the rows of different people. Add WHERE b.${SUBJECT} = a.${SUBJECT}.`;
  throw new Refusal('SqlMixesPeople', message, at);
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
export const besideOuter = (own: readonly Binding[], outer: Scope): Binding[] => {
  const visible = [...own];
  for (const binding of outer.bindings) {
    const isTableHidden = binding.table !== undefined && own.some(({ table }) => table === binding.table);
    if (isTableHidden) continue;
    const isNameHidden = own.some(({ name }) => name === binding.name);
    visible.push(isNameHidden ? { ...binding, qualifiedOnly: true } : binding);
  }
  return visible;
};

export type FromScope = (select: SelectStmt, context: Context) => { scope: Scope; conditions: readonly Node[] };

/**
 * Whether only the identifier ties a subquery to the outer row. Its own tables may then be joined on their subject, as
 * a partner's impressions and users are.
 */
export const isTiedByIdentifier = ({ scope, conditions }: ReturnType<FromScope>): boolean => {
  const isInner = (node: Node): boolean => bindsAll(node, scope.bindings);
  const types = conditions.flatMap((node) => {
    const { operator, left = node, right = node } = binaryOperation(node) ?? {};
    if (operator !== '=' || isInner(left) === isInner(right)) return [];
    const inner = as('ColumnRef', isInner(left) ? left : right);
    return (inner && findBinding(inner, scope.bindings)?.value.type) ?? [];
  });
  return types.includes('subject') && !types.includes('key');
};

/** Makes a value NULL where nothing matches. A `carried` column is NULL there by itself. */
const nullUnlessMatched = (value: Value, matched: Expression, carried: readonly Expression[]): Value => {
  const { expression, type } = value;
  const isCarried = expression.op === 'column' && carried.flatMap(columnsIn).includes(expression.name);
  return isCarried && type !== 'subject' ? value : onlyIf(matched, value);
};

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
  const ownCondition = and(...conditions.filter(isInner).map((node) => condition(node, inner)));

  const paired = pairedScopes(outer, { ...inner, relation: filter(inner.relation, ownCondition) });
  const pairedInner: Scope = { context: inner.context, relation: paired.all, bindings: paired.bindingsWhere(TRUE) };
  const both: Scope = { ...pairedInner, bindings: besideOuter(pairedInner.bindings, outer) };
  checkEqualSubjects(correlated, both, isInner, select.fromClause);

  const on = withOrigin(and(...correlated.map((node) => condition(node, both))), locationOf(correlated));
  const order = (select.sortClause ?? []).map((item) => orderingOf(item, select, pairedInner, isInner));
  const { relation, matched } = paired.where('first', on, order, required);
  outer.relation = relation;

  const columns = selectList(select, pairedInner.bindings).map(({ name, node }) => {
    const value = withKnownType(translate(node, { ...both, relation }));
    return { name, value: nullUnlessMatched(value, matched, paired.carried) };
  });
  return { columns, matched };
};

/** Whether this is `[LEFT] JOIN ... ON true` or a cross join, without an alias of its own. */
const isUnconditional = ({ jointype, quals, usingClause, isNatural, alias }: JoinExpr): boolean => {
  if (jointype !== 'JOIN_INNER' && jointype !== 'JOIN_LEFT') return false;
  if (usingClause || isNatural || alias) return false;
  return !quals || as('A_Const', quals)?.boolval?.boolval === true;
};

/** LATERAL may pick one row for each row before it, such as a purchase's last contact. */
export const joinLateral = (
  left: Omit<Scope, 'relation'> & { readonly relation: PersonRelation | undefined },
  join: JoinExpr,
  fromScope: FromScope,
): Pick<Scope, 'relation' | 'bindings'> => {
  const { jointype, rarg } = join;
  const { subquery, alias } = as('RangeSubselect', rarg)!;
  const select = as('SelectStmt', subquery)!;
  const picksOne = takesOneRow(select) && isPlainSelect(select, left.context);
  if (!left.relation || !isUnconditional(join) || !picksOne) {
    const message = msg`In a join, LATERAL picks one row: [LEFT] JOIN LATERAL (SELECT ... WHERE b.${SUBJECT} = a.${SUBJECT} AND ... ORDER BY ... LIMIT 1) b ON true. For aggregates, write LEFT JOIN and GROUP BY ${SUBJECT}.`;
    throw new Refusal('SqlUnsupported', message, rarg);
  }
  const scope = { ...left, relation: left.relation };
  const { columns } = joinFirstRow(select, scope, fromScope, jointype === 'JOIN_INNER');
  const own = renamed(columns, alias?.colnames).map((one) => ({ ...one, table: alias?.aliasname }));
  return { relation: scope.relation, bindings: [...left.bindings, ...own] };
};

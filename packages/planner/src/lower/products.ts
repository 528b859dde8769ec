/**
 * Joins and subqueries that pair a subject's rows with several rows of the same subject. The plan's
 * operator for this is a product, whose right side is called its factor (algebra/product.ts).
 */
import type { FuncCall, Node, SelectStmt, SubLink } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import { MAX_PRODUCT_LIMIT, MAX_SUBJECT_PAIRS, type Expression, type ValueType } from '@scs/protocol/sql';
import { as, binaryOperation, findOwn, locationOf, targetsOf } from '../postgres/syntax-tree.ts';
import { valuesOf } from '../algebra/facts.ts';
import {
  factorOf,
  leftProduct,
  limitedProductOf,
  product,
  withMatches,
  type Equality,
  type Factor,
} from '../algebra/product.ts';
import { carriedValue, filter, type PersonRelation } from '../algebra/relation.ts';
import { mostRows } from '../algebra/row-limits.ts';
import {
  and,
  booleanValue,
  call,
  constant,
  expressionsOf,
  identifies,
  integer,
  isNotNull,
  TRUE,
  type Value,
} from '../algebra/value.ts';
import { bindsAll, bindsAny, translate, type Binding, type Scope } from '../bind/scope.ts';
import { Refusal } from '../refusal.ts';
import { isOver } from './equalities.ts';
import { besideOuter, refuseSubqueries } from './federated-joins.ts';
import { compare, condition, unify } from './operators.ts';
import { aggregateCalls, aggregatesOfCalls } from './per-person-aggregates.ts';
import { checkSamePerson, type Pair } from './same-person.ts';

/**
 * The condition that a subject is not NULL. Across Vaults, the subject is a key without a `source`.
 * A table's own key column needs no such test, because the product compares it.
 */
const isPresent = ({ type, expression, source }: Value, { facts }: PersonRelation): Expression => {
  if (type === 'subject') return expression;
  return !source && valuesOf(expression, facts).nullable ? isNotNull(expression) : TRUE;
};

const LATE_EQUALITY =
  "This join limits a person's rows before it compares columns that are no keys. To compare them first, declare subject:, key: or links: in the file of one of its tables.";

/** A product compares values of one type, so an integer beside a decimal becomes a decimal. */
const equalityOf = (pair: Pair, leftScope: Scope, rightScope: Scope, at: object): Equality => {
  const [left, right] = expressionsOf(unify([pair.left, pair.right], leftScope, at)) as [Expression, Expression];
  const leftType = valuesOf(left, leftScope.relation.facts).type;
  const rightType = valuesOf(right, rightScope.relation.facts).type;
  if (leftType === 'integer' && rightType === 'decimal') return { left: call('toDecimal', left), right };
  if (leftType === 'decimal' && rightType === 'integer') return { left, right: call('toDecimal', right) };
  return { left, right };
};

/**
 * Whether a product compares values that are no keys before its limit. Tables without declared keys keep their earlier
 * plans, unless their declared rows would not fit.
 */
const comparesEarly = (left: Scope, right: Scope): boolean => {
  const [rows, matches] = [mostRows(left.relation), mostRows(right.relation)];
  const isTooMany = matches > MAX_PRODUCT_LIMIT || (rows < Infinity && rows * matches > MAX_SUBJECT_PAIRS);
  return left.context.hasDeclaredKeys || (matches < Infinity && isTooMany);
};

/**
 * The equalities that a product applies before it limits a row's matches. `tying` compare keys.
 * `further` compare other values, and apply that early only with `comparesEarly`.
 */
const earlyEqualities = (
  pairs: readonly Pair[],
  left: Scope,
  right: Scope,
  at: object,
): { tying: Equality[]; further: Equality[] } => {
  const keyPairs = pairs.filter((pair) => pair.left.type === 'key');
  const valuePairs = comparesEarly(left, right) ? pairs.filter((pair) => !identifies(pair.left)) : [];
  return {
    tying: keyPairs.map((pair) => ({ left: pair.left.expression, right: pair.right.expression })),
    further: valuePairs.map((pair) => equalityOf(pair, left, right, at)),
  };
};

interface PreparedProduct {
  /** The left side, with a column for each key. */
  readonly rows: PersonRelation;
  readonly factor: Factor;
  /** The scope over all pairs of rows, with the names of both sides. */
  readonly both: Scope;
  /** The part of the equalities that must still be applied as a condition. */
  readonly holds: Expression;
  /** The right side's names after the join, for a join whose flag of a match is `matched`. */
  readonly bindingsWhere: (matched: Expression) => Binding[];
}

const prepareProduct = (left: Scope, right: Scope, pairs: readonly Pair[], at: object): PreparedProduct => {
  const identityPairs = pairs.filter((pair) => identifies(pair.left));
  const valuePairs = pairs.filter((pair) => !identifies(pair.left));
  const present = filter(right.relation, and(...identityPairs.map((pair) => isPresent(pair.right, right.relation))));
  const equalities = earlyEqualities(pairs, left, right, at);
  // The factor carries the right side's columns, and then its values that are compared.
  const values = expressionsOf([...right.bindings.map(({ value }) => value), ...valuePairs.map((pair) => pair.right)]);
  const { left: rows, factor, carried } = factorOf(left.relation, present, equalities, values, locationOf(at));
  const compared = carried.slice(right.bindings.length);
  const bindingsWhere = (matched: Expression): Binding[] =>
    right.bindings.map((one, i) => ({ ...one, value: carriedValue(one.value, carried[i]!, matched) }));

  const both: Scope = {
    ...left,
    relation: product(rows, factor),
    bindings: [...left.bindings, ...bindingsWhere(TRUE)],
  };
  const limited = limitedProductOf(both.relation);
  if (!comparesEarly(left, right) && valuePairs.length > 0 && limited && limited.limit < limited.mostMatches)
    left.context.warnings.push(noteOf('late-equality', LATE_EQUALITY));
  const holds = and(
    ...identityPairs.map((pair) => isPresent(pair.left, left.relation)),
    ...valuePairs.map((pair, i) => compare('=', pair.left, carriedValue(pair.right, compared[i]!, TRUE), both, at)),
  );
  return { rows, factor, both, holds, bindingsWhere };
};

/** A join on `pairs` and `conditions` whose rows may multiply. The bindings are of `right`. */
export const multiplyRows = (
  kind: 'inner' | 'left',
  left: Scope,
  right: Scope,
  pairs: readonly Pair[],
  conditions: readonly Node[],
  at: object,
): Pick<Scope, 'relation' | 'bindings'> & { readonly matched: Expression } => {
  refuseSubqueries(conditions);
  const { rows, factor, both, holds, bindingsWhere } = prepareProduct(left, right, pairs, at);
  const on = and(holds, ...conditions.map((node) => condition(node, both)));
  const { relation, matched } =
    kind === 'left' ? leftProduct(rows, factor, on) : { relation: filter(both.relation, on), matched: TRUE };
  return { relation, matched, bindings: bindingsWhere(matched) };
};

/** Takes the equalities that a product applies out of a subquery's conditions. */
const tyingPairs = (conditions: readonly Node[], outer: Scope, inner: Scope): { pairs: Pair[]; others: Node[] } => {
  const takesAnyEquality = comparesEarly(outer, inner);
  const isInner = (node: Node): boolean => (takesAnyEquality || 'ColumnRef' in node) && isOver(node, inner.bindings);
  const isOuter = (node: Node): boolean => findOwn('ColumnRef', node).length > 0 && !bindsAny(node, inner.bindings);
  const pairs: Pair[] = [];
  const others: Node[] = [];
  for (const node of conditions) {
    const { operator, left = node, right = node } = binaryOperation(node) ?? {};
    const [innerSide, outerSide] = isInner(left) ? [left, right] : [right, left];
    const ties =
      operator === '=' &&
      isInner(innerSide) &&
      isOuter(outerSide) &&
      (takesAnyEquality || identifies(translate(innerSide, inner)));
    if (ties) pairs.push({ left: translate(outerSide, outer), right: translate(innerSide, inner) });
    else others.push(node);
  }
  return { pairs, others };
};

const TOO_CORRELATED =
  'With this condition, a subquery is a plain EXISTS, or one value of count, sum, avg, min or max without GROUP BY. Write it so, or JOIN the table.';

const checkPlainSubquery = (link: SubLink, select: SelectStmt, calls: readonly FuncCall[]): void => {
  const { groupClause, havingClause, distinctClause, limitCount, limitOffset, targetList } = select;
  const hasFurtherClause = groupClause ?? havingClause ?? distinctClause ?? limitCount ?? limitOffset;
  const isScalar = link.subLinkType === 'EXPR_SUBLINK' && calls.length > 0 && targetList?.length === 1;
  const isExists = link.subLinkType === 'EXISTS_SUBLINK' && calls.length === 0;
  if (hasFurtherClause || !(isScalar || isExists)) throw new Refusal('SqlUnsupported', TOO_CORRELATED, link);
};

/** Without rows a count is zero, and any other aggregate is a NULL of its result's type. */
const overNoRows = (fn: string, result: Expression, { facts }: PersonRelation): Expression =>
  fn.startsWith('count') ? integer(0) : constant(valuesOf(result, facts).type as ValueType, null);

/** Translates a scalar subquery's column, once the value of each aggregate call is known. */
const selectedValue = (
  select: SelectStmt,
  calls: readonly FuncCall[],
  callValues: readonly Value[],
  outer: Scope,
): Value => {
  const scope: Scope = {
    ...outer,
    computed: (node) => callValues[calls.indexOf(as('FuncCall', node)!)] ?? outer.computed?.(node),
  };
  const value = translate(targetsOf(select)[0]!.val!, scope);
  outer.relation = scope.relation;
  return value;
};

/**
 * EXISTS, or a scalar subquery with aggregates, under any condition on the outer row. `inner` has
 * the rows of its FROM, and `conditions` are the rest of its WHERE.
 */
export const overPairs = (
  link: SubLink,
  select: SelectStmt,
  outer: Scope,
  { scope: inner, conditions }: { readonly scope: Scope; readonly conditions: readonly Node[] },
): Value => {
  const calls = aggregateCalls(select.targetList, outer.context.postgres);
  checkPlainSubquery(link, select, calls);
  const isOwn = (node: Node): boolean => bindsAll(node, inner.bindings);
  const correlated = conditions.filter((node) => !isOwn(node));
  refuseSubqueries([correlated, calls]);
  const ownCondition = and(...conditions.filter(isOwn).map((node) => condition(node, inner)));
  const { pairs, others } = tyingPairs(correlated, outer, inner);
  checkSamePerson(pairs, outer, link);

  const prepared = prepareProduct(outer, { ...inner, relation: filter(inner.relation, ownCondition) }, pairs, link);
  const bindings = besideOuter(prepared.bindingsWhere(TRUE), outer);
  const both: Scope = { context: inner.context, relation: prepared.both.relation, bindings };
  const on = and(prepared.holds, ...others.map((node) => condition(node, both)));
  const { aggregates, values } = aggregatesOfCalls(both, calls);
  const { relation, found, results } = withMatches(prepared.rows, prepared.factor, on, aggregates);
  outer.relation = relation;
  if (link.subLinkType === 'EXISTS_SUBLINK') return booleanValue(found);

  const callValues = values(({ name, fn }) => {
    const result = results[aggregates.findIndex((one) => one.name === name)]!;
    return call('case', found, result, overNoRows(fn, result, relation));
  });
  return selectedValue(select, calls, callValues, outer);
};

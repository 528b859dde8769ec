/** Joins and subqueries that pair a subject's rows with several rows of the same subject. */
import type { Node, SelectStmt, SubLink } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import type { Expression, ValueType } from '@scs/protocol/sql';
import { as, binaryOperation, findOwn, locationOf, targetsOf } from '../postgres/syntax-tree.ts';
import { valuesOf } from '../algebra/facts.ts';
import { factorOf, isLimited, leftProduct, product, withMatches, type Equality } from '../algebra/product.ts';
import { carriedValue, filter, type PersonRelation } from '../algebra/relation.ts';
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

/** The condition that a subject is not NULL. A table's own key is compared by the product. */
const isPresent = ({ type, expression, source }: Value, { facts }: PersonRelation): Expression => {
  if (type === 'subject') return expression;
  return !source && valuesOf(expression, facts).nullable ? isNotNull(expression) : TRUE;
};

const LATE_EQUALITY =
  "This join limits a person's rows before it compares columns that are no keys. To compare them first, declare subject:, key: or links: in the file of one of its tables.";

/** A product compares values of one type. */
const equalityOf = (pair: Pair, left: Scope, right: Scope, at: object): Equality => {
  const sides = unify([pair.left, pair.right], left, at).map(({ expression }) => expression);
  const types = [left, right].map(({ relation }, i) => valuesOf(sides[i]!, relation.facts).type);
  const [first, second] = sides.map((one, i) =>
    types[i] === 'integer' && types.includes('decimal') ? call('toDecimal', one) : one,
  );
  return { left: first!, right: second! };
};

/** The rows of `right` as a factor of products with `left`. */
const asFactor = (left: Scope, right: Scope, pairs: readonly Pair[], at: object) => {
  const tying = pairs.filter((pair) => identifies(pair.left));
  const others = pairs.filter((pair) => !identifies(pair.left));
  const keys = tying.filter((pair) => pair.left.type === 'key');
  const values = [...right.bindings.map(({ value }) => value), ...others.map((pair) => pair.right)];
  const location = locationOf(at);
  const present = filter(right.relation, and(...tying.map((pair) => isPresent(pair.right, right.relation))));
  const equalities = {
    tying: keys.map((pair) => ({ left: pair.left.expression, right: pair.right.expression })),
    further: left.context.hasDeclaredKeys ? others.map((pair) => equalityOf(pair, left, right, at)) : [],
  };
  const { left: rows, factor, carried } = factorOf(left.relation, present, equalities, expressionsOf(values), location);
  const bindingsWhere = (matched: Expression): Binding[] =>
    right.bindings.map((one, i) => ({ ...one, value: carriedValue(one.value, carried[i]!, matched) }));
  const both: Scope = {
    ...left,
    relation: product(rows, factor),
    bindings: [...left.bindings, ...bindingsWhere(TRUE)],
  };
  if (!left.context.hasDeclaredKeys && others.length > 0 && isLimited(both.relation))
    left.context.warnings.push(noteOf('late-equality', LATE_EQUALITY));
  const compared = values.map((value, i) => carriedValue(value, carried[i]!, TRUE)).slice(right.bindings.length);
  const holds = and(
    ...tying.map((pair) => isPresent(pair.left, left.relation)),
    ...others.map((pair, i) => compare('=', pair.left, compared[i]!, both, at)),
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
  const { rows, factor, both, holds, bindingsWhere } = asFactor(left, right, pairs, at);
  const on = and(holds, ...conditions.map((node) => condition(node, both)));
  const { relation, matched } =
    kind === 'left' ? leftProduct(rows, factor, on) : { relation: filter(both.relation, on), matched: TRUE };
  return { relation, matched, bindings: bindingsWhere(matched) };
};

/** Takes the equalities that a product applies out of a subquery's conditions. */
const tyingPairs = (conditions: readonly Node[], outer: Scope, inner: Scope) => {
  const takesAny = outer.context.hasDeclaredKeys;
  const isInner = (node: Node): boolean => (takesAny || 'ColumnRef' in node) && isOver(node, inner.bindings);
  const isOuter = (node: Node): boolean => findOwn('ColumnRef', node).length > 0 && !bindsAny(node, inner.bindings);
  const pairs: Pair[] = [];
  const others = conditions.filter((node) => {
    const { operator, left = node, right = node } = binaryOperation(node) ?? {};
    const [innerSide, outerSide] = isInner(left) ? [left, right] : [right, left];
    const ties =
      operator === '=' &&
      isInner(innerSide) &&
      isOuter(outerSide) &&
      (takesAny || identifies(translate(innerSide, inner)));
    if (ties) pairs.push({ left: translate(outerSide, outer), right: translate(innerSide, inner) });
    return !ties;
  });
  return { pairs, others };
};

const TOO_CORRELATED =
  'With this condition, a subquery is a plain EXISTS, or one value of count, sum, avg, min or max without GROUP BY. Write it so, or JOIN the table.';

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
  const { groupClause, havingClause, distinctClause, limitCount, limitOffset, targetList } = select;
  const calls = aggregateCalls(targetList, outer.context.postgres);
  const isScalar = link.subLinkType === 'EXPR_SUBLINK' && calls.length > 0 && targetList?.length === 1;
  const isExists = link.subLinkType === 'EXISTS_SUBLINK' && calls.length === 0;
  if ((groupClause ?? havingClause ?? distinctClause ?? limitCount ?? limitOffset) || !(isScalar || isExists))
    throw new Refusal('SqlUnsupported', TOO_CORRELATED, link);
  const isOwn = (node: Node): boolean => bindsAll(node, inner.bindings);
  const correlated = conditions.filter((node) => !isOwn(node));
  refuseSubqueries([correlated, calls]);
  const kept = and(...conditions.filter(isOwn).map((node) => condition(node, inner)));
  const { pairs, others } = tyingPairs(correlated, outer, inner);
  checkSamePerson(pairs, outer, link);
  const side = asFactor(outer, { ...inner, relation: filter(inner.relation, kept) }, pairs, link);
  const own = side.bindingsWhere(TRUE);
  const both: Scope = { context: inner.context, relation: side.both.relation, bindings: besideOuter(own, outer) };
  const on = and(side.holds, ...others.map((node) => condition(node, both)));
  const { aggregates, values } = aggregatesOfCalls(both, calls);
  const { relation, found, results } = withMatches(side.rows, side.factor, on, aggregates);
  outer.relation = relation;
  if (isExists) return booleanValue(found);
  const computed = values(({ name, fn }) => {
    const result = results[aggregates.findIndex((one) => one.name === name)]!;
    const none = fn.startsWith('count')
      ? integer(0)
      : constant(valuesOf(result, relation.facts).type as ValueType, null);
    return call('case', found, result, none);
  });
  const after: Scope = {
    ...outer,
    computed: (node) => computed[calls.indexOf(as('FuncCall', node)!)] ?? outer.computed?.(node),
  };
  const value = translate(targetsOf(select)[0]!.val!, after);
  outer.relation = after.relation;
  return value;
};

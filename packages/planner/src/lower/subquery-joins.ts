/**
 * Joins a planned subquery over private rows to the outer rows. For IN and EXISTS it is first
 * grouped by the compared columns, so that no outer row multiplies. In each pair of values, `left`
 * belongs to the outer query and `right` to the subquery.
 */
import type { Node, SubLink } from 'libpg-query';
import { msg } from '@scs/protocol/core';
import type { Aggregate, Expression } from '@scs/protocol/sql';
import { as } from '../postgres/syntax-tree.ts';
import { checkSamePerson, tiesPerson, type Pair } from './same-person.ts';
import { joinOnPairs } from './subject-joins.ts';
import { checkIntervalKeys, compare, unify } from './operators.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { meetsFault } from '../known-faults.ts';
import { asksOnlyIfTrue } from './two-valued.ts';
import { aggregate, filter, join, type PersonRelation } from '../algebra/relation.ts';
import { translate, type PrivateQuery, type Scope } from '../bind/scope.ts';
import {
  and,
  booleanValue,
  call,
  column,
  constant,
  FALSE,
  identifies,
  isNotNull,
  misusedIdentity,
  onlyIf,
  or,
  TRUE,
  type Value,
} from '../algebra/value.ts';

/** A condition of the subquery that compares one of its expressions with one of the outer query. */
export interface Correlation {
  readonly operator: string;
  readonly inner: Node;
  readonly outer: Node;
}

const TOO_CORRELATED = msg`This subquery can refer to the outer row by equalities only. Write EXISTS, or compute the value for each ${SUBJECT} in WITH and JOIN it.`;
export const tooCorrelated = (at: object): Refusal =>
  new Refusal('SqlUnsupported', TOO_CORRELATED, at, { kind: 'tooCorrelated' });

/** The expressions on the left of IN. Other subqueries have none. */
export const testedNodes = ({ testexpr }: SubLink): Node[] => {
  if (!testexpr) return [];
  return as('RowExpr', testexpr)?.args ?? [testexpr];
};

/** Throws unless the subquery selects as many columns as its place needs. */
export const checkWidth = (link: SubLink, width: number): void => {
  const expected = link.testexpr ? testedNodes(link).length : 1;
  if (link.subLinkType === 'EXISTS_SUBLINK' || width === expected) return;
  const columns = expected === 1 ? 'one column' : `${expected} columns`;
  throw new Refusal('SqlInvalid', `The subquery must select ${columns}.`, link.subselect);
};

/**
 * The pairs that become join keys. Subjects need none, because every join stays within a person.
 */
export const keyPairs = (pairs: readonly Pair[]): Pair[] => pairs.filter(({ right }) => right.type !== 'subject');
/** The condition that the subjects on one side of the pairs are not NULL. */
export const subjectsPresent = (pairs: readonly Pair[], side: keyof Pair): Expression =>
  and(...pairs.filter(({ right }) => right.type === 'subject').map((pair) => pair[side].expression));

/** Whether `rows` has a row that matches the pairs, and aggregates of the matching rows. */
const lookUp = (
  scope: Scope,
  rows: PersonRelation,
  pairs: readonly Pair[],
  parts: readonly Omit<Aggregate, 'name'>[],
  at: SubLink,
): { found: Expression; results: readonly Expression[] } => {
  const keys = keyPairs(pairs);
  for (const { left, right } of keys) checkIntervalKeys([left, right], at);
  const aggregates = parts.map((part, i) => ({ name: `_found${rows.depth}_${i}`, ...part }));
  const keyValues = keys.map(({ right }) => right.expression);
  const grouped = aggregate(filter(rows, subjectsPresent(pairs, 'right')), keyValues, aggregates, at.location);
  if (new Set(grouped.keys).size < keys.length) throw tooCorrelated(at);
  const outerKeys = keys.map(({ left }) => left.expression);
  const carried = aggregates.map(({ name }) => column(name));
  const joined = join('left', scope.relation, grouped.relation, outerKeys, carried);
  scope.relation = joined.relation;
  return { found: and(joined.matched, subjectsPresent(pairs, 'left')), results: joined.carried };
};

const decidingExtremes = (operator: string): ('min' | 'max')[] => {
  if (operator === '<>') return ['min', 'max'];
  return operator.startsWith('<') ? ['min'] : ['max'];
};

/**
 * EXISTS with one inequality. Some row has `inner > outer` exactly if the largest one has, and
 * likewise for the other operators.
 */
const existsComparing = (
  scope: Scope,
  rows: PersonRelation,
  pairs: readonly Pair[],
  operator: string,
  { left, right }: Pair,
  at: SubLink,
): Expression => {
  if (identifies(right)) throw misusedIdentity(right, at);
  const parts = decidingExtremes(operator).map((fn) => ({ fn, value: right.expression }));
  const { found, results } = lookUp(scope, rows, pairs, parts, at);
  const holds = or(...results.map((expression) => compare(operator, { ...right, expression }, left, scope, at)));
  return and(found, call('same', holds, TRUE));
};

/** IN is NULL, not false, where a NULL on either side could have been the match. */
const isIn = (
  scope: Scope,
  rows: PersonRelation,
  tested: readonly Pair[],
  correlated: readonly Pair[],
  at: SubLink,
): Expression => {
  const { found } = lookUp(scope, rows, [...tested, ...correlated], [], at);
  // A key is a value like any other once the subquery's own conditions choose the person.
  const keyIsValue = tested.length === 1 && tiesPerson(correlated, scope);
  if (keyIsValue && tested[0]!.left.type === 'key' && !asksOnlyIfTrue(at, scope.context)) meetsFault('nullKeysInIn');
  const values = tested.filter(({ left }) => !identifies(left) || (keyIsValue && left.type === 'key'));
  if (values.length === 0) {
    const known = tested.map(({ left }) => (left.type === 'subject' ? left.expression : isNotNull(left.expression)));
    return onlyIf(and(...known), booleanValue(found)).expression;
  }
  if (values.length > 1) throw tooCorrelated(at);
  const { left, right } = values[0]!;
  const samePerson = [...tested.filter((pair) => pair !== values[0]), ...correlated];
  const anyNull = lookUp(scope, rows, samePerson, [{ fn: 'max', value: call('isNull', right.expression) }], at);
  const isUnknown = and(anyNull.found, or(call('isNull', left.expression), anyNull.results[0]!));
  return call('case', found, TRUE, isUnknown, constant('boolean', null), FALSE);
};

/** Joins a planned subquery. Its last columns are the inner sides of the correlations. */
export const ofPrivateQuery = (
  link: SubLink,
  { relation, columns }: PrivateQuery,
  correlations: readonly Correlation[],
  scope: Scope,
): Value => {
  const selected = columns.slice(0, columns.length - correlations.length).map(({ value }) => value);
  checkWidth(link, selected.length);
  const compared = correlations.map(({ operator, outer }, i) => ({
    operator,
    left: translate(outer, scope),
    right: columns[selected.length + i]!.value,
  }));
  const equal = compared.filter(({ operator }) => operator === '=');
  const [unequal, ...surplus] = compared.filter(({ operator }) => operator !== '=');
  const tested = testedNodes(link).map((node, i): Pair => {
    const [left, right] = [translate(node, scope), selected[i]!];
    const takesType = left.type === 'unknown' && !identifies(right);
    return { left: takesType ? unify([left, right], scope, node)[0]! : left, right };
  });
  checkSamePerson([...tested, ...equal], scope, link);
  if (surplus.length > 0 || (unequal && link.subLinkType !== 'EXISTS_SUBLINK')) throw tooCorrelated(link);
  if (unequal) return booleanValue(existsComparing(scope, relation, equal, unequal.operator, unequal, link));
  if (link.subLinkType === 'EXISTS_SUBLINK') return booleanValue(lookUp(scope, relation, equal, [], link).found);
  if (link.testexpr) return booleanValue(isIn(scope, relation, tested, equal, link));
  const { values, holds } = joinOnPairs('left', scope, relation, equal, selected, link);
  return onlyIf(holds, values[0]!);
};

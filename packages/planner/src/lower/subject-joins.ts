/**
 * Joins two relations of private rows. Every join stays within one person. A pair is an equality
 * between a value of each side. `joinPrivate` picks the plan's operator:
 * - `join`, if one side has at most one row for each match;
 * - a product, if several rows can match several within a Vault;
 * - a pairing in the joiner, which matches people across Vaults (`report.matching`).
 */
import type { Node } from 'libpg-query';
import { msg } from '@scs/protocol/core';
import type { Expression } from '@scs/protocol/sql';
import { sideOf } from '../algebra/product.ts';
import { isOnlyOver, isOver, sidesOf, usedColumn } from './equalities.ts';
import { pairRows } from './federated-joins.ts';
import { locationOf } from '../postgres/syntax-tree.ts';
import { checkIntervalKeys, compare, condition } from './operators.ts';
import { multiplyRows } from './products.ts';
import { allRowsOf } from './unions.ts';
import { checkSamePerson, type Pair } from './same-person.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import {
  ANYBODY,
  carriedValue,
  filter,
  groupedBy,
  hasOneRowPerSubject,
  isGrouped,
  join,
  joinAny,
  scan,
  subjectsIn,
  type PersonRelation,
} from '../algebra/relation.ts';
import { translate, type Binding, type Context, type Scope } from '../bind/scope.ts';
import { isAlwaysTrue } from '../algebra/facts.ts';
import { keyAmong } from '../algebra/one-row.ts';
import { asUnique } from '../algebra/window.ts';
import { tablesUnder } from '../algebra/tables-read.ts';
import { and, columnsIn, expressionsOf, not, onlyIf, or, TRUE, withOrigin, type Value } from '../algebra/value.ts';

export const applyConditions = (scope: Scope, conditions: readonly Node[]): Scope => {
  const where = withOrigin(and(...conditions.map((node) => condition(node, scope))), locationOf(conditions));
  return { ...scope, relation: filter(scope.relation, where) };
};

/** The relation in the form in which it can be the right side of a join on these pairs. */
const asRightSide = (relation: PersonRelation, pairs: readonly Pair[]): PersonRelation =>
  asUnique(
    relation,
    pairs.flatMap(({ right }) => (right.type === 'key' ? columnsIn(right.expression) : [])),
  );

/**
 * For each column that makes `relation` unique, the pair that fixes it. Undefined if rows could
 * multiply.
 */
const keyPairs = (relation: PersonRelation, pairs: readonly Pair[]): Pair[] | undefined => {
  const found = asRightSide(relation, pairs).uniqueBy?.map((key) =>
    pairs.find(({ right }) => right.expression.op === 'column' && right.expression.name === key),
  );
  return found?.every((pair) => pair !== undefined) ? found : undefined;
};

/** The key that the catalogue declares for the rows, if their side of the pairs covers it. */
const keyOfSide = (rows: PersonRelation, pairs: readonly Pair[], side: keyof Pair): readonly string[] | undefined =>
  keyAmong(rows, expressionsOf(sideOf(side, pairs)));

const groupedByKey = (rows: PersonRelation, pairs: readonly Pair[]): PersonRelation => {
  const key = keyOfSide(rows, pairs, 'right');
  return key ? groupedBy(rows, key) : rows;
};

/**
 * Joins `rows` to the scope's relation, and gives its `values` as they are there. `holds` is the
 * part of the pairs' equality that the join itself doesn't check.
 */
export const joinOnPairs = (
  kind: 'inner' | 'left',
  scope: Scope,
  rows: PersonRelation,
  pairs: readonly Pair[],
  values: readonly Value[],
  at: object,
): { values: Value[]; holds: Expression } => {
  const right = keyPairs(rows, pairs) ? rows : groupedByKey(rows, pairs);
  const keys = keyPairs(right, pairs);
  if (!keys) {
    const message =
      "One side of a join must have a single row for each match, or rows would multiply. GROUP BY exactly the join's columns on the joined side, and keep others with max(...), or write IN or EXISTS.";
    throw new Refusal('SqlUnsupported', message, at);
  }
  for (const key of keys) checkIntervalKeys([key.left, key.right], at);
  const others = pairs.filter((pair) => !keys.includes(pair));
  const wanted = [...values, ...others.map((pair) => pair.right)];
  const ofLeft = expressionsOf(sideOf('left', keys));
  const joined = join(kind, scope.relation, asRightSide(right, pairs), ofLeft, expressionsOf(wanted));
  // An inner join is a filter over the operator `join`.
  const { operator } = kind === 'inner' ? joined.relation.inputs[0]! : joined.relation;
  withOrigin(operator, locationOf(at));
  scope.relation = joined.relation;
  const results = wanted.map((value, i) => carriedValue(value, joined.carried[i]!, joined.matched));
  const compared = results.slice(values.length);
  const equalities = others.map((pair, i) => {
    // A subject's expression says whether it is not NULL. The join matches the person already.
    if (pair.left.type === 'subject' && pair.right.expression === TRUE) return pair.left.expression;
    return compare('=', pair.left, compared[i]!, scope, at);
  });
  return { values: results.slice(0, values.length), holds: and(...equalities) };
};

/** One row for each person who has a row in either relation. Each has at most one row a person. */
export const joinEither = (
  context: Context,
  sides: readonly { relation: PersonRelation; values: readonly Value[] }[],
): { relation: PersonRelation; values: Value[][] } => {
  const [name, ...others] = tablesUnder(sides.map((side) => side.relation));
  const isOfOneTable = others.length === 0 && !context.report.matching;
  const table = isOfOneTable ? context.tables.find((one) => one.name === name) : undefined;
  const carrying = sides.map(({ relation, values }) => ({ relation, carried: expressionsOf(values) }));
  const { relation, joins } = joinAny(table ? subjectsIn(scan(table)) : ANYBODY, carrying);
  return {
    relation,
    values: sides.map(({ values }, side) =>
      values.map((value, i) => carriedValue(value, joins[side]!.carried[i]!, joins[side]!.matched)),
    ),
  };
};

const withValues = (bindings: readonly Binding[], values: readonly Value[]): Binding[] =>
  bindings.map((one, i) => ({ ...one, value: values[i]! }));
const valuesIn = ({ bindings }: Scope): Value[] => bindings.map(({ value }) => value);

/** Takes the equalities between both sides out of the conditions. */
const splitConditions = (conditions: readonly Node[], left: Scope, right: Scope): { pairs: Pair[]; others: Node[] } => {
  const pairs: Pair[] = [];
  const others: Node[] = [];
  for (const node of conditions) {
    const sides = sidesOf(node, left.bindings, right.bindings);
    if (sides) pairs.push({ left: translate(sides[0], left), right: translate(sides[1], right) });
    else others.push(node);
  }
  return { pairs, others };
};

export interface JoinRequest {
  readonly kind: 'inner' | 'left' | 'full';
  readonly using: readonly string[];
  readonly conditions: readonly Node[];
  readonly at: Node;
  /** Conditions that the joined rows must meet later on. */
  readonly later: readonly Node[];
}

export interface JoinResult {
  readonly relation: PersonRelation;
  readonly left: readonly Binding[];
  readonly right: readonly Binding[];
  /** Conditions of an inner join that are still to be applied. */
  readonly others: readonly Node[];
}

/**
 * Refuses a FULL JOIN on a subject that may be NULL. A row whose identifier is NULL matches
 * nothing, so its person would need a second row.
 */
const checkNeverNull = (pair: Pair, left: Scope, right: Scope, at: Node): void => {
  const isThere = ({ expression }: Value, { relation }: Scope): boolean => isAlwaysTrue(expression, relation.facts);
  if (isThere(pair.left, left) && isThere(pair.right, right)) return;
  const message = msg`After an outer join this ${SUBJECT} can be NULL, and FULL JOIN would count such a person twice. Write USING (${SUBJECT}) in each of the joins.`;
  throw new Refusal('SqlUnsupported', message, at);
};

/** A join whose equalities are known. Its `conditions` are the others. */
interface EquiJoin extends JoinRequest {
  readonly left: Scope;
  readonly right: Scope;
  readonly pairs: readonly Pair[];
}

const mirrored = (pairs: readonly Pair[]): Pair[] => pairs.map(({ left, right }) => ({ left: right, right: left }));

/** Plans an inner join with its sides exchanged, and gives each side's bindings their old place. */
const withSidesSwapped = (plan: (swapped: EquiJoin) => JoinResult, equiJoin: EquiJoin): JoinResult => {
  const { left, right, pairs } = equiJoin;
  const joined = plan({ ...equiJoin, left: right, right: left, pairs: mirrored(pairs) });
  return { ...joined, left: joined.right, right: joined.left };
};

const isAcrossVaults = ({ left, pairs }: EquiJoin): boolean =>
  left.context.report.matching !== undefined && pairs.every((pair) => pair.left.type !== 'key');

const fullJoinOfSingleRows = ({ left, right }: EquiJoin): JoinResult => {
  const sides = [left, right].map((side) => ({ relation: side.relation, values: valuesIn(side) }));
  const { relation, values } = joinEither(left.context, sides);
  return {
    relation,
    left: withValues(left.bindings, values[0]!),
    right: withValues(right.bindings, values[1]!),
    others: [],
  };
};

const fullJoinByProducts = ({ left, right, at }: EquiJoin): JoinResult => {
  const { context } = left;
  const first = multiplyRows('left', { context, relation: ANYBODY, bindings: [] }, left, [], [], at);
  const second = multiplyRows('left', { context, relation: first.relation, bindings: [] }, right, [], [], at);
  const either = filter(second.relation, or(first.matched, second.matched));
  return { relation: either, left: first.bindings, right: second.bindings, others: [] };
};

/** The rows of a LEFT JOIN, and then the right side's rows without a match. */
const fullJoinInJoiner = ({ left, right, pairs, conditions, at }: EquiJoin): JoinResult => {
  checkNeverNull(
    pairs.find((pair) => pair.left.type === 'subject')!,
    left,
    right,
    at,
  );
  const ofLeft = pairRows('left', left, right, pairs, conditions, at);
  const ofRight = pairRows('left', right, left, mirrored(pairs), conditions, at);
  const rowsOf = (relation: PersonRelation, ...sides: Pick<Scope, 'bindings'>[]) => ({
    relation,
    values: sides.flatMap(({ bindings }) => bindings.map(({ value }) => value)),
  });
  const unmatched = filter(ofRight.relation, not(ofRight.matched));
  const { relation, values } = allRowsOf(
    rowsOf(ofLeft.relation, left, ofLeft),
    rowsOf(unmatched, ofRight, right),
    left.context,
    at,
  );
  const [leftValues, rightValues] = [values.slice(0, left.bindings.length), values.slice(left.bindings.length)];
  // This filter drops nothing. It tells later steps that coalesce of both identifiers is never NULL.
  const [first, second] = [leftValues, rightValues].map(
    (side) => side.find(({ type }) => type === 'subject')!.expression,
  );
  const isNeverNull = [left, right].every(
    (side) => valuesIn(side).find(({ type }) => type === 'subject')!.expression === TRUE,
  );
  return {
    relation: isNeverNull ? filter(relation, or(first!, second!)) : relation,
    left: withValues(left.bindings, leftValues),
    right: withValues(right.bindings, rightValues),
    others: [],
  };
};

/** FULL JOIN on the subject: everybody, with the rows that they have on each side. */
const fullJoin = (equiJoin: EquiJoin): JoinResult => {
  const { left, right, pairs, conditions, at } = equiJoin;
  const areSingle = hasOneRowPerSubject(left.relation) && hasOneRowPerSubject(right.relation);
  const isOnSubjectAlone = pairs.length + conditions.length <= 1 && pairs[0]!.left.type !== 'key';
  if (isAcrossVaults(equiJoin) && !(isOnSubjectAlone && areSingle)) return fullJoinInJoiner(equiJoin);
  if (!isOnSubjectAlone)
    throw new Refusal('SqlUnsupported', msg`FULL JOIN joins on ${SUBJECT} alone. Use FILTER in one query.`, at);
  checkNeverNull(pairs[0]!, left, right, at);
  return areSingle ? fullJoinOfSingleRows(equiJoin) : fullJoinByProducts(equiJoin);
};

/** A table with one row for each subject has one for each value of its keys too. */
const alsoUniqueBy = (scope: Scope, values: readonly Value[]): Scope => {
  const { relation } = scope;
  const keys = values.flatMap(({ type, expression }) => (type === 'key' ? columnsIn(expression) : []));
  if (!relation.uniqueBy || isGrouped(relation)) return scope;
  return { ...scope, relation: { ...relation, uniqueBy: [...new Set([...relation.uniqueBy, ...keys])] } };
};

/** The side with those of the conditions applied that read only its own columns. */
const narrowed = (side: Scope, other: Scope, conditions: readonly Node[]): Scope => {
  const own = conditions.filter((node) => isOnlyOver(node, side.bindings, other.bindings));
  return applyConditions({ ...side }, own);
};

/**
 * Joins by a product, which may limit each row's matches. Each side's own conditions are applied
 * first, so that rows which fail them don't use up the limit.
 */
const joinByProduct = ({ kind, left, right, pairs, conditions, later, at }: EquiJoin): JoinResult => {
  const all = [...conditions, ...later];
  const { relation, bindings } =
    kind === 'inner'
      ? multiplyRows(kind, narrowed(left, right, all), narrowed(right, left, all), pairs, [], at)
      : multiplyRows('left', narrowed(left, right, later), narrowed(right, left, conditions), pairs, conditions, at);
  return { relation, left: left.bindings, right: bindings, others: kind === 'inner' ? conditions : [] };
};

const joinInJoiner = (kind: 'inner' | 'left', { left, right, pairs, conditions, at }: EquiJoin): JoinResult => {
  // The conditions of an inner join come afterwards, where they may also hold subqueries.
  const { relation, bindings } = pairRows(kind, left, right, pairs, kind === 'left' ? conditions : [], at);
  return { relation, left: left.bindings, right: bindings, others: kind === 'left' ? [] : conditions };
};

const innerJoinToUnique = ({ left, right, pairs, conditions, at }: EquiJoin): JoinResult => {
  const { values, holds } = joinOnPairs('inner', left, right.relation, pairs, valuesIn(right), at);
  const relation = filter(left.relation, holds);
  return { relation, left: left.bindings, right: withValues(right.bindings, values), others: conditions };
};

/** The right side's own conditions filter it first. Where another fails, its columns are NULL. */
const leftJoinToUnique = ({ left, right, pairs, conditions, at }: EquiJoin): JoinResult => {
  const rightConditions = conditions.filter((node) => isOver(node, right.bindings));
  const otherConditions = conditions.filter((node) => !rightConditions.includes(node));
  const ownCondition = and(...rightConditions.map((node) => condition(node, right)));
  const { values, holds } = joinOnPairs('left', left, filter(right.relation, ownCondition), pairs, valuesIn(right), at);
  const both: Scope = { ...left, bindings: [...left.bindings, ...withValues(right.bindings, values)] };
  const matches = and(holds, ...otherConditions.map((node) => condition(node, both)));
  const matching = values.map((value) => onlyIf(matches, value));
  return { relation: both.relation, left: left.bindings, right: withValues(right.bindings, matching), others: [] };
};

/** Collects the equalities of USING and ON. Throws unless they tie both sides to one person. */
const equiJoinOf = (first: Scope, second: Scope, request: JoinRequest): EquiJoin => {
  const { using, conditions, at } = request;
  const named = (scope: Scope, name: string): Value => usedColumn(name, scope.bindings, at).value;
  const { pairs: equalities, others } = splitConditions(conditions, first, second);
  const pairs = [...using.map((name) => ({ left: named(first, name), right: named(second, name) })), ...equalities];
  checkSamePerson(pairs, first, at);
  const left = alsoUniqueBy(first, sideOf('left', pairs));
  const right = alsoUniqueBy(second, sideOf('right', pairs));
  return { ...request, conditions: others, left, right, pairs };
};

/** Joins two sides of private rows, by the simplest operator that their keys allow. */
export const joinPrivate = (first: Scope, second: Scope, request: JoinRequest): JoinResult => {
  const equiJoin = equiJoinOf(first, second, request);
  const { kind, left, right, pairs } = equiJoin;
  if (kind === 'full') return fullJoin(equiJoin);

  // A unique side goes on the right.
  if (keyPairs(right.relation, pairs))
    return kind === 'inner' ? innerJoinToUnique(equiJoin) : leftJoinToUnique(equiJoin);
  if (kind === 'inner' && keyPairs(left.relation, mirrored(pairs)))
    return withSidesSwapped(innerJoinToUnique, equiJoin);

  // Without a unique side, rows multiply: by a product in one Vault, or else in the joiner.
  if (isAcrossVaults(equiJoin)) return joinInJoiner(kind, equiJoin);
  // A product costs least with the single rows on its right.
  const swaps =
    kind === 'inner' && keyOfSide(left.relation, pairs, 'left') && !keyOfSide(right.relation, pairs, 'right');
  return swaps ? withSidesSwapped(joinByProduct, equiJoin) : joinByProduct(equiJoin);
};

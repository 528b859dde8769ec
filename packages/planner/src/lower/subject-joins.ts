/** Joins two relations of private rows. Every join stays within one person. */
import type { Node } from 'libpg-query';
import type { Expression } from '@scs/protocol/sql';
import { sideOf } from '../algebra/product.ts';
import { isOnlyOver, isOver, sidesOf, usedColumn } from './equalities.ts';
import { pairRows } from './federated-joins.ts';
import { locationOf } from '../postgres/syntax-tree.ts';
import { compare, condition } from './operators.ts';
import { multiplyRows } from './products.ts';
import { checkSamePerson, type Pair } from './same-person.ts';
import { Refusal } from '../refusal.ts';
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
import { and, columnsIn, expressionsOf, onlyIf, or, TRUE, withOrigin, type Value } from '../algebra/value.ts';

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
  const others = pairs.filter((pair) => !keys.includes(pair));
  const wanted = [...values, ...others.map((pair) => pair.right)];
  const ofLeft = expressionsOf(sideOf('left', keys));
  const joined = join(kind, scope.relation, asRightSide(right, pairs), ofLeft, expressionsOf(wanted));
  withOrigin((kind === 'inner' ? joined.relation.inputs[0]! : joined.relation).operator, locationOf(at));
  scope.relation = joined.relation;
  const results = wanted.map((value, i) => carriedValue(value, joined.carried[i]!, joined.matched));
  const equalities = others.map(({ left }, i) => {
    const other = results[values.length + i]!;
    return left.type === 'subject' && others[i]!.right.expression === TRUE
      ? left.expression
      : compare('=', left, other, scope, at);
  });
  return { values: results.slice(0, values.length), holds: and(...equalities) };
};

/** One row for each person who has a row in either relation. Each has at most one row a person. */
export const joinEither = (
  context: Context,
  sides: readonly { relation: PersonRelation; values: readonly Value[] }[],
) => {
  const [name, ...others] = tablesUnder(sides.map((side) => side.relation));
  const table = others.length === 0 && !context.report.matching && context.tables.find((one) => one.name === name);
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
  const others = conditions.filter((node) => {
    const sides = sidesOf(node, left.bindings, right.bindings);
    if (sides) pairs.push({ left: translate(sides[0], left), right: translate(sides[1], right) });
    return !sides;
  });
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
  const message =
    'After an outer join this subject can be NULL, and FULL JOIN would count such a person twice. Write USING (subject) in each of the joins.';
  throw new Refusal('SqlUnsupported', message, at);
};

/** FULL JOIN on the subject: everybody, with the rows that they have on each side. */
const joinFully = (left: Scope, right: Scope, at: Node): JoinResult => {
  let relation = ANYBODY;
  const [first, second] = [left, right].map((side) => {
    const joined = multiplyRows('left', { context: left.context, relation, bindings: [] }, side, [], [], at);
    relation = joined.relation;
    return joined;
  });
  const either = filter(relation, or(first!.matched, second!.matched));
  return { relation: either, left: first!.bindings, right: second!.bindings, others: [] };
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
 * Joins by a product. A limit counts only the rows that are left, so each side's own conditions
 * come first.
 */
const joinMultiplying = (left: Scope, right: Scope, pairs: readonly Pair[], request: JoinRequest): JoinResult => {
  const { kind, conditions, later, at } = request;
  const all = [...conditions, ...later];
  const { relation, bindings } =
    kind === 'inner'
      ? multiplyRows(kind, narrowed(left, right, all), narrowed(right, left, all), pairs, [], at)
      : multiplyRows('left', narrowed(left, right, later), narrowed(right, left, conditions), pairs, conditions, at);
  return { relation, left: left.bindings, right: bindings, others: kind === 'inner' ? conditions : [] };
};

/** Joins two sides of private rows, by the simplest operator that their keys allow. */
export const joinPrivate = (first: Scope, second: Scope, request: JoinRequest): JoinResult => {
  const { kind, using, conditions, at } = request;
  const named = (scope: Scope, name: string): Value => usedColumn(name, scope.bindings, at).value;
  const { pairs: equalities, others } = splitConditions(conditions, first, second);
  const pairs = [...using.map((name) => ({ left: named(first, name), right: named(second, name) })), ...equalities];
  checkSamePerson(pairs, first, at);
  const left = alsoUniqueBy(first, sideOf('left', pairs));
  const right = alsoUniqueBy(second, sideOf('right', pairs));
  const isAcrossVaults = left.context.report.matching !== undefined && pairs.every((pair) => pair.left.type !== 'key');
  if (kind === 'full') {
    const areSingle = [left, right].every(({ relation }) => hasOneRowPerSubject(relation));
    if (pairs.length + others.length > 1 || pairs[0]!.left.type === 'key' || (isAcrossVaults && !areSingle)) {
      const takes = isAcrossVaults ? 'takes two queries with GROUP BY subject, joined' : 'joins';
      throw new Refusal('SqlUnsupported', `FULL JOIN ${takes} on subject alone. Use FILTER in one query.`, at);
    }
    checkNeverNull(pairs[0]!, left, right, at);
    if (!areSingle) return joinFully(left, right, at);
    const sides = [left, right].map((side) => ({ relation: side.relation, values: valuesIn(side) }));
    const { relation, values } = joinEither(left.context, sides);
    return {
      relation,
      left: withValues(left.bindings, values[0]!),
      right: withValues(right.bindings, values[1]!),
      others: [],
    };
  }
  // Without a unique side, rows multiply: by a product in one Vault, or else in the joiner.
  const mirrored = pairs.map((pair) => ({ left: pair.right, right: pair.left }));
  const multiplies = !keyPairs(right.relation, pairs) && (kind === 'left' || !keyPairs(left.relation, mirrored));
  if (multiplies && !isAcrossVaults) {
    const rest = { ...request, conditions: others };
    // A product costs least with the single rows on its right.
    const swaps =
      kind === 'inner' && keyOfSide(left.relation, pairs, 'left') && !keyOfSide(right.relation, pairs, 'right');
    if (!swaps) return joinMultiplying(left, right, pairs, rest);
    const joined = joinMultiplying(right, left, mirrored, rest);
    return { ...joined, left: joined.right, right: joined.left };
  }
  if (multiplies) {
    // The conditions of an inner join come afterwards, where they may also hold subqueries.
    const { relation, bindings } = pairRows(kind, left, right, pairs, kind === 'left' ? others : [], at);
    return { relation, left: left.bindings, right: bindings, others: kind === 'left' ? [] : others };
  }
  // An inner join with a unique side, which goes on the right.
  if (kind === 'inner') {
    const swaps = !keyPairs(right.relation, pairs);
    const [rows, unique] = swaps ? [right, left] : [left, right];
    const oriented = swaps ? mirrored : pairs;
    const { values, holds } = joinOnPairs(kind, rows, unique.relation, oriented, valuesIn(unique), at);
    const joined = withValues(unique.bindings, values);
    const sides = swaps ? { left: joined, right: right.bindings } : { left: left.bindings, right: joined };
    return { relation: filter(rows.relation, holds), ...sides, others };
  }
  // A left join with a unique right side.
  const rightConditions = others.filter((node) => isOver(node, right.bindings));
  const ownCondition = and(...rightConditions.map((node) => condition(node, right)));
  const { values, holds } = joinOnPairs(kind, left, filter(right.relation, ownCondition), pairs, valuesIn(right), at);
  const both: Scope = { ...left, bindings: [...left.bindings, ...withValues(right.bindings, values)] };
  const matches = and(
    holds,
    ...others.filter((node) => !rightConditions.includes(node)).map((node) => condition(node, both)),
  );
  const matching = values.map((value) => onlyIf(matches, value));
  return { relation: both.relation, left: left.bindings, right: withValues(right.bindings, matching), others: [] };
};

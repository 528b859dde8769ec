/** Pairs the rows of one subject in two relations, where several may match several (ADR 0110). */
import type { Aggregate, Expression } from '@scs/protocol/sql';
import { valuesOf } from './facts.ts';
import { areAmong, keyAmong } from './one-row.ts';
import {
  aggregate,
  ANYBODY,
  factsOf,
  filter,
  isGrouped,
  join,
  joinAny,
  project,
  regrouped,
  subjectsIn,
  withColumns,
  type PersonRelation,
} from './relation.ts';
import { mostRows } from './row-limits.ts';
import { isSubjectKey, relationsIn } from './tables-read.ts';
import { anyOf, pointsOf } from './value-set.ts';
import { and, call, column, columnsIn, integer, isNotNull, isTrue, not, or, TRUE, withOrigin } from './value.ts';
import { windowed } from './window.ts';

/** Unless the table says otherwise, a row is paired with so many rows at most. */
const DEFAULT_PAIRED_ROWS = 64;

/** The right side of a product, and the keys that it shares with the left side. */
export interface Factor {
  readonly relation: PersonRelation;
  readonly on: readonly { readonly left: string; readonly right: string }[];
  /** Keys that each product computes again, because its left rows can't be grouped by them. */
  readonly computed: readonly { readonly left: Expression; readonly right: string }[];
  /** A byte offset in the text. */
  readonly location: number | undefined;
}

/** Expressions of both sides that must be equal. */
export interface Equality {
  readonly left: Expression;
  readonly right: Expression;
}

/** One side of each pair. */
export const sideOf = <Item>(side: 'left' | 'right', pairs: readonly Record<typeof side, Item>[]): Item[] =>
  pairs.map((pair) => pair[side]);

/** Leaves out each of `further` without which one side still has a single row for each match. */
const neededOf = (
  left: PersonRelation,
  right: PersonRelation,
  keys: readonly Equality[],
  further: readonly Equality[],
) =>
  further.reduce((needed, equality) => {
    const others = needed.filter((other) => other !== equality);
    const of = (side: keyof Equality): Expression[] => sideOf(side, [...keys, ...others]);
    const isEnough = areAmong(left.uniqueBy, of('left')) || keyAmong(left, of('left')) || keyAmong(right, of('right'));
    return isEnough ? others : needed;
  }, further);

/**
 * Prepares `right` for products with `left`, which gains a column for each key. The expressions
 * `values` of the right side become the columns `carried`. The equalities `further` apply before a
 * limit, and the caller must still state them as conditions.
 */
export const factorOf = (
  left: PersonRelation,
  right: PersonRelation,
  { tying, further }: Readonly<Record<'tying' | 'further', readonly Equality[]>>,
  values: readonly Expression[],
  location: number | undefined,
) => {
  const needed = neededOf(left, right, tying, further);
  const keys = [...tying, ...needed.filter((one) => one.left.op === 'column')];
  const equalities = [...new Set([...keys, ...needed])];
  const keyed = withColumns(left, sideOf('left', keys));
  const depth = Math.max(keyed.relation.depth, right.depth) + 1;
  const columns = [...sideOf('right', equalities), ...values].map((value, i) => ({
    name: `_pair${depth}_${i}`,
    value,
  }));
  const relation = project(right, columns);
  const on = keyed.names.map((name, i) => ({ left: name, right: columns[i]!.name }));
  const computed = equalities.map((one, i) => ({ left: one.left, right: columns[i]!.name })).slice(keys.length);
  const factor: Factor = { relation, on, computed, location };
  return { left: keyed.relation, factor, carried: relation.columns.slice(equalities.length).map(column) };
};

const rightKeys = ({ on, computed }: Factor): Expression[] => [...on, ...computed].map((key) => column(key.right));

/** The scan that a relation's rows come from. */
const firstScan = (relation: PersonRelation): PersonRelation =>
  relation.inputs[0] ? firstScan(relation.inputs[0]) : relation;

/** The most rows that a subject can have for one value of the keys. */
const possibleRows = ({ relation: { uniqueBy, facts }, on }: Factor): number =>
  uniqueBy
    ?.filter((name) => !on.some(({ right }) => right === name))
    .map((name) => valuesOf(column(name), facts))
    .reduce((rows, set) => rows * Math.max(1, (pointsOf(set)?.length ?? Infinity) + Number(set.nullable)), 1) ??
  Infinity;

const isUniqueOn = ({ uniqueBy }: PersonRelation, { on }: Factor): boolean =>
  uniqueBy?.every((name) => on.some(({ left }) => left === name)) ?? false;

/** A left side with one row for each match needs no limit, if the masters can see that. */
const leftSide = (rows: PersonRelation, factor: Factor): PersonRelation => {
  if (!isUniqueOn(rows, factor) || isGrouped(rows)) return rows;
  return regrouped({ ...rows, uniqueBy: [...new Set(sideOf('left', factor.on))] });
};

/** A product whose limit may leave rows out. */
interface Limited {
  readonly left: PersonRelation;
  readonly factor: Factor;
  readonly limit: number;
}
const limitedProducts = new WeakMap<object, Limited>();
export const isLimited = ({ operator }: PersonRelation): boolean => limitedProducts.has(operator);

/** Adds a column that numbers or counts a person's rows with equal keys. */
const overEqualKeys = (rows: PersonRelation, fn: 'rowNumber' | 'count', partition: readonly Expression[]) => {
  const frame = { start: null, end: null, peers: false };
  const { relation, columns } = windowed(rows, { partition, order: [] }, [{ fn, frame }], undefined);
  return { relation, value: columns[0]! };
};

/** The sides and keys of a product, in a form whose pairs have a public bound. */
const bounded = (rows: PersonRelation, factor: Factor) => {
  const { relation: right, on, computed } = factor;
  if (isUniqueOn(rows, factor)) return { left: leftSide(rows, factor), right, on };
  const isToOne = keyAmong(right, rightKeys(factor)) !== undefined;
  const key = keyAmong(rows, sideOf('left', on).map(column));
  if (key && !isToOne) {
    // Only the first row with a key finds partners, so no right row is paired twice.
    const { relation: left, value } = overEqualKeys(rows, 'rowNumber', key.map(column));
    const first = { name: `_first${left.depth}_${right.depth}`, value: integer(1) };
    const columns = [...right.columns.map((name) => ({ name, value: column(name) })), first];
    return { left, right: project(right, columns), on: [...on, { left: columnsIn(value)[0]!, right: first.name }] };
  }
  const values = computed.map((one) => one.left);
  const { relation: left, names } = withColumns(rows, values);
  const most = isToOne ? 1 : possibleRows(factor);
  const limit = Math.min(most, firstScan(right).events ?? DEFAULT_PAIRED_ROWS);
  return {
    left,
    right,
    on: [...on, ...computed.map((one, i) => ({ ...one, left: names[i]! }))],
    limit,
    cuts: limit < most,
  };
};

/** Every pair. With `paired`, each row of `rows` stands once more, beside NULLs. */
export const product = (rows: PersonRelation, factor: Factor, paired?: string): PersonRelation => {
  const { left, right, on, limit, cuts } = bounded(rows, factor);
  const operator = {
    op: 'product' as const,
    on: on.filter((key) => !isSubjectKey(left, key.left)),
    ...(limit !== undefined && { limit }),
    ...(paired !== undefined && { paired }),
  };
  if (cuts) limitedProducts.set(operator, { left, factor, limit });
  const flag = paired === undefined ? [] : [paired];
  const brought = [...right.facts].map(
    ([key, set]) => [key, { ...set, nullable: set.nullable || flag.length > 0 }] as const,
  );
  return {
    operator: withOrigin(operator, factor.location),
    inputs: [left, right],
    columns: [...left.columns, ...right.columns, ...flag],
    facts: new Map([...left.facts, ...brought, ...factsOf(flag.map((name) => [name, anyOf('boolean', false)]))]),
    fixed: left.fixed,
    depth: Math.max(left.depth, right.depth) + 1,
  };
};

export const conjunctsOf = (condition: Expression): Expression[] =>
  condition.op === 'and' ? condition.args.flatMap(conjunctsOf) : [condition];

/**
 * For each row of `left`, finds whether a pair meets the condition, and aggregates those that do.
 * Rows that agree in the columns that this reads have the same outcome, so they are paired once and
 * then look it up (Neumann and Kemper, "Unnesting arbitrary queries", 2015).
 */
export const withMatches = (
  left: PersonRelation,
  factor: Factor,
  condition: Expression,
  aggregates: readonly Aggregate[],
): { relation: PersonRelation; found: Expression; results: readonly Expression[] } => {
  const isLeft = (name: string): boolean => left.columns.includes(name);
  const conjuncts = conjunctsOf(condition);
  const ofLeft = conjuncts.filter((one) => columnsIn(one).every(isLeft));
  const ofPairs = and(...conjuncts.filter((one) => !ofLeft.includes(one)));
  const computed = [ofPairs, ...aggregates.flatMap(({ value = TRUE, filter: where = TRUE }) => [value, where])];
  const read = computed.flatMap(columnsIn).filter(isLeft);
  const keys = [...new Set([...sideOf('left', factor.on), ...(isUniqueOn(left, factor) ? [] : read)])];
  const groupsOf = (): PersonRelation => {
    const { relation, on, location } = factor;
    if (read.length === 0 && on.length === keys.length)
      return aggregate(filter(relation, ofPairs), sideOf('right', on).map(column), aggregates, location).relation;
    const rows = isUniqueOn(left, factor) ? left : aggregate(left, keys.map(column), [], location).relation;
    return aggregate(filter(product(rows, factor), ofPairs), keys.map(column), aggregates, location).relation;
  };
  const carried = aggregates.map(({ name }) => column(name));
  const joined = join('left', left, groupsOf(), keys.map(column), carried, read.length > 0);
  const applies = ofLeft.filter((one) => !isTrue(one)).map((one) => call('same', one, TRUE));
  return { relation: joined.relation, found: and(joined.matched, ...applies), results: joined.carried };
};

/** LEFT JOIN by the condition. `matched` is false where a row has NULLs for want of a match. */
export const leftProduct = (left: PersonRelation, factor: Factor, condition: Expression) => {
  const { relation, found } = withMatches(leftSide(left, factor), factor, condition, []);
  const paired = `_paired${relation.depth}`;
  const matched = column(paired);
  const kept = or(and(matched, condition), and(not(matched), not(found)));
  return { relation: filter(product(relation, factor, paired), kept), matched };
};

export interface EventCut {
  readonly domain: string;
  readonly limit: number;
  /** The most events that the tables' row limits allow. */
  readonly most: number;
  /** The relation that may lack rows. */
  readonly rows: PersonRelation;
}

export interface Overflow extends EventCut {
  /** It has one row for each subject of whom a product may have left rows out. */
  readonly relation: PersonRelation;
}

/** A value that is no key may be computed, and an aggregate can't group by that. */
const countedBy = (rows: PersonRelation, keys: readonly Expression[]) =>
  keys.every((key) => valuesOf(key, rows.facts).type === 'key')
    ? { ...aggregate(rows, keys, [{ name: '_rows', fn: 'count' }], undefined), value: column('_rows') }
    : overEqualKeys(rows, 'count', keys);

/** The overflow of each product under the relation. */
export const overflowsIn = (relation: PersonRelation): Overflow[] => {
  const limited = relationsIn([relation]).flatMap(({ operator }) => limitedProducts.get(operator) ?? []);
  // A left join pairs one factor twice.
  return [...new Map(limited.map((one) => [one.factor, one])).values()].map(({ left, factor, limit }) => {
    const keys = rightKeys(factor);
    const { relation: counted, value } = countedBy(factor.relation, keys);
    const above = subjectsIn(filter(counted, and(call('gt', value, integer(limit)), ...keys.map(isNotNull))));
    const { operator } = firstScan(factor.relation);
    return {
      relation: join('inner', above, subjectsIn(left), [], []).relation,
      domain: (operator.op === 'scan' && operator.table) || 'the joined rows',
      most: mostRows(factor.relation),
      rows: factor.relation,
      limit,
    };
  });
};

/** The subjects who are in any of the overflows. */
export const anyOverflow = (overflows: readonly Overflow[]): PersonRelation => {
  if (overflows.length === 1) return overflows[0]!.relation;
  const sides = overflows.map(({ relation }) => ({ relation, carried: [] }));
  return joinAny(ANYBODY, sides).relation;
};

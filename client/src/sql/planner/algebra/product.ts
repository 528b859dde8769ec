/** Pairs the rows of one subject in two relations, where several may match several (ADR 0110). */
import type { Aggregate, Expression } from '@scs/protocol/sql';
import { valuesOf } from './facts.ts';
import {
  aggregate,
  ANYBODY,
  factsOf,
  filter,
  isGrouped,
  join,
  project,
  regrouped,
  withColumns,
  type PersonRelation,
} from './relation.ts';
import { isSubjectKey, relationsIn } from './tables-read.ts';
import { anyOf, pointsOf } from './value-set.ts';
import { and, call, column, columnsIn, integer, isNotNull, isTrue, not, or, TRUE, withOrigin } from './value.ts';

/** Unless the table says otherwise, a row is paired with so many rows at most. */
const DEFAULT_PAIRED_ROWS = 64;

/** The right side of a product, and the keys that it shares with the left side. */
export interface Factor {
  readonly relation: PersonRelation;
  readonly on: readonly { readonly left: string; readonly right: string }[];
  /** A byte offset in the text. */
  readonly location: number | undefined;
}

/**
 * Prepares `right` for products with `left`, which gains a column for each key. The expressions
 * `values` of the right side become the columns `carried`.
 */
export const factorOf = (
  left: PersonRelation,
  right: PersonRelation,
  keys: readonly { readonly left: Expression; readonly right: Expression }[],
  values: readonly Expression[],
  location: number | undefined,
) => {
  const keyed = withColumns(
    left,
    keys.map((key) => key.left),
  );
  const depth = Math.max(keyed.relation.depth, right.depth) + 1;
  const columns = [...keys.map((key) => key.right), ...values].map((value, i) => ({
    name: `_pair${depth}_${i}`,
    value,
  }));
  const relation = project(right, columns);
  const on = keyed.names.map((name, i) => ({ left: name, right: columns[i]!.name }));
  const factor: Factor = { relation, on, location };
  return { left: keyed.relation, factor, carried: relation.columns.slice(keys.length).map(column) };
};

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
  return regrouped({ ...rows, uniqueBy: [...new Set(factor.on.map((key) => key.left))] });
};

/** A product whose limit may leave rows out. */
interface Limited {
  readonly left: PersonRelation;
  readonly factor: Factor;
  readonly limit: number;
}
const limitedProducts = new WeakMap<object, Limited>();

/** Every pair. With `paired`, each row of `rows` stands once more, beside NULLs. */
export const product = (rows: PersonRelation, factor: Factor, paired?: string): PersonRelation => {
  const { relation: right, on, location } = factor;
  const isUnique = isUniqueOn(rows, factor);
  const left = leftSide(rows, factor);
  const limit = Math.min(possibleRows(factor), firstScan(right).events ?? DEFAULT_PAIRED_ROWS);
  const operator = {
    op: 'product' as const,
    on: on.filter((key) => !isSubjectKey(left, key.left)),
    ...(!isUnique && { limit }),
    ...(paired !== undefined && { paired }),
  };
  if (!isUnique && limit < possibleRows(factor)) limitedProducts.set(operator, { left, factor, limit });
  const flag = paired === undefined ? [] : [paired];
  const brought = [...right.facts].map(
    ([key, set]) => [key, { ...set, nullable: set.nullable || flag.length > 0 }] as const,
  );
  return {
    operator: withOrigin(operator, location),
    inputs: [left, right],
    columns: [...left.columns, ...right.columns, ...flag],
    facts: new Map([...left.facts, ...brought, ...factsOf(flag.map((name) => [name, anyOf('boolean', false)]))]),
    fixed: left.fixed,
    depth: Math.max(left.depth, right.depth) + 1,
  };
};

const conjunctsOf = (condition: Expression): Expression[] =>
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
  const keys = [...new Set([...factor.on.map((key) => key.left), ...(isUniqueOn(left, factor) ? [] : read)])];
  const groupsOf = (): PersonRelation => {
    const { relation, on, location } = factor;
    if (read.length === 0 && on.length === keys.length)
      return aggregate(
        filter(relation, ofPairs),
        on.map((key) => column(key.right)),
        aggregates,
        location,
      ).relation;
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

export interface Overflow {
  /** It has one row for each subject of whom a product may have left rows out. */
  readonly relation: PersonRelation;
  readonly domain: string;
  readonly limit: number;
}

/** The overflow of each product under the relation. */
export const overflowsIn = (relation: PersonRelation): Overflow[] => {
  const limited = relationsIn([relation]).flatMap(({ operator }) => limitedProducts.get(operator) ?? []);
  // A left join pairs one factor twice.
  return [...new Map(limited.map((one) => [one.factor, one])).values()].map(({ left, factor, limit }) => {
    const keys = factor.on.map((key) => column(key.right));
    const counted = aggregate(factor.relation, keys, [{ name: '_rows', fn: 'count' }], undefined).relation;
    const above = aggregate(
      filter(counted, and(call('gt', column('_rows'), integer(limit)), ...keys.map(isNotNull))),
      [],
      [],
      undefined,
    ).relation;
    const { operator } = firstScan(factor.relation);
    return {
      relation: join('inner', above, aggregate(left, [], [], undefined).relation, [], []).relation,
      domain: (operator.op === 'scan' && operator.table) || 'the joined rows',
      limit,
    };
  });
};

/** The subjects who are in any of the overflows. */
export const anyOverflow = (overflows: readonly Overflow[]): PersonRelation => {
  if (overflows.length === 1) return overflows[0]!.relation;
  let relation = ANYBODY;
  const flags = overflows.map((overflow) => {
    const joined = join('left', relation, overflow.relation, [], []);
    relation = joined.relation;
    return joined.matched;
  });
  return filter(relation, or(...flags));
};

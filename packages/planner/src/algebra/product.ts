/**
 * Pairs the rows of one subject in two relations, where several may match several
 * (docs/design/plans.md, "Several tables"). The operator is called a product, and its right side a factor.
 *
 * The number of pairs needs a public bound. `boundedSides` has three ways to get one:
 * 1. The left rows are unique on the join's keys, so no right row is paired twice.
 * 2. The catalogue declares a key that says so, and the plan enforces it.
 * 3. Each left row gets a limited number of partners. overflows.ts deals with the people who have more.
 */
import { MAX_PRODUCT_LIMIT, type Aggregate, type Expression } from '@scs/protocol/sql';
import { valuesOf } from './facts.ts';
import { areAmong, keyAmong } from './one-row.ts';
import {
  aggregate,
  factsOf,
  filter,
  isGrouped,
  join,
  project,
  regrouped,
  withColumns,
  type Joined,
  type PersonRelation,
} from './relation.ts';
import { mostRows } from './row-limits.ts';
import { isSubjectKey } from './tables-read.ts';
import { anyOf, pointsOf } from './value-set.ts';
import { and, call, column, columnsIn, integer, isTrue, not, or, TRUE, withOrigin } from './value.ts';
import { windowed } from './window.ts';

/** A row keeps so many matches, unless its tables declare more that all fit, or the statement chooses a limit. */
export const USUAL_MATCHES = 64;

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
const neededEqualities = (
  left: PersonRelation,
  right: PersonRelation,
  keys: readonly Equality[],
  further: readonly Equality[],
): readonly Equality[] => {
  let needed = further;
  for (const equality of further) {
    const others = needed.filter((other) => other !== equality);
    const leftValues = sideOf('left', [...keys, ...others]);
    const rightValues = sideOf('right', [...keys, ...others]);
    const othersSuffice =
      areAmong(left.uniqueBy, leftValues) || keyAmong(left, leftValues) || keyAmong(right, rightValues);
    if (othersSuffice) needed = others;
  }
  return needed;
};

/**
 * Prepares `right` for products with `left`, which gains a column for each key.
 * - The equalities `tying` always become keys of the product.
 * - The equalities `further` may become keys, so that they apply before a limit. The caller must
 *   still state them as conditions.
 * - The expressions `values` of the right side become the columns `carried`.
 */
export const factorOf = (
  left: PersonRelation,
  right: PersonRelation,
  { tying, further }: Readonly<Record<'tying' | 'further', readonly Equality[]>>,
  values: readonly Expression[],
  location: number | undefined,
): { left: PersonRelation; factor: Factor; carried: Expression[] } => {
  const needed = neededEqualities(left, right, tying, further);
  const keys = [...tying, ...needed.filter((one) => one.left.op === 'column')];
  const equalities = [...new Set([...keys, ...needed])];
  const keyed = withColumns(left, sideOf('left', keys));
  const depth = Math.max(keyed.relation.depth, right.depth) + 1;
  // The right side has a column for each key, then for each other equality, then for each value.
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

export const rightKeys = ({ on, computed }: Factor): Expression[] =>
  [...on, ...computed].map((key) => column(key.right));

/** The scan that a relation's rows come from. */
export const firstScan = (relation: PersonRelation): PersonRelation =>
  relation.inputs[0] ? firstScan(relation.inputs[0]) : relation;

/** The most rows that a subject can have for one value of the keys. */
const possibleRows = ({ relation: { uniqueBy, facts }, on }: Factor): number => {
  if (!uniqueBy) return Infinity;
  const freeColumns = uniqueBy.filter((name) => !on.some(({ right }) => right === name));
  let rows = 1;
  for (const name of freeColumns) {
    const set = valuesOf(column(name), facts);
    const valueCount = (pointsOf(set)?.length ?? Infinity) + Number(set.nullable);
    rows *= Math.max(1, valueCount);
  }
  return rows;
};

const isUniqueOn = ({ uniqueBy }: PersonRelation, { on }: Factor): boolean =>
  uniqueBy?.every((name) => on.some(({ left }) => left === name)) ?? false;

/**
 * Groups a left side that is unique on the keys. Such a side needs no limit, but the masters, who
 * check the plan, accept only an aggregate as proof of uniqueness.
 */
const leftSide = (rows: PersonRelation, factor: Factor): PersonRelation => {
  if (!isUniqueOn(rows, factor) || isGrouped(rows)) return rows;
  return regrouped({ ...rows, uniqueBy: [...new Set(sideOf('left', factor.on))] });
};

/** The limit on a row's matches, and how many it could have. */
interface MatchLimit {
  readonly limit: number;
  /** Whether the statement sets the limit, by `events =>`. */
  readonly isChosen: boolean;
  /** The most matches of any person. */
  readonly possibleMatches: number;
  /** The most matches of a person within the tables' row limits. */
  readonly mostMatches: number;
}

export interface LimitedProduct extends MatchLimit {
  readonly left: PersonRelation;
  readonly factor: Factor;
  /** Whether an equality applies before the limit, beside that of the person. */
  readonly hasEquality: boolean;
}
const limitedProducts = new WeakMap<object, LimitedProduct>();
export const limitedProductOf = ({ operator }: PersonRelation): LimitedProduct | undefined =>
  limitedProducts.get(operator);

/** A relation, and its column with a count or a row number. */
export interface Counted {
  readonly relation: PersonRelation;
  readonly value: Expression;
}

/** Adds a column that numbers or counts a person's rows with equal keys. */
export const overEqualKeys = (
  rows: PersonRelation,
  fn: 'rowNumber' | 'count',
  partition: readonly Expression[],
): Counted => {
  const frame = { start: null, end: null, peers: false };
  const { relation, columns } = windowed(rows, { partition, order: [] }, [{ fn, frame }], undefined);
  return { relation, value: columns[0]! };
};

/** The sides and keys of a product, in a form whose pairs have a public bound. */
interface BoundedSides {
  readonly left: PersonRelation;
  readonly right: PersonRelation;
  readonly on: Factor['on'];
  readonly matches?: MatchLimit;
}

/** Only the first left row with a key finds partners, so no right row is paired twice. */
const withEnforcedKey = (
  rows: PersonRelation,
  { relation: right, on }: Factor,
  key: readonly string[],
): BoundedSides => {
  const { relation: left, value: rowNumber } = overEqualKeys(rows, 'rowNumber', key.map(column));
  const first = { name: `_first${left.depth}_${right.depth}`, value: integer(1) };
  const columns = [...right.columns.map((name) => ({ name, value: column(name) })), first];
  const rowNumberIsOne = { left: columnsIn(rowNumber)[0]!, right: first.name };
  return { left, right: project(right, columns), on: [...on, rowNumberIsOne] };
};

const withLimit = (rows: PersonRelation, factor: Factor, possibleMatches: number): BoundedSides => {
  const { relation: right, on, computed } = factor;
  const values = computed.map((one) => one.left);
  const { relation: left, names } = withColumns(rows, values);
  const computedKeys = computed.map((one, i) => ({ ...one, left: names[i]! }));
  const { events } = firstScan(right);
  const mostMatches = Math.min(possibleMatches, mostRows(right));
  const byDefault = mostMatches <= MAX_PRODUCT_LIMIT ? Math.max(mostMatches, USUAL_MATCHES) : USUAL_MATCHES;
  const limit = Math.min(possibleMatches, events ?? byDefault);
  const matches = { limit, isChosen: events !== undefined, possibleMatches, mostMatches };
  return { left, right, on: [...on, ...computedKeys], matches };
};

const boundedSides = (rows: PersonRelation, factor: Factor): BoundedSides => {
  const { relation: right, on } = factor;
  if (isUniqueOn(rows, factor)) return { left: leftSide(rows, factor), right, on };
  if (keyAmong(right, rightKeys(factor))) return withLimit(rows, factor, 1);
  const leftKey = keyAmong(rows, sideOf('left', on).map(column));
  if (leftKey) return withEnforcedKey(rows, factor, leftKey);
  return withLimit(rows, factor, possibleRows(factor));
};

/**
 * Pairs each row with the factor's rows that have equal keys. With `paired`, each row of `rows`
 * appears once more, beside NULLs, and the column of that name is false only there.
 */
export const product = (rows: PersonRelation, factor: Factor, paired?: string): PersonRelation => {
  const { left, right, on, matches } = boundedSides(rows, factor);
  const operator = {
    op: 'product' as const,
    on: on.filter((key) => !isSubjectKey(left, key.left)),
    ...(matches && { limit: matches.limit }),
    ...(paired !== undefined && { paired }),
  };
  if (matches) limitedProducts.set(operator, { ...matches, left, factor, hasEquality: operator.on.length > 0 });
  const isOuter = paired !== undefined;
  const flags = isOuter ? [paired] : [];
  const flagFacts = factsOf(flags.map((name) => [name, anyOf('boolean', false)]));
  const rightFacts = [...right.facts].map(
    ([key, set]) => [key, { ...set, nullable: set.nullable || isOuter }] as const,
  );
  return {
    operator: withOrigin(operator, factor.location),
    inputs: [left, right],
    columns: [...left.columns, ...right.columns, ...flags],
    facts: new Map([...left.facts, ...rightFacts, ...flagFacts]),
    fixed: left.fixed,
    depth: Math.max(left.depth, right.depth) + 1,
  };
};

export const conjunctsOf = (condition: Expression): Expression[] =>
  condition.op === 'and' ? condition.args.flatMap(conjunctsOf) : [condition];

/** Aggregates the pairs that meet the condition. Each left row looks its group up. */
const joinAggregatedPairs = (
  left: PersonRelation,
  factor: Factor,
  condition: Expression,
  aggregates: readonly Aggregate[],
): Joined => {
  const { relation: right, on, location } = factor;
  const expressions = [condition, ...aggregates.flatMap(({ value = TRUE, filter: where = TRUE }) => [value, where])];
  const leftColumnsRead = expressions.flatMap(columnsIn).filter((name) => left.columns.includes(name));
  const readsLeft = leftColumnsRead.length > 0;
  const isLeftUnique = isUniqueOn(left, factor);
  const keys = [...new Set([...sideOf('left', on), ...(isLeftUnique ? [] : leftColumnsRead)])];

  const carried = aggregates.map(({ name }) => column(name));
  const lookUp = (groups: PersonRelation): Joined => join('left', left, groups, keys.map(column), carried, readsLeft);

  // If the right side alone decides the outcome, no product is needed.
  if (!readsLeft && on.length === keys.length)
    return lookUp(aggregate(filter(right, condition), sideOf('right', on).map(column), aggregates, location).relation);
  const byKeys = (rows: PersonRelation, computed: readonly Aggregate[]): PersonRelation => ({
    ...aggregate(rows, keys.map(column), computed, location).relation,
    sharesOutcomes: true,
  });
  const pairs = filter(product(isLeftUnique ? left : byKeys(left, []), factor), condition);
  const joined = lookUp(byKeys(pairs, aggregates));
  return { ...joined, relation: { ...joined.relation, sharesOutcomes: true } };
};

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
  const leftConditions = conjuncts.filter((one) => columnsIn(one).every(isLeft));
  const pairCondition = and(...conjuncts.filter((one) => !leftConditions.includes(one)));
  const { relation, matched, carried } = joinAggregatedPairs(left, factor, pairCondition, aggregates);
  // Comparing with TRUE keeps `found` from being NULL.
  const leftTests = leftConditions.filter((one) => !isTrue(one)).map((one) => call('same', one, TRUE));
  return { relation, found: and(matched, ...leftTests), results: carried };
};

/** LEFT JOIN by the condition. `matched` is false where a row has NULLs for want of a match. */
export const leftProduct = (left: PersonRelation, factor: Factor, condition: Expression): Omit<Joined, 'carried'> => {
  const { relation, found } = withMatches(leftSide(left, factor), factor, condition, []);
  const paired = `_paired${relation.depth}`;
  const matched = column(paired);
  const kept = or(and(matched, condition), and(not(matched), not(found)));
  return { relation: filter(product(relation, factor, paired), kept), matched };
};

/** The relations of the person's part as a tree, each with what is known about its rows. */
import type { Aggregate, Expression, JoinerRelation, Relation, Table } from '@scs/protocol/sql';
import { assuming, valuesOf, type Facts } from './facts.ts';
import { anyOf, listOf, ofColumn, pointsOf, within, type ValueSet } from './value-set.ts';
import { and, call, column, columnsIn, constant, isTrue, keyOf, or, TRUE, withOrigin, type Value } from './value.ts';

type Operator<R> = R extends unknown ? Omit<R, 'input' | 'left' | 'right' | 'side' | 'carry'> : never;

/** In a join, the column with the name of each row's Vault. */
export const VAULT = '_vault';

/** In a join, the key that all rows of one subject share. Tables of one Vault are joined on it. */
export const SUBJECT = '_subject';

export interface Ordering {
  readonly value: Expression;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

/** The joiner's `pair`, before a join is split. */
interface Pairing {
  readonly op: 'pairing';
  readonly kind: 'inner' | 'left' | 'first';
  readonly on: Expression;
  readonly order: readonly Ordering[];
  readonly matched: string;
}

/** The groups that a slice sends to the joiner. */
export interface PartialAggregate {
  readonly domain: string;
  readonly relation: PersonRelation;
  readonly limit: number;
}

/** Relations as a plan will list them. */
export interface RelationTree {
  readonly operator: Operator<Relation | JoinerRelation> | Pairing;
  readonly inputs: readonly RelationTree[];
  /** Set for the operator `carried`. */
  readonly partial?: PartialAggregate;
}

/** A table as one item of FROM reads it in a join. */
export interface TableUse {
  readonly domain: string;
  /** The Vaults whose rows it has, if it names them. */
  readonly vaults: readonly string[] | undefined;
  /** The most groups that a person's row carries, if it says so. */
  readonly events: number | undefined;
  /** Whether its rows have the column `SUBJECT`. */
  readonly hasSubject?: boolean;
}

export interface PersonRelation extends RelationTree {
  readonly inputs: readonly PersonRelation[];
  readonly columns: readonly string[];
  readonly facts: Facts;
  /** If present, a subject has at most one row for each value of these columns. */
  readonly uniqueBy?: readonly string[] | undefined;
  /** In a join, the columns that are known to have one value for each person. */
  readonly fixed?: ReadonlySet<string> | undefined;
  /** Set for the scan of a join. */
  readonly use?: TableUse | undefined;
  /** Set for a scan that says how many of its rows a product pairs. */
  readonly events?: number | undefined;
  /** Set for a scan: the columns of its table's declared key, beside the subject. */
  readonly key?: readonly string[] | undefined;
  /** Set for a scan: the most rows of a subject that its table declares. */
  readonly maxRows?: number | undefined;
  /** Set for a scan: the digits after the point of each decimal column. */
  readonly places?: ReadonlyMap<string, number | undefined>;
  /** The number of operators on the longest way to a scan. New columns are named after it. */
  readonly depth: number;
}

export interface NamedExpression {
  readonly name: string;
  readonly value: Expression;
}

export const factsOf = (columns: readonly (readonly [name: string, set: ValueSet])[]): Facts =>
  new Map(columns.map(([name, set]) => [keyOf(column(name)), set]));

export const hasOneRowPerSubject = ({ uniqueBy }: PersonRelation): boolean => uniqueBy?.length === 0;

/** Whether a person has one row at most for each value of the keys. */
export const isPerPerson = ({ uniqueBy, fixed }: PersonRelation, keys: readonly Expression[] = []): boolean =>
  uniqueBy?.every((name) => fixed?.has(name) || keys.some((key) => key.op === 'column' && key.name === name)) ?? false;

/** One row for each subject. In a join, one for each identifier that any Vault has. */
export const ANYBODY: PersonRelation = {
  operator: { op: 'anybody' },
  inputs: [],
  columns: [],
  facts: new Map(),
  uniqueBy: [],
  fixed: new Set(),
  depth: 0,
};

/**
 * Whether a column gives several stored values one value. A Vault checks a key on the stored
 * values, of which groups and bands make several equal.
 */
const mergesValues = ({ attribute: { derivation } }: Table['columns'][number]): boolean =>
  ['bucket', 'boolean', 'threshold', 'hash'].includes(derivation.kind) ||
  (derivation.kind === 'values' && derivation.otherwise !== undefined);

export const scan = ({ name: table, columns, onePerSubject, maxRows, key }: Table, use?: TableUse): PersonRelation => {
  const subject = use?.hasSubject ? [SUBJECT] : [];
  const names = [...columns.map(({ name }) => name), ...(use ? [VAULT] : []), ...subject];
  const isKeyMerged = columns.some((one) => key?.includes(one.name) && mergesValues(one));
  const sets = columns.map((one) => [one.name, ofColumn(one)] as const);
  const vaults = use ? [[VAULT, use.vaults ? listOf('text', use.vaults, false) : anyOf('text', false)] as const] : [];
  const facts = factsOf([...sets, ...vaults, ...subject.map((name) => [name, anyOf('key', false)] as const)]);
  return {
    operator: { op: 'scan', table, columns: names },
    inputs: [],
    columns: names,
    facts,
    // Several subjects may share an identifier.
    uniqueBy: onePerSubject && (!use || use.hasSubject) ? subject : undefined,
    key: isKeyMerged ? undefined : key?.filter((name) => name !== 'subject'),
    maxRows: onePerSubject ? 1 : maxRows,
    places: new Map(columns.map(({ name, places }) => [name, places])),
    depth: 0,
    use,
    events: use?.events,
    fixed: use && new Set(),
  };
};

export const filter = (input: PersonRelation, where: Expression): PersonRelation =>
  isTrue(where)
    ? input
    : {
        ...input,
        operator: { op: 'filter', where },
        inputs: [input],
        facts: assuming(input.facts, where),
        depth: input.depth + 1,
      };

export const project = (input: PersonRelation, columns: readonly NamedExpression[]): PersonRelation => {
  const renamed = input.uniqueBy?.map(
    (key) => columns.find(({ value }) => value.op === 'column' && value.name === key)?.name,
  );
  return {
    operator: { op: 'project', columns: [...columns] },
    inputs: [input],
    columns: columns.map(({ name }) => name),
    facts: factsOf(columns.map(({ name, value }) => [name, valuesOf(value, input.facts)])),
    uniqueBy: renamed?.every((name) => name !== undefined) ? renamed : undefined,
    fixed:
      input.fixed &&
      new Set(
        columns.filter(({ value }) => columnsIn(value).every((name) => input.fixed!.has(name))).map(({ name }) => name),
      ),
    depth: input.depth + 1,
  };
};

/** Keys of aggregates and joins are names, so other expressions become columns first. */
export const withColumns = (
  input: PersonRelation,
  values: readonly Expression[],
): { relation: PersonRelation; names: string[] } => {
  const named = values.map((value, i) => ({
    name: value.op === 'column' ? value.name : `_key${input.depth}_${i}`,
    value,
  }));
  const names = named.map(({ name }) => name);
  const added = named.filter(({ value }) => value.op !== 'column');
  if (added.length === 0) return { relation: input, names };
  const relation = project(input, [...input.columns.map((name) => ({ name, value: column(name) })), ...added]);
  return { relation: { ...relation, facts: new Map([...input.facts, ...relation.facts]) }, names };
};

const aggregateValues = ({ fn, value, filter: where }: Aggregate, facts: Facts): ValueSet => {
  const set = valuesOf(value ?? TRUE, where ? assuming(facts, where) : facts);
  const mayBeEmpty = set.nullable || where !== undefined;
  if (fn === 'min' || fn === 'max') return { ...set, nullable: mayBeEmpty };
  if (fn === 'sum')
    return within(anyOf(set.type, mayBeEmpty), set.low >= 0 ? set.low : -Infinity, set.high <= 0 ? set.high : Infinity);
  return within(
    anyOf('integer', false),
    mayBeEmpty ? 0 : 1,
    (fn === 'countDistinct' ? pointsOf(set)?.length : undefined) ?? Infinity,
  );
};

/** GROUP BY subject and the keys. `keys` of the result names them in the same order. */
export const aggregate = (
  input: PersonRelation,
  keyValues: readonly Expression[],
  aggregates: readonly Aggregate[],
  location: number | undefined,
): { relation: PersonRelation; keys: string[] } => {
  const { relation: keyed, names } = withColumns(input, keyValues);
  const keys = [...new Set(names)];
  const columns = [...keys, ...aggregates.map(({ name }) => name)];
  const fixedKeys = keys.filter((name) => keyed.fixed?.has(name));
  const relation: PersonRelation = {
    operator: withOrigin({ op: 'aggregate', keys, aggregates: [...aggregates] }, location),
    inputs: [keyed],
    columns,
    facts: factsOf([
      ...keys.map((name) => [name, valuesOf(column(name), keyed.facts)] as const),
      ...aggregates.map((one) => [one.name, aggregateValues(one, keyed.facts)] as const),
    ]),
    uniqueBy: keys,
    fixed: keyed.fixed && new Set(fixedKeys.length === keys.length ? columns : fixedKeys),
    depth: keyed.depth + 1,
  };
  return { relation, keys: names };
};

/** One row for each subject who has any. */
export const subjectsIn = (rows: PersonRelation): PersonRelation => aggregate(rows, [], [], undefined).relation;

/** Whether the masters can see from the operators that `uniqueBy` holds. */
export const isGrouped = ({ operator, inputs: [input] }: PersonRelation): boolean =>
  operator.op === 'aggregate' || operator.op === 'anybody' || (input !== undefined && isGrouped(input));

/** The same rows from an aggregate, if no two of a subject agree in the keys. */
export const groupedBy = (input: PersonRelation, keys: readonly string[]): PersonRelation => {
  const aggregates = input.columns
    .filter((name) => !keys.includes(name))
    .map((name): Aggregate => ({ name, fn: 'max', value: column(name) }));
  return { ...aggregate(input, keys.map(column), aggregates, undefined).relation, facts: input.facts };
};

/**
 * The same rows from an aggregate. The catalogue only claims that a table has one row for each
 * subject, and a slice's work must not rest on a claim.
 */
export const regrouped = (input: PersonRelation): PersonRelation =>
  isGrouped(input) ? input : groupedBy(input, input.uniqueBy ?? []);

export interface Joined {
  readonly relation: PersonRelation;
  readonly matched: Expression;
  /** The columns that hold `carried`, in the same order. */
  readonly carried: readonly Expression[];
}

/** The value in the type of the key that it must equal. It is NULL where no such key can. */
const asKeyOf = (type: ValueSet['type'], value: Expression, { facts }: PersonRelation): Expression => {
  const valueType = valuesOf(value, facts).type;
  if (valueType === 'date' && type === 'timestamp') return call('toTimestamp', value);
  if (valueType === 'timestamp' && type === 'date') {
    const day = call('toDate', value);
    return call('case', call('eq', call('toTimestamp', day), value), day, constant(type, null));
  }
  if (valueType !== 'decimal' || type !== 'integer') return value;
  const whole = call('trunc', value);
  return call('case', call('eq', whole, value), whole, constant(type, null));
};

/**
 * Joins on the subject and on `keys`, which has an expression of the left side for each column of
 * `right.uniqueBy`. The expressions `carried` of the right side become columns of the result. With
 * `orNull`, a NULL in a key matches a NULL.
 */
export const join = (
  kind: 'inner' | 'left',
  left: PersonRelation,
  unique: PersonRelation,
  keys: readonly Expression[],
  carried: readonly Expression[],
  orNull = false,
): Joined => {
  const right = regrouped(unique);
  const { relation: keyed, names } = withColumns(
    left,
    keys.map((key, i) => asKeyOf(valuesOf(column(right.uniqueBy![i]!), right.facts).type, key, left)),
  );
  const depth = Math.max(keyed.depth, right.depth + 1) + 1;
  const columns = [...right.uniqueBy!.map(column), ...carried].map((value, i) => ({
    name: `_join${depth}_${i}`,
    value,
  }));
  const renamed = project(right, columns);
  const matched = `_matched${depth}`;
  const rightFacts = [...renamed.facts].map(
    ([key, set]) => [key, { ...set, nullable: set.nullable || kind === 'left' }] as const,
  );
  const relation: PersonRelation = {
    operator: {
      op: 'join',
      on: names.map((name, i) => ({ left: name, right: columns[i]!.name, ...(orNull && { orNull }) })),
      matched,
    },
    inputs: [keyed, renamed],
    columns: [...keyed.columns, ...renamed.columns, matched],
    facts: new Map([...keyed.facts, ...rightFacts, ...factsOf([[matched, anyOf('boolean', false)]])]),
    uniqueBy: keyed.uniqueBy,
    fixed: keyed.fixed && new Set([...keyed.fixed, ...(keys.length === 0 ? [...renamed.columns, matched] : [])]),
    depth,
  };
  return {
    relation: kind === 'inner' ? filter(relation, column(matched)) : relation,
    matched: kind === 'inner' ? TRUE : column(matched),
    carried: renamed.columns.slice(keys.length).map(column),
  };
};

/** Joins each side, which has one row at most for a subject. Keeps the subjects that any has. */
export const joinAny = (everybody: PersonRelation, sides: readonly Pick<Joined, 'relation' | 'carried'>[]) => {
  let relation = everybody;
  const joins = sides.map((side) => {
    const joined = join('left', relation, side.relation, [], side.carried);
    relation = joined.relation;
    return joined;
  });
  return { relation: filter(relation, or(...joins.map(({ matched }) => matched))), joins };
};

/** A value of a join's right side, once it is the column `expression` of the result. */
export const carriedValue = (value: Value, expression: Expression, matched: Expression): Value => {
  if (value.type !== 'subject') return { ...value, expression };
  return { ...value, expression: and(matched, value.expression === TRUE ? TRUE : expression) };
};

/**
 * In a join, pairs each row of `left` with each of the same person in `right`. The expressions
 * `values` of the right side become the columns `carried`. `all` has every pair, so that a
 * condition can be translated over it, and `where` gives the join by that condition.
 */
export const pairedWith = (left: PersonRelation, right: PersonRelation, values: readonly Expression[]) => {
  const depth = Math.max(left.depth, right.depth + 1) + 1;
  const renamed = project(
    right,
    values.map((value, i) => ({ name: `_join${depth}_${i}`, value })),
  );
  const matched = `_matched${depth}`;
  const all: PersonRelation = {
    operator: { op: 'pairing', kind: 'inner', on: TRUE, order: [], matched },
    inputs: [left, renamed],
    columns: [...left.columns, ...renamed.columns, matched],
    facts: new Map([...left.facts, ...renamed.facts, ...factsOf([[matched, anyOf('boolean', false)]])]),
    fixed: left.fixed,
    depth,
  };
  const where = (kind: Pairing['kind'], on: Expression, order: readonly Ordering[], required = kind === 'inner') => {
    const matching = assuming(all.facts, on);
    const optional = [...renamed.facts.keys()].map((key) => [key, { ...matching.get(key)!, nullable: true }] as const);
    const relation: PersonRelation = {
      ...all,
      operator: { op: 'pairing', kind, on, order, matched },
      facts: required ? matching : new Map([...all.facts, ...optional]),
      uniqueBy: kind === 'first' ? left.uniqueBy : undefined,
    };
    return required
      ? { relation: filter(relation, column(matched)), matched: TRUE }
      : { relation, matched: column(matched) };
  };
  return { all, where, carried: renamed.columns.map(column) };
};

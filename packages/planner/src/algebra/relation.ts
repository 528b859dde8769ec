/**
 * The relations of the person's part as a tree, each with what is known about its rows. The
 * person's part of a statement is all that is computed from one person's rows, before sums across
 * people. So every aggregate here also groups by the subject, and every join also matches on it.
 *
 * "In a join" means a join across Vaults. There, each Vault's slices send partial aggregates to a
 * joiner, which matches people by an identifier.
 */
import {
  isNumber,
  type Aggregate,
  type Expression,
  type JoinerRelation,
  type Relation,
  type Table,
} from '@scs/protocol/sql';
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

/**
 * A join across Vaults by any condition. Splitting the statement turns it into the joiner's `pair`.
 * The kind `first` is a left join that keeps only the first match by `order`.
 */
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

/** The most events of a person that a row may carry, if the defaults make too much work for the joiner. */
export interface EventRoom {
  /** For tables with one row for each subject, which have several events only where subjects share an identifier. */
  readonly ofSingleRows: number;
  readonly ofOthers?: number;
}

/** A table as one item of FROM reads it in a join. */
export interface TableUse {
  readonly domain: string;
  /** The Vaults whose rows it has, if it names them. */
  readonly vaults: readonly string[] | undefined;
  /** The limit on a person's groups that `events =>` in FROM sets, if any. */
  readonly events: number | undefined;
  /** Whether its rows have the column `SUBJECT`. */
  readonly hasSubject?: boolean;
  /** Whether the catalogue says that no two subjects of a Vault share the identifier. */
  readonly isUnshared?: boolean;
  /** Set if another table of its Vault must give its subjects their identifier. */
  readonly lacksIdentifier?: boolean;
  /** Whether each subject is taken for a person, which needs one Vault. */
  readonly isPerson?: boolean;
  readonly room?: EventRoom | undefined;
  /** The most events that a row may carry of a table that declares more than the usual number. */
  readonly widerRoom?: number | undefined;
}

export interface PersonRelation extends RelationTree {
  readonly inputs: readonly PersonRelation[];
  readonly columns: readonly string[];
  readonly facts: Facts;
  /** If present, a subject has at most one row for each value of these columns. */
  readonly uniqueBy?: readonly string[] | undefined;
  /** In a join, the columns that are known to have one value for each person. */
  readonly fixed?: ReadonlySet<string> | undefined;
  /** Says for a window in a join if its partition names the Vault, or may have rows of several subjects. */
  readonly reach?: 'vault' | 'person' | undefined;
  /** Set for an aggregate or a join that only lets rows share one outcome, because they agree in all that it reads. */
  readonly sharesOutcomes?: true;
  /** Set for the scan of a join. */
  readonly use?: TableUse | undefined;
  /** Set for a scan that says how many of its rows a product pairs. */
  readonly events?: number | undefined;
  /** Set for a scan: the columns of its table's declared key, beside the subject. */
  readonly key?: readonly string[] | undefined;
  /** Set for a scan: the most rows of a subject that its table declares. */
  readonly maxRows?: number | undefined;
  /** Set for a scan: the `heaviest` of its rows and of each stored amount. It is infinite if none is declared. */
  readonly heaviest?: { readonly rows: number; readonly columns: ReadonlyMap<string, number> };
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
export const mergesValues = ({ attribute: { derivation } }: Table['columns'][number]): boolean =>
  ['bucket', 'boolean', 'threshold', 'hash'].includes(derivation.kind) ||
  (derivation.kind === 'values' && derivation.otherwise !== undefined);

/** `uniqueBy` for a table with one row for each subject. */
const uniqueBySubject = (use: TableUse | undefined): string[] | undefined => {
  if (!use) return [];
  // Several subjects may share an identifier.
  return use.hasSubject ? [SUBJECT] : undefined;
};

/** A linked column is of a table without people, which can declare nothing of them. */
const heaviestOf = ({ columns, onePerSubject, heaviest = Infinity }: Table) => {
  const amounts = columns.filter(({ type, values, linked }) => isNumber(type) && !values && !linked);
  return {
    rows: onePerSubject ? 1 : heaviest,
    columns: new Map(amounts.map(({ name, attribute }) => [name, attribute.heaviest ?? Infinity])),
  };
};

export const scan = (scanned: Table, use?: TableUse): PersonRelation => {
  const { name: table, columns, onePerSubject, maxRows, key } = scanned;
  const sets = columns.map((one): [name: string, set: ValueSet] => [one.name, ofColumn(one)]);
  if (use) sets.push([VAULT, use.vaults ? listOf('text', use.vaults, false) : anyOf('text', false)]);
  if (use?.hasSubject) sets.push([SUBJECT, anyOf('key', false)]);
  const names = sets.map(([name]) => name);
  const isKeyMerged = columns.some((one) => key?.includes(one.name) && mergesValues(one));
  return {
    operator: { op: 'scan', table, columns: names },
    inputs: [],
    columns: names,
    facts: factsOf(sets),
    uniqueBy: onePerSubject ? uniqueBySubject(use) : undefined,
    key: isKeyMerged ? undefined : key?.filter((name) => name !== 'subject'),
    maxRows: onePerSubject ? 1 : maxRows,
    heaviest: heaviestOf(scanned),
    places: new Map(columns.map(({ name, places }) => [name, places])),
    depth: 0,
    use,
    events: use?.events,
    fixed: use && new Set(),
  };
};

export const filter = (input: PersonRelation, where: Expression): PersonRelation => {
  if (isTrue(where)) return input;
  return {
    ...input,
    operator: { op: 'filter', where },
    inputs: [input],
    facts: assuming(input.facts, where),
    depth: input.depth + 1,
  };
};

/** The names of the columns that are computed from fixed columns alone. */
const fixedAmong = (columns: readonly NamedExpression[], fixed: ReadonlySet<string>): Set<string> => {
  const isFixed = ({ value }: NamedExpression): boolean => columnsIn(value).every((name) => fixed.has(name));
  return new Set(columns.filter(isFixed).map(({ name }) => name));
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
    fixed: input.fixed && fixedAmong(columns, input.fixed),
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

/** The values of a sum of any number of terms. It has a bound only where all have one sign. */
export const sumValues = ({ type, low, high }: ValueSet, nullable: boolean): ValueSet =>
  within(anyOf(type, nullable), low >= 0 ? low : -Infinity, high <= 0 ? high : Infinity);

const aggregateValues = ({ fn, value, filter: where }: Aggregate, facts: Facts): ValueSet => {
  const set = valuesOf(value ?? TRUE, where ? assuming(facts, where) : facts);
  const mayBeEmpty = set.nullable || where !== undefined;
  if (fn === 'min' || fn === 'max') return { ...set, nullable: mayBeEmpty };
  if (fn === 'sum') return sumValues(set, mayBeEmpty);
  const distinctCount = fn === 'countDistinct' ? pointsOf(set)?.length : undefined;
  return within(anyOf('integer', false), mayBeEmpty ? 0 : 1, distinctCount ?? Infinity);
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

/** Whether the operators prove `uniqueBy`, as the masters require when they check a plan. */
export const isGrouped = ({ operator, inputs: [input] }: PersonRelation): boolean =>
  operator.op === 'aggregate' || operator.op === 'anybody' || (input !== undefined && isGrouped(input));

/**
 * Passes the rows through an aggregate, which proves that they are unique by the keys. The rows
 * stay the same, provided that no two rows of a subject agree in the keys.
 */
export const groupedBy = (input: PersonRelation, keys: readonly string[]): PersonRelation => {
  const aggregates = input.columns
    .filter((name) => !keys.includes(name))
    .map((name): Aggregate => ({ name, fn: 'max', value: column(name) }));
  return { ...aggregate(input, keys.map(column), aggregates, undefined).relation, facts: input.facts };
};

/**
 * Enforces `uniqueBy` with an aggregate, unless there is one. The catalogue only claims that a
 * table has one row for each subject, and a slice's work must not rest on a claim.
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

/** The right side of a join at this depth, under names that the left side can't have. */
const renamedForJoin = (right: PersonRelation, values: readonly Expression[], depth: number): PersonRelation => {
  const columns = values.map((value, i) => ({ name: `_join${depth}_${i}`, value }));
  return project(right, columns);
};

/** The right side lies one deeper, because it is renamed first. */
const joinDepth = (left: PersonRelation, right: PersonRelation): number => Math.max(left.depth, right.depth + 1) + 1;

const flagFacts = (name: string): Facts => factsOf([[name, anyOf('boolean', false)]]);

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
  const rightKeys = right.uniqueBy!.map(column);
  const leftKeys = keys.map((key, i) => asKeyOf(valuesOf(rightKeys[i]!, right.facts).type, key, left));
  const { relation: keyed, names } = withColumns(left, leftKeys);
  const depth = joinDepth(keyed, right);
  const renamed = renamedForJoin(right, [...rightKeys, ...carried], depth);

  const matched = `_matched${depth}`;
  const addedColumns = [...renamed.columns, matched];
  // Without keys, all rows of a person meet the same right row.
  const addedFixed = keys.length === 0 ? addedColumns : [];
  const rightFacts = [...renamed.facts].map(
    ([key, set]) => [key, { ...set, nullable: set.nullable || kind === 'left' }] as const,
  );
  const relation: PersonRelation = {
    operator: {
      op: 'join',
      on: names.map((name, i) => ({ left: name, right: renamed.columns[i]!, ...(orNull && { orNull }) })),
      matched,
    },
    inputs: [keyed, renamed],
    columns: [...keyed.columns, ...addedColumns],
    facts: new Map([...keyed.facts, ...rightFacts, ...flagFacts(matched)]),
    uniqueBy: keyed.uniqueBy,
    fixed: keyed.fixed && new Set([...keyed.fixed, ...addedFixed]),
    depth,
  };
  return {
    relation: kind === 'inner' ? filter(relation, column(matched)) : relation,
    matched: kind === 'inner' ? TRUE : column(matched),
    carried: renamed.columns.slice(keys.length).map(column),
  };
};

/** Joins each side, which has one row at most for a subject. Keeps the subjects that any has. */
export const joinAny = (
  everybody: PersonRelation,
  sides: readonly Pick<Joined, 'relation' | 'carried'>[],
): { relation: PersonRelation; joins: Joined[] } => {
  let relation = everybody;
  const joins: Joined[] = [];
  for (const side of sides) {
    const joined = join('left', relation, side.relation, [], side.carried);
    relation = joined.relation;
    joins.push(joined);
  }
  return { relation: filter(relation, or(...joins.map(({ matched }) => matched))), joins };
};

/** A value of a join's right side, once it is the column `expression` of the result. */
export const carriedValue = (value: Value, expression: Expression, matched: Expression): Value => {
  if (value.type !== 'subject') return { ...value, expression };
  return { ...value, expression: and(matched, value.expression === TRUE ? TRUE : expression) };
};

interface Pairs {
  /** Every pair, so that a condition can be translated over it. */
  readonly all: PersonRelation;
  /** Gives the join by that condition. With `required`, rows without a match are left out. */
  readonly where: (
    kind: Pairing['kind'],
    on: Expression,
    order: readonly Ordering[],
    required?: boolean,
  ) => Omit<Joined, 'carried'>;
  /** The columns that hold the right side's `values`, in the same order. */
  readonly carried: Expression[];
}

/** In a join, pairs each row of `left` with each of the same person in `right`. */
export const pairedWith = (left: PersonRelation, right: PersonRelation, values: readonly Expression[]): Pairs => {
  const depth = joinDepth(left, right);
  const renamed = renamedForJoin(right, values, depth);
  const matched = `_matched${depth}`;
  const all: PersonRelation = {
    operator: { op: 'pairing', kind: 'inner', on: TRUE, order: [], matched },
    inputs: [left, renamed],
    columns: [...left.columns, ...renamed.columns, matched],
    facts: new Map([...left.facts, ...renamed.facts, ...flagFacts(matched)]),
    fixed: left.fixed,
    depth,
  };
  const where: Pairs['where'] = (kind, on, order, required = kind === 'inner') => {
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

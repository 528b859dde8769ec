/** Builds the operator for window functions, and derives the values that its columns can take. */
import type { Expression, WindowFunction } from '@scs/protocol/sql';
import { valuesOf, type Facts } from './facts.ts';
import { groupedBy, sumValues, type Ordering, type PersonRelation } from './relation.ts';
import { anyOf, within, type ValueSet } from './value-set.ts';
import { column, columnsIn, keyOf, withOrigin } from './value.ts';

/** A window's PARTITION BY and ORDER BY. Every window is also partitioned by the subject. */
export interface Sorting {
  readonly partition: readonly Expression[];
  readonly order: readonly Ordering[];
  /** In a join: whether a partition lies within one Vault by name, or may have rows of several subjects. */
  readonly reach?: PersonRelation['reach'];
}

const resultValues = ({ fn, value, filter, frame: { start, end } }: WindowFunction, facts: Facts): ValueSet => {
  if (fn === 'count') return within(anyOf('integer', false), 0, Infinity);
  // Row numbers and ranks have no argument, and count from one.
  if (!value) return within(anyOf('integer', false), 1, Infinity);
  const set = valuesOf(value, facts);
  const excludesOwnRow = (start ?? 0) > 0 || (end ?? 0) < 0;
  const nullable = set.nullable || filter !== undefined || excludesOwnRow;
  return fn === 'sum' ? sumValues(set, nullable) : { ...set, nullable };
};

/** Names each call's column. Equal calls get the same name, so that they are computed once. */
const withNames = (calls: readonly Omit<WindowFunction, 'name'>[], depth: number): WindowFunction[] => {
  const contents = calls.map((one) => JSON.stringify(one));
  return calls.map((one, i) => {
    const firstEqual = contents.indexOf(contents[i]!);
    return { name: `_window${depth}_${firstEqual}`, ...one };
  });
};

/** The input with a column for each function. `columns` has them in the same order. */
export const windowed = (
  input: PersonRelation,
  { partition, order, reach }: Sorting,
  calls: readonly Omit<WindowFunction, 'name'>[],
  location: number | undefined,
): { relation: PersonRelation; columns: Expression[] } => {
  const named = withNames(calls, input.depth);
  const functions = [...new Map(named.map((one) => [one.name, one])).values()];
  const results = functions.map((one) => [keyOf(column(one.name)), resultValues(one, input.facts)] as const);
  const relation: PersonRelation = {
    ...input,
    operator: withOrigin({ op: 'window', partition: [...partition], order: [...order], functions }, location),
    inputs: [input],
    reach,
    columns: [...input.columns, ...functions.map(({ name }) => name)],
    facts: new Map([...input.facts, ...results]),
    depth: input.depth + 1,
  };
  return { relation, columns: named.map(({ name }) => column(name)) };
};

const KEEP_THEIR_ROWS = new Set(['filter', 'project', 'window', 'join']);

interface SingledOut {
  /** The relation of the window. */
  readonly numbered: PersonRelation;
  /** The columns of its partition. */
  readonly partition: readonly string[];
}

/** Finds a row_number() that a filter pins to one value. */
export const singledOutBy = (relation: PersonRelation): SingledOut | undefined => {
  const isPinnedRowNumber = ({ fn, name }: WindowFunction): boolean => {
    const set = fn === 'rowNumber' ? relation.facts.get(keyOf(column(name))) : undefined;
    return set !== undefined && set.low === set.high;
  };
  for (let below = relation; KEEP_THEIR_ROWS.has(below.operator.op); below = below.inputs[0]!) {
    const { operator } = below;
    if (operator.op !== 'window' || !operator.functions.some(isPinnedRowNumber)) continue;
    if (operator.partition.every(({ op }) => op === 'column'))
      return { numbered: below, partition: operator.partition.flatMap(columnsIn) };
  }
  return undefined;
};

/**
 * Marks the rows as unique after DISTINCT ON or `row_number = 1`, where each partition has one row.
 * A join accepts only an aggregate as proof, so the rows are grouped by the partition. `keys` are
 * further columns to group by, since a key can't be aggregated. Any other relation stays as it is.
 */
export const asUnique = (relation: PersonRelation, keys: readonly string[] = []): PersonRelation => {
  // `fixed` is set only in a join across Vaults, where a person has a first row in each Vault.
  const partition = relation.fixed ? undefined : singledOutBy(relation)?.partition;
  return partition ? groupedBy(relation, [...partition, ...keys]) : relation;
};

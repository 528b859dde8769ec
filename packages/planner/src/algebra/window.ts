/** The relation `window`, and what is known of its rows. */
import type { Expression, WindowFunction } from '@scs/protocol/sql';
import { valuesOf, type Facts } from './facts.ts';
import { groupedBy, type Ordering, type PersonRelation } from './relation.ts';
import { anyOf, within, type ValueSet } from './value-set.ts';
import { column, columnsIn, keyOf, withOrigin } from './value.ts';

/** The rows of a window, beside the subject. */
export interface Sorting {
  readonly partition: readonly Expression[];
  readonly order: readonly Ordering[];
}

const resultValues = ({ fn, value, filter, frame: { start, end } }: WindowFunction, facts: Facts): ValueSet => {
  if (fn === 'count' || !value) return within(anyOf('integer', false), fn === 'count' ? 0 : 1, Infinity);
  const set = valuesOf(value, facts);
  const nullable = set.nullable || filter !== undefined || (start ?? 0) > 0 || (end ?? 0) < 0;
  if (fn !== 'sum') return { ...set, nullable };
  return within(anyOf(set.type, nullable), set.low >= 0 ? set.low : -Infinity, set.high <= 0 ? set.high : Infinity);
};

/** The input with a column for each function. `columns` has them in the same order. */
export const windowed = (
  input: PersonRelation,
  { partition, order }: Sorting,
  calls: readonly Omit<WindowFunction, 'name'>[],
  location: number | undefined,
): { relation: PersonRelation; columns: Expression[] } => {
  const contents = calls.map((one) => JSON.stringify(one));
  const named = calls.map((one, i) => ({ name: `_window${input.depth}_${contents.indexOf(contents[i]!)}`, ...one }));
  const functions = [...new Map(named.map((one) => [one.name, one])).values()];
  const results = functions.map((one) => [keyOf(column(one.name)), resultValues(one, input.facts)] as const);
  const relation: PersonRelation = {
    ...input,
    operator: withOrigin({ op: 'window', partition: [...partition], order: [...order], functions }, location),
    inputs: [input],
    columns: [...input.columns, ...functions.map(({ name }) => name)],
    facts: new Map([...input.facts, ...results]),
    depth: input.depth + 1,
  };
  return { relation, columns: named.map(({ name }) => column(name)) };
};

const KEEP_THEIR_ROWS = new Set(['filter', 'project', 'window', 'join']);

/** The partition of a row number of which the conditions keep a single value. */
const singledOutBy = (relation: PersonRelation): readonly string[] | undefined => {
  const isSingle = ({ fn, name }: WindowFunction): boolean => {
    const set = fn === 'rowNumber' ? relation.facts.get(keyOf(column(name))) : undefined;
    return set !== undefined && set.low === set.high;
  };
  for (let below = relation; KEEP_THEIR_ROWS.has(below.operator.op); below = below.inputs[0]!) {
    const { operator } = below;
    if (
      operator.op === 'window' &&
      operator.functions.some(isSingle) &&
      operator.partition.every(({ op }) => op === 'column')
    )
      return operator.partition.flatMap(columnsIn);
  }
  return undefined;
};

/**
 * After DISTINCT ON or `row_number = 1`, a partition has one row. A join needs an aggregate to know
 * that, so this gives the same rows as one. `keys` are further columns to group by, since a key
 * can't be aggregated. Any other relation stays as it is.
 */
export const asUnique = (relation: PersonRelation, keys: readonly string[] = []): PersonRelation => {
  // Across Vaults, a person has a first row in each.
  const partition = relation.fixed ? undefined : singledOutBy(relation);
  return partition ? groupedBy(relation, [...partition, ...keys]) : relation;
};

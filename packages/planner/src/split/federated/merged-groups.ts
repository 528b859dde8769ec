/** The joiner's GROUP BY over the parts of a relation (pushdown.ts). */
import type { Aggregate, Expression } from '@scs/protocol/sql';
import type { RelationTree } from '../../algebra/relation.ts';
import { and, call, column, TRUE } from '../../algebra/value.ts';
import { projected, type Parts, type Splitter, type Term } from './pushdown.ts';

/** An aggregate of the joiner over the parts of its input. */
export type Merge = Omit<Aggregate, 'name'> & { readonly value: Expression };

/** Counts and sums add up. */
export const mergingFunction = (fn: Aggregate['fn']): Aggregate['fn'] => (fn === 'min' || fn === 'max' ? fn : 'sum');

/** `names` are the columns of the keys, and then those of the merges. */
export const mergedGroups = (
  splitter: Splitter,
  input: RelationTree,
  keys: readonly Expression[],
  merges: readonly Merge[],
): { tree: RelationTree; names: string[] } => {
  // Each key becomes a column first, and each merge two: its value and its filter.
  const operands = merges.flatMap(({ value, filter = TRUE }) => [value, filter]);
  const rows = projected(splitter, input, [...keys, ...operands]);
  const keyNames = rows.names.slice(0, keys.length);
  const operandColumns = rows.columns.slice(keys.length);
  const aggregates = merges.map(({ fn, filter }, i): Aggregate => {
    const aggregate = { name: splitter.name(), fn, value: operandColumns[2 * i]! };
    return filter ? { ...aggregate, filter: operandColumns[2 * i + 1]! } : aggregate;
  });
  return {
    tree: { operator: { op: 'aggregate', keys: keyNames, aggregates }, inputs: [rows.tree] },
    names: [...keyNames, ...aggregates.map(({ name }) => name)],
  };
};

/**
 * Merges the parts into one row for each value of their keys. A join repeats a slice's group, and its distinct count
 * with it. So each such count is taken once for each of the slice's groups, and these are then added up.
 */
export const withCountsOnce = (splitter: Splitter, parts: Parts, terms: readonly Term[]): Parts => {
  const { tree: rows, keys, sliceGroups = [] } = parts;
  const merges = terms.map(({ fn }, i): Merge => ({ fn: mergingFunction(fn), value: parts.terms[i]! }));
  const groups = mergedGroups(splitter, rows, keys, merges);
  const columns = groups.names.map(column);
  let { tree } = groups;
  for (const [i, sliceGroup] of sliceGroups.entries()) {
    if (!sliceGroup) continue;
    const once = mergedGroups(splitter, rows, [...keys, ...sliceGroup], [{ fn: 'max', value: parts.terms[i]! }]);
    const onceColumns = once.names.map(column);
    const sum: Merge = { fn: 'sum', value: onceColumns.at(-1)! };
    const counts = mergedGroups(splitter, once.tree, onceColumns.slice(0, keys.length), [sum]);
    const on = and(...keys.map((_, k) => call('same', columns[k]!, column(counts.names[k]!))));
    const pair = { op: 'pair' as const, kind: 'first' as const, on, order: [], matched: splitter.name() };
    tree = { operator: pair, inputs: [tree, counts.tree] };
    columns[keys.length + i] = column(counts.names.at(-1)!);
  }
  return { tree, keys: columns.slice(0, keys.length), terms: columns.slice(keys.length), required: parts.required };
};

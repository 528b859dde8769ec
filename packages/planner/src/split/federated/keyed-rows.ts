/**
 * Aggregates the matches of each row of a joined table, as GROUP BY sale.id and PARTITION BY sale.id do. The table's key
 * stays in its Vault. But rows that agree in all that the join and the aggregates read have the same results, so those
 * values stand in for the key.
 */
import type { Aggregate, Expression } from '@scs/protocol/sql';
import { valuesOf } from '../../algebra/facts.ts';
import { aggregate, filter, isPerPerson, pairedWith, project, type PersonRelation } from '../../algebra/relation.ts';
import { isSubjectKey } from '../../algebra/tables-read.ts';
import { and, call, column, columnsIn } from '../../algebra/value.ts';
import { belowProjections, hasOneRowFor, readsAll } from './first-rows.ts';
import { argumentsOf, overColumns, partition } from './pushdown.ts';

interface KeyedRows {
  /** The rows of the table that meet its own conditions. */
  readonly rows: PersonRelation;
  /** The columns that stand in for the key. */
  readonly standIns: readonly Expression[];
  /** The join with one row for each value of the stand-ins in place of the table. */
  readonly matches: PersonRelation;
  /** The join with other rows in place of the table. */
  readonly joinedWith: (rows: PersonRelation) => PersonRelation;
}

/**
 * Finds the input of a join that has one row for each value of some of the `keys`. `read` has the values that are
 * computed from a row's matches. A key that is not of that input counts among them.
 */
export const keyedRowsOf = (
  join: PersonRelation,
  conditions: readonly Expression[],
  keys: readonly Expression[],
  read: readonly Expression[],
): KeyedRows | undefined => {
  const { operator, inputs } = join;
  if (operator.op !== 'pairing' || operator.kind === 'first') return undefined;
  const ownKeys = (input: PersonRelation): Expression[] => keys.filter((key) => readsAll([key], input));
  const place = inputs.findIndex((input) => hasOneRowFor(input, ownKeys(input)));
  const table = inputs[place];
  if (!table || (place === 1 && operator.kind !== 'inner')) return undefined;

  const [own, across] = partition(conditions, (one) => readsAll([one], table));
  const joinedWith = (rows: PersonRelation): PersonRelation => {
    const both = inputs.with(place, rows);
    const facts = new Map([...rows.facts, ...join.facts]);
    const columns = [...both.flatMap((one) => one.columns), operator.matched];
    return filter(
      { ...join, inputs: both, columns, facts, depth: Math.max(join.depth, rows.depth + 1) },
      and(...across),
    );
  };
  const rows = filter({ ...table, depth: join.depth }, and(...own));
  const otherKeys = keys.filter((key) => !readsAll([key], table));
  const names = new Set([operator.on, ...across, ...otherKeys, ...read].flatMap(columnsIn));
  const standIns = [...names].filter((name) => rows.columns.includes(name)).map(column);
  return { rows, standIns, matches: joinedWith(aggregate(rows, standIns, [], undefined).relation), joinedWith };
};

const groupedMatches = (
  { rows, standIns, matches }: KeyedRows,
  keys: readonly { readonly name: string; readonly value: Expression }[],
  aggregates: readonly Aggregate[],
): PersonRelation => {
  const [own, others] = partition(keys, ({ value }) => readsAll([value], rows));
  const groups = aggregate(matches, [...standIns, ...others.map(({ value }) => value)], aggregates, undefined);
  const results = [...groups.keys, ...aggregates.map(({ name }) => name)].map(column);
  const { where, carried } = pairedWith(rows, groups.relation, results);
  const on = and(...standIns.map((value, i) => call('same', value, carried[i]!)));
  const { relation } = where(others.length > 0 ? 'inner' : 'first', on, [], true);
  const found = [...others, ...aggregates].map(({ name }, i) => ({ name, value: carried[standIns.length + i]! }));
  return project(relation, [...own, ...found]);
};

const hasTableKey = (input: PersonRelation, keys: readonly string[]): boolean =>
  keys.some((name) => valuesOf(column(name), input.facts).type === 'key' && !isSubjectKey(input, name));

/** Whether DISTINCT with a table's key removes no row, as after a GROUP BY with that key. */
export const isDistinctAlready = (input: PersonRelation, keys: readonly string[]): boolean =>
  hasTableKey(input, keys) && isPerPerson(input, keys.map(column));

/** Gives the groups of GROUP BY with a table's key, as rows of that table. Undefined for any other grouping. */
export const groupedByTableKey = (
  input: PersonRelation,
  keys: readonly string[],
  aggregates: readonly Aggregate[],
): PersonRelation | undefined => {
  if (!hasTableKey(input, keys)) return undefined;
  return belowProjections(input, [], (join, conditions, below) => {
    const named = keys.map((name) => ({ name, value: below(column(name)) }));
    const calls = aggregates.map((one) => overColumns(one, below));
    const values = named.map(({ value }) => value);
    const keyed = keyedRowsOf(join, conditions, values, calls.flatMap(argumentsOf));
    if (!keyed) return undefined;
    // No stand-in helps if the matches are grouped by a key again.
    const grouped = [...keyed.standIns, ...values.filter((value) => !readsAll([value], keyed.rows))];
    if (grouped.some((value) => valuesOf(value, join.facts).type === 'key')) return undefined;
    return { relation: join, groups: groupedMatches(keyed, named, calls) };
  })?.groups;
};

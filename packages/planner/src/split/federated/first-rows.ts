/**
 * Rewrites `row_number() OVER (...) = 1` and DISTINCT ON for the joiner, which has no windows but can pick a row's
 * first match. This is how last-touch attribution is usually written:
 *
 *   row_number() OVER (PARTITION BY sale.id ORDER BY ad.day DESC) = 1   over   sale JOIN ad
 *
 * Only a sale's first ad can be first in its partition, so the join picks that one. If a partition may have several
 * sales, a second step picks the first of those.
 */
import type { Expression } from '@scs/protocol/sql';
import { valuesOf } from '../../algebra/facts.ts';
import { keyAmong } from '../../algebra/one-row.ts';
import {
  aggregate,
  ANYBODY,
  filter,
  isPerPerson,
  pairedWith,
  project,
  type PersonRelation,
} from '../../algebra/relation.ts';
import { and, call, column, columnsIn, integer, keyOf, origins, withOrigin } from '../../algebra/value.ts';
import { windowed, type Sorting } from '../../algebra/window.ts';
import { localUse } from './partial-aggregate.ts';
import { conjunctsOf, partition, readsOnly, replacing } from './pushdown.ts';

interface Reduced {
  readonly relation: PersonRelation;
  /** Whether each partition has one row left. */
  readonly isDone: boolean;
}

export const readsAll = (values: readonly Expression[], { columns }: PersonRelation): boolean =>
  values.every((value) => readsOnly(value, (name) => columns.includes(name)));

export const hasOneRowFor = (rows: PersonRelation, keys: readonly Expression[]): boolean => {
  const declared = keyAmong(rows, keys) ?? [];
  // Another declared key may be unique only together with the subject, and several subjects can be one person.
  return isPerPerson(rows, keys) || declared.some((name) => valuesOf(column(name), rows.facts).type === 'key');
};

/** Keeps one match of each row of the input that the partition reads. `conditions` hold for all rows that count. */
const firstMatches = (
  relation: PersonRelation,
  conditions: readonly Expression[],
  { partition: keys, order }: Sorting,
): Reduced | undefined => {
  const { operator, inputs } = relation;
  if (operator.op !== 'pairing' || operator.kind === 'first') return undefined;
  const matched = column(operator.matched);
  const others = conditions.filter((one) => keyOf(one) !== keyOf(matched));
  const isInner = operator.kind === 'inner' || others.length < conditions.length;
  for (const [kept, picked] of isInner ? [inputs, inputs.toReversed()] : [inputs]) {
    const ofPicked = order.filter(({ value }) => !readsAll([value], kept!));
    const [own, across] = partition(others, (one) => readsAll([one], kept!));
    const fits = readsAll(keys, kept!) && ofPicked.every(({ value }) => readsAll([value], picked!));
    if (!fits || (!isInner && across.length > 0)) continue;
    const first = { ...operator, kind: 'first', on: and(operator.on, ...across), order: ofPicked } as const;
    const pairs = { ...relation, operator: withOrigin(first, origins.get(operator)), inputs: [kept!, picked!] };
    return { relation: filter(pairs, and(...own, ...(isInner ? [matched] : []))), isDone: hasOneRowFor(kept!, keys) };
  }
  return undefined;
};

/** Rewrites a value over the columns of a projection's input. */
export const inInputOf = ({ columns }: Extract<PersonRelation['operator'], { op: 'project' }>) =>
  replacing(
    columns.map(({ name }) => column(name)),
    columns.map(({ value }) => value),
  );

/** Gives a relation in place of a join, with the `conditions` applied. `below` rewrites a value over the join's columns. */
type JoinChange<Result> = (
  join: PersonRelation,
  conditions: readonly Expression[],
  below: (value: Expression) => Expression,
) => Result | undefined;

/** Changes the relation below filters and projections, which then pass the `added` columns on. */
export const belowProjections = <Result extends Pick<Reduced, 'relation'>>(
  relation: PersonRelation,
  added: readonly string[],
  change: JoinChange<Result>,
): Result | undefined => {
  const { operator, inputs } = relation;
  if (operator.op === 'filter') {
    const own = conjunctsOf(operator.where);
    return belowProjections(inputs[0]!, added, (join, conditions, below) =>
      change(join, [...conditions, ...own.map(below)], below),
    );
  }
  if (operator.op !== 'project') return change(relation, [], (value) => value);
  const inInput = inInputOf(operator);
  const result = belowProjections(inputs[0]!, added, (join, conditions, below) =>
    change(join, conditions, (value) => below(inInput(value))),
  );
  const columns = [...operator.columns, ...added.map((name) => ({ name, value: column(name) }))];
  return result && { ...result, relation: project(result.relation, columns) };
};

const reducedJoin = (relation: PersonRelation, { partition: keys, order }: Sorting): Reduced | undefined =>
  belowProjections(relation, [], (join, conditions, below) => {
    const sorting = { partition: keys.map(below), order: order.map((key) => ({ ...key, value: below(key.value) })) };
    return firstMatches(join, conditions, sorting);
  });

/** A slice keeps the first rows of each subject, so that no limit on events can lose them. */
const firstOfSubjects = (rows: PersonRelation, sorting: Sorting): Reduced => {
  const frame = { start: null, end: null, peers: false };
  const { relation, columns } = windowed(rows, sorting, [{ fn: 'rowNumber', frame }], undefined);
  return { relation: filter(relation, call('eq', columns[0]!, integer(1))), isDone: false };
};

/**
 * A slice can't group by a decimal. So of the rows that agree in all other columns, this keeps the one with the
 * greatest. They tie, and so any may be first.
 */
const withoutDecimalKey = (
  rows: PersonRelation,
  sorted: readonly string[],
  wanted: readonly string[],
): PersonRelation => {
  const [name, second] = wanted.filter((one) => valuesOf(column(one), rows.facts).type === 'decimal');
  if (name === undefined || second !== undefined || sorted.includes(name)) return rows;
  const keys = [...sorted, ...wanted].filter((one) => one !== name).map(column);
  return aggregate(rows, keys, [{ name, fn: 'max', value: column(name) }], undefined).relation;
};

/** The first row of each partition of a person's rows, with the `wanted` columns at least. */
export const firstRowsOf = (input: PersonRelation, sorting: Sorting, wanted: readonly string[]): PersonRelation => {
  const reduced = localUse(input) ? firstOfSubjects(input, sorting) : reducedJoin(input, sorting);
  if (reduced?.isDone) return reduced.relation;

  const { partition: keys, order } = sorting;
  const sorted = [...keys, ...order.map(({ value }) => value)].flatMap(columnsIn);
  const rows = withoutDecimalKey(reduced?.relation ?? input, sorted, wanted);
  const groups = keys.length > 0 ? aggregate(rows, keys, [], undefined) : { relation: ANYBODY, keys: [] };
  const columns = [...new Set([...wanted, ...sorted])].map(column);
  const { where, carried } = pairedWith(groups.relation, rows, columns);
  const inPair = replacing(columns, carried);
  const on = and(...keys.map((key, i) => call('same', column(groups.keys[i]!), inPair(key))));
  const ordering = order.map((key) => ({ ...key, value: inPair(key.value) }));
  return project(
    where('first', on, ordering, true).relation,
    wanted.map((name, i) => ({ name, value: carried[i]! })),
  );
};

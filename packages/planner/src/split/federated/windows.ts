/**
 * Rewrites a window for the joiner, which has none. First rows are picked by a join (first-rows.ts). An aggregate of a
 * whole partition is grouped and joined back, as in linear attribution:
 *
 *   sum(revenue / count(*) OVER (PARTITION BY sale.id))   over   sale JOIN ad
 */
import { msg } from '@scs/protocol/core';
import type { Expression, WindowFunction } from '@scs/protocol/sql';
import { assuming, valuesOf, type Facts } from '../../algebra/facts.ts';
import { aggregate, isPerPerson, pairedWith, project, type PersonRelation } from '../../algebra/relation.ts';
import { pointsOf } from '../../algebra/value-set.ts';
import { and, call, column, columnsIn, integer, origins, TRUE } from '../../algebra/value.ts';
import type { Sorting } from '../../algebra/window.ts';
import { Refusal, SUBJECT } from '../../refusal.ts';
import { belowProjections, firstRowsOf, hasOneRowFor, inInputOf, readsAll } from './first-rows.ts';
import { keyedRowsOf } from './keyed-rows.ts';
import { argumentsOf, mapTerm, overColumns, replacing, type Pushdown, type Term } from './pushdown.ts';

export type Window = Extract<PersonRelation['operator'], { op: 'window' }>;

const TIES_IN_A_KEY =
  'A key stays in its Vault, so the joiner cannot tell which rows tie in it. Leave the key out of ORDER BY, or write row_number() to keep one row.';

const named = (names: readonly string[]) => names.map((name) => ({ name, value: column(name) }));
const isRank = ({ fn }: WindowFunction): boolean => fn === 'rank' || fn === 'denseRank';

/** The values that a window needs of each partition. A rank needs the first row's values of ORDER BY. */
const resultsOf = (rows: PersonRelation, keys: readonly Expression[], { order, functions }: Window) => {
  if (functions.some(isRank)) {
    const values = order.map(({ value }) => value);
    const relation = firstRowsOf(rows, { partition: keys, order }, [
      ...new Set([...keys, ...values].flatMap(columnsIn)),
    ]);
    return { relation, keys, values };
  }
  const aggregates = functions.map(({ frame: _frame, fn, ...rest }) => ({
    ...rest,
    fn: fn as 'count' | 'sum' | 'min' | 'max',
  }));
  const groups = aggregate(rows, keys, aggregates, undefined);
  return {
    relation: groups.relation,
    keys: groups.keys.map(column),
    values: functions.map(({ name }) => column(name)),
  };
};

/** Gives each row of `target` the results of those `rows` that agree with it in the keys. */
const withResults = (target: PersonRelation, rows: PersonRelation, keys: readonly Expression[], window: Window) => {
  const results = resultsOf(rows, keys, window);
  const { where, carried } = pairedWith(target, results.relation, [...results.keys, ...results.values]);
  const on = and(...keys.map((key, i) => call('same', key, carried[i]!)));
  return { relation: where('first', on, []).relation, results: carried.slice(keys.length) };
};

/** Adds the window's columns. A rank is only told apart from 1, so all others are 2. */
const withColumns = (
  rows: PersonRelation,
  results: readonly Expression[],
  { order, functions }: Window,
): PersonRelation => {
  const rank = () =>
    call('case', and(...order.map(({ value }, i) => call('same', value, results[i]!))), integer(1), integer(2));
  const added = functions.map((one, i) => ({ name: one.name, value: isRank(one) ? rank() : results[i]! }));
  return project(rows, [...named(rows.columns), ...added]);
};

const mapped = (window: Window, change: (value: Expression) => Expression): Window => ({
  ...window,
  partition: window.partition.map(change),
  order: window.order.map((key) => ({ ...key, value: change(key.value) })),
  functions: window.functions.map((one) => overColumns(one, change)),
});

/** Takes a partition that is one row of a joined table. */
const overRowsOfOneTable = (join: PersonRelation, conditions: readonly Expression[], window: Window) => {
  const read = [...window.order.map(({ value }) => value), ...window.functions.flatMap(argumentsOf)];
  const keyed = keyedRowsOf(join, conditions, window.partition, read);
  if (!keyed || !readsAll(window.partition, keyed.rows)) return undefined;
  const extended = withResults(keyed.rows, keyed.matches, keyed.standIns, window);
  return { relation: withColumns(keyed.joinedWith(extended.relation), extended.results, window) };
};

const withPartitionResults = (input: PersonRelation, window: Window): PersonRelation => {
  const names = window.functions.map(({ name }) => name);
  const inJoin = belowProjections(input, names, (join, conditions, below) =>
    overRowsOfOneTable(join, conditions, mapped(window, below)),
  );
  if (inJoin) return inJoin.relation;
  const { relation, results } = withResults(input, input, window.partition, window);
  return withColumns(relation, results, window);
};

/** A key after the first item of ORDER BY only breaks ties, and has no order of its own. Later items still count. */
const withoutTieBreakers = ({ partition: keys, order }: Window, { facts }: PersonRelation): Sorting => ({
  partition: keys,
  order: order.filter(({ value }, i) => i === 0 || valuesOf(value, facts).type !== 'key'),
});

/** Whether no two rows of a person agree in all these values. A join repeats a row, and its key with it. */
const areToldApart = (rows: PersonRelation, values: readonly Expression[]): boolean => {
  const { operator, inputs } = rows;
  if (hasOneRowFor(rows, values)) return true;
  if (operator.op === 'project') return areToldApart(inputs[0]!, values.map(inInputOf(operator)));
  if (operator.op === 'pairing' && operator.kind !== 'first') return inputs.every((one) => areToldApart(one, values));
  return ['filter', 'window', 'join', 'pairing'].includes(operator.op) && areToldApart(inputs[0]!, values);
};

const withoutUnread = (relation: PersonRelation, read: readonly string[]): PersonRelation => {
  const { operator, inputs } = relation;
  const isUnread = operator.op === 'window' && !operator.functions.some(({ name }) => read.includes(name));
  return isUnread ? withoutUnread(inputs[0]!, read) : relation;
};

const holdsOnlyFirst = (condition: Expression, number: Expression, facts: Facts): boolean =>
  valuesOf(number, assuming(facts, condition)).high === 1;

/** Whether the rows whose `number` is above 1 leave the term as it is. */
const addsNothingLater = ({ fn, value = TRUE, filter }: Term, number: Expression, facts: Facts): boolean => {
  // A branch of CASE that no later row takes gets the result of ELSE.
  const later = (one: Expression): Expression => {
    if (!('args' in one)) return one;
    const isUntaken = (i: number): boolean =>
      one.op === 'case' && i % 2 === 1 && holdsOnlyFirst(one.args[i - 1]!, number, facts);
    return { ...one, args: one.args.map((operand, i) => later(isUntaken(i) ? one.args.at(-1)! : operand)) };
  };
  const set = valuesOf(later(value), facts);
  const isZero = fn === 'sum' && set.low === 0 && set.high === 0;
  return holdsOnlyFirst(filter, number, facts) || isZero || pointsOf(set, 0) !== undefined;
};

/**
 * Divides a request whose terms single out first rows, as sum(CASE WHEN n = 1 THEN revenue ELSE 0 END) does. Undefined
 * if a later row can add to such a term, or if anything else reads the row's number.
 */
export const firstRowsApart = (
  relation: PersonRelation,
  { functions }: Window,
  pushdown: Pushdown,
): Readonly<Record<'all' | 'first', Pushdown>> | undefined => {
  const { conditions, keys, terms } = pushdown;
  const numbering = functions.find((one) => one.fn === 'rowNumber' || isRank(one));
  // A join above takes a person's only row for one part.
  if (!numbering || isPerPerson(relation)) return undefined;
  const number = column(numbering.name);
  const readsNumber = (values: readonly Expression[]): boolean => values.flatMap(columnsIn).includes(numbering.name);
  const ofFirst = terms.filter((term) => readsNumber(argumentsOf(term)));
  if (ofFirst.length === 0 || readsNumber([...conditions, ...keys])) return undefined;
  if (!ofFirst.every((term) => addsNothingLater(term, number, relation.facts))) return undefined;
  return {
    all: { ...pushdown, terms: terms.map((term) => mapTerm(term, replacing([number], [integer(2)]))) },
    first: { conditions: [...conditions, call('eq', number, integer(1))], keys, terms: ofFirst },
  };
};

/** A relation without the window, which answers the request as well. Throws Refusal if there is none. */
export const withoutWindow = (
  { inputs, facts, reach }: PersonRelation,
  operator: Window,
  { conditions, keys, terms }: Pushdown,
): PersonRelation => {
  const read = [...conditions, ...keys, ...terms.flatMap(argumentsOf)].flatMap(columnsIn);
  const functions = operator.functions.filter(({ name }) => read.includes(name));
  const [first] = functions;
  if (!first) return inputs[0]!;
  const sorted = [
    ...operator.partition,
    ...operator.order.map(({ value }) => value),
    ...functions.flatMap(argumentsOf),
  ];
  const input = withoutUnread(inputs[0]!, [...read, ...sorted.flatMap(columnsIn)]);
  const sorting = withoutTieBreakers(operator, input);
  const isFirst = functions.length === 1 && holdsOnlyFirst(and(...conditions), column(first.name), facts);
  const hasKey = isRank(first) && sorting.order.length < operator.order.length;
  const hasNoTies = first.fn === 'rowNumber' || (hasKey && areToldApart(input, sorted));
  const isOfAllRows = ({ fn, frame }: WindowFunction): boolean =>
    ['count', 'sum', 'min', 'max'].includes(fn) && frame.start === null && frame.end === null;

  if (reach !== 'vault' && isFirst && hasNoTies) {
    const wanted = input.columns.filter((name) => read.includes(name));
    return project(firstRowsOf(input, sorting, wanted), [...named(wanted), { name: first.name, value: integer(1) }]);
  }
  if (isFirst && hasKey && !hasNoTies) throw new Refusal('SqlUnsupported', TIES_IN_A_KEY, origins.get(operator));
  if (reach !== 'vault' && ((isFirst && isRank(first)) || functions.every(isOfAllRows)))
    return withPartitionResults(input, { ...operator, functions });
  const message = msg`Across Vaults, a window can aggregate a whole partition, or pick first rows by a row number or rank of 1, in WHERE or as in sum(CASE WHEN n = 1 THEN x END). Any other window takes one table's own rows, before they are joined or grouped. Put it into a subquery of that table, with PARTITION BY ${SUBJECT}, vault.`;
  throw new Refusal('SqlUnsupported', message, origins.get(operator));
};

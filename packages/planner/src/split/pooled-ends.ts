/**
 * Trims the values that a search has found for the key of a running total. Each empty cell might hide a few people, and
 * a running total's interval must allow for all such cells before it. So a second search finds where the rows begin.
 *
 * The first cell then also holds all earlier rows, which a running total adds up anyway. The rows beyond the other end
 * share a cell that the answer hides.
 */
import type { Node } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import type { Dimension, Expression } from '@scs/protocol/sql';
import { aggregate, hasOneRowPerSubject } from '../algebra/relation.ts';
import { toConstant } from '../algebra/value-set.ts';
import { call, column, constant, keyOf, TRUE } from '../algebra/value.ts';
import type { GroupKey, Scope } from '../bind/scope.ts';
import type { PooledEnd } from '../formats/presentation.ts';
import { directionOf, findOwn } from '../postgres/syntax-tree.ts';
import { axisOf, countsIn, foundNumbers, hasFoundValue, type Axis } from './found-values.ts';
import { runningOrder, type GroupingSelect } from './running-order.ts';
import { evenSieve, hullOf, type Span } from './sieves.ts';

/** The parts of the remaining budget. The first search needs little, since the pooled cells catch what it misses. */
const SHARES = { coarse: 0.1, ends: 0.2 };
const WEEK = 7;
/** The last days of the rows may be too small a part of their week to stand out. */
const SPARE_DAYS = 2;

interface Search {
  readonly axis: Axis;
  /** The numbers that the first search has left. */
  readonly span: Span;
  readonly isBackward: boolean;
  readonly scope: Scope;
  readonly at: Node;
}

interface Bins {
  readonly expression: Expression;
  readonly rows: Scope;
  readonly width: number;
}

/** For each set of bins, the hull of those that stand out. It is empty while the question is open. */
const hullsOf = (all: readonly Bins[], { span, scope, at }: Search): Span[] => {
  const sieves = all.map(({ expression, rows, width }) => evenSieve(axisOf({ expression }, rows)!.number, span, width));
  const blocks = all.map(({ expression, rows }, i) => countsIn([sieves[i]!.dimension], expression, rows, at));
  const groupings = blocks.map((block, i) => ({ ...block.groupings[0]!, keys: [i] }));
  const block = { ...blocks[0]!, groupings, keyCount: groupings.length, onlyTrims: true };
  const found = scope.context.preliminary?.answerTo(block, 'keys', SHARES.ends)?.rows;
  return sieves.map(({ spanOf }, i) => hullOf((found?.[i] ?? []).map((bin) => spanOf(Number(bin)))));
};

/**
 * Counts people by week, and by their first day. Everybody on the first day of the rows is new, so that day stands out
 * best among first days. The weeks keep a slow start, in which no first day stands out.
 */
const daysWithRows = (search: Search): Span => {
  const { axis, isBackward, scope } = search;
  const first = { name: '_firstDay', fn: isBackward ? 'max' : 'min', value: axis.expression } as const;
  const people: Scope = { ...scope, relation: aggregate(scope.relation, [], [first], undefined).relation };
  const weeks = { expression: axis.expression, rows: scope, width: WEEK };
  const firstDays = { expression: column(first.name), rows: people, width: 1 };
  const [[low, high], [earliest, latest]] = hullsOf([weeks, firstDays], search) as [Span, Span];
  if (isBackward) return [low - SPARE_DAYS, latest > high - WEEK ? latest : high];
  return [earliest < low + WEEK ? earliest : low, high + SPARE_DAYS];
};

/** The greatest common number keeps a cell of its own, and the next one takes the tail. */
const numbersWithRows = (search: Search): Span => {
  const [, high] = hullsOf([{ expression: search.axis.expression, rows: search.scope, width: 1 }], search)[0]!;
  return [search.span[0], high + 1];
};

const trimmed = (search: Search): Span => {
  const { axis, span } = search;
  const [low, high] = axis.set.type === 'date' ? daysWithRows(search) : numbersWithRows(search);
  const ends: Span = [Math.max(span[0], low), Math.min(span[1], high)];
  return ends[0] < ends[1] ? ends : span;
};

export interface PooledKey extends GroupKey {
  /** The two cells at the ends. If one is shown, `beside` is the next of the other values that it holds. */
  readonly pooled?: readonly { readonly cell: string; readonly beside?: string }[];
}

const withPooledEnds = (key: GroupKey, search: Search): PooledKey => {
  const { axis, isBackward, scope, at } = search;
  const [first, last] = trimmed(search);
  const type = axis.set.type === 'date' ? 'date' : 'integer';
  const textOf = (number: number): string => String(toConstant(type, number));
  const early = isBackward ? { cell: textOf(first - 1) } : { cell: textOf(first), beside: textOf(first - 1) };
  const late = isBackward ? { cell: textOf(last), beside: textOf(last + 1) } : { cell: textOf(last + 1) };

  const { postgres, preliminary } = scope.context;
  const text = `A private search chose the values from ${textOf(first)} to ${textOf(last)} for ${postgres.deparse(at)}. Running totals include all rows ${isBackward ? 'above' : 'below'} these. Those rows share a cell with ${(isBackward ? late : early).cell}, so its own numbers are withheld. To choose the values yourself, limit them in WHERE.`;
  preliminary?.notes.push(noteOf('ends-pooled', text));

  const { expression } = axis;
  const clamped = call('least', call('greatest', expression, constant(type, early.cell)), constant(type, late.cell));
  const orNull = axis.set.nullable ? call('case', call('isNull', expression), constant(type, null), clamped) : clamped;
  return { node: key.node, value: { ...key.value, expression: orNull }, pooled: [early, late] };
};

/** The direction of the key's running total, if pooling can narrow its intervals. */
const pooledOrder = (key: GroupKey, { expression, set }: Axis, grouping: GroupingSelect, scope: Scope) => {
  if (keyOf(expression) !== keyOf(key.value.expression)) return undefined;
  // A pooled cell counts a person once, and would understate a total of distinct counts.
  const hasDistinct = findOwn('FuncCall', grouping.select.targetList).some((one) => one.agg_distinct);
  const order = hasDistinct && !hasOneRowPerSubject(scope.relation) ? undefined : runningOrder(key, grouping, scope);
  const direction = order && directionOf(order);
  const isDay = set.type === 'date' && (set.period ?? 'day') === 'day';
  // Numbers such as frequencies have their empty cells at the top.
  return isDay || (set.type === 'integer' && expression.op !== 'datePart' && direction?.descending)
    ? direction
    : undefined;
};

/**
 * Searches for at most `room` values of a key. `limit` is the condition that keeps those, unless the key's ends are
 * pooled. Throws Refusal.
 */
export const searchedKey = (
  key: GroupKey,
  { axis, room }: { readonly axis: Axis; readonly room: number },
  grouping: GroupingSelect | undefined,
  scope: Scope,
): { readonly key: PooledKey; readonly limit: Expression } => {
  const at = key.node;
  const order = grouping && pooledOrder(key, axis, grouping, scope);
  if (!order) return { key, limit: hasFoundValue(axis, room, scope, at) };
  const numbers = foundNumbers(axis, room, scope, at, SHARES.coarse);
  const span: Span = [numbers[0]!, numbers.at(-1)!];
  const isUnbroken = span[1] - span[0] + 1 === numbers.length;
  if (!isUnbroken) return { key, limit: hasFoundValue(axis, room, scope, at, numbers) };
  return { key: withPooledEnds(key, { axis, span, isBackward: order.descending, scope, at }), limit: TRUE };
};

/** The pooled cells among a grouping's dimensions. */
export const pooledCells = (keys: readonly PooledKey[], dimensions: readonly Dimension[]): PooledEnd[] =>
  keys.flatMap(({ pooled = [] }, dimension) =>
    pooled
      .map(({ cell, ...rest }) => ({ ...rest, dimension, place: dimensions[dimension]!.cells.indexOf(cell) }))
      .filter(({ place }) => place >= 0),
  );

/**
 * Finds the values of a number or a period that the statement does not limit (ADR 0065). They
 * become a condition, as if the user had written WHERE x IN (...).
 */
import type { Node } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import type { Constant, Dimension, Expression } from '@scs/protocol/sql';
import { locationOf } from '../postgres/syntax-tree.ts';
import { valuesOf } from '../algebra/facts.ts';
import { filter } from '../algebra/relation.ts';
import { dayOf, startOfPeriod, toConstant, type ValueSet } from '../algebra/value-set.ts';
import {
  call,
  constant,
  integer,
  isNotNull,
  literal,
  operandsOf,
  or,
  withOrigin,
  type Value,
} from '../algebra/value.ts';
import { translate, type Scope } from '../bind/scope.ts';
import { UnknownValues } from '../lower/evaluate.ts';
import type { Block } from '../model.ts';
import { Refusal } from '../refusal.ts';
import {
  doublingSieve,
  evenSieve,
  hullOf,
  numbersIn,
  remainderSieves,
  widened,
  withRemainders,
  type Sieve,
  type Span,
} from './sieves.ts';

export const MAX_FOUND_VALUES = 2000;
const PLACEHOLDERS = 10;
/** The years that are searched. Hospitals hide dates by shifting them up to two centuries ahead. */
const YEARS: Span = [1900, 2249];
const DAYS: Span = [dayOf(YEARS[0], 0), dayOf(YEARS[1], 11, 31)];
/** A bin holds at least four cells, so it stands out with a small part of the budget. */
const DAYS_OF_BIN = { year: 1461, quarter: 365, month: 365, week: 91, day: 91 };
const YEARS_OF_BIN = 4;
/** The parts of the remaining budget that the two rounds take. */
export const SHARES = { coarse: 0.2, fine: 0.4 };
/** The fine round has even bins up to the first width, and remainders up to the second. */
const FINE = { bins: 128, widestEven: 8192, widest: 2 ** 32 };

/** The part of a key whose values are sought, and the whole number that stands for each of them. */
export interface Axis {
  readonly expression: Expression;
  readonly set: ValueSet;
  readonly number: Expression;
  /** `number` is the value times this. */
  readonly scale: number;
}

/** Undefined if the values can't be counted off, as those of a quotient. */
export const axisOf = (
  { expression, source }: Pick<Value, 'expression' | 'source'>,
  scope: Scope,
): Axis | undefined => {
  if (!scope.context.preliminary) return undefined;
  const set = valuesOf(expression, scope.relation.facts);
  const [operand, second] = operandsOf(expression).filter(({ op }) => op !== 'constant');
  // Bands such as floor(pay / 1000) * 1000 lie far apart, and their numbers don't.
  const spreads = set.type === 'integer' ? /^multiply$/ : /^(add|addMonths|subtract|multiply|divide|toDecimal)$/;
  if (operand && !second && spreads.test(expression.op)) return axisOf({ expression: operand }, scope);
  const axis = (number: Expression, scale = 1): Axis => ({ expression, set, number, scale });
  if (set.type === 'integer') return axis(expression);
  if (set.type === 'date') return axis(call('subtract', expression, constant('date', '1970-01-01')));
  const scale = source?.places && 10 ** source.places;
  return scale ? axis(call('round', call('multiply', expression, integer(scale))), scale) : undefined;
};

/** Counts people in each dimension's bins. The bound is 1, so no Task has to find it. */
export const countsIn = (dimensions: readonly Dimension[], expression: Expression, scope: Scope, at: Node): Block => ({
  groupings: dimensions.map((dimension, i) => ({
    relation: filter(scope.relation, isNotNull(expression)),
    dimensions: [dimension],
    keys: [i],
    sums: [{ of: { fn: 'people' }, label: 'people', unit: 'people', scale: 'count', maxNorm: 1, sensitivity: 1 }],
    location: locationOf(at),
  })),
  keyCount: dimensions.length,
  measures: [{ statistic: { kind: 'count' }, sums: [0], type: 'bigint', unit: 'people', whole: true }],
  related: [],
});

const calendarSieve = ({ expression, set, number }: Axis): Sieve | undefined => {
  if (set.type === 'date') return evenSieve(number, DAYS, DAYS_OF_BIN[set.period ?? 'day']);
  return expression.op === 'datePart' ? evenSieve(number, YEARS, YEARS_OF_BIN) : undefined;
};

/** The numbers of the axis that become cells. Undefined if more than `room` remain. */
const searched = (axis: Axis, room: number, scope: Scope, at: Node): number[] | undefined => {
  const { set, number, scale } = axis;
  const limits: Span = [Math.round(set.low * scale), Math.round(set.high * scale)];
  const cut = ([low, high]: Span): Span => [Math.max(low, limits[0]), Math.min(high, limits[1])];
  const isCell = (day: number): boolean => !set.period || startOfPeriod(set.period, day) === day;
  const fitting = (numbers: Generator<number>): number[] | undefined => {
    const cells = numbers
      .filter(isCell)
      .take(room + 1)
      .toArray();
    return cells.length <= room ? cells.toSorted((a, b) => a - b) : undefined;
  };
  const around = (spans: readonly Span[]): Span => cut(hullOf(spans.map(widened)));
  const cellsOf = (spans: readonly Span[]) => fitting(numbersIn([around(spans)])) ?? fitting(numbersIn(spans.map(cut)));
  const ask = (dimensions: readonly Dimension[], share: number) =>
    scope.context.preliminary
      ?.answerTo(countsIn(dimensions, axis.expression, scope, at), 'keys', share)
      ?.rows.map((bins, i) => bins.filter((bin) => dimensions[i]?.cells.includes(bin)).map(Number));
  const sift = ({ dimension, spanOf }: Sieve, share: number) =>
    ask([dimension], share)?.[0]
      ?.map(spanOf)
      .filter(([low, high]) => low <= high);

  const calendar = calendarSieve(axis);
  // Placeholders stand for the cells until the preliminary Tasks have answered.
  const start = [limits[0], limits[1] - 400].find(Number.isFinite) ?? (calendar ? 2000 : 0);
  const placeholders = numbersIn([[start, limits[1]]])
    .filter(isCell)
    .take(Math.min(room, PLACEHOLDERS))
    .toArray();
  const coarse = sift(calendar ?? doublingSieve(number), SHARES.coarse);
  const cells = coarse && cellsOf(coarse);
  if (cells || calendar) return coarse ? cells : placeholders;
  // The fine round is planned before it is known to be needed, so that the quote holds its price.
  const span = coarse ? cut(hullOf(coarse)) : ([0, FINE.bins] as const);
  const width = span[1] - span[0] + 1;
  if (width > FINE.widest) return undefined;
  if (width > FINE.widestEven) {
    const remainders = ask(remainderSieves(number, span), SHARES.fine);
    return remainders ? fitting(withRemainders(span, remainders)) : placeholders;
  }
  const fine = sift(evenSieve(number, widened(span), Math.ceil((2 * width) / FINE.bins)), SHARES.fine);
  return fine ? cellsOf(fine) : placeholders;
};

const noteFound = (list: readonly Constant[], { context }: Scope, at: Node): void => {
  const some = list.length > 1 ? `${list.length} values from ${list[0]} to ${list.at(-1)}` : `only ${list[0]}`;
  context.preliminary?.notes.push(
    noteOf(
      'cells-searched',
      `A private search ${list.length > 0 ? `chose ${some}` : 'found no common value'} for ${context.postgres.deparse(at)}. Rows with other values are left out, also of sums over the cells. To choose the values yourself, limit them in WHERE.`,
    ),
  );
};

export const isAmong = (value: Expression, list: readonly Constant[], orNull: boolean, at: Node): Expression =>
  or(withOrigin({ op: 'in', value, list } as const, locationOf(at)), ...(orNull ? [call('isNull', value)] : []));

/** The condition that a row has one of at most `room` found values, or NULL. Throws Refusal. */
export const hasFoundValue = (axis: Axis, room: number, scope: Scope, at: Node): Expression => {
  const { expression, set, scale } = axis;
  const declared: Span = [Math.round(set.low * scale), Math.round(set.high * scale)];
  const isDeclared = declared[1] - declared[0] < room;
  const numbers = isDeclared ? [...numbersIn([declared])] : searched(axis, room, scope, at);
  if (!numbers) {
    const message = `A preliminary Task was paid, and could not narrow this to the ${room} values that fit into the table. Limit it with BETWEEN or IN in WHERE, or group more coarsely.`;
    throw new Refusal('SqlTooManyCells', message, at);
  }
  const list = [...new Set(numbers)].map((number) => toConstant(set.type, number / scale));
  if (!isDeclared) noteFound(list, scope, at);
  return isAmong(expression, list, set.nullable, at);
};

/** The same for a key whose possible values are listed, but too many for its table. */
export const hasCommonValue = (dimension: Dimension, scope: Scope, at: Node): Expression => {
  const { value, cells } = dimension;
  const bins = scope.context.preliminary?.answerTo(countsIn([dimension], value, scope, at), 'keys', SHARES.coarse)
    ?.rows[0];
  const list = cells.filter((cell, i) => cell !== null && (bins?.includes(String(cell)) ?? i === 0));
  noteFound(list, scope, at);
  return isAmong(value, list, cells.includes(null), at);
};

/**
 * Also translates a label such as to_char(day, 'YYYY-MM'), which needs the values of its arguments.
 * The scope then loses all other rows. That biases the answer unless the label `isKey` of all
 * cells. A label that nothing reads is worth no search, and becomes NULL.
 */
export const translateLabel = (node: Node, scope: Scope, isKey: boolean, isUnused?: () => boolean): Value => {
  try {
    return translate(node, scope);
  } catch (error) {
    if (!(error instanceof UnknownValues) || error.needed.bindings !== scope.bindings) throw error;
    if (isUnused?.()) return literal(null, 'text', node);
    const { preliminary } = scope.context;
    const axis = axisOf(error.needed, scope);
    const room = Math.min(error.needed.most, MAX_FOUND_VALUES);
    if (!axis || !preliminary || (axis.set.points?.length ?? Infinity) <= room) throw error;
    scope.relation = filter(scope.relation, hasFoundValue(axis, room, scope, node));
    preliminary.mayBeBiased ||= !isKey;
    return translateLabel(node, scope, isKey);
  }
};

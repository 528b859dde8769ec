/**
 * Finds the values of a number or a period that the statement does not limit. GROUP BY needs them, because its groups,
 * the cells, are fixed before any Vault is asked. The found values become a condition, as if the user had written
 * WHERE x IN (...).
 *
 * A preliminary Task counts people in coarse bins, which a sieve defines (sieves.ts). If the bins
 * that stand out from the noise hold too many numbers, a second Task counts in finer bins. The
 * statement is planned again after each answer. Until then the question is open, and made-up
 * placeholders stand for the cells, so that a price can be quoted.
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
  columnsIn,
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
import { splitFederatedJoin } from './federated/split-join.ts';
import type { Block, Grouping } from '../model.ts';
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
/** The joiner works on every bin for every person, so a join searches fewer years. */
const JOINED_DAYS: Span = [dayOf(1990, 0), dayOf(2059, 11, 31)];
/** A bin holds at least four cells, so it stands out with a small part of the budget. */
const DAYS_OF_BIN = { year: 1461, quarter: 365, month: 365, week: 91, day: 91 };
const YEARS_OF_BIN = 4;
/** The parts of the remaining budget that the two rounds take. */
export const SHARES = { coarse: 0.2, fine: 0.4 };
/**
 * The fine round uses about `bins` equally wide bins for a span of up to `widestEven` numbers. Up
 * to `widest`, it sorts the numbers by their remainders instead. A wider span is not searched.
 */
const FINE = { bins: 128, widestEven: 8192, widest: 2 ** 32 };

/** The part of a key whose values are sought, and the whole number that stands for each of them. */
export interface Axis {
  readonly expression: Expression;
  readonly set: ValueSet;
  readonly number: Expression;
  /** `number` is the value times this. */
  readonly scale: number;
  /** Whether the rows are those of a join across Vaults. */
  readonly isJoined: boolean;
}

/**
 * Maps a value to whole numbers: a date to its days since 1970, and a decimal to units of its last
 * digit. Undefined if no search is allowed, or if there is no such mapping, as for a quotient.
 */
export const axisOf = (
  { expression, source }: Pick<Value, 'expression' | 'source'>,
  scope: Scope,
): Axis | undefined => {
  if (!scope.context.preliminary) return undefined;
  const set = valuesOf(expression, scope.relation.facts);
  const [operand, second] = operandsOf(expression).filter(({ op }) => op !== 'constant');
  // For bands such as floor(pay / 1000) * 1000, search the operand floor(pay / 1000). Its values
  // are consecutive, while those of the bands lie far apart.
  const spreads = set.type === 'integer' ? /^multiply$/ : /^(add|addMonths|subtract|multiply|divide|toDecimal)$/;
  if (operand && !second && spreads.test(expression.op)) return axisOf({ expression: operand }, scope);
  const axis = (number: Expression, scale = 1): Axis => ({
    expression,
    set,
    number,
    scale,
    isJoined: scope.context.report.matching !== undefined,
  });
  if (set.type === 'integer') return axis(expression);
  if (set.type === 'date') return axis(call('subtract', expression, constant('date', '1970-01-01')));
  if (!source?.places) return undefined;
  const scale = 10 ** source.places;
  return axis(call('round', call('multiply', expression, integer(scale))), scale);
};

/**
 * Builds the query that counts people in each dimension's bins. Its contribution bound is fixed at
 * 1, so no further Task has to find a bound.
 */
export const countsIn = (dimensions: readonly Dimension[], expression: Expression, scope: Scope, at: Node): Block => ({
  groupings: dimensions.map((dimension, i) => {
    const relation = filter(scope.relation, isNotNull(expression));
    const grouping: Grouping = {
      relation,
      dimensions: [dimension],
      keys: [i],
      sums: [{ of: { fn: 'people' }, label: 'people', unit: 'people', scale: 'count', maxNorm: 1, sensitivity: 1 }],
      location: locationOf(at),
    };
    // A search only chooses cells, so it pays for no count of the people who lose events.
    return scope.context.report.matching ? { ...splitFederatedJoin(grouping, relation), clipped: undefined } : grouping;
  }),
  keyCount: dimensions.length,
  measures: [{ statistic: { kind: 'count' }, sums: [0], type: 'bigint', unit: 'people', whole: true }],
  related: [],
  quotients: [],
});

const calendarSieve = ({ expression, set, number, isJoined }: Axis): Sieve | undefined => {
  if (set.type === 'date') return evenSieve(number, isJoined ? JOINED_DAYS : DAYS, DAYS_OF_BIN[set.period ?? 'day']);
  return expression.op === 'datePart' ? evenSieve(number, YEARS, YEARS_OF_BIN) : undefined;
};

/** The bounds that are known without a search. They may be infinite. */
const knownSpan = ({ set, scale }: Axis): Span => [Math.round(set.low * scale), Math.round(set.high * scale)];

const clamped = ([low, high]: Span, axis: Axis): Span => {
  const [least, most] = knownSpan(axis);
  return [Math.max(low, least), Math.min(high, most)];
};

/** The first `count` numbers that can be cells. Only its first day stands for a period. */
const firstCells = (numbers: Generator<number>, count: number, { set }: Axis): number[] =>
  numbers
    .filter((day) => !set.period || startOfPeriod(set.period, day) === day)
    .take(count)
    .toArray();

interface Search {
  readonly axis: Axis;
  /** The most cells that the search may give. */
  readonly room: number;
  readonly scope: Scope;
  readonly at: Node;
}

/** The cells among the numbers, in ascending order. Undefined if they don't fit. */
const fittingCells = (numbers: Generator<number>, { axis, room }: Search): number[] | undefined => {
  const cells = firstCells(numbers, room + 1, axis);
  return cells.length <= room ? cells.toSorted((a, b) => a - b) : undefined;
};

/** Prefers one unbroken range around the spans, and else takes the spans alone. */
const cellsInSpans = (spans: readonly Span[], search: Search): number[] | undefined => {
  const around = clamped(hullOf(spans.map(widened)), search.axis);
  const alone = spans.map((span) => clamped(span, search.axis));
  return fittingCells(numbersIn([around]), search) ?? fittingCells(numbersIn(alone), search);
};

/** Placeholders start this far below an upper bound. So many days hold the start of any period. */
const PLACEHOLDER_REACH = 400;
/** Without bounds, the placeholders of years and days start at this number. */
const CALENDAR_START = 2000;

const placeholders = ({ axis, room }: Search): number[] => {
  const [low, high] = knownSpan(axis);
  const unboundedStart = calendarSieve(axis) ? CALENDAR_START : 0;
  const start = [low, high - PLACEHOLDER_REACH].find(Number.isFinite) ?? unboundedStart;
  return firstCells(numbersIn([[start, high]]), Math.min(room, PLACEHOLDERS), axis);
};

/** Asks for each dimension's bins that stand out. Undefined while the question is open. */
const askBins = (
  dimensions: readonly Dimension[],
  share: number,
  { axis, scope, at }: Search,
): number[][] | undefined => {
  const finding = scope.context.preliminary?.answerTo(countsIn(dimensions, axis.expression, scope, at), 'keys', share);
  return finding?.rows.map((bins, i) => bins.filter((bin) => dimensions[i]?.cells.includes(bin)).map(Number));
};

/** The same for one sieve, with each bin as the span of its numbers. */
const askSpans = ({ dimension, spanOf }: Sieve, share: number, search: Search): Span[] | undefined => {
  const bins = askBins([dimension], share, search)?.[0];
  return bins?.map(spanOf).filter(([low, high]) => low <= high);
};

const fineRound = (span: Span, search: Search): number[] | undefined => {
  const { number } = search.axis;
  const [low, high] = span;
  const width = high - low + 1;
  if (width > FINE.widest) return undefined;
  if (width > FINE.widestEven) {
    const remainders = askBins(remainderSieves(number, span), SHARES.fine, search);
    return remainders ? fittingCells(withRemainders(span, remainders), search) : placeholders(search);
  }
  // The widened span is up to twice as wide.
  const sieve = evenSieve(number, widened(span), Math.ceil((2 * width) / FINE.bins));
  const spans = askSpans(sieve, SHARES.fine, search);
  return spans ? cellsInSpans(spans, search) : placeholders(search);
};

/** The numbers of the axis that become cells. Undefined if more than `room` remain. */
const searchCells = (search: Search, share: number): number[] | undefined => {
  const { axis } = search;
  const calendar = calendarSieve(axis);
  const coarse = askSpans(calendar ?? doublingSieve(axis.number, axis.isJoined), share, search);
  if (calendar) return coarse ? cellsInSpans(coarse, search) : placeholders(search);
  // The fine round is planned before it is known to be needed, so that the quote holds its price.
  if (!coarse) return fineRound([0, FINE.bins], search);
  return cellsInSpans(coarse, search) ?? fineRound(clamped(hullOf(coarse), axis), search);
};

const noteFound = (list: readonly Constant[], { context }: Scope, at: Node): void => {
  const some = list.length > 1 ? `${list.length} values from ${list[0]} to ${list.at(-1)}` : `only ${list[0]}`;
  const outcome = list.length > 0 ? `chose ${some}` : 'found no common value';
  context.preliminary?.notes.push(
    noteOf(
      'cells-searched',
      `A private search ${outcome} for ${context.postgres.deparse(at)}. Rows with other values are left out, also of sums over the cells. To choose the values yourself, limit them in WHERE.`,
    ),
  );
};

export const isAmong = (value: Expression, list: readonly Constant[], orNull: boolean, at: Node): Expression => {
  const isListed = withOrigin({ op: 'in', value, list } as const, locationOf(at));
  return orNull ? or(isListed, call('isNull', value)) : isListed;
};

const isDeclared = (axis: Axis, room: number): boolean => knownSpan(axis)[1] - knownSpan(axis)[0] < room;

/** At most `room` numbers of the axis, in ascending order. `share` pays for the first round. Throws Refusal. */
export const foundNumbers = (axis: Axis, room: number, scope: Scope, at: Node, share = SHARES.coarse): number[] => {
  const numbers = isDeclared(axis, room)
    ? [...numbersIn([knownSpan(axis)])]
    : searchCells({ axis, room, scope, at }, share);
  if (numbers) return numbers;
  const message = `A preliminary Task was paid, and could not narrow this to the ${room} values that fit into the table. Limit it with BETWEEN or IN in WHERE, or group more coarsely.`;
  throw new Refusal('SqlTooManyCells', message, at);
};

/** The condition that a row has one of at most `room` found values, or NULL. Throws Refusal. */
export const hasFoundValue = (
  axis: Axis,
  room: number,
  scope: Scope,
  at: Node,
  numbers = foundNumbers(axis, room, scope, at),
): Expression => {
  const { expression, set, scale } = axis;
  const list = [...new Set(numbers)].map((number) => toConstant(set.type, number / scale));
  if (!isDeclared(axis, room)) noteFound(list, scope, at);
  return isAmong(expression, list, set.nullable, at);
};

/**
 * The condition that a row has a value whose people stand out from the noise. Unlike
 * `hasFoundValue`, it serves a key whose possible values are known, but too many for its table.
 */
export const hasCommonValue = (dimension: Dimension, scope: Scope, at: Node): Expression => {
  const { value, cells } = dimension;
  const bins = scope.context.preliminary?.answerTo(countsIn([dimension], value, scope, at), 'keys', SHARES.coarse)
    ?.rows[0];
  // While the question is open, the first cell is the placeholder.
  const list = cells.filter((cell, i) => cell !== null && (bins?.includes(String(cell)) ?? i === 0));
  noteFound(list, scope, at);
  return isAmong(value, list, cells.includes(null), at);
};

const LABEL_OF_SUBQUERY =
  "The values of a subquery or a window can't be searched for in this place. Select it as a column of a subquery in FROM, and apply the function to that column.";

/**
 * Translates an expression like `translate`, but also accepts a label such as to_char(day,
 * 'YYYY-MM'), which needs a list of its argument's values. It searches for that list, and changes
 * `scope` to keep only the rows with those values.
 *
 * Dropping rows may bias the answer, unless the label is a GROUP BY key of all cells (`isKey`). A
 * label that nothing reads (`isUnused`) is worth no search, and becomes NULL.
 */
export const translateLabel = (node: Node, scope: Scope, isKey: boolean, isUnused?: () => boolean): Value => {
  const { columns } = scope.relation;
  try {
    return translate(node, scope);
  } catch (error) {
    if (!(error instanceof UnknownValues) || error.needed.bindings !== scope.bindings) throw error;
    if (isUnused?.()) return literal(null, 'text', node);
    const { preliminary } = scope.context;
    const axis = axisOf(error.needed, scope);
    const room = Math.min(error.needed.most, MAX_FOUND_VALUES);
    if (!axis || !preliminary || (axis.set.points?.length ?? Infinity) <= room) throw error;
    // A subquery or a window gets a new column in each translation, so no search would ever narrow it.
    if (!columnsIn(axis.expression).every((name) => columns.includes(name)))
      throw new Refusal('SqlCellsUnknown', LABEL_OF_SUBQUERY, error.location);
    scope.relation = filter(scope.relation, hasFoundValue(axis, room, scope, node));
    preliminary.mayBeBiased ||= !isKey;
    return translateLabel(node, scope, isKey);
  }
};

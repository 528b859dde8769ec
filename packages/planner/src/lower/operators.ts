/**
 * Translates comparisons and arithmetic on one person's rows, with PostgreSQL's rules for types. A
 * string literal or NULL has the type `unknown` until it meets another value. INSTANT and DURATION
 * are a timestamp and an interval in microseconds, and `timed` converts days to those.
 */
import type { Node } from 'libpg-query';
import { noteOf, quoteLiteral } from '@scs/protocol/core';
import { parseDay, type Expression, type FunctionName } from '@scs/protocol/sql';
import { evaluateSql } from './evaluate.ts';
import { asNumberText, listedItems } from './listed-values.ts';
import { isOpenValue } from './free-text.ts';
import { READ_AS_DATE, warnOfTextDates } from './text-dates.ts';
import { valuesOf } from '../algebra/facts.ts';
import { Refusal } from '../refusal.ts';
import { aboutColumn, translate, type Scope } from '../bind/scope.ts';
import {
  and,
  call,
  constant,
  constantIn,
  DURATION,
  expressionsOf,
  identifies,
  INSTANT,
  integer,
  isDay,
  isInterval,
  isNumber,
  isWhole,
  literal,
  misusedIdentity,
  not,
  or,
  widerType,
  type SqlType,
  type Value,
} from '../algebra/value.ts';
import { intervalArithmetic, isTimed, isZoned, timeArithmetic, timed, withoutMonths } from './timestamps.ts';
import { meetsFault } from '../known-faults.ts';

export const COMPARISONS: Readonly<Record<string, FunctionName>> = {
  '=': 'eq',
  '<>': 'ne',
  '<': 'lt',
  '<=': 'le',
  '>': 'gt',
  '>=': 'ge',
};

const isDayOrTime = (type: SqlType): boolean => isDay(type) || type === INSTANT;

/** Gives a literal the type that its place asks for. */
export const coerce = (value: Value, type: SqlType, scope: Scope, at: object): Value => {
  if (value.wasLiteral && value.expression.op !== 'constant') meetsFault('literalColumns');
  if (value.type !== 'unknown')
    return type === INSTANT || type === DURATION ? timed(value) : { ...value, type, wasLiteral: undefined };
  const text = constantIn(value.expression);
  if (text === undefined) throw new Error('a value without a type is no constant');
  if (typeof text !== 'string') return literal(null, type, at);
  if (type === 'text' || (isDay(type) && parseDay(text) !== undefined)) return literal(text, type, at);
  if (isDayOrTime(type) && /now|today|tomorrow|yesterday/i.test(text))
    throw new Refusal('SqlUnsupported', "Write current_date, or a day such as '2017-01-31'.", at);
  return evaluateSql(`${quoteLiteral(text)}::${type}`, scope.context.postgres, at)[0]!;
};

const mismatchHint = (values: readonly Value[]): string => {
  const has = (is: (type: SqlType) => boolean): boolean => values.some(({ type }) => is(type));
  const { source } = values.find(({ type }) => type === 'text') ?? {};
  const [first] = source?.values ?? [];
  if (source && first !== undefined && has(isNumber))
    return source.values?.every((text) => /^-?\d+$/.test(text))
      ? `${source.name} holds digits as text, where '10' comes before '9'. Write ${asNumberText(source)}.`
      : `Write a text in single quotes, such as ${source.name} = ${quoteLiteral(first)}.`;
  if (has((type) => type === 'text') && has(isDayOrTime))
    return `${source?.name ?? 'One side'} is text. ${READ_AS_DATE}`;
  if (has((type) => type === 'text')) return "Write a text in single quotes, such as '1'.";
  if (!has(isNumber)) return 'Cast one of them.';
  if (has(isDayOrTime)) return "Write a day in single quotes, such as '2017-01-31'.";
  if (has(isInterval)) return "Write an interval, such as interval '2 days'.";
  return has((type) => type === 'boolean')
    ? 'Write true or false, or cast the boolean with ::int.'
    : 'Cast one of them.';
};

/** The widest of the values' types. Throws Refusal if there is none, or if a value has months. */
const commonType = (values: readonly Value[], at: object): SqlType => {
  let common: SqlType = 'unknown';
  for (const { type, months } of values) {
    const wider: SqlType | undefined = widerType(common, type);
    if (!wider) {
      // Users know timestamp(6) and interval(6) by their plain names.
      const types = `${common} and ${type}`.replaceAll('(6)', '');
      throw new Refusal('SqlInvalid', `The types ${types} don't go together. ${mismatchHint(values)}`, at);
    }
    if (months) {
      const message = 'Months differ in length. Add the interval to a date, and compare the dates.';
      throw new Refusal('SqlUnsupported', message, at);
    }
    common = wider;
  }
  return common;
};

/** The type in which the literals among the values are read. */
const literalType = (values: readonly Value[], common: SqlType): SqlType => {
  if (values.some(isZoned)) return 'timestamptz';
  return common === 'unknown' ? 'text' : common;
};

/** Converts the values to their common type. */
export const unify = (values: readonly Value[], scope: Scope, at: object): Value[] => {
  const identity = values.find(identifies);
  if (identity) throw misusedIdentity(identity, at);
  const common = commonType(values, at);
  const ofLiterals = literalType(values, common);
  const coerced = values.map((value) => coerce(value, value.type === 'unknown' ? ofLiterals : common, scope, at));
  // Only a literal's text shows whether it has a time of day, or months.
  const differ = coerced.some(({ type, months }) => type !== coerced[0]!.type || months);
  return differ ? unify(coerced, scope, at) : coerced;
};

/** A join compares the numbers of its keys as they are, so days can't meet microseconds. Throws Refusal. */
export const checkIntervalKeys = (keys: readonly Value[], at: object): void => {
  if (!keys.some(({ type, months }) => isInterval(type) && (months || type !== keys[0]!.type))) return;
  meetsFault('intervalUnits');
  throw new Refusal('SqlUnsupported', 'Compare these intervals as numbers, with extract(epoch FROM ...).', at);
};

/** Throws Refusal unless the value is a boolean, or a literal that spells one. */
export const asCondition = (value: Value, scope: Scope, at: object): Value => {
  if (value.type === 'boolean' || value.type === 'unknown') return coerce(value, 'boolean', scope, at);
  throw new Refusal(
    'SqlInvalid',
    `A condition is needed here, and this has the type ${value.type}. Compare it with a value.`,
    at,
  );
};

export const condition = (node: Node, scope: Scope): Expression =>
  asCondition(translate(node, scope), scope, node).expression;

const UNPADDED_INTEGER = /^(0|-?[1-9]\d*)$/;

/**
 * Codes that look like numbers may be stored as text, and are then matched by their digits.
 */
const asCode = (item: Value, tested: Value, scope: Scope): Value => {
  const digits = isWhole(item.type) && tested.type === 'text' ? constantIn(item.expression) : undefined;
  if (typeof digits !== 'string') return item;
  const code: Value = { expression: constant('text', digits), type: 'text' };
  if (tested.source?.values?.every((text) => UNPADDED_INTEGER.test(text))) return code;
  if (!isOpenValue(tested, scope)) return item;
  scope.context.warnings.push(
    noteOf(
      'number-compared-with-text',
      `${tested.source?.name ?? 'A compared value'} is text, so a number such as 7 matches '7', and not '007' or '7.0'.`,
      aboutColumn(tested.source),
    ),
  );
  return code;
};

/** Constants of the tested type go into one sorted list. Each other candidate gets an equality. */
const equalsAny = (tested: Expression, candidates: readonly Expression[], scope: Scope): Expression => {
  const { type } = valuesOf(tested, scope.relation.facts);
  const fitsList = (item: Expression): boolean => item.op === 'constant' && item.value !== null && item.type === type;
  const constants = new Set(candidates.filter(fitsList).map((item) => constantIn(item)!));
  const list = [...constants].toSorted((a, b) => (a < b ? -1 : 1));
  const equalities = candidates.filter((item) => !fitsList(item)).map((item) => call('eq', tested, item));
  if (list.length === 0 && equalities.length > 0) return or(...equalities);
  return or({ op: 'in', value: tested, list }, ...equalities);
};

/** `value IN (items)`. `places` has the node of each item. */
export const membership = (
  value: Value,
  items: readonly Value[],
  scope: Scope,
  places: readonly object[],
): Expression => {
  const unified = unify([value, ...items.map((item) => asCode(item, value, scope))], scope, places[0]!);
  const tested = unified[0]!.expression;
  const candidates = listedItems(value, unified.slice(1), scope, places).map(({ expression }) => expression);
  if (value.isVault)
    for (const name of candidates.map(constantIn))
      if (typeof name === 'string') scope.context.report.matching?.namedVaults.add(name);
  return equalsAny(tested, candidates, scope);
};

/** Reads a literal as an interval if it is compared with one. */
const asIntervalBeside = (value: Value, other: Value, scope: Scope, at: object): Value =>
  value.type === 'unknown' && isInterval(other.type) ? coerce(value, other.type, scope, at) : value;

const THIRTY_DAYS =
  "In a comparison of intervals, a month has 30 days and a year 360, as in PostgreSQL. For the calendar's, write later < earlier + interval '1 year'.";

export const compare = (operator: string, left: Value, right: Value, scope: Scope, at: object): Expression => {
  // A row belongs to one person, so two subjects are equal unless one is NULL. A subject's
  // expression is the condition that it is not NULL.
  if (operator === '=' && left.type === 'subject' && right.type === 'subject')
    return and(left.expression, right.expression);

  // `membership` checks a constant against the values that the catalogue lists.
  const testsEquality = operator === '=' || operator === '<>';
  const [variable, fixed] = left.expression.op === 'constant' ? [right, left] : [left, right];
  const mayBeUnlisted = variable.type === 'text' || (variable.source?.values && scope.context.preliminary?.mayBeBiased);
  if (testsEquality && mayBeUnlisted && fixed.expression.op === 'constant') {
    const equal = membership(variable, [fixed], scope, [at]);
    return operator === '=' ? equal : not(equal);
  }

  if (!testsEquality) warnOfTextDates([left, right], scope);
  const sides = [asIntervalBeside(left, right, scope, at), asIntervalBeside(right, left, scope, at)];
  if (sides.some(({ months }) => months)) scope.context.warnings.push(noteOf('month-of-thirty-days', THIRTY_DAYS));
  const unified = unify(sides.map(withoutMonths), scope, at);
  return call(COMPARISONS[operator]!, ...expressionsOf(unified));
};

const dayArithmetic = (op: FunctionName, day: Value, other: Value): Value | undefined => {
  if (op !== 'add' && op !== 'subtract') return undefined;
  const expression = call(op, day.expression, other.expression);
  if (isWhole(other.type) && day.type === 'date') return { expression, type: 'date' };
  if (isDay(other.type) && op === 'subtract')
    return { expression, type: day.type === 'date' && other.type === 'date' ? 'integer' : 'interval', unit: 'days' };
  if (other.type !== 'interval') return undefined;
  let moved = day.expression;
  if (other.months) moved = call('addMonths', moved, integer(op === 'add' ? other.months : -other.months));
  return {
    expression: constantIn(other.expression) === '0' ? moved : call(op, moved, other.expression),
    type: day.type === 'date' ? 'timestamp' : day.type,
  };
};

/** Rounding a tiny factor would scale every result, or make it zero. */
const checkFactors = (factors: readonly Value[], at: object): void => {
  if (!factors.some(({ isCoarse, expression }) => isCoarse && expression.op === 'constant')) return;
  meetsFault('tinyFactors');
  const message =
    'Within a person, a number has nine digits after the point, and this factor needs more. Use its reciprocal, as in x / 1e12 for x * 1e-12, or scale the aggregated result.';
  throw new Refusal('SqlUnsupported', message, at);
};

/** Undefined if the plan has no such operator for these types. */
export const arithmetic = (
  op: FunctionName,
  left: Value,
  right: Value,
  scope: Scope,
  at: object,
): Value | undefined => {
  const types = [left.type, right.type];
  if (op === 'multiply' || op === 'divide') checkFactors([left, right], at);
  if (op === 'subtract' && types.includes('unknown') && types.some(isDayOrTime)) {
    const [later, earlier] = unify([left, right], scope, at);
    return arithmetic(op, later!, earlier!, scope, at);
  }
  if (left.type === INSTANT && right.type === 'unknown')
    return timeArithmetic(op, left, coerce(right, DURATION, scope, at));
  const ofIntervals = intervalArithmetic(op, left, right);
  if (ofIntervals) return ofIntervals;
  if (isTimed(left) || isTimed(right)) return timeArithmetic(op, left, right);
  if (isDay(left.type)) return dayArithmetic(op, left, right);
  if (isDay(right.type)) return op === 'add' ? dayArithmetic(op, right, left) : undefined;
  if (![left, right].every(({ type }) => isNumber(type) || type === 'unknown')) return undefined;
  const [a, b] = unify([left, right], scope, at) as [Value, Value];
  const dividend = op === 'divide' && !isWhole(a.type) ? call('toDecimal', a.expression) : a.expression;
  const keepsUnit = (op === 'add' || op === 'subtract') && (a.unit === b.unit || b.expression.op === 'constant');
  return { expression: call(op, dividend, b.expression), type: a.type, unit: keepsUnit ? a.unit : undefined };
};

/**
 * Translates the SQL functions that a plan computes itself. All others go to `evaluate`, where
 * PostgreSQL computes the function for each possible value of its arguments.
 */
import type { FuncCall, Node } from 'libpg-query';
import { dateParts, periods, type Expression, type RealFunction } from '@scs/protocol/sql';
import { inWholeNumbers } from './integer-division.ts';
import { as, functionName } from '../postgres/syntax-tree.ts';
import { evaluate } from './evaluate.ts';
import { arithmetic, unify } from './operators.ts';
import { dated, monthsBetweenTimes, timeField, truncatedTime } from './timestamps.ts';
import { Refusal } from '../refusal.ts';
import { translate, type Scope } from '../bind/scope.ts';
import {
  call,
  constant,
  constantIn,
  expressionsOf,
  INSTANT,
  integer,
  isDay,
  isNotNull,
  isNumber,
  isWhole,
  onlyIf,
  widerType,
  type SqlType,
  type Value,
} from '../algebra/value.ts';
import { freeTextFunction } from './free-text.ts';
import { valuesOf } from '../algebra/facts.ts';

/** Undefined if the plan can't compute it for these arguments. */
type Translation = (args: readonly Value[], scope: Scope, at: object) => Value | undefined;

/** The field of `extract` or `date_trunc` in lower case and in the singular: 'Days' gives 'day'. */
const fieldName = (value: Value | undefined): string =>
  String(value && constantIn(value.expression))
    .toLowerCase()
    .replace(/s$/, '');

const dateTrunc: Translation = ([field, value, zone]) => {
  if (!value) return undefined;
  const day = dated(value, value.hasZone ? 'timestamptz' : 'timestamp');
  if (zone || !isDay(day.type)) return undefined;
  const type = day.type === 'date' ? 'timestamptz' : day.type;
  if (fieldName(field) === 'day') return { ...day, type };
  const period = periods.find((name) => name === fieldName(field));
  if (!period) return truncatedTime(fieldName(field), value);
  return { expression: { op: 'dateTrunc', period, value: day.expression }, type };
};

const datePart =
  (type: SqlType): Translation =>
  ([field, value]) => {
    if (!value) return undefined;
    const ofTime = timeField(fieldName(field), value);
    if (ofTime) return { expression: ofTime, type };
    const day = dated(value);
    const part = dateParts.find((name) => name === fieldName(field));
    if (part === 'day' && day.type === 'interval') return { expression: day.expression, type, unit: 'days' };
    if (!part || !isDay(day.type)) return undefined;
    return { expression: { op: 'datePart', part, value: day.expression }, type };
  };

/** A plan's decimals have this many digits after the point. */
export const MAX_DIGITS = 9;

/** Rounds or truncates to `digits` decimal places, which may be negative. */
export const toDigits = (op: 'round' | 'trunc', value: Expression, digits: number): Expression => {
  if (digits === 0) return call(op, value);
  const scale = integer(10 ** Math.abs(digits));
  const shifted = call(digits > 0 ? 'multiply' : 'divide', call('toDecimal', value), scale);
  const whole = call('toDecimal', call(op, shifted));
  return call(digits > 0 ? 'divide' : 'multiply', whole, scale);
};

/**
 * Computes floor((x + 0.5) / 2) + ceil((x - 0.5) / 2). This form avoids comparisons, which are not
 * allowed if x comes from a date whose granularity the catalogue limits (`finest`).
 */
const roundedHalfToEven = (value: Expression): Expression => {
  const half = constant('decimal', '0.5');
  const above = call('multiply', call('add', value, half), half);
  const below = call('multiply', call('subtract', value, half), half);
  return call('add', call('floor', above), call('ceil', below));
};

/** PostgreSQL rounds the halves of a float to even, and those of a numeric away from zero. */
export const rounded = ({ expression, type }: Value, scope: Scope): Expression => {
  if (type !== 'float8') return call('round', expression);
  const set = valuesOf(expression, scope.relation.facts);
  // The two rules differ only at 0.5, 2.5, 4.5 and so on, and at their negatives.
  const rulesAgree = set.type !== 'decimal' || set.points?.every((point) => Math.abs(Number(point) % 2) !== 0.5);
  return rulesAgree ? call('round', expression) : roundedHalfToEven(expression);
};

const rounding =
  (op: 'round' | 'trunc' | 'floor' | 'ceil'): Translation =>
  ([value, digits], scope) => {
    if (!value || !isNumber(value.type)) return undefined;
    const { expression, type, unit } = value;
    const whole = op === 'round' ? rounded(value, scope) : call(op, expression);
    if (!digits) return { expression: whole, type: isWhole(type) ? 'float8' : type, unit };
    const count = Number(constantIn(digits.expression) ?? Number.NaN);
    if (op === 'floor' || op === 'ceil' || !Number.isInteger(count) || Math.abs(count) > MAX_DIGITS) return undefined;
    return { expression: toDigits(op, expression, count), type: 'numeric', unit };
  };

/** Computes floor((value - low) * count / (high - low)) + 1, and clamps it to 0 ... count + 1. */
const widthBucket: Translation = (args) => {
  const hasNullBound = args.length === 4 && args.slice(1).some(({ expression }) => constantIn(expression) === null);
  if (hasNullBound) return { expression: constant('integer', null), type: 'integer' };
  const [low = Number.NaN, high = Number.NaN, count = 0] = args
    .slice(1)
    .map(({ expression }) => Number(constantIn(expression)));
  if (!args.every(({ type }) => isNumber(type)) || !(low < high && count > 0)) return undefined;
  const [value, from, to, buckets] = expressionsOf(args) as [Expression, Expression, Expression, Expression];
  const stretched = call('toDecimal', call('multiply', call('subtract', value, from), buckets));
  const below = call('floor', call('divide', stretched, call('subtract', to, from)));
  const bucket = call('least', call('greatest', call('add', below, integer(1)), integer(0)), integer(count + 1));
  return onlyIf(isNotNull(value), { expression: bucket, type: 'integer' });
};

const ofNumber =
  (translation: (value: Value, other: Value | undefined) => Value | undefined): Translation =>
  ([value, other]) =>
    value && isNumber(value.type) ? translation(value, other) : undefined;

const square = ofNumber(({ expression, type }, exponent) => {
  if (!exponent || constantIn(exponent.expression) !== '2') return undefined;
  const wider = widerType(type, exponent.type) ?? type;
  return { expression: call('multiply', expression, expression), type: isWhole(wider) ? 'float8' : wider };
});

const sign = ofNumber(({ expression, type }) => {
  const isPositive = call('gt', expression, integer(0));
  const isNegative = call('lt', expression, integer(0));
  const signs = call('case', isPositive, integer(1), isNegative, integer(-1), integer(0));
  return onlyIf(isNotNull(expression), { expression: signs, type: isWhole(type) ? 'float8' : type });
});

const FUNCTIONS = new Map<string, Translation>([
  ['date_trunc', dateTrunc],
  ['extract', datePart('numeric')],
  ['date_part', datePart('float8')],
  ['date', ([day]) => (day && isDay(dated(day).type) ? { ...dated(day), type: 'date' } : undefined)],
  ['round', rounding('round')],
  ['trunc', rounding('trunc')],
  ['floor', rounding('floor')],
  ['ceil', rounding('ceil')],
  ['ceiling', rounding('ceil')],
  ['abs', ofNumber(({ expression, type, unit }) => ({ expression: call('abs', expression), type, unit }))],
  ['mod', ([a, b], scope, at) => a && b && arithmetic('modulo', a, b, scope, at)],
  ['sign', sign],
  ['power', square],
  ['pow', square],
  ['width_bucket', widthBucket],
]);

/** Translates a function of real numbers with `count` arguments. */
const real =
  (op: RealFunction, count: number): Translation =>
  (args, scope, at) => {
    if (args.length !== count || !args.every(({ type }) => isNumber(type) || type === 'unknown')) return undefined;
    const numbers = unify(args, scope, at);
    const type = numbers[0]!.type;
    if (!isNumber(type)) return undefined;
    const expression = call(op, ...numbers.map((number) => number.expression));
    return { expression, type: op === 'log' || type === 'numeric' ? 'numeric' : 'float8' };
  };

const logarithm: Translation = (args, scope, at) => {
  const [value, second] = args;
  if (!value || second) return real('log', 2)(args, scope, at);
  const result = real('log', 2)([{ expression: integer(10), type: 'integer' }, value], scope, at);
  return result && { ...result, type: value.type === 'numeric' ? 'numeric' : 'float8' };
};

/**
 * For these functions `evaluate` is tried first. It works if the arguments have few known values,
 * and lists the results, which GROUP BY needs.
 */
const REAL_FUNCTIONS = new Map<string, Translation>([
  ['exp', real('exp', 1)],
  ['ln', real('ln', 1)],
  ['log', logarithm],
  ['log10', (args, scope, at) => (args.length === 1 ? logarithm(args, scope, at) : undefined)],
  ['sqrt', real('sqrt', 1)],
  ['power', real('power', 2)],
  ['pow', real('power', 2)],
]);

/** Tries a plain square, then `evaluate`, and only then the plan's function of real numbers. */
const translateReal = (node: Node, functionCall: FuncCall, translation: Translation, scope: Scope): Value => {
  const nodes = functionCall.args ?? [];
  const args = nodes.map((argument) => translate(argument, scope));
  const squared = FUNCTIONS.get(functionName(functionCall))?.(args, scope, node);
  try {
    return squared ?? evaluate(node, { ...scope, computed: (part) => args[nodes.indexOf(part)] });
  } catch (error) {
    const computed = error instanceof Refusal ? translation(args, scope, node) : undefined;
    if (!computed) throw error;
    return computed;
  }
};

const ageRefusal = (at: object): Refusal =>
  new Refusal(
    'SqlUnsupported',
    'Of an age, a person has the years and the months. Write extract(year FROM age(a, b)) or extract(month FROM age(a, b)), and a - b for days.',
    at,
  );

const MONTHS_IN_YEAR = 12;

const ageField = (part: 'year' | 'month', to: Value, from: Value): Expression => {
  const isOfDays = isDay(to.type);
  if (isOfDays && part === 'year') return call('yearsBetween', to.expression, from.expression);
  const months = isOfDays ? call('monthsBetween', to.expression, from.expression) : monthsBetweenTimes(to, from);
  return call(part === 'year' ? 'divide' : 'modulo', months, integer(MONTHS_IN_YEAR));
};

/** `extract(year FROM age(a, b))` and its kin. Undefined for other calls, and for fixed days. */
const partOfAge = (functionCall: FuncCall, scope: Scope): Value | undefined => {
  const name = functionName(functionCall);
  const extractsField = name === 'extract' || name === 'date_part';
  const [field, argument] = extractsField ? (functionCall.args ?? []) : [];
  // A bare age() has no field, and is refused below.
  const age = field ? as('FuncCall', argument) : functionCall;
  if (!age || functionName(age) !== 'age') return undefined;
  const given = (age.args ?? []).map((day) => translate(day, scope));
  if (given.every(({ expression }) => expression.op === 'constant')) return undefined;
  const [to, from] = unify(given, scope, age);
  const part = field && fieldName(translate(field, scope));
  if ((part !== 'year' && part !== 'month') || !to || !from || given.length > 2) throw ageRefusal(age);
  if (!isDay(to.type) && to.type !== INSTANT) throw ageRefusal(age);
  return {
    expression: ageField(part, to, from),
    type: name === 'extract' ? 'numeric' : 'float8',
    unit: `${part}s`,
  };
};

export const translateFunction = (node: Node, functionCall: FuncCall, scope: Scope): Value => {
  const ofAge = partOfAge(functionCall, scope);
  if (ofAge) return ofAge;
  const ofReals = REAL_FUNCTIONS.get(functionName(functionCall));
  if (ofReals) return translateReal(node, functionCall, ofReals, scope);
  const translation = FUNCTIONS.get(functionName(functionCall));
  const args = translation ? (functionCall.args ?? []).map((argument) => translate(argument, scope)) : [];
  const value = translation?.(args, scope, node) ?? freeTextFunction(node, scope) ?? evaluate(node, scope);
  // The joiner of a join across Vaults has no fractions.
  const makesBands = scope.context.report.matching && /^(floor|width_bucket)$/.test(functionName(functionCall));
  return makesBands ? { ...value, expression: inWholeNumbers(value.expression, scope.relation.facts) } : value;
};

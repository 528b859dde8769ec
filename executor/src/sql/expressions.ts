/** Compiles the expressions of a checked plan. */
import {
  caseParts,
  commonType,
  constantNumber,
  isTextFunction,
  MAX_COMPARED_NUMBERS,
  resultType,
  type Constant,
  type Expression,
  type FunctionName,
  type TextFunction,
  type ValueType,
} from '@scs/protocol/sql';
import { absolute, divide, multiply, toDecimal, toInteger } from './arithmetic.ts';
import { datePart, dateTrunc, spansBetween } from './dates.ts';
import { exp, ln, log, power, sqrt } from './real-functions.ts';
import { placeAmong } from './search.ts';
import { named, opened, TEXT_FUNCTIONS } from './open-text.ts';
import type { Terms } from './terms.ts';
import { monthsLater, timeOfDay, toDate, toTimestamp } from './timestamps.ts';
import {
  all,
  any,
  choose,
  codesOf,
  compute,
  flag,
  foldBalanced,
  holds,
  isOpen,
  literal,
  lookUp,
  maxOf,
  minOf,
  minus,
  not,
  plus,
  sameKind,
  saturated,
  sortedTexts,
  type Value,
} from './values.ts';

/** `isTrue` must be 0 where the value is NULL. */
export const boolean = (isTrue: string, known = '1'): Value => ({ type: 'boolean', ...flag(isTrue), known });

const constant = (type: ValueType, value: Constant): Value => {
  const known = value === null ? '0' : '1';
  if (type === 'text') return { type, ...literal(BigInt(known)), known, texts: value === null ? [] : [String(value)] };
  return { type, ...literal(value === null ? 0n : constantNumber(type, value)!), known };
};

/** The text of each code, with NULL first. */
const textsByCode = ({ texts = [] }: Value): readonly (string | null)[] => [null, ...texts];

/**
 * Converts values to their common type. Texts get one list, so that their codes compare as they do.
 */
export const unify = (terms: Terms, values: readonly Value[]): readonly Value[] => {
  const type = commonType(values.map((value) => value.type));
  if (type === 'decimal') return values.map((value) => toDecimal(terms, value));
  if (type !== 'text') return values;
  if (values.some(isOpen)) return values.map((value) => opened(terms, value));
  const longest = values.map(({ texts = [] }) => texts).reduce((a, b) => (b.length > a.length ? b : a));
  const present = new Set(values.flatMap(({ texts = [] }) => texts));
  const texts = present.size === longest.length ? longest : sortedTexts(present);
  const codes = codesOf(texts);
  return values.map((value) => {
    const table = textsByCode(value).map((text) => BigInt(text === null ? 0 : codes.get(text)!));
    const code = value.low === value.high ? literal(table[Number(value.low)]!) : lookUp(terms, value.sql, table);
    return { type, ...code, known: value.known, texts };
  });
};

const OPERATORS = { eq: '=', ne: '<>', lt: '<', le: '<=', gt: '>', ge: '>=' };

export const compare = (terms: Terms, op: keyof typeof OPERATORS, args: readonly Value[]): Value => {
  const [a, b] = unify(terms, args);
  const known = all(terms, [a!.known, b!.known]);
  const isTrue = holds(terms, `${a!.sql} ${OPERATORS[op]} ${b!.sql}`);
  // A text that equals a known one is known too.
  const impliesKnown = op === 'eq' && a!.texts !== undefined && (a!.known === '1' || b!.known === '1');
  return boolean(impliesKnown ? isTrue : all(terms, [isTrue, known]), known);
};

const isFalse = (terms: Terms, { sql, known }: Value): string => all(terms, [known, not(terms, sql)]);

const logical = (terms: Terms, op: 'and' | 'or', args: readonly Value[]): Value => {
  const isTrue = (op === 'and' ? all : any)(
    terms,
    args.map(({ sql }) => sql),
  );
  const decided = op === 'and' ? args.map((arg) => isFalse(terms, arg)) : [isTrue];
  return boolean(
    isTrue,
    any(terms, [
      all(
        terms,
        args.map(({ known }) => known),
      ),
      ...decided,
    ]),
  );
};

/** The result of the first branch whose flag is 1. The last branch's flag is not read. */
const firstOf = (terms: Terms, flags: readonly string[], results: readonly Value[]): Value => {
  const branches = unify(terms, results).map((value, i) => ({ taken: flags[i] ?? '1', value }));
  return foldBalanced(branches, (a, b) => {
    const known = choose(terms, a.taken, flag(a.value.known), flag(b.value.known)).sql;
    const { sql, low, high } = choose(terms, a.taken, a.value, b.value);
    const { type, texts } = a.value;
    return { taken: any(terms, [a.taken, b.taken]), value: { type, sql, low, high, known, ...(texts && { texts }) } };
  }).value;
};

const extreme = (terms: Terms, op: 'least' | 'greatest', args: readonly Value[]): Value => {
  const values = unify(terms, args);
  const [low, high] = [minOf(...values.map((value) => value.low)), maxOf(...values.map((value) => value.high))];
  const candidates = values.map((value) => choose(terms, value.known, value, literal(op === 'least' ? high : low)));
  const result = compute(terms, low, high, candidates, (...sql) => `${op}(${sql.join(', ')})`);
  return sameKind(
    terms,
    values[0]!,
    result,
    any(
      terms,
      values.map(({ known }) => known),
    ),
  );
};

type Compile = (terms: Terms, args: readonly Value[]) => Value;

const sumOrDifference =
  (op: 'add' | 'subtract'): Compile =>
  (terms, args) => {
    const type = resultType(
      op,
      args.map((arg) => arg.type),
    )!;
    const [a, b] = type === 'decimal' ? unify(terms, args) : args;
    return saturated(terms, type, (op === 'add' ? plus : minus)(terms, a!, b!), all(terms, [a!.known, b!.known]));
  };
const division =
  (op: 'divide' | 'modulo'): Compile =>
  (terms, args) => {
    const [a, b] = unify(terms, args);
    return divide(terms, op, a!, b!);
  };

const FUNCTIONS: Readonly<Record<Exclude<FunctionName, TextFunction>, Compile>> = {
  and: (terms, args) => logical(terms, 'and', args),
  or: (terms, args) => logical(terms, 'or', args),
  not: (terms, [value]) => boolean(isFalse(terms, value!), value!.known),
  isNull: (terms, [value]) => boolean(not(terms, value!.known)),
  eq: (terms, args) => compare(terms, 'eq', args),
  ne: (terms, args) => compare(terms, 'ne', args),
  lt: (terms, args) => compare(terms, 'lt', args),
  le: (terms, args) => compare(terms, 'le', args),
  gt: (terms, args) => compare(terms, 'gt', args),
  ge: (terms, args) => compare(terms, 'ge', args),
  same: (terms, args) =>
    boolean(
      any(terms, [
        compare(terms, 'eq', args).sql,
        not(
          terms,
          any(
            terms,
            args.map(({ known }) => known),
          ),
        ),
      ]),
    ),
  add: sumOrDifference('add'),
  subtract: sumOrDifference('subtract'),
  multiply: (terms, [a, b]) => multiply(terms, a!, b!),
  divide: division('divide'),
  modulo: division('modulo'),
  negate: (terms, [value]) => saturated(terms, value!.type, minus(terms, literal(0n), value!), value!.known),
  abs: (terms, [value]) => absolute(terms, value!),
  toDecimal: (terms, [value]) => toDecimal(terms, value!),
  round: (terms, [value]) => toInteger(terms, 'round', value!),
  floor: (terms, [value]) => toInteger(terms, 'floor', value!),
  ceil: (terms, [value]) => toInteger(terms, 'ceil', value!),
  trunc: (terms, [value]) => toInteger(terms, 'trunc', value!),
  toTimestamp: (terms, [date]) => toTimestamp(terms, date!),
  toDate: (terms, [timestamp]) => toDate(terms, timestamp!),
  timeOfDay: (terms, [timestamp]) => timeOfDay(terms, timestamp!),
  addMonths: (terms, [time, months]) => monthsLater(terms, time!, months!),
  monthsBetween: (terms, [later, earlier]) => spansBetween(terms, later!, earlier!, 1),
  yearsBetween: (terms, [later, earlier]) => spansBetween(terms, later!, earlier!, 12),
  exp: (terms, [value]) => exp(terms, value!),
  ln: (terms, [value]) => ln(terms, value!),
  log: (terms, [base, value]) => log(terms, base!, value!),
  sqrt: (terms, [value]) => sqrt(terms, value!),
  power: (terms, [base, exponent]) => power(terms, base!, exponent!),
  least: (terms, args) => extreme(terms, 'least', args),
  greatest: (terms, args) => extreme(terms, 'greatest', args),
  coalesce: (terms, args) =>
    firstOf(
      terms,
      args.map(({ known }) => known),
      args,
    ),
  case: (terms, args) => {
    const { conditions, results } = caseParts(args);
    return firstOf(
      terms,
      conditions.map(({ sql }) => sql),
      results,
    );
  },
};

/** So many comparisons take less time than a look into a table. */
const MAX_COMPARED_CODES = 4;

const isIn = (terms: Terms, value: Value, list: readonly Constant[]): Value => {
  if (value.type === 'text') {
    const wanted = new Set(list);
    const codes = textsByCode(value).flatMap((text, code) => (wanted.has(text) ? [code] : []));
    if (codes.length <= MAX_COMPARED_CODES)
      return boolean(
        any(
          terms,
          codes.map((code) => holds(terms, `${value.sql} = ${code}`)),
        ),
        value.known,
      );
    return boolean(
      lookUp(
        terms,
        value.sql,
        textsByCode(value).map((text) => BigInt(wanted.has(text))),
      ).sql,
      value.known,
    );
  }
  if (list.length > MAX_COMPARED_NUMBERS) {
    const numbers = list.map((item) => constant(commonType([value.type])!, item).low).toSorted((a, b) => Number(a - b));
    return boolean(holds(terms, `${placeAmong(terms, value, numbers)} > 0`), value.known);
  }
  // DuckDB would search a list only up to its first match, and turn a long one into a join.
  const matches = list.map((item) => holds(terms, `${value.sql} = ${constant(commonType([value.type])!, item).sql}`));
  return boolean(all(terms, [any(terms, matches), value.known]), value.known);
};

type Lookup = Extract<Expression, { op: 'lookup' }>;

/** `results[index]` as a value. */
const resultAt = (terms: Terms, index: string, results: readonly Constant[], type: ValueType): Value => {
  const texts = type === 'text' ? sortedTexts(results.filter((result) => typeof result === 'string')) : undefined;
  const codes = codesOf(texts ?? []);
  const numberOf = (result: Constant): bigint =>
    texts ? BigInt(result === null ? 0 : codes.get(String(result))!) : constant(type, result).low;
  const isKnown = results.map((result) => BigInt(result !== null));
  const known = lookUp(terms, index, isKnown).sql;
  return { type, known, ...(texts && { texts }), ...lookUp(terms, index, results.map(numberOf)) };
};

const lookUpText = (terms: Terms, value: Value, { from, to, type }: Lookup): Value => {
  const mapping = new Map(from.map((text, i) => [text, to[i] ?? null]));
  const results = textsByCode(value).map((text) => mapping.get(text) ?? null);
  return resultAt(terms, value.sql, results, type);
};

const lookUpNumber = (terms: Terms, value: Value, { from, to, type }: Lookup, keys: ValueType): Value => {
  const entries = from
    .map((key, i) => ({ key: constant(keys, key).low, result: to[i] ?? null }))
    .toSorted((a, b) => Number(a.key - b.key));
  const place = placeAmong(
    terms,
    value,
    entries.map(({ key }) => key),
  );
  return resultAt(terms, place, [null, ...entries.map(({ result }) => result)], type);
};

export const compileExpression = (terms: Terms, columns: ReadonlyMap<string, Value>, expression: Expression): Value => {
  if (expression.op === 'column') return columns.get(expression.name)!;
  if (expression.op === 'constant') return constant(expression.type, expression.value);
  if ('args' in expression) {
    const args = expression.args.map((arg) => compileExpression(terms, columns, arg));
    if (isTextFunction(expression.op)) return TEXT_FUNCTIONS[expression.op](terms, args);
    if (expression.op === 'toDate') return FUNCTIONS.toDate(terms, args);
    // A function may hand back an argument as it is, but the checker takes no other function's
    // result for an attribute.
    const { attribute: _attribute, date: _date, ...value } = FUNCTIONS[expression.op](terms, args);
    return value;
  }
  const names = expression.op === 'in' ? expression.list : expression.op === 'lookup' ? expression.from : [];
  const value = named(terms, compileExpression(terms, columns, expression.value), names);
  if (expression.op === 'in') return isIn(terms, value, expression.list);
  if (expression.op === 'lookup')
    return expression.keys
      ? lookUpNumber(terms, value, expression, expression.keys)
      : lookUpText(terms, value, expression);
  return expression.op === 'dateTrunc'
    ? dateTrunc(terms, expression.period, value)
    : datePart(terms, expression.part, value);
};

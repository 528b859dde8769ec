/**
 * Compiles the expressions of a checked plan into code without branches. Each value is a number and
 * a flag `known`, which is 0 for NULL. A listed text's number is its code: its place in `texts`,
 * from 1 on. A free text has `open` set, and only the scan can look into it (free-text.ts).
 */
import {
  caseParts,
  commonType,
  constantNumber,
  resultType,
  type Constant,
  type Expression,
  type FunctionName,
  type ValueType,
} from '@scs/protocol/sql';
import { word, type Word } from '../kernel/for-operators.ts';
import { divide, multiply, toDecimal, toInteger } from './arithmetic.ts';
import { datePart, dateTrunc, spansBetween } from './dates.ts';
import { identityOf, named, orderOf, TEXT_FUNCTIONS, viewOf, withSameOrigins } from './free-text.ts';
import { exp, ln, log, power, sqrt } from './real-functions.ts';
import { scannedEquality } from './records.ts';
import { lookUp, mapped } from './search.ts';
import { monthsLater, timeOfDay, toDate, toTimestamp } from './timestamps.ts';
import { boolean, codesOf, sameKind, saturated, sortedTexts, type Value } from './values.ts';
import {
  absolute,
  all,
  any,
  choose,
  foldBalanced,
  isEqual,
  isLess,
  literal,
  minus,
  not,
  plus,
  spanning,
  whole,
  wordOf,
  ZERO,
  type Whole,
} from './whole.ts';

const constant = (type: ValueType, value: Constant): Value => {
  const known = Number(value !== null);
  if (type === 'text') return { type, ...literal(BigInt(known)), known, texts: value === null ? [] : [String(value)] };
  return { type, ...literal(value === null ? 0n : constantNumber(type, value)!), known };
};

/** The text of each code, with NULL first. */
const textsByCode = ({ texts = [] }: Value): readonly (string | null)[] => [null, ...texts];

/** Recodes listed texts to one sorted list, so that their codes compare as the texts do. */
const unifyTexts = (values: readonly Value[]): readonly Value[] => {
  const texts = sortedTexts(values.flatMap((value) => value.texts ?? []));
  const codes = codesOf(texts);
  const recoded = values.map((value): Value => {
    if (value.open) return value;
    const table = textsByCode(value).map((text) => BigInt(text === null ? 0 : codes.get(text)!));
    const code = value.low === value.high ? literal(table[Number(value.low)]!) : lookUp(wordOf(value), table);
    return { type: 'text', ...code, known: value.known, texts };
  });
  return values.some(({ open }) => open) ? withSameOrigins(recoded) : recoded;
};

/** Converts values to their common type. */
export const unify = (values: readonly Value[]): readonly Value[] => {
  const type = commonType(values.map((value) => value.type));
  if (type === 'decimal') return values.map(toDecimal);
  return type === 'text' ? unifyTexts(values) : values;
};

const COMPARISONS = {
  eq: isEqual,
  ne: (a, b) => not(isEqual(a, b)),
  lt: isLess,
  le: (a, b) => not(isLess(b, a)),
  gt: (a, b) => isLess(b, a),
  ge: (a, b) => not(isLess(a, b)),
} satisfies Record<string, (a: Whole, b: Whole) => Word>;
type Comparison = keyof typeof COMPARISONS;

/** Two numbers that compare as the values do. The scan compares a free text with a constant. */
const comparable = (op: Comparison, args: readonly Value[]): readonly Whole[] => {
  const isEquality = op === 'eq' || op === 'ne';
  const constantText = args.find(({ texts }) => texts?.length === 1)?.texts![0];
  if (constantText !== undefined) {
    if (args.some(({ open }) => open))
      return args.map((arg) => (arg.open ? viewOf(arg, { kind: 'compare', text: constantText }) : ZERO));
    const listed = args.find(({ texts = [] }) => texts.length > 1);
    if (listed && isEquality) {
      const code = listed.texts!.indexOf(constantText) + 1;
      return [listed, literal(BigInt(code))];
    }
  }
  return unify(args).map(isEquality ? identityOf : orderOf);
};

const knownFlags = (values: readonly Value[]): readonly Word[] => values.map(({ known }) => known);

const compare = (op: Comparison, args: readonly Value[]): Value => {
  const known = all(...knownFlags(args));
  const [a, b] = comparable(op, args);
  return boolean(all(COMPARISONS[op](a!, b!), known), known);
};

const isFalse = (value: Value): Word => all(value.known, not(wordOf(value)));

/** SQL's AND. One false argument decides it, even beside a NULL. */
const conjunction = (args: readonly Value[]): Value => {
  const isTrue = all(...args.map(wordOf));
  const areAllKnown = all(...knownFlags(args));
  return boolean(isTrue, any(areAllKnown, ...args.map(isFalse)));
};

/** SQL's OR. One true argument decides it, even beside a NULL. */
const disjunction = (args: readonly Value[]): Value => {
  const isTrue = any(...args.map(wordOf));
  const areAllKnown = all(...knownFlags(args));
  return boolean(isTrue, any(areAllKnown, isTrue));
};

/** `a` where the flag is 1, and else `b`. They have one type. */
export const either = (isFirst: Word, a: Value, b: Value): Value => ({
  ...a,
  ...choose(isFirst, a, b),
  known: word.select(isFirst, a.known, b.known),
});

/** The result of the first branch whose flag is 1. The last branch's flag is not read. */
const firstOf = (flags: readonly Word[], results: readonly Value[]): Value => {
  const branches = unify(results).map((value, i) => ({ taken: flags[i] ?? 1, value }));
  return foldBalanced(branches, (a, b) => ({ taken: any(a.taken, b.taken), value: either(a.taken, a.value, b.value) }))
    .value;
};

/** The least or the greatest of values that have one type. NULLs are skipped. */
export const extreme = (fn: 'min' | 'max', values: readonly Value[]): Value => {
  const range = spanning(...values);
  const best = foldBalanced(values, (a, b) => {
    const isBetter = fn === 'min' ? isLess(orderOf(a), orderOf(b)) : isLess(orderOf(b), orderOf(a));
    const takesFirst = all(a.known, any(isBetter, not(b.known)));
    return { ...either(takesFirst, a, b), known: any(a.known, b.known) };
  });
  const { words } = choose(best.known, best, literal(fn === 'min' ? range.high : range.low));
  return sameKind(best, whole(words, range), best.known);
};

type Compile = (args: readonly Value[]) => Value;

const sumOrDifference =
  (op: 'add' | 'subtract'): Compile =>
  (args) => {
    const types = args.map((arg) => arg.type);
    const [a, b] = unify(args);
    const result = op === 'add' ? plus(a!, b!) : minus(a!, b!);
    return saturated(resultType(op, types)!, result, all(...knownFlags(args)));
  };
const division =
  (op: 'divide' | 'modulo'): Compile =>
  (args) => {
    const [a, b] = unify(args);
    return divide(op, a!, b!);
  };

const FUNCTIONS: Readonly<Record<FunctionName, Compile>> = {
  and: conjunction,
  or: disjunction,
  not: ([value]) => boolean(isFalse(value!), value!.known),
  isNull: ([value]) => boolean(not(value!.known)),
  eq: (args) => compare('eq', args),
  ne: (args) => compare('ne', args),
  lt: (args) => compare('lt', args),
  le: (args) => compare('le', args),
  gt: (args) => compare('gt', args),
  ge: (args) => compare('ge', args),
  same: (args) => boolean(any(wordOf(compare('eq', args)), not(any(...knownFlags(args))))),
  add: sumOrDifference('add'),
  subtract: sumOrDifference('subtract'),
  multiply: ([a, b]) => multiply(a!, b!),
  divide: division('divide'),
  modulo: division('modulo'),
  negate: ([value]) => saturated(value!.type, minus(ZERO, value!), value!.known),
  abs: ([value]) => saturated(value!.type, absolute(value!), value!.known),
  toDecimal: ([value]) => toDecimal(value!),
  round: ([value]) => toInteger('round', value!),
  floor: ([value]) => toInteger('floor', value!),
  ceil: ([value]) => toInteger('ceil', value!),
  trunc: ([value]) => toInteger('trunc', value!),
  toTimestamp: ([date]) => toTimestamp(date!),
  toDate: ([timestamp]) => toDate(timestamp!),
  timeOfDay: ([timestamp]) => timeOfDay(timestamp!),
  addMonths: ([time, months]) => monthsLater(time!, months!),
  monthsBetween: ([later, earlier]) => spansBetween(later!, earlier!, 1n),
  yearsBetween: ([later, earlier]) => spansBetween(later!, earlier!, 12n),
  exp: ([value]) => exp(value!),
  ln: ([value]) => ln(value!),
  log: ([base, value]) => log(base!, value!),
  sqrt: ([value]) => sqrt(value!),
  power: ([base, exponent]) => power(base!, exponent!),
  least: (args) => extreme('min', unify(args)),
  greatest: (args) => extreme('max', unify(args)),
  coalesce: (args) => firstOf(knownFlags(args), args),
  case: (args) => {
    const { conditions, results } = caseParts(args);
    return firstOf(conditions.map(wordOf), results);
  },
  ...TEXT_FUNCTIONS,
};

/**
 * Returns the value's index among the constants, which may include NULL. Returns the number of
 * constants if none equals the value.
 */
export const indexAmong = (given: Value, constants: readonly Constant[]): Word => {
  const value = named(given, constants);
  const indices = new Map(constants.map((one, index) => [one, index]));
  const indexOf = (one: Constant): number => indices.get(one) ?? constants.length;
  if (value.texts) return wordOf(lookUp(wordOf(value), textsByCode(value).map(indexOf).map(BigInt)));
  const type = commonType([value.type])!;
  const indexOfNumber = new Map<bigint, number>();
  for (const [index, one] of constants.entries())
    if (one !== null) indexOfNumber.set(constantNumber(type, one)!, index);
  return word.select(value.known, mapped(value, indexOfNumber, constants.length), indexOf(null));
};

/** `results[index]` as a value. */
const resultAt = (index: Word, results: readonly Constant[], type: ValueType): Value => {
  const texts = type === 'text' ? sortedTexts(results.filter((result) => typeof result === 'string')) : undefined;
  const codes = codesOf(texts ?? []);
  const numberOf = (result: Constant): bigint => {
    if (!texts) return constant(type, result).low;
    return result === null ? 0n : BigInt(codes.get(String(result))!);
  };
  const isKnown = results.map((result) => BigInt(result !== null));
  return { type, known: wordOf(lookUp(index, isKnown)), texts, ...lookUp(index, results.map(numberOf)) };
};

export const compileExpression = (columns: ReadonlyMap<string, Value>, expression: Expression): Value => {
  if (expression.op === 'column') return columns.get(expression.name)!;
  if (expression.op === 'constant') return constant(expression.type, expression.value);
  if ('args' in expression) {
    const result = FUNCTIONS[expression.op](expression.args.map((arg) => compileExpression(columns, arg)));
    // `isAttribute` marks a table's column or a period of it, such as a timestamp's date. Other
    // functions must clear the mark, because they may hand back an argument as it is.
    return expression.op === 'toDate' ? result : { ...result, isAttribute: false };
  }
  const value = compileExpression(columns, expression.value);
  switch (expression.op) {
    case 'in':
      return boolean(word.isLess(indexAmong(value, expression.list), expression.list.length), value.known);
    case 'lookup':
      return resultAt(indexAmong(value, expression.from), [...expression.to, null], expression.type);
    case 'dateTrunc':
      return dateTrunc(expression.period, value);
    case 'datePart':
      return datePart(expression.part, value);
  }
};

/** The scan's own flag for `column = 'text'` or `column IN ('text')`, if it has one. */
const scannedFlag = (columns: ReadonlyMap<string, Value>, condition: Expression): Word | undefined => {
  const flagOf = (value: Expression, text: Constant): Word | undefined =>
    value.op === 'column' && typeof text === 'string' ? scannedEquality(columns.get(value.name)!, text) : undefined;
  if (condition.op === 'in')
    return condition.list.length === 1 ? flagOf(condition.value, condition.list[0]!) : undefined;
  if (condition.op !== 'eq') return undefined;
  const [left, right] = condition.args;
  return right!.op === 'constant' ? flagOf(left!, right!.value) : undefined;
};

/** 1 where the condition is true. It need not tell false from NULL, which can save a column. */
export const compileCondition = (columns: ReadonlyMap<string, Value>, condition: Expression): Word => {
  if (condition.op === 'and' || (condition.op === 'or' && condition.args.length === 1))
    return all(...condition.args.map((arg) => compileCondition(columns, arg)));
  return scannedFlag(columns, condition) ?? wordOf(compileExpression(columns, condition));
};

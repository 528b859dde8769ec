/**
 * The joiner's expressions as gates (gates.ts). A circuit has no branches, so it computes every
 * alternative and selects one. `g.apply` combines two gates, and `g.by` a gate and a fixed number.
 */
import { constantNumber, DAY_MICROS, DECIMAL_ONE, MAX_DAY, MIN_DAY } from '../constants.ts';
import {
  isOfKind,
  isRealFunction,
  isTextFunction,
  resultType,
  type FunctionName,
  type FunctionOfKind,
} from '../functions.ts';
import type { Constant, Expression } from '../plan-expressions.ts';
import { caseParts, type ValueType } from '../types.ts';
import { monthsLater, partOf, spansBetween, startOf } from './calendar.ts';
import type { Gates } from './gates.ts';
import { JOINED_TIMES, UNREVISED_LIMITS } from './row.ts';

/** The product of two carried numbers fits, and no product or square reaches infinity. */
const MAX_JOINER_INTEGER = 1e36;

/**
 * A SQL value as the indices of two gates. A boolean that is NULL has the number 0. Any other NULL
 * has some number of its range.
 */
export interface Wires {
  readonly type: ValueType;
  readonly number: number;
  /** 0 where the value is NULL, and else 1. */
  readonly known: number;
}

export type Columns = ReadonlyMap<string, Wires>;

export interface Lowering {
  readonly g: Gates;
  /** A text's number. All unknown texts share one number, which no column can hold. */
  readonly codeOf: (text: string) => number;
}

/** Clamps the gate to the range of its type. */
export const saturated = (g: Gates, type: ValueType, number: number): number => {
  if (type === 'timestamp') return g.clamp(number, ...JOINED_TIMES);
  const limit = g.isRevised ? MAX_JOINER_INTEGER : UNREVISED_LIMITS.joiner;
  return type === 'date' ? g.clamp(number, MIN_DAY, MAX_DAY) : g.clamp(number, -limit, limit);
};

const DAY = Number(DAY_MICROS);

/**
 * The day of a timestamp. Division rounds toward zero, so it counts from the earliest timestamp.
 */
const dayOf = (g: Gates, time: number): number => {
  const [earliest] = JOINED_TIMES;
  const daysSinceEarliest = g.by('divide', g.by('subtract', time, earliest), DAY);
  return g.by('add', daysSinceEarliest, earliest / DAY);
};
const timeOfDay = (g: Gates, time: number): number => g.apply('subtract', time, g.by('multiply', dayOf(g, time), DAY));

export const constantWires = ({ g, codeOf }: Lowering, type: ValueType, value: Constant): Wires => {
  if (value === null) return { type, number: g.zero, known: g.zero };
  const unit = type === 'decimal' ? Number(DECIMAL_ONE) : 1;
  const number = type === 'text' ? codeOf(String(value)) : Number(constantNumber(type, value)) / unit;
  return { type, number: saturated(g, type, g.constant(number)), known: g.one };
};

export const flagWires = (g: Gates, number: number): Wires => ({ type: 'boolean', number, known: g.one });

/** NULL where the flag is 0. */
export const onlyWhere = (g: Gates, flag: number, { type, number, known }: Wires): Wires => ({
  type,
  number: type === 'boolean' ? g.and(number, flag) : number,
  known: g.and(known, flag),
});

/** Gives `a` where the flag is 1, and `b` where it is 0. */
export const chosen = (g: Gates, flag: number, a: Wires, b: Wires): Wires => {
  // The number of a value that is always NULL is never read, unless it is a boolean.
  const hasNoNumber = ({ type, known }: Wires): boolean => type !== 'boolean' && known === g.zero;
  let number: number;
  if (hasNoNumber(a)) number = b.number;
  else if (hasNoNumber(b)) number = a.number;
  else number = g.select(flag, a.number, b.number);
  return { type: a.type, number, known: g.select(flag, a.known, b.known) };
};

/** IS NOT DISTINCT FROM. */
export const areSame = (g: Gates, a: Wires, b: Wires): number =>
  g.select(a.known, g.and(b.known, g.apply('equal', a.number, b.number)), g.not(b.known));

/** Returns a number that can stand in for NULL, because it beats none of the values. */
const neutralNumber = (g: Gates, op: 'min' | 'max', values: readonly Wires[]): number => {
  const ranges = values.map(({ number }) => g.range(number));
  if (op === 'min') return ranges.reduce((highest, { high }) => Math.max(highest, high), -Infinity);
  return ranges.reduce((lowest, { low }) => Math.min(lowest, low), Infinity);
};

/** The least or the greatest of the values that are not NULL. `values` is not empty. */
export const extreme = (g: Gates, op: 'min' | 'max', values: readonly Wires[]): Wires => {
  const neutral = g.constant(neutralNumber(g, op, values));
  const first = values[0]!;
  if (values.length === 1) return first;
  let best = neutral;
  for (const { known, number } of values) best = g.apply(op, best, g.select(known, number, neutral));
  const isAnyKnown = g.or(values.map(({ known }) => known));
  return onlyWhere(g, isAnyKnown, { type: first.type, number: best, known: g.one });
};

/** The joiner's functions that give NULL for any NULL. */
type StrictFunction = 'not' | Exclude<FunctionOfKind<'comparison' | 'arithmetic'>, 'same' | 'toDecimal'>;

/** Whether a <= b means a < b + 1, which takes fewer gates. That fails beyond 2^53, and between Vaults' names. */
const hasSuccessor = (g: Gates, { type, number }: Wires): boolean => {
  const { low, high } = g.range(number);
  return !g.isRevised || (type !== 'text' && Number.isSafeInteger(Math.max(-low, high)));
};

const strictNumber = (g: Gates, op: StrictFunction, type: ValueType, { number: a }: Wires, second: Wires): number => {
  const b = second.number;
  // A divisor of 0 is replaced by 1. The caller makes that result NULL.
  const quotient = (): number => g.apply('divide', a, g.select(g.by('equal', b, 0), g.one, b));
  const numbers: Record<StrictFunction, () => number> = {
    not: () => g.not(a),
    eq: () => g.apply('equal', a, b),
    ne: () => g.not(g.apply('equal', a, b)),
    lt: () => g.apply('less', a, b),
    le: () => (hasSuccessor(g, second) ? g.apply('less', a, g.by('add', b, 1)) : g.not(g.apply('less', b, a))),
    gt: () => g.apply('less', b, a),
    ge: () => (hasSuccessor(g, second) ? g.apply('less', g.by('subtract', b, 1), a) : g.not(g.apply('less', a, b))),
    add: () => g.apply('add', a, b),
    subtract: () => g.apply('subtract', a, b),
    multiply: () => g.apply('multiply', a, b),
    divide: quotient,
    modulo: () => g.apply('subtract', a, g.apply('multiply', quotient(), b)),
    negate: () => g.apply('subtract', g.zero, a),
    abs: () => g.apply('max', a, g.apply('subtract', g.zero, a)),
    toTimestamp: () => g.by('multiply', a, DAY),
    toDate: () => dayOf(g, a),
    timeOfDay: () => timeOfDay(g, a),
    addMonths: () =>
      type === 'date'
        ? monthsLater(g, a, b)
        : g.apply('add', g.by('multiply', monthsLater(g, dayOf(g, a), b), DAY), timeOfDay(g, a)),
    monthsBetween: () => spansBetween(g, saturated(g, 'date', a), saturated(g, 'date', b), 1),
    yearsBetween: () => spansBetween(g, saturated(g, 'date', a), saturated(g, 'date', b), 12),
  };
  return numbers[op]();
};

/** AND or OR in three-valued logic. One false or true operand can decide it despite a NULL. */
const junction = (g: Gates, op: 'and' | 'or', args: readonly Wires[]): Wires => {
  const numbers = args.map(({ number }) => number);
  const number = op === 'and' ? g.and(...numbers) : g.or(numbers);
  const allKnown = g.and(...args.map(({ known }) => known));
  if (allKnown === g.one) return flagWires(g, number);
  // Only a false operand has the number 0 and is known.
  const isFalse = (arg: Wires): number => g.apply('less', arg.number, arg.known);
  const decided = op === 'or' ? number : g.or(args.map(isFalse));
  return { type: 'boolean', number, known: g.or([allKnown, decided]) };
};

/** Goes from the last argument to the first, so that an earlier one overrides the later ones. */
const coalesceWires = (g: Gates, args: readonly Wires[]): Wires => {
  let result = args.at(-1)!;
  for (const arg of args.slice(0, -1).toReversed())
    result = { ...chosen(g, arg.known, arg, result), known: g.or([arg.known, result.known]) };
  return result;
};

/** Begins with the result of ELSE, and lets each earlier branch override the later ones. */
const caseWires = (g: Gates, args: readonly Wires[]): Wires => {
  const { conditions, results } = caseParts(args);
  let result = results.at(-1)!;
  for (let i = conditions.length - 1; i >= 0; i--) result = chosen(g, conditions[i]!.number, results[i]!, result);
  return result;
};

const lookupWires = (
  lowering: Lowering,
  { from, to, type }: Extract<Expression, { op: 'lookup' }>,
  value: Wires,
): Wires => {
  const { g } = lowering;
  let result = constantWires(lowering, type, null);
  for (const [i, key] of from.entries()) {
    const isKey = areSame(g, constantWires(lowering, value.type, key), value);
    result = chosen(g, isKey, constantWires(lowering, type, to[i]!), result);
  }
  return result;
};

const inWires = (lowering: Lowering, list: readonly Constant[], value: Wires): Wires => {
  const { g } = lowering;
  const equalities = list.map((item) =>
    g.apply('equal', value.number, constantWires(lowering, value.type, item).number),
  );
  return onlyWhere(g, value.known, flagWires(g, g.or(equalities)));
};

const callWires = (g: Gates, op: FunctionName, args: readonly Wires[]): Wires => {
  const a = args[0]!;
  // A function of one argument gets it twice.
  const b = args[1] ?? a;
  if (op === 'and' || op === 'or') return junction(g, op, args);
  if (op === 'isNull') return flagWires(g, g.not(a.known));
  if (op === 'same') return flagWires(g, areSame(g, a, b));
  if (op === 'least' || op === 'greatest') return extreme(g, op === 'least' ? 'min' : 'max', args);
  if (op === 'coalesce') return coalesceWires(g, args);
  if (op === 'case') return caseWires(g, args);
  if (op === 'toDecimal' || isRealFunction(op) || isTextFunction(op))
    throw new RangeError(`${op} has no gates, and the plan's check refuses it after a join`);

  const argTypes = args.map((arg) => arg.type);
  const type = resultType(op, argTypes)!;
  const isDefined = op === 'divide' || op === 'modulo' ? g.not(g.by('equal', b.number, 0)) : g.one;
  // The joiner has no fractions, so there is nothing to round.
  const exact = isOfKind(op, 'rounding') ? a.number : strictNumber(g, op, type, a, b);
  const number = saturated(g, type, exact);
  return onlyWhere(g, g.and(a.known, b.known, isDefined), { type, number, known: g.one });
};

export const lowerExpression = (lowering: Lowering, expression: Expression, columns: Columns): Wires => {
  const { g } = lowering;
  g.spend(1);
  if (expression.op === 'column') return columns.get(expression.name)!;
  if (expression.op === 'constant') return constantWires(lowering, expression.type, expression.value);
  if ('args' in expression) {
    const args = expression.args.map((arg) => lowerExpression(lowering, arg, columns));
    return callWires(g, expression.op, args);
  }
  const value = lowerExpression(lowering, expression.value, columns);
  if (expression.op === 'in') return inWires(lowering, expression.list, value);
  if (expression.op === 'lookup') return lookupWires(lowering, expression, value);
  const day = saturated(g, 'date', value.number);
  return expression.op === 'dateTrunc'
    ? { ...value, number: saturated(g, 'date', startOf(g, expression.period, day)) }
    : { ...value, type: 'integer', number: partOf(g, expression.part, day) };
};

/**
 * Computes the cost of a plan's expressions, in the tariff's nanoseconds (cost.ts). It also tracks
 * the attributes that decide each value, because their numbers of distinct values bound the number
 * of groups in a GROUP BY.
 */
import { MAX_DAY, MIN_DAY } from '../constants.ts';
import {
  FUNCTIONS,
  isOfKind,
  isRealFunction,
  isTextFunction,
  type FunctionName,
  type TextFunction,
} from '../functions.ts';
import type { DatePart, Expression, Period } from '../plan-expressions.ts';
import { searchCost, TEXT_COSTS, textFunctionCost } from './text-cost.ts';

/** The most values that each of some attributes can have, NULL included. */
export type Attributes = ReadonlyMap<string, number>;

/** A value as a tree of steps, each with its cost for one row. */
export interface Costed {
  /** `open` is free text, and `text` is listed. Other types need not be told apart. */
  readonly type?: 'boolean' | 'decimal' | 'text' | 'open' | undefined;
  /** The cost of its last step, after those of `args`. */
  readonly cost: number;
  readonly args: readonly Costed[];
  /** The attributes that, together with the subject, decide the value. */
  readonly attributes: Attributes;
  /** Set for an attribute or a period of one. */
  readonly attribute?: string;
}

export const attributesOf = (values: readonly Costed[]): Attributes =>
  new Map(values.flatMap(({ attributes }) => [...attributes]));

/** A value that is computed from `args`, at this cost for each row. */
export const step = (cost: number, args: readonly Costed[], type?: Costed['type']): Costed => ({
  type,
  cost,
  args,
  attributes: attributesOf(args),
});

/** Makes the value an attribute of its own, with so many values beside NULL. */
const asAttribute = (value: Costed, attribute: string, values: number): Costed => ({
  ...value,
  attribute,
  attributes: new Map([[attribute, values + 1]]),
});

/** Preparing a step costs `PREPARING`, plus as much as computing it for `PREPARING_ROWS` rows. */
const PREPARING = 60_000;
const PREPARING_ROWS = 12_000;

/** The cost of computing these values for so many rows. A step that several share counts once. */
export const computing = (rows: number, values: readonly Costed[]): number => {
  const steps = new Set(values);
  let sum = 0;
  // A loop over a Set also visits the steps that are added meanwhile.
  for (const { cost, args } of steps) {
    if (cost !== 0) sum += PREPARING + (PREPARING_ROWS + rows) * cost;
    for (const arg of args) steps.add(arg);
  }
  return sum;
};

/**
 * A column as a scan gives it. A signed plan does not tell a column's type, or how many values it
 * has.
 */
export const scanned = (name: string): Costed => asAttribute(step(1, []), name, Infinity);

const TO_DECIMAL = 50;
/** A product of an integer and a decimal, of which one is a small constant. */
const SCALING = 120;
/** One lookup in a table, for example to give two listed texts the same numeric codes. */
const LOOKUP = 15;
/** One halving in the search for a number. */
const HALVING = 130;
const numberSearchCost = (keys: number): number => HALVING * (2 + keys.toString(2).length);
/** An IN list with more items is priced as a binary search, and not as one comparison per item. */
const MAX_COMPARED_NUMBERS = 128;
const PERIOD = 25;
/** The calendar is slower for a computed date, which may lie in any century. */
const COMPUTED_PERIOD = 180;

const isCondition = (op: FunctionName): boolean => isOfKind(op, 'logic') || isOfKind(op, 'comparison');

const isConstant = ({ cost, args, attribute }: Costed): boolean => cost === 0 && args.length === 0 && !attribute;

const costedTextCall = (op: TextFunction, operands: readonly Expression[], args: readonly Costed[]): Costed => {
  const cost = textFunctionCost(op, operands);
  const type = FUNCTIONS[op].result;
  if (type !== 'text') return step(cost, args, type === 'integer' ? undefined : type);
  const { attribute } = args[0]!;
  const result = step(cost, args, 'open');
  return attribute
    ? asAttribute(result, `${op} ${JSON.stringify(operands.slice(1))} of ${attribute}`, Infinity)
    : result;
};

const costPerArgument = (op: Exclude<FunctionName, TextFunction>, isDecimal: boolean): number => {
  const [amongIntegers, amongDecimals] = FUNCTIONS[op].cost;
  return isDecimal ? amongDecimals : amongIntegers;
};

const costedValueCall = (op: Exclude<FunctionName, TextFunction>, args: readonly Costed[]): Costed => {
  if (op !== 'isNull' && args.some(({ type }) => type === 'open'))
    return step(TEXT_COSTS.copy * args.length, args, isCondition(op) ? 'boolean' : 'open');
  if ((op === 'and' || op === 'or') && args.length === 1) return args[0]!;
  if (isRealFunction(op)) return step(costPerArgument(op, true) * args.length, args, 'decimal');

  const isDecimal = op === 'toDecimal' || args.some(({ type }) => type === 'decimal');
  const varying = args.filter((arg) => !isConstant(arg));
  const convertedIntegers = isDecimal ? varying.filter(({ type }) => type === undefined).length : 0;
  const texts = varying.filter(({ type }) => type === 'text').length;
  const recodedTexts = isCondition(op) && texts < 2 ? 0 : texts;
  const cost = costPerArgument(op, isDecimal) * args.length + TO_DECIMAL * convertedIntegers + LOOKUP * recodedTexts;
  if (isCondition(op)) return step(cost, args, 'boolean');
  if (isOfKind(op, 'rounding')) return step(cost, args);
  return step(cost, args, isDecimal ? 'decimal' : args.at(-1)!.type);
};

const SMALL_CONSTANT_LIMIT = 1e9;

/**
 * Whether this multiplies an integer and a decimal, of which one is a small constant. The product
 * fits into 128 bits and needs no rounding, so nothing is divided.
 */
const isScaling = (factors: readonly Expression[], args: readonly Costed[]): boolean =>
  args.filter(({ type }) => type === 'decimal').length === 1 &&
  factors.some((factor) => factor.op === 'constant' && Math.abs(Number(factor.value)) < SMALL_CONSTANT_LIMIT);

/** `args` are the costed `operands`. */
const costedCall = (op: FunctionName, operands: readonly Expression[], args: readonly Costed[]): Costed => {
  if (isTextFunction(op)) return costedTextCall(op, operands, args);
  if (op === 'multiply' && isScaling(operands, args)) return step(SCALING, args, 'decimal');
  const result = costedValueCall(op, args);
  const timestamp = op === 'toDate' ? args[0]!.attribute : undefined;
  return timestamp ? asAttribute(result, `day of ${timestamp}`, Infinity) : result;
};

type ExpressionOf<Op extends Expression['op']> = Extract<Expression, { op: Op }>;

const tariffType = (type: string): Costed['type'] =>
  type === 'boolean' || type === 'decimal' || type === 'text' ? type : undefined;

/** A free text is first searched for in the list, and then counts as a listed text. */
const asListed = (value: Costed, listLength: number): Costed =>
  value.type === 'open' ? step(searchCost(listLength), [value], 'text') : value;

const costedLookup = ({ from, keys, type }: ExpressionOf<'lookup'>, value: Costed): Costed => {
  const search = keys ? numberSearchCost(from.length) : 0;
  return step(2 * LOOKUP + search, [value], tariffType(type));
};

const costedIn = ({ list }: ExpressionOf<'in'>, value: Costed): Costed => {
  const perItem = 2 * costPerArgument('eq', value.type === 'decimal');
  const comparing = list.length > MAX_COMPARED_NUMBERS ? numberSearchCost(list.length) : perItem * list.length;
  // An item that does not begin with a number must be a text or a boolean.
  const isText = value.type === 'text' || list.some((item) => !/^-?\d/.test(String(item)));
  return step(isText ? Math.min(LOOKUP, comparing) : comparing, [value], 'boolean');
};

const SHORTEST_DAYS: Readonly<Record<Period, number>> = { week: 7, month: 28, quarter: 90, year: 365 };
const VALUES_OF_PART: Readonly<Partial<Record<DatePart, number>>> = {
  quarter: 4,
  month: 12,
  week: 53,
  day: 31,
  dow: 7,
  isodow: 7,
  doy: 366,
};
const ALL_DAYS = MAX_DAY - MIN_DAY + 1;
const mostPeriods = (period: Period): number => Math.ceil(ALL_DAYS / SHORTEST_DAYS[period]) + 1;

const costedPeriod = (expression: ExpressionOf<'dateTrunc' | 'datePart'>, value: Costed): Costed => {
  if (!value.attribute) return step(COMPUTED_PERIOD, [value]);
  const result = step(PERIOD, [value]);
  if (expression.op === 'dateTrunc')
    return asAttribute(result, `${expression.period} of ${value.attribute}`, mostPeriods(expression.period));
  const values = VALUES_OF_PART[expression.part] ?? mostPeriods('year') + 1;
  return asAttribute(result, `${expression.part} in ${value.attribute}`, values);
};

/** Returns the expression as a tree of steps, each with its cost. */
export const costed = (expression: Expression, columns: ReadonlyMap<string, Costed>): Costed => {
  if (expression.op === 'column') return columns.get(expression.name)!;
  if (expression.op === 'constant') return step(0, [], tariffType(expression.type));
  if ('args' in expression) {
    const args = expression.args.map((arg) => costed(arg, columns));
    return costedCall(expression.op, expression.args, args);
  }
  const operand = costed(expression.value, columns);
  if (expression.op === 'lookup') return costedLookup(expression, asListed(operand, expression.from.length));
  if (expression.op === 'in') return costedIn(expression, asListed(operand, expression.list.length));
  return costedPeriod(expression, asListed(operand, 0));
};

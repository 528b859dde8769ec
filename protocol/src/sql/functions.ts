/**
 * Every function that a plan may call. The schema, the type rules and the price all read this table. Stored plans
 * depend on it, so a released row never changes (rule X4). docs/internals/sql-functions.md says how to add one.
 */
import {
  booleans,
  branches,
  comparable,
  exactly,
  movedTime,
  numbers,
  oneOf,
  twoDates,
  valueOrKey,
  type Signature,
} from './signatures.ts';
import { commonType, type ColumnType, type ValueType } from './types.ts';

interface OfValues {
  /**
   *   logic, comparison   give a boolean
   *   arithmetic          computes a number or a time exactly, and gives NULL for any NULL
   *   rounding            gives an integer, and leaves an integer as it is
   *   real                has at least 13 right digits, the same on every machine, and gives NULL
   *                       where there is no real value
   *   selection           gives one of its arguments
   */
  readonly kind: 'logic' | 'comparison' | 'arithmetic' | 'rounding' | 'real' | 'selection';
  readonly signature: Signature;
  /** For each argument of each row, in the units of cost/cost.ts. */
  readonly cost: readonly [amongIntegers: number, amongDecimals: number];
}

/** The first argument is a free text, and NULL gives NULL. */
interface OfFreeText {
  readonly kind: 'text';
  /** The other arguments. check/text.ts limits their values. */
  readonly constants: readonly ('integer' | 'text')[];
  readonly result: 'text' | 'integer' | 'decimal' | 'boolean';
  /** For each row. */
  readonly cost: number;
}

export const FUNCTIONS = {
  and: { kind: 'logic', signature: booleans, cost: [2, 2] },
  or: { kind: 'logic', signature: booleans, cost: [2, 2] },
  not: { kind: 'logic', signature: exactly(['boolean'], 'boolean'), cost: [2, 2] },
  isNull: { kind: 'logic', signature: valueOrKey, cost: [1, 1] },

  eq: { kind: 'comparison', signature: comparable, cost: [2, 9] },
  ne: { kind: 'comparison', signature: comparable, cost: [2, 9] },
  lt: { kind: 'comparison', signature: comparable, cost: [2, 9] },
  le: { kind: 'comparison', signature: comparable, cost: [2, 9] },
  gt: { kind: 'comparison', signature: comparable, cost: [2, 9] },
  ge: { kind: 'comparison', signature: comparable, cost: [2, 9] },
  /** IS NOT DISTINCT FROM. */
  same: { kind: 'comparison', signature: comparable, cost: [4, 12] },

  /** An integer counts days beside a date, and microseconds beside a timestamp. */
  add: {
    kind: 'arithmetic',

    signature: oneOf(numbers(2), movedTime, exactly(['integer', 'date'], 'date')),
    cost: [20, 20],
  },
  subtract: {
    kind: 'arithmetic',

    signature: oneOf(numbers(2), movedTime, twoDates, exactly(['timestamp', 'timestamp'], 'integer')),
    cost: [20, 20],
  },
  multiply: { kind: 'arithmetic', signature: numbers(2), cost: [35, 450] },
  /** Integers divide toward zero. A divisor of zero gives NULL, also in `modulo`. */
  divide: { kind: 'arithmetic', signature: numbers(2), cost: [220, 320] },
  modulo: { kind: 'arithmetic', signature: numbers(2), cost: [200, 220] },
  negate: { kind: 'arithmetic', signature: numbers(1), cost: [30, 30] },
  abs: { kind: 'arithmetic', signature: numbers(1), cost: [30, 30] },
  toDecimal: { kind: 'arithmetic', signature: numbers(1, 'decimal'), cost: [0, 0] },
  /** The day's midnight. */
  toTimestamp: { kind: 'arithmetic', signature: exactly(['date'], 'timestamp'), cost: [35, 35] },
  toDate: { kind: 'arithmetic', signature: exactly(['timestamp'], 'date'), cost: [40, 40] },
  /** In microseconds. */
  timeOfDay: { kind: 'arithmetic', signature: exactly(['timestamp'], 'integer'), cost: [40, 40] },
  addMonths: { kind: 'arithmetic', signature: movedTime, cost: [220, 220] },
  // The whole months or years of age(first, second).
  monthsBetween: { kind: 'arithmetic', signature: twoDates, cost: [220, 220] },
  yearsBetween: { kind: 'arithmetic', signature: twoDates, cost: [220, 220] },

  round: { kind: 'rounding', signature: numbers(1, 'integer'), cost: [0, 400] },
  floor: { kind: 'rounding', signature: numbers(1, 'integer'), cost: [0, 400] },
  ceil: { kind: 'rounding', signature: numbers(1, 'integer'), cost: [0, 400] },
  trunc: { kind: 'rounding', signature: numbers(1, 'integer'), cost: [0, 400] },

  exp: { kind: 'real', signature: numbers(1, 'decimal'), cost: [400, 400] },
  ln: { kind: 'real', signature: numbers(1, 'decimal'), cost: [450, 450] },
  sqrt: { kind: 'real', signature: numbers(1, 'decimal'), cost: [200, 200] },
  /** The base comes first, also in `power`. */
  log: { kind: 'real', signature: numbers(2, 'decimal'), cost: [400, 400] },
  power: { kind: 'real', signature: numbers(2, 'decimal'), cost: [450, 450] },

  // These three skip NULLs.
  least: { kind: 'selection', signature: commonType, cost: [30, 50] },
  greatest: { kind: 'selection', signature: commonType, cost: [30, 50] },
  coalesce: { kind: 'selection', signature: commonType, cost: [22, 40] },
  /** Condition, result, ..., condition, result, and the result of ELSE. */
  case: { kind: 'selection', signature: branches, cost: [17, 30] },

  // These two map each character by Unicode.
  lower: { kind: 'text', constants: [], result: 'text', cost: 3000 },
  upper: { kind: 'text', constants: [], result: 'text', cost: 3000 },
  /** Takes spaces off both ends. */
  trim: { kind: 'text', constants: [], result: 'text', cost: 1500 },
  /** Counts characters. */
  length: { kind: 'text', constants: [], result: 'integer', cost: 200 },
  /** Takes the place of the first character from 1 on, and a count. */
  substring: { kind: 'text', constants: ['integer', 'integer'], result: 'text', cost: 100 },
  right: { kind: 'text', constants: ['integer'], result: 'text', cost: 1200 },
  /** A backslash in the pattern escapes the next character. */
  like: { kind: 'text', constants: ['text'], result: 'boolean', cost: 1500 },
  /** Takes a delimiter, and the number of a part from 1 on. A missing part is ''. */
  splitPart: { kind: 'text', constants: ['text', 'integer'], result: 'text', cost: 4000 },
  /** Takes a text to seek, and one of no more characters to put in its place. */
  replace: { kind: 'text', constants: ['text', 'text'], result: 'text', cost: 4500 },
  /** The decimal that the text spells, or NULL. */
  toNumber: { kind: 'text', constants: [], result: 'decimal', cost: 6000 },
} as const satisfies Record<string, OfValues | OfFreeText>;

export type FunctionName = keyof typeof FUNCTIONS;
type FunctionKind = (typeof FUNCTIONS)[FunctionName]['kind'];
export type FunctionOfKind<Kind extends FunctionKind> = {
  [Name in FunctionName]: (typeof FUNCTIONS)[Name]['kind'] extends Kind ? Name : never;
}[FunctionName];
export type RealFunction = FunctionOfKind<'real'>;
export type TextFunction = FunctionOfKind<'text'>;

export const isFunction = (op: string): op is FunctionName => Object.hasOwn(FUNCTIONS, op);

export const isOfKind = <Kind extends FunctionKind>(op: string, kind: Kind): op is FunctionOfKind<Kind> =>
  isFunction(op) && FUNCTIONS[op].kind === kind;
export const isRealFunction = (op: string): op is RealFunction => isOfKind(op, 'real');
export const isTextFunction = (op: string): op is TextFunction => isOfKind(op, 'text');

/**
 * Whether the function returns free text. Applied to an attribute it gives an attribute, so a slice
 * can group by the result.
 */
export const givesFreeText = (op: string): boolean => isTextFunction(op) && FUNCTIONS[op].result === 'text';

/** Undefined if the function does not take such arguments. */
export const resultType = (name: FunctionName, types: readonly ColumnType[]): ValueType | undefined => {
  const row = FUNCTIONS[name];
  const signature = row.kind === 'text' ? exactly(['text', ...row.constants], row.result) : row.signature;
  return signature(types);
};

/** The types and expressions of a SQL plan (ADR 0064). */
import * as z from 'zod';
import { MAX_LISTED_VALUES } from '../catalogue/catalogue.ts';
import { textFunctions } from './free-text.ts';

export const MAX_LIST_LENGTH = MAX_LISTED_VALUES;

/**
 * Types follow PostgreSQL, with its NULLs and its three-valued logic, except that nothing fails.
 *
 *   integer   saturates at plus or minus 10^18
 *   decimal   has nine digits after the point, rounds half away from zero, and saturates likewise
 *   date      saturates at 0001-01-01 and 9999-12-31
 *   text      is one of a public list or open (free-text.ts), and is ordered by its bytes
 *   timestamp has microseconds and no zone, and saturates at the ends of those two days
 *
 * A column can also have the type `key`. A key is only grouped by, joined on and counted.
 */
export const valueTypes = ['boolean', 'integer', 'decimal', 'date', 'timestamp', 'text'] as const;
export type ValueType = (typeof valueTypes)[number];
export type ColumnType = ValueType | 'key';

/** Numbers and times are written as text: "-12", "0.25", "2017-01-02", "2017-01-02 09:30:00.5". */
export const Constant = z.union([z.string().max(128), z.boolean(), z.null()]);
export type Constant = z.infer<typeof Constant>;

/** Weeks begin on Monday. */
export const periods = ['week', 'month', 'quarter', 'year'] as const;
export type Period = (typeof periods)[number];
export const dateParts = ['year', 'isoyear', 'quarter', 'month', 'week', 'day', 'dow', 'isodow', 'doy'] as const;
export type DatePart = (typeof dateParts)[number];

/** Their results are decimals with at least 13 right digits, and the same on every machine. */
export const realFunctions = ['exp', 'ln', 'log', 'sqrt', 'power'] as const;
export type RealFunction = (typeof realFunctions)[number];
export const isRealFunction = (op: string): op is RealFunction => realFunctions.some((name) => name === op);

/**
 * Where an integer meets a decimal, the integer is converted.
 *
 *   and, or                        two or more booleans
 *   not, isNull                    one argument; isNull also takes a key
 *   eq, ne, lt, le, gt, ge, same   two of one type; `same` is IS NOT DISTINCT FROM
 *   add, subtract                  two numbers; a date and an integer; or date - date;
 *                                  likewise with timestamps, where integers count microseconds
 *   multiply, divide, modulo       two numbers; integers divide toward zero; by zero gives NULL
 *   negate, abs, toDecimal         one number
 *   round, floor, ceil, trunc      one number; the result is an integer
 *   addMonths                      a date or a timestamp, and an integer
 *   monthsBetween, yearsBetween    two dates; the whole months or years of age(first, second)
 *   exp, ln, sqrt                  one number; NULL where the function has no real value
 *   log, power                     two numbers, of which the first is the base; NULL likewise
 *   toTimestamp                    a date; the result is its midnight
 *   toDate, timeOfDay              a timestamp; its time of day is an integer of microseconds
 *   least, greatest, coalesce      one or more of one type; NULLs are skipped
 *   case                           condition, result, ..., condition, result, and the ELSE result
 */
export const functions = [
  'and',
  'or',
  'not',
  'isNull',
  'eq',
  'ne',
  'lt',
  'le',
  'gt',
  'ge',
  'same',
  'add',
  'subtract',
  'multiply',
  'divide',
  'modulo',
  'negate',
  'abs',
  'toDecimal',
  'round',
  'floor',
  'ceil',
  'trunc',
  'toTimestamp',
  'toDate',
  'timeOfDay',
  'addMonths',
  'monthsBetween',
  'yearsBetween',
  ...realFunctions,
  'least',
  'greatest',
  'coalesce',
  'case',
  ...textFunctions,
] as const;
export type FunctionName = (typeof functions)[number];
/** The inequality that holds with its sides swapped: a < b is b > a. */
export const MIRRORED: Readonly<Partial<Record<FunctionName, FunctionName>>> = {
  lt: 'gt',
  le: 'ge',
  gt: 'lt',
  ge: 'le',
};

export type Expression =
  | { readonly op: 'column'; readonly name: string }
  | { readonly op: 'constant'; readonly type: ValueType; readonly value: Constant }
  | { readonly op: FunctionName; readonly args: readonly Expression[] }
  /**
   * NULL if the value is NULL. The list has the value's type and holds no NULL; it may be empty.
   */
  | { readonly op: 'in'; readonly value: Expression; readonly list: readonly Constant[] }
  /**
   * Maps the text `from[i]` (which may be NULL) to `to[i]`, and every other value to NULL. The
   * client evaluates functions of text over the public list, and sends the outcome in this form.
   * With `keys`, the value and `from` have that type in place of text, and `from` holds no NULL.
   */
  | {
      readonly op: 'lookup';
      readonly value: Expression;
      readonly from: readonly Constant[];
      readonly to: readonly Constant[];
      readonly type: ValueType;
      readonly keys?: 'integer' | 'decimal' | 'date' | 'timestamp';
    }
  | { readonly op: 'dateTrunc'; readonly period: Period; readonly value: Expression }
  | { readonly op: 'datePart'; readonly part: DatePart; readonly value: Expression };

export const name = z.string().min(1).max(256);
export const constants = z.array(Constant).max(MAX_LIST_LENGTH + 2);
const valueType = z.enum(valueTypes);

/**
 * Parse untrusted text with `decodeSignedPlan`, which bounds the depth before this schema recurses.
 */
export const Expression: z.ZodType<Expression> = z.lazy(() =>
  z.discriminatedUnion('op', [
    z.strictObject({ op: z.literal('column'), name }),
    z.strictObject({ op: z.literal('constant'), type: valueType, value: Constant }),
    z.strictObject({ op: z.enum(functions), args: z.array(Expression).min(1).max(257) }),
    z.strictObject({ op: z.literal('in'), value: Expression, list: constants }),
    z.strictObject({
      op: z.literal('lookup'),
      value: Expression,
      from: constants,
      to: constants,
      type: valueType,
      keys: z.enum(['integer', 'decimal', 'date', 'timestamp']).exactOptional(),
    }),
    z.strictObject({ op: z.literal('dateTrunc'), period: z.enum(periods), value: Expression }),
    z.strictObject({ op: z.literal('datePart'), part: z.enum(dateParts), value: Expression }),
  ]),
);

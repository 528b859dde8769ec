/** The expressions of a SQL plan (docs/design/plans.md, "What a plan guarantees"). */
import * as z from 'zod';
import { MAX_LISTED_VALUES } from '../catalogue/catalogue.ts';
import { FUNCTIONS, isFunction, type FunctionName } from './functions.ts';
import { valueTypes, type ValueType } from './types.ts';

export const MAX_LIST_LENGTH = MAX_LISTED_VALUES;

/** Numbers and times are written as text: "-12", "0.25", "2017-01-02", "2017-01-02 09:30:00.5". */
export const Constant = z.union([z.string().max(128), z.boolean(), z.null()]);
export type Constant = z.infer<typeof Constant>;

/** Weeks begin on Monday. */
export const periods = ['week', 'month', 'quarter', 'year'] as const;
export type Period = (typeof periods)[number];
export const dateParts = ['year', 'isoyear', 'quarter', 'month', 'week', 'day', 'dow', 'isodow', 'doy'] as const;
export type DatePart = (typeof dateParts)[number];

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
const functionName = z.enum(Object.keys(FUNCTIONS).filter(isFunction));

/**
 * Parse untrusted text with `decodeSignedPlan`, which bounds the depth before this schema recurses.
 */
export const Expression: z.ZodType<Expression> = z.lazy(() =>
  z.discriminatedUnion('op', [
    z.strictObject({ op: z.literal('column'), name }),
    z.strictObject({ op: z.literal('constant'), type: valueType, value: Constant }),
    z.strictObject({ op: functionName, args: z.array(Expression).min(1).max(257) }),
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

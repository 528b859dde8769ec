/** Expressions of the person's part, with the types that PostgreSQL would give them. */
import { msg, quoteLiteral } from '@scs/protocol/core';
import {
  parseDecimal,
  type Constant,
  type Expression,
  type FunctionName,
  type TableColumn,
  type ValueType,
} from '@scs/protocol/sql';
import { Refusal, SUBJECT } from '../refusal.ts';
import { meetsFault } from '../known-faults.ts';

/** In the order in which PostgreSQL widens them. */
const NUMBER_TYPES = ['integer', 'bigint', 'numeric', 'float8'] as const;
const DAY_TYPES = ['date', 'timestamp', 'timestamptz'] as const;

/**
 * INSTANT and DURATION are a timestamp and an interval that hold microseconds. In contrast, the
 * DAY_TYPES hold only midnights and `interval` only whole days, so a plan computes those in days.
 * To PostgreSQL, these two are just other names of `timestamp` and `interval`.
 */
export const INSTANT = 'timestamp(6)';
export const DURATION = 'interval(6)';

/** A string literal or a NULL has the type `unknown` until it meets another value, or becomes a column. */
export type SqlType =
  | (typeof NUMBER_TYPES | typeof DAY_TYPES)[number]
  | typeof INSTANT
  | typeof DURATION
  | 'boolean'
  | 'text'
  | 'interval'
  | 'unknown'
  | 'key'
  | 'subject';

export interface Value {
  /**
   * A plan can't name the subject, so the expression of a `subject` says whether it is not NULL.
   * The expression of an `interval` counts days, and that of a `DURATION` microseconds.
   */
  readonly expression: Expression;
  readonly type: SqlType;
  /** The months of a constant interval. */
  readonly months?: number;
  /** Set for an `INSTANT` that is a timestamptz, so that a text beside it keeps its offset. */
  readonly hasZone?: boolean | undefined;
  readonly unit?: string | undefined;
  /** The table's column, while the value is one of that column's values. */
  readonly source?: TableColumn | undefined;
  /** Set for a function of a column's free text: that column, and the function in SQL over its table. */
  readonly textPart?: { readonly source: TableColumn; readonly sql: string } | undefined;
  /** The name that a table gives its person. A column of that name also answers to `subject`. */
  readonly personName?: string;
  /** Set in a join for a subject that stands for the person: its table. */
  readonly subjectOf?: string | undefined;
  /** Set for a text that was a string literal or NULL before it became a column. */
  readonly wasLiteral?: boolean | undefined;
  /** Set for a constant so small that its nine digits are far from what the statement says. */
  readonly isCoarse?: boolean;
  /** Whether it is the name of a row's Vault. */
  readonly isVault?: boolean;
}

export const isNumber = (type: SqlType): boolean => NUMBER_TYPES.some((other) => other === type);
export const isDay = (type: SqlType): boolean => DAY_TYPES.some((other) => other === type);
export const isInterval = (type: SqlType): boolean => type === 'interval' || type === DURATION;
export const isWhole = (type: SqlType): boolean => type === 'integer' || type === 'bigint';
/** Whether the value tells people apart. A key always stands for the pair of subject and key. */
export const identifies = ({ type }: Value): boolean => type === 'subject' || type === 'key';

/** The type that both convert to, if there is one. */
export const widerType = (a: SqlType, b: SqlType): SqlType | undefined => {
  if (a === b || b === 'unknown') return a;
  if (a === 'unknown') return b;
  const families: readonly (readonly SqlType[])[] = [NUMBER_TYPES, [...DAY_TYPES, INSTANT], ['interval', DURATION]];
  const sharedFamily = families.find((family) => family.includes(a) && family.includes(b));
  return sharedFamily?.findLast((type) => type === a || type === b);
};

export const column = (name: string): Expression => ({ op: 'column', name });
export const constant = (type: ValueType, value: Constant): Expression => ({ op: 'constant', type, value });
export const integer = (value: number): Expression => constant('integer', String(value));
export const call = (op: FunctionName, ...args: readonly Expression[]): Expression => ({ op, args });
export const TRUE = constant('boolean', true);
export const FALSE = constant('boolean', false);

/** Undefined if the expression is no constant. */
export const constantIn = (expression: Expression): Constant | undefined =>
  expression.op === 'constant' ? expression.value : undefined;
export const expressionsOf = (values: readonly Value[]): Expression[] => values.map(({ expression }) => expression);

export const isTrue = (expression: Expression): boolean => constantIn(expression) === true;
export const not = (condition: Expression): Expression => call('not', condition);
export const isNotNull = (expression: Expression): Expression => not(call('isNull', expression));
export const or = (...conditions: readonly Expression[]): Expression =>
  conditions.length === 1 ? conditions[0]! : call('or', ...conditions);
export const and = (...conditions: readonly Expression[]): Expression => {
  const nontrivial = conditions.filter((condition) => !isTrue(condition));
  return nontrivial.length > 1 ? call('and', ...nontrivial) : (nontrivial[0] ?? TRUE);
};

export const booleanValue = (expression: Expression): Value => ({ expression, type: 'boolean' });

/** A literal that becomes a column is a text, as in PostgreSQL. Only a constant can take its type later. */
export const withKnownType = (value: Value): Value =>
  value.type === 'unknown' ? { ...value, type: 'text', wasLiteral: true } : value;

export const planType = (type: SqlType): ValueType => {
  if (isDay(type)) return 'date';
  if (type === INSTANT) return 'timestamp';
  if (isNumber(type) || isInterval(type)) return 'integer';
  return type === 'boolean' || type === 'subject' ? 'boolean' : 'text';
};

/** NULL where the condition is not true. */
export const onlyIf = (condition: Expression, value: Value): Value => {
  if (isTrue(condition)) return value;
  const otherwise = value.type === 'subject' ? FALSE : constant(planType(value.type), null);
  return { ...value, expression: call('case', condition, value.expression, otherwise) };
};

/** A plan's decimals have nine digits after the point. */
export const decimalText = (value: number): string =>
  value
    .toFixed(9)
    .replace(/\.?0+$/, '')
    .replace(/^-0$/, '0');

/** A day, optionally with a time and UTC's offset: 2017-01-02 10:30:00+00. */
const DAY_AND_TIME = /^(\d{4}-\d\d-\d\d)(?: ([\d:.]+)(?:\+00)?)?$/;
const MIDNIGHT = '00:00:00';
const MAX_LITERAL_LENGTH = 128;

const constantValue = (value: Constant, type: SqlType): Value => ({
  expression: constant(planType(type), value),
  type,
});

const timeLiteral = (text: string, type: SqlType, at: object): Value => {
  const [, day, time = MIDNIGHT] = DAY_AND_TIME.exec(text) ?? [];
  if (day === undefined)
    throw new Refusal('SqlUnsupported', `Tables hold the years 1 to 9999, and ${text} is in none. Write a DATE.`, at);
  if (type !== INSTANT && time === MIDNIGHT) return constantValue(day, type);
  return { expression: constant('timestamp', `${day} ${time}`), type: INSTANT, hasZone: type === 'timestamptz' };
};

/** Like `decimalText`, but keeps a text that needs no rounding. As a float, 123456789.12 would end in 120000005. */
export const exactDecimalText = (text: string): string => {
  const rounded = decimalText(Number(text));
  const [, whole, fraction] = /^(-?\d+)\.(\d{0,9}?)0*$/.exec(text) ?? [];
  const exact = fraction ? `${whole}.${fraction}` : (whole ?? rounded);
  if (exact === rounded || exact === '-0') return rounded;
  meetsFault('longDecimals');
  return exact;
};

/** A constant is coarse if rounding it to nine digits changes it by more than this part. */
const MAX_ROUNDING_ERROR = 0.001;

const numberLiteral = (text: string, type: SqlType, at: object): Value => {
  const digits = /^-?\d+$/.test(text) ? text : exactDecimalText(text);
  if (parseDecimal(digits) === undefined)
    throw new Refusal('SqlUnsupported', 'Write a number between -10^18 and 10^18.', at);
  const isCoarse = Math.abs(Number(digits) / Number(text) - 1) > MAX_ROUNDING_ERROR;
  const expression = constant(digits.includes('.') ? 'decimal' : 'integer', digits);
  return { expression, type, ...(isCoarse && { isCoarse }) };
};

/** Reads a value in PostgreSQL's text format. */
export const literal = (text: string | null, type: SqlType, at: object): Value => {
  if (text === null) return constantValue(type === 'subject' ? false : null, type);
  if (type === 'boolean') return constantValue(text === 't', type);
  if (isDay(type) || type === INSTANT) return timeLiteral(text, type, at);
  if (isNumber(type)) return numberLiteral(text, type, at);
  if (text.length > MAX_LITERAL_LENGTH)
    throw new Refusal('SqlTooLarge', `A text has at most ${MAX_LITERAL_LENGTH} characters here. Shorten it.`, at);
  return constantValue(text, type);
};

export const operandsOf = (expression: Expression): readonly Expression[] => {
  if ('args' in expression) return expression.args;
  return expression.op === 'column' || expression.op === 'constant' ? [] : [expression.value];
};

const memoized = <T>(compute: (expression: Expression) => T): ((expression: Expression) => T) => {
  const known = new WeakMap<Expression, T>();
  return (expression) => {
    if (!known.has(expression)) known.set(expression, compute(expression));
    return known.get(expression)!;
  };
};

/** Equal expressions have equal keys. */
export const keyOf = memoized((expression) => JSON.stringify(expression));
export const nodeCount: (expression: Expression) => number = memoized((expression) =>
  operandsOf(expression).reduce((sum, operand) => sum + nodeCount(operand), 1),
);
export const columnsIn = (expression: Expression): string[] =>
  expression.op === 'column' ? [expression.name] : operandsOf(expression).flatMap(columnsIn);

/**
 * Where in the text a part of a plan comes from, so that the checker's refusals can point there.
 */
export const origins = new WeakMap<object, number>();

export const withOrigin = <T extends object>(part: T, location: number | undefined): T => {
  if (location !== undefined && part !== TRUE && part !== FALSE && !origins.has(part)) origins.set(part, location);
  return part;
};

export const misusedIdentity = ({ type, source, personName }: Value, at: object): Refusal => {
  if (type === 'subject')
    return new Refusal(
      'SqlNamesPerson',
      msg`No statement can pick out or show a person: ${SUBJECT} is only grouped by, joined on and counted. Describe the people by other columns, and use count(DISTINCT ${SUBJECT}).`,
      at,
    );
  const name = source?.name ?? personName ?? SUBJECT;
  const message = msg`${name} belongs to one person, so it is only grouped by, joined on and counted. Use count(DISTINCT ${name}), or group by it in a subquery.`;
  return new Refusal('SqlNamesPerson', message, at);
};

/** A constant as SQL, with its type. */
export const quotedConstant = ({ expression, type }: Value): string => {
  const value = constantIn(expression) ?? null;
  return `CAST(${value === null ? 'NULL' : quoteLiteral(String(value))} AS ${type === 'unknown' ? 'text' : type})`;
};

export const filterField = (filter: Expression): { filter?: Expression } => (isTrue(filter) ? {} : { filter });

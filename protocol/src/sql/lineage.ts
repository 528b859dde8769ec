/**
 * Follows an attribute with a granularity through expressions, to find the cuts that they make in
 * it (rule S2). Days of one subject may be compared and subtracted freely: that fixes no day.
 *
 *   day + 3                    has a linear trace with the offset 3
 *   date_trunc('month', day)   has the trace of a period
 *   extract(dow FROM day)      has an opaque trace
 *   day + 3 < '2017-01-10'     cuts the attribute where 2017-01-07 begins
 *
 * A trace says how a value depends on the attribute. A cut is a place where a test divides the
 * attribute's values, and granularity.ts checks that cuts are not too close together. A "fixed" day
 * is a day of the calendar that the analyst chose. An "own" day comes from the subject's records.
 */
import { compareTexts, DAY_MICROS, DECIMAL_ONE, MAX_DAY, MIN_DAY } from './constants.ts';
import { INSTANT, tooFine, type Cut, type Origin } from './granularity.ts';
import type { Stride } from './strides.ts';
import type { FunctionName } from './functions.ts';
import { MIRRORED, type Constant, type DatePart, type Period } from './plan-expressions.ts';
import type { ValueType } from './types.ts';
import type { PlanPath } from './problem.ts';

/** How a value depends on an origin. */
export type Trace = { readonly origin: Origin } & (
  | /** It is one of the attribute's texts. */ { readonly form: 'text' }
  /** It is sign * day + offset. With `orFixed`, it may be a fixed value in place of that. */
  | {
      readonly form: 'linear';
      readonly sign: number;
      readonly offset: number;
      readonly orFixed: boolean;
      /** The day is that of a timestamp, and has its time as a fraction. */
      readonly hasTime?: boolean;
    }
  /** It depends on the day only through the period of day + shift. */
  | { readonly form: 'period'; readonly period: Stride; readonly shift: number }
  /**
   * It depends on the single day in any other way. It can be added up, but it can't decide a cell.
   * With `isOwn` it is the day moved by months, which may still meet the subject's other days.
   */
  | { readonly form: 'opaque'; readonly isOwn?: true }
);
type Linear = Extract<Trace, { form: 'linear' }>;

export interface Traced {
  readonly traces: readonly Trace[];
  /** Set for a constant. `number` is a day, or a number in whole units with its fraction. */
  readonly constant?: { readonly value: Constant; readonly number?: number };
}

const UNITS: Readonly<Partial<Record<ValueType, bigint>>> = { decimal: DECIMAL_ONE, timestamp: DAY_MICROS };

export const numberOf = (type: ValueType, whole: bigint): number => Number(whole) / Number(UNITS[type] ?? 1);

const linearOf = ({ traces }: Traced): Linear | undefined =>
  traces.length === 1 && traces[0]!.form === 'linear' ? traces[0] : undefined;
const isNullConstant = ({ constant }: Traced): boolean => constant?.value === null;

/**
 * Whether the column allows any granularity. Such a column is traced only to show that its value is
 * an own day and not a fixed one.
 */
const hasNoLimit = ({ origin: { column } }: Trace): boolean => {
  const finestDays = column.type === 'date' ? 1 : 0;
  return column.minimumDays <= finestDays;
};

const opaque = (origin: Origin): Trace => ({ origin, form: 'opaque' });

const MAX_TRACES_OF_ORIGIN = 4;

/**
 * Drops repeated traces, and turns too many of one origin into one opaque trace. So their number
 * stays small however values are combined.
 */
const distinct = (traces: readonly Trace[]): readonly Trace[] => {
  const kept: Trace[] = [];
  for (const [origin, ofOrigin] of Map.groupBy(traces, (trace) => trace.origin)) {
    const byContent = new Map(ofOrigin.map((trace) => [JSON.stringify({ ...trace, origin: undefined }), trace]));
    if (byContent.size > MAX_TRACES_OF_ORIGIN) kept.push(opaque(origin));
    else kept.push(...byContent.values());
  }
  return kept;
};

const withoutIsOwn = (trace: Trace): Trace => (trace.form === 'opaque' ? opaque(trace.origin) : trace);

const obscuredTrace = (trace: Trace): Trace => (trace.form === 'linear' ? opaque(trace.origin) : withoutIsOwn(trace));

/** The traces of an arbitrary function of these values. Linear traces become opaque. */
export const obscured = (args: readonly Traced[]): readonly Trace[] =>
  distinct(args.flatMap(({ traces }) => traces.map(obscuredTrace)));

/** A day that is moved further could saturate, and would then be a fixed day in disguise. */
const MAX_OFFSET_DAYS = 100_000;
const MAX_OFFSET_MONTHS = MAX_OFFSET_DAYS / 31;

/** Returns the trace of sign * value + by. */
const moved = (trace: Linear, sign: number, by: number): readonly Trace[] => {
  const offset = sign * trace.offset + by;
  if (Math.abs(offset) > MAX_OFFSET_DAYS) return [opaque(trace.origin)];
  return [{ ...trace, sign: sign * trace.sign, offset }];
};

/** Whether both values are days of the subject whose difference fixes no day of the calendar. */
const areOwnDays = (a: Linear | undefined, b: Linear | undefined): boolean => {
  if (!a || !b || a.sign !== b.sign || a.orFixed || b.orFixed) return false;
  // A timestamp and its own date differ by the time of day.
  return a.origin !== b.origin || a.hasTime === b.hasTime;
};

/** The traces of `addMonths`. */
const monthTraces = (args: readonly Traced[]): readonly Trace[] => {
  const day = linearOf(args[0]!);
  const months = args[1]?.constant?.number;
  const isNear = months !== undefined && Math.abs(months) <= MAX_OFFSET_MONTHS;
  if (!day || day.orFixed || !isNear) return obscured(args);
  const isOwn = day.origin.column.type === 'timestamp' || hasNoLimit(day);
  return isOwn ? [{ origin: day.origin, form: 'opaque', isOwn }] : obscured(args);
};

/** Whether the value is always a day of the subject, moved by days or by months at most. */
const isOwnDay = (trace: Trace): boolean => {
  if (trace.form === 'linear') return trace.sign === 1 && !trace.orFixed;
  return trace.form === 'opaque' && trace.isOwn === true;
};

/**
 * Whether these are two different days of the subject, at least one of them moved by months. A day
 * and the same day moved by months would tell the length of its month.
 */
const areOwnMonths = (a: Traced, b: Traced): boolean => {
  if (a.traces.length !== 1 || b.traces.length !== 1) return false;
  const first = a.traces[0]!;
  const second = b.traces[0]!;
  const isMoved = first.form === 'opaque' || second.form === 'opaque';
  return isMoved && isOwnDay(first) && isOwnDay(second) && first.origin !== second.origin;
};

/** The trace of a timestamp's date stays linear only if the timestamp was moved by whole days. */
const dateTrace = (trace: Trace): Trace => {
  if (trace.form !== 'linear' || !Number.isInteger(trace.offset)) return obscuredTrace(trace);
  return trace.hasTime ? { ...trace, hasTime: false } : trace;
};

/** The traces of a function that takes or gives timestamps. Its integers count microseconds. */
export const timestampTraces = (op: FunctionName, type: ValueType, args: readonly Traced[]): readonly Trace[] => {
  const [first, second] = args.map(linearOf);
  const micros = args[1]?.constant?.number;
  if (op === 'addMonths') return monthTraces(args);
  if (op === 'toTimestamp') return args[0]!.traces;
  if (op === 'toDate') return args[0]!.traces.map(dateTrace);
  if (op === 'subtract' && type === 'integer' && areOwnDays(first, second)) return [];
  if (op !== 'add' && op !== 'subtract') return obscured(args);
  if (!first || micros === undefined || type !== 'timestamp') return obscured(args);
  return moved(first, 1, (op === 'add' ? micros : -micros) / Number(DAY_MICROS));
};

/**
 * The traces of `monthsBetween` and `yearsBetween`. An age on a fixed day cuts the days at its
 * anniversaries. An age between two of a subject's own days fixes no day. Between a day and the
 * same day moved, it would tell the day of the month.
 */
const ageTraces = (every: 'month' | 'year', args: readonly Traced[]): readonly Trace[] => {
  const [first, second] = args.map(linearOf);
  const isUnmoved = first?.offset === 0 && second?.offset === 0;
  if (isUnmoved && areOwnDays(first, second)) return [];
  const day = first ?? second;
  const since = args.find(({ constant }) => constant)?.constant?.number;
  if (day?.sign !== 1 || since === undefined) return obscured(args);
  return [{ origin: day.origin, form: 'period', period: { every, since }, shift: day.offset }];
};

/** The traces of an arithmetic function's result. */
export const arithmeticTraces = (op: FunctionName, type: ValueType, args: readonly Traced[]): readonly Trace[] => {
  if (op === 'monthsBetween' || op === 'yearsBetween') return ageTraces(op === 'yearsBetween' ? 'year' : 'month', args);
  if (op === 'addMonths') return monthTraces(args);
  const [leftDay, rightDay] = args.map(linearOf);
  const [leftNumber, rightNumber] = args.map(({ constant }) => constant?.number);
  if (leftDay && op === 'toDecimal') return [leftDay];
  if (leftDay && op === 'negate') return moved(leftDay, -1, 0);
  if (op === 'subtract' && areOwnDays(leftDay, rightDay)) return [];
  if (leftDay && rightNumber !== undefined) {
    if (op === 'add') return moved(leftDay, 1, rightNumber);
    if (op === 'subtract') return moved(leftDay, 1, -rightNumber);
    const period = Math.abs(rightNumber);
    if (op === 'divide' && type === 'integer' && period !== 0 && period <= MAX_OFFSET_DAYS)
      return [{ origin: leftDay.origin, form: 'period', period, shift: leftDay.sign * leftDay.offset }];
  }
  if (rightDay && leftNumber !== undefined) {
    if (op === 'add') return moved(rightDay, 1, leftNumber);
    if (op === 'subtract') return moved(rightDay, -1, leftNumber);
  }
  return obscured(args);
};

/** The traces of a function whose result is one of `args`. */
export const selectionTraces = (args: readonly Traced[]): readonly Trace[] => {
  const orFixed = args.some((arg) => arg.traces.length === 0 && !isNullConstant(arg));
  const traces = distinct(args.flatMap((arg) => arg.traces.map(withoutIsOwn)));
  return traces.map((trace) => (trace.form === 'linear' && orFixed ? { ...trace, orFixed } : trace));
};

const PERIOD_OF_PART: Readonly<Partial<Record<DatePart, Period>>> = {
  year: 'year',
  quarter: 'quarter',
  month: 'month',
  week: 'week',
  isoyear: 'week',
};
export const periodTraces = (value: Traced, part: DatePart): readonly Trace[] => {
  const period = PERIOD_OF_PART[part];
  const traces = value.traces.map((trace): Trace => {
    const fits = trace.form === 'linear' && period && trace.sign === 1;
    return fits ? { origin: trace.origin, form: 'period', period, shift: trace.offset } : trace;
  });
  return obscured([{ traces }]);
};

/**
 * Returns the two days at which comparing the traced value with `number` can cut. `reaches` is the
 * cut of `<` and `>=`, and `passes` is that of `<=` and `>`. For `day + 3` and 10, they are 7 and
 * 8.
 */
const daysAt = ({ sign, offset, hasTime }: Linear, number: number): { reaches: number; passes: number } => {
  const day = Math.max(MIN_DAY, Math.min(MAX_DAY, sign * (number - offset)));
  if (hasTime) return { reaches: day, passes: day + INSTANT };
  const before = Math.ceil(day);
  const after = Math.floor(day) + 1;
  return sign > 0 ? { reaches: before, passes: after } : { reaches: after, passes: before };
};

/** A comparison with constants, as the cuts that it makes in each form of trace. */
export interface Test {
  /** It tells values below each of these numbers from the others. */
  readonly below: readonly number[];
  /** It tells values above each of these numbers from the others. */
  readonly above: readonly number[];
  /** It tells texts apart if this gives different answers for them. */
  readonly classOf: (text: string) => unknown;
}

/** Returns the cuts that a test of this value makes. Throws if it could tell single days apart. */
export const cutsOf = ({ traces }: Traced, { below, above, classOf }: Test, path: PlanPath): readonly Cut[] =>
  traces.flatMap((trace): readonly Cut[] => {
    const { origin } = trace;
    if (trace.form === 'text') return [{ origin, path, kind: 'texts', classOf }];
    if (hasNoLimit(trace)) return [];
    if (trace.form === 'period') return [{ origin, path, kind: 'period', period: trace.period, shift: trace.shift }];
    if (trace.form === 'opaque')
      throw tooFine(
        origin.column,
        'this can tell single days apart; use a range of fixed days, or date_trunc with a longer period',
        path,
        { kind: 'singleDays' },
      );
    const days = [
      ...below.map((number) => daysAt(trace, number).reaches),
      ...above.map((number) => daysAt(trace, number).passes),
    ];
    return days.map((day) => ({ origin, path, kind: 'day', day }));
  });

/**
 * The test that tells these constants from every other value. With `together`, it does not tell the
 * listed texts from each other.
 */
export const equalityTest = (constants: readonly NonNullable<Traced['constant']>[], together: boolean): Test => {
  const numbers = constants.flatMap(({ number }) => number ?? []);
  const texts = new Set(constants.map(({ value }) => value));
  const classOf = (text: string): boolean | string => {
    if (!texts.has(text)) return false;
    return together ? true : text;
  };
  return { below: numbers, above: numbers, classOf };
};

const isInequality = (op: FunctionName): boolean => MIRRORED[op] !== undefined;

/** `x < 5` and `x >= 5` cut just below 5. `x <= 5` and `x > 5` cut just above it. */
const cutsBelow = (op: FunctionName): boolean => op === 'lt' || op === 'ge';

const inequalityTest = (op: FunctionName, { value, number }: NonNullable<Traced['constant']>): Test => {
  const numbers = number === undefined ? [] : [number];
  if (cutsBelow(op)) return { below: numbers, above: [], classOf: (text) => compareTexts(text, String(value)) < 0 };
  return { below: [], above: numbers, classOf: (text) => compareTexts(text, String(value)) <= 0 };
};

/** Puts the constant of a comparison on the right. */
const normalized = (op: FunctionName, a: Traced, b: Traced): { op: FunctionName; value: Traced; other: Traced } =>
  a.constant ? { op: MIRRORED[op] ?? op, value: b, other: a } : { op, value: a, other: b };

export const comparisonCuts = (name: FunctionName, a: Traced, b: Traced, path: PlanPath): readonly Cut[] => {
  const { op, value, other } = normalized(name, a, b);
  const { constant } = other;
  if (constant?.value === null) return [];
  if (constant) {
    const test = isInequality(op) ? inequalityTest(op, constant) : equalityTest([constant], true);
    return cutsOf(value, test, path);
  }
  if (areOwnDays(linearOf(a), linearOf(b)) || areOwnMonths(a, b)) return [];
  // The other side could be a fixed value in disguise, so only periods and whole lists are safe.
  return cutsOf({ traces: obscured([a, b]) }, { below: [], above: [], classOf: (text) => text }, path);
};

const gapBetween = (later: Linear, earlier: Linear, isStrict: boolean, path: PlanPath): Cut => {
  const step = later.hasTime || earlier.hasTime ? INSTANT : 1;
  const days = earlier.offset - later.offset + (isStrict ? step : 0);
  return { origin: later.origin, earlier: earlier.origin, path, kind: 'gap', days };
};

/** The gaps between two of a subject's own days where their comparison is true. */
const gapsOf = (op: FunctionName, a: Linear, b: Linear, path: PlanPath): readonly Cut[] => {
  if (!areOwnDays(a, b) || a.sign !== 1 || a.origin === b.origin) return [];
  if (op === 'eq' || op === 'same') return [gapBetween(a, b, false, path), gapBetween(b, a, false, path)];
  if (op === 'ge' || op === 'gt') return [gapBetween(a, b, op === 'gt', path)];
  if (op === 'le' || op === 'lt') return [gapBetween(b, a, op === 'lt', path)];
  return [];
};

/** The days that remain where a comparison is true, if it bounds them. */
export const comparisonRange = (name: FunctionName, a: Traced, b: Traced, path: PlanPath): readonly Cut[] => {
  const { op, value, other } = normalized(name, a, b);
  const trace = linearOf(value);
  const number = other.constant?.number;
  const otherTrace = linearOf(other);
  if (trace && otherTrace) return gapsOf(op, trace, otherTrace, path);
  // A day without a limit may equal a fixed one, and may be compared with a day that has a limit.
  if (op === 'eq' && trace && hasNoLimit(trace))
    return (['ge', 'le'] as const).flatMap((bound) => comparisonRange(bound, value, other, path));
  if (!trace || trace.orFixed || number === undefined || !isInequality(op)) return [];
  const { reaches, passes } = daysAt(trace, number);
  const day = cutsBelow(op) ? reaches : passes;
  const keepsGreater = op === 'gt' || op === 'ge';
  const keepsLater = trace.sign > 0 ? keepsGreater : !keepsGreater;
  const days = keepsLater ? { from: day, until: Infinity } : { from: -Infinity, until: day };
  return [{ origin: trace.origin, path, kind: 'range', ...days }];
};

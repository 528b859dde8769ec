/**
 * The values that an expression can take, as far as the catalogue and the statement say. Cells come
 * from here and never from the data (rule S8). A set may be too large, but never too small.
 */
import { DAY_MS } from '@scs/protocol/core';
import {
  formatDay,
  formatTimestamp,
  MAX_LIST_LENGTH,
  parseDay,
  parseTimestamp,
  type ColumnType,
  type Constant,
  type DatePart,
  type Period,
  type TableColumn,
} from '@scs/protocol/sql';
import { exactDecimalText } from './value.ts';
import { meetsFault } from '../known-faults.ts';
import { Refusal } from '../refusal.ts';

/** Dates are days since 1970, and timestamps microseconds. */
export type Point = string | number | boolean;

export interface ValueSet {
  readonly type: ColumnType;
  readonly nullable: boolean;
  /** All values beside NULL, if they are few. */
  readonly points?: readonly Point[] | undefined;
  /** The bounds of a number or a date. Both are included, and may be infinite. */
  readonly low: number;
  readonly high: number;
  /** Set if each value is the first day of such a period. */
  readonly period?: Period;
}

export const anyOf = (type: ColumnType, nullable: boolean): ValueSet =>
  type === 'boolean' ? listOf(type, [false, true], nullable) : { type, nullable, low: -Infinity, high: Infinity };

export const listOf = (type: ColumnType, values: readonly Point[], nullable: boolean): ValueSet => {
  const points = [...new Set(values)];
  if (type === 'text') return { type, nullable, points, low: -Infinity, high: Infinity };
  points.sort((a, b) => Number(a) - Number(b));
  return { type, nullable, points, low: Number(points[0] ?? Infinity), high: Number(points.at(-1) ?? -Infinity) };
};

export const toPoint = (type: ColumnType, value: string | boolean): Point => {
  if (typeof value === 'boolean' || type === 'text') return value;
  if (type === 'timestamp') return Number(parseTimestamp(value));
  return type === 'date' ? parseDay(value)! : Number(value);
};

export const toConstant = (type: ColumnType, point: Point): Constant => {
  if (typeof point !== 'number') return point;
  if (type === 'timestamp') return formatTimestamp(BigInt(point));
  return type === 'date' ? formatDay(point) : exactDecimalText(String(point));
};

/** Whether the point may stand for several numbers, because a float has lost their last digits. */
export const isRounded = (type: ColumnType, point: Point): boolean =>
  type !== 'timestamp' && Number.isFinite(point) && Math.abs(Number(point)) > Number.MAX_SAFE_INTEGER;

/** Like `toConstant`, for a value that rows must equal. Throws Refusal if a float may have lost its last digits. */
export const toExactConstant = (type: ColumnType, point: Point, at: object): Constant => {
  if (!isRounded(type, point)) return toConstant(type, point);
  meetsFault('longIntegers');
  const message =
    'A cell or a case holds a number of at most 15 digits. Group by a text itself, or name each number with CASE.';
  throw new Refusal('SqlUnsupported', message, at);
};

export const ofConstants = (type: ColumnType, values: readonly Constant[]): ValueSet =>
  listOf(
    type,
    values.flatMap((value) => (value === null ? [] : [toPoint(type, value)])),
    values.includes(null),
  );

/** The values that the catalogue allows a column. */
export const ofColumn = ({ type, values, range, nullable }: TableColumn): ValueSet => {
  if (values) return { ...ofConstants(type, values), nullable };
  return range ? within(anyOf(type, nullable), Number(range.low), Number(range.high)) : anyOf(type, nullable);
};

/** Lists a set's values. Undefined if they can't be listed, or are more than `limit`. */
export const pointsOf = (
  { type, points, low, high }: ValueSet,
  limit = MAX_LIST_LENGTH,
): readonly Point[] | undefined => {
  if (points) return points.length <= limit ? points : undefined;
  if (low > high) return [];
  if ((type !== 'integer' && type !== 'date') || !(high - low < limit)) return undefined;
  return Array.from({ length: high - low + 1 }, (_, i) => low + i);
};

export const within = (set: ValueSet, low: number, high: number): ValueSet => {
  if (set.points) return keeping(set, (point) => typeof point !== 'number' || (point >= low && point <= high));
  const isDiscrete = set.type !== 'decimal';
  return {
    ...set,
    low: Math.max(set.low, isDiscrete ? Math.ceil(low) : low),
    high: Math.min(set.high, isDiscrete ? Math.floor(high) : high),
  };
};

/** Filters a set's values. A set that is too large to list stays as it is. */
export const keeping = (set: ValueSet, keep: (point: Point) => boolean): ValueSet => {
  const points = pointsOf(set);
  return points ? listOf(set.type, points.filter(keep), set.nullable) : set;
};

/** A rounded point stays, since it also stands for its neighbours. */
export const without = (set: ValueSet, points: readonly Point[]): ValueSet => {
  const excluded = new Set(points);
  return keeping(set, (point) => !excluded.has(point) || isRounded(set.type, point));
};

export const intersection = (a: ValueSet, b: ValueSet): ValueSet => {
  const nullable = a.nullable && b.nullable;
  if (!b.points) return { ...within(a, b.low, b.high), nullable };
  const allowed = new Set(b.points);
  const points = (a.points ?? b.points).filter((point) => allowed.has(point));
  return within(
    listOf(a.type, a.type === 'integer' ? points.filter(Number.isInteger) : points, nullable),
    a.low,
    a.high,
  );
};

export const union = (a: ValueSet, b: ValueSet): ValueSet => {
  const type = b.type === 'decimal' ? b.type : a.type;
  const nullable = a.nullable || b.nullable;
  const first = pointsOf(a);
  const second = pointsOf(b);
  if (first && second) return listOf(type, [...first, ...second], nullable);
  const period = second?.length === 0 || a.period === b.period ? a.period : undefined;
  return { type, nullable, low: Math.min(a.low, b.low), high: Math.max(a.high, b.high), ...(period && { period }) };
};

const dateOf = (day: number): Date => new Date(day * DAY_MS);

/** `month` counts from zero, and may lie outside of the year. */
export const dayOf = (year: number, month: number, day = 1): number =>
  new Date(0).setUTCFullYear(year, month, day) / DAY_MS;

export const addMonths = (day: number, months: number): number => {
  const date = dateOf(day);
  const year = date.getUTCFullYear();
  const month = date.getUTCMonth() + months;
  return Math.min(dayOf(year, month, date.getUTCDate()), dayOf(year, month + 1, 0));
};

const PERIOD_MONTHS = { month: 1, quarter: 3, year: 12 } as const;

export const startOfPeriod = (period: Period, day: number): number => {
  const date = dateOf(day);
  if (period === 'week') return day - ((date.getUTCDay() + 6) % 7);
  return dayOf(date.getUTCFullYear(), date.getUTCMonth() - (date.getUTCMonth() % PERIOD_MONTHS[period]));
};

export const endOfPeriod = (period: Period, day: number): number =>
  period === 'week' ? startOfPeriod(period, day) + 6 : addMonths(startOfPeriod(period, day), PERIOD_MONTHS[period]) - 1;

/** An ISO week belongs to the year of its Thursday. */
const thursdayOf = (day: number): number => startOfPeriod('week', day) + 3;
const dayOfYear = (day: number): number => day - startOfPeriod('year', day) + 1;

export const DATE_PARTS: Readonly<
  Record<DatePart, { readonly of: (day: number) => number; readonly cycle?: readonly [number, number] }>
> = {
  year: { of: (day) => dateOf(day).getUTCFullYear() },
  isoyear: { of: (day) => dateOf(thursdayOf(day)).getUTCFullYear() },
  quarter: { of: (day) => Math.floor(dateOf(day).getUTCMonth() / 3) + 1, cycle: [1, 4] },
  month: { of: (day) => dateOf(day).getUTCMonth() + 1, cycle: [1, 12] },
  week: { of: (day) => Math.ceil(dayOfYear(thursdayOf(day)) / 7), cycle: [1, 53] },
  day: { of: (day) => dateOf(day).getUTCDate(), cycle: [1, 31] },
  dow: { of: (day) => dateOf(day).getUTCDay(), cycle: [0, 6] },
  isodow: { of: (day) => dateOf(day).getUTCDay() || 7, cycle: [1, 7] },
  doy: { of: dayOfYear, cycle: [1, 366] },
};

/** The regular pieces into which an expression can cut the days. Days count from 1970. */
import { monthsBetween } from './constants.ts';
import type { Period } from './plan-expressions.ts';

/**
 * A calendar period, or the steps into which an integer division by this number cuts the days. The
 * division rounds toward zero, so the step around day 0 is nearly twice as long. The whole months
 * or years since a fixed day cut the days likewise.
 */
export type Stride = Period | number | Anniversaries;
interface Anniversaries {
  readonly every: 'month' | 'year';
  readonly since: number;
}

/** The days in [from, until). */
export interface DayRange {
  readonly from: number;
  readonly until: number;
}

const SHORTEST_DAYS: Readonly<Record<Period, number>> = { week: 7, month: 28, quarter: 90, year: 365 };
const MONTHS: Readonly<Record<Exclude<Period, 'week'>, number>> = { month: 1, quarter: 3, year: 12 };
const DAY_MS = 86_400_000;

/** The piece around the fixed day is two periods long. */
const anniversariesAround = (day: number, { every, since }: Anniversaries): DayRange => {
  const ageOn = (other: number): number => Math.trunc(monthsBetween(other, since) / MONTHS[every]);
  // A binary search over 1023 days, which is more than two years.
  const farthestOfSameAge = (direction: number): number => {
    let last = day;
    for (let step = 512; step >= 1; step /= 2)
      if (ageOn(last + direction * step) === ageOn(day)) last += direction * step;
    return last;
  };
  return { from: farthestOfSameAge(-1), until: farthestOfSameAge(1) + 1 };
};

/** A division by 10 has the steps -19 to -10, -9 to 9, 10 to 19, and so on. */
const stepAround = (day: number, divisor: number): DayRange => {
  const multiple = Math.trunc(day / divisor) * divisor;
  return {
    from: multiple > 0 ? multiple : multiple - divisor + 1,
    until: multiple < 0 ? multiple + 1 : multiple + divisor,
  };
};

const weekAround = (day: number): DayRange => {
  // Day 0 is a Thursday, 3 days after a Monday.
  const daysSinceMonday = (((day + 3) % 7) + 7) % 7;
  const monday = day - daysSinceMonday;
  return { from: monday, until: monday + 7 };
};

const monthsAround = (day: number, months: number): DayRange => {
  const date = new Date(day * DAY_MS);
  const firstMonth = date.getUTCMonth() - (date.getUTCMonth() % months);
  const firstDayOf = (month: number): number => new Date(date).setUTCMonth(month, 1) / DAY_MS;
  return { from: firstDayOf(firstMonth), until: firstDayOf(firstMonth + months) };
};

/** Returns the stride's piece that holds `day`. */
export const pieceAround = (day: number, stride: Stride): DayRange => {
  if (typeof stride === 'object') return anniversariesAround(day, stride);
  if (typeof stride === 'number') return stepAround(day, stride);
  if (stride === 'week') return weekAround(day);
  return monthsAround(day, MONTHS[stride]);
};

export const strideName = (stride: Stride): string => {
  if (typeof stride === 'object') return `whole ${stride.every}`;
  return typeof stride === 'number' ? `${stride}-day step` : stride;
};

export const shortestDays = (stride: Stride): number => {
  if (typeof stride === 'object') return SHORTEST_DAYS[stride.every];
  return typeof stride === 'number' ? stride : SHORTEST_DAYS[stride];
};

/** Strides of one family begin together, as a quarter begins with a month. */
export const familyOf = (stride: Stride): string | number => {
  if (typeof stride === 'object') return `since ${stride.since}`;
  return stride === 'quarter' || stride === 'year' ? 'month' : stride;
};

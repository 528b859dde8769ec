/**
 * The Gregorian calendar as gates. Years begin in March here, so that a leap day comes last and the
 * other months follow a line: five of them have 153 days.
 */
import { MIN_DAY } from '../constants.ts';
import type { DatePart, Period } from '../plan-expressions.ts';
import type { Gates } from './gates.ts';

/** The days from 0000-03-01 to 1970-01-01. */
const EPOCH = 719_468;
const MONTH_RANGE = { low: 12, high: 9999 * 12 + 11 };

const modulo = (g: Gates, number: number, by: number): number =>
  g.apply('subtract', number, g.by('multiply', g.by('divide', number, by), by));

/** The days from 0000-03-01 to the first of March of the year. */
const daysBefore = (g: Gates, year: number): number =>
  g.total([g.by('multiply', year, 365), ...[4, -100, 400].map((every) => g.by('divide', year, every))]);

/** Returns the month's first day, in days since 1970. A month is numbered year * 12 + month - 1. */
const firstDayOf = (g: Gates, month: number): number => {
  const sinceMarch = g.by('subtract', month, 2);
  const within = g.by('divide', g.by('add', g.by('multiply', modulo(g, sinceMarch, 12), 153), 2), 5);
  return g.by('subtract', g.apply('add', daysBefore(g, g.by('divide', sinceMarch, 12)), within), EPOCH);
};

/** Returns the day's month, numbered as in `firstDayOf`. */
const monthOf = (g: Gates, day: number): number => {
  const days = g.by('add', day, EPOCH);
  // 400 years have 146,097 days, so this is the year or the one after it.
  const guess = g.by('divide', g.by('multiply', g.by('add', days, 2), 400), 146_097);
  const year = g.apply('subtract', guess, g.apply('less', days, daysBefore(g, guess)));
  const within = g.apply('subtract', days, daysBefore(g, year));
  const sinceMarch = g.by('divide', g.by('add', g.by('multiply', within, 5), 2), 153);
  return g.clamp(g.total([g.by('multiply', year, 12), sinceMarch, g.constant(2)]), MONTH_RANGE.low, MONTH_RANGE.high);
};

/** Monday gives 0. The calendar's first day is a Monday. */
const weekday = (g: Gates, day: number): number => modulo(g, g.by('subtract', day, MIN_DAY), 7);

const MONTHS_IN = { month: 1, quarter: 3, year: 12 };

export const startOf = (g: Gates, period: Period, day: number): number => {
  if (period === 'week') return g.apply('subtract', day, weekday(g, day));
  return firstDayOf(g, g.by('multiply', g.by('divide', monthOf(g, day), MONTHS_IN[period]), MONTHS_IN[period]));
};

export const partOf = (g: Gates, part: DatePart, day: number): number => {
  const oneBased = (number: number): number => g.by('add', number, 1);
  const daysInto = (period: Period, date: number): number => g.apply('subtract', date, startOf(g, period, date));
  // An ISO week belongs to the year of its Thursday.
  const thursday = (): number => g.by('add', startOf(g, 'week', day), 3);
  const parts: Readonly<Record<DatePart, () => number>> = {
    year: () => g.by('divide', monthOf(g, day), 12),
    isoyear: () => partOf(g, 'year', thursday()),
    quarter: () => oneBased(g.by('divide', modulo(g, monthOf(g, day), 12), 3)),
    month: () => oneBased(modulo(g, monthOf(g, day), 12)),
    week: () => oneBased(g.by('divide', daysInto('year', thursday()), 7)),
    day: () => oneBased(daysInto('month', day)),
    dow: () => modulo(g, oneBased(weekday(g, day)), 7),
    isodow: () => oneBased(weekday(g, day)),
    doy: () => oneBased(daysInto('year', day)),
  };
  return parts[part]();
};

/** The whole spans of so many months in PostgreSQL's age(later, earlier). */
export const spansBetween = (g: Gates, later: number, earlier: number, months: number): number => {
  // A month has 32 places here, so that the days of a month never add up to another.
  const placeOf = (day: number): number => g.apply('add', g.by('multiply', monthOf(g, day), 32), partOf(g, 'day', day));
  return g.by('divide', g.apply('subtract', placeOf(later), placeOf(earlier)), 32 * months);
};

/** Adds months to a day. As in PostgreSQL, a day that the new month lacks becomes its last day. */
export const monthsLater = (g: Gates, day: number, months: number): number => {
  const month = g.clamp(g.apply('add', monthOf(g, day), months), MONTH_RANGE.low, MONTH_RANGE.high);
  const moved = g.apply('add', firstDayOf(g, month), g.apply('subtract', day, startOf(g, 'month', day)));
  return g.apply('min', moved, g.by('subtract', firstDayOf(g, g.by('add', month, 1)), 1));
};

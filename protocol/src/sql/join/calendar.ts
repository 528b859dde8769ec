/**
 * The Gregorian calendar as gates. Years begin in March here, so that a leap day comes last and the
 * other months follow a line: five of them have 153 days.
 *
 * Days, months and years are indices of gates. `g.apply` combines two gates, and `g.by` combines a
 * gate with a fixed number. Division rounds toward zero.
 */
import { MIN_DAY } from '../constants.ts';
import type { DatePart, Period } from '../plan-expressions.ts';
import type { Gates } from './gates.ts';

/** The days from 0000-03-01 to 1970-01-01. */
const EPOCH = 719_468;
/** A month is numbered year * 12 + month - 1, for the years 1 to 9999. */
const MONTH_RANGE = { low: 12, high: 9999 * 12 + 11 };
const MONTHS_BEFORE_MARCH = 2;
const DAYS_IN_5_MONTHS = 153;
const DAYS_IN_400_YEARS = 146_097;

const roundDown = (g: Gates, gate: number, step: number): number => g.by('multiply', g.by('divide', gate, step), step);
const modulo = (g: Gates, gate: number, divisor: number): number =>
  g.apply('subtract', gate, roundDown(g, gate, divisor));

/** The days from 0000-03-01 to the first of March of the year. */
const daysBeforeYear = (g: Gates, year: number): number => {
  const commonDays = g.by('multiply', year, 365);
  // The leap days are year / 4 - year / 100 + year / 400.
  const leapTerms = [4, -100, 400].map((every) => g.by('divide', year, every));
  return g.total([commonDays, ...leapTerms]);
};

/** The days from the first of March until so many months later: (153 * months + 2) / 5. */
const monthsToDays = (g: Gates, months: number): number =>
  g.by('divide', g.by('add', g.by('multiply', months, DAYS_IN_5_MONTHS), 2), 5);

/** The whole months in so many days from the first of March: (5 * days + 2) / 153. */
const daysToMonths = (g: Gates, days: number): number =>
  g.by('divide', g.by('add', g.by('multiply', days, 5), 2), DAYS_IN_5_MONTHS);

/** The whole years in so many days from 0000-03-01. */
const daysToYears = (g: Gates, days: number): number => {
  // A division by the mean length of a year gives the year or the one after it.
  const guess = g.by('divide', g.by('multiply', g.by('add', days, 2), 400), DAYS_IN_400_YEARS);
  const isTooLate = g.apply('less', days, daysBeforeYear(g, guess));
  return g.apply('subtract', guess, isTooLate);
};

/** Returns the month's first day, in days since 1970. */
const firstDayOf = (g: Gates, month: number): number => {
  const sinceMarch = g.by('subtract', month, MONTHS_BEFORE_MARCH);
  const dayOfYear = monthsToDays(g, modulo(g, sinceMarch, 12));
  const year = g.by('divide', sinceMarch, 12);
  const days = g.apply('add', daysBeforeYear(g, year), dayOfYear);
  return g.by('subtract', days, EPOCH);
};

const monthOf = (g: Gates, day: number): number => {
  const days = g.by('add', day, EPOCH);
  const year = daysToYears(g, days);
  const dayOfYear = g.apply('subtract', days, daysBeforeYear(g, year));
  const sinceMarch = daysToMonths(g, dayOfYear);
  const month = g.total([g.by('multiply', year, 12), sinceMarch, g.constant(MONTHS_BEFORE_MARCH)]);
  return g.clamp(month, MONTH_RANGE.low, MONTH_RANGE.high);
};

/** Monday gives 0. The calendar's first day is a Monday. */
const weekday = (g: Gates, day: number): number => modulo(g, g.by('subtract', day, MIN_DAY), 7);

const MONTHS_IN = { month: 1, quarter: 3, year: 12 };

export const startOf = (g: Gates, period: Period, day: number): number => {
  if (period === 'week') return g.apply('subtract', day, weekday(g, day));
  return firstDayOf(g, roundDown(g, monthOf(g, day), MONTHS_IN[period]));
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

/** The whole spans in PostgreSQL's age(later, earlier). A span has a fixed number of `months`. */
export const spansBetween = (g: Gates, later: number, earlier: number, months: number): number => {
  // A month has 32 places here, so that the days of a month never add up to another.
  const placeOf = (day: number): number => g.apply('add', g.by('multiply', monthOf(g, day), 32), partOf(g, 'day', day));
  return g.by('divide', g.apply('subtract', placeOf(later), placeOf(earlier)), 32 * months);
};

/** Adds months to a day. As in PostgreSQL, a day that the new month lacks becomes its last day. */
export const monthsLater = (g: Gates, day: number, months: number): number => {
  const month = g.clamp(g.apply('add', monthOf(g, day), months), MONTH_RANGE.low, MONTH_RANGE.high);
  const firstDay = firstDayOf(g, month);
  const daysIntoMonth = g.apply('subtract', day, startOf(g, 'month', day));
  const moved = g.apply('add', firstDay, daysIntoMonth);
  const nextMonth = g.by('add', month, 1);
  const lastDay = g.by('subtract', firstDayOf(g, nextMonth), 1);
  return g.apply('min', moved, lastDay);
};

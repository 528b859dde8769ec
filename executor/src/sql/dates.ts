/** The Gregorian calendar without branches. A month is numbered 12 * year + month - 1. */
import { MIN_DAY, type ColumnType, type DatePart, type Period } from '@scs/protocol/sql';
import { word, type Word } from '../kernel/for-operators.ts';
import { quotient } from './division.ts';
import { DAYS, type Value } from './values.ts';
import { all, clamp, literal, masked, plus, whole, wordOf, type Range } from './whole.ts';

const { add, subtract, multiply, divide } = word;

const MONTHS = { low: 12n, high: 9999n * 12n + 11n };
/**
 * The days from 1 March of the year 0 to 1970. A year that begins in March ends with its leap day.
 */
const MARCH_TO_EPOCH = 719_468;
const DAYS_IN_400_YEARS = 146_097;
const DAYS_IN_4_YEARS = 1461;
/** From March on, the months' lengths repeat: 31, 30, 31, 30, 31. */
const DAYS_IN_5_MONTHS = 153;
/** The number of March within its year. */
const MARCH = 2;

const roundedDown = (number: Word, step: Word): Word => multiply(divide(number, step), step);
export const modulo = (number: Word, step: Word): Word => subtract(number, roundedDown(number, step));

/** The whole months in so many days since 1 March: (5 * days + 2) / 153. */
const monthsIn = (days: Word): Word => divide(add(multiply(days, 5), 2), DAYS_IN_5_MONTHS);
/** The days in so many months since 1 March: (153 * months + 2) / 5. */
const daysIn = (months: Word): Word => divide(add(multiply(months, DAYS_IN_5_MONTHS), 2), 5);

/**
 * The month of a day since 1970. It counts quarters of days, so that a mean century and a mean year
 * have whole lengths. A day stands for its last quarter, which is number 3.
 */
const monthOf = (day: Word): Word => {
  const quarters = add(multiply(day, 4), 4 * MARCH_TO_EPOCH + 3);
  const century = divide(quarters, DAYS_IN_400_YEARS);
  const quartersInCentury = word.or(modulo(quarters, DAYS_IN_400_YEARS), 3);
  const year = add(multiply(century, 100), divide(quartersInCentury, DAYS_IN_4_YEARS));
  const daysSinceMarch = word.shiftRight(modulo(quartersInCentury, DAYS_IN_4_YEARS), 2);
  return add(multiply(year, 12), add(monthsIn(daysSinceMarch), MARCH));
};

/** The first day of a month, in days since 1970. */
const firstDayOf = (month: Word): Word => {
  const sinceMarch = subtract(month, MARCH);
  const year = divide(sinceMarch, 12);
  const centuries = divide(year, 100);
  // year / 4 - year / 100 + year / 400
  const leapDays = add(subtract(word.shiftRight(year, 2), centuries), word.shiftRight(centuries, 2));
  const inYear = daysIn(modulo(sinceMarch, 12));
  return add(add(multiply(year, 365), leapDays), subtract(inYear, MARCH_TO_EPOCH));
};

/** The calendar's first day is a Monday. */
const sinceMonday = (day: Word): Word => modulo(subtract(day, MIN_DAY), 7);

const STARTS: Readonly<Record<Period, (day: Word) => Word>> = {
  week: (day) => subtract(day, sinceMonday(day)),
  month: (day) => firstDayOf(monthOf(day)),
  quarter: (day) => firstDayOf(roundedDown(monthOf(day), 3)),
  year: (day) => firstDayOf(roundedDown(monthOf(day), 12)),
};

const daysInto = (period: Period, day: Word): Word => subtract(day, STARTS[period](day));
/** A week belongs to the year of its Thursday. */
const thursdayOf = (day: Word): Word => add(STARTS.week(day), 3);

const PARTS: Readonly<Record<DatePart, (day: Word) => Word>> = {
  year: (day) => divide(monthOf(day), 12),
  isoyear: (day) => PARTS.year(thursdayOf(day)),
  quarter: (day) => add(divide(modulo(monthOf(day), 12), 3), 1),
  month: (day) => add(modulo(monthOf(day), 12), 1),
  week: (day) => add(divide(daysInto('year', thursdayOf(day)), 7), 1),
  day: (day) => add(daysInto('month', day), 1),
  dow: (day) => sinceMonday(add(day, 1)),
  isodow: (day) => add(sinceMonday(day), 1),
  doy: (day) => add(daysInto('year', day), 1),
};

/**
 * Wraps a number computed from a date as a value. It inherits `isAttribute`, which marks a table's
 * column or a period of it. Such a value must be 0 where it is NULL.
 */
export const periodOf = ({ known, isAttribute }: Value, type: ColumnType, number: Word, range: Range): Value => ({
  type,
  ...masked(whole([number], range), isAttribute ? known : 1),
  known,
  isAttribute,
});

export const dateTrunc = (period: Period, value: Value): Value =>
  periodOf(value, 'date', STARTS[period](wordOf(value)), DAYS);

export const datePart = (part: DatePart, value: Value): Value =>
  periodOf(value, 'integer', PARTS[part](wordOf(value)), { low: 0n, high: 10_000n });

/**
 * Numbers a day as 32 * month + days into the month. The difference of two such numbers, divided by
 * 32, is the number of whole months between the days.
 */
const placeInCalendar = (day: Word): Word[] => [add(multiply(monthOf(day), 32), daysInto('month', day))];

/** The whole spans of so many months in PostgreSQL's age(later, earlier). */
export const spansBetween = (later: Value, earlier: Value, months: bigint): Value => {
  const places = subtract(word.call(placeInCalendar, later.words), word.call(placeInCalendar, earlier.words));
  const { words } = quotient(
    whole([places], { low: -32n * MONTHS.high, high: 32n * MONTHS.high }),
    literal(32n * months),
  );
  return { type: 'integer', words, low: -MONTHS.high, high: MONTHS.high, known: all(later.known, earlier.known) };
};

/** As in PostgreSQL, a day that the new month lacks becomes its last day. */
const sameDayIn = (month: Word, day: Word): Word[] => [
  word.least(add(firstDayOf(month), daysInto('month', day)), subtract(firstDayOf(add(month, 1)), 1)),
];

export const addMonths = (value: Value, months: Value): Value => {
  const month = clamp(plus(whole([monthOf(wordOf(value))], MONTHS), months), MONTHS);
  const day = word.call(sameDayIn, [wordOf(month), wordOf(value)]);
  return { type: 'date', ...whole([day], DAYS), known: all(value.known, months.known) };
};

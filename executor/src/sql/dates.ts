/** The calendar. A period of an attribute is an attribute too, which rows may be grouped by. */
import { MAX_DAY, MIN_DAY, type DatePart, type Period } from '@scs/protocol/sql';
import type { Terms } from './terms.ts';
import { all, clamp, holds, plus, type Value } from './values.ts';

const EPOCH = "DATE '1970-01-01'";
/** It is a Monday. */
export const FIRST_DAY = "DATE '0001-01-01'";
const DAYS = { type: 'date', low: BigInt(MIN_DAY), high: BigInt(MAX_DAY) } as const;
const MONTHS = { low: 12n, high: 9999n * 12n + 11n };
/** A subject's records are assumed to span about so many days, for the plan of memory alone. */
export const TYPICAL_DAYS = 730;

const asDate = (terms: Terms, value: Value): string =>
  value.date ?? terms.operand(`${EPOCH} + CAST(${value.sql} AS INTEGER)`);
const monthNumber = (date: string): string => `year(${date}) * 12 + month(${date}) - 1`;
const firstOfMonth = (month: string): string => `make_date(${month} // 12, ${month} % 12 + 1, 1)`;
const daysOf = (terms: Terms, date: string): string =>
  terms.operand(`CAST(date_diff('day', ${EPOCH}, ${date}) AS INTEGER)`);

/** `date` is a DATE that follows from the column `attribute`, and is NULL where that is. */
export const dateAttribute = (terms: Terms, attribute: string, date: string): Value => ({
  ...DAYS,
  sql: terms.define(`coalesce(${daysOf(terms, date)}, 0)`),
  known: holds(terms, `${attribute} IS NOT NULL`),
  attribute,
  date,
});

const MONTHS_IN = { month: 1, quarter: 3, year: 12 };

export const dateTrunc = (terms: Terms, period: Period, value: Value): Value => {
  const date = asDate(terms, value);
  const months = period === 'week' ? undefined : MONTHS_IN[period];
  const numbered = `CAST((${months ? monthNumber(date) : `${daysOf(terms, date)} + ${-MIN_DAY}`}) // ${months ?? 7} AS INTEGER)`;
  const number = value.attribute
    ? terms.markAttribute(terms.define(numbered), TYPICAL_DAYS / (months ? 30 * months : 7))
    : terms.operand(numbered);
  const first = terms.operand(months ? firstOfMonth(`(${number} * ${months})`) : `${FIRST_DAY} + ${number} * 7`);
  return value.attribute
    ? dateAttribute(terms, number, first)
    : { ...DAYS, sql: daysOf(terms, first), known: value.known };
};

const PARTS: Readonly<Record<DatePart, readonly [name: string, values: number]>> = {
  year: ['year', 3],
  isoyear: ['isoyear', 3],
  quarter: ['quarter', 4],
  month: ['month', 12],
  week: ['week', 53],
  day: ['day', 31],
  dow: ['dayofweek', 7],
  isodow: ['isodow', 7],
  doy: ['dayofyear', 366],
};

export const datePart = (terms: Terms, part: DatePart, value: Value): Value => {
  const [name, values] = PARTS[part];
  const sql = `CAST(${name}(${asDate(terms, value)}) AS INTEGER)`;
  const range = { type: 'integer', low: 0n, high: 10_000n } as const;
  if (!value.attribute) return { ...range, sql: terms.operand(sql), known: value.known };
  const attribute = terms.markAttribute(terms.define(sql), values);
  return { ...range, sql: `coalesce(${attribute}, 0)`, known: holds(terms, `${attribute} IS NOT NULL`), attribute };
};

/** The whole spans of so many months in PostgreSQL's age(later, earlier). */
export const spansBetween = (terms: Terms, later: Value, earlier: Value, months: number): Value => {
  // A month has 32 places here, so that the days of a month never add up to another.
  const placeOf = ({ sql }: Value): string => {
    const date = terms.define(`${EPOCH} + CAST(${sql} AS INTEGER)`);
    return `((${monthNumber(date)}) * 32 + day(${date}))`;
  };
  const sql = terms.operand(`CAST((${placeOf(later)} - ${placeOf(earlier)}) // ${32 * months} AS INTEGER)`);
  return {
    type: 'integer',
    sql,
    low: -MONTHS.high,
    high: MONTHS.high,
    known: all(terms, [later.known, earlier.known]),
  };
};

/** As in PostgreSQL, a day that the new month lacks becomes its last day. */
export const addMonths = (terms: Terms, value: Value, months: Value): Value => {
  const date = terms.operand(`${EPOCH} + CAST(${value.sql} AS INTEGER)`);
  const current = { ...MONTHS, sql: terms.operand(monthNumber(date)) };
  const month = clamp(terms, plus(terms, current, months), MONTHS.low, MONTHS.high);
  const first = terms.operand(firstOfMonth(month.sql));
  const sql = terms.operand(
    `CAST(${daysOf(terms, first)} + least(day(${date}), day(last_day(${first}))) - 1 AS INTEGER)`,
  );
  return { ...DAYS, sql, known: all(terms, [value.known, months.known]) };
};

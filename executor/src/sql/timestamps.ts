/** Timestamps, which count microseconds since 1970. The date of an attribute is one too. */
import { DAY_MICROS, MAX_DAY, MIN_DAY, MIN_TIMESTAMP } from '@scs/protocol/sql';
import { addMonths, dateAttribute, FIRST_DAY, TYPICAL_DAYS } from './dates.ts';
import type { Terms } from './terms.ts';
import { literal, plus, saturated, times, type Value } from './values.ts';

const DAY = literal(DAY_MICROS);

/** The division rounds toward zero, so it starts from the first midnight of the calendar. */
const sinceFirstDay = (sql: string): string => `(${sql} + ${literal(-MIN_TIMESTAMP).sql})`;
const daysSinceFirst = (sql: string): string => `CAST(${sinceFirstDay(sql)} // ${DAY.sql} AS INTEGER)`;

export const toTimestamp = (terms: Terms, date: Value): Value =>
  saturated(terms, 'timestamp', times(terms, date, DAY), date.known);

export const toDate = (terms: Terms, { sql, known, attribute }: Value): Value => {
  if (attribute) {
    const day = terms.markAttribute(terms.define(daysSinceFirst(attribute)), TYPICAL_DAYS);
    return dateAttribute(terms, day, terms.operand(`${FIRST_DAY} + ${day}`));
  }
  const day = terms.operand(`${daysSinceFirst(sql)} - ${-MIN_DAY}`);
  return { type: 'date', sql: day, low: BigInt(MIN_DAY), high: BigInt(MAX_DAY), known };
};

export const timeOfDay = (terms: Terms, { sql, known }: Value): Value => ({
  type: 'integer',
  sql: terms.operand(`${sinceFirstDay(sql)} % ${DAY.sql}`),
  low: 0n,
  high: DAY_MICROS - 1n,
  known,
});

/** Moves a date or a timestamp by months. The time of day stays. */
export const monthsLater = (terms: Terms, time: Value, months: Value): Value => {
  if (time.type === 'date') return addMonths(terms, time, months);
  const midnight = toTimestamp(terms, addMonths(terms, toDate(terms, time), months));
  return saturated(terms, 'timestamp', plus(terms, midnight, timeOfDay(terms, time)), midnight.known);
};

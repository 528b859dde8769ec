/** Timestamps, which count microseconds since 1970. */
import { DAY_MICROS, MIN_DAY, MIN_TIMESTAMP } from '@scs/protocol/sql';
import { word, type Word } from '../kernel/for-operators.ts';
import { addMonths, modulo, periodOf } from './dates.ts';
import { DAYS, saturated, type Value } from './values.ts';
import { literal, plus, times, whole, wordOf } from './whole.ts';

/** The division is unsigned, so it starts from the first midnight of the calendar. */
const sinceFirstDay = (timestamp: Value): Word => word.subtract(wordOf(timestamp), MIN_TIMESTAMP);

export const toTimestamp = (date: Value): Value => saturated('timestamp', times(date, literal(DAY_MICROS)), date.known);

export const toDate = (timestamp: Value): Value =>
  periodOf(timestamp, 'date', word.add(word.divide(sinceFirstDay(timestamp), DAY_MICROS), MIN_DAY), DAYS);

export const timeOfDay = (timestamp: Value): Value => ({
  type: 'integer',
  ...whole([modulo(sinceFirstDay(timestamp), DAY_MICROS)], { low: 0n, high: DAY_MICROS - 1n }),
  known: timestamp.known,
});

/** Moves a date or a timestamp by months. The time of day stays. */
export const monthsLater = (time: Value, months: Value): Value => {
  if (time.type === 'date') return addMonths(time, months);
  const midnight = toTimestamp(addMonths(toDate(time), months));
  return saturated('timestamp', plus(midnight, timeOfDay(time)), midnight.known);
};

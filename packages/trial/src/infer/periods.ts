/** Recognizes a column of dates that stand for months, or for other periods. */
import { cellReader, isPresent, rowsOf, type DateReading } from '@scs/ingest';
import type { ColumnDefinition } from '@scs/protocol/catalogue';
import type { Evidence } from './inferred-column.ts';

type Period = ColumnDefinition['period'];

/** So many days begin such a period by chance once in 133,000, 28,000 and 17,000 columns. */
const MIN_DAYS = { year: 2, month: 3, week: 5 };
const MONDAY = 1;

/** The longest period that each of these days begins. They are written as YYYY-MM-DD. */
export const periodOfDays = (days: ReadonlySet<string>): Period => {
  const dates = Array.from(days, (day) => new Date(day));
  if (days.size >= MIN_DAYS.year && days.values().every((day) => day.endsWith('-01-01'))) return 'year';
  if (days.size >= MIN_DAYS.month && dates.every((date) => date.getUTCDate() === 1))
    return dates.every((date) => date.getUTCMonth() % 3 === 0) ? 'quarter' : 'month';
  return days.size >= MIN_DAYS.week && dates.every((date) => date.getUTCDay() === MONDAY) ? 'week' : undefined;
};

/** The period that all of a column's dates begin, if any. There is one reading for each file. */
export const periodOf = ({ values, rows, written }: Evidence, readings: readonly DateReading[]): Period => {
  // An instant's day depends on the mapping's time zone.
  const hasInstants = values.some(({ value }) => /:\d\d ?(Z|UTC|[+-]\d)/.test(value));
  if (rowsOf(values) < rows || hasInstants) return undefined;
  const days = written.flatMap(({ given, type }, file) => {
    const { dateFormat, latestYear } = { ...given, ...readings[file]?.spelling };
    const read = cellReader({ kind: 'date', dateFormat, latestYear }, type);
    return values
      .filter(({ value, rowsByFile }) => rowsByFile[file] && isPresent(value))
      .map(({ value }) => read(value));
  });
  return days.every((day) => day !== undefined) ? periodOfDays(new Set(days)) : undefined;
};

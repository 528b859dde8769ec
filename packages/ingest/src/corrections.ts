/**
 * A later file may correct stored records: by their key (`mapping.changed`, `mapping.deleted`), or
 * by replacing a period (`mapping.replaces`). These are the checks that need no database.
 */
import type { Mapping, PostgresSource, Replaces } from '@scs/protocol/resources';
import { ImportError, type RowFault } from './import-error.ts';

const isDay = (text: string): boolean => new Date(text).toJSON()?.slice(0, 10) === text;
export const replacesProblem = ({ period, from, to }: Replaces): string | undefined => {
  if (period !== undefined) {
    const namesDays = from !== undefined || to !== undefined;
    return namesDays ? 'mapping.replaces takes either period, or from and to' : undefined;
  }
  const isSpan = from !== undefined && to !== undefined && isDay(from) && isDay(to) && from <= to;
  return isSpan ? undefined : 'mapping.replaces needs a period, or a first day (from) and a last day (to)';
};
export const correctionsProblem = ({ key, changed, deleted, replaces }: Mapping): string | undefined => {
  const correctsByKey = changed !== undefined || deleted !== undefined;
  if (correctsByKey && key === undefined)
    return 'mapping.changed and mapping.deleted need mapping.key, which says what record a row means';
  return replaces ? replacesProblem(replaces) : undefined;
};

/**
 * A cursor never sees that a row is gone, so its records would stay unnoticed. With `changed: add` they are a history,
 * which keeps them on purpose.
 */
export const cursorProblem = (
  { cursor, deletedRows }: Pick<PostgresSource, 'cursor' | 'deletedRows'>,
  { key, changed }: Partial<Mapping> = {},
): string | undefined => {
  if (cursor === undefined) return undefined;
  if (key === undefined) return 'a cursor needs mapping.key, because some rows are read twice';
  return deletedRows === undefined && changed !== 'add'
    ? 'a cursor does not see deleted rows; to remove their records, give postgres the line deletedRows: remove; if the table only drops old rows, give it deletedRows: keep'
    : undefined;
};

/** A year (2026), a month (2026-03) or a day (2026-03-02). */
const PERIOD = '\\d{4}(?:-\\d\\d){0,2}';
const PERIOD_RANGE = new RegExp(`^(${PERIOD})(?:\\.\\.(${PERIOD}))?$`);

const firstDayOf = (period: string): string => {
  const [year, month = '01', day = '01'] = period.split('-');
  return `${year}-${month}-${day}`;
};
const lastDayOf = (period: string): string => {
  const [year, month = '12', day] = period.split('-');
  // Date.UTC counts months from 0, and day 0 of the next month is the last day of this one.
  const daysInMonth = new Date(Date.UTC(Number(year), Number(month), 0)).getUTCDate();
  return `${year}-${month}-${day ?? daysInMonth}`;
};

/** Parses `all`, a year, a month, a day, or two of those with `..` between. Throws ImportError. */
export const parsePeriod = (text: string): Replaces => {
  if (text === 'all') return { period: 'all' };
  const [, first, last] = PERIOD_RANGE.exec(text) ?? [];
  if (first !== undefined) {
    const days = { from: firstDayOf(first), to: lastDayOf(last ?? first) };
    if (replacesProblem(days) === undefined) return days;
  }
  throw new ImportError(
    'MappingInvalid',
    '--replace takes a period such as 2026-03, 2026-03-02, 2026-03-02..2026-03-08, or all',
  );
};

export const changedKeyFault = (key: string, row: bigint | number): RowFault => ({
  column: key,
  row: Number(row),
  problem:
    "its subject has a record with this key and other values. For corrections, set mapping.changed: replace. For refunds that carry the sale's key, set mapping.changed: add, or name what tells them apart in mapping.keyWith",
});
export const lastRowFault = (key: string, row: bigint | number): RowFault => ({
  column: key,
  row: Number(row),
  problem:
    'a later row of the subject has this key and other values, and replaces it; if they are lines of one receipt, name what tells them apart in mapping.keyWith',
});

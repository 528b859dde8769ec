/** The rules and messages of a mapping's corrections that need no database. */
import type { Mapping, Replaces } from '@scs/protocol/resources';
import { ImportError, type RowFault } from './import-error.ts';

const isDay = (text: string): boolean => new Date(text).toJSON()?.slice(0, 10) === text;
export const replacesProblem = ({ period, from, to }: Replaces): string | undefined => {
  if (period !== undefined)
    return (from ?? to) === undefined ? undefined : 'mapping.replaces takes either period, or from and to';
  const isSpan = from !== undefined && to !== undefined && isDay(from) && isDay(to) && from <= to;
  return isSpan ? undefined : 'mapping.replaces needs a period, or a first day (from) and a last day (to)';
};
export const correctionsProblem = ({ key, changed, deleted, replaces }: Mapping): string | undefined =>
  key === undefined && (changed ?? deleted) !== undefined
    ? 'mapping.changed and mapping.deleted need mapping.key, which says what record a row means'
    : replaces && replacesProblem(replaces);

/** Returns the last day of a year (2026), a month (2026-03) or a day, as YYYY-MM-DD. */
const lastDayOf = (period: string): string => {
  const [year = 0, month = 12] = period.split('-').map(Number);
  // A year ends in month 12. Day 0 of the next month is the last day of this one.
  return `${period}-12`.slice(0, 7).concat(`-${period.slice(8) || new Date(Date.UTC(year, month, 0)).getUTCDate()}`);
};
/** Parses `all`, a year, a month, a day, or two of those with `..` between. Throws ImportError. */
export const parsePeriod = (text: string): Replaces => {
  if (text === 'all') return { period: 'all' };
  const [, first = '', last = first] = /^(\d{4}(?:-\d\d){0,2})(?:\.\.(\d{4}(?:-\d\d){0,2}))?$/.exec(text) ?? [];
  const days = { from: `${first}-01-01`.slice(0, 10), to: lastDayOf(last) };
  if (replacesProblem(days) === undefined) return days;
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

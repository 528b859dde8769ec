/** Reads the times of consents well enough to propose their format. */
import { fullMatchRegex } from './cells.ts';
import { NO_END, UNIX_TIMES } from './consent-mapping.ts';
import { dayReader } from './days.ts';

interface Time {
  /** Unix time in milliseconds. A local time counts from the earliest start of its day. */
  readonly about: number;
  readonly isLocal: boolean;
}
const ISO_TIME =
  /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)(?:[T ]+(\d\d?):(\d\d)(?::(\d\d)(?:\.\d+)?)?)? ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?|[A-Za-z]+\/[\w/+-]+)?$/;
const FARTHEST_OFFSET_MS = 14 * 3_600_000;
const dayStart = (day: string | undefined, isLocal: boolean): Time | undefined =>
  day === undefined ? undefined : { about: Math.max(0, Date.parse(day) - FARTHEST_OFFSET_MS), isLocal };
const isoDay = dayReader('%Y-%m-%d');
const isoTime = (text: string): Time | undefined => {
  const [, year, month, day, hours = '0', minutes = '0', , zone] = ISO_TIME.exec(text) ?? [];
  if (Number(year) < 1970 || Number(hours) > 24 || Number(minutes) > 59) return undefined;
  const start = dayStart(isoDay(`${year}-${month}-${day}`), zone === undefined);
  return start && zone !== undefined ? { about: Date.parse(text) || start.about, isLocal: false } : start;
};
/** ISO 8601 is read under any format. Throws ImportError for a format that only a Vault reads. */
export const timeReader = (format: string | undefined): ((text: string) => Time | undefined) => {
  const unit = UNIX_TIMES.get(format);
  if (unit !== undefined)
    return (text) => (/^\d+(\.\d+)?$/.test(text) ? { about: Number(text) * unit, isLocal: false } : isoTime(text));
  if (format === undefined) return isoTime;
  const day = dayReader(format);
  return (text) => dayStart(day(text), !format.includes('%z')) ?? isoTime(text);
};

const noEnd = fullMatchRegex(NO_END);
export const isEnd = (text: string | undefined): boolean => text !== undefined && !noEnd.test(text.toLowerCase());

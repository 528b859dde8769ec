/**
 * Parses a timestamp as a Vault does (`vault/src/import/times.ts`), to microseconds since 1970 on
 * the clock of the mapping's time zone. Without a zone, every time keeps the clock that it has.
 */
import { localTimeReader } from './days.ts';
import { INSTANT_TYPE, isTime, type ImportField } from './fields.ts';
import { COMPACT_DAY, COUNT, ISO_TIME, NUMERIC_DATE_FORMATS, NUMERIC_OFFSET, offsetPatterns } from './spelling.ts';

/** Milliseconds and microseconds are kept apart, because a double can't hold both. */
interface Clock {
  readonly millis: number;
  readonly micros: number;
}
type Unread = 'TypeInvalid' | 'OutOfRange';

const clockReader = (format: string): ((text: string) => Clock | Unread) => {
  const read = localTimeReader(format);
  return (text) => {
    if (format === COMPACT_DAY && text.length !== 8) return 'TypeInvalid';
    const time = read(text);
    return time ? { millis: Date.parse(time.day) + time.minutes * 60_000, micros: time.micros ?? 0 } : 'OutOfRange';
  };
};
const isoClockReader = (): ((text: string) => Clock | Unread) => {
  const iso = new RegExp(`^${ISO_TIME}$`);
  const readDay = clockReader('%Y-%m-%d');
  return (text) => {
    if (!iso.test(text)) return 'TypeInvalid';
    const day = readDay(text.slice(0, 10));
    if (typeof day === 'string') return day;
    const [, hours = 0, minutes = 0, seconds = 0, fraction = ''] =
      /[T ](\d+):(\d+)(?::(\d+)(?:\.(\d{1,6}))?)?/.exec(text) ?? [];
    const millis = day.millis + ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
    return { millis, micros: Number(fraction.padEnd(6, '0')) };
  };
};

const offsetMillis = (sign = '+', hours = '0', minutes = '0', seconds = '0'): number =>
  (sign === '-' ? -1000 : 1000) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
const NUMERIC = new RegExp(NUMERIC_OFFSET);
/** The offset from UTC that a text ends in, in milliseconds. */
export const offsetIn = (text: string): number => offsetMillis(...(NUMERIC.exec(text)?.slice(1) ?? []));
/** Returns a function that gives the zone's offset from UTC at an instant, in milliseconds. */
export const zoneOffsets = (timeZone: string): ((instant: number) => number) => {
  const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  return (instant) =>
    offsetMillis(...(/GMT([+-])(\d\d):(\d\d)(?::(\d\d))?/.exec(format.format(instant))?.slice(1) ?? []));
};

const EARLIEST = Date.parse('1000-01-01');
const LATEST = Date.parse('9999-12-31T23:59:59.999Z');
const isInRange = (millis: number): boolean => millis >= EARLIEST && millis <= LATEST;

export const timestampReader = (
  { dateFormat, timeZone }: ImportField,
  type: string,
): ((text: string) => string | { readonly reason: Unread }) => {
  const counted = isTime(type) ? undefined : NUMERIC_DATE_FORMATS.get(dateFormat);
  const format = isTime(type) ? undefined : (dateFormat ?? (type === 'VARCHAR' ? undefined : COMPACT_DAY));
  const count = new RegExp(`^${COUNT}$`);
  const readCount = (text: string): Clock | Unread =>
    counted && count.test(text)
      ? { millis: Math.round((Number(text) - counted.zero) * counted.unit), micros: 0 }
      : 'TypeInvalid';
  const read = counted ? readCount : format === undefined ? isoClockReader() : clockReader(format);

  const { utc, other } = type === 'VARCHAR' && !counted ? offsetPatterns(format) : {};
  const [inUtc, withOffset] = [utc, other].map((pattern) => (pattern === undefined ? undefined : new RegExp(pattern)));
  const writtenOffset = (text: string): number | undefined => {
    if (type === INSTANT_TYPE || counted?.instant || inUtc?.test(text)) return 0;
    return withOffset?.test(text) ? offsetIn(text) : undefined;
  };
  const offsetAt = timeZone === undefined ? undefined : zoneOffsets(timeZone);
  return (text) => {
    const clock = read(text);
    if (typeof clock === 'string') return { reason: clock };
    let { millis } = clock;
    const offset = offsetAt && isInRange(millis) ? writtenOffset(text) : undefined;
    if (offsetAt && offset !== undefined) millis += offsetAt(millis - offset) - offset;
    return isInRange(millis) ? String(BigInt(millis) * 1000n + BigInt(clock.micros)) : { reason: 'OutOfRange' };
  };
};
/** Returns the day of a stored timestamp, as YYYY-MM-DD. */
export const dayOfTimestamp = (stored: string): string =>
  new Date(Math.floor(Number(stored) / 1000)).toISOString().slice(0, 10);

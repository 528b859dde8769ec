/** The numbers and dates of a plan, which it writes as text. */
import { dayNumber } from '../core/dates.ts';
import type { ValueType } from './types.ts';

export const DECIMAL_DIGITS = 9;
/** A decimal is held as a whole number of these parts of one. */
export const DECIMAL_ONE = 10n ** BigInt(DECIMAL_DIGITS);
/** Integers and decimals saturate at this magnitude. */
export const MAX_MAGNITUDE = 10n ** 18n;
/** The first and the last date, 0001-01-01 and 9999-12-31, in days since 1970. */
export const MIN_DAY = -719_162;
export const MAX_DAY = 2_932_896;

/** A timestamp counts microseconds since 1970. */
export const DAY_MICROS = 86_400_000_000n;
export const MIN_TIMESTAMP = BigInt(MIN_DAY) * DAY_MICROS;
export const MAX_TIMESTAMP = BigInt(MAX_DAY + 1) * DAY_MICROS - 1n;

const DAY_MS = 86_400_000;

/** "-1.5" gives -1,500,000,000. Undefined if the text is no decimal or is out of range. */
export const parseDecimal = (text: string): bigint | undefined => {
  const match = /^(-?)(\d{1,19})(?:\.(\d{1,9}))?$/.exec(text);
  if (!match) return undefined;
  const magnitude = BigInt(match[2]!) * DECIMAL_ONE + BigInt((match[3] ?? '').padEnd(DECIMAL_DIGITS, '0'));
  if (magnitude > MAX_MAGNITUDE * DECIMAL_ONE) return undefined;
  return match[1] ? -magnitude : magnitude;
};

export const parseInteger = (text: string): bigint | undefined => {
  const value = text.includes('.') ? undefined : parseDecimal(text);
  return value === undefined ? undefined : value / DECIMAL_ONE;
};

export const formatDay = (day: number): string => new Date(day * DAY_MS).toISOString().slice(0, 10);

/** Days since 1970. Undefined if the text is no day of the calendar. */
export const parseDay = (text: string): number | undefined => {
  const day = dayNumber(text);
  return day !== undefined && day >= MIN_DAY ? day : undefined;
};

/** Returns 32 * month + day of the month, so that a difference of days is less than one month. */
const placeInCalendar = (day: number): number => {
  const date = new Date(day * DAY_MS);
  return (date.getUTCFullYear() * 12 + date.getUTCMonth()) * 32 + date.getUTCDate();
};

/**
 * The whole months of PostgreSQL's age(later, earlier), which can be negative. `+ 0` turns -0 into
 * 0.
 */
export const monthsBetween = (later: number, earlier: number): number =>
  Math.trunc((placeInCalendar(later) - placeInCalendar(earlier)) / 32) + 0;

/** Undefined unless the text is written like "2017-01-02 09:30:00" or "2017-01-02 09:30:00.25". */
export const parseTimestamp = (text: string): bigint | undefined => {
  const match = /^(\S+) ([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d{1,6}))?$/.exec(text);
  const [, date = '', hours, minutes, seconds, fraction = ''] = match ?? [];
  const day = parseDay(date);
  if (day === undefined) return undefined;
  const ofDay = (Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds);
  return BigInt(day) * DAY_MICROS + BigInt(ofDay) * 1_000_000n + BigInt(fraction.padEnd(6, '0'));
};

/** Writes the text that `parseTimestamp` reads, without trailing zeros in the fraction. */
export const formatTimestamp = (micros: bigint): string => {
  const fraction = (micros - MIN_TIMESTAMP) % 1_000_000n;
  const seconds = new Date(Number((micros - fraction) / 1000n)).toISOString().slice(0, 19).replace('T', ' ');
  return `${seconds}.${String(fraction).padStart(6, '0')}`.replace(/\.?0*$/, '');
};

/**
 * A constant as the whole number that stands for it: 0 or 1, days or microseconds since 1970, or
 * parts of one. Undefined if it is no constant of the type. Texts have no number.
 */
export const constantNumber = (type: ValueType, value: string | boolean): bigint | undefined => {
  if (typeof value === 'boolean') return type === 'boolean' ? BigInt(value) : undefined;
  if (type === 'integer') return parseInteger(value);
  if (type === 'decimal') return parseDecimal(value);
  if (type === 'timestamp') return parseTimestamp(value);
  const day = type === 'date' ? parseDay(value) : undefined;
  return day === undefined ? undefined : BigInt(day);
};

/**
 * Ranks a UTF-16 code unit in the order of code points. Surrogates stand for code points above all
 * others, though their own numbers are lower.
 */
const rank = (unit: number): number => (unit >= 0xd800 && unit < 0xe000 ? unit + 0x10000 : unit);

/** Orders texts by their UTF-8 bytes, as PostgreSQL's collation "C" does. */
export const compareTexts = (a: string, b: string): number => {
  for (let i = 0; i < a.length && i < b.length; i++)
    if (a[i] !== b[i]) return Math.sign(rank(a.charCodeAt(i)) - rank(b.charCodeAt(i)));
  return Math.sign(a.length - b.length);
};

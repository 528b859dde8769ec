/**
 * Parses dates as the Vault's database does. It supports the strptime directives that exports
 * commonly use.
 */
import { escapeForRegex } from './csv.ts';
import { ImportError } from './import-error.ts';
import { OFFSET_AT_END, withoutOffset } from './spelling.ts';

const MONTHS = 'january february march april may june july august september october november december'.split(' ');
const SIXTY = '[0-5]?\\d';
const DIRECTIVES: Readonly<Record<string, string>> = {
  Y: '(?<year>\\d{4})',
  y: '(?<short>\\d\\d?)',
  m: '(?<month>\\d\\d?)',
  B: `(?<name>${MONTHS.join('|')})`,
  b: `(?<name>${MONTHS.map((month) => month.slice(0, 3)).join('|')})`,
  d: '(?<day>\\d\\d?)',
  a: '(?:mon|tue|wed|thu|fri|sat|sun)',
  A: '(?:mon|tues|wednes|thurs|fri|satur|sun)day',
  H: '(?<hour>[01]?\\d|2[0-3])',
  I: '(?<clock>0?[1-9]|1[0-2])',
  M: `(?<minute>${SIXTY})`,
  S: `(?<second>${SIXTY})`,
  g: '(?<fraction>\\d{1,3})',
  f: '(?<fraction>\\d{1,6})',
  n: '(?<fraction>\\d{1,9})',
  p: '(?<half>[ap])m',
};

/**
 * Returns YYYY-MM-DD, or undefined if the day does not exist or is outside the years 1000 to 9999.
 */
const dayOf = (year: number, month: number, day: number): string | undefined => {
  const date = new Date(Date.UTC(year, month - 1, day));
  return year >= 1000 && year <= 9999 && date.getUTCMonth() === month - 1 && date.getUTCDate() === day
    ? date.toISOString().slice(0, 10)
    : undefined;
};

export interface LocalTime {
  readonly day: string;
  /** The minutes since midnight. */
  readonly minutes: number;
  /** The microseconds since the minute began. */
  readonly micros?: number;
}
/** Throws ImportError MappingInvalid for a directive that only a Vault supports. */
export const localTimeReader = (format: string, latestYear = 2068): ((text: string) => LocalTime | undefined) => {
  const bare = withoutOffset(format);
  const source = bare.replaceAll(/%-?(.)| +|[^]/g, (all, letter: string | undefined) => {
    if (letter === undefined) return all.startsWith(' ') ? '\\s+' : escapeForRegex(all);
    const directive = DIRECTIVES[letter];
    if (directive === undefined || bare.indexOf(all) !== bare.lastIndexOf(all))
      throw new ImportError('MappingInvalid', `only a Vault can check ${all} of dateFormat ${format}`);
    return directive;
  });
  const [pattern, offset] = [new RegExp(`^${source}$`, 'i'), new RegExp(OFFSET_AT_END)];
  return (text) => {
    const found = pattern.exec(bare === format ? text : text.replace(offset, ''))?.groups;
    if (!found) return undefined;
    const {
      year,
      short,
      month = 1,
      name,
      day = 1,
      hour = 0,
      clock,
      half,
      minute = 0,
      second = 0,
      fraction = '',
    } = found;
    const named = name === undefined ? undefined : MONTHS.findIndex((full) => full.startsWith(name.toLowerCase())) + 1;
    const written = dayOf(
      Number(year ?? latestYear - ((latestYear - Number(short)) % 100)),
      named ?? Number(month),
      Number(day),
    );
    const hours = clock === undefined ? Number(hour) : (Number(clock) % 12) + (half?.toLowerCase() === 'p' ? 12 : 0);
    const micros = Number(second) * 1_000_000 + Number(fraction.padEnd(6, '0').slice(0, 6));
    return written === undefined ? undefined : { day: written, minutes: hours * 60 + Number(minute), micros };
  };
};

export const dayReader = (format: string): ((text: string) => string | undefined) => {
  const read = localTimeReader(format);
  return (text) => read(text)?.day;
};

/** Returns a function that gives the day of an instant (in milliseconds) in a time zone. */
export const dayIn = (timeZone = 'UTC'): ((instant: number) => string | undefined) => {
  let format: Intl.DateTimeFormat | undefined;
  return (instant) => {
    if (!(instant > -4e13 && instant < 3e14)) return undefined;
    format ??= new Intl.DateTimeFormat('en-US', { timeZone });
    const [month, day, year] = format.format(instant).split('/').map(Number);
    return dayOf(year!, month!, day!);
  };
};

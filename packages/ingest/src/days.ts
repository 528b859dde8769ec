/**
 * Parses dates as the Vault's database does. It supports the strptime directives that exports
 * commonly use.
 */
import { escapeForRegex } from './formats/csv.ts';
import { ImportError } from './import-error.ts';
import { OFFSET_AT_END, withoutOffset } from './spelling.ts';

const MONTHS = 'january february march april may june july august september october november december'.split(' ');
const BELOW_SIXTY = '[0-5]?\\d';
const DIRECTIVES: Readonly<Record<string, string>> = {
  Y: '(?<year>\\d{4})',
  y: '(?<shortYear>\\d\\d?)',
  m: '(?<month>\\d\\d?)',
  B: `(?<monthName>${MONTHS.join('|')})`,
  b: `(?<monthName>${MONTHS.map((month) => month.slice(0, 3)).join('|')})`,
  d: '(?<day>\\d\\d?)',
  a: '(?:mon|tue|wed|thu|fri|sat|sun)',
  A: '(?:mon|tues|wednes|thurs|fri|satur|sun)day',
  H: '(?:[01]?\\d|2[0-3])',
  I: '(?:0?[1-9]|1[0-2])',
  M: `(?:${BELOW_SIXTY})`,
  S: `(?:${BELOW_SIXTY})`,
  g: '(?:\\d{1,3})',
  f: '(?:\\d{1,6})',
  n: '(?:\\d{1,9})',
  p: '(?:[ap])m',
};

/**
 * Returns YYYY-MM-DD, or undefined if the day does not exist or is outside the years 1000 to 9999.
 */
const dayOf = (year: number, month: number, day: number): string | undefined => {
  const date = new Date(Date.UTC(year, month - 1, day));
  const exists = date.getUTCMonth() === month - 1 && date.getUTCDate() === day;
  return exists && year >= 1000 && year <= 9999 ? date.toISOString().slice(0, 10) : undefined;
};

const monthNumberOf = (name: string): number => MONTHS.findIndex((full) => full.startsWith(name.toLowerCase())) + 1;

/** A directive with its letter, a run of spaces, or any other character. */
const FORMAT_TOKEN = /%-?(.)| +|[^]/g;

/** Translates a format, without its UTC offset, into a regular expression. Throws ImportError. */
const regexOfFormat = (format: string): RegExp => {
  const localFormat = withoutOffset(format);
  const source = localFormat.replaceAll(FORMAT_TOKEN, (token, letter: string | undefined) => {
    if (letter === undefined) return token.startsWith(' ') ? '\\s+' : escapeForRegex(token);
    const directive = DIRECTIVES[letter];
    const isRepeated = localFormat.indexOf(token) !== localFormat.lastIndexOf(token);
    if (directive === undefined || isRepeated)
      throw new ImportError('MappingInvalid', `only a Vault can check ${token} of dateFormat ${format}`);
    return directive;
  });
  return new RegExp(`^${source}$`, 'i');
};

/**
 * Returns a parser that gives YYYY-MM-DD, or undefined for an invalid date. A year of two digits
 * falls in the hundred years that end with `latestYear`: by default, 68 is 2068 and 69 is 1969.
 * Throws ImportError MappingInvalid for a directive that only a Vault supports.
 */
export const dayReader = (format: string, latestYear = 2068): ((text: string) => string | undefined) => {
  const pattern = regexOfFormat(format);
  const hasOffset = withoutOffset(format) !== format;
  const offset = new RegExp(OFFSET_AT_END);
  return (text) => {
    const groups = pattern.exec(hasOffset ? text.replace(offset, '') : text)?.groups;
    if (!groups) return undefined;
    const { year, shortYear, month = 1, monthName, day = 1 } = groups;
    const fullYear = year === undefined ? latestYear - ((latestYear - Number(shortYear)) % 100) : Number(year);
    const monthNumber = monthName === undefined ? Number(month) : monthNumberOf(monthName);
    return dayOf(fullYear, monthNumber, Number(day));
  };
};

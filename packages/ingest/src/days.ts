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
  y: '(?<short>\\d\\d?)',
  m: '(?<month>\\d\\d?)',
  B: `(?<name>${MONTHS.join('|')})`,
  b: `(?<name>${MONTHS.map((month) => month.slice(0, 3)).join('|')})`,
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
  return year >= 1000 && year <= 9999 && date.getUTCMonth() === month - 1 && date.getUTCDate() === day
    ? date.toISOString().slice(0, 10)
    : undefined;
};

/**
 * Returns a parser that gives YYYY-MM-DD, or undefined for an invalid date. A year of two digits is
 * the last such year up to `latestYear`. Throws ImportError MappingInvalid for a directive that
 * only a Vault supports.
 */
export const dayReader = (format: string, latestYear = 2068): ((text: string) => string | undefined) => {
  const localFormat = withoutOffset(format);
  // Translate each directive, run of spaces and literal character into a regular expression.
  const source = localFormat.replaceAll(/%-?(.)| +|[^]/g, (token, letter: string | undefined) => {
    if (letter === undefined) return token.startsWith(' ') ? '\\s+' : escapeForRegex(token);
    const directive = DIRECTIVES[letter];
    if (directive === undefined || localFormat.indexOf(token) !== localFormat.lastIndexOf(token))
      throw new ImportError('MappingInvalid', `only a Vault can check ${token} of dateFormat ${format}`);
    return directive;
  });
  const pattern = new RegExp(`^${source}$`, 'i');
  const offset = new RegExp(OFFSET_AT_END);
  return (text) => {
    const groups = pattern.exec(localFormat === format ? text : text.replace(offset, ''))?.groups;
    if (!groups) return undefined;
    const { year, short, month = 1, name, day = 1 } = groups;
    const namedMonth =
      name === undefined ? undefined : MONTHS.findIndex((full) => full.startsWith(name.toLowerCase())) + 1;
    return dayOf(
      Number(year ?? latestYear - ((latestYear - Number(short)) % 100)),
      namedMonth ?? Number(month),
      Number(day),
    );
  };
};

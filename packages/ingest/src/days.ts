/**
 * Parses dates as the Vault's database does. It supports the strptime directives that exports
 * commonly use.
 */
import { escapeForRegex } from './formats/csv.ts';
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
  H: '(?:[01]?\\d|2[0-3])',
  I: '(?:0?[1-9]|1[0-2])',
  M: `(?:${SIXTY})`,
  S: `(?:${SIXTY})`,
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

/** Throws ImportError MappingInvalid for a directive that only a Vault supports. */
export const dayReader = (format: string, latestYear = 2068): ((text: string) => string | undefined) => {
  const bare = withoutOffset(format);
  const source = bare.replaceAll(/%-?(.)| +|[^]/g, (all, letter: string | undefined) => {
    if (letter === undefined) return all.startsWith(' ') ? '\\s+' : escapeForRegex(all);
    const directive = DIRECTIVES[letter];
    if (directive === undefined || bare.indexOf(all) !== bare.lastIndexOf(all))
      throw new ImportError('MappingInvalid', `only a Vault can check ${all} of dateFormat ${format}`);
    return directive;
  });
  const pattern = new RegExp(`^${source}$`, 'i');
  const offset = new RegExp(OFFSET_AT_END);
  return (text) => {
    const found = pattern.exec(bare === format ? text : text.replace(offset, ''))?.groups;
    if (!found) return undefined;
    const { year, short, month = 1, name, day = 1 } = found;
    const named = name === undefined ? undefined : MONTHS.findIndex((full) => full.startsWith(name.toLowerCase())) + 1;
    return dayOf(
      Number(year ?? latestYear - ((latestYear - Number(short)) % 100)),
      named ?? Number(month),
      Number(day),
    );
  };
};

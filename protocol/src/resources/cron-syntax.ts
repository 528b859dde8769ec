/**
 * The syntax of schedules, which is that of a CronJob's library, robfig/cron 3. The parser and the API server check it
 * with the same patterns. CEL can't take a list's items apart within its cost limit, so patterns check the numbers too.
 */

export interface CronField {
  readonly least: number;
  readonly most: number;
  /** A pattern of the numbers from `least` to `most`. */
  readonly numbers: string;
  /** The names of the values from `least` on. */
  readonly names: readonly string[];
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const WEEKDAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const MONTH: CronField = { least: 1, most: 12, numbers: '[1-9]|1[0-2]', names: MONTHS };
/** Minute, hour, day, month and weekday. */
export const CRON_FIELDS: readonly CronField[] = [
  { least: 0, most: 59, numbers: '[1-5]?[0-9]', names: [] },
  { least: 0, most: 23, numbers: '1?[0-9]|2[0-3]', names: [] },
  { least: 1, most: 31, numbers: '[1-9]|[12][0-9]|3[01]', names: [] },
  MONTH,
  { least: 0, most: 6, numbers: '[0-6]', names: WEEKDAYS },
];

export const NICKNAMES: ReadonlyMap<string, string> = new Map([
  ['@hourly', '0 * * * *'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@weekly', '0 0 * * 0'],
  ['@monthly', '0 0 1 * *'],
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
]);

const anyOf = (patterns: readonly string[]): string => `(${patterns.join('|')})`;
const listOf = (item: string): string => `${item}(,${item})*`;

const fieldPattern = ({ numbers, names }: CronField): string => {
  const value = anyOf([`0*(${numbers})`, ...names]);
  return listOf(`([*?]|${value}(-${value})?)(/0*[1-9][0-9]{0,8})?`);
};
/** The patterns are for text in lower case. */
export const FIVE_FIELDS = `^${CRON_FIELDS.map(fieldPattern).join(' +')}$`;

const TENS = ['', '1', '2', '3', '4', '5'];
const backwardNumbers = TENS.flatMap((tens, t) => [
  ...(t > 0 ? [`${t}[0-9]-0*[0-${t - 1}]?[0-9]`] : []),
  ...Array.from({ length: 9 }, (_, unit) => `${tens}${unit + 1}-0*${tens}[0-${unit}]`),
]);
const backwardNames = CRON_FIELDS.flatMap(({ least, names }) =>
  names.slice(1).flatMap((name, i) => {
    const earlier = names.slice(0, i + 1);
    const number = least + i + 1;
    return [`(${name}|${number})-${anyOf(earlier)}`, `${name}-0*${anyOf(earlier.map((_, j) => String(least + j)))}`];
  }),
);
/** Finds a range that ends before it starts, such as `fri-mon`. */
export const BACKWARD_RANGE = `(^|[ ,])0*${anyOf([...backwardNumbers, ...backwardNames])}([ ,/]|$)`;

/** A stepped range counts by its first month alone. */
const onlyMonths = (months: readonly number[]): string => {
  const spellings = months.map((month) => anyOf([`0*${month}`, MONTHS[month - MONTH.least]!]));
  return listOf(anyOf(spellings.map((month) => `${month}(-${month}|(-[0-9a-z]+)?/[0-9]+)?`)));
};
const daysFrom = (first: string): string => listOf(`0*${first}(-[0-9]+)?(/[0-9]+)?`);
const MISSING_DATES = [
  `${daysFrom('3[01]')} +${onlyMonths([2])}`,
  `${daysFrom('31')} +${onlyMonths([2, 4, 6, 9, 11])}`,
];
/** Matches a date that never comes, such as 30 February, unless weekdays are named too. */
const NO_SUCH_DATE = `^[^ ]+ +[^ ]+ +${anyOf(MISSING_DATES)} +([^ ]*,)?[*?](/0*1)?(,[^ ]*)?$`;

/** A CEL term that holds if the string `text` is a schedule that names a time. */
export const isCronInCel = (text: string): string => {
  const matches = (pattern: string): string => `${text}.lowerAscii().matches('${pattern}')`;
  const nicknames = [...NICKNAMES.keys()].map((name) => `'${name}'`).join(', ');
  return `${text} in [${nicknames}] || ${matches(FIVE_FIELDS)} && !${matches(`${BACKWARD_RANGE}|${NO_SUCH_DATE}`)}`;
};
/** This fails for a zone that Go does not know. */
const HOUR_IN = 'timestamp(0).getHours';
/** Go also opens files that are no zones, which Node refuses. */
export const isZoneInCel = (text: string): string =>
  `!${text}.matches('^(Local|Factory|localtime|posix|right/)') && ${HOUR_IN}(${text}) >= 0`;

export const CRON_ADVICE =
  'write minute, hour, day, month and weekday, as in "0 6 * * 1" for Mondays at 06:00, or @hourly, @daily, @weekly or @monthly. Weekdays are 0 to 6, a range goes upward, and day 30 or 31 needs a listed month that has it';
export const ZONE_ADVICE = 'write a time zone such as Europe/Berlin';

/**
 * The values that a dummy column may have, and the raw value that a Vault would store for each.
 *
 * A column is derived from that raw value, its canonical attribute, by a rule of the catalogue. For
 * example, a `threshold` rule may show the stored number 65 as 'senior'.
 */
import { groupNames, scaledNumber, type DerivationRule } from '@scs/protocol/catalogue';
import { DAY_MS } from '@scs/protocol/core';
import { formatDay, type TableColumn } from '@scs/protocol/sql';

export interface Candidate {
  /** The value as SQL sees it, in PostgreSQL's text format. */
  readonly value: string | null;
  /** The value of its canonical attribute. */
  readonly stored: string | null;
}

export interface Candidates {
  /** The type in PostgreSQL. */
  readonly type: string;
  readonly all: readonly Candidate[];
  /** Where no condition applies, a row draws from the first `usual` entries of `all`. */
  readonly usual: number;
}

const STEPS = 100;
const NUMBER = /^-?\d{1,12}(\.\d+)?$/;
const YEAR = /^(19|20)\d\d$/;
const STARTS_WITH_DATE = /^\d{4}-\d\d-\d\d/;
/** The span around a named date, the part of it after that date, and the span if none is named. */
const DAYS = { aroundNamed: 550, afterNamed: 180, upToToday: 730 };
/** The number of made-up values for a text, for a key, and for each group of a hash. */
const MADE_UP = { texts: 20, keys: 5, perHashGroup: 10 };
/** A raw text that no group lists. */
const UNLISTED = 'dummy';

const steps = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
const asStored = (value: string | null): Candidate => ({ value, stored: value });

/**
 * Returns evenly spaced numbers, and each constant with its two neighbours. Without a range, the
 * numbers cover zero and twice each constant.
 */
const numbersFor = ({ range, places = 0, grid = [] }: TableColumn, constants: readonly string[]): string[] => {
  const named = constants.filter((text) => NUMBER.test(text)).map(Number);
  const widest = grid.at(-1) ?? STEPS;
  const low = range ? Number(range.low) : Math.min(0, ...named.map((number) => 2 * number));
  const high = range ? Number(range.high) : Math.max(widest, ...named.map((number) => 2 * number));
  const unit = 10 ** -places;
  const numbers = [
    ...steps(STEPS + 1).map((step) => low + ((high - low) * step) / STEPS),
    ...named.flatMap((number) => [number - unit, number, number + unit]),
  ];
  return [...new Set(numbers.filter((number) => low <= number && number <= high).map((one) => one.toFixed(places)))];
};

/**
 * Returns the days from a year before to half a year after each date or year that the statement
 * names. If it names none, returns the two years up to today.
 */
const daysFor = (constants: readonly string[], today: string): number[] => {
  const dayOf = (text: string): number => Date.parse(text.slice(0, 10)) / DAY_MS;
  const named = constants
    .map((text) => (YEAR.test(text) ? `${text}-12-31` : text))
    .filter((text) => STARTS_WITH_DATE.test(text))
    .map(dayOf)
    .filter(Number.isFinite);
  if (named.length === 0) return steps(DAYS.upToToday).map((step) => dayOf(today) - step);
  const around = (day: number): number[] => steps(DAYS.aroundNamed).map((step) => day + DAYS.afterNamed - step);
  return [...new Set(named.flatMap(around))];
};

/**
 * Returns made-up texts, a match for each LIKE pattern, and texts that begin with each constant.
 */
const textsFor = (name: string, constants: readonly string[]): string[] => [
  ...steps(MADE_UP.texts).map((step) => `${name} ${step + 1}`),
  ...constants
    .map((text) => text.replaceAll('%', '').replaceAll('_', '0'))
    .flatMap((text) => [text, text.toUpperCase(), `${text}0`, `${text}.1`]),
  ...constants,
];

/** Returns candidates for the groups that a rule lists. */
const listedFor = (rule: DerivationRule): Candidate[] => {
  const unlisted = 'otherwise' in rule ? [{ value: rule.otherwise ?? null, stored: UNLISTED }] : [];
  if (rule.kind === 'values') return [...rule.values.map(asStored), ...unlisted];
  if (rule.kind === 'bucket')
    return [...rule.buckets.map(({ name, values }) => ({ value: name, stored: values[0] ?? UNLISTED })), ...unlisted];
  if (rule.kind === 'threshold')
    return [
      { value: rule.below, stored: String((rule.bands[0]?.atLeast ?? 0) - 1) },
      ...rule.bands.map(({ name, atLeast }) => ({ value: name, stored: String(atLeast) })),
    ];
  // Nobody can tell which group a hash will choose.
  return steps(MADE_UP.perHashGroup * groupNames(rule).length).map((step) => ({
    value: null,
    stored: `${UNLISTED} ${step}`,
  }));
};

/** A time on the day at this `index` of a list. A Vault stores it in microseconds. */
const timestampOn = (day: number, index: number): Candidate => {
  // 551 of a day's 1440 minutes is near the golden section, so the times spread over all hours.
  const minute = (index * 551) % 1440;
  const ms = day * DAY_MS + minute * 60_000;
  return { value: new Date(ms).toISOString(), stored: `${ms}000` };
};

const typedCandidates = (
  column: TableColumn,
  constants: readonly string[],
  today: string,
): Omit<Candidates, 'usual'> => {
  const rule = column.attribute.derivation;
  if (rule.kind === 'boolean' || rule.kind === 'nullableBoolean') {
    const isListed = rule.kind === 'boolean';
    const yes = { value: 'true', stored: isListed ? (rule.values[0] ?? '1') : '1' };
    const no = { value: 'false', stored: isListed ? UNLISTED : '0' };
    return { type: 'boolean', all: [yes, no] };
  }
  if (rule.kind === 'timestamp') return { type: 'timestamp', all: daysFor(constants, today).map(timestampOn) };
  if (column.type === 'date')
    return { type: 'date', all: daysFor(constants, today).map((day) => asStored(formatDay(day))) };
  if (column.type === 'integer' || column.type === 'decimal') {
    const numbers = column.values ?? numbersFor(column, constants);
    const type = column.type === 'integer' ? 'bigint' : 'numeric';
    return { type, all: numbers.map((value) => ({ value, stored: String(scaledNumber(value, column.places ?? 0)) })) };
  }
  if (rule.kind === 'key') return { type: 'text', all: steps(MADE_UP.keys).map((step) => asStored(String(step + 1))) };
  if (rule.kind === 'text') return { type: 'text', all: [...new Set(textsFor(column.name, constants))].map(asStored) };
  return { type: 'text', all: listedFor(rule) };
};

/** `constants` are those that the statement compares with the column. */
export const candidatesFor = (column: TableColumn, constants: readonly string[], today: string): Candidates => {
  const { type, all } = typedCandidates(column, constants, today);
  const canBeMissing = column.nullable && !all.some(({ value }) => value === null);
  return { type, all: canBeMissing ? [...all, asStored(null)] : all, usual: all.length };
};

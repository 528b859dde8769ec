/** The values that a dummy column may have, and the raw value that a Vault would store for each. */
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
    .flatMap((text) => (/^(19|20)\d\d$/.test(text) ? [`${text}-12-31`] : /^\d{4}-\d\d-\d\d/.test(text) ? [text] : []))
    .map(dayOf)
    .filter(Number.isFinite);
  const around = (day: number): number[] => steps(550).map((step) => day + 180 - step);
  return named.length > 0 ? [...new Set(named.flatMap(around))] : steps(730).map((step) => dayOf(today) - step);
};

/**
 * Returns made-up texts, a match for each LIKE pattern, and texts that begin with each constant.
 */
const textsFor = (name: string, constants: readonly string[]): string[] => [
  ...steps(20).map((step) => `${name} ${step + 1}`),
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
  return steps(10 * groupNames(rule).length).map((step) => ({ value: null, stored: `${UNLISTED} ${step}` }));
};

/** Returns the column's type in PostgreSQL, and its candidates. */
const typedCandidates = (column: TableColumn, constants: readonly string[], today: string): [string, Candidate[]] => {
  const rule = column.attribute.derivation;
  if (rule.kind === 'boolean' || rule.kind === 'nullableBoolean') {
    const isListed = rule.kind === 'boolean';
    const yes = { value: 'true', stored: isListed ? (rule.values[0] ?? '1') : '1' };
    const no = { value: 'false', stored: isListed ? UNLISTED : '0' };
    return ['boolean', [yes, no]];
  }
  if (rule.kind === 'timestamp') {
    // 551 of a day's 1440 minutes is near the golden section, so the times spread over all hours.
    const times = daysFor(constants, today).map((day, i) => day * DAY_MS + ((i * 551) % 1440) * 60_000);
    return ['timestamp', times.map((ms) => ({ value: new Date(ms).toISOString(), stored: `${ms}000` }))];
  }
  if (column.type === 'date') return ['date', daysFor(constants, today).map((day) => asStored(formatDay(day)))];
  if (column.type === 'integer' || column.type === 'decimal') {
    const numbers = column.values ?? numbersFor(column, constants);
    const type = column.type === 'integer' ? 'bigint' : 'numeric';
    return [type, numbers.map((value) => ({ value, stored: String(scaledNumber(value, column.places ?? 0)) }))];
  }
  if (rule.kind === 'key') return ['text', steps(5).map((step) => asStored(String(step + 1)))];
  if (rule.kind === 'text') return ['text', [...new Set(textsFor(column.name, constants))].map(asStored)];
  return ['text', listedFor(rule)];
};

/** `constants` are those that the statement compares with the column. */
export const candidatesFor = (column: TableColumn, constants: readonly string[], today: string): Candidates => {
  const [type, all] = typedCandidates(column, constants, today);
  const canBeMissing = column.nullable && !all.some(({ value }) => value === null);
  return { type, all: canBeMissing ? [...all, asStored(null)] : all, usual: all.length };
};

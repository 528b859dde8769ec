/**
 * Writes an answer's values for people: money, dates, and numbers with their intervals. A column
 * holds money if its `currency` is defined. Its values are then in cents, and `currency` is a
 * symbol such as "$", or empty if the currency is unknown.
 */
import type { AnswerColumn, AnswerTable, AnswerValue, NoisedNumber, Unit } from '../../src/api-sql.ts';
import { TOTAL } from '../../src/titles.ts';
import { capitalizeFirst, humanize } from '../format.ts';

export const isNoised = (value: AnswerValue | undefined): value is NoisedNumber =>
  typeof value === 'object' && value !== null;
export const isMeasure = ({ noised, type }: AnswerColumn): boolean => noised && type === 'number';

const formats = new Map<string, Intl.NumberFormat>();
/** Formats a number. Money is converted from cents, and gets its currency symbol. */
const formatValue = (value: number, { currency }: Unit, options: Intl.NumberFormatOptions): string => {
  const key = JSON.stringify(options);
  if (!formats.has(key)) formats.set(key, new Intl.NumberFormat('en', { signDisplay: 'negative', ...options }));
  const text = formats.get(key)!.format(currency === undefined ? value : value / 100);
  const symbol = currency ?? '';
  return text.startsWith('-') ? `−${symbol}${text.slice(1)}` : `${symbol}${text}`;
};

const COMPACT_FROM = 10_000;
/** Writes up to four significant digits, as on an axis: 1.25M. `largest` decides the notation. */
export const shortText = (value: number, unit: Unit, largest = value): string => {
  const threshold = unit.currency === undefined ? COMPACT_FROM : 100 * COMPACT_FROM;
  const notation = Math.abs(largest) >= threshold ? 'compact' : 'standard';
  return formatValue(value, unit, { notation, maximumSignificantDigits: 4 });
};

/** An error in money that is below this many cents is written with its cents. */
const SMALL_ERROR_CENTS = 1000;
/** An expected error is rounded up, so that it never looks smaller than it is. */
export const errorText = (halfWidth: number, unit: Unit): string => {
  const showsCents = unit.currency !== undefined && halfWidth < SMALL_ERROR_CENTS;
  const digits: Intl.NumberFormatOptions = showsCents
    ? { minimumFractionDigits: 2, maximumFractionDigits: 2 }
    : { maximumSignificantDigits: 2 };
  const size = formatValue(halfWidth, unit, { ...digits, roundingMode: 'ceil' });
  return unit.currency || !unit.unit ? `±${size}` : `±${size} ${unitText(unit)}`;
};

/** Money without a known currency is shown in hundreds of cents, and says so. */
const unitText = ({ unit, currency }: Unit): string | undefined =>
  currency === undefined ? unit : currency || `× 100 ${unit}`;
const CURRENCY_WORDS: Readonly<Record<string, string>> = { $: 'dollars', '€': 'euros' };
/**
 * Returns a column's heading with its unit. Money in a known currency is not shown in cents, so
 * "cents" in its name becomes a word such as "dollars".
 */
export const headingOf = (column: AnswerColumn): string => {
  const name = humanize(column.name);
  const unit = unitText(column);
  if (column.currency) return capitalizeFirst(name.replace(/\bcents\b/i, CURRENCY_WORDS[column.currency] ?? 'amount'));
  const needsUnit = unit !== undefined && unit !== 'rows' && !name.split(' ').includes(unit);
  return capitalizeFirst(needsUnit ? `${name} (${unit})` : name);
};

/** Cents are left out of money whose interval is at least this many cents wide. */
const WIDE_CENTS = 2000;
const needsCents = (value: AnswerValue | undefined): boolean => {
  if (!isNoised(value)) return false;
  const { low = 0, high = 0 } = value;
  return low !== null && high !== null && high - low < WIDE_CENTS;
};

/** A plain engine's floats leave such a remainder where the truth is zero. */
const FLOAT_ERROR = 1e-12;

export interface NumberWriter {
  readonly value: (number: NoisedNumber) => string;
  readonly interval: (number: NoisedNumber) => string;
  /** Writes the value without noise, which only a local trial (`try`) knows. */
  readonly truth: (number: NoisedNumber) => string;
}
/** Returns the formatters for a column's noised numbers. Intervals are rounded outward. */
export const numberWriter = ({ columns, rows }: AnswerTable, index: number): NumberWriter => {
  const column = columns[index]!;
  const moneyDecimals = rows.some(({ values }) => needsCents(values[index])) ? 2 : 0;
  const write = (value: number, { decimals }: NoisedNumber, rounding: 'halfExpand' | 'floor' | 'ceil'): string => {
    const digits = column.currency === undefined ? decimals : moneyDecimals;
    return formatValue(value, column, {
      minimumFractionDigits: digits ?? 0,
      maximumFractionDigits: digits ?? 2,
      roundingMode: rounding,
    });
  };
  // A truth below the noised number's last digit would read as zero.
  const writeTruth = (truth: number, number: NoisedNumber): string => {
    const text = write(truth, number, 'halfExpand');
    const isLost = Math.abs(truth) >= FLOAT_ERROR && !/[1-9]/.test(text);
    return isLost ? formatValue(truth, column, { maximumSignificantDigits: 3 }) : text;
  };
  // An end is null if it is open, and undefined if the number has no confidence interval.
  const ends = (number: NoisedNumber): string => {
    const { low, high } = number;
    if (low === undefined || high === undefined) return '';
    if (low === null) return high === null ? 'unbounded' : `at most ${write(high, number, 'ceil')}`;
    const from = write(low, number, 'floor');
    return high === null ? `at least ${from}` : `${from} to ${write(high, number, 'ceil')}`;
  };
  return {
    value: (number) => write(number.value, number, 'halfExpand'),
    truth: (number) => (typeof number.truth === 'number' ? writeTruth(number.truth, number) : 'none'),
    interval: (number) => `${ends(number)}${number.noiseOnly ? ', may be biased' : ''}${number.faint ? ', faint' : ''}`,
  };
};

const DAY = /^\d{4}-\d\d-\d\d$/;
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
const SNAKE_CASE = /^[a-z\d_]*$/;

const dateText = (isoDay: string, omitsDay: boolean): string => {
  const [year, month, day] = isoDay.split('-').map(Number);
  const monthAndYear = `${MONTHS[month! - 1]} ${year}`;
  return omitsDay ? monthAndYear : `${day} ${monthAndYear}`;
};

export const NO_VALUE = '(no value)';
/**
 * Returns the formatter for a column of keys. Days that all begin a month are written as months.
 * Underscores become spaces, unless two values could then look alike.
 */
export const keyWriter = ({ columns, rows }: AnswerTable, index: number): ((value: AnswerValue) => string) => {
  const column = columns[index]!;
  const keys = rows.map(({ values }) => values[index]).filter((value) => value !== TOTAL);
  const texts = keys.filter((value) => typeof value === 'string');
  const areDays = column.type === 'date' && texts.every((day) => DAY.test(day));
  const areMonths = new Set(texts).size > 1 && texts.every((day) => day.endsWith('-01'));
  const areNames = texts.every((text) => SNAKE_CASE.test(text));
  return (value) => {
    if (value === null) return NO_VALUE;
    if (value === TOTAL) return TOTAL;
    if (typeof value === 'string' && areNames) return humanize(value);
    if (typeof value === 'string' && areDays) return dateText(value, areMonths);
    if (typeof value === 'number' && column.currency !== undefined)
      return formatValue(value, column, { minimumFractionDigits: 2, trailingZeroDisplay: 'stripIfInteger' });
    return String(isNoised(value) ? value.value : value);
  };
};

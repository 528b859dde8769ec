/**
 * Parses a number or a day as an import would, so that a guess can try many formats without a
 * database. `packages/ingest/src/staging/columns.test.ts` checks that both parsers agree.
 */
import { dayReader } from './days.ts';
import { isFloat, isTime, type ImportField } from './fields.ts';
import {
  ambiguousPattern,
  amountPattern,
  beyondDigits,
  COMPACT_DAY,
  COUNT,
  CURRENCY_SIGN,
  NUMERIC_DATE_FORMATS,
  decimalMark,
  FLOAT_RELATIVE_TOLERANCE,
  FLOAT_ABSOLUTE_TOLERANCE,
  floatPattern,
  formsOf,
  isAmount,
  ISO_DAY,
  NEGATIVE,
  SHORTENED,
  INTEGER_PATTERN,
  type CellFormat,
} from './spelling.ts';

export type CellReading = CellFormat & Pick<ImportField, 'kind' | 'places'>;
/** Returns the value as it is stored, or undefined if an import would refuse the cell. */
export type CellParser = (text: string) => string | undefined;

export const fullMatchRegex = (pattern: string): RegExp => new RegExp(`^(?:${pattern})$`);
const checkedInt64 = (value: bigint): string | undefined =>
  BigInt.asIntN(64, value) === value ? String(value) : undefined;

/**
 * Multiplies a float by 10 to the `scale`, to get an integer. If a fraction remains that is larger
 * than floating-point error, the cell is refused unless `round` is set.
 */
const floatReader =
  ({ scale = 0, round }: CellReading): CellParser =>
  (text) => {
    const scaled = Number(text) * 10 ** scale;
    if (!Number.isFinite(scaled)) return undefined;
    const tolerance = scale === 0 ? 0 : FLOAT_ABSOLUTE_TOLERANCE + FLOAT_RELATIVE_TOLERANCE * Math.abs(scaled);
    if (Math.abs(scaled - Math.round(scaled)) <= tolerance) return checkedInt64(BigInt(Math.round(scaled)));
    return round ? checkedInt64(BigInt(Math.sign(scaled) * Math.round(Math.abs(scaled) + tolerance))) : undefined;
  };

/** Reads digits exactly, as in `-1,234.50 €`. With scale 2, that gives -123450. */
const amountReader = (reading: CellReading): CellParser => {
  const { scale = 0, decimal, currency } = reading;
  const shape = fullMatchRegex(isAmount(reading) ? amountPattern(reading) : INTEGER_PATTERN);
  const ambiguous = fullMatchRegex(ambiguousPattern(reading));
  const negative = new RegExp(NEGATIVE);
  const nonDigits = new RegExp(beyondDigits(reading), 'g');
  const currencySign = new RegExp(CURRENCY_SIGN);
  return (text) => {
    if (!shape.test(text)) return undefined;
    if (decimal === undefined && ambiguous.test(text)) return undefined;
    if (currency !== undefined) {
      const writtenCurrency = currencySign.exec(text)?.[0];
      if (writtenCurrency !== undefined && writtenCurrency !== currency) return undefined;
    }
    const [whole = '', fraction = ''] = text.replaceAll(nonDigits, '').split(decimalMark(reading));
    // Keep `scale` places, and round half away from zero by the next digit.
    const truncated = BigInt(whole + fraction.padEnd(scale, '0').slice(0, scale));
    const nextDigit = fraction[scale] ?? '0';
    const rounded = nextDigit >= '5' ? truncated + 1n : truncated;
    return checkedInt64(negative.test(text) ? -rounded : rounded);
  };
};

/**
 * Chooses the parser by the column's DuckDB type. A text may be an amount, or a float as programs
 * print it. A number that a spreadsheet has shortened, such as 1.23457E+11, is refused.
 */
const numberReader = (reading: CellReading, type: string): CellParser => {
  const { scale = 0 } = reading;
  if (type === 'BOOLEAN') return (text) => (text === 'true' ? String(10 ** scale) : '0');
  if (isFloat(type)) return floatReader(reading);
  if (type !== 'VARCHAR') return amountReader({ ...reading, decimal: 'point' });

  const readFloat = floatReader(reading);
  const readAmount = amountReader(reading);
  const printedFloat = fullMatchRegex(floatPattern(reading));
  const shortened = fullMatchRegex(SHORTENED);
  return (text) => {
    if (!printedFloat.test(text)) return readAmount(text);
    return shortened.test(text) ? undefined : readFloat(text.replace(',', '.'));
  };
};

const ISO_DAY_LENGTH = 'YYYY-MM-DD'.length;
const COMPACT_DAY_LENGTH = 'YYYYMMDD'.length;
const isoDay = dayReader('%Y-%m-%d');

const dateReader = ({ dateFormat, latestYear }: CellReading, type: string): CellParser => {
  const isIso = isTime(type) || (type === 'VARCHAR' && dateFormat === undefined);
  if (isIso) {
    const iso = fullMatchRegex(ISO_DAY);
    return (text) => (iso.test(text) ? isoDay(text.slice(0, ISO_DAY_LENGTH)) : undefined);
  }
  const format = dateFormat ?? COMPACT_DAY;
  const numericFormat = NUMERIC_DATE_FORMATS.get(format);
  if (numericFormat) {
    // The cell counts units of `unit` milliseconds, and has the value `zero` at the start of 1970.
    const count = fullMatchRegex(COUNT);
    return (text) => {
      if (!count.test(text)) return undefined;
      const date = new Date((Number(text) - numericFormat.zero) * numericFormat.unit);
      return Number.isNaN(date.getTime()) ? undefined : isoDay(date.toISOString().slice(0, ISO_DAY_LENGTH));
    };
  }
  const readers = formsOf(format).map((form) => dayReader(form, latestYear));
  return (text) => {
    if (format === COMPACT_DAY && text.length !== COMPACT_DAY_LENGTH) return undefined;
    return readers.map((read) => read(text)).find(Boolean);
  };
};

/** A cache, because a wide file would compile the same patterns for each column. */
const parsers = new Map<string, CellParser>();
/**
 * Returns a parser for the normalized cells of a column of `type`. A time gives its day as written.
 */
export const cellReader = (reading: CellReading, type = 'VARCHAR'): CellParser => {
  const key = JSON.stringify([reading, type]);
  const cached = parsers.get(key);
  if (cached) return cached;
  const parse = reading.kind === 'integer' ? numberReader(reading, type) : dateReader(reading, type);
  parsers.set(key, parse);
  return parse;
};

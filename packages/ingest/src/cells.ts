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

/** Scales a float to an integer. A remainder beyond the float's own error needs `round`. */
const floatReader =
  ({ scale = 0, round }: CellReading): CellParser =>
  (text) => {
    const scaled = Number(text) * 10 ** scale;
    if (!Number.isFinite(scaled)) return undefined;
    const tolerance = scale === 0 ? 0 : FLOAT_ABSOLUTE_TOLERANCE + FLOAT_RELATIVE_TOLERANCE * Math.abs(scaled);
    if (Math.abs(scaled - Math.round(scaled)) <= tolerance) return checkedInt64(BigInt(Math.round(scaled)));
    return round ? checkedInt64(BigInt(Math.sign(scaled) * Math.round(Math.abs(scaled) + tolerance))) : undefined;
  };
const numberReader = (field: CellReading, type: string): CellParser => {
  const scale = field.scale ?? 0;
  if (type === 'BOOLEAN') return (text) => String(Number(text === 'true') * 10 ** scale);
  const float = floatReader(field);
  if (isFloat(type)) return float;
  const printedFloat = fullMatchRegex(floatPattern(field));
  const shortened = fullMatchRegex(SHORTENED);
  const reading = type === 'VARCHAR' ? field : ({ ...field, decimal: 'point' } as const);
  const shape = fullMatchRegex(isAmount(reading) ? amountPattern(reading) : INTEGER_PATTERN);
  const ambiguous = fullMatchRegex(ambiguousPattern(field));
  const negative = new RegExp(NEGATIVE);
  const nonDigits = new RegExp(beyondDigits(reading), 'g');
  const currencySign = new RegExp(CURRENCY_SIGN);
  return (text) => {
    if (type === 'VARCHAR' && printedFloat.test(text))
      return shortened.test(text) ? undefined : float(text.replace(',', '.'));
    if (!shape.test(text) || (reading.decimal === undefined && ambiguous.test(text))) return undefined;
    if (field.currency !== undefined && (currencySign.exec(text)?.[0] ?? field.currency) !== field.currency)
      return undefined;
    const [whole = '', fraction = ''] = text.replaceAll(nonDigits, '').split(decimalMark(reading));
    // Keep `scale` places, and round half away from zero by the next digit.
    const rounded = BigInt(whole + fraction.padEnd(scale, '0').slice(0, scale)) + BigInt(fraction[scale]! >= '5');
    return checkedInt64(negative.test(text) ? -rounded : rounded);
  };
};

const isoDay = dayReader('%Y-%m-%d');
const dateReader = ({ dateFormat, latestYear }: CellReading, type: string): CellParser => {
  const format = isTime(type) ? undefined : (dateFormat ?? (type === 'VARCHAR' ? undefined : COMPACT_DAY));
  if (format === undefined) {
    const iso = fullMatchRegex(ISO_DAY);
    return (text) => (iso.test(text) ? isoDay(text.slice(0, 10)) : undefined);
  }
  const numericFormat = NUMERIC_DATE_FORMATS.get(format);
  if (numericFormat) {
    const count = fullMatchRegex(COUNT);
    const instantOf = (text: string): string | null =>
      new Date((Number(text) - numericFormat.zero) * numericFormat.unit).toJSON();
    return (text) => (count.test(text) ? isoDay(instantOf(text)?.slice(0, 10) ?? '') : undefined);
  }
  const readers = formsOf(format).map((form) => dayReader(form, latestYear));
  const read: CellParser = (text) => readers.map((reader) => reader(text)).find(Boolean);
  return (text) => (format === COMPACT_DAY && text.length !== 8 ? undefined : read(text));
};

/** A cache, because a wide file would compile the same patterns for each column. */
const parsers = new Map<string, CellParser>();
/**
 * Returns a parser for the normalized cells of a column of `type`. A time gives its day as written.
 */
export const cellReader = (reading: CellReading, type = 'VARCHAR'): CellParser => {
  const key = JSON.stringify([reading, type]);
  const parse = parsers.get(key) ?? (reading.kind === 'integer' ? numberReader : dateReader)(reading, type);
  parsers.set(key, parse);
  return parse;
};

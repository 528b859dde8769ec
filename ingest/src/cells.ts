/**
 * Parses a cell as a Vault would, without a database. `vault/src/import/cells.test.ts` checks that
 * both parsers agree.
 */
import { dayIn, localTimeReader, type LocalTime } from './days.ts';
import {
  maxExactInteger,
  hasFractions,
  INSTANT_TYPE,
  isFloat,
  isTime,
  MAX_NAME_LENGTH,
  MAX_TEXT_LENGTH,
  NOT_BOOLEAN,
  NOT_MISSING,
  NOT_ROUNDED,
  notRoundedMessage,
  shortYearMessage,
  type ImportField,
  type UnmatchedReason,
  movesEveryOffset,
} from './fields.ts';
import { readIdentifier } from './identifiers.ts';
import {
  ADDRESS,
  ambiguousPattern,
  FALSE_WORDS,
  TRUE_WORDS,
  amountPattern,
  beyondDigits,
  COMPACT_DAY,
  COUNT,
  CURRENCY_SIGN,
  dayMarkers,
  NUMERIC_DATE_FORMATS,
  decimalMark,
  FLOAT_RELATIVE_TOLERANCE,
  FLOAT_ABSOLUTE_TOLERANCE,
  floatPattern,
  isAmount,
  ISO_DAY,
  NEGATIVE,
  offsetPatterns,
  ROUNDED,
  SHORTENED,
  INTEGER_PATTERN,
} from './spelling.ts';
import { dayOfTimestamp, timestampReader, offsetIn } from './times.ts';

export interface CellProblem {
  readonly reason: UnmatchedReason;
  /** Describes the expected value, if the field's usual description does not apply. */
  readonly says?: string;
}
type CellParser = (text: string) => string | CellProblem;
const MALFORMED: CellProblem = { reason: 'TypeInvalid' };
const OUT_OF_RANGE: CellProblem = { reason: 'OutOfRange' };
export const fullMatchRegex = (pattern: string): RegExp => new RegExp(`^(?:${pattern})$`);
const checkedInt64 = (value: bigint): string | CellProblem =>
  BigInt.asIntN(64, value) === value ? String(value) : OUT_OF_RANGE;

const readBoolean: CellParser = (text) => {
  if (TRUE_WORDS.includes(text.toLowerCase())) return '1';
  return FALSE_WORDS.includes(text.toLowerCase()) ? '0' : MALFORMED;
};
const floatReader = (field: ImportField): CellParser => {
  const scale = field.scale ?? 0;
  const tooFine = isAmount(field) ? { ...MALFORMED, says: notRoundedMessage(field) } : MALFORMED;
  return (text) => {
    const scaled = Number(text) * 10 ** scale;
    if (!Number.isFinite(scaled)) return MALFORMED;
    const slack = scale === 0 ? 0 : FLOAT_ABSOLUTE_TOLERANCE + FLOAT_RELATIVE_TOLERANCE * Math.abs(scaled);
    if (Math.abs(scaled - Math.round(scaled)) <= slack) return checkedInt64(BigInt(Math.round(scaled)));
    return field.round ? checkedInt64(BigInt(Math.sign(scaled) * Math.round(Math.abs(scaled) + slack))) : tooFine;
  };
};
const numberReader = (field: ImportField, type: string): CellParser => {
  const scale = field.scale ?? 0;
  if (type === 'BOOLEAN') return (text) => String(Number(text === 'true') * 10 ** scale);
  const float = floatReader(field);
  if (isFloat(type)) return float;
  const [printed, shortened] = [fullMatchRegex(floatPattern(field)), fullMatchRegex(SHORTENED)];
  const reading = type === 'VARCHAR' ? field : ({ ...field, decimal: 'point' } as const);
  const shape = fullMatchRegex(isAmount(reading) ? amountPattern(reading) : INTEGER_PATTERN);
  const anyPlaces = isAmount(field) ? fullMatchRegex(amountPattern({ ...reading, round: true })) : undefined;
  const [ambiguous, negative] = [fullMatchRegex(ambiguousPattern(field)), new RegExp(NEGATIVE)];
  const [others, sign] = [new RegExp(beyondDigits(reading), 'g'), new RegExp(CURRENCY_SIGN)];
  return (text) => {
    if (type === 'VARCHAR' && printed.test(text))
      return shortened.test(text) ? { ...MALFORMED, says: NOT_ROUNDED } : float(text.replace(',', '.'));
    if (reading.decimal === undefined && ambiguous.test(text)) return MALFORMED;
    if (!isAmount(field) && !shape.test(text) && readBoolean(text) !== MALFORMED)
      return { ...MALFORMED, says: NOT_BOOLEAN };
    if (!shape.test(text)) return anyPlaces?.test(text) ? { ...MALFORMED, says: notRoundedMessage(field) } : MALFORMED;
    if (field.currency !== undefined && (sign.exec(text)?.[0] ?? field.currency) !== field.currency)
      return { reason: 'ValueUnknown', says: `an amount in ${field.currency}` };
    const [whole = '', fraction = ''] = text.replaceAll(others, '').split(decimalMark(reading));
    const rounded = BigInt(whole + fraction.padEnd(scale, '0').slice(0, scale)) + BigInt(fraction[scale]! >= '5');
    return checkedInt64(negative.test(text) ? -rounded : rounded);
  };
};

const isoReader = (): ((text: string) => LocalTime | CellProblem) => {
  const [read, iso] = [localTimeReader('%Y-%m-%d'), fullMatchRegex(ISO_DAY)];
  return (text) => {
    if (!iso.test(text)) return MALFORMED;
    const [, hours = 0, minutes = 0] = /[T ](\d+):(\d+)/.exec(text) ?? [];
    const day = read(text.slice(0, 10))?.day;
    return day === undefined ? OUT_OF_RANGE : { day, minutes: Number(hours) * 60 + Number(minutes) };
  };
};
const formatReader = (format: string, latestYear?: number): ((text: string) => LocalTime | CellProblem) => {
  const [read, short] = [localTimeReader(format, latestYear), localTimeReader(format.replace('%Y', '%y'))];
  return (text) =>
    format === COMPACT_DAY && text.length !== 8
      ? MALFORMED
      : (read(text) ?? (short(text) ? { ...OUT_OF_RANGE, says: shortYearMessage(format) } : OUT_OF_RANGE));
};
const dateReader = (field: ImportField, type: string): CellParser => {
  const { dateFormat, timeZone } = field;
  const counted = isTime(type) ? undefined : NUMERIC_DATE_FORMATS.get(dateFormat);
  const dayAt = dayIn(counted?.instant === false ? undefined : timeZone);
  if (type === INSTANT_TYPE) return (text) => dayAt(Date.parse(text)) ?? OUT_OF_RANGE;
  if (counted) {
    const count = fullMatchRegex(COUNT);
    return (text) =>
      count.test(text) ? (dayAt(Math.floor((Number(text) - counted.zero) * counted.unit)) ?? OUT_OF_RANGE) : MALFORMED;
  }
  const format = isTime(type) ? undefined : (dateFormat ?? (type === 'VARCHAR' ? undefined : COMPACT_DAY));
  const read = format === undefined ? isoReader() : formatReader(format, field.latestYear);
  const { utc, other } = timeZone === undefined || type !== 'VARCHAR' ? {} : offsetPatterns(format);
  const withOffset = other !== undefined && movesEveryOffset(field) ? new RegExp(other) : undefined;
  const inUtc = utc === undefined ? undefined : new RegExp(utc);
  return (text) => {
    const time = read(text);
    if ('reason' in time) return time;
    const offset = withOffset?.test(text) ? offsetIn(text) : 0;
    if (offset === 0 && !inUtc?.test(text)) return time.day;
    return dayAt(Date.parse(time.day) + time.minutes * 60_000 - offset) ?? OUT_OF_RANGE;
  };
};
const textReader = ({ kind }: ImportField, type: string): CellParser => {
  const [address, rounded] = [fullMatchRegex(ADDRESS), fullMatchRegex(ROUNDED)];
  const max = kind === 'name' ? MAX_NAME_LENGTH : MAX_TEXT_LENGTH;
  return (text) => {
    if (kind === 'address') return address.test(text) ? text : MALFORMED;
    const inexact =
      hasFractions(type) &&
      (!/^-?\d+$/.test(text) || (isFloat(type) && Math.abs(Number(text)) >= maxExactInteger(type)));
    if ((kind !== 'part' && inexact) || (kind === 'name' && rounded.test(text)))
      return { ...MALFORMED, says: NOT_ROUNDED };
    return text.length > max && Array.from(text).length > max ? { reason: 'TooLong' } : text;
  };
};

const READERS: Partial<Record<ImportField['kind'], (field: ImportField, type: string) => CellParser>> = {
  integer: numberReader,
  boolean: () => readBoolean,
  date: dateReader,
  timestamp: timestampReader,
};

/**
 * Returns a parser for the normalized cells of a column of `type`, given as text. Null is a missing
 * value.
 */
export const cellReader = (
  field: ImportField,
  type: string,
): ((cell: string | null) => string | null | CellProblem) => {
  const { kind, identifier, values = [] } = field;
  const read = (READERS[kind] ?? textReader)(field, values.length > 0 ? 'VARCHAR' : type);
  const noDays = (kind === 'date' || kind === 'timestamp') && values.length === 0 ? dayMarkers(field.markers) : [];
  return (cell) => {
    const text = cell !== null && hasFractions(type) ? cell.replace(/\.0+$/, '') : cell;
    if (text === null || field.markers.includes(text))
      return kind === 'name' || kind === 'address' ? { reason: 'Missing', says: NOT_MISSING } : null;
    const meant = values.length > 0 ? values.find(({ from }) => from === text)?.to : text;
    const value = meant === undefined ? { reason: 'ValueUnknown' as const } : read(meant);
    if (identifier && typeof value === 'string') {
      const digest = readIdentifier(value, { ...field, identifier });
      return digest === null || typeof digest === 'string' ? digest : { ...MALFORMED, ...digest };
    }
    if (noDays.length === 0) return value;
    const own = kind === 'timestamp' && typeof value === 'string' ? dayOfTimestamp(value) : value;
    return noDays.some((day) => day === own || text.startsWith(day)) ? null : value;
  };
};

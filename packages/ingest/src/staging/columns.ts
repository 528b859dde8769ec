/**
 * SQL that parses a field's cells, with the checks in the order in which they apply. Nothing is
 * truncated or guessed. A decimal is rounded to its places, and an amount if the mapping says so.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import {
  ADDRESS,
  ambiguousPattern,
  amountPattern,
  beyondDigits,
  COMPACT_DAY,
  COUNT,
  CURRENCY_SIGN,
  dayMarkers,
  FALSE_WORDS,
  FLOAT_ABSOLUTE_TOLERANCE,
  FLOAT_RELATIVE_TOLERANCE,
  floatPattern,
  INTEGER_PATTERN,
  isAmount,
  ISO_DAY,
  NEGATIVE,
  NUMERIC_DATE_FORMATS,
  offsetPatterns,
  ROUNDED,
  SHORTENED,
  TRUE_WORDS,
} from '../spelling.ts';
import {
  hasFractions,
  INSTANT_TYPE,
  isFloat,
  isInteger,
  isTime,
  MAX_NAME_LENGTH,
  MAX_TEXT_LENGTH,
  maxExactInteger,
  movesEveryOffset,
  NOT_BOOLEAN,
  NOT_MISSING,
  NOT_ROUNDED,
  notRoundedMessage,
  shortYearMessage,
  type CellProblem,
  type ImportField,
} from '../fields.ts';
import { clockSql, offsetMicrosSql, strptimeSql } from './times.ts';

export interface CellCheck extends CellProblem {
  /** An SQL condition that holds if the cell is invalid. */
  readonly wrong: string;
  /** A more helpful message for those invalid cells of which the SQL condition `when` holds. */
  readonly special?: { readonly when: string; readonly says: string };
}
export interface FieldReader {
  /** The SQL expression of the parsed value. */
  readonly value: string;
  readonly checks: readonly CellCheck[];
}
export interface ExpectedField extends ImportField {
  /** Replaces `readField` for this field. */
  readonly read?: (type: string) => FieldReader;
}
/** Returns the SQL name of a field's normalized cell, which is NULL for a missing value. */
export const cellOf = (field: string): string => quoteIdentifier(`cell/${field}`);
export const regexMatchSql = (text: string, pattern: string): string =>
  `regexp_full_match(${text}, ${quoteLiteral(pattern)})`;
/** Builds an SQL condition that holds if `text` is one of `texts`. It tests the length first. */
export const among = (text: string, texts: readonly string[] = []): string => {
  if (texts.length === 0) return 'false';
  const longest = Math.max(...texts.map((one) => Buffer.byteLength(one)));
  return `(CASE WHEN strlen(${text}) <= ${longest} THEN list_contains([${texts.map(quoteLiteral).join(', ')}], ${text}) ELSE false END)`;
};
/** Builds the SQL that takes a timestamp without a zone for an instant in UTC. */
export const inUtcSql = (time: string): string => `make_timestamptz(epoch_us(${time}))`;
/**
 * Casts a cell to text. A code is the same whether a file stores it as 17 or, because the column
 * has gaps, as 17.0.
 */
export const asText = (cell: string, type: string): string =>
  hasFractions(type) ? `regexp_replace(${cell}::VARCHAR, '\\.0+$', '')` : `${cell}::VARCHAR`;

/**
 * Two SQL expressions: the value, which is NULL if it is out of range, and a condition that holds
 * if the cell is malformed.
 */
type ParsedSql = readonly [value: string, misshapen: string];
const floatOf = (field: ImportField, cell: string, type: string): ParsedSql => {
  const factor = 10 ** (field.scale ?? 0);
  // Convert through the shortest decimal text, or the FLOAT 4.99 would become 4.98999977.
  const scaled = `(${type === 'FLOAT' && factor > 1 ? `${cell}::VARCHAR` : cell}::DOUBLE * ${factor})`;
  const tolerance = factor > 1 ? `(${FLOAT_ABSOLUTE_TOLERANCE} + ${FLOAT_RELATIVE_TOLERANCE} * abs(${scaled}))` : '0';
  const isInexact = `abs(${scaled} - round(${scaled})) > ${tolerance}`;
  if (!field.round) return [`try_cast(${scaled} AS BIGINT)`, `NOT isfinite(${scaled}) OR ${isInexact}`];
  // The tolerance rounds 1.005 up, although it is a little less in binary.
  const nudged = `${scaled} + CASE WHEN ${isInexact} THEN sign(${scaled}) * ${tolerance} ELSE 0 END`;
  return [`try_cast(round(${nudged}) AS BIGINT)`, `NOT isfinite(${scaled})`];
};
/**
 * Builds the fast path for up to 15 digits. A double holds them, and parses faster than a DECIMAL.
 */
export const plainDecimalSql = (cell: string, scale: number): Readonly<Record<'isPlain' | 'value', string>> => ({
  isPlain: regexMatchSql(cell, `-?[0-9]{1,${15 - scale}}(\\.[0-9]{1,${scale}})?`),
  value: `(try_cast(${cell} AS DOUBLE) * ${10 ** scale})::BIGINT`,
});
/** Builds the SQL that reads a cell as an integer, multiplied by 10 to the field's scale. */
const numberOf = (field: ImportField, cell: string, type: string): ParsedSql => {
  if (isFloat(type)) return floatOf(field, cell, type);
  const { scale = 0, round = false } = field;
  const scaled = (number: string): string =>
    `try_cast(try_cast(${number} AS DECIMAL(${scale > 6 ? '28, 10' : '27, 7'})) * ${10 ** scale} AS BIGINT)`;
  const whole = `try_cast(${cell} AS BIGINT)`;
  if (type !== 'VARCHAR') {
    if (isInteger(type) || type === 'BOOLEAN') return [scale > 0 ? scaled(cell) : whole, 'false'];
    const rounded = `round(${cell}, ${scale})`;
    return round ? [scaled(rounded), 'false'] : [scale > 0 ? scaled(cell) : whole, `${cell} <> ${rounded}`];
  }
  // A text may be a printed float, an integer, or an amount with signs and grouping.
  const [float, isBadFloat] = floatOf(field, `try_cast(replace(${cell}, ',', '.') AS DOUBLE)`, 'DOUBLE');
  // Searching for a letter, like printing a number, is cheaper than a regular expression.
  const isPrintedFloat = `CASE WHEN strlen(${cell}) > 8 OR contains(${cell}, 'e') OR contains(${cell}, 'E') THEN ${regexMatchSql(cell, floatPattern(field))} END`;
  const orFloat = (value: string, misshapen: string): ParsedSql => [
    `CASE WHEN ${isPrintedFloat} THEN ${float} ELSE ${value} END`,
    `CASE WHEN ${isPrintedFloat} THEN ${isBadFloat} ELSE ${misshapen} END`,
  ];
  if (!isAmount(field))
    return orFloat(
      whole,
      `CASE WHEN ${whole}::VARCHAR = ${cell} THEN false ELSE NOT ${regexMatchSql(cell, INTEGER_PATTERN)} END`,
    );
  const bareNumber = `replace(regexp_replace(${cell}, ${quoteLiteral(beyondDigits(field))}, '', 'g'), ',', '.')`;
  // One more place decides the rounding. The cast would round further places first.
  const digits = round ? `regexp_replace(${bareNumber}, '(\\.[0-9]{${scale + 1}})[0-9]+', '\\1')` : bareNumber;
  const [value, misshapen] = orFloat(
    `${scaled(digits)} * CASE WHEN regexp_matches(${cell}, ${quoteLiteral(NEGATIVE)}) THEN -1 ELSE 1 END`,
    `NOT ${regexMatchSql(cell, amountPattern(field))} OR ${field.decimal === undefined ? regexMatchSql(cell, ambiguousPattern(field)) : 'false'}`,
  );
  if (field.places === undefined || field.decimal === 'comma') return [value, misshapen];
  const { isPlain, value: plain } = plainDecimalSql(cell, scale);
  return [
    `CASE WHEN ${isPlain} THEN ${plain} ELSE ${value} END`,
    `CASE WHEN ${isPlain} THEN false ELSE ${misshapen} END`,
  ];
};
/** Builds a condition that holds if a well-formed amount has places beyond its scale. */
export const isInexactSql = (field: ImportField, cell: string, type: string): string =>
  `(${numberOf({ ...field, round: false, scale: field.scale ?? 0 }, cell, type)[1]})`;
/** Builds the SQL of an amount's currency sign, which is empty or NULL if there is none. */
export const currencySql = (cell: string): string =>
  `CASE WHEN try_cast(${cell} AS DOUBLE) IS NULL THEN regexp_extract(${cell}, ${quoteLiteral(CURRENCY_SIGN)}) END`;

/**
 * Builds the SQL that reads a cell as a day. An instant in UTC has its day in the mapping's time
 * zone. So has a time with another offset, in the field of a table's file. Any other time has the
 * day as written.
 */
const dateOf = (field: ImportField, cell: string, type: string): ParsedSql => {
  const { dateFormat, timeZone } = field;
  const dayInZone = (instant: string): string => `try(timezone(${quoteLiteral(timeZone ?? 'UTC')}, ${instant})::DATE)`;
  if (isTime(type)) return [type === INSTANT_TYPE ? dayInZone(cell) : `${cell}::DATE`, 'false'];
  const text = asText(cell, type);
  const numericFormat = NUMERIC_DATE_FORMATS.get(dateFormat);
  if (numericFormat) {
    const micros = `try_cast(floor((try_cast(${text} AS DOUBLE) - ${numericFormat.zero}) * ${numericFormat.unit}) * 1000 AS BIGINT)`;
    return [
      numericFormat.instant ? dayInZone(`make_timestamptz(${micros})`) : `try(make_timestamp(${micros})::DATE)`,
      `NOT ${regexMatchSql(text, COUNT)}`,
    ];
  }
  const format = dateFormat ?? (type === 'VARCHAR' ? undefined : COMPACT_DAY);
  const { utc, other } = timeZone === undefined || type !== 'VARCHAR' ? {} : offsetPatterns(format);
  const whenOffset = (time: string): string =>
    other !== undefined && movesEveryOffset(field)
      ? `WHEN strlen(${text}) > 10 AND regexp_matches(${text}, ${quoteLiteral(other)}) THEN ${dayInZone(`make_timestamptz(epoch_us(${time}) - ${offsetMicrosSql(text)})`)}`
      : '';
  const moved = (day: string, time: string): string =>
    utc === undefined
      ? day
      : `CASE WHEN strlen(${text}) > 10 AND regexp_matches(${text}, ${quoteLiteral(utc)}) THEN ${dayInZone(inUtcSql(time))} ${whenOffset(time)} ELSE ${day} END`;
  if (format === undefined) {
    const day = `try_cast(CASE WHEN strlen(${text}) > 10 THEN left(${text}, 10) ELSE ${text} END AS DATE)`;
    return [
      moved(day, `${day} + try_cast(regexp_extract(${text}, '[T ]([0-9]+:[0-9]+)', 1) AS TIME)`),
      `CASE WHEN ${day}::VARCHAR = ${text} AND strlen(${text}) = 10 THEN false ELSE NOT ${regexMatchSql(text, ISO_DAY)} END`,
    ];
  }
  const time = strptimeSql(text, format, field.latestYear);
  return [moved(`${time}::DATE`, time), format === COMPACT_DAY ? `strlen(${text}) <> 8` : 'false'];
};
const textOf = ({ kind }: ImportField, cell: string, type: string): FieldReader => {
  const value = asText(cell, type);
  const checks: CellCheck[] = [];
  const rejectAsRounded = (wrong: string) => checks.push({ reason: 'TypeInvalid', wrong, says: NOT_ROUNDED });
  if (kind === 'name' || kind === 'address')
    checks.push({ reason: 'Missing', wrong: `${cell} IS NULL`, says: NOT_MISSING });
  if (kind === 'address')
    return { value, checks: [...checks, { reason: 'TypeInvalid', wrong: `NOT ${regexMatchSql(value, ADDRESS)}` }] };
  if (kind !== 'part' && hasFractions(type))
    rejectAsRounded(`${cell} <> floor(${cell})${isFloat(type) ? ` OR abs(${cell}) >= ${maxExactInteger(type)}` : ''}`);
  if (type !== 'VARCHAR') return { value, checks };
  if (kind === 'name') rejectAsRounded(`CASE WHEN contains(${value}, '+') THEN ${regexMatchSql(value, ROUNDED)} END`);
  const max = kind === 'name' ? MAX_NAME_LENGTH : MAX_TEXT_LENGTH;
  return {
    value,
    checks: [...checks, { reason: 'TooLong', wrong: `strlen(${value}) > ${max} AND length(${value}) > ${max}` }],
  };
};
const booleanReader = (_field: ImportField, cell: string, type: string): FieldReader => {
  const isAmong = (words: readonly string[]): string =>
    `list_contains([${words.map(quoteLiteral).join(', ')}], lower(${asText(cell, type)}))`;
  const value =
    type === 'BOOLEAN'
      ? `${cell}::BIGINT`
      : `(CASE WHEN ${isAmong(TRUE_WORDS)} THEN 1 WHEN ${isAmong(FALSE_WORDS)} THEN 0 END)::BIGINT`;
  return { value, checks: [{ reason: 'TypeInvalid', wrong: `${cell} IS NOT NULL AND ${value} IS NULL` }] };
};
const numberReader = (field: ImportField, cell: string, type: string): FieldReader => {
  const [value, misshapen] = numberOf(field, cell, type);
  const isMalformed = `${cell} IS NOT NULL AND (${misshapen})`;
  const checks: CellCheck[] = [];
  if (type === 'VARCHAR') {
    const wrong = `CASE WHEN contains(${cell}, '+') THEN ${regexMatchSql(cell, SHORTENED)} END`;
    checks.push({ reason: 'TypeInvalid', wrong, says: NOT_ROUNDED });
  }
  const canRound = `NOT (${numberOf({ ...field, round: true }, cell, type)[1]})`;
  const tooFine = { when: canRound, says: notRoundedMessage(field) };
  const isWord = { when: `${booleanReader(field, cell, type).value} IS NOT NULL`, says: NOT_BOOLEAN };
  checks.push({ reason: 'TypeInvalid', wrong: isMalformed, special: isAmount(field) ? tooFine : isWord });
  if (field.currency !== undefined && type === 'VARCHAR') {
    const wrong = `${currencySql(cell)} NOT IN ('', ${quoteLiteral(field.currency)})`;
    checks.push({ reason: 'ValueUnknown', wrong, says: `an amount in ${field.currency}` });
  }
  return { value, checks: [...checks, { reason: 'OutOfRange', wrong: `${cell} IS NOT NULL AND ${value} IS NULL` }] };
};
/** Reads a date or a timestamp. */
const dateReader = (field: ImportField, given: string, type: string): FieldReader => {
  const parse = (cell: string): ParsedSql =>
    field.kind === 'date' ? dateOf(field, cell, type) : clockSql(field, { cell, text: asText(cell, type), type });
  const missingDays = field.values?.length ? '' : dayMarkers(field.markers).map(quoteLiteral).join(', ');
  const isNone = `left(${given}::VARCHAR, 10) IN (${missingDays}) OR (${parse(given)[0]})::DATE::VARCHAR IN (${missingDays})`;
  const cell = missingDays === '' ? given : `(CASE WHEN (${isNone}) IS NOT TRUE THEN ${given} END)`;
  const [parsed, misshapen] = parse(cell);
  const day = field.kind === 'date' ? parsed : `(${parsed})::DATE`;
  const { dateFormat = '' } = field;
  // A two-digit year parsed as %Y would fall before the year 1000.
  const shortYear = { when: `${day} < DATE '0100-01-01'`, says: shortYearMessage(dateFormat) };
  return {
    value: field.kind === 'date' ? parsed : `epoch_us(${parsed})`,
    checks: [
      { reason: 'TypeInvalid', wrong: `${cell} IS NOT NULL AND (${misshapen})` },
      // These values are well formed but out of range, such as March 32.
      {
        reason: 'OutOfRange',
        wrong: `${cell} IS NOT NULL AND (${day} BETWEEN DATE '1000-01-01' AND DATE '9999-12-31') IS NOT TRUE`,
        ...(type === 'VARCHAR' && dateFormat.includes('%Y') && { special: shortYear }),
      },
    ],
  };
};
const valueOf = (field: ImportField, cell: string, type: string): FieldReader => {
  if (field.kind === 'integer') return numberReader(field, cell, type);
  if (field.kind === 'boolean') return booleanReader(field, cell, type);
  return (field.kind === 'date' || field.kind === 'timestamp' ? dateReader : textOf)(field, cell, type);
};

/** Builds the SQL of what a text stands for. */
export const meantSql = (text: string, values: NonNullable<ImportField['values']>, otherwise = 'NULL'): string =>
  `(CASE ${text} ${values.map(({ from, to }) => `WHEN ${quoteLiteral(from)} THEN ${quoteLiteral(to)}`).join(' ')} ELSE ${otherwise} END)`;

/** Builds the reader of a field from a column of `type`. */
export const readField = (field: ImportField, type: string): FieldReader => {
  const cell = cellOf(field.name);
  if (!field.values?.length) return valueOf(field, cell, type);
  const meant = meantSql(asText(cell, type), field.values);
  const { value, checks } = valueOf(field, meant, 'VARCHAR');
  return { value, checks: [{ reason: 'ValueUnknown', wrong: `${cell} IS NOT NULL AND ${meant} IS NULL` }, ...checks] };
};

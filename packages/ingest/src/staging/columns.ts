/**
 * SQL that parses a field's cells, with the checks in the order in which they apply. Nothing is
 * truncated or guessed. A decimal is rounded to its places, and an amount if the mapping says so.
 * Throughout, `cell` is an SQL expression and `type` is its DuckDB type. A number is stored as an
 * integer, multiplied by 10 to the field's `scale`: with scale 2, 4.99 becomes 499.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import {
  ADDRESS,
  ambiguousPattern,
  amountPattern,
  beyondDigits,
  CURRENCY_SIGN,
  dayMarkers,
  FALSE_WORDS,
  FLOAT_ABSOLUTE_TOLERANCE,
  FLOAT_RELATIVE_TOLERANCE,
  floatPattern,
  INTEGER_PATTERN,
  isAmount,
  NEGATIVE,
  ROUNDED,
  SHORTENED,
  TRUE_WORDS,
} from '../spelling.ts';
import {
  hasFractions,
  isFloat,
  isInteger,
  MAX_NAME_LENGTH,
  MAX_TEXT_LENGTH,
  maxExactInteger,
  NOT_BOOLEAN,
  NOT_MISSING,
  NOT_ROUNDED,
  notRoundedMessage,
  shortYearMessage,
  type CellProblem,
  type ImportField,
} from '../fields.ts';
import { daySql, timestampSql, type ParsedSql } from './times.ts';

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

/** Chooses between two ways to parse a cell. */
const parsedIf = (condition: string, ifTrue: ParsedSql, otherwise: ParsedSql): ParsedSql => ({
  value: `CASE WHEN ${condition} THEN ${ifTrue.value} ELSE ${otherwise.value} END`,
  isMalformed: `CASE WHEN ${condition} THEN ${ifTrue.isMalformed} ELSE ${otherwise.isMalformed} END`,
});

const floatSql = (field: ImportField, cell: string, type: string): ParsedSql => {
  const factor = 10 ** (field.scale ?? 0);
  // Convert through the shortest decimal text, or the FLOAT 4.99 would become 4.98999977.
  const source = type === 'FLOAT' && factor > 1 ? `${cell}::VARCHAR` : cell;
  const scaled = `(${source}::DOUBLE * ${factor})`;
  const tolerance = factor > 1 ? `(${FLOAT_ABSOLUTE_TOLERANCE} + ${FLOAT_RELATIVE_TOLERANCE} * abs(${scaled}))` : '0';
  const isInexact = `abs(${scaled} - round(${scaled})) > ${tolerance}`;
  if (!field.round)
    return { value: `try_cast(${scaled} AS BIGINT)`, isMalformed: `NOT isfinite(${scaled}) OR ${isInexact}` };
  // The tolerance rounds 1.005 up, although it is a little less in binary.
  const nudged = `${scaled} + CASE WHEN ${isInexact} THEN sign(${scaled}) * ${tolerance} ELSE 0 END`;
  return { value: `try_cast(round(${nudged}) AS BIGINT)`, isMalformed: `NOT isfinite(${scaled})` };
};
/**
 * Builds the fast path for up to 15 digits. A double holds them, and parses faster than a DECIMAL.
 */
export const plainDecimalSql = (cell: string, scale: number): Readonly<Record<'isPlain' | 'value', string>> => ({
  isPlain: regexMatchSql(cell, `-?[0-9]{1,${15 - scale}}(\\.[0-9]{1,${scale}})?`),
  value: `(try_cast(${cell} AS DOUBLE) * ${10 ** scale})::BIGINT`,
});

/** Multiplies by 10 to the scale, exactly. The DECIMAL has a spare place for the rounding. */
const scaledSql = (number: string, scale: number): string => {
  const decimal = scale > 6 ? 'DECIMAL(28, 10)' : 'DECIMAL(27, 7)';
  return `try_cast(try_cast(${number} AS ${decimal}) * ${10 ** scale} AS BIGINT)`;
};

/** Parses a cell whose type is an integer, a boolean or a DECIMAL. */
const exactNumberSql = ({ scale = 0, round }: ImportField, cell: string, type: string): ParsedSql => {
  const value = scale > 0 ? scaledSql(cell, scale) : `try_cast(${cell} AS BIGINT)`;
  if (isInteger(type) || type === 'BOOLEAN') return { value, isMalformed: 'false' };
  const rounded = `round(${cell}, ${scale})`;
  if (round) return { value: scaledSql(rounded, scale), isMalformed: 'false' };
  return { value, isMalformed: `${cell} <> ${rounded}` };
};

const integerTextSql = (cell: string): ParsedSql => {
  const plain = `try_cast(${cell} AS BIGINT)`;
  const value = `coalesce(${plain}, try_cast(replace(${cell}, '''', '') AS BIGINT))`;
  // Printing the number is cheaper than a regular expression.
  const isMalformed = `CASE WHEN ${plain}::VARCHAR = ${cell} THEN false ELSE NOT ${regexMatchSql(cell, INTEGER_PATTERN)} END`;
  return { value, isMalformed };
};

/** Parses a text with signs and grouping, such as `-$1,234.50`. */
const amountTextSql = (field: ImportField, cell: string): ParsedSql => {
  const { scale = 0, round } = field;
  const bareNumber = `replace(regexp_replace(${cell}, ${quoteLiteral(beyondDigits(field))}, '', 'g'), ',', '.')`;
  // One more place decides the rounding. The cast would round further places first.
  const digits = round ? `regexp_replace(${bareNumber}, '(\\.[0-9]{${scale + 1}})[0-9]+', '\\1')` : bareNumber;
  const sign = `CASE WHEN regexp_matches(${cell}, ${quoteLiteral(NEGATIVE)}) THEN -1 ELSE 1 END`;
  const isAmbiguous = field.decimal === undefined ? regexMatchSql(cell, ambiguousPattern(field)) : 'false';
  return {
    value: `${scaledSql(digits, scale)} * ${sign}`,
    isMalformed: `NOT ${regexMatchSql(cell, amountPattern(field))} OR ${isAmbiguous}`,
  };
};

/** Parses a text such as `1e+05` as a float, and any other by `otherwise`. */
const printedFloatOr = (field: ImportField, cell: string, otherwise: ParsedSql): ParsedSql => {
  // Searching for a letter is cheaper than a regular expression.
  const mayBeFloat = `strlen(${cell}) > 8 OR contains(${cell}, 'e') OR contains(${cell}, 'E')`;
  const isPrintedFloat = `CASE WHEN ${mayBeFloat} THEN ${regexMatchSql(cell, floatPattern(field))} END`;
  const float = floatSql(field, `try_cast(replace(${cell}, ',', '.') AS DOUBLE)`, 'DOUBLE');
  return parsedIf(isPrintedFloat, float, otherwise);
};

/** Builds the SQL that reads a cell as an integer, multiplied by 10 to the field's scale. */
const numberSql = (field: ImportField, cell: string, type: string): ParsedSql => {
  if (isFloat(type)) return floatSql(field, cell, type);
  if (type !== 'VARCHAR') return exactNumberSql(field, cell, type);
  if (!isAmount(field)) return printedFloatOr(field, cell, integerTextSql(cell));
  const amount = printedFloatOr(field, cell, amountTextSql(field, cell));
  if (field.places === undefined || field.decimal === 'comma') return amount;
  const { isPlain, value } = plainDecimalSql(cell, field.scale ?? 0);
  return parsedIf(isPlain, { value, isMalformed: 'false' }, amount);
};

/** Builds a condition that holds if a well-formed amount has places beyond its scale. */
export const isInexactSql = (field: ImportField, cell: string, type: string): string =>
  `(${numberSql({ ...field, round: false, scale: field.scale ?? 0 }, cell, type).isMalformed})`;
/** Builds the SQL of an amount's currency sign, which is empty or NULL if there is none. */
export const currencySql = (cell: string): string =>
  `CASE WHEN try_cast(${cell} AS DOUBLE) IS NULL THEN regexp_extract(${cell}, ${quoteLiteral(CURRENCY_SIGN)}) END`;

/**
 * Reads a cell as text. The kind `name` is a person's id or a key, which must be present and must
 * not have lost digits. A `part` is other text such as a further key column, and may have a
 * fraction. An `address` is that of the data's producer.
 */
const textReader = ({ kind }: ImportField, cell: string, type: string): FieldReader => {
  const value = asText(cell, type);
  const missing: CellCheck = { reason: 'Missing', wrong: `${cell} IS NULL`, says: NOT_MISSING };
  if (kind === 'address')
    return { value, checks: [missing, { reason: 'TypeInvalid', wrong: `NOT ${regexMatchSql(value, ADDRESS)}` }] };

  const checks: CellCheck[] = kind === 'name' ? [missing] : [];
  if (kind !== 'part' && hasFractions(type)) {
    let wrong = `${cell} <> floor(${cell})`;
    if (isFloat(type)) wrong += ` OR abs(${cell}) >= ${maxExactInteger(type)}`;
    checks.push({ reason: 'TypeInvalid', wrong, says: NOT_ROUNDED });
  }
  if (type !== 'VARCHAR') return { value, checks };
  if (kind === 'name') {
    const wrong = `CASE WHEN contains(${value}, '+') THEN ${regexMatchSql(value, ROUNDED)} END`;
    checks.push({ reason: 'TypeInvalid', wrong, says: NOT_ROUNDED });
  }
  const max = kind === 'name' ? MAX_NAME_LENGTH : MAX_TEXT_LENGTH;
  // In DuckDB, `strlen` counts bytes and `length` counts characters.
  checks.push({ reason: 'TooLong', wrong: `strlen(${value}) > ${max} AND length(${value}) > ${max}` });
  return { value, checks };
};

const booleanReader = (cell: string, type: string): FieldReader => {
  const isAmong = (words: readonly string[]): string =>
    `list_contains([${words.map(quoteLiteral).join(', ')}], lower(${asText(cell, type)}))`;
  const value =
    type === 'BOOLEAN'
      ? `${cell}::BIGINT`
      : `(CASE WHEN ${isAmong(TRUE_WORDS)} THEN 1 WHEN ${isAmong(FALSE_WORDS)} THEN 0 END)::BIGINT`;
  return { value, checks: [{ reason: 'TypeInvalid', wrong: `${cell} IS NOT NULL AND ${value} IS NULL` }] };
};
const numberReader = (field: ImportField, cell: string, type: string): FieldReader => {
  const { value, isMalformed } = numberSql(field, cell, type);
  const checks: CellCheck[] = [];
  if (type === 'VARCHAR') {
    const wrong = `CASE WHEN contains(${cell}, '+') THEN ${regexMatchSql(cell, SHORTENED)} END`;
    checks.push({ reason: 'TypeInvalid', wrong, says: NOT_ROUNDED });
  }
  const canRound = `NOT (${numberSql({ ...field, round: true }, cell, type).isMalformed})`;
  const tooFine = { when: canRound, says: notRoundedMessage(field) };
  const isWord = { when: `${booleanReader(cell, type).value} IS NOT NULL`, says: NOT_BOOLEAN };
  checks.push({
    reason: 'TypeInvalid',
    wrong: `${cell} IS NOT NULL AND (${isMalformed})`,
    special: isAmount(field) ? tooFine : isWord,
  });
  if (field.currency !== undefined && type === 'VARCHAR') {
    const wrong = `${currencySql(cell)} NOT IN ('', ${quoteLiteral(field.currency)})`;
    checks.push({ reason: 'ValueUnknown', wrong, says: `an amount in ${field.currency}` });
  }
  return { value, checks: [...checks, { reason: 'OutOfRange', wrong: `${cell} IS NOT NULL AND ${value} IS NULL` }] };
};

const dayOrTimestampSql = (field: ImportField, cell: string, type: string): ParsedSql => {
  const input = { cell, text: asText(cell, type), type };
  return field.kind === 'date' ? daySql(field, input) : timestampSql(field, input);
};

/** Makes the cell NULL on a day that marks a missing value, such as 1900-01-01. */
const withoutMissingDays = (field: ImportField, cell: string, type: string): string => {
  if (field.values?.length) return cell;
  const days = dayMarkers(field.markers).map(quoteLiteral).join(', ');
  if (days === '') return cell;
  const { value } = dayOrTimestampSql(field, cell, type);
  const isMissing = `left(${cell}::VARCHAR, 10) IN (${days}) OR (${value})::DATE::VARCHAR IN (${days})`;
  return `(CASE WHEN (${isMissing}) IS NOT TRUE THEN ${cell} END)`;
};

/** Reads a date or a timestamp. */
const dateReader = (field: ImportField, rawCell: string, type: string): FieldReader => {
  const cell = withoutMissingDays(field, rawCell, type);
  const { value: parsed, isMalformed } = dayOrTimestampSql(field, cell, type);
  const day = field.kind === 'date' ? parsed : `(${parsed})::DATE`;
  const { dateFormat = '' } = field;
  // A two-digit year parsed as %Y would fall before the year 1000.
  const shortYear = { when: `${day} < DATE '0100-01-01'`, says: shortYearMessage(dateFormat) };
  return {
    value: field.kind === 'date' ? parsed : `epoch_us(${parsed})`,
    checks: [
      { reason: 'TypeInvalid', wrong: `${cell} IS NOT NULL AND (${isMalformed})` },
      // These values are well formed but out of range, such as March 32.
      {
        reason: 'OutOfRange',
        wrong: `${cell} IS NOT NULL AND (${day} BETWEEN DATE '1000-01-01' AND DATE '9999-12-31') IS NOT TRUE`,
        ...(type === 'VARCHAR' && dateFormat.includes('%Y') && { special: shortYear }),
      },
    ],
  };
};
const readerByKind = (field: ImportField, cell: string, type: string): FieldReader => {
  if (field.kind === 'integer') return numberReader(field, cell, type);
  if (field.kind === 'boolean') return booleanReader(cell, type);
  if (field.kind === 'date' || field.kind === 'timestamp') return dateReader(field, cell, type);
  return textReader(field, cell, type);
};

/** Builds the SQL that translates a text by a mapping's `values`. */
export const meantSql = (text: string, values: NonNullable<ImportField['values']>, otherwise = 'NULL'): string => {
  const cases = values.map(({ from, to }) => `WHEN ${quoteLiteral(from)} THEN ${quoteLiteral(to)}`);
  return `(CASE ${text} ${cases.join(' ')} ELSE ${otherwise} END)`;
};

/** Builds the reader of a field from a column of `type`. */
export const readField = (field: ImportField, type: string): FieldReader => {
  const cell = cellOf(field.name);
  if (!field.values?.length) return readerByKind(field, cell, type);
  const meant = meantSql(asText(cell, type), field.values);
  const { value, checks } = readerByKind(field, meant, 'VARCHAR');
  return { value, checks: [{ reason: 'ValueUnknown', wrong: `${cell} IS NOT NULL AND ${meant} IS NULL` }, ...checks] };
};

/**
 * Patterns for the ways in which files write values. An import parses cells in SQL and a guess in JavaScript, so each
 * pattern must mean the same in RE2 and JavaScript.
 */
import { DAY_MS } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';

export type CellFormat = Partial<
  Pick<
    Mapping['attributes'][number],
    'dateFormat' | 'latestYear' | 'values' | 'scale' | 'decimal' | 'round' | 'currency'
  >
>;

/** The characters trimmed from values: white space and invisible characters. */
export const SPACES = ' \t\r\n\u00a0\u2007\u2009\u200b\u200e\u200f\u202f\u3000\ufeff';
/** Exports write `="0045"` to keep a spreadsheet from dropping leading zeros. */
export const FORMULA = '^="([^"]*)"$';
const formula = new RegExp(FORMULA);
const trimmed = (text: string): string => {
  let from = 0;
  let to = text.length;
  while (from < to && SPACES.includes(text[from]!)) from++;
  while (from < to && SPACES.includes(text[to - 1]!)) to--;
  return text.slice(from, to);
};
/**
 * Normalizes text: removes padding, the formula wrapper and no-break spaces, and applies Unicode
 * NFC.
 */
export const normalizeName = (text: string): string => {
  const isPlainWord = /^[\w.-]*$/.test(text);
  if (isPlainWord) return text;
  const unwrapped = trimmed(text).replace(formula, '$1');
  return trimmed(unwrapped).replaceAll('\u00a0', ' ').normalize('NFC');
};

/** The markers that databases and data frames write for a missing value. */
export const MARKERS = ['\\N', 'NULL', 'null', 'NaN', 'nan', '<NA>', '#N/A'];
/** These mark a missing number, date or person, but may be real text: NA is also Namibia. */
export const DOUBTFUL_MARKERS = ['NA', 'N/A', 'n/a', 'None', 'NaT', '-'];
/** A long number that a spreadsheet or data frame has rounded, which merges many people's IDs. */
export const ROUNDED = '[0-9]([.,][0-9]+)?[eE]\\+[0-9]+';
/** An integer that a data frame has turned into a float. */
export const INTEGER_AS_FLOAT = '[0-9]+\\.0';
export const ADDRESS = '0x[0-9a-f]{64}';

/** Shops' exports write `'-20.50`, so that a spreadsheet does not take the sign for the start of a formula. */
const SIGN = "('?[-+−])?";

/**
 * Matches an integer. `12.00` is excluded: it is an amount whose unit only `scale` can determine.
 */
export const INTEGER_PATTERN = "('?[+-])?[0-9]{1,40}(\\.0)?";
export const isAmount = ({ scale, decimal, round, currency }: CellFormat): boolean =>
  scale !== undefined || decimal !== undefined || round === true || currency !== undefined;
export const decimalMark = ({ decimal }: CellFormat): string => (decimal === 'comma' ? ',' : '.');
export const CURRENCY_SIGN = '[A-Z]{0,2}[$€£¥₹₩₫฿₱]|[A-Z]{3}|RM|Rp|Rs\\.?|kr|zł|Kč|元|円';
/** Matches what is not part of an amount's digits. The point of `Rs.` is no decimal mark. */
export const beyondDigits = (reading: CellFormat): string => `Rs\\.|[^0-9${decimalMark(reading)}]`;

const AMOUNT_SPACES = ' \u00a0\u202f';
const MAX_ROUNDED_PLACES = 30;

/** Matches the digits before the decimal mark, with or without separators of thousands. */
const wholePartPattern = (mark: string): string => {
  const otherMark = mark === '.' ? ',' : '.';
  const ungrouped = '[0-9]{1,40}';
  const grouped = `[1-9][0-9]{0,2}([${otherMark}'’${AMOUNT_SPACES}][0-9]{3})+`;
  const indian = '[1-9][0-9]?(,[0-9]{2})+,[0-9]{3}';
  return mark === '.' ? `(${ungrouped}|${grouped}|${indian})` : `(${ungrouped}|${grouped})`;
};

/** Matches `12`, `12.50` and `.50`. Only zeros may follow the allowed places. */
const unsignedPattern = (reading: CellFormat): string => {
  const mark = decimalMark(reading);
  const places = reading.round ? MAX_ROUNDED_PLACES : (reading.scale ?? 0);
  const withWholePart = `${wholePartPattern(mark)}([${mark}][0-9]{0,${places}}0*)?`;
  const fractionDigits = places === 0 ? '0' : `[0-9]{1,${places}}`;
  return `(${withWholePart}|[${mark}]${fractionDigits}0*)`;
};

/**
 * Matches an amount that `scale` turns into an integer: `$1,234.50`, `-4,99 €`, `(4.50)`, `4.50-`,
 * and `₹1,23,456.00` in Indian grouping.
 */
export const amountPattern = (reading: CellFormat): string => {
  const number = unsignedPattern(reading);
  if (reading.currency === '%') return `${SIGN}${number}([${AMOUNT_SPACES}]*%)?`;
  const currency = `([${AMOUNT_SPACES}]*(${CURRENCY_SIGN})[${AMOUNT_SPACES}]*)?`;
  const amount = `${currency}${number}${currency}`;
  return `${SIGN}${amount}|${currency}[-−]${number}|${amount}-|${currency}\\(${amount}\\)`;
};
/** A float as programs print it: `1e+05`, `1.25E7`, `14.969999999999999`. */
export const floatPattern = (reading: CellFormat): string => {
  const mark = `[${decimalMark(reading)}]`;
  const withExponent = `[0-9](${mark}[0-9]{1,20})?[eE][+-]?[0-9]{1,2}`;
  const withRoundingError = `[0-9]{1,15}${mark}[0-9]{0,6}(0{6}|9{6})[0-9]{0,14}[1-9]`;
  return `[+-]?(${withExponent}|${withRoundingError})`;
};
/** A number that was too long for a spreadsheet's column, and lost digits there. */
export const SHORTENED = '-?[0-9]([.,][0-9]{1,5})?E\\+(0[89]|[1-9][0-9])';
export const NEGATIVE = '[-−(]';
/**
 * `1.250` and `1,250` mean about a thousand or about one, depending on the locale. Only `decimal`
 * can resolve that.
 */
const ambiguous = (marks: string): string => `[^0-9]*[1-9][0-9]{0,2}[${marks}][0-9]{3}[^0-9]*`;
export const AMBIGUOUS = ambiguous('.,');
/**
 * Matches the numbers that are ambiguous in this column. A decimal column, which has `places`,
 * often has three places. There `1.250` is accepted, and only `1,250` is ambiguous.
 */
export const ambiguousPattern = ({ places }: { readonly places?: number | undefined }): string =>
  places === undefined ? AMBIGUOUS : ambiguous(',');
/** The spellings of a boolean, in lower case. */
export const TRUE_WORDS = ['true', 't', 'yes', 'y', '1', '1.0', 'ja', 'wahr'];
export const FALSE_WORDS = ['false', 'f', 'no', 'n', '0', '0.0', 'nein', 'falsch'];
export const isFlag = (cell: string): boolean => [...TRUE_WORDS, ...FALSE_WORDS].includes(cell.toLowerCase());
/**
 * The distance that a scaled float may have from an integer, because 4.99 * 100 is not 499 in
 * binary.
 */
export const FLOAT_ABSOLUTE_TOLERANCE = 1e-6;
/** An additional tolerance relative to the value, because large floats are further apart. */
export const FLOAT_RELATIVE_TOLERANCE = 3e-16;

const OFFSET = ' ?([A-Za-z]+|[+-][0-9]{2}(:?[0-9]{2})?)';
export const OFFSET_AT_END = `${OFFSET}$`;
export const ISO_DAY = `[0-9]{4}-[0-9]{2}-[0-9]{2}([T ][0-9]{1,2}:[0-9:.]+(${OFFSET})?)?`;
const VALID_CLOCK = '([01]?[0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9](\\.[0-9]{1,9})?)?';
const VALID_ZONE = '([Zz]|[A-Z]{3,5}|[+-](0[0-9]|1[0-4])(:?[0-5][0-9])?)';
/** A timestamp needs a whole time. It may end with an offset, or with a zone such as CET. */
export const ISO_TIME = `[0-9]{4}-[0-9]{2}-[0-9]{2}([T ]${VALID_CLOCK}( ?${VALID_ZONE})?)?`;
/** Captures the sign, the hours and the minutes of a final offset such as -05:30. */
export const NUMERIC_OFFSET = '([+-])([0-9]{2}):?([0-9]{2})?$';
/** Finds a time other than midnight in the text of a date. */
export const TIME_OF_DAY = '[T ](0?0:[0:.]*[1-9]|0?[1-9]:|[12][0-9]:)';
export const COMPACT_DAY = '%Y%m%d';
/**
 * Removes a final %z, %Z or literal offset such as +01:00 from a format. Parsers treat all three
 * alike, and accept any offset in the cell.
 */
export const withoutOffset = (format: string): string => format.replace(/ ?(%[zZ]|(?<=%[SMfgp] ?)[+-]\d\d:?\d\d)$/, '');
/** Matches the end of a time of day: `:30`, `213000` or `PM`. */
const END_OF_TIME = '(:[0-9.]+|[0-9]{6}|[AaPp][Mm]) ?';
/**
 * Returns patterns for the cells of a date format that are in UTC (`utc`), and for those with
 * another offset (`other`). A pattern is absent if the format has no such cells. Without a format,
 * ISO 8601 applies. The two are told apart because a time with another offset was written where it
 * happened, so its day may be kept as written.
 */
export const offsetPatterns = (format: string | undefined): { readonly utc?: string; readonly other?: string } => {
  if (format !== undefined) {
    const hasHours = /%-?[HIT]/.test(format);
    if (!hasHours) return {};
    const hasOffset = withoutOffset(format) !== format;
    // If the format itself names UTC, every text is in UTC.
    if (!hasOffset) return /UTC|GMT|[^%]Z$/.test(format) ? { utc: '.' } : {};
  }
  return {
    utc: `${END_OF_TIME}(Z|z|UTC|GMT|[+-]00(:?00)?)$`,
    other: `${END_OF_TIME}[+-]((0[1-9]|1[0-9])(:?[0-9]{2})?|00:?[1-5][0-9])$`,
  };
};
/** Returns the part of a format before its time of day. */
export const dayFormatOf = (format: string): string => format.replace(/[ ,:T_-]+%-?[HI]([ :.,]|%[MSfgnp])*$/, '');
/**
 * Returns a format and its shorter forms. Exports omit a zero fraction, and the time at midnight.
 */
export const formsOf = (format: string): readonly string[] =>
  withoutOffset(format) === format
    ? [...new Set([format, format.replace(/[.,]%[fgn]/, ''), dayFormatOf(format)])]
    : [format];
/**
 * The days that databases and spreadsheets write for "no date": all days until `upTo`, all days
 * since `from`, and the `others`.
 */
export const PLACEHOLDER_DAYS = {
  upTo: '1901-01-01',
  from: '2099-01-01',
  /** De-identified data such as MIMIC has real days up to here. */
  shiftedUpTo: '2250-01-01',
  others: ['1904-01-01', '1969-12-31', '1970-01-01'],
};
/** A marker such as `1900-01-01` stands for that day in any format, and at any time. */
export const dayMarkers = (markers: readonly string[]): readonly string[] =>
  markers.filter((marker) => /^\d{4}-\d\d-\d\d$/.test(marker));
/** A cell of a numeric date format, which counts days, seconds or parts of a second. */
export const COUNT = '-?[0-9]{1,19}(\\.[0-9]+)?';
/**
 * Numeric date formats: the unit in milliseconds, the value at the start of 1970, and whether
 * values are instants.
 */
export const NUMERIC_DATE_FORMATS: ReadonlyMap<
  string | undefined,
  { readonly unit: number; readonly zero: number; readonly instant: boolean }
> = new Map([
  ['excel', { unit: DAY_MS, zero: 25_569, instant: false }],
  ['unix-days', { unit: DAY_MS, zero: 0, instant: false }],
  ['unix-seconds', { unit: 1000, zero: 0, instant: true }],
  ['unix-millis', { unit: 1, zero: 0, instant: true }],
  ['unix-micros', { unit: 1e-3, zero: 0, instant: true }],
  ['unix-nanos', { unit: 1e-6, zero: 0, instant: true }],
]);

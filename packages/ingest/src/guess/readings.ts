/** Finds how one file spells a column's numbers or dates, by trying the import's own parser. */
import { noteOf, type Note } from '@scs/protocol/core';
import { cellReader, fullMatchRegex, type CellParser } from '../cells.ts';
import { isTime } from '../fields.ts';
import { AMBIGUOUS, dayFormatOf, DOUBTFUL_MARKERS, isAmount, MARKERS } from '../spelling.ts';
import { isMarker, isPresent } from './profile.ts';
import { settingText, type MappingPreset, type Spelling } from './settings.ts';

/** The conventions of a whole file. They decide where one column's cells allow two readings. */
export interface Habits {
  readonly hasDecimalComma: boolean;
  /** Undefined if no date shows the order, or if the file has both. */
  readonly isDayFirst: boolean | undefined;
  /** The file's mapping takes these for missing numbers and dates. */
  readonly markers: readonly string[];
}
/** One file's column. */
export interface WrittenColumn {
  readonly name: string;
  readonly heading: string;
  readonly type: string;
  /** Example cells, which include one of each shape. */
  readonly cells: readonly string[];
  readonly habits: Habits;
  /** A user's settings. The cells that they can't read are left to the import. */
  readonly given: Spelling;
}
export interface Reading {
  /** The settings that a mapping needs to parse the column, such as `decimal` or `dateFormat`. */
  readonly spelling: Spelling;
  /** Notes on what had to be guessed. They continue the sentence "column x ...". */
  readonly doubts: readonly Note[];
}
export interface NumberReading extends Reading {
  readonly places: number;
  readonly isRounded: boolean;
  readonly read: (cell: string) => number | undefined;
}
export interface DateReading extends Reading {
  readonly hasTime: boolean;
}

const DAYS = [
  '%d.%m.%Y',
  '%m/%d/%Y',
  '%d/%m/%Y',
  '%d-%m-%Y',
  '%m-%d-%Y',
  '%Y/%m/%d',
  '%Y.%m.%d',
  '%Y-%m-%d',
  '%Y%m%d',
  '%B %d, %Y',
  '%b %d, %Y',
  '%d %B %Y',
  '%d %b %Y',
  '%d-%b-%Y',
  '%d-%b-%y',
  '%d%b%Y',
  '%d%b%y',
  '%d.%m.%y',
  '%m/%d/%y',
  '%d/%m/%y',
  '%b %d %Y',
  '%d %b %y',
  '%d/%b/%Y',
  '%Y-%b-%d',
];
const TIMES = ['', ' %H:%M', ' %H:%M:%S', ' %I:%M %p', ' %I:%M:%S %p', ' %H:%M:%S.%f', ' %H:%M:%S %z', ':%H:%M:%S'];
/** Oracle, SQL Server, Db2, SAS, browsers, ad servers and web servers write these. */
const PRODUCT_FORMATS = [
  ...['%d-%b-%y', '%d-%b-%Y'].flatMap((day) =>
    ['%I.%M.%S.%n %p', '%I.%M.%S.%n %p %z', '%H.%M.%S.%n', '%I:%M:%S.%n %p'].map((time) => `${day} ${time}`),
  ),
  ...['%d.%m.%y', '%d.%m.%Y', '%d/%m/%y', '%m/%d/%y'].map((day) => `${day} %H:%M:%S,%n`),
  ...['%m/%d/%Y', '%d/%m/%Y', '%d.%m.%Y'].flatMap((day) =>
    [', %I:%M:%S %p', ', %H:%M:%S', ' %I:%M:%S.%n %p', ' %I:%M%p'].map((time) => day + time),
  ),
  '%b %d %Y %I:%M%p',
  '%b %d %Y %I:%M:%S:%g%p',
  '%Y-%m-%d-%H.%M.%S.%f',
  '%d%b%Y:%H:%M:%S.%f',
  ...['%Y-%m-%d', '%m-%d-%Y', '%d-%m-%Y'].map((day) => `${day}-%H:%M:%S`),
  '%Y-%m-%d-%H:%M:%S.%f',
  '%Y-%m-%d_%H:%M:%S',
  '%Y%m%dT%H%M%S',
  '%d/%b/%Y:%H:%M:%S %z',
];
/** The common ways to write a date that is not in ISO's form, most likely first. */
export const DATE_FORMATS = [...TIMES.flatMap((time) => DAYS.map((day) => day + time)), ...PRODUCT_FORMATS];
/**
 * A date in any of `DATE_FORMATS` has two numbers, or one of five digits or more. This quick test
 * saves trying every format on other texts.
 */
const MAY_BE_DATE = /\d\D+\d|\d{5}/;
const CLOCK = /\d+:[\d:.]+|(?<=[ -])\d\d?\.\d\d\.[\d.]+|(?<=\dT)\d{6}/;
export const MAX_PLACES = 6;
const ambiguous = fullMatchRegex(AMBIGUOUS);
const PLAIN_NUMBER = /^[+-]?\d*\.?\d+([eE][+-]?\d+)?$/;
/** These are codes, though they parse as numbers: 007, +6591234567, ICD10, 2ABC, 1E5. */
const CODE = /^(0\d|'?\+\d{8}|[A-Z]{3}\d|\d+[A-Z]{3}$|\d[eE]\d+$)/;
const BIRTH = /birth|born|dob|brth|bday|geb|naiss|nacim/i;

const SURELY_DECIMAL_COMMA = /^('?-)?[\d.]+,\d\d?$/;
const SURELY_DECIMAL_POINT = /^-?([\d,]+\.\d\d?|0\.\d+)$/;
export const SURELY_DAY_FIRST = /^(1[3-9]|[23]\d)[-/.]\d\d?[-/.]\d\d/;
export const SURELY_MONTH_FIRST = /^\d\d?[-/.](1[3-9]|[23]\d)[-/.]\d\d/;

/**
 * Detects a file's decimal mark and order of day and month, from cells that allow only one reading,
 * such as 4,99 and 31/01/24. `cells` are those of the file's columns of text. Locales with a
 * decimal comma delimit by ";".
 */
export const habitsOf = (
  cells: readonly string[],
  delimiter: string | undefined,
  { missing }: MappingPreset,
): Habits => {
  const has = (pattern: RegExp): boolean => cells.some((cell) => pattern.test(cell));
  return {
    hasDecimalComma: (delimiter === ';' || has(SURELY_DECIMAL_COMMA)) && !has(SURELY_DECIMAL_POINT),
    isDayFirst: has(SURELY_DAY_FIRST) === has(SURELY_MONTH_FIRST) ? undefined : has(SURELY_DAY_FIRST),
    markers: missing ?? [...MARKERS, ...DOUBTFUL_MARKERS],
  };
};

/**
 * Lists markers such as "?" as missing values of this column, unless the whole file's markers
 * include them. It is meant for numbers, dates and booleans, where a marker can't be real text.
 */
export const markedReading = ({ cells, habits, given }: WrittenColumn): Reading => {
  const newMarkers = cells.filter((cell) => isMarker(cell) && !habits.markers.includes(cell)).toSorted();
  const missing = [...(given.missing ?? []), ...newMarkers];
  return { spelling: newMarkers.length > 0 ? { missing } : {}, doubts: [] };
};
/** Notes that a cell has two readings, and names the setting that chooses the other. */
const twoReadingsNote = ({ name, heading }: WrittenColumn, cell: string, value: unknown, other: Spelling): Note =>
  noteOf(
    'two-readings',
    `can be read in two ways: ${cell} is read as ${String(value)}; for the other, give the mapping ${settingText(name, heading, other)}`,
  );

/** A float's further digits are an artefact, as in 0.1 + 0.2. */
const RELIABLE_DIGITS = 13;

/** Returns the decimal places that the cell needs, or Infinity beyond `MAX_PLACES`. */
const placesOf = (cell: string, mark: string): number => {
  const fraction = /^\d*/.exec(cell.split(mark)[1] ?? '')?.[0] ?? '';
  const mayBeFloat = fraction.length > MAX_PLACES || /\d[eE]/.test(cell);
  if (!mayBeFloat) return fraction === '0' ? 0 : fraction.length;
  const written = Number(cell.replace(mark, '.'));
  const number = Number(written.toPrecision(RELIABLE_DIGITS));
  // An import rounds the artefact away only in a decimal column.
  const fewest = Number.isInteger(written) ? 0 : 1;
  for (let places = fewest; places <= MAX_PLACES; places++)
    if (Number(number.toFixed(places)) === number) return places;
  return Infinity;
};

/** Tries to read the column as numbers with this decimal mark. */
const readingWith = (column: WrittenColumn, decimal: 'point' | 'comma'): NumberReading | undefined => {
  const { given } = column;
  const cells = column.cells.filter(isPresent);
  const needed = Math.max(0, ...cells.map((cell) => placesOf(cell, decimal === 'point' ? '.' : ',')));
  const places = given.scale === undefined ? Math.min(needed, MAX_PLACES) : 0;
  const scale = given.scale ?? places;
  const round = needed > scale;
  const isPercent = cells.length > 0 && cells.every((cell) => cell.endsWith('%'));
  const currency = given.currency ?? (isPercent ? '%' : undefined);
  const parse = cellReader({ kind: 'integer', scale, decimal, round: round || places > 0, currency });
  // A mapping that names a mark or a currency means that the other cells do not map.
  const isFormatGiven = Boolean(given.decimal ?? given.currency);
  const fits = isFormatGiven ? cells.some(parse) : cells.every(parse);
  if (!fits) return undefined;
  const isPlain = decimal === 'point' && cells.every((cell) => PLAIN_NUMBER.test(cell));
  return {
    spelling: { ...(!isPlain && { decimal }), ...(currency && { currency }), ...markedReading(column).spelling },
    doubts: [],
    isRounded: round,
    places,
    read: (cell) => {
      const scaled = parse(cell);
      return scaled === undefined ? undefined : Number(scaled) / 10 ** places;
    },
  };
};

/** Finds how the column spells numbers. Undefined unless every cell is a number. */
export const numberReading = (column: WrittenColumn): NumberReading | undefined => {
  const { cells, type, given, habits } = column;
  if (given.dateFormat !== undefined) return undefined;
  if (type !== 'VARCHAR') return readingWith(column, 'point');
  if (given.decimal) return readingWith(column, given.decimal);
  if (!isAmount(given) && cells.some((cell) => CODE.test(cell))) return undefined;
  const point = readingWith(column, 'point');
  const example = cells.find((cell) => ambiguous.test(cell));
  if (point && example === undefined) return point;
  const comma = readingWith(column, 'comma');
  if (!point || !comma || example === undefined) return point ?? comma;
  const best = habits.hasDecimalComma ? comma : point;
  return {
    ...best,
    doubts: [twoReadingsNote(column, example, best.read(example), { decimal: best === comma ? 'point' : 'comma' })],
  };
};

/** Chooses the century of two-digit years. A date may lie in the future, unless it is a birth. */
const centuryReading = (column: WrittenColumn, dateFormat: string): Reading => {
  const latestYear = new Date().getUTCFullYear();
  const parse = cellReader({ kind: 'date', dateFormat });
  const isCenturyUnknown = dateFormat.includes('%y') && column.given.latestYear === undefined;
  if (!isCenturyUnknown) return { spelling: {}, doubts: [] };
  if (BIRTH.test(column.heading))
    return {
      spelling: { latestYear },
      doubts: [
        noteOf('century-guessed', `has years of two digits, which are read as ${latestYear - 99} to ${latestYear}`),
      ],
    };
  const future = column.cells.find((cell) => Number(parse(cell)?.slice(0, 4)) > latestYear);
  return {
    spelling: {},
    doubts: future ? [twoReadingsNote(column, future, parse(future), { dateFormat, latestYear })] : [],
  };
};

/**
 * Reads a column that has a date or timestamp type. PostgreSQL writes an open end as infinity,
 * which no table stores.
 */
const typedTimeReading = ({ cells, given }: WrittenColumn): Reading => {
  const infinities = cells.filter((cell) => cell.endsWith('infinity'));
  if (infinities.length === 0) return { spelling: {}, doubts: [] };
  return {
    spelling: { missing: [...(given.missing ?? []), ...infinities] },
    doubts: [
      noteOf('infinity-as-null', `has ${infinities.join(' and ')}, which is read as NULL and so meets no comparison`),
    ],
  };
};

const dateParser = (dateFormat: string): CellParser => cellReader({ kind: 'date', dateFormat });

export const swapsDayAndMonth = (format: string, other: string): boolean =>
  format !== other && format.replace(/^(%[dm])(.)(%[dm])/, '$3$2$1') === other;

/** It continues the sentence "column x ...". */
export const dateOrderNote = ({ name, heading }: WrittenColumn, formats: readonly string[]): Note => {
  const choices = formats
    .toSorted()
    .map(
      (dateFormat) =>
        `if the ${dateFormat.startsWith('%d') ? 'day' : 'month'} comes first, give the mapping ${settingText(name, heading, { dateFormat })}`,
    );
  return noteOf('date-order', `has no date that tells the day from the month; ${choices.join('; ')}`);
};

/**
 * Reads dates by the likeliest of the formats. Each other one that disagrees becomes a doubt, which refuses the file
 * unless another column shows the order of day and month.
 */
const formatReading = (column: WrittenColumn, formats: readonly string[]): Reading | undefined => {
  const dayFirst = column.habits.isDayFirst ? formats.find((format) => format.startsWith('%d')) : undefined;
  const dateFormat = dayFirst ?? formats[0];
  if (dateFormat === undefined) return undefined;
  const century = centuryReading(column, dateFormat);
  const parseChosen = dateParser(dateFormat);
  const parseWithCentury = cellReader({ kind: 'date', dateFormat, ...century.spelling });
  const cells = column.cells.filter(isPresent);
  const doubts: Note[] = [];
  for (const rival of formats.filter((format) => format !== dateFormat)) {
    const parseRival = dateParser(rival);
    const example = cells.find((cell) => parseRival(cell) !== parseChosen(cell));
    if (example === undefined) continue;
    const isOpen = column.habits.isDayFirst === undefined && swapsDayAndMonth(dateFormat, rival);
    doubts.push(
      isOpen
        ? dateOrderNote(column, [dateFormat, rival])
        : twoReadingsNote(column, example, parseWithCentury(example), { dateFormat: rival }),
    );
  }
  return {
    spelling: { dateFormat, ...century.spelling, ...markedReading(column).spelling },
    doubts: [...doubts, ...century.doubts],
  };
};

/** Returns the formats that read every cell: the simplest one for each way to write the day. */
const fittingFormats = (cells: readonly string[]): string[] => {
  if (!cells.every((cell) => MAY_BE_DATE.test(cell))) return [];
  const readable = DATE_FORMATS.filter((format) => cells.every(dateParser(format)));
  return Array.from(Map.groupBy(readable, dayFormatOf).values(), ([simplest]) => simplest!);
};

/** Excludes times that end in AM or PM, which the ISO parser would take for a time zone. */
const areIsoDates = (cells: readonly string[]): boolean =>
  cells.every(cellReader({ kind: 'date' })) && !cells.some((cell) => / [AP]M$/i.test(cell));

/** A format has a time if it names hours or counts seconds. Excel writes a time as a fraction. */
const formatHasTime = (format: string, cells: readonly string[]): boolean =>
  format === 'excel' ? /\.0*[1-9]/.test(cells.join()) : /%-?[HIT]|^unix-[smn]/.test(format);

/**
 * Finds how the column spells dates. Undefined unless every cell is a date in one format. Midnight
 * counts as no time of day.
 */
export const dateReading = (column: WrittenColumn): DateReading | undefined => {
  const cells = column.cells.filter(isPresent);
  const hasTime = cells.some((cell) => /[1-9]/.test(CLOCK.exec(cell)?.[0] ?? ''));
  if (isTime(column.type)) return { ...typedTimeReading(column), hasTime };
  const { dateFormat: given } = column.given;
  if (given === undefined) {
    const mixDigitsAndSeparators = cells.every((cell) => /\d/.test(cell) && /\D/.test(cell));
    if (!mixDigitsAndSeparators) return undefined;
    if (areIsoDates(cells)) return { ...markedReading(column), hasTime };
  } else if (!DATE_FORMATS.includes(given)) {
    return { ...markedReading(column), hasTime: formatHasTime(given, cells) };
  }
  const reading = formatReading(column, given === undefined ? fittingFormats(cells) : [given]);
  if (!reading) return undefined;
  return { spelling: reading.spelling, hasTime, doubts: reading.doubts };
};

/**
 * The serial number of each year's first day. A spreadsheet may export a date as its days since
 * 1900, which look like any other number.
 */
export const SERIALS = { 1910: 3654, 1970: 25_569, 1990: 32_874, 2050: 54_789 };
/** Reads the column as serial dates. Undefined unless all cells could be days from `first` on. */
export const serialReading = (column: WrittenColumn, first = SERIALS[1910]): DateReading | undefined => {
  const days = column.cells
    .filter(isPresent)
    .map((cell) => (/^\d{4,5}(\.\d+)?$/.test(cell) ? Number(cell) : Number.NaN));
  if (!days.every((day) => day >= first && day < SERIALS[2050]) || !days.some((day) => day >= SERIALS[1970]))
    return undefined;
  return {
    spelling: { dateFormat: 'excel', ...markedReading(column).spelling },
    hasTime: !days.every(Number.isInteger),
    doubts: [noteOf('excel-dates', "is read as Excel's dates, in which 45352 is 2024-03-01")],
  };
};

/** Finds how one file spells a column's numbers or dates, by trying the import's own parser. */
import { AMBIGUOUS, cellReader, DATE_FORMATS, fullMatchRegex, type ImportField } from '@scs/ingest';
import type { Mapping } from '@scs/protocol/resources';

/** The settings that a mapping needs for the column. They are empty for the usual spelling. */
export type Spelling = Pick<Mapping['attributes'][number], 'dateFormat' | 'decimal' | 'hashed' | 'countryCode'>;
export interface NumberReading {
  readonly spelling: Spelling;
  readonly places: number;
  readonly isRounded: boolean;
  readonly read: (cell: string) => number | undefined;
  /** Says what had to be guessed. */
  readonly doubt?: string;
}
export interface DateReading {
  readonly spelling: Spelling;
  readonly hasTime: boolean;
  readonly doubt?: string;
}

export const MAX_PLACES = 6;
const ambiguous = fullMatchRegex(AMBIGUOUS);
const PLAIN_NUMBER = /^[+-]?\d*\.?\d+([eE][+-]?\d+)?$/;
/** A leading zero, a plus before many digits or a letter in front marks a code: 007, ICD10. */
const CODE = /^(0\d|\+\d{8}|[A-Z]{3}\d|\d+[A-Z]{3}$)/;

const parser = (field: Pick<ImportField, 'kind'> & Partial<ImportField>): ((cell: string) => string | undefined) => {
  const read = cellReader({ name: '', from: '', markers: [], ...field }, 'VARCHAR');
  return (cell) => {
    const value = read(cell);
    return typeof value === 'string' ? value : undefined;
  };
};

/** The places that the cell needs. A float's last digits are an artefact, as in 0.1 + 0.2. */
const placesOf = (cell: string, mark: string): number => {
  const written = /^\d*/.exec(cell.split(mark)[1] ?? '')?.[0] ?? '';
  if (written.length <= MAX_PLACES && !/\d[eE]/.test(cell)) return written === '0' ? 0 : written.length;
  const number = Number(Number(cell.replace(mark, '.')).toPrecision(13));
  const exact = Array.from({ length: MAX_PLACES + 1 }, (_, places) => Number(number.toFixed(places)) === number);
  return exact.includes(true) ? exact.indexOf(true) : Infinity;
};

const readingWith = (cells: readonly string[], decimal: 'point' | 'comma'): NumberReading | undefined => {
  const needed = Math.max(0, ...cells.map((cell) => placesOf(cell, decimal === 'point' ? '.' : ',')));
  const places = Math.min(needed, MAX_PLACES);
  const round = needed > places;
  const parse = parser({ kind: 'integer', scale: places, decimal, round });
  if (!cells.every((cell) => parse(cell) !== undefined)) return undefined;
  const isPlain = decimal === 'point' && cells.every((cell) => PLAIN_NUMBER.test(cell));
  return {
    spelling: isPlain ? {} : { decimal },
    isRounded: round,
    places,
    read: (cell) => {
      const scaled = parse(cell);
      return scaled === undefined ? undefined : Number(scaled) / 10 ** places;
    },
  };
};

/** Undefined unless every cell is a number. */
export const numberReading = (cells: readonly string[]): NumberReading | undefined => {
  if (cells.some((cell) => CODE.test(cell))) return undefined;
  const point = readingWith(cells, 'point');
  if (!point) return readingWith(cells, 'comma');
  const example = cells.find((cell) => ambiguous.test(cell));
  if (example === undefined || !readingWith(cells, 'comma')) return point;
  return {
    ...point,
    doubt: `${example} is read as ${point.read(example)}`,
  };
};

/** Undefined unless every cell is a date in one format. Midnight counts as no time of day. */
export const dateReading = (cells: readonly string[]): DateReading | undefined => {
  if (!cells.every((cell) => /\d/.test(cell) && /\D/.test(cell))) return undefined;
  const hasTime = cells.some((cell) => /[1-9]/.test(/\d+:[\d:.]+/.exec(cell)?.[0] ?? ''));
  if (cells.every(parser({ kind: 'date' }))) return { spelling: {}, hasTime };
  const [best, ...others] = DATE_FORMATS.map((dateFormat) => ({
    dateFormat,
    parse: parser({ kind: 'date', dateFormat }),
  })).filter(({ parse }) => cells.every(parse));
  if (!best) return undefined;
  const example = cells.find((cell) => others.some(({ parse }) => parse(cell) !== best.parse(cell)));
  return {
    spelling: { dateFormat: best.dateFormat },
    hasTime,
    ...(example !== undefined && { doubt: `${example} is read as ${best.parse(example)}` }),
  };
};

/** Decides whether a column holds numbers, and which list or range of them may become public. */
import { noteOf, type Note } from '@scs/protocol/core';
import {
  isAmount,
  isKeyHeading,
  MAX_PLACES,
  missingCodeNotes,
  numberReading,
  settingText,
  wordsOf,
  type CountedValue,
  type NumberReading,
} from '@scs/ingest';
import { readingsOf, typedColumn, type Evidence, type InferredColumn } from './inferred-column.ts';
import { numberText, roundedRange } from './range.ts';
import { categoryNotes, scaleNotes } from './sites.ts';
import { asFreeText, asText, MAX_LISTED_CODES } from './texts.ts';

interface CountedNumber extends CountedValue {
  readonly number: number;
}
/** A column whose cells can all be read as numbers. */
interface ParsedNumbers {
  /** How each file spells its numbers. */
  readonly readings: readonly NumberReading[];
  /** The profile's values, in rising order. */
  readonly numbers: readonly CountedNumber[];
  /** The digits after the point. */
  readonly places: number;
  readonly least: number;
  readonly most: number;
}
/** The signs that a column's numbers are really codes, such as diagnoses. */
interface CodeSigns {
  /** Whether the heading is that of a code or a key. */
  readonly isCode: boolean;
  /** Set if the column must stay text. It continues "is text, because ...". */
  readonly reasonForText?: string;
  /** A warning, if the signs are too weak for that. */
  readonly doubt?: Note;
}

const MAX_LISTED_NUMBERS = 12;
/** A number with more digits is a code, such as that of a card. */
const MAX_DIGITS = 15;
/** A stored number has room for so many digits, including its decimal places. */
const STORED_DIGITS = 17;
/** A range may be at most this many times as wide as it would be without its extreme people. */
const MAX_STRETCH = 10;
/** A number without a minus, separators or exponent, as a code could be written. */
const PLAIN_NUMBER = /^\+?\d*(\.\d{0,6})?$/;
const CODE_WORD = /^(code|cd|icd\d*|dx\d*|diag(nosis)?\d*|sku|ean|upc|cpt|ndc|drg|version)$/;
/** These things are often given by their codes. */
const CODED_WORD = /^(cause|condition|disease|proc(edure)?|section|item|question)\d*$/;
/** If people share such a number, it may count a person's visits or an order's lines. */
const ORDINAL_WORD = /^(no|nr|session|encounter|ref|reference)$/;
export const QUANTITY_WORD =
  /^(price|amount|cost|total|fee|salary|income|weight|height|age|dose|score|rate|bmi|quantity|count|number|num|n|days|years|kg|cm|mg)$/;

/** Lists the numbers that the files mean by a cell: "1,500" may be 1.5 in one, 1500 in another. */
const meaningsOf = (cell: CountedValue, readings: readonly NumberReading[]): CountedNumber[] => {
  const numberByFile = readings.map((reading, file) => (cell.rowsByFile[file] ? reading.read(cell.value) : undefined));
  const meanings = [...new Set(numberByFile)].filter((number) => number !== undefined);
  // People are not counted by file. So if a cell has several meanings, each meaning is only known
  // to have at least one person.
  const people = meanings.length > 1 ? 1 : cell.people;
  return meanings.map((number) => {
    const rowsByFile = cell.rowsByFile.map((rows, file) => (numberByFile[file] === number ? rows : 0));
    return { ...cell, number, people, rowsByFile, rows: rowsByFile.reduce((sum, rows) => sum + rows) };
  });
};

/** Undefined if a cell is no number, or has too many digits. */
const parseNumbers = (column: Evidence): ParsedNumbers | undefined => {
  const readings = readingsOf(column, numberReading);
  if (!readings) return undefined;
  const { written, values } = column;
  const places = Math.max(...readings.map((reading) => reading.places));
  const examples = written.flatMap(({ cells }, file) => cells.flatMap((cell) => readings[file]?.read(cell) ?? []));
  const least = Math.min(...examples);
  const most = Math.max(...examples);
  if (Math.max(-least, most) >= 10 ** Math.min(MAX_DIGITS, STORED_DIGITS - places)) return undefined;
  const numbers = values.flatMap((cell) => meaningsOf(cell, readings)).toSorted((a, b) => a.number - b.number);
  return { readings, numbers, places, least, most };
};

/** Finds the cells of one file that would become one number, as the diagnoses 250.1 and 250.10. */
const mergedCells = ({ written }: Evidence, numbers: readonly CountedNumber[]): string[][] =>
  written
    .flatMap((_, file) => {
      const plain = numbers.filter(({ value, rowsByFile }) => rowsByFile[file] && PLAIN_NUMBER.test(value));
      return [...Map.groupBy(plain, ({ number }) => number).values()];
    })
    .filter(({ length }) => length > 1)
    .map((cells) => cells.map(({ value }) => value).toSorted());
const isWhole = ([cell]: readonly string[]): boolean => Number.isInteger(Number(cell));

/** Judges by a column's heading and source whether it holds quantities or codes. */
const purposeOf = (
  { heading, written }: Evidence,
  places: number,
): { isQuantity: boolean; isCode: boolean; hintsAtCodes: boolean } => {
  const words = wordsOf(heading);
  const lastWord = words.at(-1) ?? '';
  // A float or a decimal of Parquet has no spelling that text could keep.
  const isMeasured = written.some(({ given, type }) => isAmount(given) || (places > 0 && type !== 'VARCHAR'));
  const isQuantity = isMeasured || words.some((word) => QUANTITY_WORD.test(word));
  const isKey = !isMeasured && isKeyHeading(heading) && !ORDINAL_WORD.test(lastWord);
  const isCode = isKey || (!isQuantity && CODE_WORD.test(lastWord));
  const hintsAtCodes = isCode || words.some((word) => CODE_WORD.test(word) || CODED_WORD.test(word));
  return { isQuantity, isCode, hintsAtCodes };
};

const codeSignsOf = (column: Evidence, { numbers, places, least, most }: ParsedNumbers): CodeSigns => {
  const { isQuantity, isCode, hintsAtCodes } = purposeOf(column, places);
  const merged = isQuantity ? [] : mergedCells(column, numbers);
  const example = merged[0]?.join(' and ');
  if (!example) return isCode && places > 0 ? { isCode, reasonForText: 'it seems to hold codes' } : { isCode };

  // A whole number with two spellings, as 4 and 4.0, suggests measurements. ICD-9 codes are the
  // exception: 250 and 250.0 are different codes. So within their range of three digits, the column
  // stays numeric only if all merged cells are whole numbers, and it gets a warning.
  const mayBeIcd = least >= 100 && most < 1000;
  const isRespelled = mayBeIcd ? merged.every(isWhole) : merged.some(isWhole);
  if (hintsAtCodes || !isRespelled) return { isCode, reasonForText: `${example} would become one number` };
  if (!mayBeIcd) return { isCode };
  const doubt = noteOf('may-be-codes', `has ${example} as one number; if they are codes, make it text in a table file`);
  return { isCode, doubt };
};

/**
 * Walks the numbers in order, and returns the one at which `wanted` people have been seen. The
 * count is a lower bound: `persons` holds the hashes of at most two of a value's `people`.
 */
const numberReaching = (numbers: readonly CountedNumber[], wanted: number): number | undefined => {
  const met = new Set<bigint>();
  return numbers.find(({ people, persons }) => {
    for (const person of persons) met.add(person);
    return Math.max(people, met.size) >= wanted;
  })?.number;
};

/** Says why a range would reveal something about few people. Undefined if it would not. */
const rangeProblem = (column: Evidence, { numbers, places, least, most }: ParsedNumbers): string | undefined => {
  const { minimumPeople } = column;
  if (numberReaching(numbers, minimumPeople) === undefined) return `fewer than ${minimumPeople} people have a value`;
  // The inner span leaves out about `minimumPeople` people at each end. A profile may list only a
  // share of the distinct values, so the number of people to leave out shrinks by that share.
  const profiledShare = Math.min(1, (column.values.length * column.written.length) / column.distinct);
  const extremePeople = Math.ceil(minimumPeople * profiledShare);
  const innerLow = numberReaching(numbers, extremePeople) ?? 0;
  const innerHigh = numberReaching(numbers.toReversed(), extremePeople) ?? 0;
  const innerSpan = Math.max(Math.abs(innerHigh - innerLow), 10 ** -places);
  return most - least > MAX_STRETCH * innerSpan
    ? 'a few values lie far from the rest, and a range would show how far'
    : undefined;
};

/**
 * The numbers that enough people have. One person may have two spellings of a number, so the people
 * of its spellings are not added.
 */
const commonNumbers = ({ minimumPeople }: Evidence, { numbers }: ParsedNumbers): Set<number> =>
  new Set(numbers.filter(({ people }) => people >= minimumPeople).map(({ number }) => number));

/** A list makes every other number NULL, which would bias a mean, so it must be complete. */
const isListable = (column: Evidence, parsed: ParsedNumbers, isCode: boolean): boolean => {
  const common = commonNumbers(column, parsed);
  const limit = isCode || isKeyHeading(column.heading) ? MAX_LISTED_CODES : MAX_LISTED_NUMBERS;
  return common.size <= limit && parsed.numbers.every(({ number }) => common.has(number));
};

const asListed = (column: Evidence, parsed: ParsedNumbers, notes: readonly Note[]): InferredColumn => {
  const { readings, numbers, places } = parsed;
  const values = [...commonNumbers(column, parsed)].map((number) => numberText(number, places));
  const rule = { kind: 'listedNumbers' as const, from: column.name, ...(places > 0 && { places }), values };
  const respelled = numbers.map((one) => ({ ...one, value: numberText(one.number, places) }));
  return typedColumn(column, rule, readings, [...notes, ...categoryNotes(column, respelled)]);
};

/** The column gets a public range, unless that would reveal something about few people. */
const asRanged = (column: Evidence, parsed: ParsedNumbers, earlierNotes: readonly Note[]): InferredColumn => {
  const { readings, numbers, places, least, most } = parsed;
  const rule = { kind: 'number' as const, from: column.name, ...(places > 0 && { places }) };
  const notes = [...earlierNotes, ...scaleNotes(column, numbers)];
  const problem = rangeProblem(column, parsed);
  if (problem) {
    notes.push(noteOf('no-range', `has no range: ${problem}; write one into the table file`));
    return typedColumn(column, rule, readings, notes);
  }
  const common = commonNumbers(column, parsed);
  const range = roundedRange({ least, most, places }, (value) => common.has(value));
  return typedColumn(column, { ...rule, range }, readings, notes);
};

const asCodes = (column: Evidence, reason: string): InferredColumn => {
  const setting = settingText(column.name, column.heading, { decimal: 'point' });
  return asText(
    column,
    noteOf('read-as-codes', `is text, because ${reason}; for numbers, give the mapping ${setting}`),
  );
};

/**
 * Infers a column of numbers. Undefined if a cell is no number. Codes that look like numbers stay
 * text.
 */
export const asNumber = (column: Evidence): InferredColumn | undefined => {
  const parsed = parseNumbers(column);
  if (!parsed) return undefined;
  const { isCode, reasonForText, doubt } = codeSignsOf(column, parsed);
  if (reasonForText) return asCodes(column, reasonForText);

  const notes: Note[] = doubt ? [doubt] : [];
  if (!isCode) notes.push(...missingCodeNotes(column, parsed.numbers));
  if (parsed.readings.some(({ isRounded }) => isRounded))
    notes.push(noteOf('cells-rounded', `is rounded to ${MAX_PLACES} places`));

  if (isListable(column, parsed, isCode)) return asListed(column, parsed, notes);
  if (isCode) return asFreeText(column, 'it holds codes, which are too many or too rare for a list');
  return asRanged(column, parsed, notes);
};

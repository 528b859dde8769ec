/** Decides whether a column holds numbers, and which list or range of them may become public. */
import { noteOf } from '@scs/protocol/core';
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

const MAX_LISTED_NUMBERS = 12;
/** A number with more digits is a code, such as that of a card. */
const MAX_DIGITS = 15;
/** A range may be at most this many times as wide as it would be without its extreme people. */
const MAX_STRETCH = 10;
const CODE_WORD = /^(code|cd|icd\d*|dx\d*|diag(nosis)?\d*|sku|ean|upc|cpt|ndc|drg|version)$/;
const CODED_WORD = /^(cause|condition|disease|proc(edure)?|section|item|question)\d*$/;
/** If people share such a number, it may count a person's visits or an order's lines. */
const ORDINAL_WORD = /^(no|nr|session|encounter|ref|reference)$/;
export const QUANTITY_WORD =
  /^(price|amount|cost|total|fee|salary|income|weight|height|age|dose|score|rate|bmi|quantity|count|number|num|n|days|years|kg|cm|mg)$/;

/** Each file's values, as that file spells numbers, in rising order. */
const numbersOf = ({ values }: Evidence, readings: readonly NumberReading[]): CountedNumber[] =>
  values
    .flatMap((one) => {
      const read = readings.map((reading, file) => (one.rowsByFile[file] ? reading.read(one.value) : undefined));
      return [...new Set(read)]
        .filter((number) => number !== undefined)
        .map((number, _, meanings) => {
          const rowsByFile = one.rowsByFile.map((rows, file) => (read[file] === number ? rows : 0));
          const people = meanings.length > 1 ? 1 : one.people;
          return { ...one, number, people, rowsByFile, rows: rowsByFile.reduce((sum, rows) => sum + rows) };
        });
    })
    .toSorted((a, b) => a.number - b.number);

/** Finds the cells of one file that would become one number, as the diagnoses 250.1 and 250.10. */
const mergedCells = ({ written }: Evidence, numbers: readonly CountedNumber[]): string[][] =>
  written
    .flatMap((_, file) => {
      const plain = numbers.filter(({ value, rowsByFile }) => rowsByFile[file] && /^\+?\d*(\.\d{0,6})?$/.test(value));
      return [...Map.groupBy(plain, ({ number }) => number).values()];
    })
    .filter(({ length }) => length > 1)
    .map((cells) => cells.map(({ value }) => value).toSorted());
const isWhole = ([cell]: readonly string[]): boolean => Number.isInteger(Number(cell));

/** Walks the numbers in order, and returns the one at which `wanted` people have been seen. */
const numberReaching = (numbers: readonly CountedNumber[], wanted: number): number | undefined => {
  const met = new Set<bigint>();
  return numbers.find(({ people, persons }) => {
    for (const person of persons) met.add(person);
    return Math.max(people, met.size) >= wanted;
  })?.number;
};

/** Says why a range would reveal something about few people. Undefined if it would not. */
const rangeProblem = (
  column: Evidence,
  numbers: readonly CountedNumber[],
  span: number,
  places: number,
): string | undefined => {
  const { minimumPeople } = column;
  if (numberReaching(numbers, minimumPeople) === undefined) return `fewer than ${minimumPeople} people have a value`;
  // A profile has only a part of the rare values.
  const few = Math.ceil(minimumPeople * Math.min(1, (column.values.length * column.written.length) / column.distinct));
  const [low = 0, high = 0] = [numbers, numbers.toReversed()].map((order) => numberReaching(order, few));
  return span > MAX_STRETCH * Math.max(Math.abs(high - low), 10 ** -places)
    ? 'a few values lie far from the rest, and a range would show how far'
    : undefined;
};

/**
 * Infers a column of numbers. Undefined if a cell is no number. Codes that look like numbers stay
 * text.
 */
export const asNumber = (column: Evidence): InferredColumn | undefined => {
  const readings = readingsOf(column, numberReading);
  if (!readings) return undefined;
  const { name, heading, written, minimumPeople } = column;
  const places = Math.max(...readings.map((reading) => reading.places));
  const examples = written.flatMap(({ cells }, file) => cells.flatMap((cell) => readings[file]?.read(cell) ?? []));
  const least = Math.min(...examples);
  const most = Math.max(...examples);
  // A stored number has room for 17 digits, including its decimal places.
  if (Math.max(-least, most) >= 10 ** Math.min(MAX_DIGITS, 17 - places)) return undefined;

  const numbers = numbersOf(column, readings);
  const words = wordsOf(heading);
  const lastWord = words.at(-1) ?? '';
  // A float or a decimal of Parquet has no spelling that text could keep.
  const isMeasured = written.some(({ given, type }) => isAmount(given) || (places > 0 && type !== 'VARCHAR'));
  const isQuantity = isMeasured || words.some((word) => QUANTITY_WORD.test(word));
  const isCode =
    (!isQuantity && CODE_WORD.test(lastWord)) || (!isMeasured && isKeyHeading(heading) && !ORDINAL_WORD.test(lastWord));
  const asCodes = (why: string): InferredColumn =>
    asText(
      column,
      noteOf(
        'read-as-codes',
        `is text, because ${why}; for numbers, give the mapping ${settingText(name, heading, { decimal: 'point' })}`,
      ),
    );
  const merged = isQuantity ? [] : mergedCells(column, numbers);
  const example = merged[0]?.join(' and ');
  // Measurements are written as 4 and as 4.0. Only the codes of ICD-9 differ in that way.
  const mayBeIcd = least >= 100 && most < 1000;
  const isRespelled = mayBeIcd ? merged.every(isWhole) : merged.some(isWhole);
  const namesCodes = isCode || words.some((word) => CODE_WORD.test(word) || CODED_WORD.test(word));
  if (example && (namesCodes || !isRespelled)) return asCodes(`${example} would become one number`);
  if (isCode && places > 0) return asCodes('it seems to hold codes');

  const typed = { from: name, ...(places > 0 && { places }) };
  // One person may have two spellings of a number, so their people are not added.
  const common = new Set(numbers.filter(({ people }) => people >= minimumPeople).map(({ number }) => number));
  const notes = [
    ...(example && mayBeIcd
      ? [noteOf('may-be-codes', `has ${example} as one number; if they are codes, make it text in a table file`)]
      : []),
    ...(isCode ? [] : missingCodeNotes(column, numbers)),
    ...(readings.some(({ isRounded }) => isRounded)
      ? [noteOf('cells-rounded', `is rounded to ${MAX_PLACES} places`)]
      : []),
  ];
  // A list makes every other number NULL, which would bias a mean, so it must be complete.
  const isListable = common.size <= (isCode || isKeyHeading(heading) ? MAX_LISTED_CODES : MAX_LISTED_NUMBERS);
  if (isListable && numbers.every(({ number }) => common.has(number))) {
    const values = [...common].map((number) => numberText(number, places));
    const respelled = numbers.map((one) => ({ ...one, value: numberText(one.number, places) }));
    return typedColumn(column, { kind: 'listedNumbers', ...typed, values }, readings, [
      ...notes,
      ...categoryNotes(column, respelled),
    ]);
  }
  if (isCode) return asFreeText(column, 'it holds codes, which are too many or too rare for a list');
  notes.push(...scaleNotes(column, numbers));
  const problem = rangeProblem(column, numbers, most - least, places);
  if (problem)
    return typedColumn(column, { kind: 'number', ...typed }, readings, [
      ...notes,
      noteOf('no-range', `has no range: ${problem}; write one into the table file`),
    ]);
  const range = roundedRange({ least, most, places }, (value) => common.has(value));
  return typedColumn(column, { kind: 'number', ...typed, range }, readings, notes);
};

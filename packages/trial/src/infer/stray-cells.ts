/**
 * Explains why a column that mostly holds numbers or dates has become text. One stray cell such as
 * "<0.5" or "pending" is enough for that, which the user won't expect. Each note continues the
 * sentence "column x ...".
 */
import { noteOf, type Note } from '@scs/protocol/core';
import { dateReading, isPresent, numberReading, rowsOf, settingText } from '@scs/ingest';
import type { Evidence } from './inferred-column.ts';

const READERS = { number: numberReading, date: dateReading };

/** Captures the limit of a laboratory's instrument ("<0.5") or a survey's top bracket ("65+"). */
const CENSORED = /^(?:[<>]=?|[≤≥]) ?(-?[\d.,]+)$|^(\d+)\+$/;
const LEADING_ZERO = /^0\d/;
const LETTER = /\p{L}/u;
const NON_ASCII_DIGIT = /(?!\d)\p{Nd}/u;
const ANY_DIGIT = /\p{Nd}/u;
const YEAR_AND_CLOCK = /^(?=.*(19|20)\d\d)(?=.*\d:\d\d)/;
const MAX_SHOWN = { limits: 5, cells: 3, characters: 40 };

const shortened = (cell: string): string => cell.slice(0, MAX_SHOWN.characters);

const adviceOnLimits = ({ name, heading }: Evidence, cells: readonly string[]): string => {
  const values = cells.slice(0, MAX_SHOWN.limits).map((from) => ({ from, to: from.replace(CENSORED, '$1$2') }));
  return `to read such cells as their limit, give the mapping ${settingText(name, heading, { values, keepOthers: true })}`;
};

/** A cell with a digit may be a value in another spelling, such as a refund, so it is never offered as missing. */
const adviceOnErrors = (
  type: keyof typeof READERS,
  { name, heading }: Evidence,
  strays: Evidence['shapes'],
): string => {
  const words = strays.filter(({ examples }) => !examples.some((cell) => ANY_DIGIT.test(cell)));
  if (words.length < strays.length) {
    const values = [
      { from: shortened(strays.find((shape) => !words.includes(shape))!.examples[0]!), to: type.toUpperCase() },
    ];
    return `correct such cells, compute the column by mapping.computed, or translate each by the mapping ${settingText(name, heading, { values, keepOthers: true })}`;
  }
  const missing = [...new Set(words.flatMap(({ examples }) => examples))].slice(0, MAX_SHOWN.cells);
  const rows = rowsOf(words.filter(({ examples }) => missing.includes(examples[0]!)));
  const setting = settingText(name, heading, { missing: missing.map(shortened) });
  return `correct such cells, or if they mean "missing", make ${rows === 1 ? '1 value' : `${rows} values`} NULL by the mapping ${setting}`;
};

/** Explains a column of times in a format that inference does not know. */
const unknownTimes = ({ name, heading, shapes }: Evidence): Note | undefined => {
  const cells = shapes.flatMap(({ examples }) => examples).filter(isPresent);
  if (cells.length === 0 || !cells.every((cell) => cell.length <= MAX_SHOWN.characters && YEAR_AND_CLOCK.test(cell)))
    return undefined;
  const setting = settingText(name, heading, { dateFormat: 'FORMAT' });
  return noteOf(
    'stray-cells',
    `is text, because ${JSON.stringify(cells[0])} is in no usual format of times; give the mapping ${setting}, with a format such as "%Y-%m-%d %H:%M:%S"`,
  );
};

/** Says why the column lacks this type. Undefined if nobody would expect it to have the type. */
const whyNot = (type: keyof typeof READERS, column: Evidence): Note | undefined => {
  // A shape stands for the cells of one file that are written alike.
  const shapes = column.shapes.filter(({ examples }) => examples.some(isPresent));
  const read = READERS[type];
  const strays = shapes.filter(({ file, examples }) => !read({ ...column.written[file]!, cells: examples }));
  const cells = [...new Set(strays.flatMap(({ examples }) => examples))].filter(isPresent);
  const [first] = cells;
  if (first === undefined)
    return noteOf('read-as-text', `is text, because its ${type}s are too long, or written in several ways`);
  if (cells.every((cell) => !LETTER.test(cell) && NON_ASCII_DIGIT.test(cell)))
    return noteOf('read-as-text', 'is text, because it has digits other than 0 to 9; export it with those');
  if (LEADING_ZERO.test(first)) return undefined;

  const areLimits = cells.every((cell) => CENSORED.test(cell)) && strays.length < shapes.length;
  const areMajority = 2 * rowsOf(strays) > rowsOf(shapes);
  if (areMajority && !areLimits) return undefined;
  const advice = areLimits ? adviceOnLimits(column, cells) : adviceOnErrors(type, column, strays);
  return noteOf('stray-cells', `is text, because ${JSON.stringify(shortened(first))} is no ${type}; ${advice}`);
};

export const strayNote = (column: Evidence): Note | undefined => {
  const isDeclaredText = column.inFiles.some((source) => source?.isText);
  if (isDeclaredText) return undefined;
  return whyNot('number', column) ?? whyNot('date', column) ?? unknownTimes(column);
};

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
const MAX_SHOWN = { limits: 5, cells: 3, characters: 40 };

const shortened = (cell: string): string => cell.slice(0, MAX_SHOWN.characters);

const adviceOnLimits = ({ name, heading }: Evidence, cells: readonly string[]): string => {
  const values = cells.slice(0, MAX_SHOWN.limits).map((from) => ({ from, to: from.replace(CENSORED, '$1$2') }));
  return `to read such cells as their limit, give the mapping ${settingText(name, heading, { values, keepOthers: true })}`;
};

const adviceOnErrors = ({ name, heading }: Evidence, cells: readonly string[]): string => {
  const missing = cells.slice(0, MAX_SHOWN.cells).map(shortened);
  return `correct such cells, or give the mapping ${settingText(name, heading, { missing })}`;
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
  const advice = areLimits ? adviceOnLimits(column, cells) : adviceOnErrors(column, cells);
  return noteOf('stray-cells', `is text, because ${JSON.stringify(shortened(first))} is no ${type}; ${advice}`);
};

export const strayNote = (column: Evidence): Note | undefined => {
  const isDeclaredText = column.inFiles.some((source) => source?.isText);
  if (isDeclaredText) return undefined;
  return whyNot('number', column) ?? whyNot('date', column);
};

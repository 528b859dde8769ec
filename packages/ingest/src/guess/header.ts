/** Tells from the first rows whether a file has no header, or more than one. */
import { shellWord } from '@scs/runtime/escapes';
import { normalizeName } from '../spelling.ts';
import { isKeyHeading } from './person-column.ts';
import { isPresent, type FirstRows } from './profile.ts';
import { toYamlFlow, type MappingPreset } from './settings.ts';

export const HEADER_ROWS = 20;
/** Whether the text looks like a number, an amount or a time. */
const isNumeric = (text: string): boolean => /^[-$€£]?\d[\d.,/:TZ+ -]*$/.test(text);
const beginsWithYear = (text: string): boolean => /^(19|20)\d\d\b/.test(text);
/** Reduces each run of digits to 9, and an e-mail address or a hash to @9. */
const shapeOf = (text: string): string => text.replace(/^\S+@\S+$|^[\da-f-]{32,}$/i, '@9').replaceAll(/\d+/g, '9');
const areNumeric = (cells: readonly string[]): boolean => cells.length > 0 && cells.every(isNumeric);

/** A cell that may be a heading, with the values below it. */
interface ColumnTop {
  readonly index: number;
  readonly top: string;
  readonly below: readonly string[];
}

/** Leaves out the columns in which `topRow` has no value. */
const columnTops = (topRow: FirstRows['rows'][number], rows: FirstRows['rows']): ColumnTop[] => {
  const firstRows = rows.slice(0, HEADER_ROWS);
  return topRow
    .map((cell, index) => ({
      index,
      top: normalizeName(cell ?? ''),
      below: firstRows.map((row) => normalizeName(row[index] ?? '')).filter(isPresent),
    }))
    .filter(({ top }) => isPresent(top));
};

const shapeRecursBelow = ({ top, below }: ColumnTop): boolean => below.some((cell) => shapeOf(cell) === shapeOf(top));

const isSurelyHeading = (column: ColumnTop): boolean => {
  if (shapeRecursBelow(column)) return false;
  const isWordAboveNumbers = /\p{L}/u.test(column.top) && areNumeric(column.below);
  return isKeyHeading(column.top) || isWordAboveNumbers;
};

const looksLikeValue = (column: ColumnTop): boolean => {
  // A wide table has a column for each year.
  const namesPeriod = beginsWithYear(column.top) && !column.below.every(beginsWithYear);
  return !namesPeriod && (isNumeric(column.top) || shapeRecursBelow(column));
};

/** Whether the headings are somebody's record, which must not become the names of columns. */
export const lacksHeader = ({ columns, rows }: FirstRows): boolean => {
  const headings = columns.map(({ name }) => name);
  const tops = columnTops(headings, rows);
  // A data frame without names numbers its columns.
  if (tops.every(({ top }, i) => top === String(i))) return false;
  if (tops.some(isSurelyHeading)) return false;
  const values = tops.filter(looksLikeValue);
  const hasNumberOrAddress = values.some(({ top }) => shapeOf(top).includes('9'));
  return hasNumberOrAddress || 2 * values.length >= tops.length;
};

/** Matches a text that begins with a letter or a bracket, or has no digit: kg, (cm), %. */
const LABEL = /^[\p{L}([]|^\D+$/u;

/** Returns a message if row 1 has units or questions where the other rows have numbers. */
export const secondHeaderProblem = (
  { columns, rows: [first = [], ...rows] }: FirstRows,
  { attributes = [], missing = [] }: MappingPreset,
): string | undefined => {
  const tops = columnTops(first, rows);
  if (tops.some(shapeRecursBelow)) return undefined;
  // Row 2 may be a third header, so it need not have numbers.
  const numeric = tops.filter(({ below }) => below.length > 2 && areNumeric(below.slice(1)));
  const [example] = numeric;
  if (!example || !numeric.every(({ top }) => LABEL.test(top))) return undefined;
  const mappedCells = [
    ...missing,
    ...attributes.flatMap((one) => [...(one.missing ?? []), ...one.values.map(({ from }) => from)]),
  ];
  if (mappedCells.includes(example.top)) return undefined;
  const where = toYamlFlow([{ column: columns[example.index]?.name, isNot: [example.top] }]);
  return `row 1 seems to be a second header, since it has words where the other rows have numbers; remove it, or leave it out by --mapping ${shellWord(`where: ${where}`)}`;
};

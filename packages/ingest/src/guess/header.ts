/** Tells from the first rows whether a file has no header, or more than one. */
import { normalizeName } from '../spelling.ts';
import { isKeyHeading } from './person-column.ts';
import { isPresent, type FirstRows } from './profile.ts';
import { toYamlFlow, type MappingPreset } from './settings.ts';

export const HEADER_ROWS = 20;
const isNumeric = (text: string): boolean => /^[-$€£]?\d[\d.,/:TZ+ -]*$/.test(text);
const beginsWithYear = (text: string): boolean => /^(19|20)\d\d\b/.test(text);
/** Reduces each run of digits to 9, and an e-mail address or a hash to @9. */
const shapeOf = (text: string): string => text.replace(/^\S+@\S+$|^[\da-f-]{32,}$/i, '@9').replaceAll(/\d+/g, '9');
const areNumeric = (cells: readonly string[]): boolean => cells.length > 0 && cells.every(isNumeric);

/** Returns the cells of `top` that have a value, each with the values below it. */
const stacked = (top: FirstRows['rows'][number], rows: FirstRows['rows']) =>
  top
    .map((cell, i) => ({
      i,
      top: normalizeName(cell ?? ''),
      below: rows
        .slice(0, HEADER_ROWS)
        .map((row) => normalizeName(row[i] ?? ''))
        .filter(isPresent),
    }))
    .filter((column) => isPresent(column.top));

const shapeRecursBelow = ({ top, below }: ReturnType<typeof stacked>[number]): boolean =>
  below.some((cell) => shapeOf(cell) === shapeOf(top));

/** Whether the headings are somebody's record, which must not become the names of columns. */
export const lacksHeader = ({ columns, rows }: FirstRows): boolean => {
  const stacks = stacked(
    columns.map(({ name }) => name),
    rows,
  );
  // A data frame without names numbers its columns.
  if (stacks.every(({ top }, i) => top === String(i))) return false;
  const recurring = stacks.filter(shapeRecursBelow);
  const others = stacks.filter((column) => !recurring.includes(column));
  if (others.some(({ top, below }) => isKeyHeading(top) || (/\p{L}/u.test(top) && areNumeric(below)))) return false;
  // A wide table has a column for each year.
  const isPeriod = ({ top, below }: (typeof stacks)[number]): boolean =>
    beginsWithYear(top) && !below.every(beginsWithYear);
  const values = stacks.filter((column) => !isPeriod(column) && (isNumeric(column.top) || recurring.includes(column)));
  return values.some(({ top }) => shapeOf(top).includes('9')) || 2 * values.length >= stacks.length;
};

/** Returns a message if row 1 has units or questions where the other rows have numbers. */
export const secondHeaderProblem = (
  { columns, rows: [first = [], ...rows] }: FirstRows,
  { attributes = [], missing = [] }: MappingPreset,
): string | undefined => {
  const stacks = stacked(first, rows);
  if (stacks.some(shapeRecursBelow)) return undefined;
  const numeric = stacks.filter(({ below }) => below.length > 2 && areNumeric(below.slice(1)));
  const [example] = numeric;
  if (!example || !numeric.every(({ top }) => /^[\p{L}([]|^\D+$/u.test(top))) return undefined;
  const known = [
    ...missing,
    ...attributes.flatMap((one) => [...(one.missing ?? []), ...one.values.map(({ from }) => from)]),
  ];
  if (known.includes(example.top)) return undefined;
  const where = toYamlFlow([{ column: columns[example.i]?.name, isNot: [example.top] }]);
  return `row 1 seems to be a second header, since it has words where the other rows have numbers; remove it, or leave it out by --mapping 'where: ${where}'`;
};

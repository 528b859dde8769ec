/**
 * A lookup is a submitter's own small table, such as a list of codes, which a statement can read.
 * This file builds one from the cells of a file or from a program's objects, and infers its types.
 */
import { MAX_LIST_LENGTH, parseDay } from '@scs/protocol/sql';
import type { LookupRows } from '@scs/planner';
import type { AskOptions } from '../api/options.ts';
import { UsageError } from '../errors.ts';

type Cell = string | null;
type ColumnType = LookupRows['columns'][number]['type'];
type LookupObjects = NonNullable<AskOptions['lookups']>[string];

/** A name that PostgreSQL takes without quotes, and does not cut off. */
const LOOKUP_NAME = /^[a-z_][a-z\d_]{0,62}$/;

/** Matches a decimal without leading zeros. A value such as 007 is a code, and stays a text. */
const NUMBER = /^-?(0|[1-9]\d{0,17})(\.\d+)?$/;

/** "ICD Code" is icd_code in a statement. */
const columnName = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_]+/gu, ' ')
    .trim()
    .replaceAll(' ', '_');

const dateOrText = (cells: readonly string[]): ColumnType =>
  cells.every((cell) => parseDay(cell) !== undefined) ? 'date' : 'text';

const typeOfTexts = (cells: readonly string[]): ColumnType => {
  if (cells.every((cell) => NUMBER.test(cell))) return 'number';
  if (cells.every((cell) => /^(true|false)$/i.test(cell))) return 'boolean';
  return dateOrText(cells);
};

/** A program's values keep their type, so the string "1" stays a text. Throws UsageError. */
const typeOfField = (lookupName: string, objects: LookupObjects, key: string): ColumnType => {
  const values = objects.map((object) => object[key]).filter((value) => value !== null && value !== undefined);
  if (values.every((value) => typeof value === 'string')) return dateOrText(values);
  if (values.every((value) => typeof value === 'boolean')) return 'boolean';
  if (values.every((value) => typeof value === 'bigint' || Number.isFinite(value))) return 'number';
  throw new UsageError(
    `In the lookup ${lookupName}, ${key} must hold only texts, only finite numbers or only booleans.`,
  );
};

/** Checks a lookup and types its columns. `typeOf` gets a column's cells that are not NULL. */
const lookupOf = (
  name: string,
  names: readonly string[],
  rows: readonly (readonly Cell[])[],
  typeOf: (cells: readonly string[], index: number) => ColumnType,
): LookupRows => {
  if (!LOOKUP_NAME.test(name))
    throw new UsageError(`A lookup's name has small letters, digits and _, such as codes. Rename "${name}".`);
  if (rows.length === 0 || names.length === 0)
    throw new UsageError(`The lookup ${name} has no rows. A file needs a line of names above them.`);
  if (rows.length > MAX_LIST_LENGTH)
    throw new UsageError(`The lookup ${name} has more than ${MAX_LIST_LENGTH} rows. Keep the rows that you need.`);
  const columns = names.map((given, i) => {
    const cells = rows.flatMap((row) => row[i] ?? []);
    const type = cells.length === 0 ? 'text' : typeOf(cells, i);
    return { name: columnName(given) || `column${i + 1}`, type };
  });
  const duplicate = columns.find((column, i) => columns.findIndex((other) => other.name === column.name) < i);
  if (duplicate) throw new UsageError(`The lookup ${name} has two columns ${duplicate.name}. Rename one.`);
  return { columns, rows };
};

/** A column has the type that all its cells fit, and an empty cell is NULL. Throws UsageError. */
export const lookupOfTexts = (
  name: string,
  names: readonly string[],
  rows: readonly (readonly string[])[],
): LookupRows => {
  const trimmedRows = rows.map((cells) => cells.map((cell) => cell.trim() || null));
  return lookupOf(name, names, trimmedRows, typeOfTexts);
};

const lookupOfObjects = (name: string, objects: LookupObjects): LookupRows => {
  const keys = [...new Set(objects.flatMap((object) => Object.keys(object)))];
  const rows = objects.map((object) => keys.map((key) => object[key]?.toString() ?? null));
  return lookupOf(name, keys, rows, (_cells, index) => typeOfField(name, objects, keys[index]!));
};

/** Throws UsageError. */
export const lookupsOfObjects = (lookups: NonNullable<AskOptions['lookups']>): ReadonlyMap<string, LookupRows> =>
  new Map(Object.entries(lookups).map(([name, objects]) => [name, lookupOfObjects(name, objects)]));

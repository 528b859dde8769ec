/** A submitter's own tables, from the cells of a file or from a program's objects. */
import { MAX_LIST_LENGTH, parseDay } from '@scs/protocol/sql';
import type { LookupRows } from '@scs/planner';
import type { AskOptions } from '../api/options.ts';
import { UsageError } from '../errors.ts';

type Cell = string | null;
type ColumnType = LookupRows['columns'][number]['type'];

/** Matches a decimal without leading zeros. A value such as 007 is a code, and stays a text. */
const NUMBER = /^-?(0|[1-9]\d{0,17})(\.\d+)?$/;

/** "ICD Code" is icd_code in a statement. */
const columnName = (name: string): string =>
  name
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_]+/gu, ' ')
    .trim()
    .replaceAll(' ', '_');

/** Checks a lookup and types its columns. Where `typeOf` gives none, it is a date or a text. */
const lookupOf = (
  name: string,
  names: readonly string[],
  rows: readonly (readonly Cell[])[],
  typeOf: (cells: readonly string[], index: number) => ColumnType | undefined,
): LookupRows => {
  if (!/^[a-z_][a-z\d_]{0,62}$/.test(name))
    throw new UsageError(`A lookup's name has small letters, digits and _, such as codes. Rename "${name}".`);
  if (rows.length === 0 || names.length === 0)
    throw new UsageError(`The lookup ${name} has no rows. A file needs a line of names above them.`);
  if (rows.length > MAX_LIST_LENGTH)
    throw new UsageError(`The lookup ${name} has more than ${MAX_LIST_LENGTH} rows. Keep the rows that you need.`);
  const columns = names.map((given, i) => {
    const cells = rows.flatMap((row) => row[i] ?? []);
    const isDate = cells.every((cell) => parseDay(cell) !== undefined);
    const type = cells.length === 0 ? 'text' : (typeOf(cells, i) ?? (isDate ? 'date' : 'text'));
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
): LookupRows =>
  lookupOf(
    name,
    names,
    rows.map((cells) => cells.map((cell) => cell.trim() || null)),
    (cells) => {
      if (cells.every((cell) => NUMBER.test(cell))) return 'number';
      return cells.every((cell) => /^(true|false)$/i.test(cell)) ? 'boolean' : undefined;
    },
  );

/** Throws UsageError. */
export const lookupsOfObjects = (lookups: NonNullable<AskOptions['lookups']>): ReadonlyMap<string, LookupRows> =>
  new Map(
    Object.entries(lookups).map(([name, objects]) => {
      const names = [...new Set(objects.flatMap((object) => Object.keys(object)))];
      const typeOf = (_: unknown, index: number): ColumnType | undefined => {
        const key = names[index]!;
        const values = objects.flatMap((object) => ((object[key] ?? null) === null ? [] : [object[key]]));
        if (values.every((value) => typeof value === 'string')) return undefined;
        if (values.every((value) => typeof value === 'boolean')) return 'boolean';
        if (values.every((value) => typeof value === 'bigint' || Number.isFinite(value))) return 'number';
        throw new UsageError(
          `In the lookup ${name}, ${key} must hold only texts, only finite numbers or only booleans.`,
        );
      };
      const rows = objects.map((object) => names.map((key) => object[key]?.toString() ?? null));
      return [name, lookupOf(name, names, rows, typeOf)];
    }),
  );

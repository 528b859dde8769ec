/** Gives the keys that a database declares priority over the keys that column names suggest. */
import { isPersonHeading } from '@scs/ingest';
import type { DataFile } from '../import/layout.ts';
import type { TableColumn } from '../names/headings.ts';
import { LIKENESS, ROW_NUMBER, thingOf, type NamedColumn, type NamedTable } from '../names/link-names.ts';

export interface DeclaredColumn extends TableColumn, NamedColumn {
  /**
   * The `table.column` at which the column's chain of foreign keys ends. Two columns with the same
   * origin are joined by foreign keys.
   */
  readonly origin?: string | undefined;
  /** Whether it is a whole primary key. */
  readonly isPrimary?: boolean;
}
interface DeclaringTable<C> extends NamedTable {
  readonly files: readonly DataFile[];
  readonly columns: readonly (C & DeclaredColumn)[];
}

const MAX_KEY_COLUMNS = 3;
/** A foreign key outweighs any likeness of names. */
export const DECLARED = LIKENESS.name + 1;

/** Adds what the databases declare about the column's part in primary and foreign keys. */
export const withDeclarations = (files: readonly DataFile[], column: DeclaredColumn): DeclaredColumn => {
  const sources = files.flatMap(({ database }, i) =>
    database ? { database, heading: column.inFiles[i]?.name ?? '' } : [],
  );
  const origin = sources.map(({ database, heading }) => database.origins.get(heading)).find(Boolean);
  const key = sources.find(({ database, heading }) => database.primaryKey.includes(heading))?.database.primaryKey;
  if (origin === undefined && !key) return column;
  const isPrimary = key?.length === 1;
  // A primary key such as `pk` names the rows of its table, as `id` does. So it gets the same empty
  // `stem`. A stem is the thing that a name refers to, such as "order" for order_id.
  const actsAsId = isPrimary && !column.isKeyLike && !isPersonHeading(column.heading);
  return { ...column, origin, isPrimary, stem: actsAsId ? '' : column.stem, isKeyLike: true };
};

/** Finds columns by their headings. Empty unless the table has all of them. */
const columnsCalled = <C>({ columns }: DeclaringTable<C>, headings: readonly string[]): C[] => {
  const found = headings.flatMap(
    (name) => columns.find(({ inFiles }) => inFiles.some((own) => own?.name === name)) ?? [],
  );
  return found.length === headings.length ? found : [];
};

/**
 * Lists possible keys, best first, since a table gets only one. A key that other tables refer to
 * comes first, and a row's number last.
 */
export const keysToTry = <C>(table: DeclaringTable<C>, subject: C | undefined, guessed: readonly C[][]): C[][] => {
  const declared = table.files.flatMap(({ database }) => database ?? []);
  const usable = (keys: readonly (readonly string[])[]): C[][] =>
    keys
      .map((key) => columnsCalled(table, key))
      .filter((key) => key.length <= MAX_KEY_COLUMNS && key.some((column) => column !== subject));
  const referred = declared.flatMap(({ referredKeys }) => referredKeys);
  const primary = declared.map(({ primaryKey }) => primaryKey);
  const meaningful = primary.filter((key) => !ROW_NUMBER.test(key.join().toLowerCase()));
  return [...usable(referred), ...usable(meaningful), ...guessed, ...usable(primary)];
};

/** Lists the foreign keys from `table` to `target`. `to` holds the target's columns. */
export const foreignKeysTo = <C>(table: DeclaringTable<C>, target: DeclaringTable<C>): { columns: C[]; to: C[] }[] =>
  table.files
    .flatMap(({ database }) => database?.foreignKeys ?? [])
    .filter((key) => key.table === target.name)
    .map((key) => ({ columns: columnsCalled(table, key.columns), to: columnsCalled(target, key.to) }))
    .filter(({ columns, to }) => columns.length > 0 && to.length > 0);

/**
 * Rates by the declarations whether a column refers to the `key` of `table`: DECLARED if foreign
 * keys join the two, and LIKENESS.none if the column has another role. Undefined if names decide.
 */
export const declaredLikeness = (
  column: DeclaredColumn,
  table: NamedTable,
  key: DeclaredColumn,
): number | undefined => {
  const hasForeignKey = column.origin !== undefined;
  if (hasForeignKey && column.origin === key.origin) return DECLARED;
  if (!hasForeignKey && !column.isPrimary) return undefined;

  // A schema may declare only some of its foreign keys, so a fitting name can still count.
  const hasFittingName = column.stem === thingOf(table) || isPersonHeading(column.heading);
  const mayBeUndeclared = key.origin === undefined || column.isPrimary;
  return hasFittingName && mayBeUndeclared ? undefined : LIKENESS.none;
};

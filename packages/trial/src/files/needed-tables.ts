/**
 * Chooses by their headings the tables that are worth opening for a statement. Only values can
 * confirm a link, so this errs towards more, and ../links/ drops the rest.
 *
 * A column's stem is the thing that it names: `order` for order_id, and '' for a bare `id`.
 * `thingOf` gives the same for a table's name. `mentions` knows the names in the statement.
 */
import { isPersonHeading, sqlNameOf } from '@scs/ingest';
import { kindOfTable } from '../names/link-kinds.ts';
import { likeness, LIKENESS, namedColumns, thingOf, type NamedColumn, type NamedTable } from '../names/link-names.ts';
import type { TablePlace } from './discovery.ts';
import type { Mentions } from '../names/mentions.ts';

/** A table as its headings show it. It unites the tables of that name at all sites. */
interface TableOutline extends NamedTable {
  /** The names of the tables to which its declared foreign keys lead. */
  readonly parents: readonly string[];
  readonly isMapped: boolean;
}

/** Recognizes the person's column by its name, before any value is read. */
interface PersonHints {
  /** The TABLE of `--subject TABLE.COLUMN`. */
  readonly table: string | undefined;
  /** Whether `--subject` has the column's name, even if that is a bare `id`. */
  readonly isChosen: (column: NamedColumn) => boolean;
  /** Whether the column names the person, in whichever table it stands. */
  readonly isPerson: (column: NamedColumn) => boolean;
}

const outlinesOf = (places: readonly TablePlace[], isMapped: (place: TablePlace) => boolean): TableOutline[] =>
  [...Map.groupBy(places, ({ name }) => name)].map(([name, namesakes]) => {
    const headings = [...new Set(namesakes.flatMap((place) => place.headings ?? []))];
    const columns = namedColumns(headings.map((heading) => ({ name: sqlNameOf(heading), heading })));
    const parents = namesakes.flatMap(({ database }) => database?.foreignKeys ?? []).map(({ table }) => table);
    return { name, columns, parents, isMapped: namesakes.some(isMapped) };
  });

const personHints = (subject: string | undefined): PersonHints => {
  if (subject === undefined)
    return {
      table: undefined,
      isChosen: () => false,
      isPerson: ({ name }) => isPersonHeading(name) || name === 'subject',
    };
  const parts = subject.split('.').map(sqlNameOf);
  const table = parts.at(-2);
  const isChosen = ({ name }: NamedColumn): boolean => name === parts.at(-1) || name === sqlNameOf(subject);
  // With `--subject patients.id`, a patient_id names the person too.
  const personStem = thingOf({ name: table ?? '', columns: [] });
  const isPerson = (column: NamedColumn): boolean =>
    column.stem !== '' && (isChosen(column) || column.stem === personStem);
  return { table, isChosen, isPerson };
};

/** Whether the column's name suggests a link to the table. */
const refersTo = (column: NamedColumn, table: NamedTable): boolean =>
  table.columns.some((key, i) => (i === 0 || key.isKeyLike) && likeness(column, table, key) > LIKENESS.none);

/** Lists the tables that may be needed because `table` is. */
const neighboursOf = (
  table: TableOutline,
  tables: readonly TableOutline[],
  person: PersonHints,
  mentions: Mentions,
): TableOutline[] => {
  const leadsTo = (columns: readonly NamedColumn[], other: TableOutline): boolean =>
    table.parents.includes(other.name) || columns.some((column) => refersTo(column, other));

  const hasPerson = table.name === person.table || table.columns.some(person.isPerson);
  if (hasPerson) {
    const usedColumns = table.columns.filter(
      (column) => !person.isPerson(column) && (mentions.names(column.name) || mentions.needsAllColumns()),
    );
    return tables.filter((other) => leadsTo(usedColumns, other));
  }
  // A table that lacks the person may reach one by any link, or be a list that others refer to.
  return tables.filter(
    (other) => other.columns.some((column) => refersTo(column, table)) || leadsTo(table.columns, other),
  );
};

/**
 * Returns the tables' names. `subject` is `--subject`, and `isMapped` says whether a mapping
 * concerns a table.
 */
export const neededTables = (
  places: readonly TablePlace[],
  mentions: Mentions,
  subject: string | undefined,
  isMapped: (place: TablePlace) => boolean,
): ReadonlySet<string> => {
  const tables = outlinesOf(places, isMapped);
  const needed = new Set(tables.filter(({ name }) => mentions.names(name)));
  if (needed.size === 0) return new Set(tables.map(({ name }) => name));

  const person = personHints(subject);
  // Follow possible links. The loop also visits the tables that it adds.
  for (const table of needed) {
    for (const neighbour of neighboursOf(table, tables, person, mentions)) needed.add(neighbour);
  }
  const peopleTables = tables.filter((table) => table.name === person.table || kindOfTable(table));
  const kept = [...needed, ...peopleTables, ...tables.filter((table) => table.isMapped)];
  // Make sure that one of the tables names the person.
  const withPerson = [...kept, ...tables].find(({ columns }) =>
    columns.some((column) => person.isPerson(column) || person.isChosen(column)),
  );
  if (withPerson) kept.push(withPerson);
  return new Set(kept.map(({ name }) => name));
};

/**
 * Chooses by their headings the tables that are worth opening for a statement. Only values can
 * confirm a link, so this errs towards more, and ../links/ drops the rest.
 */
import { isPersonHeading, sqlNameOf } from '@scs/ingest';
import { kindOfTable } from '../names/link-kinds.ts';
import { likeness, LIKENESS, namedColumns, thingOf, type NamedColumn, type NamedTable } from '../names/link-names.ts';
import type { TablePlace } from './discovery.ts';
import type { Mentions } from '../names/mentions.ts';

/** Whether the column's name suggests a link to the table. */
const refersTo = (column: NamedColumn, table: NamedTable): boolean =>
  table.columns.some((key, i) => (i === 0 || key.isKeyLike) && likeness(column, table, key) > LIKENESS.none);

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
  const tables = [...Map.groupBy(places, ({ name }) => name)].map(([name, namesakes]) => {
    const headings = [...new Set(namesakes.flatMap((place) => place.headings ?? []))];
    const columns = namedColumns(headings.map((heading) => ({ name: sqlNameOf(heading), heading })));
    const parents = namesakes.flatMap(({ database }) => database?.foreignKeys ?? []).map(({ table }) => table);
    return { name, columns, parents, isMapped: namesakes.some(isMapped) };
  });
  const needed = new Set(tables.filter(({ name }) => mentions.names(name)));
  if (needed.size === 0) return new Set(tables.map(({ name }) => name));

  const [subjectColumn, subjectTable] = subject?.split('.').map(sqlNameOf).toReversed() ?? [];
  const isChosen = ({ name }: NamedColumn): boolean =>
    subject !== undefined && [subjectColumn, sqlNameOf(subject)].includes(name);
  const peopleTables = tables.filter((table) => table.name === subjectTable || kindOfTable(table));
  const isPerson = (one: NamedColumn): boolean =>
    subject === undefined
      ? isPersonHeading(one.name) || one.name === 'subject'
      : one.stem !== '' && (isChosen(one) || one.stem === thingOf({ name: subjectTable ?? '', columns: [] }));
  const hasPerson = (table: NamedTable): boolean => table.name === subjectTable || table.columns.some(isPerson);
  // Follow possible links. The loop also visits the tables that it adds.
  for (const table of needed) {
    // A table that lacks the person may reach one by any link, or be a list that others refer to.
    const links = table.columns.filter(
      (one) => !hasPerson(table) || (!isPerson(one) && (mentions.names(one.name) || mentions.needsAllColumns())),
    );
    for (const other of tables) {
      const isReferring = !hasPerson(table) && other.columns.some((one) => refersTo(one, table));
      if (isReferring || table.parents.includes(other.name) || links.some((one) => refersTo(one, other)))
        needed.add(other);
    }
  }
  const kept = [...needed, ...peopleTables, ...tables.filter((table) => table.isMapped)];
  // Make sure that one of the tables names the person.
  const withPerson = [...kept, ...tables].find(({ columns }) => columns.some((one) => isPerson(one) || isChosen(one)));
  return new Set([...kept, ...(withPerson ? [withPerson] : [])].map(({ name }) => name));
};

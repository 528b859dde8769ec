/** Keeps a database's composite keys of people whole, by a computed column in each table. */
import { noteOf, type Note } from '@scs/protocol/core';
import { personKeyOf, referringKey, sqlNameOf, wholeKeyColumn, type PersonKey } from '@scs/ingest';
import { namedColumns, thingOf } from '../names/link-names.ts';
import type { DatabaseTable } from './declarations.ts';
import type { TablePlace } from './discovery.ts';
import type { FileMapping } from './settings.ts';

export interface KeyedTable extends Pick<TablePlace, 'name' | 'path' | 'headings'> {
  readonly database?: Pick<DatabaseTable, 'primaryKey' | 'foreignKeys' | 'referredKeys'>;
}
export interface PlacedKey extends PersonKey {
  readonly table: KeyedTable;
}

/** The key of a table that lists people, unless its person's column is unique or a reference. */
const homeKeyOf = ({ name, database }: KeyedTable, chosen: string | undefined): PersonKey | undefined => {
  if (!database) return undefined;
  const keys = [...database.referredKeys, database.primaryKey];
  const key = keys.map((columns) => personKeyOf(name, columns, chosen)).find(Boolean);
  if (!key) return undefined;
  const isUnique = keys.some((columns) => columns.join() === key.person);
  const isReference = database.foreignKeys.some(({ columns }) => columns.includes(key.person));
  return isUnique || isReference ? undefined : key;
};

/**
 * Returns the key `home`, and the columns of other tables that refer to it. Empty if a table names
 * these people without the key's scope, since that table could then join no other.
 */
const usesOf = (home: PlacedKey, tables: readonly KeyedTable[]): PlacedKey[] => {
  const uses = [home];
  const isKnown = (table: KeyedTable, column: string): boolean =>
    uses.some((use) => use.table === table && use.person === column);
  // The loop also visits the keys that it appends, and so follows chains of foreign keys.
  for (const use of uses)
    for (const table of tables)
      for (const foreign of table.database?.foreignKeys ?? []) {
        const key = foreign.table === use.table.name && referringKey(use, foreign);
        if (key && !isKnown(table, key.person)) uses.push({ ...key, table });
      }
  // A schema may declare only some of its foreign keys.
  const thing = thingOf({ name: home.table.name, columns: [] });
  for (const table of tables.filter((one) => !uses.some((use) => use.table === one))) {
    const { headings = [] } = table;
    const person = namedColumns(headings.map((heading) => ({ name: sqlNameOf(heading), heading }))).find(
      ({ heading, stem, isKeyLike }) => isKeyLike && stem !== '' && (stem === thing || heading === home.person),
    );
    if (!person) continue;
    if (!home.scope.every((part) => headings.includes(part))) return [];
    uses.push({ scope: home.scope, person: person.heading, table });
  }
  return uses;
};

/** Finds the composite keys of people in one site's tables. `subject` is COLUMN or TABLE.COLUMN. */
export const personKeysIn = (tables: readonly KeyedTable[], subject?: string): PlacedKey[] => {
  const [column, home] = subject?.split('.').toReversed() ?? [];
  return tables.flatMap((table) => {
    const key = homeKeyOf(table, home === undefined || sqlNameOf(home) === table.name ? column : undefined);
    return key ? usesOf({ ...key, table }, tables) : [];
  });
};

export const wholeKeyMapping = (key: PlacedKey): FileMapping => ({
  file: key.table.path,
  settings: { computed: [wholeKeyColumn(key)] },
});

export const wholeKeyNote = ({ scope, person }: PersonKey): Note =>
  noteOf(
    'person-key-joined',
    `A person's key has several columns, so ${person} is read as ${[...scope, person].join('/')}. Consents and erasures must name people in that form.`,
  );

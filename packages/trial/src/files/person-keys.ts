/**
 * Keeps a database's composite keys of people whole, by a computed column in each table.
 *
 * If `patients` has the key (clinic_id, patient_no), then patient 7 of one clinic is not patient 7
 * of another. The key's `person` is patient_no, its `scope` is clinic_id, and its home is
 * `patients`. Every table that refers to patients then reads patient_no as clinic_id/patient_no.
 */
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

/** Returns `home`, and the keys that refer to it by declared foreign keys. */
const declaredUsesOf = (home: PlacedKey, tables: readonly KeyedTable[]): PlacedKey[] => {
  const foreignKeys = tables.flatMap((table) =>
    (table.database?.foreignKeys ?? []).map((foreignKey) => ({ table, foreignKey })),
  );
  const uses = [home];
  const isKnown = (table: KeyedTable, column: string): boolean =>
    uses.some((use) => use.table === table && use.person === column);
  // The loop also visits the keys that it appends, and so follows chains of foreign keys.
  for (const use of uses) {
    for (const { table, foreignKey } of foreignKeys) {
      if (foreignKey.table !== use.table.name) continue;
      const key = referringKey(use, foreignKey);
      if (key && !isKnown(table, key.person)) uses.push({ ...key, table });
    }
  }
  return uses;
};

/** Finds the heading that seems, by its name alone, to refer to the people of `home`. */
const referringHeading = (home: PlacedKey, headings: readonly string[]): string | undefined => {
  const homeStem = thingOf({ name: home.table.name, columns: [] });
  const columns = namedColumns(headings.map((heading) => ({ name: sqlNameOf(heading), heading })));
  const references = columns.filter(({ stem, isKeyLike }) => isKeyLike && stem !== '');
  return references.find(({ heading, stem }) => stem === homeStem || heading === home.person)?.heading;
};

/**
 * Returns the key `home`, and the columns of other tables that refer to it. Empty if a table names
 * these people without the key's scope, since that table could then join no other.
 */
const usesOf = (home: PlacedKey, tables: readonly KeyedTable[]): PlacedKey[] => {
  const uses = declaredUsesOf(home, tables);
  // A schema may declare only some of its foreign keys.
  const otherTables = tables.filter((table) => !uses.some((use) => use.table === table));
  for (const table of otherTables) {
    const { headings = [] } = table;
    const person = referringHeading(home, headings);
    if (person === undefined) continue;
    if (!home.scope.every((part) => headings.includes(part))) return [];
    uses.push({ scope: home.scope, person, table });
  }
  return uses;
};

/** Finds the composite keys of people in one site's tables. `subject` is COLUMN or TABLE.COLUMN. */
export const personKeysIn = (tables: readonly KeyedTable[], subject?: string): PlacedKey[] => {
  const [subjectColumn, subjectTable] = subject?.split('.').toReversed() ?? [];
  return tables.flatMap((table) => {
    const subjectApplies = subjectTable === undefined || sqlNameOf(subjectTable) === table.name;
    const key = homeKeyOf(table, subjectApplies ? subjectColumn : undefined);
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

/** Repairs the keys that pandas writes as 9001.0, which it does if a column has a gap. */
import { noteOf, quoteIdentifier, type Note } from '@scs/protocol/core';
import { isKeyHeading, toYamlFlow } from '@scs/ingest';
import type { DataFile } from '../import/layout.ts';
import type { Candidate } from './candidates.ts';
import { linkedPairs, type FoundTable } from './schema.ts';

const wholeSql = (text: string): string => `regexp_replace(${text}, '[.]0$', '')`;

/** Returns the columns that `column` may be joined with, itself included. */
const partnersOf = (column: Candidate, table: FoundTable, tables: readonly FoundTable[]): Candidate[] => {
  if (column === table.subject) return tables.flatMap(({ subject }) => subject ?? []);
  const linked = linkedPairs(tables)
    .filter((pair) => pair.includes(column))
    .flat();
  if (!isKeyHeading(column.heading)) return linked;
  const namesakes = tables.flatMap(({ columns }) => columns).filter(({ name }) => name === column.name);
  return [...namesakes, ...linked];
};

/** Whether the column has keys with `.0` that must match keys without it. */
const needsRepair = (column: Candidate, table: FoundTable, tables: readonly FoundTable[]): boolean => {
  if (column.floated === 0) return false;
  // A diagnosis such as 250.0 keeps its spelling.
  if (!column.isInteger && !isKeyHeading(column.heading)) return false;
  return partnersOf(column, table, tables).some(({ floated, filled }) => floated !== filled);
};

/** Strips `.0` from a column. The mapping gets the same repair, so a proposal passes it on. */
const repaired = (file: DataFile, heading: string | undefined): DataFile => {
  const { table, settings } = file;
  const { computed = [] } = settings;
  const old = table.columns.find(({ name, type }) => name === heading && type === 'VARCHAR');
  if (!old) return file;
  const columns = table.columns.map((one) => (one === old ? { ...one, sql: wholeSql(`trim(${one.sql})`) } : one));
  // If the mapping computes the column already, the repair wraps that expression.
  const existing = computed.find(({ sql }) => sql === old.expression);
  const repair = { column: old.name, sql: wholeSql(existing?.sql ?? quoteIdentifier(old.name)) };
  return {
    ...file,
    table: { ...table, columns },
    settings: { ...settings, computed: [...computed.filter((one) => one !== existing), repair] },
  };
};

const repairNote = (table: FoundTable, { heading, floated }: Candidate): Note => {
  const setting = toYamlFlow([{ column: heading, sql: wholeSql(quoteIdentifier(heading)) }]);
  return noteOf(
    'keys-repaired',
    `Column ${heading} of ${table.name} has ${floated} keys that end in .0, and they are read without it. In a Vault they match only with the mapping computed: ${setting}.`,
    { table: table.name, columns: [heading] },
  );
};

/** Changes the tables' files, and returns the notes on that. */
export const repairFloatedKeys = (tables: readonly FoundTable[]): Note[] => {
  const notes: Note[] = [];
  for (const table of tables) {
    for (const column of table.columns) {
      if (!needsRepair(column, table, tables)) continue;
      table.files = table.files.map((file, i) => repaired(file, column.inFiles[i]?.name));
      notes.push(repairNote(table, column));
    }
  }
  return notes;
};

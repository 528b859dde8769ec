/** Repairs the keys that pandas writes as 9001.0, which it does if a column has a gap. */
import { noteOf, quoteIdentifier, type Note } from '@scs/protocol/core';
import { isKeyHeading, toYamlFlow } from '@scs/ingest';
import type { DataFile } from '../import/layout.ts';
import type { Candidate } from './candidates.ts';
import type { FoundTable } from './schema.ts';

const wholeSql = (text: string): string => `regexp_replace(${text}, '[.]0$', '')`;

/** Returns the columns that `column` may be joined with, itself included. */
const partnersOf = (column: Candidate, tables: readonly FoundTable[]): Candidate[] =>
  tables.flatMap(({ columns, links }) => [
    ...columns.filter(({ name }) => name === column.name && isKeyHeading(column.heading)),
    ...links
      .flatMap((link) => link.columns.map((one, i) => [one, link.target.key[i]!]))
      .filter((pair) => pair.includes(column))
      .flat(),
  ]);

/** Strips `.0` from a column. The mapping gets the same repair, so a proposal passes it on. */
const repaired = (file: DataFile, heading: string | undefined): DataFile => {
  const { table, settings } = file;
  const { computed = [] } = settings;
  const old = table.columns.find(({ name, type }) => name === heading && type === 'VARCHAR');
  if (!old) return file;
  const columns = table.columns.map((one) => (one === old ? { ...one, sql: wholeSql(`trim(${one.sql})`) } : one));
  const existing = computed.find(({ sql }) => sql === old.expression);
  const repair = { column: old.name, sql: wholeSql(existing?.sql ?? quoteIdentifier(old.name)) };
  return {
    ...file,
    table: { ...table, columns },
    settings: { ...settings, computed: [...computed.filter((one) => one !== existing), repair] },
  };
};

/** Changes the tables' files, and returns the notes on that. */
export const repairFloatedKeys = (tables: readonly FoundTable[]): Note[] =>
  tables.flatMap((table) =>
    table.columns.flatMap((column) => {
      const { heading, floated, isInteger, inFiles } = column;
      // A diagnosis such as 250.0 keeps its spelling.
      if (floated === 0 || !(isInteger || isKeyHeading(heading))) return [];
      const partners =
        column === table.subject ? tables.flatMap(({ subject }) => subject ?? []) : partnersOf(column, tables);
      if (partners.every((other) => other.floated === other.filled)) return [];
      table.files = table.files.map((file, i) => repaired(file, inFiles[i]?.name));
      const setting = toYamlFlow([{ column: heading, sql: wholeSql(quoteIdentifier(heading)) }]);
      return noteOf(
        'keys-repaired',
        `Column ${heading} of ${table.name} has ${floated} keys that end in .0, and they are read without it. In a Vault they match only with the mapping computed: ${setting}.`,
        { table: table.name, columns: [heading] },
      );
    }),
  );

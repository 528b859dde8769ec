/** For tests: one store for a file, whose tables each test fills by hand. */
import { hash } from 'node:crypto';
import { afterAll, afterEach, beforeEach } from 'vitest';
import { decodeCanonical, quoteLiteral } from '@scs/protocol/core';
import { type Values } from '../store/database/database.ts';
import { recordsTable } from '../store/database/schema.ts';
import type { StoreOptions } from '../store/store-options.ts';
import { nameCodeSql } from '../store/subjects/spellings.ts';
import { aFolder, DOMAIN, openStore } from './a-store.ts';

export const SUBJECT_KEY = 'cd'.repeat(32);
export const hashOf = (name: string): string => hash('sha256', SUBJECT_KEY + hash('sha256', SUBJECT_KEY + name));
export const RECORDS = recordsTable(DOMAIN);

/** The rows of each table, as a query or as what follows VALUES. */
export type Rows = Readonly<Record<string, string>>;

const openTables = async (options?: Partial<StoreOptions>) => {
  const { folder, remove } = await aFolder();
  const store = await openStore(folder, options);
  afterAll(() => store.close().then(remove));
  // The writer's connection stays usable outside of its transaction.
  const sql = await store.database.write((writing) => Promise.resolve(writing));

  const insert = async (tables: Rows): Promise<void> => {
    for (const [table, rows] of Object.entries(tables))
      await sql.run(`INSERT INTO ${table} ${rows.startsWith('(') ? 'VALUES' : ''} ${rows}`);
  };
  /** Returns each row's cells, joined by spaces. The rows are sorted as texts. */
  const lines = async (query: string, values?: Values): Promise<readonly string[]> =>
    (await sql.rows(query, values)).map((row) => Object.values(row).map(String).join(' ')).toSorted();
  return {
    store,
    folder,
    sql,
    insert,
    lines,
    /** Stores the names as they are, under the accounts from `first` on. */
    addSubjects: (names: readonly string[], first = 1): Promise<void> =>
      insert({
        accounts: names.map((name, i) => `(${first + i}, '${hashOf(name)}')`).join(),
        subjects: names
          .map(quoteLiteral)
          .map((name, i) => `(${first + i}, ${name}, ${nameCodeSql(name)})`)
          .join(),
      }),
    addRecords: (ids: readonly number[]): Promise<void> =>
      sql.run(`INSERT INTO ${RECORDS} (subject, producer) SELECT unnest([${ids.join()}]::BIGINT[]), 1`),
    journaled: async (): Promise<readonly unknown[]> =>
      (await sql.rows('SELECT entry FROM journal ORDER BY sequence')).map(({ entry }) =>
        decodeCanonical(Uint8Array.from(entry as Uint8Array)),
      ),
    /** A forgotten temporary table would keep names beyond an erasure. */
    temporaryTables: () => lines('SELECT table_name FROM duckdb_tables() WHERE temporary'),
  };
};

/** Each test is one transaction of `sql`, which the store's own reads and steps can't join. */
export const rolledBackTables = async () => {
  const tables = await openTables({ subjects: undefined });
  beforeEach(() => tables.sql.run('BEGIN'));
  afterEach(() => tables.sql.run('ROLLBACK'));
  return tables;
};

/** Each statement commits. Each test begins with no subjects, and no rows in `emptied`. */
export const committedTables = async (emptied: readonly string[], options?: Partial<StoreOptions>) => {
  const tables = await openTables(options);
  const deletions = ['accounts', 'subjects', ...emptied].map((table) => `DELETE FROM ${table}`);
  beforeEach(() => tables.store.database.write((sql) => sql.run(deletions.join(';'))));
  return tables;
};

/** One store for the tests of a file, emptied before each, and short ways to import into it. */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeEach, expect } from 'vitest';
import type { z } from 'zod';
import { Mapping } from '@scs/protocol/resources';
import type { FileFormat } from '@scs/ingest';
import { importRecords } from '../import/import.ts';
import { importSources } from './import-sources.ts';
import { keysTable, recordsTable, removedTable } from '../store/database/schema.ts';
import { aFolder, DOMAIN, openStore, PRODUCER } from './a-store.ts';

export type Given = z.input<typeof Mapping>;
/** A mapping for files with the columns `who` and `what`. */
export const aMapping = (more: Given = {}): Mapping =>
  Mapping.parse({
    subject: 'who',
    producer: PRODUCER,
    attributes: [{ attribute: 'purchase.commodity', column: 'what' }],
    ...more,
  });

export const storeForFiles = async () => {
  const made = await aFolder();
  const folder = join(made.folder, 'import');
  const store = await openStore(made.folder, { importFolder: folder });
  afterAll(() => store.close().then(made.remove));
  beforeEach(async () => {
    await rm(folder, { recursive: true, force: true });
    await store.database.write((sql) =>
      sql.run(
        ['imports', 'import_reports', ...[recordsTable, removedTable, keysTable].map((of) => of(DOMAIN))]
          .map((table) => `DELETE FROM ${table}`)
          .join(';'),
      ),
    );
  });
  const put = async (name: string, content: string | Uint8Array): Promise<string> => {
    const path = join(folder, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
    return path;
  };
  return {
    store,
    put,
    load: async (content: string | Uint8Array, more?: Given, format: FileFormat = 'csv') =>
      importRecords(store, DOMAIN, { path: await put('a.csv', content), format }, () => undefined, {
        mapping: aMapping(more),
      }),
    loadFolders: (paths: readonly string[], more?: Given) =>
      importSources(
        store,
        paths.map((path) => ({ domain: DOMAIN, format: 'csv', path, mapping: aMapping(more) })),
        { folder, bucket: () => expect.unreachable() },
        () => undefined,
      ),
    /** Each record as `who:what`. */
    held: async () => {
      const select = `SELECT concat(s.subject, ':', "purchase.commodity") AS record FROM ${recordsTable(DOMAIN)} r JOIN subjects s ON s.id = r.subject ORDER BY 1`;
      return (await store.database.read((sql) => sql.rows(select))).map((row) => row['record']);
    },
  };
};

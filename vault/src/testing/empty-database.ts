/** For tests: runs the migrations once in a process, as they take half of a new store's start. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { httpfsExtension } from '../../scripts/fetch-extensions.ts';
import { Database } from '../store/database/database.ts';
import { FIRST_FILE } from '../store/database/files.ts';
import { migrate } from '../store/database/schema.ts';
import type { StoreOptions } from '../store/store-options.ts';

export const DATA_KEY = 'ab'.repeat(32);

const migratedFile = async (): Promise<Buffer> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-empty-database-'));
  const database = await Database.open({
    folder: folder.path,
    key: DATA_KEY,
    httpfs: await httpfsExtension(),
    folders: [],
    threads: 1,
  });
  await migrate(database, Date.now());
  await database.close();
  return await readFile(join(folder.path, FIRST_FILE));
};

let migrated: Promise<Buffer> | undefined;

/** Gives a store without a folder its tables. Its keys and all else are still its own. */
export const provideEmptyDatabase = async ({ folder, key, file }: StoreOptions): Promise<void> => {
  if (key !== DATA_KEY || file !== undefined || existsSync(folder)) return;
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writeFile(join(folder, FIRST_FILE), await (migrated ??= migratedFile()));
};

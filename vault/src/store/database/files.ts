/**
 * Files on the Vault's volume. The database starts as `vault.db`, and each rotation of the data key
 * creates a new generation: `store/vault-2.db` and so on. Files to import wait in `incoming`.
 */
import { readdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { storeFolder } from './database.ts';

export const FIRST_FILE = 'vault.db';
const GENERATION_IN_NAME = /-(\d+)\.db$/;
export const nextFile = (file: string): string => {
  const generation = Number(GENERATION_IN_NAME.exec(file)?.[1] ?? 1);
  return `store/vault-${generation + 1}.db`;
};

/**
 * Removes the leftovers of rotations and backups, finished or not. `file` is the database in use.
 */
export const removeOtherFiles = async (folder: string, file: string): Promise<void> => {
  const store = storeFolder(folder);
  for (const name of await readdir(store)) {
    // The prefix also matches the file's write-ahead log.
    const isInUse = file.startsWith('store/') && name.startsWith(basename(file));
    if (!isInUse) await rm(join(store, name), { force: true });
  }
  if (file !== FIRST_FILE)
    for (const name of [FIRST_FILE, `${FIRST_FILE}.wal`]) await rm(join(folder, name), { force: true });
};

/**
 * The name prefix of objects downloaded from buckets. They survive a restart, so that a download
 * can resume.
 */
export const FETCHED_PREFIX = 'download-';
/**
 * The name prefix of the parts of files that commands send. They survive a restart too.
 */
export const UPLOAD_PREFIX = 'upload-';
/** Nobody knows whose rows a part holds, so an erasure removes all. */
export const removeUploads = (folder: string): Promise<void> =>
  removeFiles(folder, (name) => name.startsWith(UPLOAD_PREFIX));
/** Removes the leftovers of a killed import. */
export const removeIncoming = (folder: string): Promise<void> =>
  removeFiles(folder, (name) => !name.startsWith(FETCHED_PREFIX) && !name.startsWith(UPLOAD_PREFIX));
/**
 * Call this once all sources are loaded. Any remaining download belongs to a source that has left
 * the manifest.
 */
export const removeFetched = (folder: string): Promise<void> =>
  removeFiles(folder, (name) => name.startsWith(FETCHED_PREFIX));
const removeFiles = async (folder: string, which: (name: string) => boolean): Promise<void> => {
  for (const name of await readdir(folder))
    if (which(name)) await rm(join(folder, name), { force: true, recursive: true });
};

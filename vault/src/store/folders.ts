import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { SnapshotFolders } from './snapshots/segment-writer.ts';
import type { StoreOptions } from './store-options.ts';

export type StoreFolders = SnapshotFolders & { readonly incoming: string; readonly documents: string };

/** Creates the store's folders, and empties its scratch folder. */
export const prepareFolders = async (options: StoreOptions): Promise<StoreFolders> => {
  const folders = {
    scratch: join(options.scratch, 'scs-vault'),
    sealed: join(options.folder, 'snapshots'),
    incoming: join(options.folder, 'incoming'),
    documents: join(options.folder, 'documents'),
  };
  await rm(folders.scratch, { recursive: true, force: true });
  for (const folder of Object.values(folders)) await mkdir(folder, { recursive: true, mode: 0o700 });
  return folders;
};

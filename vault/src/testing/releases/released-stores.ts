/** For tests: opens a copy of the volume or the backup that a release's own code wrote. */
import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { restoreBackup } from '../../backup/backup.ts';
import { FolderBackupStorage } from '../../backup/storage.ts';
import { KeyManager } from '../../keys/key-file.ts';
import { SecretSource } from '../../keys/secret-source.ts';
import type { StoreOptions } from '../../store/store-options.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { copiedIn, openStore } from '../a-store.ts';
import { loadDump } from './load-dump.ts';

export interface ReleasedStore {
  /** Holds `data`, `copy` and any `backup`. A `vault.sql` stands for an encrypted database. */
  readonly path: string;
  /** The options that the store was written with. */
  readonly options: Partial<StoreOptions> & Pick<StoreOptions, 'vault'>;
}

const SECRET = 'ab'.repeat(32);
/** No file of a backup holds its ID, so any will do. */
const BACKUP = '20261226T230000Z';

const dumpIn = (folder: string): string | undefined =>
  ['vault.sql', 'vault.sql.zst'].map((name) => join(folder, name)).find((path) => existsSync(path));

export const keyManagerIn = async (folder: string, vault: string): Promise<KeyManager> => {
  await mkdir(join(folder, 'data'), { recursive: true });
  await writeFile(join(folder, 'key'), SECRET);
  return new KeyManager(join(folder, 'data'), { preferred: new SecretSource(join(folder, 'key'), vault), others: [] });
};

/** Opens `<folder>/data` by its key file. */
export const reopen = async ({ options }: ReleasedStore, folder: string): Promise<VaultStore> => {
  const { dataKey, file } = await (await keyManagerIn(folder, options.vault)).open();
  return openStore(folder, {
    ...options,
    key: dataKey,
    file,
    importFolder: join(folder, 'import'),
    ...copiedIn(folder, options.vault),
  });
};

export const openVolume = async (released: ReleasedStore, folder: string): Promise<VaultStore> => {
  for (const part of ['data', 'copy']) await cp(join(released.path, part), join(folder, part), { recursive: true });
  const { dataKey, file } = await (await keyManagerIn(folder, released.options.vault)).open();
  const dump = dumpIn(released.path);
  if (dump) await loadDump(dump, join(folder, 'data', file), dataKey);
  return reopen(released, folder);
};

/** Restores the backup into an empty volume, beside the journal's copy. */
export const openBackup = async (released: ReleasedStore, folder: string): Promise<VaultStore> => {
  const { vault } = released.options;
  const keyManager = await keyManagerIn(folder, vault);
  const backup = join(folder, 'backups', BACKUP);
  await cp(join(released.path, 'backup'), backup, { recursive: true });
  await cp(join(released.path, 'copy'), join(folder, 'copy'), { recursive: true });
  const described = JSON.parse(await readFile(join(backup, 'backup.json'), 'utf8')) as {
    source: 'secret';
    wrapped: string;
  };
  await loadDump(dumpIn(backup)!, join(backup, 'vault.db'), await keyManager.unwrap(described));
  const file = await readFile(join(backup, 'vault.db'));
  const measured = { bytes: file.length, sha256: hash('sha256', file) };
  await writeFile(join(backup, 'backup.json'), JSON.stringify({ ...described, ...measured }));
  const storage = new FolderBackupStorage(join(folder, 'backups'));
  await restoreBackup({ folder: join(folder, 'data'), vault }, keyManager, storage, 'latest');
  return reopen(released, folder);
};

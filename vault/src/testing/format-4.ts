/** For tests: opens the stores in `release-7f3db1ca`, whose README says what they hold. */
import { hash } from 'node:crypto';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { SubjectNaming } from '@scs/protocol/resources';
import { restoreBackup } from '../backup/backup.ts';
import { FolderBackupStorage } from '../backup/storage.ts';
import { KeyManager } from '../keys/key-file.ts';
import { SecretSource } from '../keys/secret-source.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { CATALOGUE, copiedIn, DOMAIN, openStore, VAULT } from './a-store.ts';
import { loadDump } from './load-dump.ts';

export const FORMAT_4 = join(import.meta.dirname, 'release-7f3db1ca');
const SECRET = 'ab'.repeat(32);
const BACKUP = '20261226T230000Z';

const attribute = { domain: DOMAIN, state: 'active', directlyQueryable: false, description: '' } as const;
const catalogue: Catalogue = {
  ...CATALOGUE,
  canonicalAttributes: [
    ...CATALOGUE.canonicalAttributes,
    { ...attribute, name: 'purchase.cents', type: 'integer' },
    { ...attribute, name: 'person.email', type: 'identifier', identifier: { kind: 'email' } },
    { ...attribute, name: 'person.phone', type: 'identifier', identifier: { kind: 'phone' } },
  ],
};
/** Each store is called after the kind of its subjects' names. */
const NAMINGS = {
  email: { kind: 'email' },
  phone: { kind: 'phone', countryCode: 44 },
} satisfies Record<string, SubjectNaming>;
export type StoreName = keyof typeof NAMINGS;

export const keyManagerIn = async (folder: string): Promise<KeyManager> => {
  await mkdir(join(folder, 'data'), { recursive: true });
  await writeFile(join(folder, 'key'), SECRET);
  return new KeyManager(join(folder, 'data'), { preferred: new SecretSource(join(folder, 'key'), VAULT), others: [] });
};

/** Opens `<folder>/data` by its key file, under the manifest that the store was written with. */
export const reopen = async (name: StoreName, folder: string): Promise<VaultStore> => {
  const { dataKey, file } = await (await keyManagerIn(folder)).open();
  return openStore(folder, {
    key: dataKey,
    file,
    genesisDigest: '44'.repeat(32),
    catalogue,
    subjects: NAMINGS[name],
    attributes: [{ domain: DOMAIN, local: 'till', type: 'string' }],
    importFolder: join(folder, 'import'),
    ...copiedIn(folder),
  });
};

export const openVolume = async (name: StoreName, folder: string): Promise<VaultStore> => {
  for (const part of ['data', 'copy']) await cp(join(FORMAT_4, name, part), join(folder, part), { recursive: true });
  const { dataKey, file } = await (await keyManagerIn(folder)).open();
  // The other store has its encrypted file.
  if (name === 'phone') await loadDump(join(FORMAT_4, name, 'vault.sql'), join(folder, 'data', file), dataKey);
  return reopen(name, folder);
};

/** Restores the backup of the store `email` into an empty volume, beside the journal's copy. */
export const openBackup = async (folder: string): Promise<VaultStore> => {
  const keyManager = await keyManagerIn(folder);
  const backup = join(folder, 'backups', BACKUP);
  await cp(join(FORMAT_4, 'email', 'backup'), backup, { recursive: true });
  await cp(join(FORMAT_4, 'email', 'copy'), join(folder, 'copy'), { recursive: true });
  const described = JSON.parse(await readFile(join(backup, 'backup.json'), 'utf8')) as {
    source: 'secret';
    wrapped: string;
  };
  await loadDump(join(backup, 'vault.sql'), join(backup, 'vault.db'), await keyManager.unwrap(described));
  const file = await readFile(join(backup, 'vault.db'));
  const measured = { bytes: file.length, sha256: hash('sha256', file) };
  await writeFile(join(backup, 'backup.json'), JSON.stringify({ ...described, ...measured }));
  const storage = new FolderBackupStorage(join(folder, 'backups'));
  await restoreBackup({ folder: join(folder, 'data'), vault: VAULT }, keyManager, storage, 'latest');
  return reopen('email', folder);
};

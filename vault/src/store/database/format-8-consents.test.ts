/** Release 8's Vault with a failing source of consents keeps its deadline and its memory. */
import { cp, mkdir, readFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { aLoader, CHANGES, CHANGES_FOLDER } from '../../testing/a-loading-vault.ts';
import { aFolder, copiedIn, openStore } from '../../testing/a-store.ts';
import { DATA_KEY } from '../../testing/empty-database.ts';
import { loadDump } from '../../testing/releases/load-dump.ts';
import { CONSENTING } from '../subjects/consents.ts';
import { FIRST_FILE } from './files.ts';

const RELEASED = join(import.meta.dirname, '../../testing/release-f44df17a/consents');

test('C4: its refused file becomes a debt, and its undated revocation stays a repeat', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: Date.parse('2026-03-02T12:00:00Z') });
  const { folder, remove } = await aFolder();
  await cp(RELEASED, folder, { recursive: true });
  await mkdir(join(folder, 'data'));
  await loadDump(join(folder, 'vault.sql.zst'), join(folder, 'data', FIRST_FILE), DATA_KEY);
  const importFolder = join(folder, 'import');
  const store = await openStore(folder, { ...copiedIn(folder), importFolder });
  onTestFinished(() => store.close().then(remove));

  // The upgrade notes tell the owner to move the file into a folder, and to keep its path as the name.
  const loader = aLoader(store, importFolder, () => [{ ...CHANGES_FOLDER, name: CHANGES.path }]);
  const path = join(importFolder, CHANGES_FOLDER.path, CHANGES.path);
  await cp(join(importFolder, CHANGES.path), path);
  const statusAfter = async (text: string) => {
    await writeFile(path, text);
    await utimes(path, 0, 0);
    await loader.readAll(() => undefined);
    return loader.report?.sources[0];
  };
  const refused = await readFile(path, 'utf8');
  for (const text of [refused, refused.replace(/^ann.*\n/m, '')])
    expect(await statusAfter(text)).toMatchObject({ state: 'Failed', overdueTime: '2026-03-03T00:00:00Z' });
  expect(await statusAfter(refused.replace('stop', 'revoked'))).toMatchObject({ state: 'Current' });
  const consenting = `SELECT subject FROM subjects JOIN ${CONSENTING} USING (id)`;
  expect(await store.database.read((sql) => sql.texts(consenting, { usage: 'marketing' }))).toEqual(['bob']);
});

/** The ninth release's Vault in `testing/release-a9ba7116` keeps its people, and its copied grants end with their basis. */
import { cp, readdir, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { usages } from '@scs/protocol/governance';
import { undoImport } from '../../import/delivery/undo.ts';
import { aLoader } from '../../testing/a-loading-vault.ts';
import { aFolder } from '../../testing/a-store.ts';
import { recorded, RELEASED, WRITTEN_AT } from '../../testing/releases/format-9.ts';
import { openBackup, openVolume } from '../../testing/releases/released-stores.ts';
import { shownBy } from '../../testing/store-contents.ts';
import { missingImports } from '../imports/lost-imports.ts';
import { CONSENTING } from '../subjects/consents.ts';
import type { VaultStore } from '../vault-store.ts';

/** These people objected to another usage, or were erased and brought back by a file. */
const STOP_COUNTING: Readonly<Record<string, readonly string[]>> = {
  marketing: ['gus'],
  analytics: ['eve', 'fay'],
  training: ['bob', 'eve', 'fay', 'lou'],
};
const stillCounts = (name: string, usage: string): boolean => !STOP_COUNTING[usage]?.includes(name);

const countedIn = async (store: VaultStore): Promise<Record<string, readonly string[]>> => {
  const counted: Record<string, readonly string[]> = {};
  const select = `SELECT subject FROM subjects JOIN ${CONSENTING} USING (id) ORDER BY 1`;
  for (const usage of usages) counted[usage] = await store.database.read((sql) => sql.texts(select, { usage }));
  return counted;
};

interface Shown {
  readonly subjects: Record<string, { consents: { usage: string; granted: boolean }[] }>;
}
const shownAfterUpgrade = (file: string): Shown => {
  const shown = recorded<Shown>(file);
  for (const [name, { consents }] of Object.entries(shown.subjects))
    for (const consent of consents) consent.granted &&= stillCounts(name, consent.usage);
  return shown;
};

const upgraded = async (open: typeof openVolume) => {
  vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT });
  const { folder, remove } = await aFolder();
  const importFolder = join(folder, 'import');
  await cp(join(RELEASED.path, 'import'), importFolder, { recursive: true });
  for (const name of await readdir(importFolder, { recursive: true })) await utimes(join(importFolder, name), 0, 0);
  const store = await open(RELEASED, folder);
  onTestFinished(() => store.close().then(remove));
  return { store, importFolder };
};

/** The upgrade notes ask for `whole` in a source with a single list of opt-outs. */
const upgradedSources = (): object[] =>
  recorded<{ path: string }[]>('sources.json').map((one) =>
    one.path === 'opt-outs.csv' ? { ...one, whole: true } : one,
  );

test.each([
  ['volume', openVolume, 'shown.json'],
  ['backup', openBackup, 'shown-restored.json'],
])(
  'C4: the %s counts everybody who has neither objected nor been erased',
  { timeout: 120_000 },
  async (_, open, shown) => {
    const { store, importFolder } = await upgraded(open);
    expect(await shownBy(store)).toMatchObject(shownAfterUpgrade(shown));

    let sources = upgradedSources();
    const loader = aLoader(store, importFolder, () => sources);
    await loader.readAll(() => undefined);
    expect([loader.problem, await store.database.read((sql) => missingImports(sql, store.domains))]).toEqual([
      undefined,
      [],
    ]);
    const before = Object.entries(recorded<Record<string, string[]>>('counted.json'));
    const counted = Object.fromEntries(
      before.map(([usage, names]) => [usage, names.filter((name) => stillCounts(name, usage))]),
    );
    expect(await countedIn(store)).toEqual(counted);

    // Ida's basis was removed before the upgrade, Jon's came by a command, and Lou granted analytics herself.
    sources = sources.map((source) => ({ ...source, grant: undefined, basis: undefined }));
    await loader.refusal();
    expect(await countedIn(store)).toEqual({ ...counted, analytics: ['ida', 'jon', 'lou'], training: [] });
  },
);

test('C4: a copied grant ends with its record or its source, even if another source has the same words', async () => {
  const { store, importFolder } = await upgraded(openVolume);
  const [patients, members, ...consents] = upgradedSources();
  const others = [{ ...members, grant: ['analytics'], basis: 'ethics vote 12' }, ...consents];
  let sources = [patients!, ...others];
  const loader = aLoader(store, importFolder, () => sources);
  await loader.readDue();

  // Import 12 is `patients/2.csv`, which has only Kim.
  await undoImport(store, 12n, () => undefined);
  await loader.readDue();
  expect((await countedIn(store))['analytics']).toEqual(['ann', 'ida', 'jon', 'lou']);
  sources = others;
  await loader.refusal();
  expect((await countedIn(store))['analytics']).toEqual(['ida', 'jon', 'lou']);
});

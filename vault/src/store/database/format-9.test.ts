/** The ninth release's Vault in `testing/release-a9ba7116` keeps its people and their consents. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { aFolder } from '../../testing/a-store.ts';
import { recorded, RELEASED, WRITTEN_AT } from '../../testing/releases/format-9.ts';
import { openBackup, openVolume } from '../../testing/releases/released-stores.ts';
import { shownBy } from '../../testing/store-contents.ts';

test.each([
  ['volume', openVolume, 'shown.json'],
  ['backup', openBackup, 'shown-restored.json'],
])('the %s shows the same people and imports', { timeout: 120_000 }, async (_, open, shown) => {
  vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT });
  const { folder, remove } = await aFolder();
  const store = await open(RELEASED, folder);
  onTestFinished(() => store.close().then(remove));
  expect(await shownBy(store)).toMatchObject(recorded<object>(shown));
});

/** The fifth release's table files and plans mean what they meant to that release (X3, X4). */
import { afterAll, expect, test, vi } from 'vitest';
import { semanticVersion } from '@scs/protocol/catalogue';
import type { AdmitCommand } from '@scs/protocol/testing/task.ts';
import { withTableFile } from '@scs/client/tables';
import { aFolder } from '@scs/vault/testing/a-store.ts';
import {
  OBJECTORS,
  recorded,
  recordedText,
  releasedStore,
  releasedWorld,
  WRITTEN_AT,
} from '@scs/vault/testing/releases/format-5.ts';
import { letObjectorsGrant } from '@scs/vault/testing/releases/objectors.ts';
import { openVolume } from '@scs/vault/testing/releases/released-stores.ts';
import { StoredSums, type Sums } from './stored-sums.ts';

vi.useFakeTimers({ toFake: ['Date'], now: WRITTEN_AT });
const world = releasedWorld();
const { folder, remove } = await aFolder();
const store = await openVolume(releasedStore(world), folder);
afterAll(async () => {
  vi.useRealTimers();
  await store.close();
  await remove();
});

test('S1, S6: the table files give the catalogues that the masters certified and the Vault stored', () => {
  const first = withTableFile(recordedText('tables.yaml'), 'tables.yaml', 'CatalogueInvalid');
  expect(first).toEqual(world.genesis.catalogue);
  const changed = withTableFile(recordedText('tables-changed.yaml'), 'tables-changed.yaml', 'CatalogueInvalid', first);
  expect(semanticVersion(changed)).toBe(world.state.must('meta').semanticVersion);
  expect(semanticVersion(changed)).toBe(semanticVersion(store.catalogue));
});

// The recorded sums have these people, who count only by a grant of their own.
await letObjectorsGrant(store, OBJECTORS);
const stored = new StoredSums(store, world);
test.each(recorded<{ task: AdmitCommand; sums: Sums }[]>('sums.json'))(
  'X3: $task.name has the same plan and the same exact sums',
  async ({ task, sums }) => expect(await stored.of(task)).toEqual(sums),
);

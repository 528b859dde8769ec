import { onTestFinished } from 'vitest';
import type { StoreOptions } from '../store/store-options.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aFolder, openStore, VAULT, type Purchase, type Said } from './a-store.ts';
import { writeFilledStore } from './filled-store.ts';

interface TestStore {
  readonly store: VaultStore;
  readonly folder: string;
}

const folderForTest = async (): Promise<string> => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  return folder;
};

const storeIn = async (folder: string, more?: Partial<StoreOptions>): Promise<TestStore> => {
  const store = await openStore(folder, more);
  onTestFinished(() => store.close()); // the last registered is the first to run
  return { store, folder };
};

/**
 * A store for one test, in a folder that goes with it: called in the test or in its `beforeEach`.
 */
export const aStore = async (more?: Partial<StoreOptions>): Promise<TestStore> => storeIn(await folderForTest(), more);

/** Does what `aStore` and `fill` do, in less than half the time. See `writeFilledStore`. */
export const aFilledStore = async (
  purchases: readonly Purchase[],
  said: readonly Said[],
  vault = VAULT,
): Promise<TestStore> => {
  const folder = await folderForTest();
  await writeFilledStore(folder, purchases, said, { vault });
  return storeIn(folder, { vault });
};

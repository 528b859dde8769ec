import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { onTestFinished } from 'vitest';
import type { StoreOptions } from '../store/store-options.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aFolder, fill, openStore, VAULT, type Purchase, type Said } from './a-store.ts';

interface TestStore {
  readonly store: VaultStore;
  readonly folder: string;
}
/** The contents of files, by their paths in a folder. */
type Files = ReadonlyMap<string, Uint8Array>;

const storeOn = async (files: Files, more?: Partial<StoreOptions>): Promise<TestStore> => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  for (const [path, content] of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), content);
  }
  const store = await openStore(folder, more);
  onTestFinished(() => store.close()); // the last registered is the first to run
  return { store, folder };
};

/**
 * A store for one test, in a folder that goes with it: called in the test or in its `beforeEach`.
 */
export const aStore = (more?: Partial<StoreOptions>): Promise<TestStore> => storeOn(new Map(), more);

const filesOfFilled = async (purchases: readonly Purchase[], said: readonly Said[], vault: string): Promise<Files> => {
  const { folder, remove } = await aFolder();
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(remove);
  const store = await openStore(folder, { vault });
  await fill(store, purchases, said);
  await store.close();
  const files = new Map<string, Uint8Array>();
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) files.set(relative(folder, path), await readFile(path));
  }
  return files;
};

const filled = new Map<string, Promise<Files>>();

/**
 * Does what `aStore` and `fill` do, in less than half the time: it fills one store and opens copies
 * of it. Stores of the same rows thus have the same keys.
 */
export const aFilledStore = async (
  purchases: readonly Purchase[],
  said: readonly Said[],
  vault = VAULT,
): Promise<TestStore> => {
  const key = JSON.stringify([purchases, said, vault]);
  const files = filled.get(key) ?? filesOfFilled(purchases, said, vault);
  filled.set(key, files);
  return storeOn(await files, { vault });
};

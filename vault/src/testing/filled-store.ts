/**
 * For tests: fills a store once in a process, and hands out copies of its files. Two imports take
 * more than twice as long as opening a store.
 */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { aFolder, copiedIn, fill, openStore, VAULT, type Purchase, type Said } from './a-store.ts';

interface Filling {
  readonly vault?: string;
  /** The store's time during the imports, for a test that has its own clock. */
  readonly time?: number;
  /** The folder that the test gives to `copiedIn`, if the journal has a copy. */
  readonly journalIn?: string;
}
/** The contents of files, by their paths in a folder. */
type Files = ReadonlyMap<string, Uint8Array>;

const filesIn = async (folder: string): Promise<Files> => {
  const files = new Map<string, Uint8Array>();
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) files.set(relative(folder, path), await readFile(path));
  }
  return files;
};

const filesOfFilled = async (
  purchases: readonly Purchase[],
  said: readonly Said[],
  { vault = VAULT, time, journalIn }: Filling,
): Promise<Files> => {
  const { folder, remove } = await aFolder();
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(remove);
  const store = await openStore(folder, {
    vault,
    ...(time !== undefined && { now: () => time }),
    ...(journalIn !== undefined && copiedIn(folder, vault)),
  });
  await fill(store, purchases, said);
  await store.close();
  return await filesIn(folder);
};

const filled = new Map<string, Promise<Files>>();

/**
 * Leaves in `folder` what `openStore`, `fill` and `close` would. Stores of the same rows have the
 * same keys. A test of what an import leaves in memory must call `fill` itself.
 */
export const writeFilledStore = async (
  folder: string,
  purchases: readonly Purchase[],
  said: readonly Said[],
  filling: Filling = {},
): Promise<void> => {
  const { vault = VAULT, time, journalIn } = filling;
  const key = JSON.stringify([purchases, said, vault, time, journalIn !== undefined]);
  const files = filled.get(key) ?? filesOfFilled(purchases, said, filling);
  filled.set(key, files);
  for (const [name, content] of await files) {
    const path = join(name.startsWith('copy/') ? journalIn! : folder, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
  }
};

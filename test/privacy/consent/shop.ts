/** A shop's Vault on its first night. It is set up once for each kind of shop, and each history gets a copy. */
import { cp, mkdir, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, onTestFinished, vi } from 'vitest';
import {
  aLoader,
  CHANGES_FOLDER,
  CHANGES_HEADER,
  FIRST_NIGHT,
  LATEST_CHANGES,
  purchasesOf,
} from '@scs/vault/testing/a-loading-vault.ts';
import { aFolder, copiedIn, DOMAIN, openStore } from '@scs/vault/testing/a-store.ts';

export const NAMES = ['ann', 'bob', 'cem', 'dee'];
export interface ShopKind {
  /** Each export of consents has all decisions so far. */
  readonly isWhole: boolean;
  /** The source of sales states a legal basis, and nobody has granted. */
  readonly hasBasis: boolean;
}

export const rowOf = (name: string, state: string): string => `${name},${state},${new Date().toISOString()},`;
const firstRows = ({ hasBasis }: ShopKind): string[] => (hasBasis ? [] : NAMES.map((name) => rowOf(name, 'granted')));

const SALES = { format: 'csv', path: 'sales.csv', domain: DOMAIN };
const sourcesOf = ({ isWhole, hasBasis }: ShopKind): object[] => [
  { ...SALES, ...(hasBasis && { grant: ['marketing'], basis: 'contract' }) },
  { ...CHANGES_FOLDER, whole: isWhole },
];

const start = async (folder: string, kind: ShopKind) => {
  const importFolder = join(folder, 'import');
  const store = await openStore(folder, { ...copiedIn(folder), importFolder });
  return { store, loader: aLoader(store, importFolder, () => sourcesOf(kind)) };
};
/** The file is old enough for a scheduled read. */
const put = async (folder: string, name: string, text: string): Promise<void> => {
  const path = join(folder, 'import', name);
  await writeFile(path, `${text}\n`);
  await utimes(path, 0, 0);
};

/** `empty` is the volume before any import, which stands for the backup. `first` is all after the first read. */
const setUp = async (folder: string, kind: ShopKind): Promise<void> => {
  const first = join(folder, 'first');
  await mkdir(join(first, 'import', CHANGES_FOLDER.path), { recursive: true });
  await (await start(first, kind)).store.close();
  await cp(join(first, 'data'), join(folder, 'empty'), { recursive: true });
  await put(first, SALES.path, purchasesOf(NAMES).join('\n'));
  await put(first, LATEST_CHANGES, [CHANGES_HEADER, ...firstRows(kind)].join('\n'));
  const { store, loader } = await start(first, kind);
  await loader.readDue();
  await store.close();
};

/** Returns a function that opens a shop for the running test. */
export const shops = async () => {
  const templates = await aFolder();
  afterAll(templates.remove);
  const ready = new Map<string, Promise<void>>();
  return async (kind: ShopKind) => {
    vi.useFakeTimers({ toFake: ['Date'], now: FIRST_NIGHT });
    onTestFinished(() => void vi.useRealTimers());
    const template = join(templates.folder, `${kind.isWhole}-${kind.hasBasis}`);
    if (!ready.has(template)) ready.set(template, setUp(template, kind));
    await ready.get(template);
    const { folder, remove } = await aFolder();
    await cp(join(template, 'first'), folder, { recursive: true, preserveTimestamps: true });

    const shop = {
      ...(await start(folder, kind)),
      /** The rows of the first export. */
      told: firstRows(kind),
      deliver: (text: string): Promise<void> => put(folder, LATEST_CHANGES, text),
      reopen: async (how: 'restart' | 'restore'): Promise<void> => {
        await shop.store.close();
        if (how === 'restore') {
          await rm(join(folder, 'data'), { recursive: true });
          await cp(join(template, 'empty'), join(folder, 'data'), { recursive: true });
        }
        Object.assign(shop, await start(folder, kind));
      },
      pass: (hours: number): void => void vi.setSystemTime(Date.now() + hours * 3_600_000),
      /** Lets time pass, reads what is due, and returns the reason of the Vault's status. */
      after: async (hours: number): Promise<string> => {
        shop.pass(hours);
        await shop.loader.readDue();
        return shop.loader.problem?.reason ?? 'Serving';
      },
    };
    onTestFinished(() => shop.store.close().then(remove));
    return shop;
  };
};

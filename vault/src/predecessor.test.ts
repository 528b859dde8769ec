/** Tests that a Vault under a new name, or in a new group, keeps its predecessor's promises (B8). */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { aCatalogue, aGenesis } from '@scs/protocol/testing/genesis.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { httpfsExtension } from '../scripts/fetch-extensions.ts';
import { readEnvironment } from './config.ts';
import { openVault } from './open-vault.ts';
import { tasksWithoutShare } from './store/dividends/tables.ts';
import { CONSENTING } from './store/subjects/consents.ts';
import { openUses } from './store/uses/use-queries.ts';
import type { VaultKeys } from './store/keys.ts';
import type { VaultStore } from './store/vault-store.ts';
import { manifestOf } from './testing/a-group.ts';
import { aFolder, bought, DOMAIN, fill, granted } from './testing/a-store.ts';

const PEOPLE = ['ann', 'bob', 'cem'];
const GROUP = '0'.repeat(64);
let folder: string;
let remove: () => Promise<void>;
let oldKeys: VaultKeys;

const start = async (name: string, predecessor?: string, genesisDigest = GROUP): Promise<VaultStore> => {
  const at = (...parts: string[]): string => join(folder, name, ...parts);
  for (const part of ['spec', 'journal', 'secret']) await mkdir(at(part), { recursive: true });
  await writeFile(at('secret', 'key'), Buffer.from(name.padEnd(32)).toString('hex'));
  const environment = readEnvironment({
    SCS_VAULT: `alder/${name}`,
    SCS_MASTERS: '127.0.0.1:1,127.0.0.1:1,127.0.0.1:1',
    SCS_VAULT_SPEC: at('spec', 'spec.json'),
    SCS_DATA: at('data'),
    SCS_DATA_KEY: at('secret', 'key'),
    SCS_SCRATCH: at('scratch'),
    SCS_JOURNAL: at('journal'),
    SCS_HTTPFS: await httpfsExtension(),
    ...(predecessor === 'shoppers' && {
      SCS_PREDECESSOR_JOURNAL: join(folder, predecessor, 'journal'),
      SCS_PREDECESSOR_KEY: join(folder, predecessor, 'secret'),
    }),
  });
  const config = {
    environment,
    genesis: aGenesis({ catalogue: aCatalogue() }),
    genesisDigest,
    manifest: manifestOf({ predecessor }),
    tls: { certificatePem: '', keyPem: '' },
    memoryLimitBytes: 512 * 1024 ** 2,
    threads: 1,
  };
  return (await openVault(config, silent, {})).store;
};

/** The whole budget is 100. Returns `reserved`, or the refusal's code. */
const reserve = async (store: VaultStore, task: string, microRho: bigint): Promise<string> => {
  const outcome = await store.reserve({
    task,
    nonce: task,
    submitter: 'x',
    domain: DOMAIN,
    usage: 'marketing',
    ask: microRho,
    limit: 100n,
  });
  return outcome.ok ? 'reserved' : outcome.code;
};
const namesIn = (store: VaultStore, joined = ''): Promise<readonly string[]> =>
  store.database.read((sql) =>
    sql.texts(`SELECT subject FROM subjects ${joined} ORDER BY 1`, joined ? { usage: 'marketing' } : {}),
  );

/** The old Vault has seen two renewals, and has spent 70 since. Bob has revoked, and Cem is erased. */
beforeAll(async () => {
  ({ folder, remove } = await aFolder());
  const store = await start('shoppers');
  oldKeys = store.keys;
  await fill(store, PEOPLE.map(bought), PEOPLE.map(granted));
  await store.replenish('marketing', 2);
  await reserve(store, 'ended', 40n);
  await store.commit('ended', 40n);
  await reserve(store, 'open', 30n);
  await store.consent({ subject: 'bob', usage: 'marketing', state: 'revoked', time: Date.now() });
  await store.erase('cem');
  await store.close();
});
afterAll(() => remove());

const expectPromisesKept = async (store: VaultStore): Promise<void> => {
  await fill(store, PEOPLE.map(bought), PEOPLE.map(granted));
  expect([await namesIn(store), await namesIn(store, `JOIN ${CONSENTING} USING (id)`)]).toEqual([
    ['ann', 'bob'],
    ['ann'],
  ]);
  expect(await reserve(store, 'too-much', 31n)).toBe('BudgetExhausted');
  const leftovers = await store.database.read(async (sql) => [
    ...(await openUses(sql, undefined, 10)),
    ...(await tasksWithoutShare(sql, 10)),
  ]);
  expect([...leftovers, ...(await store.unfinished())]).toEqual([]);
};

test('B8: a renamed Vault has new keys, and keeps revocations, erasures and spent budget, also after a restore', async () => {
  let store = await start('buyers', 'shoppers');
  onTestFinished(() => store.close());
  for (const key of ['signSeed', 'noiseKey', 'journalKey', 'sealKey'] as const)
    expect(store.keys[key]).not.toBe(oldKeys[key]);
  await store.replenish('marketing', 2);
  await expectPromisesKept(store);

  await store.close();
  await rm(join(folder, 'buyers', 'data'), { recursive: true });
  await writeFile(join(folder, 'buyers', 'spec', 'restore.json'), JSON.stringify({ request: 'a', backup: 'none' }));
  store = await start('buyers', 'deleted-for-good');
  await expectPromisesKept(store);
  await store.replenish('marketing', 3);
  expect(await reserve(store, 'renewed', 100n)).toBe('reserved');
});

test.each([0, 5])("B8: in another group with %i renewals, the budget returns at that group's next", async (count) => {
  const store = await start(`moved-${count}`, 'shoppers', '1'.repeat(64));
  onTestFinished(() => store.close());
  await store.replenish('marketing', count);
  await expectPromisesKept(store);
  await store.replenish('marketing', count + 1);
  expect(await reserve(store, 'renewed', 100n)).toBe('reserved');
});

test("B8: no Vault starts without its predecessor's journal, or takes one over later", async () => {
  await expect(start('late', 'unknown')).rejects.toThrow('has no journal');
  await (await start('late')).close();
  await expect(start('late', 'shoppers')).rejects.toThrow('only a new Vault');
});

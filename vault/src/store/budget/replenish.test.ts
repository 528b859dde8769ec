import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { aFolder, bought, copiedIn, DOMAIN, granted, openStore } from '../../testing/a-store.ts';
import { writeFilledStore } from '../../testing/filled-store.ts';
import { readSubjectUses } from '../subjects/subject-view.ts';
import type { VaultStore } from '../vault-store.ts';
import { applyReplenishment, hasSeenReplenishment } from './replenish.ts';

let folder: string;
let remove: () => Promise<void>;
let store: VaultStore;
let now: number;
const open = (name: string): Promise<VaultStore> =>
  openStore(join(folder, name), { ...copiedIn(folder), now: () => now });
beforeEach(async () => {
  now = Date.now();
  ({ folder, remove } = await aFolder());
  await writeFilledStore(join(folder, 'a'), [bought('ann'), bought('bob')], [granted('ann'), granted('bob')], {
    journalIn: folder,
  });
  store = await open('a');
});
afterEach(async () => {
  await store.close();
  await remove();
});

const ask = (task: string, usage: 'marketing' | 'analytics' = 'marketing') =>
  store.reserve({ task, submitter: 'x', nonce: task, domain: DOMAIN, usage, ask: 60n, limit: 100n, time: now });
const to = (count: number, usage: 'marketing' | 'analytics' = 'marketing') => store.replenish(usage, count);
const accounts = () =>
  store.database.read(async (sql) =>
    (await sql.rows('SELECT reserved, spent FROM ledger ORDER BY id')).map((r) => [r['reserved'], r['spent']]),
  );

test('B2: the odometer and each subject count from nothing; what is reserved stays', async () => {
  await ask('t1');
  await store.commit('t1', 60n, 1n);
  expect(await ask('t2')).toMatchObject({ ok: false, code: 'BudgetExhausted', left: 40n });
  await to(1);
  expect(await ask('t3')).toMatchObject({ ok: true });
  await to(2);
  expect(await accounts()).toEqual([
    [60n, 0n],
    [60n, 0n],
  ]);
  expect(await ask('t4')).toMatchObject({ ok: false, left: 40n });
  await store.commit('t3', 50n, 2n);
  expect(await accounts()).toEqual([
    [0n, 50n],
    [0n, 50n],
  ]);
  expect(await ask('t5')).toMatchObject({ ok: false, left: 50n });
});

test('B5: once for each that the masters certified; older counts and other usages change nothing', async () => {
  await ask('t1');
  await store.commit('t1', 60n, 1n);
  const before = await store.journal();
  await to(1, 'analytics');
  await to(1, 'analytics');
  expect((await store.journal()).sequence).toBe(before.sequence + 1n);
  expect(await ask('t2')).toMatchObject({ ok: false });
  await to(3);
  expect(await ask('t3')).toMatchObject({ ok: true });
  await store.commit('t3', 60n, 1n);
  await to(2);
  await to(3);
  expect(await ask('t4')).toMatchObject({ ok: false, left: 40n });
});

test('C5: following every second after eight replenishments gets the tenth, also after a restart', async () => {
  await to(8);
  await ask('t1');
  await store.commit('t1', 60n, 1n);
  await store.replenish('marketing', 9, 2);
  expect(await ask('t2')).toMatchObject({ ok: false });
  await store.close();
  store = await open('a');
  await store.replenish('marketing', 10, 2);
  expect(await ask('t3')).toMatchObject({ ok: true });
});

/** Release 9 stored the masters' count divided by `replenishEvery`. */
const spendUnderRelease9 = async (ownCount: number): Promise<void> => {
  await store.write('past', (sql) => sql.append('replenishments', [['marketing', BigInt(ownCount), null]]));
  await ask('t1');
  await store.commit('t1', 60n, 1n);
};

test('C5: a task from before the upgrade from release 9 does not bring a budget back twice', async () => {
  // The Vault follows every second replenishment, and has followed the fourth.
  await spendUnderRelease9(2);
  await store.replenish('marketing', 3, 2);
  await store.replenish('marketing', 4, 2, { isRecent: true });
  expect(await ask('t2')).toMatchObject({ ok: false, left: 40n });
  await store.replenish('marketing', 6, 2);
  expect(await ask('t3')).toMatchObject({ ok: true });
});

test('C5: following every second after eight replenishments under release 9 gets the tenth', async () => {
  await spendUnderRelease9(8);
  await store.replenish('marketing', 9, 2, { isRecent: true });
  expect(await ask('t2')).toMatchObject({ ok: false });
  await store.replenish('marketing', 10, 2);
  expect(await ask('t3')).toMatchObject({ ok: true });
});

if (LONG_RUN)
  test('B2: once replenished, to hear of it again with each task leaves what the writer has in mind as it is', async () => {
    await to(1);
    await ask('t1');
    const before = await store.inspectCache((cache) => cache);
    await to(1);
    expect(await store.inspectCache((cache) => cache)).toBe(before);
  });

test('B5, C4: three years after, a task is forgotten once its charge counts no more', async () => {
  const tasks = async () => (await readSubjectUses(store, 'ann')).uses.map(({ task }) => task);
  for (const task of ['t1', 't2']) {
    await ask(task);
    await store.commit(task, 60n, 1n);
    await store.end(task);
    if (task === 't1') await to(1);
  }
  await store.cleanUp();
  expect(await tasks()).toEqual(['t1', 't2']);
  now += 3 * 366 * 86_400_000 + 1;
  await store.cleanUp();
  expect(await tasks()).toEqual(['t2']);
  expect(await accounts()).toEqual([
    [0n, 60n],
    [0n, 60n],
  ]);
  expect(await store.database.read((sql) => sql.rows('SELECT DISTINCT task FROM access'))).toEqual([{ task: 't2' }]);
  expect(await ask('t3')).toMatchObject({ ok: false, left: 40n });
  await to(2);
  await store.cleanUp();
  expect(await tasks()).toEqual([]);
  expect(await ask('t3')).toMatchObject({ ok: true });
});

test("C5: a study's total still counts a task that is forgotten", async () => {
  const terms = { submitter: 'x', domain: DOMAIN, usage: 'marketing', limit: 100n } as const;
  const step = (task: string, microRho: bigint) =>
    store.reserve({ ...terms, task, nonce: task, ask: microRho, time: now, study: { request: 1, microRho: 70n } });
  await step('t1', 60n);
  await store.commit('t1', 60n, 1n);
  await store.end('t1');
  await to(1);
  now += 3 * 366 * 86_400_000 + 1;
  await store.cleanUp();
  expect((await readSubjectUses(store, 'ann')).uses).toEqual([]);
  expect(await step('t2', 11n)).toMatchObject({ code: 'StudyExhausted' });
  expect(await step('t3', 10n)).toMatchObject({ ok: true });
});

if (LONG_RUN)
  test('B8: a Vault restored from an old backup has been replenished as often', async () => {
    await store.close();
    await cp(join(folder, 'a'), join(folder, 'backup'), { recursive: true });
    store = await open('a');
    await ask('t1');
    await store.commit('t1', 60n, 1n);
    await to(1);
    await ask('t2');
    await store.commit('t2', 30n, 1n);
    await store.close();
    store = await open('backup');
    await to(1);
    expect(await accounts()).toEqual([
      [0n, 30n],
      [0n, 30n],
    ]);
    expect(await ask('t3')).toMatchObject({ ok: true });
  });

test.each([
  [5, false],
  [6, true],
])('C5: release 9 followed two of every second, so count %i brings budget back: %s', async (count, ok) => {
  await store.database.write((sql) => applyReplenishment(sql, { usage: 'marketing', count: 2n }));
  await ask('t1');
  await store.commit('t1', 60n, 1n);
  await store.replenish('marketing', count, 2, { isRecent: true });
  expect(await ask('t2')).toMatchObject({ ok });
  const hasSeen = (one: number) => store.database.read((sql) => hasSeenReplenishment(sql, 'marketing', one));
  expect([await hasSeen(count), await hasSeen(count + 1)]).toEqual([true, false]);
});

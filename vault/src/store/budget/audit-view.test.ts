import { expect, test } from 'vitest';
import { DOMAIN } from '../../testing/a-store.ts';
import { addTasks, sharedStore, type PastTask } from '../../testing/budget/shared-store.ts';
import { readAuditView } from './audit-view.ts';

const emptyStore = sharedStore([]);
const storeWith = async (tasks: readonly PastTask[]) => {
  const store = await emptyStore();
  await store.database.write((sql) => addTasks(sql, tasks));
  return store;
};

test('B4: a scope sums the tasks of its usage that read its domain, since the last replenishment', async () => {
  const store = await storeWith([
    { ask: 1n },
    { ask: 2n, domain: `bank.account+${DOMAIN}:*` },
    { ask: 4n, domain: 'bank.account' },
    { ask: 8n, usage: 'analytics' },
    { ask: 16n, state: 'released' },
    { ask: 32n, state: 'committed', used: 30n },
    { ask: 64n, state: 'committed', used: 60n, isReplenished: true },
  ]);
  const marketing = { domain: DOMAIN, usage: 'marketing', limit: 100n } as const;
  const training = { ...marketing, usage: 'training' } as const;
  expect((await readAuditView(store, [marketing, training], undefined)).scopes).toEqual([
    { ...marketing, reserved: 3n, spent: 30n },
    { ...training, reserved: 0n, spent: 0n },
  ]);
});

test('B4: an auditor sees the state of each task, but not when it was opened', async () => {
  const store = await storeWith([{}, { state: 'committed', used: 7n }, { state: 'released' }]);
  const { tasks } = await readAuditView(store, [], undefined);
  expect(tasks).toMatchObject([
    { number: '3', task: 't3', state: 'released' },
    { number: '2', task: 't2', state: 'committed', microRho: '7' },
    { number: '1', task: 't1', state: 'reserved', microRho: '10' },
  ]);
  expect(tasks[0]).not.toHaveProperty('openedAt');
});

test('a page has the 500 tasks below the given number', async () => {
  const { tasks } = await readAuditView(await storeWith(Array.from({ length: 503 }, () => ({}))), [], 503n);
  expect([tasks.length, tasks[0]?.number, tasks.at(-1)?.number]).toEqual([500, '502', '3']);
});

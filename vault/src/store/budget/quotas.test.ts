/** C5, B4: quotas of the manifest, by actor and usage, from what is public alone. */
import { expect, test } from 'vitest';
import type { Quota } from '@scs/protocol/resources';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { bought, DOMAIN, granted } from '../../testing/a-store.ts';
import { aFilledStore } from '../../testing/store-for-test.ts';
import { quotaProblem, quotasFor, type QuotaUse } from './quotas.ts';
import type { VaultStore } from '../vault-store.ts';

const ROASTERY = `0x${'1'.repeat(64)}`;
const BAKERY = `0x${'2'.repeat(64)}`;
const HOUR = 3_600_000;
let store: VaultStore;
const openStore = async (): Promise<void> => {
  ({ store } = await aFilledStore(['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted)));
};
let tasks = 0;
const reserve = async (quotas: readonly Quota[], more: object = {}): Promise<string> => {
  const task = `task-${++tasks}`;
  const reserved = await store.reserve({
    task,
    submitter: ROASTERY,
    nonce: task,
    domain: DOMAIN,
    usage: 'marketing',
    ask: 10n,
    limit: 10_000n,
    time: 100 * HOUR,
    quotas,
    ...more,
  });
  return reserved.ok ? 'reserved' : reserved.code;
};

test('C5: the quota that names an actor is theirs alone; others have the one that names nobody', () => {
  const own: Quota = { actor: ROASTERY, openTasks: 1 };
  const all: Quota = { openTasks: 2 };
  const training: Quota = { openTasks: 0, usage: 'training' };
  expect(quotasFor([own, all, training], ROASTERY, 'marketing')).toEqual([own]);
  expect(quotasFor([own, all, training], BAKERY, 'marketing')).toEqual([all]);
  expect(quotasFor([own, all, training], BAKERY, 'training')).toEqual([all, training]);
});

test('C5: open tasks: what ended makes room', async () => {
  await openStore();
  const quotas = [{ openTasks: 2 }];
  expect([await reserve(quotas), await reserve(quotas), await reserve(quotas)]).toEqual([
    'reserved',
    'reserved',
    'QuotaExceeded',
  ]);
  expect(await reserve(quotas, { submitter: BAKERY })).toBe('reserved');
  const last = `task-${tasks}`;
  await store.release(last);
  await store.commit('task-1', 10n, 1n);
  expect(await reserve(quotas)).toBe('reserved');
});

test('C5: tasks and micro-rho in 24 hours of the log; a task that gave back counts as a task, not as a loss', async () => {
  await openStore();
  const quotas: Quota[] = [{ tasksPerDay: 3, microRhoPerDay: '25.9' }];
  expect([await reserve(quotas), await reserve(quotas), await reserve(quotas)]).toEqual([
    'reserved',
    'reserved',
    'QuotaExceeded',
  ]);
  await store.release(`task-${tasks - 1}`);
  expect([await reserve(quotas), await reserve(quotas, { ask: 1n })]).toEqual(['reserved', 'QuotaExceeded']);
  expect(await reserve(quotas, { time: 123 * HOUR })).toBe('QuotaExceeded');
  expect(await reserve(quotas, { time: 124 * HOUR + 1 })).toBe('reserved');
});

test('C5: a refusal gives the budget of a day in percent', () => {
  const request = { task: 'task', submitter: ROASTERY, usage: 'marketing', ask: 30n, time: HOUR };
  expect(quotaProblem([{ microRhoPerDay: '50' }], request, [{ ...request, state: 'committed' }])).toBe(
    'the task takes 60 % of the budget that this actor may reserve in 24 hours here, and 40 % is left: try later, or ask for a smaller epsilon',
  );
});

test.each<[string, Quota, Partial<QuotaUse>, RegExp]>([
  ['an open task counts at any age', { openTasks: 1 }, { state: 'reserved', time: 0 }, /^this actor may hold 1 /],
  ['a committed task is not open', { openTasks: 1 }, {}, /^allowed/],
  ['a task counts for 24 hours', { tasksPerDay: 1 }, { time: 76 * HOUR + 1 }, /^this actor may reserve for 1 /],
  ['a task counts no longer', { tasksPerDay: 1, microRhoPerDay: '10' }, { time: 76 * HOUR }, /^allowed/],
  ['all usages count', { tasksPerDay: 1 }, { usage: 'analytics' }, /^this actor may reserve/],
  ['a named usage counts', { tasksPerDay: 1, usage: 'marketing' }, {}, /^marketing: this actor may reserve/],
  ['only a named usage counts', { tasksPerDay: 1, usage: 'marketing' }, { usage: 'analytics' }, /^allowed/],
  ['the budget may be used up', { microRhoPerDay: '20' }, {}, /^allowed/],
  ['the budget rounds down', { microRhoPerDay: '19.9' }, {}, /and 47.4 % is left/],
  ['a lowered budget leaves nothing', { microRhoPerDay: '5' }, {}, /and 0 % is left/],
])('C5: for a second task of 10, %s', (_, quota, first, answer) => {
  const request = { task: 'task', submitter: ROASTERY, usage: 'marketing', ask: 10n, time: 100 * HOUR };
  const problem = quotaProblem([{ openTasks: 9 }, quota], request, [{ ...request, state: 'committed', ...first }]);
  expect(problem ?? 'allowed').toMatch(answer);
});

test('B4: nobody eligible, or everybody: the quota says the same', async () => {
  await openStore();
  const quotas = [{ tasksPerDay: 2 }];
  for (const subject of ['ann', 'bob'])
    await store.consent({ subject, usage: 'marketing', state: 'revoked', time: Date.now() });
  expect([await reserve(quotas), await reserve(quotas), await reserve(quotas)]).toEqual([
    'reserved',
    'reserved',
    'QuotaExceeded',
  ]);
});

if (LONG_RUN)
  test('C5: what is long ago is not kept in mind, and who asks by an older time is answered as before', async () => {
    await openStore();
    const quotas: Quota[] = [{ tasksPerDay: 2 }];
    expect([await reserve(quotas), await reserve(quotas)]).toEqual(['reserved', 'reserved']);
    for (let hour = 200; hour < 260; hour++) {
      expect(await reserve([{ tasksPerDay: 1 }], { submitter: BAKERY, time: hour * HOUR })).toBe(
        (hour - 200) % 24 === 0 ? 'reserved' : 'QuotaExceeded',
      );
      await reserve([], { submitter: `0x${hour}`, time: hour * HOUR });
      await store.release(`task-${tasks}`);
    }
    expect(await reserve(quotas, { time: 101 * HOUR })).toBe('QuotaExceeded');
    expect(await reserve(quotas, { time: 125 * HOUR })).toBe('reserved');
    expect(await reserve([{ openTasks: 3 }], { time: 259 * HOUR })).toBe('QuotaExceeded');
  });

import { beforeEach, expect, test } from 'vitest';
import { NOW, sharedStore } from '../../testing/budget/shared-store.ts';
import { anOpening, aRequest, journaledBy } from '../../testing/budget/task-requests.ts';
import type { VaultStore } from '../vault-store.ts';
import type { OpenRequest } from './openings.ts';

const emptyStore = sharedStore([]);
let store: VaultStore;
beforeEach(async () => {
  store = await emptyStore();
  await store.reserve(aRequest('t1'));
});
const open = (changes: Partial<OpenRequest> = {}) => store.recordOpening(anOpening('t1', changes));

test('B4: no records leave for a task that is unknown, or has its budget back', async () => {
  expect(await open({ task: 't2' })).toBe('NotReserved');
  await store.release('t1');
  expect(await open()).toBe('NotReserved');
});

test('B4: a reservation opens for one computation and one envelope, in a recount too', async () => {
  expect(await Promise.all([open(), open({ computation: 'sum' })])).toEqual([undefined, 'TaskChanged']);
  expect(await open({ envelope: 'other', isRecount: true })).toBe('TaskChanged');
});

test('B4, H5: a sixth run is refused, unless it is a review', async () => {
  for (const run of ['a', 'a', 'b', 'c', 'd', 'e', 'a']) expect(await open({ run })).toBeUndefined();
  expect(await open({ run: 'f' })).toBe('TooManyRuns');
  expect(await open({ run: 'f', what: 'helper' })).toBe('TooManyRuns');
  expect(await open({ run: 'f', isRecount: true })).toBe('TooManyRuns');
  await store.commit('t1', 10n, 1n);
  expect(await open({ run: 'f', what: 'review' })).toBeUndefined();
});

test('B8, C2: each opening is journaled, except the recount of a known run', async () => {
  const event = { what: 'slice', time: NOW, computation: 'count', envelope: 'envelope', run: 'first' };
  const entry = { kind: 'open', task: 't1', event };
  expect(await journaledBy(store, () => open({ isRecount: true }))).toEqual([entry]);
  expect(await journaledBy(store, () => open({ isRecount: true }))).toEqual([]);
  expect(await journaledBy(store, open)).toEqual([entry]);
});

test("A4: only a pilot's Vault stops after 10,000 openings in a year", async () => {
  await store.database.write((sql) =>
    sql.run(`INSERT INTO access SELECT ${NOW}, 'opened', 't0', NULL, '' FROM range(9999)`),
  );
  expect(await open({ limitsYear: true })).toBeUndefined();
  expect(await open({ limitsYear: true })).toBe('YearExhausted');
  expect(await open()).toBeUndefined();
});

/** Steps that wait together share a transaction (B5, C2, B8), and none of them notices. */
import { beforeEach, expect, test } from 'vitest';
import { JournalError } from '../journal/copy.ts';
import { bought, DOMAIN, fill, granted } from '../testing/a-store.ts';
import { chargesOf } from '../testing/store-contents.ts';
import { aStore } from '../testing/store-for-test.ts';
import { firstBrokenSequence } from './journaling/table.ts';
import { outputOfTask, reservationOfTask } from './budget/reservations.ts';
import { commitmentsOf } from './tasks/commitments.ts';
import type { VaultStore } from './vault-store.ts';

let store: VaultStore;
const steps: string[] = [];
let dies = false;
/** Called while a step is about to commit. */
let beside: () => void = () => undefined;
beforeEach(async () => {
  const onStep = (step: string): void => {
    steps.push(step);
    if (step.endsWith(':uncommitted')) beside();
    if (dies && step.endsWith(':uncommitted')) throw new JournalError('JournalUnavailable', 'died here');
  };
  dies = false;
  beside = () => undefined;
  // So that steps enter in the order in which they are called.
  const room = () => Promise.resolve({ free: 1024 ** 4, size: 1024 ** 4 });
  ({ store } = await aStore({ onStep, room }));
  await fill(store, ['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted));
  // The first task cuts the segments and reads the consents, which takes it several runs.
  await store.reserve(ask('first'));
  await store.release('first');
  steps.length = 0;
});
const ask = (task: string, amount = 10n) => ({
  task,
  submitter: 'x',
  nonce: task,
  domain: DOMAIN,
  usage: 'marketing' as const,
  ask: amount,
  limit: 100n,
});
const charges = async (): Promise<readonly bigint[]> => (await chargesOf(store)).toSorted((a, b) => Number(a - b));

test('B5: eight reservations at once are one transaction, each with its own entry of the journal', async () => {
  const answers = await Promise.all(Array.from({ length: 8 }, (_, i) => store.reserve(ask(`t${i}`))));
  expect(answers.every(({ ok }) => ok)).toBe(true);
  const uncommitted = steps.flatMap((step, i) => (step === 'reserve:uncommitted' ? [i] : []));
  expect(uncommitted).toHaveLength(8);
  // None is durable before all of its transaction are ready.
  expect(steps.indexOf('reserve:after')).toBeGreaterThan(uncommitted[1]!);
  expect(await store.database.read(firstBrokenSequence)).toBeUndefined();
  expect(await charges()).toEqual([80n, 80n]);
});

test('B2: a step that fails is undone alone', async () => {
  await store.reserve(ask('t1'));
  const [commit, reserved, again] = await Promise.allSettled([
    store.commit('t1', 11n, 1n),
    store.reserve(ask('t2', 20n)),
    store.commit('t1', 9n, 1n),
  ]);
  expect(commit).toMatchObject({
    status: 'rejected',
    reason: { cause: { message: 'more is to be committed than was reserved' } },
  });
  expect(reserved).toMatchObject({ status: 'fulfilled', value: { ok: true } });
  expect(again.status).toBe('fulfilled');
  expect(await charges()).toEqual([29n, 29n]);
});

test('B5: a transaction that fails leaves nothing in mind either', async () => {
  await store.reserve(ask('t1'));
  dies = true;
  await expect(Promise.all([store.reserve(ask('t2')), store.commit('t1', 5n, 1n)])).rejects.toThrow('died here');
  dies = false;
  expect(await charges()).toEqual([10n, 10n]);
  expect(await store.reserve(ask('t3', 91n))).toEqual({ ok: false, code: 'BudgetExhausted', left: 90n });
});

test('B2, B3: who reads beside a step is told what is committed, as the database would', async () => {
  const told = () => Promise.all(['t1', 't2'].map((task) => store.reservation(task)));
  const onDisk = () =>
    store.database.read((sql) => Promise.all(['t1', 't2'].map((task) => reservationOfTask(sql, task))));
  const output = async (): Promise<void> => {
    const reservation = (await store.reservation('t1'))!;
    const { snapshot, consent } = commitmentsOf(reservation, await store.snapshot(reservation.snapshot));
    const bytes = { output: Uint8Array.of(1), evidence: Uint8Array.of(2) };
    const given = { task: 't1', envelope: 'e', snapshotCommitment: snapshot, consentCommitment: consent, ...bytes };
    expect(await store.storeOutput(given)).toMatchObject({ ok: true });
  };
  const failing = async (): Promise<void> => {
    dies = true;
    await expect(store.release('t2')).rejects.toThrow('died here');
    dies = false;
  };
  const life = [
    () => store.reserve(ask('t1')),
    () => store.reserve(ask('t2')),
    () => store.consent({ subject: 'bob', usage: 'marketing', state: 'revoked', time: Date.now() }),
    () => store.refresh('t1'),
    output,
    () => store.commit('t1', 5n, 1n),
    failing,
    () => store.reserve(ask('t3')),
    () => store.release('t2'),
    () => store.end('t1'),
    () => store.end('t2'),
  ];
  await store.inspectCache(() => undefined);
  for (const step of life) {
    const before = await onDisk();
    const during = new Array<Promise<unknown>>();
    beside = () => void during.push(told());
    await step();
    expect(await Promise.all(during)).toEqual([before]);
    expect(await told()).toEqual(await onDisk());
    expect(await store.output('t1')).toEqual(await store.database.read((sql) => outputOfTask(sql, 't1')));
  }
});

test('C2: what is asked for after a revocation comes after it, though both wait', async () => {
  await store.reserve(ask('t1'));
  const [, answer] = await Promise.all([
    store.consent({ subject: 'bob', usage: 'marketing', state: 'revoked', time: Date.now() }),
    store.reserve(ask('t2')),
  ]);
  expect(answer.ok).toBe(true);
  expect(await charges()).toEqual([10n, 20n]);
});

test('N5, C5: reservations that wait together know of each other', async () => {
  const quotas = [{ openTasks: 2 }];
  const answers = await Promise.all(['t1', 't2', 't3'].map((task) => store.reserve({ ...ask(task), quotas })));
  expect(answers.map((answer) => (answer.ok ? 'reserved' : answer.code))).toEqual([
    'reserved',
    'reserved',
    'QuotaExceeded',
  ]);
  const same = await Promise.all(['t4', 't5'].map((task) => store.reserve({ ...ask(task), nonce: 'one' })));
  expect(same.map((answer) => (answer.ok ? 'reserved' : answer.code))).toEqual(['reserved', 'NonceReused']);
});

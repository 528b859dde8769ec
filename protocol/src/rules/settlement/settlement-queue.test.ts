/** P1: which of the waiting tasks settle next. */
import { expect, test } from 'vitest';
import { draftOf } from '../../testing/draft.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { settleBatch, settlementLeafOf } from './settle.ts';
import { nextPendingBatch, readyToSettle, waitingCount } from './settlement-queue.ts';

const world = World.ready();
const verified = world.runTo(world.submit(aTask()), 'awaiting_settlement');
const { policy } = world.genesis;

type Ready = [epoch: number, time: number];
const queueOf = (tasks: readonly Ready[], change: object = {}) => {
  const { draft, ctx } = draftOf(world);
  for (const [i, [verifiedEpoch, time]] of tasks.entries())
    readyToSettle(draft, { ...verified, uid: `task-${i}`, verifiedEpoch, ...change }, { ...ctx, time });
  return { draft, ctx };
};

// prettier-ignore
test.each<[string, Ready[], object]>([
  ['the epoch that has waited longest', [[2, 100], [1, 200], [3, 300]], { epoch: 2, due: 6_100 }],
  ['the earlier of two epochs', [[2, 100], [1, 100]], { epoch: 1, due: 6_100 }],
  ['a full batch, at once', [[1, 100], [2, 200], [2, 300]], { epoch: 2, due: 200 }],
])('next is %s', (_, tasks, pending) => {
  const inPairs = { ...policy, settlement: { ...policy.settlement, maxTasks: 2 } };
  expect(nextPendingBatch(queueOf(tasks).draft, inPairs)).toEqual(pending);
});

test('a batch collects as long as any task waits', () => {
  const { draft, ctx } = queueOf([1, 1, 2].map((epoch) => [epoch, 100]));
  expect([1, 2, 3].map((epoch) => waitingCount(draft, epoch))).toEqual([2, 1, 0]);
  expect(draft.get('settlement', '1')).toEqual({ number: 1n, epoch: 1, tasks: [], state: 'collecting' });
  settleBatch(draft, 1n, ctx);
  expect(draft.get('settlement', '2')).toEqual({ number: 2n, epoch: 2, tasks: [], state: 'collecting' });
  // Each Vault gets a third of 15 % of 5.25 SYM, twice.
  expect(draft.must('pot', '0/alder/shoppers').amount).toBe(52_500_000n);
  settleBatch(draft, 2n, ctx);
  expect(['1', '2', '3'].map((name) => draft.get('settlement', name)?.state)).toEqual([
    'finalizing',
    'candidate_ready',
    undefined,
  ]);
});

test('N3: the tasks of a batch use up their credits in order', () => {
  const { draft, ctx } = queueOf(
    [1, 2, 3, 4].map((time) => [0, time]),
    { charge: 100n },
  );
  draft.put('credit', verified.spec.submitter, { balance: 240n });
  settleBatch(draft, 1n, ctx);
  const tasks = [0, 1, 2, 3].map((i) => draft.must('task', `task-${i}`));
  expect(tasks.map(({ creditUsed }) => creditUsed)).toEqual([100n, 100n, 40n, undefined]);
  expect(tasks.map(({ dividend }) => dividend?.share)).toEqual([undefined, undefined, 3n, 5n]);
  expect(draft.get('credit', verified.spec.submitter)).toEqual({ balance: 0n });
});

test.each([{ charge: 0n }, { parts: [] }])('K6: a task with %o fills no pot, and earns no credits', (change) => {
  const { draft, ctx } = queueOf([[0, 100]], change);
  expect(settleBatch(draft, 1n, ctx)).toBeUndefined();
  expect([...draft.state.map.keys()].filter((key) => /^(index\/pots|pot|credit)\//.test(key))).toEqual([]);
});

test('H5: an enterprise that has forfeited its share earns no credits', () => {
  const reviews = [{ enterprise: world.address('alder'), forfeitedShare: 100n }];
  const { draft, ctx } = queueOf([[0, 100]], { charge: 1_000n, reviews });
  settleBatch(draft, 1n, ctx);
  expect(['alder', 'birch'].map((name) => draft.get('credit', world.address(name))?.balance)).toEqual([undefined, 50n]);
});

test('a task that pays 200 enterprises settles alone, with its last installment', () => {
  const { enclave: _enclave, ...part } = verified.parts[0]!;
  const parts = Array.from({ length: 200 }, (_, i) => ({ ...part, enterprise: `0x${String(i).padStart(64, '0')}` }));
  const { draft, ctx } = queueOf(
    [100, 200].map((time) => [0, time]),
    { parts },
  );
  settleBatch(draft, 1n, ctx);
  expect(['1', '2', '3'].map((name) => draft.must('settlement', name).tasks)).toEqual([[], ['task-0'], []]);
  expect([draft.must('task', 'task-0').batch, draft.must('meta').nextBatch]).toEqual([2n, 3n]);
});

test.each(['envelope', 'quote', 'charge'])('a task without its %s has no leaf', (field) => {
  expect(() => settlementLeafOf({ ...verified, [field]: undefined })).toThrow('no charge');
});

test.each([
  [0n, 6_100, 'AlreadyDecided'],
  [2n, 6_100, 'NotDue'],
  [1n, 6_099, 'NotDue'],
  [1n, 6_100, undefined],
])('for a task that is ready at 100, batch %i at %i has the fault %s', (number, time, code) => {
  const { draft, ctx } = queueOf([[0, 100]]);
  expect(settleBatch(draft, number, { ...ctx, time })?.code).toBe(code);
  expect(waitingCount(draft, 0)).toBe(code ? 1 : 0);
});

test('the first batch needs no reading of the chain', () => {
  const { draft, ctx } = queueOf([[0, 100]]);
  draft.put('meta', '', { ...draft.must('meta'), chain: null });
  settleBatch(draft, 1n, ctx);
  expect(draft.must('settlement', '1').state).toBe('finalizing');
});

test('no batch is due while nothing waits', () => {
  const { draft, ctx } = queueOf([]);
  expect(settleBatch(draft, 1n, ctx)?.code).toBe('NotDue');
});

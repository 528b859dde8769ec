import { rm } from 'node:fs/promises';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { demandsOf } from '@scs/executor/demands';
import { planOfVault } from '@scs/protocol/plan';
import { aJoin, joiningWorld } from '@scs/protocol/testing/joins.ts';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { sizeClassOf } from '../store/snapshots/size-class.ts';
import { manifestOf, mastersOf, OURS } from '../testing/a-group.ts';
import { aFolder, bought, granted, openStore } from '../testing/a-store.ts';
import { aRequest } from '../testing/budget/task-requests.ts';
import { writeFilledStore } from '../testing/filled-store.ts';
import { estimateSlice, podsOfTask, type SliceEstimate } from './slice-estimate.ts';

const world = World.ready();
const { policy } = world.genesis;
const record = world.task(world.submit(aTask().sql(planOf([scan()]))));

const estimateFor = (sizes: readonly number[], mostPods: number): SliceEstimate => {
  const ranges = sizes.map((rows) => ({ from: 0, below: 0, segments: [{ id: 0n, bytes: 1, key: '', time: 0, rows }] }));
  return estimateSlice({ record, vault: OURS, policy, size: sizeClassOf({ ranges }), mostPods });
};
const repeated = (count: number, rows: number): number[] => Array.from({ length: count }, () => rows);

test.each([
  { ranges: 4, mostPods: 8, pods: 1 },
  { ranges: 100, mostPods: 8, pods: 2 },
  { ranges: 1000, mostPods: 8, pods: 8 },
  { ranges: 1000, mostPods: 3, pods: 3 },
])('M1: a count over $ranges ranges gets $pods of $mostPods pods', ({ ranges, mostPods, pods }) => {
  expect(estimateFor(repeated(ranges, 2_000_000), mostPods).pods).toBe(pods);
});

test('B4: the estimate is the same between two powers of two', () => {
  expect(estimateFor(repeated(1025, 2 ** 21), 1)).toEqual(estimateFor(repeated(4000, 2 ** 20 + 1), 1));
});

const joining = joiningWorld();
test.each([
  ['a report', record],
  ['a join across Vaults', joining.task(joining.submit(aJoin()))],
])('B4: by default, %s runs if one pod of the fastest machine would answer it', (_, asked) => {
  const { vault } = asked.parts[0]!;
  const records = 2 ** 20;
  const fastestMs = demandsOf(planOfVault(asked.plan!, vault)).paddedMs({ records, subjects: 1 }) / 2;
  const isRefused = (ranges: number): boolean =>
    estimateSlice({ record: asked, vault, policy, size: { records, ranges } }).isTooLong;
  const fitting = 2 ** Math.ceil(Math.log2(policy.windows.executionMs / fastestMs));
  expect([fitting, 8 * fitting].map(isRefused)).toEqual([false, true]);
});

test('B4: no task is refused that would fit at half the reference speed, however uneven its ranges', async () => {
  const { paddedMs } = demandsOf(record.plan!);
  const runs = fc.array(fc.tuple(fc.integer({ min: 1, max: 3000 }), fc.nat(4_000_000)), { minLength: 1, maxLength: 3 });
  let refused = 0;
  await fc.assert(
    fc.property(runs, fc.integer({ min: 1, max: 4 }), (counts, mostPods) => {
      const { isTooLong } = estimateFor(
        counts.flatMap(([count, rows]) => repeated(count, rows)),
        mostPods,
      );
      const ms = counts.reduce((sum, [count, records]) => sum + 2 * count * paddedMs({ records, subjects: 0 }), 0);
      refused += Number(isTooLong);
      return !isTooLong || ms / mostPods >= policy.windows.executionMs;
    }),
    { numRuns: 40 },
  );
  expect(refused).toBeGreaterThan(0);
});

test('M1: a task whose snapshot is lost is sized only when it has a new one', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  await writeFilledStore(folder, [bought('ann')], [granted('ann')]);
  const before = await openStore(folder);
  await before.reserve(aRequest('t1'));
  await before.close();
  await rm(before.folders.sealed, { recursive: true });
  const store = await openStore(folder);
  onTestFinished(() => store.close());
  const { genesis, genesisDigest } = world;
  const context = { store, masters: mastersOf(world), genesis, genesisDigest, manifest: manifestOf() };

  await expect(podsOfTask('t1', context)).rejects.toMatchObject({ code: 'NotReady' });
  await store.reserve(aRequest('t1'));
  expect(await podsOfTask('t1', context)).toBe(1);
});

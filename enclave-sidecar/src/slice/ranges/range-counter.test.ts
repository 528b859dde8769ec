import { readdirSync, statSync } from 'node:fs';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { decodeCanonical } from '@scs/protocol/core';
import { outputLength } from '@scs/protocol/plan';
import { SubjectSet } from '@scs/protocol/task';
import { aJoin, EXECUTOR, failing, LoneSlice } from '../../testing/lone-slice.ts';
import { rangesOf, segmentOf } from '../../testing/scripted-vault.ts';
import { recordsFolder } from '../scratch.ts';
import { heldSubjects, RangeCounter } from './range-counter.ts';

test.each([
  ['within their share of the band', 1_000, [0, 1, 999, 1_000], 1_000],
  ['who have revoked', 0, [1, 2, 16], 16],
  ['who have revoked', 0, [3_841, 4_096], 4_096],
  ['beyond the band', 1_000, [1_025, 1_100, 1_152], 1_152],
])('B4: for subjects %s (%i), a module is held as long for any of %j', (_who, share, counts, held) => {
  expect(counts.map((subjects) => heldSubjects(share, subjects))).toEqual(counts.map(() => held));
});

const counted = async (counter: RangeCounter, ...ranges: number[]) => {
  const sums = [];
  for await (const sum of counter.ranges(async () => ranges.shift())) sums.push(sum);
  return sums;
};
const leftIn = ({ session }: LoneSlice): string[] => readdirSync(join(session.scratch, 'records'));

test('A2: the executor gets read-only files of one range or of some subjects, which are then removed', async () => {
  const slice = await LoneSlice.start();
  const ranges = rangesOf(3);
  const segments = [segmentOf('old'), { ...segmentOf('gone'), removes: true as const }, segmentOf('new')];
  slice.vault.ranges = ranges.with(1, { ...ranges[1]!, segments });
  const modes = new Set<number>();
  slice.execute = (honest, { snapshot, eligible }) => {
    for (const file of [snapshot, eligible]) modes.add(statSync(file).mode & 0o777);
    return honest;
  };
  const counter = await slice.counter();
  expect(await counted(counter, 1)).toMatchObject([{ range: 1, cells: [2n, 23n, 0n] }]);
  await counter.subjects(Uint32Array.of(2, 21));
  expect(slice.runs).toMatchObject([
    { text: 'old', subjects: [11, 12], laterSegments: [{ removes: true }, { removes: false }], timeoutMs: 180_000 },
    { text: 'records', subjects: [2, 21], laterSegments: [], linked: [], memoryLimitBytes: 1_000n },
  ]);
  expect(slice.runs[0]).toHaveProperty('submitter', slice.record.spec.submitter);
  expect(slice.runs[0]).not.toHaveProperty('bandSubjects');
  expect([...modes]).toEqual([0o400]);
  expect(leftIn(slice)).toEqual([]);
});

test.each([
  [
    [1, 2, 3, 11, 12],
    [615, 410, 0],
  ],
  [[], [342, 342, 342]],
])('B4: with the subjects %j, the ranges share the time of 1,024 as %j', async (eligible, shares) => {
  const slice = await LoneSlice.start({
    kind: 'compute',
    where: [],
    compute: { program: { kind: 'features', features: [] }, output: { kind: 'audience' } },
  });
  slice.vault.ranges = rangesOf(3);
  slice.vault.eligible = eligible;
  await counted(await slice.counter(), 0, 1, 2);
  await (await slice.counter()).subjects(Uint32Array.of(1));
  expect(slice.runs).toMatchObject(
    [...shares, 16].map((shareSubjects) => ({ shareSubjects, bandSubjects: 1_024, parameters: [] })),
  );
});

test('B4: only an overrun is counted as one', async () => {
  const slice = await LoneSlice.start();
  const countOverrun = vi.fn<() => void>();
  await counted(await slice.counter({ countOverrun }), 0);
  expect(countOverrun).not.toHaveBeenCalled();
  slice.execute = (honest) => ({ ...honest, overran: true });
  await counted(await slice.counter({ countOverrun }), 0);
  await counted(await slice.counter(), 0);
  expect(countOverrun).toHaveBeenCalledOnce();
});

test('B7: a result with too few cells is refused', async () => {
  const slice = await LoneSlice.start();
  slice.execute = (honest) => ({ ...honest, cells: [1n] });
  await expect(counted(await slice.counter(), 0)).rejects.toMatchObject({ code: 'ExecutorFaulty' });
});

test('a count that is stopped throws the reason', async () => {
  const slice = await LoneSlice.start();
  void slice.entered('running').then(() => slice.stop());
  await expect(counted(await slice.counter(), 0)).rejects.toMatchObject({ name: 'AbortError' });
});

test('a failure cancels the claim of the next range, and is not hidden by it', async () => {
  const slice = await LoneSlice.start();
  slice.execute = failing;
  const claim = vi.fn<(until: AbortSignal) => Promise<number>>(async (until) => {
    await once(until, 'abort');
    throw new Error('cancelled');
  });
  const sums = (await slice.counter()).ranges(claim.mockResolvedValueOnce(0));
  await expect(sums.next()).rejects.toMatchObject({ code: 'MemoryExceeded' });
});

test('A2: a range that was fetched ahead is removed if nobody wants it', async () => {
  const slice = await LoneSlice.start();
  const sums = (await slice.counter()).ranges(async () => 0);
  await sums.next();
  await expect.poll(() => slice.vault.drained).toBe(2);
  await sums.return();
  expect(leftIn(slice)).toEqual([]);
});

// 48 MiB hold 2,097,152 rows, and the list of their subjects takes 16 MiB.
test.each([
  ['range', 0, [0]],
  ['range', 2_097_160, [16, 0]],
  ['revocation', 2_097_152, [16]],
  ['revocation', 2_097_160, [16, 0]],
])("a join's %s of %i subjects is counted in rounds, with lists of %j MiB", async (of, count, lists) => {
  const slice = await LoneSlice.start(aJoin());
  const cells = Array.from({ length: outputLength(slice.record.plan!) }, () => 1n);
  vi.spyOn(slice.session.desk, 'offer').mockImplementation(async ({ eligible }) => {
    const features = Uint8Array.of(statSync(eligible).size >> 20);
    return { kind: 'cells', cells, audience: new Uint8Array(), features, program: EXECUTOR };
  });
  const { input, snapshot } = slice.vault;
  const eligible = SubjectSet.fromBytes(new Uint8Array(count / 8).fill(255));
  const counter = new RangeCounter(
    slice.link(),
    { input, snapshot, eligible },
    await recordsFolder(slice.session.scratch),
  );
  const sum = of === 'range' ? (await counted(counter, 0))[0]! : await counter.subjects(eligible.ids());
  expect([...sum.features]).toEqual(lists);
  expect(sum.cells[0]).toBe(BigInt(lists.length));
  expect(sum.subjects.length).toBe(count);
});

test("C2: those who revoke are counted by the plan of this Vault's side of a join", async () => {
  const slice = await LoneSlice.start(aJoin());
  const { cells } = await (await slice.counter()).subjects(Uint32Array.of(2, 21));
  expect(cells.slice(0, 2)).toEqual([2n, 23n]);
  expect(decodeCanonical(slice.runs[0]!.plan)).toMatchObject({ domain: 'brand.contact' });
});

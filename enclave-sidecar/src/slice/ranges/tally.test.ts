import { expect, test } from 'vitest';
import { outputLength, type Plan, type PlanOf } from '@scs/protocol/plan';
import { SubjectSet } from '@scs/protocol/task';
import { aQueryPlan } from '@scs/protocol/testing/plans.ts';
import { aJoin, aPlan, JOIN_ROW_BYTES, VAULT } from '../../testing/lone-slice.ts';
import { rangesOf } from '../../testing/scripted-vault.ts';
import { Tally, type ExactSum, type RangeSum } from './tally.ts';

const plan: PlanOf<'compute'> = {
  domain: 'retail.purchase',
  usage: 'marketing',
  kind: 'compute',
  where: [],
  epsilon: 500_000n,
  microRho: 125_000n,
  minimumResultCardinality: 10,
  overlapBound: 1,
  compute: {
    program: { kind: 'features', features: [{ name: 'visits', kind: 'count', where: [], most: 100, scale: 'linear' }] },
    output: { kind: 'features', name: 'habits', names: ['visits'], expiresSeconds: 3600 },
  },
};

/** Each subject counts once in every cell, and its feature is ten times its number. */
const sumOf = (...subjects: number[]): ExactSum => ({
  subjects: Uint32Array.from(subjects),
  cells: Array.from({ length: outputLength(plan) }, () => BigInt(subjects.length)),
  audience: new Uint8Array(1),
  features: new Uint8Array(Int32Array.from(subjects, (subject) => 10 * subject).buffer),
  program: 'executor',
});

test('C2: each subject keeps its own features, over several ranges and after a revocation', () => {
  const tally = new Tally(plan, 'alder/shoppers', [
    { from: 0, below: 4, segments: [] },
    { from: 4, below: 8, segments: [] },
  ]);
  tally.add({ ...sumOf(5, 7), range: 1 });
  tally.add({ ...sumOf(1, 2, 3), range: 0 });
  tally.subtract(sumOf(2));

  const { cells, features } = tally.result(SubjectSet.of([1, 3, 5, 7]));
  expect(cells[0]).toBe(4n);
  expect([...new Int32Array(features.buffer)]).toEqual([10, 30, 50, 70]);
});

/** The first of three ranges of ten is counted. */
const begun = (of: Plan = plan): Tally => {
  const tally = new Tally(of, VAULT, rangesOf(3));
  tally.add({ ...sumOf(0, 9), range: 0 });
  return tally;
};
const fault = (code: string, problem: RegExp) =>
  expect.objectContaining({ code, message: expect.stringMatching(problem) });

test.each<[string, Partial<RangeSum>, RegExp]>([
  ['an unknown range', { range: 3 }, /outside/],
  ['a subject before its range', sumOf(9, 11, 12), /outside/],
  ['a subject after its range', sumOf(10, 11, 20), /outside/],
  ['a subject twice', sumOf(11, 11), /other than once/],
  ['a short audience', { audience: new Uint8Array() }, /one row for each/],
  ['a long audience', { audience: new Uint8Array(2) }, /one row for each/],
  ['features for one of two subjects', { features: new Uint8Array(4) }, /one row for each/],
  ['too many cells', { cells: [1n, 1n] }, /number of cells/],
  ['another executor', { program: 'other' }, /another executor/],
])('B7: a sum with %s is refused', (_, changes, problem) => {
  const tally = begun();
  expect(() => tally.add({ ...sumOf(10, 19), range: 1, ...changes })).toThrow(fault('ExecutorFaulty', problem));
});

test('C2: nobody is subtracted twice, or without having been counted', () => {
  const tally = begun();
  tally.subtract(sumOf(9));
  for (const subject of [9, 1, 900]) expect(() => tally.subtract(sumOf(subject))).toThrow(/other than once/);
});

test('B7, C2: a result needs each range once, and exactly the eligible subjects', () => {
  const tally = begun(aQueryPlan());
  const uncovered = fault('VaultFaulty', /do not cover/);
  tally.add({ ...sumOf(20, 21, 900), range: 2 });
  tally.add({ ...sumOf(22), range: 2 });
  expect(tally).toMatchObject({ added: [0, 2], missing: [1] });
  expect(() => tally.result(SubjectSet.of([0, 9, 20, 21, 900]))).toThrow(uncovered);

  tally.add({ ...sumOf(), range: 1 });
  expect(() => tally.result(SubjectSet.of([0, 9, 20, 21]))).toThrow(uncovered);
  expect(() => tally.result(SubjectSet.of([0, 9, 20, 22, 900]))).toThrow(uncovered);
  const { counted } = tally;
  const result = tally.result(counted);
  tally.subtract(sumOf(9));
  expect(result).toEqual({ cells: [5n], audience: new Uint8Array(), features: new Uint8Array(), program: 'executor' });
  expect([...counted.ids()]).toEqual([0, 9, 20, 21, 900]);
});

test('T1, C2: the bits and scores of an audience close up over a subject who revoked', () => {
  const compute = { ...plan.compute, output: { kind: 'audience' as const, bestPerMillion: 1 } };
  const tally = begun({ ...plan, compute, audience: { expiresSeconds: 60 } });
  tally.add({ ...sumOf(10, 11, 12, 13, 14, 15, 16, 17, 18), audience: Uint8Array.of(0b0000_0111, 1), range: 1 });
  tally.add({ ...sumOf(7_000), audience: Uint8Array.of(1), range: 2 });
  tally.subtract(sumOf(11));
  const { audience, features } = tally.result(tally.counted);
  expect([...audience]).toEqual([0b0000_1100, 0b110]);
  expect([...new Int32Array(features.buffer)]).toEqual([0, 90, 100, 120, 130, 140, 150, 160, 170, 180, 70_000]);
});

test('C2: a join takes one row for each subject, and drops that of a subject who revoked', () => {
  const join = aPlan(aJoin());
  const tally = new Tally(join, VAULT, rangesOf(1));
  const cells = Array.from({ length: outputLength(join) }, () => 0n);
  const sum = { ...sumOf(1, 2), cells, range: 0 };
  expect(() => tally.add(sum)).toThrow(/one row for each/);
  tally.add({ ...sum, features: new Uint8Array(2 * JOIN_ROW_BYTES).fill(2, JOIN_ROW_BYTES) });
  tally.subtract({ ...sumOf(1), cells });
  expect(tally.result(SubjectSet.of([2])).rows?.ranges).toEqual([new Uint8Array(JOIN_ROW_BYTES).fill(2)]);
});

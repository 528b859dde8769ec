import { expect, test } from 'vitest';
import { outputLength, type Plan } from '@scs/protocol/plan';
import { SubjectSet } from '@scs/protocol/task';
import { Tally, type ExactSum } from './tally.ts';

const plan: Plan = {
  domain: 'retail.purchase',
  usage: 'marketing',
  count: 'subjects',
  where: [],
  group: { column: 'household.age', cells: [{ label: 'young', values: ['19-24'] }] },
  cellsPerSubject: 1,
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

import { expect, test } from 'vitest';
import { noiseWarnings, repeatsOf } from './conclusions.ts';

const between = (low: number, high: number) => ({ value: 0, low, high });

test('a run without an interval has failed, also where the truth is inconclusive', () => {
  const drawn = [between(-2, 2), between(-Infinity, Infinity), undefined, between(1, 2)];
  expect(repeatsOf([['fit', { of: 'quit', truth: between(-1, 1), drawn }]], 4)).toMatchObject({
    effects: [{ conclusion: 'inconclusive', kept: 1, failed: 2 }],
    allKept: 1,
  });
});

test.each([
  { shown: between(-0.1, 2), truth: between(0.1, 2.1), warnings: 1 },
  { shown: between(-2, 2), truth: between(-1, 1), warnings: 0 },
  { shown: undefined, truth: between(1, 2), warnings: 0 },
  { shown: between(1, 9), truth: between(4, 6), warnings: 0 },
])('$shown for $truth blames the noise $warnings times', ({ shown, truth, warnings }) => {
  expect(noiseWarnings([{ of: 'quit', truth, drawn: [shown] }])).toHaveLength(warnings);
});

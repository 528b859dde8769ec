import { expect, test } from 'vitest';
import type { FitAnswer, FitNumbers } from '@scs/client/fit';
import type { Comparison } from '@scs/client/study';
import { effectsOfComparison, effectsOfFit, noiseWarnings, repeatsOf } from './conclusions.ts';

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

test.each([
  [1, Infinity, 'higher'],
  [0, 2, 'inconclusive'],
  [-2, 0, 'inconclusive'],
  [-2, -1, 'lower'],
])('from %d to %d is %s, and a run must keep all conclusions', (low, high, conclusion) => {
  const truth = between(low, high);
  const steady = { of: 'x', truth, drawn: [truth, truth] };
  expect(
    repeatsOf(
      [
        ['a', steady],
        ['b', { of: 'y', truth: null, drawn: [between(-1, 1), between(1, 2)] }],
      ],
      2,
    ),
  ).toEqual({
    runs: 2,
    effects: [
      { step: 'a', of: 'x', conclusion, kept: 2, failed: 0 },
      { step: 'b', of: 'y', conclusion: 'inconclusive', kept: 1, failed: 0 },
    ],
    allKept: 1,
  });
});

test.each([
  [['a', 'b'], ['risk difference']],
  [
    ['a', 'b', 'c'],
    ['risk difference, b', 'risk difference, c'],
  ],
])('the groups %j have the effects %j', (labels, names) => {
  const upTo = (high: number) =>
    ({
      measure: 'risk',
      groups: labels.map((label) => ({ label })),
      contrasts: names.map((_, i) => ({ difference: between(i, high) })),
    }) as unknown as Comparison;
  expect(effectsOfComparison(upTo(5), [upTo(9)])).toEqual(
    names.map((of, i) => ({ of, truth: between(i, 5), drawn: [between(i, 9)] })),
  );
});

test('two curves have their log hazard ratio as the effect, in the runs that are trusted', () => {
  const numbers = {
    trusted: true,
    curves: [{}, { hazardRatio: { value: 1, low: 1, high: Math.E } }],
  } as unknown as FitNumbers;
  expect(effectsOfFit({ withoutNoise: numbers } as FitAnswer, [numbers, { ...numbers, trusted: false }])).toEqual([
    { of: 'hazard ratio', truth: between(0, 1), drawn: [between(0, 1), undefined] },
  ]);
});

test.each(['bc', 'ac', 'cb'])('a run that shows only the groups %s has no hazard ratio of b to a', (shown) => {
  const withGroups = (groups: string) =>
    ({
      trusted: true,
      curves: groups.split('').map((group) => ({ group, hazardRatio: between(2, 3) })),
    }) as unknown as FitNumbers;
  const [effect] = effectsOfFit({ withoutNoise: withGroups('abc') } as FitAnswer, [withGroups(shown)]);
  expect(effect!.drawn).toEqual([undefined]);
});

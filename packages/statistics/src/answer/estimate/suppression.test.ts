import { expect, test } from 'vitest';
import { Z95 } from '../../numbers/gaussian.ts';
import type { DerivableAnswer } from './roll-up.ts';
import { hiddenPeople, levelsOf, withoutFaintCells } from './suppression.ts';

const answerUnder = (threshold: number): DerivableAnswer => ({
  sums: [
    { values: [null, null, 59, 60, 30, 30], deviation: 20 },
    { values: [null, null, 0, 0, 261, -263], deviation: 100 },
  ],
  bounds: [1, 1],
  scaledDown: undefined,
  release: { task: 'answer', threshold, plan: { statements: [] } },
});
const answer = answerUnder(20);
const shown = withoutFaintCells(answer, levelsOf(answer));

test('the count and the sum each let an empty cell into 0.5 % of the answers', () => {
  // Noise lifts an empty cell over one deviation with the chance norm.sf(1).
  const lifted = 0.1586553;
  const emptyCells = (2 + 1) / (1 - lifted);
  expect(levelsOf(answer)).toEqual([
    expect.closeTo(0.005 / emptyCells, 7),
    expect.closeTo(0.005 / (emptyCells * lifted) / 2, 7),
  ]);
});

test('the minimum alone is enough from 2.71 deviations, where three empty cells pass in 1 % of the answers', () => {
  expect([54, 55].map((threshold) => levelsOf(answerUnder(threshold)) === undefined)).toEqual([false, true]);
});

test('at those levels, a cell needs 2.99 deviations of people, or 2.62 of its sum', () => {
  expect(shown.sums.map(({ values }) => values)).toEqual([
    [null, null, null, 60, null, 30],
    [null, null, null, 0, null, -263],
  ]);
});

test('hidden cells hold at most their counts or the minimum, and the noise of their total', () => {
  expect(hiddenPeople(answer, shown)).toBeCloseTo((20 + 20 + 59 + 30 + Z95 * 40) / 4);
});

import { expect, test } from 'vitest';
import { seededNormal, Z95 } from '../../numbers/gaussian.ts';
import type { DerivableAnswer } from './roll-up.ts';
import { afterSelection, hiddenPeople, levelsOf, withoutFaintCells, withoutLuckySums } from './suppression.ts';
import { about } from '../../testing/about.ts';
import { anAnswer, anEstimatedSum, aRelease, noised } from '../testing/made-up.ts';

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

// The end e solves norm.sf(z - e) = 0.025 norm.sf(10 - e), in deviations.
test.each([
  [100, 0],
  [110, 70.7],
  [120, 96.3],
  [140, 120.4],
])('a count of %i ±20 that had to reach 100 may be as low as %d', (count, low) => {
  const people = noised([count], 10);
  const { interval, draws } = afterSelection(
    anEstimatedSum(people),
    0,
    anAnswer([people], { release: aRelease(100) }),
    undefined,
  );
  expect(interval(0)).toEqual(about({ low, high: count + 19.6 }, 0));
  const sorted = draws(0).toSorted((a, b) => a - b);
  expect([sorted[4], sorted[99], sorted[194]]).toEqual(about([low, count, count + 19.6], 0));
});

test.each([
  [20, 0],
  [200, -104],
])('beside %i people, a sum of -300 that barely stands out may be up to %i', (people, high) => {
  const sums = [noised([people], 20), noised([-300], 100)];
  const selected = afterSelection(
    anEstimatedSum(sums[1]!),
    1,
    anAnswer(sums, { release: aRelease(20) }),
    [0.0014, 0.0014],
  );
  expect(selected.interval(0)).toEqual(about({ low: -496, high }, 1));
});

test("a percentile's bins stand out together, and are hidden together", () => {
  const binned = anAnswer([noised([1, 1], 10), noised([14, 14, 14, 14, 16, 16, 16, 16], 10)]);
  expect(withoutFaintCells(binned, [0.0014, 0.0014]).sums[1]!.values).toEqual([null, null, null, null, 16, 16, 16, 16]);
  expect(withoutFaintCells(binned, [0.0014, 0.01])).toBe(binned);
});

test('a faint cell stays in a total that has a clear one', () => {
  const rollUp = {
    members: [
      [0, 1],
      [2, 3],
    ],
    maxNorms: [1],
    hiddenPeople: 0,
  };
  expect(withoutFaintCells(anAnswer([noised([90, 9, null, 9], 10)], { rollUp }), [0.01]).sums[0]!.values).toEqual([
    90,
    9,
    null,
    null,
  ]);
});

test('tables share the level, and release 5 keeps its laxer one', () => {
  expect([levelsOf(answer, true, 2)![0], levelsOf(answer, false)![0]]).toEqual(
    about([(0.0025 * 0.841345) / 3, (0.05 * 0.841345) / 2], 6),
  );
});

test.each([1, 20, 500])('any of %i empty cells is shown for its sum in under 1 of 100 answers', (length) => {
  const normal = seededNormal(length);
  const release = { task: 'answer', threshold: 60, showsClearSums: true, plan: { statements: [] } };
  const shownCells = Array.from({ length: 1000 }, () => {
    // The first cell has missed the minimum too, and its sum is real.
    const sums = [8, ...Array.from({ length }, normal)].map((score) => (Math.abs(score) > 3 ? score : null));
    const people = { values: sums.map((sum) => (sum === null ? null : 10)), deviation: 10 };
    const { values } = withoutLuckySums({
      sums: [people, { values: sums, deviation: 1 }],
      scaledDown: undefined,
      release,
    }).sums[0]!;
    return values.map((count) => count !== null);
  });
  expect(shownCells.every(([real]) => real)).toBe(true);
  expect(shownCells.filter((cells) => cells.includes(true, 1)).length).toBeLessThan(10);
});

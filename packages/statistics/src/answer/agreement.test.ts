import { expect, test } from 'vitest';
import { seededNormal } from '../numbers/gaussian.ts';
import { differBeyondNoise } from './agreement.ts';
import { noised } from './testing/made-up.ts';

const THRESHOLD = 60;
const filled = (cells: number, value: number): number[] => Array.from({ length: cells }, () => value);

test.each<[string, (number | null)[], (number | null)[], boolean]>([
  ['a count within its noise', [1000], [1019], false],
  ['a count beyond it', [1000], [1021], true],
  ['a small growth of all cells', filled(25, 1000), filled(25, 1005), true],
  ['a small loss in all cells', filled(25, 1000), filled(25, 995), true],
  ['changes within the noise that cancel out', [1000, 1000], [1025, 975], false],
  ['a new month beside large ones', [9000, 9000, 70], [9000, 9000, 100], true],
  ['a cell whose people have left', [200], [null], true],
  ['a cell that has got its people', [null], [200], true],
  ['a cell at the minimum', [70, null], [null, null], false],
])('%s', (_, before, after, isChanged) =>
  expect(differBeyondNoise([noised(before, 3)], [noised(after, 4)], THRESHOLD)).toBe(isChanged),
);

test.each([
  [5000, false],
  [null, false],
  [6000, true],
])('the same people with a sum of 5000, and then of %s', (sum, isChanged) => {
  const measured = (value: number | null) => [noised([1000], 3), noised([value], 30)];
  expect(differBeyondNoise(measured(5000), measured(sum), THRESHOLD)).toBe(isChanged);
});

test.each([0, THRESHOLD, 2 * THRESHOLD, 250, 5000])('noise and suppression of cells of %i are no change', (people) => {
  const normal = seededNormal(people + 1);
  const measured = (deviation: number) => {
    const counts = filled(500, people).map((count) => count + deviation * normal());
    const shown = counts.map((count) => (count < THRESHOLD ? null : count));
    return [noised(shown, deviation)];
  };
  const alarms = filled(100, 0).filter(() => differBeyondNoise(measured(30), measured(10), THRESHOLD));
  expect(alarms).toEqual([]);
});

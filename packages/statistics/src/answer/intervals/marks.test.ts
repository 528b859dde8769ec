import { expect, test } from 'vitest';
import type { Statistic } from '../printable.ts';
import type { Bias } from '../sums.ts';
import { aBias, aMeasure, anEstimatedSum, aValue, noised } from '../testing/made-up.ts';
import { biasOf, hasBiasedCell, isBiased } from './marks.ts';

test.each([
  [aBias(10), false],
  [aBias(10.1), true],
  [aBias(-2), false],
  [aBias(-2.1), true],
  [aBias(0, 0, [Infinity]), true],
])('%j marks 100 with an interval of 94 to 130: %s', (bias, isMarked) => {
  const interval = () => ({ low: 94, high: 130 });
  expect(isBiased(aValue(100, 0, { bias, interval }))).toBe(isMarked);
  expect(hasBiasedCell(anEstimatedSum(noised([null, 100]), { bias: () => bias, interval }))).toBe(isMarked);
});

const OPEN = aBias(100, 400, [Infinity]);
test.each<[Statistic['kind'], (Bias | undefined)[], Bias | undefined]>([
  ['mean', [], undefined],
  ['sum', [OPEN], OPEN],
  ['mean', [undefined, OPEN], aBias(10, 40, [Infinity])],
  ['sampleMean', [aBias(2, 5), OPEN], aBias(5, 20)],
  ['mean', [aBias(-10), OPEN], aBias(0)],
  ['variance', [undefined, OPEN], aBias(0, 0, [-Infinity, Infinity])],
  ['variance', [aBias(5)], aBias(0)],
])('a %s of the sums 10 and 200 turns their biases %j into %j', (kind, biases, expected) => {
  const sums = [10, 200].map((sum, i) => anEstimatedSum(noised([sum]), { bias: biases[i] && (() => biases[i]!) }));
  expect(biasOf(aMeasure(kind, [0, 1]), sums, 0)).toEqual(expected);
});

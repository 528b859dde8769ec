import { expect, test } from 'vitest';
import { Z95 } from '../numbers/gaussian.ts';
import { differenceOfLevels, differenceOfMeans, differenceOfShares, rankMoments } from './differences.ts';
import { about } from '../testing/about.ts';

const noised = (value: number, deviation = 0) => ({ value, deviation });

test('a standardised difference has the noise of both means', () => {
  const first = { mean: noised(50, 0.3), variance: noised(80) };
  const second = { mean: noised(55, 0.4), variance: noised(120) };
  expect(differenceOfMeans(first, second)).toEqual({
    value: 0.5,
    low: expect.closeTo(0.5 - 0.05 * Z95, 6),
    high: expect.closeTo(0.5 + 0.05 * Z95, 6),
  });
});

test('shares that do not vary have a difference only if they are equal', () => {
  expect(differenceOfShares(noised(0), noised(1))).toBeNull();
  expect(differenceOfShares(noised(-0.1), noised(0))?.value).toBe(0);
});

test('the ranks of two bins lie half apart, and so have a quarter of the binomial variance', () => {
  expect(rankMoments([0.8, 0.2], [0.4, 0.6])).toEqual({
    mean: expect.closeTo(0.4 / 2, 9),
    variance: expect.closeTo((0.16 + 0.24) / 2 / 4, 9),
  });
});

test('two levels differ as one share does', () => {
  const expected = 0.4 / Math.sqrt((0.16 + 0.24) / 2);
  expect([
    differenceOfShares(noised(0.2), noised(0.6))!.value,
    differenceOfLevels([noised(0.2), noised(0.8), noised(0)], [noised(0.6), noised(0.4), noised(0)])!.value,
  ]).toEqual(about([expected, expected], 9));
  expect(differenceOfLevels([noised(0), noised(1)], [noised(1), noised(0)])).toBeNull();
});

test('the distance of levels is less the mean of its noise', () => {
  // The squares add up to 0.16. Noise adds a chi-square with the mean and the deviation 0.01.
  const distance = (root: number) => root / Math.sqrt(1 - root ** 2 / 4);
  expect(differenceOfLevels([noised(0.4, 0.03), noised(0.6, 0.03)], [noised(0.6, 0.04), noised(0.4, 0.04)])).toEqual(
    about(
      { value: distance(Math.sqrt(0.15)), low: distance(0.4 - Math.sqrt(0.03)), high: distance(0.4 + Math.sqrt(0.03)) },
      9,
    ),
  );
});

import { expect, test } from 'vitest';
import { Z95 } from '../numbers/gaussian.ts';
import { differenceOfMeans, differenceOfShares, rankMoments } from './differences.ts';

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

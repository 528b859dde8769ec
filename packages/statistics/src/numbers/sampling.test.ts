import { expect, test } from 'vitest';
import { logMeanExp, poisson, resample } from './sampling.ts';

test.each([
  [[1, 1, 2], 4, 'abcc'],
  [[1, 0, 3], 4, 'accc'],
  [[4, 2, 4], 1, 'b'],
  [[1, 1, 0], 1, 'a'],
  [[2, 5, 3], 2, 'bc'],
])('the weights %j give %i picks as %s, however large they are', (weights, count, picks) => {
  expect(
    resample(
      ['a', 'b', 'c'],
      weights.map((weight) => 1000 + Math.log(weight)),
      count,
    ).join(''),
  ).toBe(picks);
});

test('a mean of exponentials does not overflow', () => {
  expect(logMeanExp([1000, 1000 + Math.log(5), 0])).toBeCloseTo(1000 + Math.LN2, 9);
});

test.each([
  [0, 0],
  [0.69, 0],
  [0.7, 1],
  [2.1, 3],
])('at the mean %d, a product of halves counts %i', (mean, count) => expect(poisson(mean, () => 0.5)).toBe(count));

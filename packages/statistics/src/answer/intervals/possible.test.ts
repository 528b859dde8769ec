import { expect, test } from 'vitest';
import type { NoisedValue } from '../estimate/statistics.ts';
import { aValue } from '../testing/made-up.ts';
import { keptWithin, noisedCount, NOT_NEGATIVE, notNegativeInTotal, ontoSimplex } from './possible.ts';

test.each([
  [50, 50, 30, 70],
  [5, 5, 0, 25],
  [-50, 0, 0, 20],
])('a noised count of %i ±20 is %i, from %i to %i', (count, value, low, high) =>
  expect(noisedCount(count, 10)).toEqual({ value, low, high }),
);

test.each([
  [
    [5, 0, 1],
    [5, 0, 1],
  ],
  [
    [10, 6, 0, -4],
    [8, 4, 0, 0],
  ],
  [
    [10, 1, -4],
    [7, 0, 0],
  ],
  [
    [1, -4],
    [0, 0],
  ],
])('the nearest numbers to %j that are not negative are %j', (numbers, nearest) =>
  expect(ontoSimplex(numbers)).toEqual(nearest),
);

const numbersOf = ({ value, interval, draws }: NoisedValue) => [
  value,
  interval().low,
  interval().high,
  draws()[3],
  draws()[195],
];

test.each([
  [-30, undefined, [0, -40, 10, 0, 10]],
  [50, undefined, [50, 40, 60, 40, 60]],
  [50, aValue(45, 2), [45, 35, 60, 35, 47]],
])('the interval and the draws of %i ±10 follow its value', (value, whole, expected) => {
  expect(numbersOf(keptWithin(aValue(value, 10), NOT_NEGATIVE, whole))).toEqual(expected);
});

test('a cell makes up for a negative one, and a negative total is drawn around zero', () => {
  expect(notNegativeInTotal([aValue(50, 10), aValue(-20)]).map(numbersOf)).toEqual([
    [30, 20, 60, 20, 40],
    [0, -20, 0, 0, 0],
  ]);
  expect(numbersOf(notNegativeInTotal([aValue(-20, 10), aValue(-20)])[0]!)).toEqual([0, -30, 10, 0, 10]);
});

import { expect, test } from 'vitest';
import { around } from '../fit/estimates.ts';
import { about } from '../testing/about.ts';
import { inverseVarianceMean, projectedEstimate, standsOut } from './noised.ts';

test.each([
  [30.5, false],
  [30.6, true],
])('a count of %d ±20 stands out: %s', (value, expected) => expect(standsOut({ value, deviation: 10 })).toBe(expected));

test('estimates are weighed by their precision', () => {
  expect(
    inverseVarianceMean([
      { value: 0, deviation: 3 },
      { value: 25, deviation: 4 },
    ]),
  ).toEqual(about({ value: 9, deviation: 2.4 }));
});

test("a linear formula's projected interval is Wald's", () => {
  expect(projectedEstimate({ value: 5, deviation: 2 }, { value: 1, deviation: 0.5 }, (a, b) => a - 4 * b)).toEqual(
    about(around(1, Math.sqrt(8))),
  );
});

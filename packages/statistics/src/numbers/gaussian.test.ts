import { expect, test } from 'vitest';
import { stratifiedNormals, intervalOfDraws, isMostlyNoise, seededNormal, shuffled, SIMULATIONS } from './gaussian.ts';

test("draws have the normal distribution's quantiles", () => {
  const draws = Float64Array.from({ length: 20_000 }, seededNormal(1)).toSorted();
  const even = Float64Array.from(stratifiedNormals(1)).toSorted();
  for (const [share, z] of [
    [0.025, -1.96],
    [0.5, 0],
    [0.75, 0.6745],
  ] as const) {
    expect(draws[share * draws.length]).toBeCloseTo(z, 1);
    expect(even[share * (SIMULATIONS + 1) - 1]).toBeCloseTo(z, 1);
  }
});

test('a shuffle gives every order', () =>
  expect(new Set(Array.from({ length: 60 }, (_, seed) => shuffled([1, 2, 3], seed).join('')))).toEqual(
    new Set(['123', '132', '213', '231', '312', '321']),
  ));

test.each([
  [0, 4, 196],
  [3, 1, 196],
  [4, -Infinity, Infinity],
])('199 down to 1, with the first %d missing, gives %d to %d', (missing, low, high) =>
  expect(intervalOfDraws(Array.from({ length: 199 }, (_, i) => (i < missing ? NaN : 199 - i)))).toEqual({ low, high }),
);

test.each([
  [0, 1, true],
  [-1, 0, true],
  [1, 2, false],
  [-2, -1, false],
  [0, 0, false],
])('%d to %d is mostly noise: %s', (low, high, is) => expect(isMostlyNoise({ low, high })).toBe(is));

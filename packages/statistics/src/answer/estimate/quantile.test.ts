import { expect, test } from 'vitest';
import { seededNormal } from '../../numbers/gaussian.ts';
import { quantileEstimate, quantileInterval } from './quantile.ts';
import { about } from '../../testing/about.ts';

const edges = Array.from({ length: 101 }, (_, i) => i);
const bell = (people: number, middle: number, spread: number): number[] =>
  edges.slice(1).map((edge) => (0.4 * people * Math.exp(-(((edge - 0.5 - middle) / spread) ** 2) / 2)) / spread);

const typicalError = (people: readonly number[], deviation: number, damped: true | undefined): number => {
  const normal = seededNormal(1);
  const statistic = { kind: 'quantile', fraction: 0.5, edges, whole: false, damped } as const;
  const truth = quantileEstimate({ statistic, counts: people, deviation: 0 });
  const errors = Array.from({ length: 200 }, () => {
    const counts = people.map((count) => count + deviation * normal());
    return quantileEstimate({ statistic, counts, deviation }) - truth;
  });
  return Math.hypot(...errors) / Math.sqrt(errors.length);
};

const faint = bell(1200, 70, 10);

test.each([
  ['few bins stand out', bell(2000, 50, 12), 0.8],
  ['a faint group lies far from a clear one', bell(2000, 15, 3).map((count, i) => count + faint[i]!), 0.6],
  ['all bins are clear', bell(200_000, 50, 20), 1.01],
])("damping keeps a median's error down where %s", (_, people, most) => {
  expect(typicalError(people, 25, true) / typicalError(people, 25, undefined)).toBeLessThan(most);
});

const MEDIAN = { kind: 'quantile', fraction: 0.5, edges: [0, 10, 20, 30, 40], whole: false } as const;
const COUNTS = [100, 200, 300, 400];

test.each([
  [{}, 20 + 10 * (2 / 3)],
  [{ whole: true }, 20 + 9 * (2 / 3)],
  [{ fraction: 0.25 }, 17.5],
  [{ fraction: 0.9, edges: [0, 10, 20, 30, Infinity] }, 30],
])('a percentile with %o is interpolated at %d', (change, value) => {
  expect(quantileEstimate({ statistic: { ...MEDIAN, ...change }, counts: COUNTS, deviation: 0 })).toBeCloseTo(value, 9);
});

// The median lies 100 rows below 30, and 200 above 20. Its rank has the noise of one bin, and in a
// sample the variance 250 too. The quartile lies 50 rows below 20, with 1.118 times that noise.
test.each([
  [{}, 50, 20, 30],
  [{}, 51, 20, 40],
  [{}, 102, 10, 40],
  [{ sample: true }, 47, 20, 30],
  [{ sample: true }, 48, 20, 40],
  [{ fraction: 0.25 }, 22, 10, 20],
  [{ fraction: 0.25 }, 23, 10, 30],
] as const)('with %o and a noise of %i, its interval is %i to %i', (change, deviation, low, high) => {
  expect(quantileInterval({ statistic: { ...MEDIAN, ...change }, counts: COUNTS, deviation }, 0)).toEqual({
    low,
    high,
  });
});

test.each([
  [0.5, 0, 50, 51],
  [0.5, 0.25, 40, 61],
  [0.1, 0.1, 6, 11],
  [0.1, 1, 0, 19],
])('the fraction %d of even bins, of which %d is lost, lies from %i to %i', (fraction, lostShare, low, high) => {
  // The last bin puts each whole percentile a little above its edge.
  const counts = edges.slice(1).map((edge) => (edge === 100 ? 1100 : 1000));
  expect(quantileInterval({ statistic: { ...MEDIAN, edges, fraction }, counts, deviation: 0 }, lostShare)).toEqual({
    low,
    high,
  });
});

test.each([
  [[0, 1, 0, 0], 10, 20],
  [[0, 0, 0, 9], 30, 40],
  [[9, 0, 0, 0], 0, 10],
  [[0, 5, 5, 0], 10, 30],
  [[0, 6, 4, 0], 10, 20],
])('the median of the exact bins %j lies from %i to %i', (counts, low, high) => {
  expect(quantileInterval({ statistic: MEDIAN, counts, deviation: 0 }, 0)).toEqual({ low, high });
});

test.each<[Record<number, number>, number]>([
  [{}, NaN],
  [{ 50: 20 }, 50.5],
  [{ 41: 35, 50: 100 }, 50.5],
  [{ 41: 36, 50: 100 }, 50.32],
  [{ 42: 20, 50: 100 }, 50.4],
  [{ 50: 100, 58: 20 }, 50.6],
  [{ 50: 100, 59: 20 }, 50.5],
  [{ 1: 50, 5: 50 }, 2],
  [{ 0: 60, 1: -20, 2: 20, 3: -20, 4: 60 }, 2.5],
])('under a noise of 10, the undamped median of %o is %d', (people, median) => {
  const counts = edges.slice(1).map((_, bin) => people[bin] ?? 0);
  expect(quantileEstimate({ statistic: { ...MEDIAN, edges }, counts, deviation: 10 })).toEqual(about(median));
});

import { expect, test } from 'vitest';
import { histogramEdges, typicalNorms, visibleBins } from './histogram.ts';
import { aHistogram } from '../testing/made-up.ts';

test('edges grow by the root of two, are rounded up, and end at the largest norm', () => {
  expect(histogramEdges('count', 3)).toEqual(['1', '1.414214', '2', '2.828428', '3']);
  expect(histogramEdges('count', Infinity).slice(-2)).toEqual(['2965821', '4194304']);
  expect(histogramEdges('square', 8).slice(-3)).toEqual(['2', '4', '8']);
});

test("a bin's typical norm is the geometric mean of its edges, but small whole numbers are exact", () => {
  expect(typicalNorms([1, 2, 8, 32], 10)).toEqual([1, 2, 4, 10]);
  expect(typicalNorms([0.5, 2])).toEqual([0.5, 1]);
});

test.each([
  [[1, -1, 0, 1], undefined],
  [[0, 0, 50, 90, 0, 0], { first: 2, last: 3 }],
  [[0, 0, 3, 90, 3, 0, 0], { first: 2, last: 4 }],
  [[50, 0, 0, 90, 0, 0, 50], { first: 0, last: 6 }],
])('under a noise of 1, the bins %j show people in %o', (counts, bins) => expect(visibleBins(counts, 1)).toEqual(bins));

test.each<[Record<number, number>, number, number]>([
  [{ 20: 47 }, 20, 20],
  [{ 20: 33, 21: 33 }, 20, 21],
  [{ 20: 900, 24: 50 }, 20, 24],
  [{ 20: 900, 25: 50 }, 20, 20],
  [{ 20: 900, 25: 56 }, 20, 25],
  [{ 16: 50, 20: 900 }, 16, 20],
  [{ 15: 50, 20: 900 }, 20, 20],
  [{ 19: 15, 20: 900, 21: 15 }, 20, 20],
  [{ 19: 16, 20: 900, 21: 16 }, 19, 21],
  [{ 18: 21, 20: 900, 22: 21 }, 20, 20],
  [{ 18: 22, 20: 900, 22: 22 }, 18, 22],
])('under a noise of 10, the people %o are seen from bin %i to %i', (people, first, last) => {
  expect(visibleBins(aHistogram(people, 10).values.map(Number), 10)).toEqual({ first, last });
});

test.each([
  ['integer', '1', 89],
  ['decimal', '0.000977', 109],
  ['square', '0.000062', 74],
] as const)('the edges of the scale %s begin at %s, and are %i', (scale, first, count) => {
  const edges = histogramEdges(scale, Infinity);
  expect([edges[0], edges.length]).toEqual([first, count]);
});

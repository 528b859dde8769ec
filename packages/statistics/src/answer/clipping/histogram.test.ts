import { expect, test } from 'vitest';
import { histogramEdges, typicalNorms, visibleBins } from './histogram.ts';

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

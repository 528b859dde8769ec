import { expect, test } from 'vitest';
import { Histogram } from './histogram.ts';
import { about } from '../testing/about.ts';

// The bins add up to 1,000 with a noise of 20. The size is as precise, so both meet at 1,020.
const numbers = [97, 301, 607, -5].map((value) => ({ value, deviation: 10 }));
const histogram = new Histogram({ numbers, edges: [-1, 0, 1, 2, 3] }, { value: 1040, deviation: 20 }, 0);

test("the group's size moves each bin alike, and takes an eighth of its variance away", () => {
  expect(histogram.missing()).toMatchObject({
    people: { value: expect.closeTo(102, 6), deviation: expect.closeTo(Math.sqrt(87.5), 6) },
    share: { value: expect.closeTo(0.1, 6) },
  });
});

test('a share is of the people with a value', () => {
  expect(histogram.proportionAt(0)).toMatchObject({
    people: { value: 306, low: 288, high: 324 },
    share: { value: expect.closeTo(1 / 3, 6) },
  });
});

test.each([
  [
    [1, 0.5, 0],
    [510, 408, 0],
  ],
  [
    [1, 0, 0],
    [918, 0, 0],
  ],
  [
    [0.5, 0.4, 0],
    [306, 612, 0],
  ],
])('the weights %j give the bins %j, which keep their total', (weights, bins) =>
  expect(histogram.weighted(weights)).toEqual(about(bins)),
);

test('without a bin for them, no values are missing, and an unknown value has no people', () => {
  const complete = new Histogram({ numbers, edges: [0, 1, 2, 3, 4] }, { value: 1040, deviation: 0 }, 0);
  expect([complete.missing().people.value, complete.known()[0], complete.proportionAt(9).share.high]).toEqual([
    0, 97, 0,
  ]);
});

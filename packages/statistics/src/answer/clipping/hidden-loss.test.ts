import { expect, test } from 'vitest';
import { aHistogram, lowestHeaviest } from '../testing/made-up.ts';
import { hiddenLoss, type ClippedPeople } from './hidden-loss.ts';

// The visible people have the typical norm of bin 10, and the bound is its edge. Noise hides 30 others.
const MEAN = 2 ** 4.75;
const lossAmong = (people: number, more: Partial<ClippedPeople> = {}) =>
  hiddenLoss({
    histogram: aHistogram({ 10: people }, 10),
    sum: { scale: 'decimal' },
    bound: 32,
    limit: Infinity,
    heaviest: undefined,
    ...more,
  });

test.each([
  [3000, 30, 70],
  [3000, 1, 1000],
  [3000, 10, 5],
  [500, 25, 10],
  [20_000, 30, 200],
])('among %i people, %i hidden ones with %i times the mean add no more than is allowed', (people, hidden, times) => {
  const norms = Array.from({ length: people + hidden }, (_, i) => (i < hidden ? times * MEAN : MEAN));
  const { share, isUnchecked } = lossAmong(people, { heaviest: lowestHeaviest(norms) });
  expect(isUnchecked).toBe(false);
  // The estimate has the hidden people up to the bound, and a little for the fitted tail.
  const estimate = 1.005 * (people * MEAN + hidden * 32);
  expect((1 + share) * estimate).toBeGreaterThanOrEqual((people + hidden * times) * MEAN);
});

test('far bins that the fit leaves out count among the hidden people', () => {
  const histogram = aHistogram({ 10: 3000, 20: 35, 21: 35 }, 10);
  const { share } = lossAmong(3000, { heaviest: 50, limit: 100, histogram });
  expect(share).toBeGreaterThan((70 * 68) / (3000 * MEAN));
});

test('equal people cost a few percent', () => expect(lossAmong(20_000, { heaviest: 4 }).share).toBeLessThan(0.035));

test.each<[string, number, Partial<ClippedPeople>, number, boolean]>([
  ['a limit below the declaration', 3000, { heaviest: 50, limit: 100 }, (30 * 68) / (3000 * MEAN), false],
  [
    'a declaration that limits nothing, and a limit',
    300,
    { heaviest: 50, limit: 1e4 },
    (30 * 9968) / (300 * MEAN),
    false,
  ],
  ['the same without a limit', 300, { heaviest: 50 }, 0.05 * (36 - 32 / MEAN), true],
  ['no declaration, and few people', 300, {}, 0.05 * (36 - 32 / MEAN), true],
  ['no declaration, and many people', 3000, {}, 0, true],
  ['no declaration, and a far limit', 3000, { limit: 1e4 }, 0, true],
  ['no declaration, and a near limit', 3000, { limit: 64 }, (30 * 32) / (3000 * MEAN), false],
  ['a histogram that refutes it', 0, { heaviest: 4, histogram: aHistogram({ 10: 9000, 20: 1000 }, 10) }, 0, true],
])('with %s', (_, people, more, share, isUnchecked) => {
  const loss = lossAmong(people, more);
  expect(loss.isUnchecked).toBe(isUnchecked);
  expect(Math.abs(loss.share - share)).toBeLessThanOrEqual(0.1 * share);
});

import { expect, test } from 'vitest';
import { total } from '../../numbers/total.ts';
import { about } from '../../testing/about.ts';
import { noised } from '../testing/made-up.ts';
import { clippedCountGap, lossesOf, lossesWithMinority, roughLosses, type BoundedSum } from './loss.ts';
import type { Population, TrueHistogram } from './tail.ts';

const NORMS = [1, 2, 4, 8];
const aDraw = (counts: number[], more: Partial<TrueHistogram> = {}): TrueHistogram => ({
  counts,
  amount: total(counts.map((count, bin) => count * NORMS[bin]!)),
  stretch: 1,
  hasOutliers: false,
  logWeight: 0,
  ...more,
});
const bounded = (bound: number, smooth: TrueHistogram[], more: Partial<Population> = {}): BoundedSum => ({
  bound,
  population: { scale: 'count', mode: 0, last: 3, norms: NORMS, smooth, withOutliers: [], withMinority: [], ...more },
});
const COUNTS = [100, 50, 10, 5];
const sum = bounded(2, [aDraw(COUNTS)]);

test.each([
  [8, 1, 0, 0, 280, 0],
  [2, 1, 15, 50, 230, 220],
  [2, 1.5, 15, 90, 230, 660],
  [3, 0.5, 15, 5, 245, 5],
  [0.5, 1, 165, 197.5, 82.5, 541.25],
])('the bound %d under the stretch %d clips %i people by %d', (bound, stretch, people, lost, kept, squares) => {
  const draws = [aDraw(COUNTS, { stretch }), aDraw([0, 0, 0, 0])];
  expect(roughLosses(bounded(bound, draws))).toEqual([{ people, lost, kept, squares, hasOutliers: false }]);
});

test('a minority is drawn as often as its weight says', () => {
  const withMinority = [aDraw(COUNTS, { hasOutliers: true, logWeight: Math.log(49 / 150) })];
  expect(
    lossesWithMinority(bounded(2, [aDraw(COUNTS)], { withMinority })).filter(({ hasOutliers }) => hasOutliers),
  ).toHaveLength(49);
});

test('under a shared factor, the heaviest people of one sum are the heaviest of the other', () => {
  // Five people keep a quarter, and ten keep half. The second sum has only nine people.
  const losses = lossesOf([sum, bounded(4, [aDraw([7, 0, 2, 0], { stretch: 2 })], { last: 2 })], undefined)!;
  expect(losses.map(([first]) => first)).toMatchObject([
    { people: 15, lost: 50, kept: 230, squares: 220 },
    { people: 15, lost: 6 + 2.25 + 2, kept: 4.75, squares: 18 + 1.6875 + 1 },
  ]);
});

// The variance is that of the noise, of a tenth of the expected people, and 1.
const twice = bounded(
  2,
  [0, 1, 2].map(() => aDraw([0, 0, 30, 0])),
);
test.each([
  ['alone', [sum], [], 15],
  ['beside another group', [sum], [twice], 45],
  ['in a group', [sum, twice], [], 30 + 0.4 * 15],
])('%s, a count of clipped people is explained up to three deviations', (_, group, unrelated, expected) => {
  const most = expected + 3 * Math.hypot(2, expected / 10, 1);
  expect(lossesOf(group, noised([most - 0.01], 2), unrelated)).toBeDefined();
  expect(lossesOf(group, noised([most + 0.01], 2), unrelated)).toBeUndefined();
});

test.each([
  [0, 199 / (1 + Math.exp(-50 / 51))],
  [25, 199 / (1 + Math.exp(625 / 100 - 225 / 102))],
])('if %i people are counted as clipped, the first %d draws have none and the others ten', (counted, draws) => {
  const [losses] = lossesOf([bounded(2, [aDraw([9, 0, 10, 0]), aDraw([9, 0, 0, 0])])], noised([counted], 7))!;
  expect(losses!.findIndex(({ people }) => people === 10)).toBe(Math.round(draws));
});

test.each<Partial<Population>>([{ last: 1 }, { scale: 'square' }])(
  'with %o, the least 15 % of the losses fade to nothing',
  (change) => {
    const [losses] = lossesOf([bounded(2, [aDraw(COUNTS)], change)], undefined)!;
    expect([0, 15, 30].map((rank) => losses![rank]!.lost)).toEqual(about([0, 50 * (15 / 29.85) ** 2, 50]));
  },
);

// The prior's deviation is 0.3 times 1,500 people. A count with that noise moves the tail half way, and halves its variance.
test.each([
  [1500, 1],
  [2400, 1.3],
  [600, 0.7],
])('under a borrowed histogram, %i clipped people make the loss %d times as large', (counted, factor) => {
  const draws = Array.from({ length: 400 }, () => aDraw(COUNTS.map((people) => 100 * people)));
  const [losses] = lossesOf([{ ...bounded(2, draws), isBorrowed: true }], noised([counted], 450))!;
  const [low, middle, high] = [31, 99, 167].map((rank) => losses![rank]!.lost / 5000);
  expect([middle, (high! - low!) / 2]).toEqual([expect.closeTo(factor, 1), expect.closeTo(0.3 / Math.SQRT2, 1)]);
});

test.each([
  [[sum], 15, 0],
  [[sum], 20, 5 / Math.hypot(2, 1.5, 1)],
  [[sum], 10, 5 / Math.hypot(2, 1.5, 1)],
  [[sum, twice], 40, 0],
  [[sum, twice], 25, 5 / Math.hypot(2, 3, 1)],
])('the gap of a count of clipped people, case %#', (sums, counted, gap) =>
  expect(clippedCountGap(sums, noised([counted], 2))).toBeCloseTo(gap),
);

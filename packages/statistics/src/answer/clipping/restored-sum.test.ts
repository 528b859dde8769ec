import { expect, test } from 'vitest';
import { intervalOfDraws, Z95 } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { plusOrMinus } from '../intervals/possible.ts';
import { deviationOf, meanOf, noised, someLosses } from '../testing/made-up.ts';
import type { Loss } from './loss.ts';
import {
  cancellation,
  combined,
  estimateFraction,
  noisedSum,
  normalsOf,
  partOfEvenSpread,
  quantilesOf,
  restoredSum,
  spreadOf,
  widerSpreadOf,
  withWiderSpread,
  type ScaledSum,
} from './restored-sum.ts';

const certain = (kept: number, lost: number, more: Partial<Loss> = {}) => someLosses(kept, () => lost, more);
const restored = (cells: number[], deviation: number, losses: readonly Loss[], more: Partial<ScaledSum> = {}) =>
  restoredSum(
    { noised: noised(cells, deviation), people: noised(cells.map(Math.abs)), losses, isShared: false, ...more },
    { sum: 1, group: 2 },
  );

test('a quantile is the nearest rank', () => {
  expect([0, 0.29, 0.31, 0.6, 1].map(quantilesOf([30, 100, 5, 20], Number))).toEqual([5, 5, 20, 30, 100]);
});

test('a formula that turns an interval around keeps its ends in order', () => {
  const sum = noisedSum(noised([0, 50], 10), 1);
  const { value, interval, draws } = combined((read, cell) => cell - read(sum));
  expect([value(1), interval(1), meanOf(draws(1))]).toEqual(about([-49, plusOrMinus(-49, 19.6), -49]));
});

test.each([
  [500, 0],
  [1000, 0],
  [1250, 0.4],
  [2000, 1],
  [4000, 1],
])('cells of at most 800 from norms of %i cancel by %d', (kept, share) => {
  expect(cancellation(noised([500, -260, 0, null], 10), certain(kept, 0))).toBeCloseTo(share, 9);
});

test.each([
  [0, 0.5],
  [4, 0.3],
  [10, 0.1],
])('with outliers in %i of 10 draws, the quantile %d is added back', (count, fraction) => {
  expect(
    estimateFraction(
      certain(1, 0)
        .slice(0, 10)
        .map((loss, i) => ({ ...loss, hasOutliers: i < count })),
    ),
  ).toBe(fraction);
});

test.each([
  [1, 1, 1 / 16],
  [1.25, Math.sqrt(1.25), 1.25 ** 3 / 16],
  [2.5, Math.sqrt(1.6), 0.1],
  [4, 1, 1 / 16],
  [5, 1, 0.05],
])(
  'in 16 even cells, people with the spread %d lose %d times their norms, and up to %d in one cell',
  (spread, wider, part) => {
    const cells = noised(Array.from({ length: 16 }, () => 100));
    const losses = certain(1600 / spread, 1);
    expect([
      spreadOf(cells, losses),
      widerSpreadOf(cells, losses),
      partOfEvenSpread(cells, losses),
      partOfEvenSpread(cells, withWiderSpread(losses, 2)),
    ]).toEqual(about([spread, wider, part, part / 2], 6));
  },
);

test('a wider spread leaves the least loss, and holds fully from the median on', () => {
  expect(withWiderSpread(certain(1, 10).slice(0, 4), 4).map(({ lost }) => lost)).toEqual([10, 20, 40, 40]);
});

// The ranks 5, 100 and 193 give the least, the likely and the greatest loss.
test.each([
  { lostAt: () => 200, value: 1200, inward: 12 * Z95, outward: 12 * Z95 },
  {
    lostAt: (rank: number) => 100 + rank,
    value: 1200,
    inward: Math.hypot(12 * Z95, 95),
    outward: Math.hypot(12 * Z95, 93),
  },
  { lostAt: (rank: number) => rank, value: 1100, inward: 11 * Z95 + 100, outward: Math.hypot(11 * Z95, 93) },
])(
  'a total of 1000 becomes $value, less $inward or plus $outward, with either sign',
  ({ lostAt, value, inward, outward }) => {
    const [positive, negative] = [1000, -1000].map((cell) => restored([cell], 10, someLosses(1000, lostAt)));
    expect([positive!.value(0), positive!.interval(0)]).toEqual(
      about([value, { low: value - inward, high: value + outward }]),
    );
    expect(negative!.interval(0)).toEqual(about({ low: -value - outward, high: inward - value }));
    expect([meanOf(positive!.draws(0)), meanOf(negative!.draws(0))]).toEqual(about([value, -value], 0));
  },
);

test("a cell's loss may depart from its part, but is never negative", () => {
  // The cells' root mean square is 500. An even spread would give each half of the loss of 80.
  const { interval } = restored([700, 100], 0, certain(800, 80, { squares: 64 }));
  expect(interval(0)).toEqual(about(plusOrMinus(770, Z95 * Math.sqrt((28 ** 2 + 56) / 8))));
  expect(interval(1)).toEqual(
    about({ low: 100, high: 110 + Math.hypot(Z95 * Math.sqrt(((20 ** 2 + 8) * 7) / 8), 30) }),
  );
});

test('a cell with twice the mean may have eight ninths of the loss', () => {
  const { interval, draws } = restored([450, 450], 0, certain(900, 90), { people: noised([5, 15], 5) });
  const uneven = 18 / Math.SQRT2;
  expect([interval(0).high, interval(1).high]).toEqual(
    about([495 + Math.hypot(Z95 * uneven, 80 - 45), 495 + Z95 * uneven]),
  );
  const departure = Math.sqrt(0.75) * normalsOf(~2, 1)() + 0.5 * normalsOf(1, 1)();
  expect(draws(1)[0]).toBeCloseTo(495 + uneven * departure);
});

test.each([
  [1000, -20, 1],
  [1000, -21, -1],
  [-1000, 20, -1],
  [-1000, 21, 1],
])('beside a cell of %i, one of %i ±20 lost an amount with the sign %i', (other, cell, sign) => {
  const { value, interval } = restored([other, cell], 10, certain(1000, 100));
  expect(Math.sign(interval(1).low + interval(1).high - 2 * value(1))).toBe(sign);
});

test('where amounts cancel, the loss only widens both sides', () => {
  const { value, interval, draws } = restored([10, 10, 10, 10], 0, certain(1000, 100));
  expect([value(0), interval(0)]).toEqual([10, { low: -40, high: 60 }]);
  expect(intervalOfDraws(draws(0))).toEqual(about({ low: -40, high: 60 }, 0));
});

test('the draws hold the noise, and a shared factor leaves a quarter of the loss in doubt', () => {
  expect(intervalOfDraws(restored([1000], 10, certain(1000, 100)).draws(0))).toEqual(
    about(plusOrMinus(1100, 11 * 2.054), 1),
  );
  const logLosses = restored([1000], 0, certain(1000, 100), { isShared: true })
    .draws(0)
    .map((draw) => Math.log(draw - 1000));
  expect(deviationOf(logLosses)).toBeCloseTo(0.25, 1);
});

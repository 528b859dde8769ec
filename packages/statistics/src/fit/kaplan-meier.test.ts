import { expect, test } from 'vitest';
import { Z95 } from '../numbers/gaussian.ts';
import { logRankTest } from './hazards.ts';
import { kaplanMeier, medianOf } from './kaplan-meier.ts';

const points = [1, 0.65, 0.55, 0.35, 0.2].map((value, i) => ({
  time: 10 * i,
  value,
  low: value - 0.2,
  high: value + 0.2,
}));

test.each([
  ['is interpolated within a step', points, false, { value: expect.closeTo(22.5), low: 0, high: 40 }],
  ['is a time of the curve if no other is possible', points, true, { value: 30, low: 10, high: 40 }],
  ['is not reached above one half', points.slice(0, 3), true, { value: Infinity, low: 10, high: Infinity }],
])('a median %s', (_, curve, isExact, median) => expect(medianOf(curve, isExact)).toEqual(median));

test('a band adds the noise of both counts to the binomial variance', () => {
  // The slopes of c / (e + c) are -0.8 / 1000 by e, and 0.2 / 1000 by c. Two unseen events add 2.
  const deviation = Math.sqrt(1000 * 0.8 * 0.2 + 10 ** 2 * (0.8 ** 2 + 0.2 ** 2) + 2) / 1000;
  expect(kaplanMeier({ events: [200], censored: [800] }, [1], 10, 60)).toMatchObject([
    { value: expect.closeTo(0.8, 9), high: expect.closeTo(0.8 + Z95 * deviation, 9), atRisk: { low: 972, high: 1028 } },
  ]);
});

test('the log-rank test adds the noise of all counts to the hypergeometric variance', () => {
  // The score is (e2 c1 - e1 c2) / n = 50. Its slopes are -0.375, 0.125, 0.375 and -0.125.
  const variance = (500 * 0.25 * 1500) / 1999 + 10 ** 2 * 2 * (0.375 ** 2 + 0.125 ** 2);
  const groups = [200, 300].map((events) => ({ events: [events], censored: [1000 - events] }));
  expect(logRankTest(groups, 10).chiSquare).toBeCloseTo(50 ** 2 / variance, 3);
});

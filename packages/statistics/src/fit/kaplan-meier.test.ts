import { expect, test } from 'vitest';
import { Z95 } from '../numbers/gaussian.ts';
import { hazardRatios, logRankTest } from './hazards.ts';
import { kaplanMeier, medianOf, visibleTimes } from './kaplan-meier.ts';
import { about } from '../testing/about.ts';
import { around, mapped } from './estimates.ts';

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

test.each([
  [0, 60, 3],
  [0, 61, 2],
  [14, 1, 3],
  [15, 1, 2],
  [17, 1, 1],
])(
  'under the noise %i and the minimum %i, %i of the times with 200, 100 and 60 people are visible',
  (noise, least, times) => {
    expect(visibleTimes({ events: [100, 0, 30], censored: [0, 40, 30] }, noise, least)).toBe(times);
  },
);

test('points that rise are pooled by their precision, and in a legacy curve evenly', () => {
  const table = { events: [200, -100, 400], censored: [0, 0, 500] };
  const first = 0.00016 + 2e-6;
  const second = 0.00009 + 2e-6;
  const pooled = (0.8 * second + 0.9 * first) / (first + second);
  expect(
    [false, true].map((isLegacy) => kaplanMeier(table, [1, 2, 3], 0, 1, isLegacy).map(({ value }) => value)),
  ).toEqual(
    about(
      [
        [pooled, pooled, 0.5],
        [0.85, 0.85, 0.5],
      ],
      6,
    ),
  );
});

test('with few people at risk, the lower end bends down', () => {
  const fewer = Z95 * 10 * Math.SQRT2;
  const bend = 0.8 - 0.002 * fewer - (80 - fewer) / (100 - fewer);
  expect(kaplanMeier({ events: [20], censored: [80] }, [1], 10, 1)[0]!.low).toBeCloseTo(
    0.8 - (Z95 * Math.sqrt(16 + 68 + 2)) / 100 - bend,
    9,
  );
});

test("an earlier interval, with a fifth more room, is a later one's ceiling", () => {
  const table = { events: [500, 0], censored: [460, 40] };
  const [first, second] = kaplanMeier(table, [1, 2], 5, 1, true);
  const high = 0.5 + 1.2 * (first!.high - 0.5);
  expect(kaplanMeier(table, [1, 2], 5, 1)).toMatchObject(
    about(
      [
        { low: first!.low, high },
        { low: second!.low, high },
      ],
      9,
    ),
  );
});

test('in one step, a hazard ratio is that of the rates, with the noise of all four counts', () => {
  // The times at risk are 1000 each. A log rate has the slopes 1 / e - 1 / 2000 and -1 / 1000.
  const groups = [100, 200].map((events) => ({ events: [events], censored: [1000 - events / 2] }));
  const variance = 3 / 200 + 10 ** 2 * (0.0095 ** 2 + 0.0045 ** 2 + 2e-6);
  expect(hazardRatios(groups, 10)).toEqual(about([mapped(around(Math.LN2, Math.sqrt(variance)), Math.exp)]));
});

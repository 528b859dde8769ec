import { describe, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { inner, range, type FitColumn } from '@scs/protocol/plan';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import type { Estimate } from '../estimates.ts';
import { seededNormal, seededUniform } from '../numbers/gaussian.ts';
import { forecastOf } from '@scs/client/internal/fit/forecast.ts';
import {
  bloodPressure,
  designOf,
  duration,
  fitRows,
  followUp,
  HAZARDS,
  listed,
  mortality,
  numeric,
  type PlainRow,
} from './testing/studies.ts';
import { chiSquareTail, sum } from './estimates.ts';
import { kaplanMeier } from './kaplan-meier.ts';

const holds = ({ low, high }: Estimate, truth: number): boolean => low <= truth && truth <= high;
const share = (held: readonly boolean[]): number => held.filter(Boolean).length / held.length;
const repeated = (...groups: [count: number, row: PlainRow][]): PlainRow[] =>
  groups.flatMap(([count, row]) => range(count).map(() => row));

test.each([
  [3.841459, 1, 0.05],
  [9.21034, 2, 0.01],
  [11.070498, 5, 0.05],
  [0, 3, 1],
])('chi-square %d with %d degrees has the tail %d', (statistic, degrees, p) =>
  expect(chiSquareTail(statistic, degrees)).toBeCloseTo(p, 6),
);

describe('without noise', () => {
  test.each([
    ['linear', bloodPressure, (score: number) => score],
    ['logistic', mortality, (score: number) => 1 / (1 + Math.exp(-score))],
  ])('a %s model leaves residuals that no feature explains', async (_, { design, sample }, predict) => {
    const rows = sample(3000, 1);
    const { coefficients, trusted } = await fitRows(design, rows);
    const values = coefficients.map(({ value }) => value);
    const gradient = range(4).map(
      (i) => sum(rows.map((row) => (row[i - 1] ?? 1) * (row[3]! - predict(inner(values, [1, ...row]))))) / rows.length,
    );
    expect({ trusted, gradient }).toEqual({ trusted: true, gradient: range(4).map(() => expect.closeTo(0, 2)) });
  });

  test("a two-by-two table gives its odds ratio and Woolf's standard error, without the NULLs", async () => {
    const rows = repeated([400, [0, 0]], [100, [0, 1]], [150, [1, 0]], [90, [1, 1]], [70, [Number.NaN, 1]]);
    expect(await fitRows(designOf('logistic', listed('smoker'), listed('died')), rows)).toMatchObject({
      people: { value: 740 },
      incomplete: { value: 70 },
      coefficients: [
        { term: '(intercept)', value: expect.closeTo(Math.log(1 / 4), 4) },
        {
          term: 'smoker',
          oddsRatio: { value: expect.closeTo(2.4, 4) },
          standardError: expect.closeTo(Math.sqrt(1 / 400 + 1 / 100 + 1 / 150 + 1 / 90), 3),
        },
      ],
    });
  });

  test('a small group with a large effect is found', async () => {
    const rows = repeated([9800, [0, 0]], [100, [0, 1]], [50, [1, 0]], [50, [1, 1]]);
    const { coefficients } = await fitRows(designOf('logistic', listed('rare'), listed('died')), rows);
    expect(coefficients[1]!.value).toBeCloseTo(Math.log(98), 1);
  });

  test('a small group with a large variance gets the standard error of that variance', async () => {
    const rows = repeated([450, [0, 1]], [450, [0, -1]], [50, [1, 10]], [50, [1, -10]]);
    const { coefficients } = await fitRows(designOf('linear', listed('group'), numeric('y', -10, 10)), rows);
    expect(coefficients[1]!.standardError).toBeCloseTo(Math.sqrt(1 / 900 + 100 / 100), 3);
  });

  test('a curve is the product of the shares that survive each time', async () => {
    const rows = repeated([200, [1, 1]], [300, [1, 0]], [250, [2, 1]], [250, [3, 0]]);
    const [curve] = (await fitRows(designOf('survival', duration(3, 1), listed('died')), rows)).curves;
    expect(curve!.points.map(({ value }) => value)).toEqual([1, 0.8, 0.4, 0.4].map((one) => expect.closeTo(one, 5)));
    expect(curve!.median).toEqual({ value: 2, low: 2, high: 2 });
    expect(curve!.censoredEarly?.value).toBe(300);
  });
});

describe('with noise', { timeout: 60_000 }, () => {
  const RUNS = 100;

  test.each([
    ['linear', bloodPressure],
    ['logistic', mortality],
  ])("the intervals of a %s model hold the population's coefficients", async (_, { design, sample, truth }) => {
    const fits = await Promise.all(range(RUNS).map((run) => fitRows(design, sample(1000, run), 1, run)));
    const coverage = share(fits.flatMap(({ coefficients }) => coefficients.map((one, i) => holds(one, truth[i]!))));
    expect(coverage).toBeGreaterThan(0.93);
    expect(coverage).toBeLessThan(0.99);
  });

  test("bands, medians and hazard ratios hold the population's", async () => {
    const fits = await Promise.all(
      range(RUNS).map((run) => fitRows(followUp.design, followUp.sample(2000, run), 0.1, run)),
    );
    const men = fits.map(({ curves }) => curves[1]!);
    const bands = men.flatMap(({ points }) => points.map((point) => holds(point, Math.exp(-HAZARDS[1] * point.time))));
    expect(share(bands)).toBeGreaterThan(0.93);
    expect(share(men.map(({ median }) => holds(median, Math.LN2 / HAZARDS[1])))).toBeGreaterThan(0.93);
    expect(share(men.map(({ hazardRatio }) => holds(hazardRatio!, 1.5)))).toBeGreaterThan(0.9);
    expect(share(fits.map(({ logRank }) => logRank!.p < 0.05))).toBeGreaterThan(0.8);
  });

  test('a band goes on while few are at risk, and holds there', () => {
    const normal = seededNormal(1);
    const times = range(40);
    const noised = (count: (time: number) => number): number[] => times.map((time) => count(time) + 8 * normal());
    const held = range(200).map(() => {
      const table = { events: noised((t) => (t < 15 ? 30 : 0)), censored: noised((t) => (t === 20 ? 150 : 0)) };
      const point = kaplanMeier(table, times, 8, 60)[14];
      return point !== undefined && holds(point, 150 / 600);
    });
    expect(share(held)).toBeGreaterThan(0.8);
  });

  if (LONG_RUN)
    test('a hazard ratio that changes with time holds until the time that it names', async () => {
      const design = designOf('survival', duration(30, 1), listed('insured'), listed('hired'));
      const uniform = seededUniform(1);
      const rows = range(3000).map((i) => [Math.min(30, 3 * (i % 2) + Math.ceil(-6 * Math.log(uniform()))), i % 2, 1]);
      const held = range(40).map(async (run) => {
        const ratio = (await fitRows(design, rows, 0.02, run)).curves[1]!.hazardRatio!;
        const cut = rows.map((row) => (row[0]! > ratio.until ? [ratio.until, row[1]!, 0] : row));
        return holds(ratio, (await fitRows(design, cut)).curves[1]!.hazardRatio!.value);
      });
      expect(share(await Promise.all(held))).toBeGreaterThan(0.9);
    });

  if (LONG_RUN)
    test('the interval of a strong feature of a rare label does not stop short', async () => {
      const normal = seededNormal(1);
      const uniform = seededUniform(2);
      const balances = range(5000).map(() => Math.min(Math.abs(8 + 5 * normal()), 30));
      const rows = balances.map((x) => [x, Number(uniform() < 1 / (1 + Math.exp(10.6 - 0.55 * x)))]);
      const design = designOf('logistic', numeric('balance', 0, 30), listed('bad'));
      const fits = await Promise.all(range(RUNS).map((run) => fitRows(design, rows, 0.2, run)));
      const slopes = fits.flatMap(({ coefficients }) => coefficients[1] ?? []);
      expect(share(slopes.map((slope) => holds(slope, 0.55)))).toBeGreaterThan(0.93);
    });

  if (LONG_RUN)
    test('the log-rank test does not take noise for a difference', async () => {
      const alike = (run: number) => followUp.sample(2000, run).map((row, i) => row.with(1, i % 2));
      const fits = await Promise.all(range(RUNS).map((run) => fitRows(followUp.design, alike(run), 0.02, run)));
      expect(share(fits.map(({ logRank }) => logRank!.p < 0.05))).toBeLessThan(0.1);
    });

  test.each([bloodPressure, mortality])('a forecast is within a factor of two', async ({ design, sample }) => {
    const { forecasts } = await forecastOf(design, { vaults: 3, microRho: 50_000n, threshold: 60 }, [20_000]);
    const { coefficients } = await fitRows(design, sample(20_000, 1), 0.05);
    const ratios = coefficients
      .slice(1)
      .map(({ low, high }, i) => (high - low) / 2 / forecasts[0]!.intervals[i]!.halfWidth);
    expect(ratios.filter((ratio) => !(ratio > 0.5 && ratio < 2))).toEqual([]);
  });
});

describe.each([undefined, 0.5])('at rho %s, a fit is not to be trusted', (rho) => {
  const normal = seededNormal(1);
  const rowsOf = (row: (x: number, i: number) => PlainRow) => range(5000).map((i) => row(Math.tanh(normal()), i));
  const x = numeric('x', -1, 1);
  const cases: [string, Parameters<typeof designOf>[0], FitColumn[], PlainRow[], RegExp][] = [
    ['no people', 'survival', [duration(9, 1), listed('y')], [], /count of people .* below 60/],
    ['only NULLs', 'linear', [x, listed('y')], rowsOf(() => [Number.NaN, 1]), /below 60/],
    ['one label', 'logistic', [x, listed('y')], rowsOf((value) => [value, 1]), /y has one value/],
    ['one label', 'linear', [x, numeric('y', 0, 9)], rowsOf((value) => [value, 3]), /y varies no more/],
    ['one value of a feature', 'logistic', [x, listed('y')], rowsOf((_, i) => [0.3, i % 2]), /effect of x apart/],
    [
      'collinear features',
      'linear',
      [x, numeric('z', -1, 3), listed('y')],
      rowsOf((value, i) => [value, 2 * value + 1, i % 2]),
      /effects of x, z apart/,
    ],
    [
      'separated labels',
      'logistic',
      [x, listed('y')],
      rowsOf((value) => [value, Number(value > 0)]),
      /separate|all but equals/,
    ],
    [
      'negative times',
      'survival',
      [duration(9, 1), listed('y')],
      rowsOf((_, i) => [(i % 10) - 1, 1]),
      /people have a negative days/,
    ],
    ['no events', 'survival', [duration(9, 1), listed('y')], rowsOf((_, i) => [i % 10, 0]), /Too few events/],
    [
      'an empty group',
      'survival',
      [duration(9, 1), listed('g'), listed('y')],
      rowsOf((_, i) => [i % 10, 0, 1]),
      /Too few people with g = true/,
    ],
    [
      'all events in one step',
      'survival',
      [duration(900, 20), listed('y')],
      rowsOf((_, i) => [1 + (i % 30), 1]),
      /--until/,
    ],
  ];
  test.each(cases)('with %s: %s', async (_, kind, columns, rows, problem) => {
    const { trusted, problems } = await fitRows(designOf(kind, ...columns), rows, rho);
    expect([trusted, textsOf(problems).join(' ')]).toEqual([false, expect.stringMatching(problem)]);
  });
});

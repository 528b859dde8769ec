import { describe, expect, test } from 'vitest';
import { noteOf, textsOf } from '@scs/protocol/core';
import { range, roundRho, type FitSpec } from '@scs/protocol/plan';
import { soak } from '@scs/protocol/testing/long-run.ts';
import type { Estimate } from '../../estimates.ts';
import { seededNormal, seededUniform } from '../../numbers/gaussian.ts';
import { forecastOf } from '@scs/client/internal/fit/forecast.ts';
import { fitLines } from '@scs/client/internal/fit/output/text.ts';
import { sum } from '../estimates.ts';
import { confounded } from '../testing/confounded.ts';
import {
  designOf,
  designWith,
  fitRows,
  listed,
  mortality,
  numeric,
  savedFitOf,
  type PlainRow,
} from '../testing/studies.ts';

const HALF_YEAR = 0.077;
const FAMILIES = ['linear', 'logistic', 'poisson', 'cox'] as const;

const holds = ({ low, high }: Estimate, truth: number): boolean => low <= truth && truth <= high && high < Infinity;
const near = (value: number, digits = 3) => expect.closeTo(value, digits);
const repeated = (...groups: [count: number, row: PlainRow][]): PlainRow[] =>
  groups.flatMap(([count, row]) => range(count).map(() => row));

describe('without noise', () => {
  /** Treated, old and died. The young have risks of 10 and 20 %, and the old of 30 and 60 %. */
  const cells: [number, PlainRow][] = [
    [450, [0, 0, 0]],
    [50, [0, 0, 1]],
    [80, [1, 0, 0]],
    [20, [1, 0, 1]],
    [70, [0, 1, 0]],
    [30, [0, 1, 1]],
    [120, [1, 1, 0]],
    [180, [1, 1, 1]],
  ];
  const saturated = (options: FitSpec) =>
    fitRows(
      designWith(options, listed('treated'), { ...listed('old'), interacts: ['treated'] }, listed('died')),
      repeated(...cells),
    );

  test("an interaction is the ratio of two odds ratios, with Woolf's variances", async () => {
    const { coefficients, covariance, jointTests, model } = await saturated({ kind: 'logistic' });
    const variances = cells.map(([count]) => 1 / count);
    expect(coefficients[1]!.oddsRatio!.value).toEqual(near(2.25));
    expect(coefficients[3]).toMatchObject({ term: 'treated:old', oddsRatio: { value: near(3.5 / 2.25) } });
    expect(covariance![1]![3]).toEqual(near(-sum(variances.slice(0, 4))));
    expect(jointTests).toMatchObject([
      { of: 'treated:old', chiSquare: near(Math.log(3.5 / 2.25) ** 2 / sum(variances), 2) },
    ]);
    expect(model).toBeUndefined();
  });

  test('adjusted risks are those of direct standardisation', async () => {
    const { risks } = await saturated({ kind: 'logistic', risks: 'treated' });
    const ofRisks = 0.36 * (0.09 / 500 + 0.16 / 100) + 0.16 * (0.21 / 100 + 0.24 / 300);
    const ofAges = (0.24 * 0.2 ** 2) / 1000;
    expect(risks).toMatchObject({
      unexposed: { value: near(0.18) },
      ratio: { value: near(2) },
      difference: { value: near(0.18), high: near(0.18 + 1.96 * Math.sqrt(ofRisks + ofAges)) },
    });
  });

  test("a listed column's test is that of the groups' means", async () => {
    const rows = [0, 1, 2].flatMap((ward) => repeated([50, [ward, ward + 1]], [50, [ward, ward + 9]]));
    const { jointTests } = await fitRows(
      designOf('linear', listed('ward', ['a', 'b', 'c']), numeric('stay', 0, 20)),
      rows,
    );
    expect(jointTests).toMatchObject([{ of: 'ward', degreesOfFreedom: 2, chiSquare: near(200 / 16, 1) }]);
  });

  test('a Poisson model gives events over time', async () => {
    const rows = repeated([300, [0, 2, 0]], [100, [0, 4, 2]], [100, [1, 1, 0]], [50, [1, 8, 6]]);
    const columns = [listed('smoker'), numeric('years', 0, 10), { ...numeric('falls', 0, 20), whole: true }];
    const { coefficients } = await fitRows(designWith({ kind: 'poisson', time: 'years' }, ...columns), rows);
    expect(coefficients).toMatchObject([{ value: near(Math.log(0.2)) }, { rateRatio: { value: near(3, 2) } }]);
  });

  test.each(['linear', 'logistic', 'cox'] as const)('a saved unweighted %s fit agrees', async (kind) => {
    const { design, sample } = confounded(kind);
    const rows = sample(1000, 1);
    const legacy = savedFitOf(designWith({ kind, method: undefined }, ...design.columns), rows);
    const { coefficients, weighting } = await fitRows(design, rows);
    expect(weighting!.removed.value).toBe(0);
    for (const [i, { value, standardError }] of coefficients.entries())
      expect(Math.abs(value - legacy.coefficients[i]!.value)).toBeLessThan(0.2 * standardError);
  });
});

describe('with noise', { timeout: 300_000 }, () => {
  test.each(FAMILIES)('a %s model holds its truth, despite wide ranges and a skewed confounder', async (kind) => {
    const { design, sample, slopes } = confounded(kind);
    const runs = range(soak({ short: 12, long: 200 }));
    const fits = await Promise.all(runs.map((run) => fitRows(design, sample(3000, run), HALF_YEAR, run)));
    const held = fits.flatMap(({ coefficients }) =>
      coefficients.slice(-slopes.length).filter((one, i) => holds(one, slopes[i]!)),
    );
    expect(held.length / slopes.length / runs.length).toBeGreaterThan(soak({ short: 85, long: 92 }) / 100);
  });

  test("adjusted risks hold the population's", async () => {
    const design = designWith({ kind: 'logistic', risks: 'sex' }, ...mortality.design.columns);
    const people = mortality.sample(20_000, -1);
    const [intercept, ofAge, ofSex, ofCreatinine] = mortality.truth;
    const riskIf = (sex: number): number =>
      sum(
        people.map(
          (row) => 1 / (1 + Math.exp(-intercept! - ofAge! * row[0]! - ofSex! * sex - ofCreatinine! * row[2]!)),
        ),
      ) / people.length;
    const runs = range(soak({ short: 15, long: 300 }));
    const fits = await Promise.all(runs.map((run) => fitRows(design, mortality.sample(3000, run), HALF_YEAR, run)));
    const women = riskIf(0);
    const men = riskIf(1);
    const held = fits.filter(
      ({ risks }) => risks?.ratio && holds(risks.difference, men - women) && holds(risks.ratio, men / women),
    );
    expect(held.length / runs.length).toBeGreaterThan(soak({ short: 80, long: 92 }) / 100);
  });

  test('a noised risk of zero gives no ratio', async () => {
    const fit = { kind: 'logistic', risks: 'treated' } as const;
    const design = designWith(fit, listed('treated'), listed('died'));
    const rows = repeated([490, [0, 0]], [10, [0, 1]], [400, [1, 0]], [100, [1, 1]]);
    const fits = await Promise.all(range(20).map((run) => fitRows(design, rows, HALF_YEAR, run)));
    const statistics = fits.find(({ risks }) => risks?.unexposed.value === 0)!;
    expect(statistics.risks!.ratio).toBeUndefined();
    const lines = fitLines({ sql: '', fit, statistics, notes: [], warnings: [], tasks: [] }, new Date(0));
    expect(lines).toContainEqual(expect.stringMatching(/^ratio +not estimable/));
  });

  test('the answer names a skewed feature, and the weights fade as the budget grows', async () => {
    const { design, sample } = confounded('logistic');
    const rows = sample(6000, 1);
    const tight = await fitRows(design, rows, HALF_YEAR);
    const ample = await fitRows(design, rows, 1000);
    expect(tight.weighting!.skewed).toEqual(['marker']);
    expect(tight.weighting!.removed.high).toBeGreaterThan(0.01);
    expect(ample.weighting!.removed.high).toBeLessThan(0.001);
  });

  test('with many people, a skewed label within a narrow range gives the plain fit', async () => {
    const uniform = seededUniform(1);
    const rows = range(500).map((i) => [i % 2, Math.min(-Math.log(uniform()) * (1 + (i % 2)), 10)]);
    const meanOf = (group: number): number => sum(rows.map(([own, stay]) => (own === group ? stay! : 0))) / 250;
    const many = range(200).flatMap(() => rows);
    const fit = await fitRows(designOf('linear', listed('treated'), numeric('stay', 0, 10)), many, HALF_YEAR);
    const { value, standardError } = fit.coefficients[1]!;
    expect(Math.abs(value - meanOf(1) + meanOf(0))).toBeLessThan(standardError);
    expect(fit.weighting!.removed.high).toBe(0);
  });

  test('a rare category loses its own interval, and no other', async () => {
    const { design, sample } = mortality;
    const rows = sample(5000, 1);
    const plain = await fitRows(design, rows, HALF_YEAR);
    const withRare = rows.map((row, i) => row.toSpliced(3, 0, Number(i < 5)));
    const fit = await fitRows(
      designOf('logistic', ...design.columns.toSpliced(3, 0, listed('rare'))),
      withRare,
      HALF_YEAR,
    );
    expect(fit).toMatchObject({
      trusted: true,
      cautions: expect.arrayContaining([
        {
          ...noteOf('term-without-interval', '', {
            terms: [expect.stringContaining('rare')],
          }),
          text: expect.stringContaining('no interval for rare'),
        },
      ]),
    });
    expect(fit.coefficients[4]).toMatchObject({ standardError: Infinity, p: NaN });
    for (const i of [1, 2, 3])
      expect(fit.coefficients[i]!.standardError).toBeLessThan(1.2 * plain.coefficients[i]!.standardError);
  });

  test("a skewed cost is warned of, and the interval reaches its mean's effect", async () => {
    const normal = seededNormal(1);
    const rows = range(8000).map((i) => [
      i % 2,
      Math.min((1000 + 620 * (i % 2)) * Math.exp(1.2 * normal() - 0.72), 200_000),
    ]);
    const fit = await fitRows(designOf('linear', listed('treated'), numeric('cost', 0, 200_000)), rows, HALF_YEAR);
    expect(textsOf(fit.cautions!).join()).toContain('cost has a long tail');
    expect(holds(fit.coefficients[1]!, 620)).toBe(true);
  });

  test('a skewed cost is warned of also where noise hides how many people were clipped', async () => {
    const normal = seededNormal(1);
    const rows = range(2000).map((i) => [i % 2, Math.min(500 * Math.exp(1.2 * normal()), 50_000)]);
    const design = designOf('linear', listed('treated'), numeric('cost', 0, 50_000));
    for (const seed of range(10))
      expect(textsOf((await fitRows(design, rows, HALF_YEAR, seed)).cautions!).join()).toMatch(
        /cost has a long tail|treated may be biased/,
      );
  });

  test('a hopeless fit stops with most of its budget left, and works with the budget that it names', async () => {
    const design = designOf('logistic', ...range(12).map((i) => listed(`x${i}`)), listed('died'));
    const uniform = seededUniform(1);
    const rows = range(600).map(() => range(13).map(() => Number(uniform() < 0.5)));
    const { problems } = await fitRows(design, rows, 0.015);
    const [, factor] = /stopped after two rounds.* (\d+) times the budget/.exec(textsOf(problems).join()) ?? [];
    expect(roundRho(design.training, 0, 100n) + roundRho(design.training, 1, 100n)).toBeLessThan(10n);
    expect((await fitRows(design, rows, 0.015 * Number(factor))).problems).toEqual([]);
  });
});

describe('a forecast', () => {
  const noise = { vaults: 3, microRho: 77_000n, threshold: 60 };
  const design = designOf('logistic', listed('treated'), numeric('age', 0, 500), listed('died'));

  test('goes by the expected shares and deviations', async () => {
    const uniform = seededUniform(1);
    const rows = range(12_000).map(() => [Number(uniform() < 0.15), 40 + 40 * uniform(), Number(uniform() < 0.05)]);
    const { coefficients } = await fitRows(design, rows, HALF_YEAR);
    const { forecasts } = await forecastOf(design, noise, [12_000], { treated: '15%', age: '60+-11.5', died: 0.05 });
    for (const [i, { value, low }] of coefficients.slice(1).entries())
      expect(Math.abs(Math.log(forecasts[0]!.intervals[i]!.halfWidth / (value - low)))).toBeLessThan(Math.log(1.5));
  });

  test.each([
    [{ died: 7 }, 'as in died=7%'],
    [{ age: '60' }, 'MEAN+-DEVIATION'],
    [{ age: '600+-5' }, 'from 0 to 500'],
    [{ treated: '70%', 'treated[false]': '70%' }, 'add up to 140%'],
  ])('refuses %j', (expected, message) => expect(forecastOf(design, noise, [], expected)).rejects.toThrow(message));
});

test('one clear feature of 900 people always has an interval, at a quarter of the year', async () => {
  const design = designOf('linear', listed('young'), numeric('cents', 600, 1800));
  const rows = range(900).map((i) => [Number(i % 300 < 120), 600 + 4 * (i % 300)]);
  for (const seed of range(40)) {
    const { coefficients } = await fitRows(design, rows, HALF_YEAR / 2, seed);
    expect(coefficients[1]!.standardError, `seed ${seed}`).toBeLessThan(150);
  }
});

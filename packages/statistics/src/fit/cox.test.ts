import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { range } from '@scs/protocol/plan';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { seededUniform } from '../numbers/gaussian.ts';
import { forecastOf } from '@scs/client/internal/fit/forecast.ts';
import { designOf, duration, fitRows, listed, numeric, type PlainRow } from './testing/studies.ts';

const design = designOf('cox', numeric('age', 40, 90), listed('treated'), duration(600, 10), listed('died'));
const TRUTH = [0.05, -0.5] as const;

/** The old are treated more often, so the treatment's unadjusted ratio is near 1. */
const patients = (people: number, seed: number, daysAt = (hazard: number) => 500 * hazard): PlainRow[] => {
  const uniform = seededUniform(seed);
  return range(people).map(() => {
    const age = 40 + 25 * (uniform() + uniform());
    const treated = Number(uniform() < (age - 40) / 50);
    const death = daysAt(-Math.log(uniform()) / Math.exp(TRUTH[0] * (age - 65) + TRUTH[1] * treated));
    const lastContact = Math.min(600, 1500 * uniform());
    return [age, treated, Math.min(death, lastContact), Number(death <= lastContact)];
  });
};

/** The slope of Cox's partial likelihood along one feature, in its standard deviations. */
const partialScore = (
  rows: readonly PlainRow[],
  [ofAge = 0, ofTreated = 0]: readonly number[],
  feature: number,
): number => {
  const atRisk = { weight: 0, sum: 0 };
  let score = 0;
  let variance = 0;
  for (const row of rows.toSorted((a, b) => b[2]! - a[2]!)) {
    const risk = Math.exp(ofAge * row[0]! + ofTreated * row[1]!);
    atRisk.weight += risk;
    atRisk.sum += risk * row[feature]!;
    const residual = row[3]! * (row[feature]! - atRisk.sum / atRisk.weight);
    score += residual;
    variance += residual ** 2;
  }
  return score / Math.sqrt(variance);
};

test.each([
  ['is constant', (hazard: number) => 500 * hazard],
  ['falls', (hazard: number) => 500 * hazard ** 2],
  ['begins late', (hazard: number) => 300 + 100 * Math.sqrt(hazard)],
])("without noise, the ratios are Cox's if the hazard %s", async (_, daysAt) => {
  const rows = patients(2000, 1, daysAt);
  const { coefficients, problems } = await fitRows(design, rows);
  const values = coefficients.map(({ hazardRatio }) => Math.log(hazardRatio!.value));
  expect(problems).toEqual([]);
  for (const feature of [0, 1]) expect(Math.abs(partialScore(rows, values, feature))).toBeLessThan(0.25);
});

test("with noise, the intervals hold the population's ratios, and exclude 1", { timeout: 120_000 }, async () => {
  const runs = range(soak({ short: 40, long: 400 }));
  const fits = await Promise.all(runs.map((run) => fitRows(design, patients(1500, run), 0.5, run)));
  const useful = fits.flatMap(({ coefficients }) =>
    coefficients.filter(({ low, high }, i) => low < TRUTH[i]! && TRUTH[i]! < high && low * high > 0),
  );
  expect(useful.length / 2 / runs.length).toBeGreaterThan(0.9);
});

test('a forecast names each feature, and has the usual error of a log ratio', async () => {
  const { forecasts } = await forecastOf(design, { vaults: 3, microRho: 50_000n, threshold: 60 }, [50_000]);
  expect(forecasts[0]!.intervals).toMatchObject([
    { of: 'age' },
    { of: 'treated', withoutNoise: expect.closeTo(1.96 * Math.sqrt(4 / 10_000), 2) },
  ]);
});

test('with the people that a forecast asks for, noise about doubles the widest interval', async () => {
  const noise = { vaults: 3, microRho: 50_000n, threshold: 60 };
  const { peopleNeeded } = await forecastOf(design, noise, []);
  const { intervals } = (await forecastOf(design, noise, [peopleNeeded])).forecasts[0]!;
  expect(Math.max(...intervals.map((one) => one.halfWidth / one.withoutNoise))).toBeCloseTo(2, 0);
});

test.each<[string, (row: PlainRow) => PlainRow, RegExp]>([
  ['no events', (row) => row.with(3, 0), /died has one value/],
  ['no events among the treated', (row) => (row[1] ? row.with(3, 0) : row), /still moved|treated apart/],
  ['one age', (row) => row.with(0, 50), /effect of age apart/],
  ['negative times', (row) => row.with(2, row[2]! - 50), /negative days/],
  ['all events in one step', (row) => row.with(2, row[2]! / 100), /--until/],
])('with %s, the fit is not to be trusted', async (_, change, problem) => {
  for (const rho of [undefined, 2])
    expect(textsOf((await fitRows(design, patients(2000, 1).map(change), rho)).problems).join(' ')).toMatch(problem);
});

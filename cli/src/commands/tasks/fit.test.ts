import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { PlainFit } from '@scs/client';
import {
  designOf,
  duration,
  fitRows,
  followUp,
  listed,
  mortality,
} from '@scs/statistics/internal/fit/testing/studies.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { symphony } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-fit-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

const PEOPLE = 20_000;
/** Every tenth patient lacks the creatinine. */
const patients = mortality
  .sample(PEOPLE, 1)
  .map((row, i) => row.with(2, i % 10 ? Number(row[2]!.toFixed(2)) : Number.NaN));
const contacts = followUp.sample(PEOPLE, 2);
const file = join(folder, 'patient.csv');
const lines = patients.map(([age, sex, creatinine, died], i) => {
  const [days, arm, relapsed] = contacts[i]!;
  return [i, age, 'FM'[sex!], creatinine || '', died === 1, days, arm ? '=placebo' : 'drug', relapsed].join();
});
writeFileSync(file, ['id,age,sex,creatinine,died,days,arm,relapsed', ...lines].join('\n'));

const LOGISTIC = ['--label', 'died', 'SELECT subject, died, age, sex, creatinine FROM patient'];
const SURVIVAL = [
  'survival',
  '--time=days',
  '--event=relapsed',
  '--by=arm',
  'SELECT subject, days, relapsed, arm FROM patient',
];

const fit = async (...args: string[]): Promise<string> => {
  const { code, out, err } = await symphony(['fit', ...args, '--data', file, '--policy', 'study']);
  expect(code, err).toBe(0);
  return out;
};
const json = async (...args: string[]) => JSON.parse(await fit(...args, '-o', 'json')) as PlainFit;

describe('on files', { timeout: 60_000 }, () => {
  test('a regression is that of the complete rows, and the noised one is near it', async () => {
    const { coefficients, withoutNoise } = await json('logistic', ...LOGISTIC);
    const wanted = (await fitRows(mortality.design, patients)).coefficients;
    expect(withoutNoise).toMatchObject({
      incomplete: { value: PEOPLE / 10 },
      coefficients: wanted.map(({ term, value }) => ({ term, value: expect.closeTo(value, 3) })),
    });
    for (const [i, { value, standardError }] of coefficients.entries()) {
      expect(value).not.toBe(withoutNoise!.coefficients[i]!.value);
      expect(Math.abs(value - wanted[i]!.value)).toBeLessThan(6 * (standardError ?? Infinity));
    }
  });

  test('a person who outlasts --until is censored there', async () => {
    const { withoutNoise } = await json(...SURVIVAL, '--until', '1000');
    const cut = contacts
      .filter(([, arm]) => arm === 0)
      .map(([days, , event]) => (days! > 1000 ? [1000, 0] : [days!, event!]));
    const [wanted] = (await fitRows(designOf('survival', duration(1000, 20), listed('relapsed')), cut)).curves;
    expect(withoutNoise!.curves.find(({ group }) => group === 'drug')!.points).toMatchObject(
      wanted!.points.map(({ time, value }) => ({ time, value: expect.closeTo(value, 5) })),
    );
  });

  if (LONG_RUN)
    test('the terminal gets a table, or curves', async () => {
      expect(await fit('logistic', ...LOGISTIC)).toMatch(
        /coef +std err +P>\|z\| +95 % +odds ratio +without noise\n[^]*^sex\[M\] /m,
      );
      expect(await fit(...SURVIVAL)).toMatch(/^1\.00 ┤[●○][^]*hazard ratio[^]*^Without noise:[^]*df 1, p <0\.001/m);
    });

  test("a Cox model finds the ratio that made the data, in each run at a group's budget", async () => {
    const sql = "SELECT subject, days, relapsed, arm <> 'drug' AS placebo, creatinine FROM patient";
    expect(await json('cox', '--time=days', '--event=relapsed', '--runs=2', sql)).toMatchObject({
      trial: { budget: '10%' },
      withoutNoise: {
        incomplete: { value: PEOPLE / 10 },
        coefficients: [{ hazardRatio: { value: expect.closeTo(1.5, 1) } }, { term: 'creatinine' }],
      },
      runs: [{ of: 'placebo', bounded: 1 }, { of: 'creatinine' }],
    });
  });

  test('a formula gives each Vault its own rate, without a column for it', async () => {
    const sites = Object.entries({ east: 1, west: 3 }).flatMap(([name, rate]) => {
      const rows = contacts.slice(0, 1200).map((_, i) => [name + i, 2 + (i % 3), rate * (i % 4)].join());
      writeFileSync(join(folder, `${name}.csv`), ['id,years,falls', ...rows].join('\n'));
      return ['--data', join(folder, `${name}.csv`)];
    });
    const asking = ['fit', 'poisson', '--formula=falls ~ vault + offset(log(years))', 'SELECT * FROM patient'];
    const { out, err } = await symphony([...asking, ...sites, '--policy=study', '--budget=50%', '-o', 'json']);
    expect(out && (JSON.parse(out) as PlainFit).withoutNoise!.coefficients, err).toMatchObject([
      { value: expect.closeTo(Math.log(0.5), 2) },
      { term: expect.stringMatching(/^vault\[.*west/), rateRatio: { value: expect.closeTo(3, 2) } },
    ]);
  });

  test('the plain fit drops a repeated column, and says so', async () => {
    const sql = 'SELECT subject, died, age, 2026 - age AS born, sex, creatinine FROM patient';
    const text = await fit('logistic', '--label=died', '--budget=90%', '--notes', sql);
    expect(text).toMatch(/^born .* not estimable/m);
    expect(text).toContain("The fit without noise can't estimate born.");
  });

  test('--clip narrows a wide range, says so, and keeps NULL', async () => {
    const sql =
      'SELECT id, age, CASE WHEN days = 7 AND age > 75 THEN 900 ELSE 1 END * creatinine AS "Level" FROM patient;';
    const { warnings, withoutNoise } = await json('linear', '--label=age', '--clip', sql);
    expect(warnings.join()).toMatch(/model of clipped values: .*Level from [\d.]+ to \d\d?[.,]/);
    expect(withoutNoise!.incomplete!.value).toBe(PEOPLE / 10);
  });

  test("a group's name stays text in CSV", async () =>
    expect(await fit(...SURVIVAL, '-o', 'csv')).toMatch(/^group,time,survival,low,high,trusted,[^]*^'=placebo,0,/m));

  test('--explain foretells the intervals, and says when the people are too few', async () =>
    expect(await fit('logistic', ...LOGISTIC, '--explain', '--budget', '0.25%')).toMatch(
      /needs about [\d,]+ people, and there are at most 20,000[^]*^sex\[M\] +±[\d.]+ +±0\.0(69|7)$/m,
    ));
});

test.each([
  [['probit'], 'Say what to fit'],
  [['linear', '--formula=y ~ a * b', 'SELECT', '-o', 'model'], 'no interactions'],
  [['linear', '--label=y', '--expect=7%', 'SELECT'], 'NAME=VALUE'],
  [['trees', '--label=y', 'SELECT'], 'fit trees is removed. Use fit predictor'],
  [['linear', 'SELECT'], 'needs --label'],
  [['linear', '--label=y', '--by=g', 'SELECT'], 'takes no --by'],
  [['linear', '--label=y', '--subject=id', 'SELECT'], 'Give them with --data'],
  [[...SURVIVAL, '--runs=5'], 'Give them with --data'],
  [[...SURVIVAL, '-o', 'onnx'], 'score nobody'],
])('%j is refused before anything is read', async (args, message) =>
  expect(await symphony(['fit', ...args])).toMatchObject({ code: 2, err: expect.stringContaining(message) }),
);

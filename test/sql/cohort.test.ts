/**
 * A cohort's table is one Task, and its differences hold those of the population
 * (docs/design/intervals.md, "Sampling error").
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import type { Estimate } from '@scs/client';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { noisedSum } from '@scs/statistics/internal/answer/clipping/restored-sum.ts';
import { intervalAround } from '@scs/statistics/internal/answer/intervals/simulation.ts';
import { noisedValue } from '@scs/statistics/internal/answer/estimate/statistics.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { cohortStarter } from '@scs/client/internal/sql/cohort-starter.ts';
import { nameQuoter } from '@scs/planner/internal/postgres/names.ts';
import { answerOf } from '@scs/client/internal/sql/output/json.ts';
import { answerLines } from '@scs/client/internal/sql/output/text.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { tablesOf } from '@scs/protocol/sql';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { groupOf, seededRandom } from './purchases.ts';

const inExamples = (file: string): string => join(import.meta.dirname, '../../examples', file);
const TABLES = inExamples('hospitals/tables.yaml');
const COHORT = readFileSync(inExamples('hospitals/cohort.sql'), 'utf8');
const catalogue = withTableFile(readFileSync(TABLES, 'utf8'), 'tables.yaml', 'Usage');
const NOW = new Date();

/** Each seed draws another sample of one population, which has these differences. */
const DIFFERENCES = { 'men %': 10, 'smokers %': 0, 'age mean': 12, 'creatinine median': 0.2 };
const aSample = (seed: number) => {
  const { int, chance } = seededRandom(seed);
  return Array.from({ length: 900 }, (_, subject) => {
    const died = Number(subject % 3 === 0);
    return {
      subject,
      'study.patient.died': died,
      'study.patient.sex': chance(0.45 + 0.1 * died) ? 'M' : 'F',
      'study.patient.smoker': chance(0.05) ? null : Number(chance(0.2)),
      'study.patient.age': int(30, 80) + 12 * died,
      'study.patient.creatinine': int(40, 220) + 20 * died,
    };
  });
};

/** At this budget the noise is small, so intervals without sampling would mostly miss. */
const asked = async (text: string, seed = 1) => {
  const postgres = await loadPostgres();
  using snapshot = await snapshotOfRows(catalogue, aSample(seed));
  const group = groupOf(catalogue, snapshot);
  const report = planReport({ text, name: 'report' }, catalogue, postgres);
  const runner = group.runner({ seed, noise: 'normal' });
  const budget = { rho: 20, maxRho: 20, fresh: false };
  const answer = await ask(await prepare(report, budget, group.settingOf(report), runner), runner, postgres);
  return { ...answerOf(answer, NOW).statements[0]!, lines: answerLines(answer, NOW), requests: runner.requests };
};

const holds = ({ low, high }: Pick<Estimate, 'low' | 'high'>, truth: number): boolean => low <= truth && truth <= high;

if (LONG_RUN)
  test("the hospitals' table is one Task, and its differences hold the population's", async () => {
    const verdicts: boolean[] = [];
    for (let seed = 1; seed <= 8; seed++) {
      const { rows, requests, intervalsCover, notes } = await asked(COHORT, seed);
      const cell = (name: string, column: string) =>
        rows.find((row) => row['characteristic'] === name)![column] as Estimate;
      expect([requests.length, intervalsCover]).toEqual([1, 'mixed']);
      expect(notes.join()).toMatch(/sample_avg and sample_median hold the error of sampling .* others leave out/);
      expect(cell('patients', 'died').value).toBeCloseTo(300, -1);
      expect(Math.abs(cell('age SD', 'survived').value - 14.7)).toBeLessThan(1);
      expect(cell('age mean', 'difference').low).toBeGreaterThan(6);
      verdicts.push(...Object.entries(DIFFERENCES).map(([name, truth]) => holds(cell(name, 'difference'), truth)));
    }
    expect(verdicts.filter(Boolean).length).toBeGreaterThanOrEqual(29);
  });

if (LONG_RUN)
  test.each`
    sample       | deviation | least   | most
    ${true}      | ${0.1}    | ${0.93} | ${1}
    ${true}      | ${2}      | ${0.93} | ${1}
    ${undefined} | ${0.1}    | ${0}    | ${0.85}
  `(
    'a difference of medians covers from $least to $most, with sample $sample and noise $deviation',
    ({ sample, deviation, least, most }) => {
      const normal = seededNormal(1);
      const { int } = seededRandom(1);
      const edges = Array.from({ length: 51 }, (_, i) => i);
      const measure = {
        statistic: { kind: 'quantile', fraction: 0.5, edges, whole: false, sample },
        sums: [0],
        type: 'float8',
        whole: false,
      } as const;
      const aMedian = (seed: number) => {
        const values = edges.slice(1).map(() => deviation * normal());
        for (let person = 0; person < 150; person++) values[int(0, 49)]!++;
        const noised = { values, deviation };
        return noisedValue(measure, [{ ...noisedSum(noised, seed), noised }], 0, seed);
      };
      const verdicts = Array.from({ length: 200 }, (_, run) => {
        const a = aMedian(2 * run);
        const b = aMedian(2 * run + 1);
        const draws = b.draws().map((draw, i) => draw - a.draws()[i]!);
        return holds(intervalAround(b.value - a.value, draws), 0);
      });
      const coverage = verdicts.filter(Boolean).length / verdicts.length;
      expect(coverage).toBeGreaterThanOrEqual(least);
      expect(coverage).toBeLessThanOrEqual(most);
    },
  );

test('new cohort writes a table of the columns that fit, which can be asked as it is', async () => {
  const { out } = await symphony(['new', 'cohort', '--catalogue', TABLES]);
  expect(out).toContain('left out: enrolled.');
  const { columns, rows } = await asked(out);
  expect(columns.map(({ name }) => name)).toEqual(['characteristic', 'F', 'M', 'difference']);
  expect(rows.slice(0, 5).map((row) => row['characteristic'])).toEqual([
    'people',
    'age mean',
    'age SD',
    'age median',
    'smoker %',
  ]);
});

test('new cohort tells apart long values that begin alike', async () => {
  const start = "I've been told by a doctor that my blood pressure is";
  const columns = { arm: ['a', 'b'], hypertension_history: [`${start} high`, `${start} low`, 'never'] };
  const file = JSON.stringify({ table: 'study.survey', rows: 'one-per-subject', columns });
  const survey = withTableFile(file, 'survey.yaml', 'Usage');
  const text = cohortStarter(tablesOf(survey), undefined, await nameQuoter());
  const [statement] = planReport({ text, name: 'report' }, survey, await loadPostgres()).statements;
  expect(statement!.blocks[0]!.measures).toHaveLength(4);
  expect(text).toContain("pressure is low %'");
});

test('several rows for a person are no sample', async () => {
  const { err } = await symphony(['new', 'cohort', '--catalogue', TABLES, '--table', 'study.visit']);
  expect(err).toContain('GROUP BY subject');
  await expect(asked('SELECT sample_median(1) FROM study.visit')).rejects.toThrow(
    'sample_median() takes one row of each',
  );
});

test.each([
  ['avg(age)', 'noise', /^$/],
  ['corr(age, creatinine)', 'noise', /no test of an association/],
  ['regr_slope(age, creatinine)', 'noise', /no test of an association/],
  ['sample_median(age)', 'sampling and noise', /as well as the noise\.$/],
])('the answer to %s says that it covers %s', async (aggregate, cover, note) => {
  const { intervalsCover, notes, lines } = await asked(`SELECT ${aggregate} FROM study.patient`);
  expect(intervalsCover).toBe(cover);
  expect(notes.join()).toMatch(note);
  expect(lines.join().includes('cover noise, not sampling')).toBe(cover === 'noise');
});

test('a difference of two shares of the same people is as uncertain as their correlation allows', async () => {
  const men = "(sex = 'M')::int";
  const women = "(sex = 'F')::int";
  const { rows } = await asked(`SELECT sample_avg(${men}) - sample_avg(${women}) AS both_shares,
    2 * sample_avg(${men}) - 1 AS one_share FROM study.patient`);
  const exact = (2 * 1.96) / Math.sqrt(900);
  for (const { low, high } of Object.values(rows[0]!) as Estimate[]) {
    expect((high - low) / exact).toBeGreaterThan(0.85);
    expect((high - low) / exact).toBeLessThan(1.25);
  }
});

test.each([1, 2, 5, 10])('a share with %i expected cases is covered', (expected) => {
  const people = 500;
  const { chance } = seededRandom(expected);
  const measure = { statistic: { kind: 'sampleMean' }, sums: [0, 1], type: 'numeric', whole: false } as const;
  const verdicts = Array.from({ length: 400 }, (_, seed) => {
    const cases = Array.from({ length: people }).filter(() => chance(expected / people)).length;
    const sums = [people, cases].map((value) => {
      const noised = { values: [value], deviation: 0.01 };
      return { ...noisedSum(noised, seed), noised };
    });
    return holds(noisedValue(measure, sums, 0, seed).interval(), expected / people);
  });
  expect(verdicts.filter(Boolean).length / verdicts.length).toBeGreaterThanOrEqual(0.93);
});

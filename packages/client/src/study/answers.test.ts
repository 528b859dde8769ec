import { expect, test } from 'vitest';
import { readFileSync } from 'node:fs';
import { mention, msg, noteOf, textsOf } from '@scs/protocol/core';
import { decodeGenesis } from '@scs/protocol/governance';
import { loadPostgres } from '@scs/planner/postgres';
import { OF_PILOT } from '../result/notes.ts';
import { LOGISTIC } from '../testing/made-up-answers.ts';
import { resultOfRuns, stepResult, studyResult, vaultsIn } from './answers.ts';
import { readStudy } from './file.ts';
import { planCohort, planSteps } from './plan.ts';
import type { StepAnswer } from './result.ts';
import { RECORDED_STUDY, recordedFile, recordedProof, recordedRun } from './testing/recorded-study.ts';

const file = readStudy(readFileSync(recordedFile('study/study.yaml'), 'utf8'), 'a.yaml');
const { catalogue } = decodeGenesis(readFileSync(recordedFile('genesis.bin')));
const study = planSteps(planCohort({ file, catalogue, postgres: await loadPostgres() }), RECORDED_STUDY.sites);
const resultOf = (step: string, runs = RECORDED_STUDY.runs.filter((run) => run.step === step)) =>
  resultOfRuns(
    { ...study, steps: study.steps.filter(({ name }) => name === step) },
    { ...RECORDED_STUDY, runs },
    { keys: recordedFile('keys'), proofOf: recordedProof },
  );

test.each([
  ['flow', 2, 1, { kind: 'flow' }],
  ['baseline', 5, 1, { by: 'sex' }],
  ['sites', 3, 3, { by: 'vault' }],
  ['crude', 4, 1, { measure: 'rate' }],
  ['adjusted', 15, 1, { fit: { kind: 'logistic' } }],
  ['visits', 4, 2, { tables: [{}] }],
])('the recorded step %s has spent %i % in %i Tasks', async (name, percent, length, answer) => {
  const { steps, spent, warnings } = await resultOf(name);
  expect(steps).toMatchObject([
    {
      name,
      answer,
      tasks: Array.from({ length }, () => expect.stringContaining(name)),
      spent: { percent: expect.closeTo(percent, 2) },
    },
  ]);
  expect(spent.runs.map(({ outcome }) => outcome)).toEqual(Array.from({ length }, () => 'used'));
  expect(warnings).toEqual([OF_PILOT]);
});

test('failed and replaced runs count, and free ones do not', async () => {
  const flow = recordedRun('flow');
  const failed = { ...flow, answers: undefined, state: 'failed' as const };
  const { spent, warnings } = await resultOf('flow', [
    { ...failed, task: 'free', microRho: 0 },
    { ...failed, task: 'costly', microRho: 100_000 },
    { ...flow, task: 'search', step: 'a', attempt: '', answers: undefined },
    { ...flow, task: 'older', step: 'b' },
    flow,
  ]);
  expect(spent.runs.map(({ rho, outcome }) => `${rho} ${outcome}`)).toEqual([
    '0.1 failed',
    '0.003087 replaced',
    '0.003087 replaced',
    '0.003087 used',
  ]);
  expect(warnings.slice(-2)).toMatchObject([
    { code: 'steps-replaced', text: expect.stringContaining(': a, b.') },
    { code: 'study-overspent', text: expect.stringContaining('70.8%') },
  ]);
  expect(vaultsIn([{ ...flow, microRho: 0 }])).toEqual([]);
});

test.each([[[]], [[{ ...recordedRun('flow'), state: 'running' as const }]]])(
  'a step without a finished run has no result (%#)',
  async (runs) => {
    await expect(resultOf('flow', runs)).rejects.toMatchObject({
      code: 'NoResult',
      message: expect.stringContaining('steps.flow'),
    });
  },
);

const spent = { rho: 0, percent: 0, privacyLoss: { epsilon: '0', delta: 0 }, runs: [] };

test('a result defines the cohort, its criteria and the steps of SQL', () => {
  const result = studyResult(study, { steps: [], spent, warnings: [] });
  expect(result).toMatchObject({
    name: 'mortality',
    file: { digest: file.digest },
    definitions: [
      ['Cohort', expect.stringContaining('patient')],
      ['Criterion: Aged 40 or older', 'age >= 40'],
      ['Step: visits', expect.stringContaining('ward')],
    ],
  });
  expect([...result.units.keys()]).toContain('creatinine');
});

test("all advice names the study's fields", () => {
  const notes = [noteOf('coarse-steps', msg`Set ${mention('until')}.`)];
  const statistics = { ...LOGISTIC.statistics, problems: notes, cautions: notes };
  const answers = [
    { kind: 'fit', answer: { ...LOGISTIC, statistics, withoutNoise: statistics } },
    { kind: 'sql', answer: { warnings: notes, tables: [{ notes }] } },
  ] as unknown as StepAnswer[];
  const [fit, sql] = answers.map((answer) =>
    stepResult(study.steps[0]!, answer, { spent, tasks: [], warnings: notes }),
  );
  expect([fit, sql].map((step) => JSON.stringify(step!.answer).match(/the field until/g)!.length)).toEqual([4, 2]);
  expect(textsOf(sql!.warnings)).toEqual(['Set the field until.']);
  expect(textsOf(fit!.warnings).join()).toContain('Do not trust');
});

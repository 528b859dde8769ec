/** The pilot's hospital alder answers only approved questions. It gives all its approvals under the old release. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PlainFit } from '@scs/client';
import { say } from '../../../tools/scripts/host/progress.ts';
import { truthOf, untilAlder } from './consents.ts';
import { as, completedTasks, eventually, inGroup } from './operator.ts';

export const COUNT = 'SELECT count(*) FROM study.patient WHERE age > 50';
/** Over six standard deviations of two Vaults' noise, at 0.5 % of the year. */
export const MAX_ERROR = 300;

/** The example's manifest has the entry for this statement. Each question's least age is a parameter of its approval. */
const bySex = (age: number): string =>
  `SELECT sex, count(*) AS patients FROM study.patient WHERE age >= ${age} GROUP BY 1`;
/** A Task that finds its bound comes first. */
const days = (age: number): string => `SELECT sum(follow_up) FROM study.patient WHERE age >= ${age}`;
const fit = (age: number): string =>
  `fit linear --rounds 4 --budget 8% --formula "creatinine ~ sex" "SELECT * FROM study.patient WHERE age >= ${age}"`;
const FIRST_AGE = 40;

const STUDIES = ['kidneys', 'later'] as const;
const studyFile = (name: string): string => `name: ${name}
title: Creatinine of men and women
purpose: It compares the sexes.
budget: 8%
cohort:
  sql: SELECT subject, sex, age, creatinine FROM study.patient
  criteria: { Aged 40 or older: age >= 40 }
steps:
  flow: { kind: flow }
  crude: { kind: comparison, by: sex, outcome: creatinine }`;

const asAnalyst = (command: string): Promise<string> => as('institute', `kubectl symphony ${command}`);
const asOwner = (verb: string, options: string): Promise<string> =>
  as('alder', `kubectl symphony vault ${verb} hospital -n alder ${options}`);

interface Request {
  readonly number: number;
  readonly state: string;
  readonly decidedAt?: number;
}
const requests = async (options = ''): Promise<Request[]> =>
  (JSON.parse(await asOwner('requests', `-o json ${options}`)) as Request[]).map(({ number, state, decidedAt }) => ({
    number,
    state,
    ...(decidedAt !== undefined && { decidedAt }),
  }));

const applyManifest = async (file: string, entries: number): Promise<void> => {
  await as('alder', `kubectl apply -f alder/${file}`);
  await untilAlder(
    `${entries} approved entries`,
    ({ approvals = [] }) => approvals.filter(({ state }) => state === 'Approved').length === entries,
  );
};

export const openAlder = async (checkout: string): Promise<void> => {
  const example = readFileSync(join(checkout, 'examples/hospitals/vault.yaml'), 'utf8');
  writeFileSync(inGroup('alder/example.yaml'), example.replace('sizeBand: 2', 'sizeBand: 1'));
  await applyManifest('example.yaml', 1);
};

const approveFitOnRequest = async (): Promise<void> => {
  await eventually('the request of the fit', async () => (await requests()).length > 0);
  await asOwner('approve', `${(await requests())[0]!.number} --parameter age`);
};

/** With `waitDays: 0`, a question that lacks its approval fails at once. */
const approveStudies = async (): Promise<void> => {
  await as('alder', "sed 's/statements: approved/&, waitDays: 0/' alder/example.yaml > alder/vault.yaml");
  for (const name of STUDIES) await asOwner('approve', `-f ${name}.yaml --for institute --print >> alder/vault.yaml`);
  await applyManifest('vault.yaml', 1 + STUDIES.length);
};

export const approveAll = async (): Promise<void> => {
  for (const [file, sql] of Object.entries({ 'count.sql': COUNT, 'days.sql': days(FIRST_AGE) })) {
    writeFileSync(inGroup(file), sql);
    await asOwner('approve', `-f ${file} --for institute --parameter age`);
  }
  await Promise.all([asAnalyst(fit(FIRST_AGE)), approveFitOnRequest()]);
  for (const name of STUDIES) writeFileSync(inGroup(`${name}.yaml`), studyFile(name));
  await approveStudies();
  await eventually('the analyst to see the approvals', () =>
    asAnalyst('study -f later.yaml --explain 2>&1 || true').then((text) =>
      /^(?![^]*can't run)[^]*in reserve/.test(text),
    ),
  );
};

const assertNear = (value: number, truth: number, maxError: number): number => {
  assert.ok(Math.abs(value - truth) < maxError, `${value} is not ${truth}`);
  return value;
};

/** Asks two statements and a fit, and returns one estimate of each. */
export const askApproved = async (age: number, flags = ''): Promise<number[]> => {
  const cohort = `age >= ${age}`;
  const women = Number(/^F,([\d.]+)/m.exec(await asAnalyst(`sql --budget 1% -o csv ${flags} "${bySex(age)}"`))![1]);
  const sum = Number.parseFloat((await asAnalyst(`sql --budget 3% -o csv ${flags} "${days(age)}"`)).split('\n')[1]!);
  const { coefficients } = JSON.parse(await asAnalyst(`${fit(age)} -o json ${flags}`)) as PlainFit;
  const { value, standardError } = coefficients[1]!;
  assert.ok(standardError < 0.05, `The standard error is ${standardError}.`);
  const trueSum = await truthOf(`sum(follow_up) FILTER (${cohort})`);
  const meanOf = (sex: string): string => `avg(creatinine) FILTER (sex = '${sex}' AND ${cohort})`;
  return [
    assertNear(women, await truthOf(`count(*) FILTER (sex = 'F' AND ${cohort})`), MAX_ERROR),
    assertNear(sum, trueSum, 0.05 * trueSum),
    assertNear(value, await truthOf(`${meanOf('M')} - ${meanOf('F')}`), 5 * standardError),
  ];
};

/** Returns the size of the study's cohort. */
const runStudy = async (name: (typeof STUDIES)[number]): Promise<number> => {
  const { steps } = JSON.parse(await asAnalyst(`study -f ${name}.yaml --out ${name} -o json`)) as {
    steps: [{ answer: { included: { value: number } } }];
  };
  return assertNear(steps[0].answer.included.value, await truthOf('count(*) FILTER (age >= 40)'), MAX_ERROR);
};

const firstAnswers = async (): Promise<number[]> => [...(await askApproved(FIRST_AGE)), await runStudy('kidneys')];

const BEFORE = 'before.json';
const before = (): { answers: number[]; requests: Request[] } => JSON.parse(readFileSync(inGroup(BEFORE), 'utf8'));

export const askFirstQuestions = async (): Promise<void> => {
  writeFileSync(inGroup(BEFORE), JSON.stringify({ answers: await firstAnswers(), requests: await requests('--all') }));
  await as('institute', 'cp -r kidneys kidneys-before');
};

const forFree = async <T>(work: () => Promise<T>): Promise<T> => {
  const taskNames = async (): Promise<string[]> => (await completedTasks()).map(({ metadata }) => metadata.name);
  const paid = await taskNames();
  const result = await work();
  assert.deepEqual(await taskNames(), paid);
  return result;
};

export const assertStoredAnswersFree = async (): Promise<void> =>
  assert.deepEqual(await forFree(firstAnswers), before().answers);

export const askAgainAndRunLaterStudy = async (): Promise<void> => {
  await askApproved(FIRST_AGE, '--fresh');
  await runStudy('later');
};

export const assertApprovedOnce = async (): Promise<void> => {
  const approvals = await requests('--all');
  assert.deepEqual(approvals, before().requests);
  assert.deepEqual([...new Set(approvals.map(({ state }) => state))], ['approved']);
  assert.match(await asAnalyst('verify -f kidneys-before'), /^ok +step flow[^]*^ok +step crude/m);
  assert.equal((await as('alder', 'kubectl symphony vault check -f alder/vault.yaml')).match(/^ok /gm)?.length, 3);
  say(`${approvals.length} approvals have held, and alder was asked for no other.`);
};

/** The upgrade notes advise this after the vote. */
export const renewApprovals = async (): Promise<void> => {
  await asOwner('approve', '--renew');
  await approveStudies();
  await forFree(() => askApproved(FIRST_AGE).then(() => runStudy('later')));
  await askApproved(60);
  await assert.rejects(asAnalyst('sql --budget 0.5% "SELECT count(*) FROM study.patient WHERE smoker"'), /approv/i);
};

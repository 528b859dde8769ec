/** The console of a trial on the files of examples/try, by its API. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { fileRecords, Trial, type FileRecords } from '@scs/trial';
import { figureOf } from '../page/answer/figure.ts';
import { presetsFor } from '../page/dashboard/periods.ts';
import type { SqlApi } from './api-sql.ts';
import type { ConsoleSettings } from './settings.ts';
import { EMPTY_QUESTION } from './sql-question.ts';
import { sqlRoutes, type RoutesOf } from './sql/sql-routes.ts';
import { trialSources } from './trial-console.ts';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });
const folder = mkdtempSync(join(tmpdir(), 'scs-trial-console-'));
const SETTINGS: ConsoleSettings = {
  now: () => new Date('2027-01-05'),
  text: () => undefined,
  variable: () => undefined,
  flag: () => false,
  out: () => undefined,
  err: () => undefined,
  signal: new AbortController().signal,
  opensBrowser: false,
};
let records: FileRecords;
let api: RoutesOf<SqlApi>;

beforeAll(async () => {
  const data = ['north.csv', 'south.csv', 'pharmacy'].map((name) =>
    join(import.meta.dirname, '../../../examples/try', name),
  );
  records = await fileRecords({ data, identifier: 'email' });
  api = sqlRoutes(await trialSources(SETTINGS, new Trial(records), records), folder);
});
afterAll(() => {
  records[Symbol.dispose]();
  rmSync(folder, { recursive: true });
});

const questionOf = (sql: string) => ({ ...EMPTY_QUESTION, namespace: 'trial', sql });
const tableOf = async (sql: string) => {
  const id = crypto.randomUUID();
  // With so much budget, noise never lifts an empty cell over the threshold.
  await api.ask({ ...questionOf(sql), id, budget: '90', maxFee: '1000' });
  const outcome = await vi.waitUntil(async () => (await api.asking({ id }))?.outcome, 100_000);
  if ('problem' in outcome) throw new Error(outcome.problem.message);
  return outcome.value.tables[0]!;
};
const leftOutOf = async (saved: Readonly<Record<string, object>>, settings = {}) => {
  for (const { name } of (await api.saved({})).questions) await api.forget({ name });
  for (const [name, question] of Object.entries(saved)) await api.save({ ...question, name, replace: false });
  const choice = { ...questionOf(''), without: [], first: '', last: '', column: '', ...settings };
  const { sql, leftOut } = await api.dashboard(choice);
  expect(await api.quote({ ...choice, sql })).toMatchObject({ estimate: { obstacle: undefined } });
  return Object.fromEntries(leftOut.map(({ name, why }) => [name, why]));
};
const PATIENTS = { sql: 'SELECT count(*) FROM records' };

test('the last year is that of the files', async () =>
  expect(presetsFor(await api.tables({}), '2027-01-05').get('Last year')).toEqual({
    first: '2025-01-01',
    last: '2025-12-31',
  }));

test('a call that would bring no news waits for the outcome', async () => {
  const released = Promise.withResolvers<void>();
  const sources = await trialSources(SETTINGS, new Trial(records), records);
  const toReply = () => released.promise.then(() => ({ problem: { code: 'Refused', message: 'No.' } }));
  const slow = sqlRoutes({ ...sources, toReply }, folder);
  await slow.ask({ ...questionOf('SELECT nothing'), id: 'slow', maxFee: '1000' });
  expect(await slow.asking({ id: 'slow' })).not.toHaveProperty('outcome');
  const held = slow.asking({ id: 'slow' });
  released.resolve();
  expect(await held).toHaveProperty('outcome');
});

test('every starter can be asked', async () => {
  const starters = await api.joins({});
  expect(starters.map(({ kind }) => kind)).toContain('reach');
  for (const { sql } of starters)
    expect(await api.quote(questionOf(sql))).toMatchObject({ estimate: { obstacle: undefined } });
});

test('a lift says what it can detect, under the figures of its field', async () => {
  const meanIn = (sex: string): string => `sample_avg(smoker::int) FILTER (WHERE sex = '${sex}')`;
  const question = questionOf(`SELECT ${meanIn('M')} - ${meanIn('F')} AS lift FROM records`);
  const lift = {
    column: 'lift',
    verdict: expect.stringMatching(/detects a lift of [\d.]+ points/),
    assumes: ['6,000 people.', 'A random holdout of 50%.', expect.stringContaining('"Expected of a lift"')],
  };
  for (const typed of ['people=6000; holdout = 50%;', 'people=6,000, holdout=50%', 'people=6000 holdout=50%'])
    expect(await api.quote({ ...question, expect: typed })).toMatchObject({
      estimate: { statements: [{ lifts: [lift] }] },
    });
  await expect(api.quote({ ...question, expect: 'people' })).rejects.toThrow('"Expected of a lift" takes NAME=VALUE');
});

test("the table of two files is offered as records, and one file's name is refused before it is asked", async () => {
  expect(await api.quote(questionOf('SELECT count(*) FROM south'))).toMatchObject({
    refusal: { message: 'There is no table south. The tables are purchase, records.' },
  });
  expect(await api.quote(questionOf('SELECT count(*) FROM north'))).toMatchObject({
    estimate: { obstacle: { message: expect.stringContaining('write FROM records') } },
  });
});

test('a dashboard leaves out what its Vaults cannot answer together, and names the right question', async () => {
  const overlap = (await api.joins({}))[0]!;
  expect(await leftOutOf({ A: PATIENTS, B: { sql: 'SELECT count(*) FROM purchase' }, C: overlap })).toEqual({
    B: "It can't be in one report with A. No Vault offers all their tables for analytics.",
    C: "It can't be in one report with A. C matches people across Vaults by email, and A does not.",
  });
  expect(await leftOutOf({ A: overlap, B: PATIENTS })).toEqual({
    B: "It can't be in one report with A. A matches people across Vaults by email, and B does not.",
  });
});

test("a question with its own settings is asked only when they are the dashboard's", async () => {
  const saved = {
    A: PATIENTS,
    B: { ...PATIENTS, usage: 'marketing' },
    C: { ...PATIENTS, vaults: 'north/main' },
    D: { ...PATIENTS, fit: { kind: 'linear', label: 'age' } },
  };
  expect(await leftOutOf(saved)).toEqual({
    B: expect.stringContaining('saved for marketing'),
    C: expect.stringContaining('saved for the Vaults north/main'),
    D: expect.stringContaining('fits a model'),
  });
  expect(Object.keys(await leftOutOf(saved, { usage: 'marketing', vaults: 'north/main' }))).toEqual(['D']);
});

test('a file whose settings are damaged is not opened with others', async () => {
  writeFileSync(join(folder, 'E.sql'), 'SELECT 1\n-- Settings in the console: {"usage":"markting"}\n');
  const { questions, unreadable } = await api.saved({});
  expect(questions.map(({ name }) => name)).not.toContain('E');
  expect(unreadable).toEqual([expect.stringContaining('E.sql are not valid')]);
});

test('a total is told from a group without a value, and stays out of the chart', async () => {
  const table = await tableOf("SELECT nullif(sex, 'M') AS sex, count(*) FROM records GROUP BY ROLLUP (1)");
  expect(new Set(table.rows.map(({ values }) => values[0]))).toEqual(new Set(['F', null, '(total)']));
  const { key, notes } = figureOf(table, 1, 'Bars');
  expect(key.labels).toEqual(['F', '(no value)']);
  expect(notes).toContain('The totals are in the table.');
});

test('the CSV has the suppressed rows of the table', async () => {
  const { rows, csv } = await tableOf(
    'SELECT age, count(*) FROM records WHERE age <= 21 AND creatinine > 1.9 GROUP BY 1',
  );
  expect(rows.map(({ suppressed }) => suppressed)).toEqual([true, true]);
  expect(csv!.split('\n').slice(1)).toEqual([
    expect.stringMatching(/^20,,,,people,true,2,/),
    expect.stringMatching(/^21,,,,people,true,2,/),
  ]);
});

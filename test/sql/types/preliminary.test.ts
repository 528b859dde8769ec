/** Statements that need preliminary Tasks, and distinct counts, asked with noise. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { rhoFor, textsOf } from '@scs/protocol/core';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { formatOf } from '@scs/planner/internal/formats/presentation.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { withFinding } from '@scs/client/internal/sql/asking/preliminary.ts';
import { findingsIn, textWithFinding } from '@scs/planner/internal/parse/findings.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { plannedParts } from '@scs/client/internal/task/annotation.ts';
import { replan } from '@scs/client/internal/sql/replanning.ts';
import { withTableFile } from '@scs/client/tables';
import { snapshotOfRows, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { aTask } from '@scs/protocol/testing/task.ts';
import * as fc from 'fast-check';
import { groupOf } from '../purchases.ts';

const catalogue = withTableFile(
  `table: firm.staff
rows: one-per-subject
columns:
  team: [a, b, c, d, e]
  hired: { type: date, finest: month }
  code: integer
  pay: { type: integer, range: [0, 100] }
  desk: key`,
  'firm.yaml',
  'Usage',
);
const CODES = [31_967, 201_826, 4_329_847];
/** The first person has a team, a year and a code that nobody else has. */
const records = Array.from({ length: 1201 }, (_, subject) => ({
  subject,
  'firm.staff.team': subject === 0 ? 'd' : 'abc'[subject % 3],
  'firm.staff.hired': `${subject === 0 ? 1950 : 2020 + (subject % 2)}-03-05`,
  'firm.staff.code': subject === 0 ? 777_777 : CODES[subject % 3],
  'firm.staff.pay': subject % 4 === 1 ? 90 : 10,
}));
const BUDGET = { rho: 0.1, maxRho: 0.1, fresh: false };

let postgres: Postgres;
let snapshot: TestSnapshot;
beforeAll(async () => {
  [postgres, snapshot] = await Promise.all([loadPostgres(), snapshotOfRows(catalogue, records)]);
});
afterAll(() => snapshot[Symbol.dispose]());

const reportOf = (text: string) => planReport({ text, name: 'statement' }, catalogue, postgres);

const asked = async (text: string) => {
  const group = groupOf(catalogue, snapshot);
  const runner = group.runner({ seed: 1, noise: 'normal' });
  // The server hands reports from one thread to another.
  const prepared = () => prepare(structuredClone(reportOf(text)), BUDGET, group.settingOf(reportOf(text)), runner);
  const preparation = await prepared();
  const { tables, tasks } = await ask(preparation, runner, postgres);
  return { ...tables[0]!, tasks, prepared, quoted: plannedRequests(preparation), requests: runner.requests };
};

test.each([
  {
    sql: 'SELECT extract(year FROM hired), count(*) FROM staff GROUP BY 1',
    truth: { 2020: 600, 2021: 600 },
    purposes: ['keys', 'answer'],
    note: /^A private search chose 8 values from 2018 to 2025/,
  },
  {
    sql: 'SELECT code, count(*) FROM staff GROUP BY 1; SELECT code, avg(pay) FROM staff GROUP BY 1',
    truth: Object.fromEntries(CODES.map((code) => [code, 400])),
    purposes: ['keys', 'keys', 'bounds', 'answer'],
    note: /^A private search chose 3 values .* left out/,
  },
  {
    sql: '-- Well paid\nSELECT team, count(*) FROM staff WHERE pay > (SELECT avg(pay) FROM staff) GROUP BY 1 -- end',
    truth: { a: 100, b: 100, c: 100 },
    purposes: ['subquery', 'subquery', 'answer'],
    note: /^May be biased: .* gave (29|30)\S* \(\S+ to \S+\)/,
  },
])('stays within its quote, can be verified, and is free again: $sql', async ({ sql, truth, purposes, note }) => {
  const { result, notes, tasks, quoted, requests, prepared } = await asked(sql);
  expect(result.rows.map(([key]) => key!.text)).toEqual(Object.keys(truth));
  for (const [i, count] of Object.values(truth).entries())
    expect(Math.abs(Number(result.rows[i]![1]!.text) - count)).toBeLessThan(25);
  expect(textsOf(notes)[0]).toMatch(note);
  expect(result.columns[1]!.noiseOnly).toBe(purposes.includes('subquery'));
  expect(result.rows[0]![1]!.interval!.high === Infinity).toBe(purposes.includes('subquery'));
  for (const list of [tasks, quoted]) expect(list.map(({ purpose }) => purpose)).toEqual(purposes);
  expect(requests.reduce((sum, { epsilon }) => sum + rhoFor(epsilon), 0)).toBeLessThanOrEqual(BUDGET.rho + 1e-9);
  for (const { text, plan, presentation } of requests) {
    const replanned = await replan({ ...aTask().spec(), sql: text, sqlPlan: encodeSqlPlan(plan) }, catalogue);
    expect(replanned.problem).toBeUndefined();
    expect(plannedParts(replanned.presentation!)).toEqual(plannedParts(presentation));
    expect(formatOf(presentation)).toBeOneOf(plan.statements[0]!.kind === 'lengths' ? [1] : [5, 6]);
  }
  expect(plannedRequests(await prepared())).toEqual([]);
});

test.each(['code', "date_trunc('year', hired)"])(
  'a search among too few people says that it found no %s',
  async (key) => {
    const { result, notes } = await asked(`SELECT ${key}, count(*) FROM staff WHERE team = 'd' GROUP BY 1`);
    expect(result.rows).toEqual([]);
    expect(textsOf(notes)[0]).toContain('found no common value');
  },
);

test('a finding does not outlive an edit of its subquery', async () => {
  const { requests } = await asked('SELECT count(*) FROM staff WHERE pay > (SELECT avg(pay) FROM staff)');
  const { text } = requests.at(-1)!;
  expect(reportOf(text).statements[0]!.preliminary).toEqual([]);
  expect(reportOf(text.replace('avg', 'stddev')).statements[0]!.preliminary).toHaveLength(1);
});

test('any text in a finding stays inside its comment', async () => {
  const texts = fc.string({ unit: fc.constantFrom('*', '/', '\\', '"', "'", '\n', ';', '}', 'é', '\u007f') });
  const staysInside = (text: string): void => {
    const finding = { rows: [[text]] };
    const { statements } = reportOf(textWithFinding('SELECT 1', 'id', finding));
    expect(statements.map((statement) => findingsIn(statement.text))).toEqual([{ id: finding }]);
  };
  await fc.assert(fc.property(texts, staysInside), { seed: 1, numRuns: 40 });
});

test("a distinct count hides one person's value, and its interval allows for it", async () => {
  const { result, notes, tasks } = await asked('SELECT count(DISTINCT team) FROM staff');
  expect(result.rows).toEqual([[{ text: '3', interval: { low: 3, high: 5 } }]]);
  expect(textsOf(notes)).toEqual([expect.stringContaining('lower limit')]);
  expect(tasks).toHaveLength(1);
});

test('a distinct count of a key says that a shared value counts for each person', () => {
  expect(textsOf(reportOf('SELECT count(DISTINCT desk) FROM staff').statements[0]!.warnings)).toEqual([
    expect.stringContaining('once for each person'),
  ]);
  expect(reportOf('SELECT count(DISTINCT (subject, desk)) FROM staff').statements[0]!.warnings).toEqual([]);
});

test('a mean of intervals has its confidence interval in a column of days', async () => {
  const { result } = await asked("SELECT avg(pay * interval '1 day') AS leave FROM staff");
  expect(result.columns.map(({ name }) => name)).toEqual(['leave', 'leave[days]']);
  const [shown, days] = result.rows[0]!;
  expect(shown!.text).toMatch(/^(29|30) days/);
  expect(days!.interval).toEqual({ low: expect.closeTo(29.5, 0), high: expect.closeTo(30.5, 0) });
});

test('the names of a vocabulary are narrowed to the common ones where the table would not fit', async () => {
  const tables = `table: firm.term
rows: without-people
key: id
columns: { id: integer, name: [${Array.from({ length: 200 }, (_, i) => `n${i}`).join()}] }
---
table: firm.post
links: { code: firm.term }
columns: { code: integer, pay: { type: integer, range: [0, 100] } }`;
  const text = 'SELECT name, pay, count(*) FROM post JOIN term ON id = code GROUP BY 1, 2';
  const report = planReport({ text, name: 'statement' }, withTableFile(tables, 'firm.yaml', 'Usage'), postgres);
  const { statements } = await withFinding(report, report.statements[0]!.preliminary![0]!.id, { rows: [['n7', 'n9']] });
  expect(statements[0]!.aggregates[0]!.dimensions[0]!.cells).toEqual(['n7', 'n9', null]);
});

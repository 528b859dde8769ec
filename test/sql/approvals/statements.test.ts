/** C5: an approval covers the Tasks of its statement, under any planner, and nothing else. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { planToApprove, reviewRequest, wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { decodeSavedResult } from '@scs/client/internal/result/proof.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { catalogueOf } from '@scs/client/internal/verify/bundle.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { Setting } from '@scs/client/sql';
import { formsOf, type Report } from '@scs/planner';
import { decodeGenesis } from '@scs/protocol/governance';
import { isCovered, partsOf, type Parameter, type Question } from '@scs/protocol/rules';
import { encodeSqlPlan, type ReportPlan, type SqlPlan } from '@scs/protocol/sql';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { productionPolicy, type LocalGroup } from '@scs/trial';
import { groupOf, snapshotOf, somePurchases } from '../purchases.ts';
import { recipes } from '../recipes.ts';
import { multiplied, Submitter } from '../spending.ts';
import * as diagnoses from '../text/diagnoses.ts';
import { diagnosesOf } from '../text/people.ts';

const postgres = await loadPostgres();
const catalogue = joinCatalogue();
const planOf = (text: string, of = catalogue): ReportPlan => wholePlan(planReport({ text, name: 'it' }, of, postgres))!;
const questionOf = (plan: ReportPlan): Question => ({ usage: 'analytics', partners: [], sqlPlan: encodeSqlPlan(plan) });
const approval = (question: Question, parameters: Parameter[] = []) => ({
  ...question,
  parameters,
  parts: partsOf({ ...question, parameters }),
});
const covers = (approved: string, asked: string, parameters: Parameter[] = []): boolean =>
  isCovered(questionOf(planOf(asked)), [approval(questionOf(planOf(approved)), parameters)]);

/** These approvals hold no losses, so the Tasks buy none. */
const settingOf = (group: LocalGroup, report: Report): Setting => ({ ...group.settingOf(report), needsApproval: true });

test('it covers the Tasks that find bounds and the one that answers', async () => {
  const retail = aSqlCatalogue();
  using snapshot = await snapshotOf(retail, somePurchases(40));
  const group = groupOf(retail, snapshot);
  for (const text of [
    'SELECT department, sum(spend), count(*) FROM purchase GROUP BY 1',
    'SELECT stddev(spend) FROM purchase',
    'SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY s) FROM (SELECT sum(spend) s FROM purchase GROUP BY subject) p',
  ]) {
    const report = planReport({ text, name: 'it' }, retail, postgres);
    const runner = group.runner({ seed: 1, noise: false });
    const budget = { rho: 0.4, maxRho: 0.4, fresh: true };
    await ask(await prepare(report, budget, settingOf(group, report), runner), runner, postgres);
    const approved = [approval(questionOf(wholePlan(report)!))];
    expect(
      runner.requests.map(({ plan }) => isCovered(questionOf(plan), approved)),
      text,
    ).not.toContain(false);
  }
});

const salesOf = (first: string, last: string): string =>
  `SELECT sum(spend) FROM purchase WHERE purchase_day BETWEEN '${first}' AND '${last}'`;

test.each<[string, texts: string[], tasks: number]>([
  ['the Task that sizes a plain count', ['SELECT count(DISTINCT subject) FROM purchase'], 2],
  ['a borrowed histogram', [salesOf('2017-01-02', '2017-03-26'), salesOf('2017-03-27', '2017-06-18')], 3],
])('it covers %s', async (_, texts, tasks) => {
  const retail = aSqlCatalogue();
  using snapshot = await snapshotOf(retail, somePurchases(200));
  const vaults = groupOf(retail, multiplied(snapshot, 5000)).runner({ seed: 1, noise: false });
  const submitter = new Submitter(productionPolicy(), 2);
  for (const text of texts) {
    const report = planReport({ text, name: 'it' }, retail, postgres);
    const { preparation, runner } = await submitter.quote(report, {}, vaults);
    const setting = { ...preparation.setting, needsApproval: true };
    await ask(await prepare(report, preparation.budgetRequest, setting, runner), runner, postgres);
  }
  const approved = [approval(questionOf(planOf(texts[0]!, retail)), [{ column: 'purchase_day' }])];
  expect(vaults.requests.map(({ plan }) => isCovered(questionOf(plan), approved))).toEqual(Array(tasks).fill(true));
});

test('it covers the search for keys, which needs a GROUP BY of that text', async () => {
  using snapshot = await diagnosesOf({ people: 600, codes: 5, spelling: 'names' });
  const group = diagnoses.groupOf(snapshot);
  const text = 'SELECT code, count(*) FROM diagnosis GROUP BY 1';
  const report = planReport({ text, name: 'it' }, diagnoses.catalogue, postgres);
  const runner = group.runner({ seed: 1, noise: false });
  await ask(
    await prepare(report, { rho: 0.5, maxRho: 0.5, fresh: true }, settingOf(group, report), runner),
    runner,
    postgres,
  );
  const coveredBy = (approved: string) =>
    runner.requests.map(({ plan }) =>
      isCovered(questionOf(plan), [approval(questionOf(planOf(approved, diagnoses.catalogue)))]),
    );
  expect(runner.requests.map(({ purpose }) => purpose)).toEqual(['keys', 'keys', 'bounds', 'answer']);
  expect(coveredBy(text)).not.toContain(false);
  expect(coveredBy('SELECT count(code) FROM diagnosis')).not.toContain(true);
});

const inRelease4 = (name: string): string => join(import.meta.dirname, '../../../cli/src/testing/format-4', name);
test.each(readdirSync(inRelease4('.')).filter((file) => /^(sql|join)-.*\.saved$/.test(file)))(
  "the plan of release 4 in %s and one of today's cover each other",
  async (file) => {
    const { task, bundle } = decodeSavedResult(await readSavedResult(inRelease4(file)));
    const then = { ...questionOf(planOf('SELECT count(*) FROM purchase')), sqlPlan: task.spec.sqlPlan };
    const tables = catalogueOf(bundle, decodeGenesis(readFileSync(inRelease4('genesis.bin'))))!;
    const report = planReport({ text: task.spec.sql!, name: 'it' }, tables, postgres);
    expect(isCovered(then, [approval(questionOf(planToApprove(report, tables).plan!))])).toBe(true);
    const isAskable = [...formsOf(report)].some((form) => isCovered(questionOf(wholePlan(form)!), [approval(then)]));
    expect(isAskable).toBe(!file.includes('bounds'));
  },
);

test('no recipe is covered by all the others together', () => {
  const questions = recipes().map(({ sql }) => questionOf(planOf(sql, aSqlCatalogue())));
  const approvals = questions.map((question) => approval(question));
  expect(questions.map((question) => isCovered(question, approvals))).not.toContain(false);
  expect(questions.map((question, i) => isCovered(question, approvals.toSpliced(i, 1)))).not.toContain(true);
});

describe('with parameters', () => {
  const weekly = (from: string, to: string, category: string, more = '') =>
    `SELECT date_trunc('week', day), sum(spend) FROM purchase
      WHERE day BETWEEN '${from}' AND '${to}' AND category ${category} ${more} GROUP BY 1`;
  const approved = weekly('2017-01-02', '2017-01-29', "= 'TEA'");
  const open = [{ column: 'day' }, { column: 'category' }];
  const limited = [
    { column: 'day', from: '2017-01-01', to: '2017-12-31' },
    { column: 'category', values: ['TEA', 'COFFEE'] },
  ];
  test.each([
    ['other days and another category', weekly('2017-03-06', '2017-06-25', "= 'COFFEE'"), [false, true, true]],
    ['two categories', weekly('2017-01-02', '2017-01-29', "IN ('TEA', 'COFFEE')"), [false, true, true]],
    ['a category beyond the limits', weekly('2017-01-02', '2017-01-29', "= 'BEER'"), [false, true, false]],
    ['days beyond the limits', weekly('2017-12-04', '2018-01-28', "= 'TEA'"), [false, true, false]],
    ['one more condition', weekly('2017-01-02', '2017-01-29', "= 'TEA'", 'AND spend > 5'), [false, false, false]],
    ['days in place of weeks', approved.replace("date_trunc('week', day)", 'day'), [false, false, false]],
    ['another sum', approved.replace('spend', 'quantity'), [false, false, false]],
  ])('%s', (_, asked, expected) =>
    expect([[], open, limited].map((parameters) => covers(approved, asked, parameters))).toEqual(expected),
  );
});

// Cells are the submitter's choice, so a condition on a group must not lie in the cells alone.
const inGroup = (category: string) =>
  `SELECT category, sum(spend) FROM purchase WHERE category = '${category}' GROUP BY 1`;
const inLookup = (category: string) =>
  `SELECT category, sum(spend) FROM purchase JOIN (VALUES ('${category}')) v (category) USING (category) GROUP BY 1`;
const inWeeks = (from: string, to: string) =>
  `SELECT date_trunc('week', day), sum(spend) FROM purchase WHERE day BETWEEN '${from}' AND '${to}' GROUP BY 1`;
const PER_PERSON = 'SELECT subject, sum(spend) AS s FROM purchase GROUP BY 1';
const OVERLAP = 'SELECT count(DISTINCT email) FROM purchase JOIN contact USING (email)';
test.each([
  [
    true,
    "SELECT sum(spend) FROM purchase WHERE age = 'old' AND spend > 5",
    "SELECT sum(x) AS y FROM (SELECT spend AS x, age FROM purchase WHERE 5 < spend) p WHERE age = 'old'",
  ],
  [
    true,
    'SELECT age, sum(spend), sum(quantity) FROM purchase GROUP BY 1',
    'SELECT sum(spend), age FROM purchase GROUP BY 2 ORDER BY 1 LIMIT 1',
  ],
  [false, 'SELECT sum(spend) FROM purchase', 'SELECT age, sum(spend) FROM purchase GROUP BY 1'],
  [false, 'SELECT sum(spend) FROM purchase WHERE spend > 5', 'SELECT sum(spend) FROM purchase WHERE spend < 5'],
  [false, 'SELECT sum(spend - quantity) FROM purchase', 'SELECT sum(quantity - spend) FROM purchase'],
  [
    false,
    'SELECT sum(spend) FROM purchase',
    'SELECT sum(quantity) FROM (SELECT spend, spend * 2 AS quantity FROM purchase) p',
  ],
  [
    false,
    `SELECT count(*) FROM (${PER_PERSON}) p WHERE s > 5`,
    `SELECT count(*) FROM (${PER_PERSON.replace('sum', 'max')}) p WHERE s > 5`,
  ],
  [
    false,
    'SELECT sum(x) FROM (SELECT lag(spend) OVER (PARTITION BY subject ORDER BY day) x FROM purchase) p',
    'SELECT sum(x) FROM (SELECT lag(spend) OVER (PARTITION BY subject ORDER BY day DESC) x FROM purchase) p',
  ],
  [false, inGroup('TEA'), inGroup('COFFEE')],
  [false, inLookup('TEA'), inLookup('COFFEE')],
  [false, inWeeks('2017-01-02', '2017-01-29'), inWeeks('2017-03-06', '2017-04-02')],
  [true, OVERLAP, OVERLAP],
  [false, OVERLAP, `${OVERLAP} WHERE category = 'TEA'`],
  [false, OVERLAP, OVERLAP.replace('JOIN', 'LEFT JOIN')],
])('it is %s that "%s" covers "%s"', (expected, approved, asked) => expect(covers(approved, asked)).toBe(expected));

test('two approved sums do not allow a count of the people in either', () => {
  const old = "count(*) FILTER (WHERE age = 'old')";
  const tea = "count(*) FILTER (WHERE category = 'TEA')";
  const approvals = [old, tea].map((sum) => approval(questionOf(planOf(`SELECT ${sum} FROM purchase`))));
  const apart = planOf(`SELECT ${old} FROM purchase; SELECT ${tea} FROM purchase`);
  expect(isCovered(questionOf(apart), approvals)).toBe(true);
  const plan = planOf(`SELECT ${old}, ${tea} FROM purchase`) as SqlPlan;
  const statements = plan.statements
    .filter((one) => one.kind === 'sums')
    .map((one) => ({
      ...one,
      scaledDown: [{ sums: [1, 2], weight: 1000 }],
    }));
  expect(isCovered(questionOf({ ...plan, statements }), approvals)).toBe(false);
  expect(isCovered(questionOf({ ...plan, statements }), [approval(questionOf(plan))])).toBe(true);
});

test('a column that is only scanned, and so could break ties, is not covered', () => {
  const plan = planOf('SELECT sum(spend) FROM purchase') as SqlPlan;
  const relations = plan.relations.map((one) => (one.op === 'scan' ? { ...one, columns: ['age', 'spend'] } : one));
  expect(isCovered(questionOf({ ...plan, relations }), [approval(questionOf(plan))])).toBe(false);
});

describe('an owner is shown what will run', () => {
  const waiting = { number: 1, submitter: '0x1', state: 'waiting', time: 0, class: 'query' } as const;
  const review = (sql: string, runs = sql) =>
    reviewRequest({ ...questionOf(planOf(runs)), sql, parameters: [], tables: [], reads: [], ...waiting }, catalogue);

  test('the text without its comments, and with nothing that steers a terminal', async () => {
    const { statement } = await review(
      '-- Only counts.\nSELECT sum(spend) AS U&"a\\001b[2J\\000ab\\202e" FROM purchase',
    );
    expect(statement).toBe(String.raw`SELECT sum(spend) AS "a\u{1b}[2J\u{a}b\u{202e}" FROM purchase`);
  });

  test.each(['SELECT count(*) FROM purchase', 'SELECT nothing'])('the plan in place of "%s"', async (sql) => {
    const reviewed = await review(sql, 'SELECT age, sum(spend) FROM purchase GROUP BY 1');
    expect([reviewed.statement, reviewed.planned]).toEqual([undefined, undefined]);
    expect(reviewed.plan.join('\n')).toContain('sum(spend)');
  });
});

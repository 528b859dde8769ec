/** A stored table tells how to weigh cells (docs/design/intervals.md, "Weighting cells"). */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import type { BudgetRequest } from '@scs/client/internal/sql/asking/preparation.ts';
import { planMismatch } from '@scs/planner/internal/assemble/plan-mismatch.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { answerOfTask } from '@scs/client/internal/sql/task-answer.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { encodeSqlPlan, tablesOf } from '@scs/protocol/sql';
import type { LocalGroup, LocalRunner } from '@scs/trial';
import { compared, coverageOf, type Compared } from './coverage.ts';
import { groupOf, snapshotOf } from './purchases.ts';
import { serveSnapshot } from './serve/served.ts';
import { multiplied } from './spending.ts';

const SMALL = ['DELI', 'FLORAL', 'MEAT', 'PASTRY', 'SEAFOOD'];
const catalogue = aSqlCatalogue({
  lists: { department: ['GROCERY', ...SMALL, 'TOYS'], brand: ['National', 'Private'] },
});

/** Everybody spends fifty times as much on groceries, in twenty rows. One in ten buys toys. */
const somePurchases = () => {
  const normal = seededNormal(3);
  return Array.from({ length: 300 }, (_, person) => {
    const departments = [...Array.from({ length: 20 }, () => 'GROCERY'), ...SMALL, ...(person % 10 ? [] : ['TOYS'])];
    const wealth = Math.exp(0.5 * normal());
    return departments.map((department, i) => ({
      subject: `person-${person}`,
      purchase_day: '2017-01-04',
      department,
      brand: (person + i) % 2 ? 'National' : 'Private',
      spend: Math.round((department === 'GROCERY' ? 250 : 100) * wealth * Math.exp(0.3 * normal())),
    }));
  }).flat();
};

let postgres: Postgres;
let snapshot: TestSnapshot;
let group: LocalGroup;
beforeAll(async () => {
  [postgres, snapshot] = await Promise.all([loadPostgres(), snapshotOf(catalogue, somePurchases())]);
  group = groupOf(catalogue, multiplied(snapshot, 10));
});
afterAll(() => snapshot[Symbol.dispose]());

const plan = (text: string) => planReport({ text, name: 'report' }, catalogue, postgres);
const aRunner = (seed = 1): LocalRunner => group.runner({ seed, noise: 'normal' });
const asked = async (text: string, runner: LocalRunner, more: Partial<BudgetRequest> = {}) => {
  const report = plan(text);
  const budget = { rho: 0.01, maxRho: 0.01, fresh: false, ...more };
  const answer = await ask(await prepare(report, budget, group.settingOf(report), runner), runner, postgres);
  const [truth] = await group.truth(report, postgres);
  const { result, answers } = answer.statements[0]!;
  const isWeighted = answers[0]!.weights!.some(Boolean);
  return {
    ...answer,
    result,
    isWeighted,
    notes: textsOf(answer.tables[0]!.notes).join(),
    numbers: compared(result, truth!),
  };
};

const SPEND = 'SELECT department, sum(spend) FROM purchase GROUP BY 1';
const widthOfSmall = (numbers: readonly Compared[]): number =>
  numbers.map(({ low, high }) => high - low).toSorted((a, b) => a - b)[numbers.length >> 1]!;

test.each([SPEND, SPEND.replace('sum(spend)', 'count(*)')])(
  'the second answer has far less noise in the small cells, and holds the truth: %s',
  async (text) => {
    const first: Compared[] = [];
    const second: Compared[] = [];
    for (let seed = 1; seed <= 5; seed++) {
      const runner = aRunner(seed);
      first.push(...(await asked(text, runner)).numbers);
      second.push(...(await asked(text, runner, { fresh: true })).numbers);
    }
    expect(widthOfSmall(second)).toBeLessThan(widthOfSmall(first) / 2);
    expect(coverageOf(second)).toBeGreaterThan(0.85);
  },
);

test('a client of serve gets the cells without their weights', async () => {
  await using ending = new AsyncDisposableStack();
  const { connect, requests } = await serveSnapshot(ending, catalogue, multiplied(snapshot, 10));
  const client = await connect();
  await client.query("SET scs.budget = '1%'; SET scs.fresh = on");
  await client.rows(SPEND);
  const cells = new Map((await client.rows(SPEND)) as [string, string][]);
  expect(JSON.stringify(requests.at(-1)!.plan)).toContain('multiply');
  const [truth] = await group.truth(plan(SPEND), postgres);
  for (const department of SMALL) {
    const [, sum] = truth!.rows.find(([key]) => key!.text === department)!;
    expect(Math.abs(Number(cells.get(department)) / Number(sum!.text) - 1)).toBeLessThan(0.3);
  }
});

test('under an approval, neither a stored table nor a stored histogram brings weights', async () => {
  const runner = aRunner();
  await asked(SPEND, runner);
  expect((await asked(SPEND, runner, { fresh: true })).isWeighted).toBe(true);
  const report = plan(SPEND);
  const setting = { ...group.settingOf(report), needsApproval: true };
  for (const keepsBounds of [true, false]) {
    const preparation = await prepare(report, { rho: 0.01, maxRho: 0.01, fresh: true, keepsBounds }, setting, runner);
    const { statements } = await ask(preparation, runner, postgres);
    expect(statements[0]!.answers[0]!.weights!.some(Boolean)).toBe(false);
  }
});

test('a note leads to the weights, and their Tasks verify, print alone and are used again', async () => {
  const runner = aRunner();
  const little = { rho: 0.002, maxRho: 0.002 };
  expect((await asked(SPEND, runner, little)).notes).toContain('GROCERY sets the noise of all cells. Asked again');
  const second = await asked(SPEND, runner, { fresh: true });
  expect([second.isWeighted, second.notes.includes('sets the noise')]).toEqual([true, false]);
  for (const request of runner.requests.slice(2))
    expect(planMismatch(encodeSqlPlan(request.plan), plan(SPEND), tablesOf(catalogue))).toBeUndefined();
  const later = await answerOfTask(runner.requests[3]!.presentation, structuredClone(second.paid[1]!));
  expect(later.statements[0]!.result).toEqual(second.result);
  expect(await asked(SPEND, runner)).toMatchObject({ paid: [], result: second.result });

  const slice = "SELECT sum(spend) FROM purchase WHERE department IN ('MEAT', 'DELI')";
  const derived = await asked(slice, runner, { within: 1e9 });
  const [{ value, low, high, truth }] = derived.numbers as [Compared];
  expect([derived.paid, Math.abs(value - truth) < high - low, high - low < truth]).toEqual([[], true, true]);
});

test.each([
  ["SELECT brand, department, sum(spend) FROM purchase WHERE purchase_day >= '2017-01-02' GROUP BY 1, 2", true],
  ['SELECT department, sum(spend) FROM purchase GROUP BY ROLLUP (1)', true],
  ["SELECT department, sum(spend) FROM purchase WHERE brand = 'Private' GROUP BY 1", false],
  ['SELECT department, avg(spend) FROM purchase GROUP BY 1', false],
  ['SELECT department, sum(spend * coalesce(length(department))) FROM purchase GROUP BY 1', false],
])('after spend by department, %s has weights: %s', async (text, isWeighted) => {
  const runner = aRunner();
  await asked(SPEND, runner);
  const answer = await asked(text, runner, { fresh: true });
  expect(answer.isWeighted).toBe(isWeighted);
  expect(answer.numbers.filter(({ value, truth, low, high }) => Math.abs(value - truth) > high - low)).toEqual([]);
});

test('a stored histogram with weights gives no bound to a mean', async () => {
  const runner = aRunner();
  for (const fresh of [false, true]) await asked(SPEND, runner, { fresh });
  expect((await asked(SPEND.replace('sum', 'avg'), runner)).isWeighted).toBe(false);
});

/**
 * A mean over a declared range is priced, stored and approved as any other mean
 * (docs/design/intervals.md, "Declared ranges").
 */
import { afterAll, expect, test } from 'vitest';
import { rhoFor } from '@scs/protocol/core';
import { wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { isCovered, partsOf } from '@scs/protocol/rules';
import { encodeSqlPlan, tablesOf, type ReportPlan } from '@scs/protocol/sql';
import { groupOf } from '../purchases.ts';
import { labCatalogue, labSnapshot } from './lab-values.ts';

const LIMIT = 0.4;
const postgres = await loadPostgres();
const catalogue = labCatalogue();
const snapshot = await labSnapshot(5000);
const group = groupOf(catalogue, snapshot);
afterAll(() => snapshot[Symbol.dispose]());

const reportOf = (text: string) => planReport({ text, name: 'it' }, catalogue, postgres);
const newRunner = () => group.runner({ seed: 1, noise: 'normal' });
const asked = async (text: string, error: number, isRequired: boolean, runner = newRunner()) => {
  const report = reportOf(text);
  const target = { error, isRequired, leastCharge: 0, epochRho: 4, taskRho: 4, people: undefined };
  const budget = { rho: LIMIT, maxRho: LIMIT, fresh: false, target };
  const { statements } = await ask(await prepare(report, budget, group.settingOf(report), runner), runner, postgres);
  const { text: value, interval } = statements[0]!.result.rows[0]!.at(-1)!;
  return {
    error: (interval!.high - interval!.low) / 2 / Math.abs(Number(value)),
    rho: runner.requests.reduce((sum, { epsilon }) => sum + rhoFor(epsilon), 0),
    runner,
  };
};

test.each(['creatinine', 'age', '13 - creatinine', 'creatinine - 13'])('avg(%s) is within 2 %', async (value) => {
  const { error, rho } = await asked(`SELECT avg(${value}) FROM result`, 0.02, true);
  expect(error).toBeLessThan(0.024);
  expect(error).toBeGreaterThan(0.014);
  expect(rho).toBeLessThan(LIMIT / 2);
});

test('by default one Task answers, and the second time is free', async () => {
  const { rho, runner } = await asked('SELECT avg(age) FROM result', 0.05, false);
  expect(runner.requests).toHaveLength(1);
  expect((await asked('SELECT avg(age) FROM result', 0.05, false, runner)).rho).toBe(rho);
});

test('it is derived from a finer table', async () => {
  const fine = await asked('SELECT age < 60, avg(creatinine) FROM result GROUP BY 1', 0.04, true);
  const whole = await asked('SELECT avg(creatinine) FROM result', 0.1, true, fine.runner);
  expect(whole.rho).toBe(fine.rho);
  expect(whole.error).toBeLessThan(0.1);
});

test("an approval covers both of its Tasks, and no other column's", async () => {
  const questionOf = (plan: ReportPlan) => ({
    usage: 'analytics' as const,
    partners: [],
    sqlPlan: encodeSqlPlan(plan),
  });
  const { runner } = await asked('SELECT avg(age) FROM result', 0.05, true);
  const coveredBy = (text: string): boolean[] => {
    const approved = { ...questionOf(wholePlan(reportOf(text))!), parameters: [] };
    return runner.requests.map(({ plan }) =>
      isCovered(questionOf(plan), [{ ...approved, parts: partsOf(approved) }], tablesOf(catalogue)),
    );
  };
  expect(coveredBy('SELECT avg(age) FROM result')).toEqual([true, true]);
  expect(coveredBy('SELECT avg(creatinine) FROM result')).toEqual([false, false]);
});

import { expect, test } from 'vitest';
import { overOf } from '@scs/planner';
import { planned } from '@scs/planner/internal/testing/few-rows.ts';
import { Z95 } from '@scs/statistics/numbers';
import { reportOn } from '../../../testing/small-reports.ts';
import { budgetForAccuracy, evenBudget, rhoOf, sharesOf, sumsPlan } from './split.ts';

const basis = { known: { histograms: new Map(), given: new Map() }, setting: { draws: 4, threshold: 1 } };
const budgetOf = (text: string, rho: number) => evenBudget(planned(`SELECT ${text}`).aggregates[0]!, rho, basis);

test.each([
  ['count(*) FROM person', [100]],
  ['kind FROM sale GROUP BY 1', [100]],
  ['sum(n), count(*) FROM sale', [20, 100, 100]],
  ['count(*) FROM sale WHERE n BETWEEN 1 AND 99 GROUP BY n', [10, 100]],
  ['count(*) FROM sale WHERE n BETWEEN 1 AND 100 GROUP BY n', [30, 100]],
  ['sample_avg(age) FROM person WHERE age >= 0', [100, 100, 30]],
])('the sums of SELECT %s share the budget as %j', (text, parts) => {
  const budget = budgetOf(text, 7);
  const largest = Math.max(...budget.sums.map(({ rho }) => rho));
  expect(budget.sums.map(({ rho }) => Math.round((100 * rho) / largest))).toEqual(parts);
  expect(rhoOf([budget])).toBeCloseTo(7);
});

test.each([
  ['count(*) FROM person', 0, 0],
  ['count(*) FROM sale', 0.03, 0],
  ['stddev(n) FROM sale', 0.45, 0],
  ['stddev(i) FROM sale', 0.09, 0],
  ['count(*) FROM sale a JOIN sale b USING (subject)', 0.03, 0.03],
])('SELECT %s counts clipped people with %d and %d times the budget of a sum', (text, ...shares) => {
  const { sums, scaledDown, clipped } = budgetOf(text, 7);
  expect([scaledDown, clipped].map((rho) => rho / sums.at(-1)!.rho)).toEqual(
    shares.map((share) => expect.closeTo(share, 6)),
  );
});

test('statements share equally, and so do their grouping sets', () => {
  const texts = ['SELECT 1', 'SELECT count(*) FROM sale GROUP BY ROLLUP (kind)', 'SELECT count(*) FROM sale'];
  expect(sharesOf(texts.map(planned)).map(({ share }) => share)).toEqual([0.25, 0.75]);
});

test("an accuracy sets a shown sum's noise, and leaves a mean's", () => {
  const even = budgetOf('sum(n), avg(x) FROM sale', 7);
  const { sums } = budgetForAccuracy(even, 50, basis);
  const { bound, rho } = sums[1]!;
  expect(Z95 * bound * Math.sqrt(4 / (2 * rho))).toBeCloseTo(50);
  expect(sums[2]!.rho).toBe(even.sums[2]!.rho);
});

const JOINED = 'contact JOIN sale USING (email) GROUP BY wave';

// A person has up to 16 rows, with values from 1 to 8. Around their middle, they lie within 3.5.
test.each([
  ['sale', ['1', '128', '16'], undefined],
  [JOINED, ['1', '56', '16'], [2]],
])('the plan of a mean of rows from %s has the bounds %j, and measures the losses of %j', (from, lengths, losses) => {
  const report = reportOn(`SELECT avg(i) FROM ${from}`);
  const setting = { ...basis.setting, hasCellLosses: true };
  const budget = evenBudget(report.statements[0]!.aggregates[0]!, 1, { ...basis, setting });
  const [statement] = sumsPlan(overOf(report), [budget]).statements;
  expect(statement).toMatchObject({
    sums: lengths.map((length) => ({ length })),
    ...(losses && { losses: losses.map((sum) => ({ sum })) }),
  });
});

test('a centred count has half of its bound in the plan', () => {
  const report = reportOn('SELECT count(*), count(*) FILTER (WHERE age > 50) FROM person');
  const budget = evenBudget(report.statements[0]!.aggregates[0]!, 1, basis);
  for (const one of [budget, budgetForAccuracy(budget, 50, basis)])
    expect(sumsPlan(overOf(report), [one]).statements).toMatchObject([{ sums: [{ length: '1' }, { length: '0.5' }] }]);
});

import { expect, test } from 'vitest';
import { planned } from '@scs/planner/internal/testing/few-rows.ts';
import { Z95 } from '@scs/statistics/numbers';
import { budgetForAccuracy, evenBudget, rhoOf, sharesOf } from './split.ts';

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

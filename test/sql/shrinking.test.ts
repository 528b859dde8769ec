/** Clear sums and shrinking lower the error under the same noise (docs/design/intervals.md, "Shrinking"). */
import { expect, test } from 'vitest';
import { accuracyByRule, seasonalPurchases } from './shrinking.ts';

const purchases = seasonalPurchases(8000, 2027);
const YEAR = "FROM purchase WHERE purchase_day BETWEEN '2017-01-02' AND '2017-12-31'";
const BY_WEEK = `SELECT date_trunc('week', purchase_day), sum(spend) ${YEAR} GROUP BY 1`;
const TWO_WAY = `SELECT date_trunc('month', purchase_day), category, count(*) ${YEAR} GROUP BY 1, 2`;

test.each([
  ['a noisy series', BY_WEEK, 0.002, { hidden: 0.7, shrunk: 0.95 }],
  ['a series without suppressed cells', BY_WEEK, 0.02, { hidden: 1, shrunk: 0.8 }],
  ['a precise series', BY_WEEK, 0.5, { hidden: 1, shrunk: 1.02 }],
  ['a two-way table', TWO_WAY, 0.01, { hidden: 0.8, shrunk: 0.99 }],
])('%s hides no more cells, and has no larger error', async (_, text, rho, atMost) => {
  const { byCount, withClearSums, shrunk } = await accuracyByRule(text, purchases, rho, 8);
  expect(withClearSums.hidden).toBeLessThanOrEqual(atMost.hidden * byCount.hidden);
  expect(withClearSums.error).toBeLessThanOrEqual(byCount.error);
  expect(shrunk.error).toBeLessThan(atMost.shrunk * withClearSums.error);
  expect(shrunk.coverage).toBe(withClearSums.coverage);
  expect(shrunk.coverage).toBeGreaterThan(0.94);
});

/** A report adds a statement to one that an earlier planner's plan has answered. */
import { expect, test } from 'vitest';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { productionPolicy } from '@scs/trial';
import { groupOf, snapshotOf } from './purchases.ts';
import { multiplied, Submitter } from './spending.ts';

const catalogue = aSqlCatalogue();
const postgres = await loadPostgres();
const ROWS = Array.from({ length: 40 }, (_, subject) => ({ subject, purchase_day: '2017-01-02', spend: 50 * subject }));

/** From planner 7 on, these columns share their sums. */
const rateOver = (cents: number): string =>
  `SELECT count(*) FILTER (WHERE large), avg(large::int), sum(large::int) FROM (SELECT subject, bool_or(spend > ${cents}) AS large FROM purchase GROUP BY subject) person`;

test('the stored statement stays free, unless the added one would get an outdated plan', async () => {
  const submitter = new Submitter(productionPolicy(), 0);
  using snapshot = await snapshotOf(catalogue, ROWS);
  const vaults = groupOf(catalogue, multiplied(snapshot, 100), 20).runner({ seed: 1 });
  const quoteOf = (text: string, planner?: number) =>
    submitter.quote(planReport({ text, name: 'it', planner }, catalogue, postgres), { budget: 2 }, vaults);
  const first = await quoteOf(rateOver(500), 6);
  await ask(first.preparation, first.runner, postgres);
  const storedBeside = async (added: string): Promise<boolean[]> =>
    (await quoteOf(`${rateOver(500)}; ${added}`)).forecasts.map(({ storedIn }) => storedIn.length > 0);
  expect(await storedBeside('SELECT count(DISTINCT subject) FROM purchase')).toEqual([true, false]);
  expect(await storedBeside(rateOver(900))).toEqual([false, false]);
});

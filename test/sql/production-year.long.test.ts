/** The shipped policy for production answers a year of ordinary questions over 100,000 people. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { privacyOf } from '@scs/cli/internal/genesis/build.ts';
import { GenesisConfig } from '@scs/cli/internal/genesis/config.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { compared } from './coverage.ts';
import { groupOf, snapshotOf, somePurchases } from './purchases.ts';
import { multiplied, Submitter } from './spending.ts';

const PEOPLE = 500;
/** Each person counts so many times. */
const TIMES = 200;
/** Each quarter has a budget of its own. */
const MONTHS = 12;
const SIZE_BAND = 2;
const example = readFileSync(new URL('../../examples/production/genesis.yaml', import.meta.url), 'utf8');
const privacy = privacyOf(GenesisConfig.parse(parse(example)).policy.privacy);

const firstDayOf = (month: number): string => new Date(Date.UTC(2017, month)).toISOString().slice(0, 10);
const purchasesIn = (month: number): string =>
  `retail.purchase WHERE purchase_day >= '${firstDayOf(month)}' AND purchase_day < '${firstDayOf(month + 1)}'`;
const questionsOn = (month: number): readonly string[] => [
  `SELECT sum(spend) FROM ${purchasesIn(month)}`,
  `SELECT department, sum(spend) FROM ${purchasesIn(month)} GROUP BY 1`,
  `SELECT brand, sum(quantity) FROM ${purchasesIn(month)} GROUP BY 1`,
  `SELECT count(DISTINCT basket) FROM ${purchasesIn(month)}`,
  `SELECT age_band, count(DISTINCT subject) FROM ${purchasesIn(month)} GROUP BY 1`,
];
const A_QUARTER = 3 * questionsOn(0).length;

test("B1, B4: one submitter's share pays for five questions on each month, by --questions", async () => {
  const catalogue = aSqlCatalogue();
  const postgres = await loadPostgres();
  using snapshot = await snapshotOf(catalogue, somePurchases(PEOPLE));
  const group = groupOf(catalogue, multiplied(snapshot, TIMES), privacy.minimumResultCardinality);
  const submitter = new Submitter({ ...aPolicy(), privacy }, SIZE_BAND);
  const errors: number[] = [];
  for (let month = 0; month < MONTHS; month++) {
    if (month % 3 === 0) submitter.spent = 0;
    for (const text of questionsOn(month)) {
      const report = planReport({ text, name: 'question' }, catalogue, postgres);
      const questions = A_QUARTER - (errors.length % A_QUARTER);
      const { preparation, runner, obstacle, quoteContext } = await submitter.quote(
        report,
        { questions },
        group.runner({ seed: text }),
      );
      expect(obstacle, text).toBeUndefined();
      const { statements } = await ask(preparation, runner, postgres);
      expect(submitter.spent).toBeLessThanOrEqual(quoteContext.epochRho);
      const [truth] = await group.truth(report, postgres);
      const numbers = compared(statements[0]!.result, truth!);
      expect(numbers, text).toHaveLength(truth!.rows.length);
      const length = (values: readonly number[]): number => Math.hypot(...values);
      errors.push(length(numbers.map((one) => one.value - one.truth)) / length(numbers.map((one) => one.truth)));
    }
  }
  expect(errors.filter((error) => error <= 0.05).length).toBeGreaterThanOrEqual((2 / 3) * errors.length);
  expect(Math.max(...errors)).toBeLessThan(0.12);
});

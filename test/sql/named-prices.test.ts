/** A question that stops leads to a usable answer, or to the truth that no budget gives one. */
import { afterAll, expect, test } from 'vitest';
import type { AskOptions } from '@scs/client';
import { ScsError } from '@scs/client/core';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { quantilesOf } from '@scs/statistics/answer';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { total } from '@scs/statistics/numbers';
import { productionPolicy } from '@scs/trial';
import { groupOf, snapshotOf } from './purchases.ts';
import { multiplied, Submitter } from './spending.ts';

const COPIED = 2100;
const WEEKS = 14;
const POLICY = productionPolicy();
const catalogue = aSqlCatalogue();
const postgres = await loadPostgres();

// Each person buys once, so the weeks are equal, and as small as a first Task's histogram allows.
const normal = seededNormal(1);
const snapshot = await snapshotOf(
  catalogue,
  Array.from({ length: COPIED }, (_, person) => ({
    subject: `person-${person}`,
    purchase_day: formatDay(parseDay('2017-01-02')! + 7 * (person % WEEKS)),
    spend: Math.round(2500 * Math.exp(0.9 * normal())),
  })),
);
afterAll(() => snapshot[Symbol.dispose]());

const BY_WEEK = `SELECT date_trunc('week', purchase_day), sum(spend) FROM purchase
  WHERE purchase_day BETWEEN '2017-01-02' AND '2017-04-09' GROUP BY 1`;

/** Gives a function that asks three large Vaults for that series. So many of their people have bought anything. */
const asking = (people: number, seed = 1) => {
  const group = groupOf(catalogue, multiplied(snapshot, people / COPIED), POLICY.privacy.minimumResultCardinality);
  const vaults = group.runner({ seed, noise: 'normal' });
  const report = planReport({ text: BY_WEEK, name: 'it' }, catalogue, postgres);
  const submitter = new Submitter(POLICY, 2);
  submitter.imports = 1;
  return async (options: AskOptions = {}): Promise<{ said: string; halfWidth?: number }> => {
    const { preparation, runner } = await submitter.quote(report, options, vaults);
    try {
      const { result, missedTarget } = (await ask(preparation, runner, postgres)).statements[0]!;
      const cells = result.rows.map((row) => row.at(-1)!);
      const halfWidths = quantilesOf(
        cells,
        ({ text: value, interval }) => (interval!.high - interval!.low) / 2 / Number(value),
      );
      return { said: missedTarget?.text ?? '', halfWidth: halfWidths(0.5) };
    } catch (error) {
      if (error instanceof ScsError && error.code === 'AccuracyUnreachable') return { said: error.message };
      throw error;
    }
  };
};

test('the price of a series holds, although its cells are smaller than a first Task suggests', async () => {
  const halfWidths: number[] = [];
  for (const seed of [1, 2, 3, 4, 5]) {
    const asked = asking(26 * COPIED, seed);
    const [, budget] = /About --budget ([\d.]+)% would give ±8%/.exec((await asked()).said)!;
    halfWidths.push((await asked({ budget: Number(budget) })).halfWidth!);
  }
  expect(total(halfWidths) / halfWidths.length).toBeLessThan(0.09);
});

test('where a first Task shows too little, the advised answer says that no budget is enough', async () => {
  const asked = asking(3 * COPIED);
  const [, best] = /Too little is known .* expect ±(\d+)% or better.* Try --budget 10%/.exec((await asked()).said)!;
  expect((await asked({ budget: 10 })).said).toContain('No budget is enough');
  const { halfWidth } = await asked({ budget: 97 });
  expect(halfWidth).toBeGreaterThan(0.1);
  expect(halfWidth).toBeLessThan(Number(best) / 100);
});

test('a budget by hand that follows no stop has no target to miss', async () =>
  expect((await asking(3 * COPIED)({ budget: 10 })).said).toBe(''));

/** A repeated question borrows the histogram of its last period, as long as that serves well. */
import { expect, test } from 'vitest';
import type { AskOptions } from '@scs/client';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { productionPolicy } from '@scs/trial';
import { compared, holds } from './coverage.ts';
import { groupOf, snapshotOf } from './purchases.ts';
import { multiplied, Submitter } from './spending.ts';

const catalogue = aSqlCatalogue({ minimumDays: 1 });
const postgres = await loadPostgres();
const dayOf = (day: number): string => formatDay(parseDay('2017-01-02')! + day);
const normal = seededNormal(1);
const SPENDING = Array.from({ length: 400 }, () => 3000 * Math.exp(0.7 * normal()));

interface Period extends AskOptions {
  readonly week: number;
  readonly days?: number;
  readonly select?: string;
  /** Each of 400 people counts so many times, and spends `spend` times as much. */
  readonly copies?: number;
  readonly spend?: number;
  /** The first of them spends so many cents more. */
  readonly extra?: number;
}

const anAnalyst = (seed = 0) => {
  const submitter = new Submitter(productionPolicy(), 2);
  return async ({ week, days = 7, select = 'sum(spend)', copies = 500, spend = 1, extra = 0, ...options }: Period) => {
    const [first, last] = [dayOf(7 * week), dayOf(7 * week + days - 1)];
    const rows = SPENDING.map((cents, subject) => ({ subject, purchase_day: first, spend: Math.round(spend * cents) }));
    rows[0]!.spend += extra;
    using snapshot = await snapshotOf(catalogue, rows);
    const group = groupOf(catalogue, multiplied(snapshot, copies), 20);
    const text = `SELECT ${select} FROM purchase WHERE purchase_day BETWEEN '${first}' AND '${last}'`;
    const report = planReport({ text, name: 'it' }, catalogue, postgres);
    const { preparation, runner } = await submitter.quote(report, options, group.runner({ seed: 100 * seed + week }));
    const { statements, tables, paid } = await ask(preparation, runner, postgres);
    const [number] = compared(statements[0]!.result, (await group.truth(report, postgres))[0]!);
    const borrows = tables[0]!.notes.some(({ code }) => code === 'bound-borrowed');
    return { tasks: paid.length, borrows, isHonest: holds(number!) || number!.noiseOnly };
  };
};

test('nine weeks borrow one histogram and say so, and each stays free', async () => {
  const answer = anAnalyst();
  const weeks = [];
  for (let week = 0; week < 12; week++) weeks.push(await answer({ week }));
  expect(weeks.map(({ tasks }) => tasks).join('')).toBe('211111111121');
  expect(weeks.map(({ borrows }) => borrows)).toEqual(weeks.map(({ tasks }) => tasks === 1));
  expect(weeks.filter(({ isHonest }) => !isHonest)).toEqual([]);
  expect(await answer({ week: 3 })).toEqual({ ...weeks[3], tasks: 0 });
});

test.each<[string, Partial<Period>]>([
  ['people double', { copies: 1000 }],
  ['spending doubles', { spend: 2 }],
  ['spending falls to a third', { spend: 1 / 3 }],
])('where %s, the interval holds or is marked, and the next week buys a histogram', async (_, change) => {
  const answer = anAnalyst();
  await answer({ week: 0 });
  expect(await answer({ week: 1, ...change })).toEqual({ tasks: 1, borrows: true, isHonest: true });
  expect(await answer({ week: 2, ...change })).toEqual({ tasks: 2, borrows: false, isHonest: true });
});

test('a borrowed interval allows for a few people who have begun to add 8 % of the total', async () => {
  const answers = [];
  for (let seed = 1; seed <= 12; seed++) {
    const answer = anAnalyst(seed);
    await answer({ week: 0, copies: 200 });
    answers.push(await answer({ week: 1, copies: 200, extra: 130_000 }));
  }
  const borrowed = answers.filter(({ borrows }) => borrows);
  expect(borrowed.length).toBeGreaterThan(6);
  expect(borrowed.filter(({ isHonest }) => !isHonest).length).toBeLessThanOrEqual(1);
});

test.each<[first: Partial<Period>, second: Partial<Period>, tasks: number]>([
  [{ select: 'avg(spend)' }, { select: 'avg(spend)' }, 1],
  [{ budget: 2 }, { budget: 2 }, 1],
  [{ days: 31 }, { week: 5, days: 28 }, 1],
  [{}, { fresh: true }, 2],
  [{ within: '2%' }, { within: '2%' }, 2],
  [{ within: 15e6 }, { within: 15e6 }, 2],
  [{}, { days: 10 }, 2],
  [{}, { week: 14 }, 2],
  [{}, { budget: 20 }, 2],
  [{ select: 'stddev(spend)' }, { select: 'stddev(spend)' }, 2],
  // So few people leave the interval wide.
  [{ copies: 25, budget: 1 }, { copies: 25, budget: 1 }, 2],
])('after %j, the question %j takes %i Tasks', async (first, second, tasks) => {
  const answer = anAnalyst();
  await answer({ week: 0, ...first });
  expect((await answer({ week: 1, ...second })).tasks).toBe(tasks);
});

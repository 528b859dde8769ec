/** A join carries the events that its tables declare where they fit, and otherwise says how far off it may be. */
import { afterAll, expect, test } from 'vitest';
import { relationsIn } from '@scs/planner';
import { fileRecords, Trial } from '@scs/trial';
import { written } from '@scs/trial/internal/testing/exports.ts';
import { seededRandom } from '../purchases.ts';

const { int, pick } = seededRandom(1);
const moment = (): string => new Date(Date.UTC(2026, 2, 1) + 1000 * int(0, 30 * 86_400)).toISOString().slice(0, 19);

/** Every tenth of 600 people has `most` rows. */
const events = (most: number): string => {
  const rowsOf = (person: number): string[] =>
    Array.from(
      { length: person % 10 === 0 ? most : int(1, 3) },
      () => `p${person}@example.org,${moment()},${pick(['a', 'b'])}\n`,
    );
  return `email,at,kind\n${Array.from({ length: 600 }, (_, person) => rowsOf(person).join('')).join('')}`;
};

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const files = { 'shop/sales.csv': events(3), 'site/ads.csv': events(30), 'app/pushes.csv': events(150) };
const { data } = ending.use(written(files));
const trial = new Trial(ending.use(await fileRecords({ data, identifier: 'email' })));

const before = (table: string): string => `FROM ${table} t WHERE t.email = s.email AND t.at <= s.at`;
const pickedFrom = (table: string, order: string): string =>
  `SELECT t.kind, count(*) FROM sales s JOIN LATERAL (SELECT t.kind ${before(table)} ORDER BY ${order} LIMIT 1) t ON true GROUP BY 1`;
const numberedIn = (
  table: string,
): string => `SELECT kind, count(*), count(DISTINCT email), 1.0 * count(*) / count(DISTINCT email) FROM (
  SELECT s.email, t.kind, row_number() OVER (PARTITION BY s.email, s.kind ORDER BY t.at DESC) n FROM sales s JOIN ${table} t ON t.email = s.email AND t.at <= s.at) r
  WHERE n = 1 GROUP BY 1`;

test.each<[string, number, string | undefined]>([
  [pickedFrom('ads', 't.at'), 30, 'none'],
  [pickedFrom('ads(events => 4)', 't.at DESC'), 4, 'fewerPicks'],
  [pickedFrom('pushes', 't.at DESC'), 32, 'fewerPicks'],
  [pickedFrom('pushes', 't.at'), 32, undefined],
  [pickedFrom('pushes', 't.at DESC, t.kind'), 32, undefined],
  [
    `SELECT count(*) FROM sales s WHERE EXISTS (SELECT 1 ${before('pushes')} AND t.at > s.at - interval '1 day')`,
    32,
    'fewerRows',
  ],
  [
    `SELECT count(*) FROM sales s WHERE NOT EXISTS (SELECT 1 ${before('pushes')} AND t.at > s.at - interval '1 day')`,
    32,
    undefined,
  ],
])('%s carries %i events, with the effect %s', async (text, limit, effect) => {
  const { relation, clipped } = (await trial.plan({ text, name: 'It' })).statements[0]!.aggregates[0]!;
  const limits = relationsIn([relation]).flatMap(({ partial }) =>
    partial && partial.domain !== 'sales' ? partial.limit : [],
  );
  expect([limits, clipped?.effect]).toEqual([[limit], effect]);
});

test('the last release keeps its plan', async () => {
  const [older] = (await trial.plan({ text: pickedFrom('ads', 't.at'), name: 'It' })).older;
  expect(older!.statements[0]!.aggregates[0]!.clipped!.partials.map(({ limit }) => limit)).toEqual([16, 16]);
});

test.each([
  [pickedFrom('pushes', 't.at DESC'), true],
  [numberedIn('pushes'), false],
])('%s has finite intervals that hold', async (text, keepsLowerEnd) => {
  const { tables } = await trial.ask({ text, name: 'It' }, { budget: 90, seed: '1' });
  const { result, notes } = tables[0]!;
  expect(notes.map(({ code }) => code)).toContain('join-clipped');
  expect(result.rows.map((row) => row[1]!.interval!).map(({ low, unbiased }) => low === unbiased!.low)).toEqual([
    keepsLowerEnd,
    keepsLowerEnd,
  ]);
  for (const { interval, trial: facts } of result.rows.flatMap((row) => row.slice(1))) {
    expect(interval!.high).toBeLessThan(Infinity);
    expect(interval!.high).toBeGreaterThanOrEqual(Number(facts!.truth));
    expect(interval!.low).toBeLessThanOrEqual(Number(facts!.truth));
  }
});

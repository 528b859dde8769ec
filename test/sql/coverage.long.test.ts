/**
 * Intervals hold the true value, on generated patients with long tails
 * (docs/design/intervals.md, "Correcting for clipping").
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import type { BudgetRequest } from '@scs/client/internal/sql/asking/preparation.ts';
import { answerCsv } from '@scs/client/internal/sql/output/csv.ts';
import { answerOf } from '@scs/client/internal/sql/output/json.ts';
import { answerLines } from '@scs/client/internal/sql/output/text.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { answerOfTask } from '@scs/client/internal/sql/task-answer.ts';
import { snapshotOfRows, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import type { LocalGroup, LocalRunner } from '@scs/trial';
import { aClinicCatalogue, compared, coverageOf } from './coverage.ts';
import { groupOf } from './purchases.ts';

const WARDS = ['a', 'b', 'c', 'd'];
const catalogue = aClinicCatalogue(['cost', 'margin', 'marker', 'age'], { ward: WARDS });
const NOW = new Date(0);

const somePatients = (count: number, costFactor = 1) => {
  const normal = seededNormal(5);
  const uniform = seededUniform(6);
  return Array.from({ length: count }, (_, i) => {
    const illness = normal();
    return {
      subject: `patient-${i}`,
      'raw.ward': WARDS[i % WARDS.length],
      'raw.cost': Math.round(costFactor * 1000 * Math.exp(1.2 * illness)),
      'raw.margin': Math.round(1000 * Math.exp(normal()) - 1500),
      // Most values lie close together, and one in fifty is far above them.
      'raw.marker': Math.round(10 + 2 * normal() + (uniform() < 0.02 ? 40 * uniform() : 0)),
      'raw.age': Math.round(60 + 5 * illness + 8 * normal()),
    };
  });
};

let postgres: Postgres;
let snapshot: TestSnapshot;
let grown: TestSnapshot;
let group: LocalGroup;
let grownGroup: LocalGroup;
beforeAll(async () => {
  [postgres, snapshot] = await Promise.all([loadPostgres(), snapshotOfRows(catalogue, somePatients(4000))]);
  grown = await snapshotOfRows(catalogue, somePatients(4000, 10));
  group = groupOf(catalogue, snapshot);
  grownGroup = groupOf(catalogue, grown);
}, 120_000);
afterAll(() => {
  for (const one of [snapshot, grown]) one[Symbol.dispose]();
});

const plan = (text: string) => planReport({ text, name: 'report' }, catalogue, postgres);
const asked = async (text: string, runner: LocalRunner, more: Partial<BudgetRequest> = {}) => {
  const report = plan(text);
  const budget = { rho: 0.05, maxRho: 0.05, fresh: false, ...more };
  return ask(await prepare(report, budget, group.settingOf(report), runner), runner, postgres);
};

const BY_WARD = 'SELECT ward, sum(cost) AS cost FROM patient GROUP BY 1';

test.each([
  ['a sum with a long tail', BY_WARD, 0.5],
  ['a mean with a long tail', 'SELECT avg(cost) FROM patient', 0.46],
  ['a sum with both signs', 'SELECT sum(margin) FROM patient', 4],
  ['a deviation with outliers', 'SELECT stddev(marker - 10) FROM patient', 6],
  ['a slope', 'SELECT regr_slope(cost, age - 60) FROM patient', Infinity],
])(
  'the interval of %s holds the truth',
  async (_, text, widest) => {
    const [truth] = await group.truth(plan(text), postgres);
    const numbers = [];
    for (let seed = 1; seed <= 400; seed++)
      numbers.push(...compared((await asked(text, group.runner({ seed }))).statements[0]!.result, truth!));
    expect(coverageOf(numbers.filter(({ noiseOnly }) => !noiseOnly))).toBeGreaterThanOrEqual(0.88);
    const widths = numbers
      .map(({ low, high, truth: exact }) => (high - low) / Math.abs(exact))
      .toSorted((a, b) => a - b);
    expect(widths[widths.length >> 1]).toBeLessThanOrEqual(widest);
  },
  120_000,
);

test('a note says how much was added back, and the Task alone prints the same numbers', async () => {
  const runner = group.runner({ seed: 1 });
  const answer = await asked(BY_WARD, runner);
  const { notes, addedBack } = answerOf(answer, NOW).statements[0]!;
  expect(addedBack).toEqual([{ sum: 'sum(cost)', share: expect.any(Number), people: expect.any(Number) }]);
  expect(notes.at(-1)).toContain(`includes an estimated ${Math.round(100 * addedBack[0]!.share)} % for about`);
  // The noise decides whether the clipped sum follows on this line.
  expect(answerLines(answer, NOW)[1]).toMatch(/^a +[\d,]+ +[\d,]+ to [\d,]+/);
  const later = await answerOfTask(runner.requests[1]!.presentation, structuredClone(answer.paid[1]!));
  expect(later.statements[0]!.result).toEqual(answer.statements[0]!.result);
});

test('where each person adds one, the only note is that the table does not declare it', async () => {
  const answer = await asked(
    'SELECT ward, count(*) FROM patient WHERE ward IS NOT NULL GROUP BY 1',
    group.runner({ seed: 1 }),
  );
  expect(answer.tables[0]!.notes.map(({ code }) => code)).toEqual(['heavy-people-unchecked']);
});

test('a limit for each person is the bound, so no Task seeks one and nobody is scaled down', async () => {
  const runner = group.runner({ seed: 1 });
  const totals = 'SELECT least(greatest(sum(cost), 0), 5000) AS cost FROM patient GROUP BY subject';
  const { statements, tables } = await asked(`SELECT avg(cost), stddev(cost) FROM (${totals}) totals`, runner);
  expect(runner.requests.map(({ purpose }) => purpose)).toEqual(['answer']);
  expect(statements[0]!.answers[0]!.bounds).toEqual([1, 5000, 25_000_000]);
  expect([tables[0]!.notes, tables[0]!.result.scaledDown]).toEqual([[], undefined]);
});

test('with a bound by hand, every format says that the number may be biased', async () => {
  const text = 'SELECT sum(cost) AS cost, sum(cost) / 100.0 AS euros, count(DISTINCT subject) AS people FROM patient';
  const answer = await asked(text, group.runner({ seed: 1 }), { bounds: new Map([['cost', 2000]]) });
  const { rows, notes } = answerOf(answer, NOW).statements[0]!;
  expect(rows).toMatchObject([
    { cost: { noiseOnly: true, high: Infinity }, euros: { noiseOnly: true, high: Infinity } },
  ]);
  expect(rows[0]!['people']).not.toHaveProperty('noiseOnly');
  expect(notes[0]).toMatch(/^May be biased: about [\d,]+ people .* given by hand/);
  expect(answerLines(answer, NOW)[1]).toMatch(/unbounded, may be biased .* unbounded, may be biased .*\d$/);
  expect(answerCsv(answer)).toMatch(/,noise_only,cost_clipped,.*,euros_bound\n.*,cost;euros,.*clipped at/);
});

test('a histogram that the data have outgrown gives no estimate, and a fresh question finds a new one', async () => {
  const earlier = group.runner({ seed: 1 });
  await asked(BY_WARD, earlier);
  const later = { ...grownGroup.runner({ seed: 2 }), stored: () => earlier.stored() };
  const stale = await asked(BY_WARD, later, { fresh: true, keepsBounds: true });
  expect(textsOf(stale.tables[0]!.notes)[0]).toMatch(/^May be biased: .* --fresh finds a new one/);
  const fresh = await asked(BY_WARD, later, { fresh: true });
  expect(later.requests.map(({ purpose }) => purpose)).toEqual(['answer', 'bounds', 'answer']);
  expect(fresh.tables[0]!.result.columns[1]!.noiseOnly).toBe(false);
});

test('a bound by hand on another sum does not hide that the data have outgrown a histogram', async () => {
  const text = 'SELECT sum(cost) AS cost, sum(age) AS age FROM patient';
  const bounds = new Map([['age', 40]]);
  const earlier = group.runner({ seed: 1 });
  const marks = ({ tables }: Awaited<ReturnType<typeof asked>>) =>
    tables[0]!.result.columns.map((one) => one.noiseOnly);
  expect(marks(await asked(text, earlier, { bounds }))).toEqual([false, true]);
  const later = { ...grownGroup.runner({ seed: 2 }), stored: () => earlier.stored() };
  expect(marks(await asked(text, later, { bounds, fresh: true, keepsBounds: true }))).toEqual([true, true]);
});

/** Means and deviations find their bound within a wide declared range. */
import { afterAll, describe, expect, test } from 'vitest';
import { spellOut, textsOf } from '@scs/protocol/core';
import { reviewRequest } from '@scs/client/internal/permissions/whole-plan.ts';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { total } from '@scs/statistics/internal/numbers/total.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { expectedMiss } from '@scs/client/internal/sql/asking/budget/missed-target.ts';
import { forecast } from '@scs/client/internal/sql/asking/forecast.ts';
import type { BudgetRequest } from '@scs/client/internal/sql/asking/preparation.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { groupOf } from '../purchases.ts';
import { labCatalogue } from './lab-values.ts';

const postgres = await loadPostgres();
const normal = seededNormal(5);
const values = Array.from({ length: 4000 }, () => Math.round(20 * Math.exp(normal() / 2)));
const meanOf = (numbers: readonly number[]): number => total(numbers) / numbers.length;
const deviationOf = (numbers: readonly number[]): number =>
  Math.sqrt(meanOf(numbers.map((x) => x * x)) - meanOf(numbers) ** 2);
const snapshot = await snapshotOfRows(
  labCatalogue(),
  values.map((value, subject) => ({
    subject,
    'lab.result.creatinine': 100 * value,
    'lab.result.age': 20 + (subject % 80),
  })),
);
afterAll(() => snapshot[Symbol.dispose]());

const BOTH = 'SELECT avg(creatinine), stddev_pop(creatinine) FROM result';
const MEAN = 'SELECT avg(creatinine) FROM result';
const target = { error: 0.05, isRequired: false, leastCharge: 0, epochRho: 1, taskRho: 1, people: undefined };

const anAnalyst = (
  table: Parameters<typeof labCatalogue>[0] = {},
  noise: 'normal' | false = 'normal',
  setting = {},
) => {
  const catalogue = labCatalogue({ range: '[0, 100000]', ...table });
  const group = groupOf(catalogue, snapshot);
  const runner = group.runner({ seed: 1, noise });
  const prepared = (text: string, { rho = 0.05, ...rest }: Partial<BudgetRequest> = {}) => {
    const report = planReport({ text, name: 'it' }, catalogue, postgres);
    return prepare(
      report,
      { rho, maxRho: rho, fresh: false, ...rest },
      { ...group.settingOf(report), ...setting },
      runner,
    );
  };
  const asks = async (text: string, budget?: Partial<BudgetRequest>) => {
    const { result, ...rest } = (await ask(await prepared(text, budget), runner, postgres)).tables.at(-1)!;
    return { ...rest, numbers: result.rows.flat().map((cell) => ({ value: Number(cell.text), ...cell.interval! })) };
  };
  return { catalogue, requests: runner.requests, prepared, asks };
};

test.each([
  { range: '[0, 100000]', sign: 1 },
  { range: '[0, 100000]', sign: -1 },
  { range: '[-5, 1000000000]', sign: 1 },
  { range: '[-20000, 100000]', sign: 1 },
  { range: '[-100000, 100000]', sign: 1 },
  { range: '[0, 10000]', sign: 1, rows: 'many' },
])('a mean and a deviation are near the truth with %j', async ({ sign, ...table }) => {
  const { numbers } = await anAnalyst(table).asks(BOTH.replaceAll('(', `(${sign} * `), { rho: 0.3 });
  for (const [i, truth] of [sign * meanOf(values), deviationOf(values)].entries()) {
    const { value, low, high } = numbers[i]!;
    expect(Math.abs(value / truth - 1)).toBeLessThan([0.03, 0.15][i]!);
    expect(low <= truth && truth <= high).toBe(true);
  }
});

test('a bound by hand clips the values there, in the mean and in the deviation', async () => {
  const { numbers, bounds } = await anAnalyst({}, false).asks(BOTH, { bounds: new Map([['sum(creatinine)', 25]]) });
  const clipped = values.map((value) => Math.min(value, 25));
  expect(numbers.map(({ value }) => value)).toEqual([
    expect.closeTo(meanOf(clipped)),
    expect.closeTo(deviationOf(clipped)),
  ]);
  expect(bounds).toContainEqual({ sum: 'sum(creatinine)', bound: 25 });
});

test("a bound at the range's end clips nobody, and needs no search", async () => {
  const { asks, requests } = anAnalyst({}, false);
  const { numbers, notes } = await asks(MEAN, { bounds: new Map([['sum(creatinine)', 100_000]]) });
  expect(numbers[0]!.value).toBeCloseTo(meanOf(values), 0);
  expect(textsOf(notes).join()).not.toContain('biased');
  expect(requests).toHaveLength(1);
});

test.each([{ needsApproval: true }, { keepsRanges: true }])(
  'with %j one Task takes the whole range',
  async (setting) => {
    const { asks, requests } = anAnalyst({}, 'normal', setting);
    expect((await asks(BOTH)).bounds).toContainEqual({ sum: 'sum(creatinine - 50000)', bound: 50_000 });
    expect(requests).toHaveLength(1);
  },
);

test('a clipped table is stored, and gives its total for free', async () => {
  const { asks, requests } = anAnalyst();
  const byAge = 'SELECT avg(creatinine) FROM result WHERE age > 0 GROUP BY age < 60';
  expect((await asks(byAge, { rho: 0.3 })).numbers).toEqual((await asks(byAge)).numbers);
  expect((await asks(`${MEAN} WHERE age > 0`, { target })).numbers[0]!.value).toBeCloseTo(meanOf(values), 0);
  expect(requests).toHaveLength(2);
});

describe.each(['avg(creatinine - 50000)', 'count(creatinine), sum(creatinine - 50000) / count(creatinine)'])(
  '%s has the sums of the mean, and keeps its own middle',
  (byHand) => {
    test.each([
      ['beside it', [`SELECT avg(creatinine), ${byHand} FROM result`]],
      ['in its report', [`${MEAN}; SELECT ${byHand} FROM result`]],
      ['after it', [MEAN, `SELECT ${byHand} FROM result`]],
    ])('%s', async (_, texts) => {
      const { asks } = anAnalyst({}, false);
      for (const text of texts.slice(0, -1)) await asks(text);
      const { numbers } = await asks(texts.at(-1)!, { target });
      expect(numbers.at(-1)!.value).toBeCloseTo(meanOf(values) - 50_000, -1);
    });
  },
);

test('a forecast does not name the middle that clipping moves', async () => {
  const [statement] = forecast(await anAnalyst().prepared(BOTH));
  expect(statement!.columns[1]!.sums.map(({ label }) => label)).toEqual([
    'count(creatinine)',
    'centred sum(creatinine)',
    'centred sum((creatinine)^2)',
  ]);
});

test("an owner's log shows the text of both Tasks, and no other text", async () => {
  const { asks, requests, catalogue } = anAnalyst();
  await asks(BOTH);
  const use = { number: 1, state: 'approved', time: 0, class: 'query', usage: 'analytics', submitter: '0x1' } as const;
  for (const { plan } of requests) {
    const request = { ...use, parameters: [], tables: [], reads: [], partners: [], sqlPlan: encodeSqlPlan(plan) };
    expect((await reviewRequest({ ...request, sql: BOTH }, catalogue)).statement).toMatch(/stddev_pop/);
    expect(
      (await reviewRequest({ ...request, sql: 'SELECT avg(age) FROM result' }, catalogue)).statement,
    ).toBeUndefined();
  }
});

describe('where the first Task finds nobody', () => {
  const nobody = 'SELECT count(*), sum(creatinine) FROM result WHERE age > 105';

  test('the second is not paid', async () => {
    const { asks, requests } = anAnalyst({}, false);
    await expect(asks(nobody, { target })).rejects.toThrow(/all noise.*With --budget 5% it is asked anyway. Only task/);
    expect(requests).toHaveLength(1);
  });

  test.each([
    ['with an explicit budget', nobody, {}],
    ['for another statement', `${nobody}; ${MEAN}`, { target }],
    ['for another column', 'SELECT count(*), sum(creatinine) FILTER (WHERE age > 105) FROM result', { target }],
  ])('it is still paid %s', async (_, text, budget) => {
    const { asks, requests } = anAnalyst({}, false);
    await asks(text, budget);
    expect(requests).toHaveLength(2);
  });
});

test('an answer that misses its target names a budget that meets it, and so does the next quote', async () => {
  const { asks, prepared } = anAnalyst({}, false);
  const text = 'SELECT avg(age) FROM result';
  const { notes } = await asks(text, { rho: 0.0001, target });
  const [, percent] = /target of 5% takes about --budget ([\d.]+)%, or [\d.]+ times the people/.exec(
    textsOf(notes).join(),
  )!;
  const [{ value, low, high } = { value: 0, low: 0, high: 0 }] = (await asks(text, { rho: Number(percent) / 100 }))
    .numbers;
  expect((high - low) / 2 / value).toBeCloseTo(0.05, 2);
  await asks(MEAN);
  expect(spellOut(expectedMiss(await prepared(MEAN, { rho: 0.00005, target, fresh: true }))!)).toMatch(
    /will be about \d+%/,
  );
  expect(expectedMiss(await prepared(MEAN, { target, fresh: true }))).toBeUndefined();
});

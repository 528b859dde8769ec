/** A question spends what its accuracy takes, and says beforehand whether it is worth asking. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { AskOptions } from '@scs/client';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { explanationOf, explainLines } from '@scs/client/internal/sql/output/explain.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import type { LocalGroup } from '@scs/trial';
import { compared } from './coverage.ts';
import { groupOf, snapshotOf, somePurchases } from './purchases.ts';
import { multiplied, Submitter } from './spending.ts';

const catalogue = aSqlCatalogue();
/** The rho of an epoch, and a tenth of it. */
const EPOCH = 0.5;
const LIMIT = 0.05;
const SIZE_BANDS = { few: 0, many: 2 };
let postgres: Postgres;
let snapshot: TestSnapshot;
let groups: Record<keyof typeof SIZE_BANDS, LocalGroup>;
beforeAll(async () => {
  [postgres, snapshot] = await Promise.all([loadPostgres(), snapshotOf(catalogue, somePurchases(1000))]);
  groups = { few: groupOf(catalogue, snapshot), many: groupOf(catalogue, multiplied(snapshot, 200)) };
});
afterAll(() => snapshot[Symbol.dispose]());

const reportOf = (text: string) => planReport({ text, name: 'report' }, catalogue, postgres);

const anAnalyst = (people: keyof typeof SIZE_BANDS, leastMicroRhoPerTask = 1n) => {
  const policy = { ...aPolicy(), privacy: { ...aPolicy().privacy, leastMicroRhoPerTask } };
  const submitter = new Submitter(policy, SIZE_BANDS[people]);
  const vaults = groups[people].runner({ seed: 1 });
  const quote = (text: string, options: AskOptions = {}) => submitter.quote(reportOf(text), options, vaults);
  return {
    submitter,
    explain: async (text: string, options?: AskOptions) => {
      const quoted = await quote(text, options);
      return { ...explanationOf(quoted), text: explainLines(quoted).join('\n') };
    },
    /** Each payment is held against its quote. */
    ask: async (text: string, options?: AskOptions) => {
      const { preparation, runner, cost } = await quote(text, options);
      const before = submitter.spent;
      const { statements, paid } = await ask(preparation, runner, postgres);
      const rho = submitter.spent - before;
      expect(rho).toBeLessThanOrEqual(cost.rho + 1e-12);
      const [truth] = await groups[people].truth(preparation.report, postgres);
      const numbers = compared(statements[0]!.result, truth!);
      const asShare = (parts: number[]): number =>
        Math.hypot(...parts) / Math.hypot(...numbers.map((one) => one.truth));
      return {
        rho,
        tasks: paid.length,
        halfWidth: asShare(numbers.map(({ low, high }) => (high - low) / 2)),
        error: asShare(numbers.map((one) => one.value - one.truth)),
      };
    },
  };
};

const PEOPLE = 'SELECT count(DISTINCT subject) FROM purchase';
const BY_BRAND = 'SELECT brand, sum(spend) FROM purchase GROUP BY 1';
const MEAN = 'SELECT brand, avg(spend) FROM purchase WHERE brand IS NOT NULL GROUP BY 1';
const between = (first: string, last: string, select = 'sum(spend)'): string =>
  `SELECT ${select} FROM purchase WHERE purchase_day BETWEEN '${first}' AND '${last}'`;
const FINE = `SELECT category, age_band, date_trunc('week', purchase_day), sum(spend) FROM purchase
  WHERE purchase_day BETWEEN '2017-01-02' AND '2017-12-31' GROUP BY 1, 2, 3`;

describe('by default', () => {
  test.each([PEOPLE, BY_BRAND, MEAN])(
    'many people give the target error for little, and once only: %s',
    async (text) => {
      const analyst = anAnalyst('many');
      const { rho, halfWidth, error } = await analyst.ask(text);
      expect(rho).toBeLessThan(0.25 * LIMIT);
      expect(Math.max(halfWidth, error)).toBeLessThan(0.06);
      expect((await analyst.ask(text)).tasks).toBe(0);
    },
  );

  test('a question that needs more takes a tenth, and is free the second time', async () => {
    const analyst = anAnalyst('few');
    expect((await analyst.ask(BY_BRAND)).rho).toBeCloseTo(LIMIT, 5);
    expect((await analyst.ask(BY_BRAND)).tasks).toBe(0);
    expect(await analyst.ask(PEOPLE)).toMatchObject({ tasks: 1, rho: expect.closeTo(LIMIT, 5) });
  });

  test.each(['stddev(spend)', "sum(spend) FILTER (WHERE brand = 'Private') - sum(quantity)"])(
    'the error of its sums says nothing of %s, so it takes a tenth',
    async (column) => {
      expect((await anAnalyst('many').ask(`SELECT ${column} FROM purchase`)).rho).toBeCloseTo(LIMIT, 5);
    },
  );

  test("last month's answer foretells this month's price", async () => {
    const analyst = anAnalyst('many');
    const february = between('2017-02-01', '2017-02-28');
    expect((await analyst.explain(february)).budget.likelyRho).toBeUndefined();
    await analyst.ask(between('2017-01-01', '2017-01-31'));
    const { budget, statements, text } = await analyst.explain(february, { fresh: true });
    const { rho } = await analyst.ask(february, { fresh: true });
    expect(Math.abs(Math.log2(rho / budget.likelyRho!))).toBeLessThan(1);
    expect(statements[0]!.columns[0]!.sums[0]!.percent).toBeLessThanOrEqual(5);
    expect(text).toMatch(/^budget +at most 1% .*\ntarget error +5 to 8% .* will take about 0\.\d+%$/m);
    expect((await analyst.explain(between('2017-02-01', '2017-06-30'))).budget.likelyRho).toBeUndefined();
  });

  test('a count with an earlier result needs no first Task, and later answers leave earlier ones free', async () => {
    const analyst = anAnalyst('many');
    const months = ['01', '03', '05'].map((m) => between(`2017-${m}-01`, `2017-${m}-31`, 'count(DISTINCT subject)'));
    const tasks = [];
    for (const text of [...months, ...months]) tasks.push((await analyst.ask(text)).tasks);
    expect(tasks).toEqual([2, 1, 1, 0, 0, 0]);
  });

  test('a roll-up of a stored table is free, and has its own error', async () => {
    const analyst = anAnalyst('many');
    const all = 'SELECT sum(spend) FROM purchase';
    await analyst.ask(BY_BRAND, { budget: 10 });
    const { halfWidth, tasks } = await analyst.ask(all);
    expect(tasks).toBe(0);
    expect((await analyst.explain(all)).statements[0]!.columns[0]!.sums[0]!.percent).toBeCloseTo(100 * halfWidth, 0);
  });

  test('a stored answer that is far noisier than the target error is bought again', async () => {
    const analyst = anAnalyst('few');
    await analyst.ask(PEOPLE, { budget: 0.01 });
    expect((await analyst.ask(PEOPLE)).halfWidth).toBeLessThan(0.06);
  });

  test("the policy's least charge is paid anyway, so it buys accuracy", async () => {
    const { rho, halfWidth } = await anAnalyst('many', 1000n).ask(PEOPLE);
    expect(rho).toBeCloseTo(2 * 0.001, 5);
    expect(halfWidth).toBeLessThan(0.001);
  });
});

describe('an accuracy in percent', () => {
  test('is bought, and is free while the stored answer meets it', async () => {
    const analyst = anAnalyst('few');
    expect((await analyst.ask(PEOPLE, { within: '4%' })).halfWidth).toBeCloseTo(0.04, 2);
    for (const within of ['4%', '8%'] as const) expect((await analyst.ask(PEOPLE, { within })).tasks).toBe(0);
    expect(await analyst.ask(PEOPLE, { within: '2%' })).toMatchObject({ tasks: 1, halfWidth: expect.closeTo(0.02, 2) });
  });

  test('is refused above a tenth, with the budget that reaches it', async () => {
    const analyst = anAnalyst('few');
    await analyst.ask(PEOPLE);
    const refusal = await analyst.ask(PEOPLE, { within: '0.7%' }).catch((error: Error) => error.message);
    const budget = Number(/About --budget ([\d.]+)% would give ±0.7%/.exec(refusal as string)![1]);
    expect(analyst.submitter.tasks).toHaveLength(1);
    expect((await analyst.ask(PEOPLE, { within: '0.7%', budget })).halfWidth).toBeLessThan(0.008);
  });

  test('does not go with a percentile alone', async () => {
    const median = 'SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY spend) FROM purchase';
    await expect(anAnalyst('few').explain(median, { within: '2%' })).rejects.toThrow('Use --budget.');
  });
});

describe('with a number of questions', () => {
  test('one takes at most two even shares, and stays free whatever is left', async () => {
    const analyst = anAnalyst('many');
    const { rho, error } = await analyst.ask(BY_BRAND, { questions: 1000 });
    expect(rho).toBeLessThanOrEqual((2 * EPOCH) / 1000);
    expect(error).toBeLessThan(0.07);
    for (const spent of [0, EPOCH]) {
      analyst.submitter.spent = spent;
      expect((await analyst.ask(BY_BRAND, { questions: 1000 })).tasks).toBe(0);
    }
  });

  test('the size bands refuse a hopeless one for free', async () => {
    const analyst = anAnalyst('few');
    await expect(analyst.ask(FINE, { questions: 1000 })).rejects.toThrow(/mostly noise .* too few people/);
    expect((await analyst.explain(FINE, { questions: 1000 })).warnings).toEqual([expect.stringContaining('too few')]);
    expect(analyst.submitter.spent).toBe(0);
  });

  test('otherwise a histogram finds that out, and two months do so for all others', async () => {
    const analyst = anAnalyst('few');
    const january = between('2017-01-01', '2017-01-31');
    for (const text of [january, between('2017-03-01', '2017-03-31')])
      await expect(analyst.ask(text, { questions: 100 })).rejects.toThrow(
        /a longer period\. Only task\/sql-\d has run/,
      );
    for (const text of [january, between('2017-05-01', '2017-05-31')])
      await expect(analyst.ask(text, { questions: 100 })).rejects.toThrow(/a longer period\.$/);
    expect(analyst.submitter.tasks).toHaveLength(2);
  });

  test('more questions than the least charge allows are refused', async () => {
    const analyst = anAnalyst('many', 1000n);
    expect((await analyst.explain(BY_BRAND, { questions: 400 })).budget.rho).toBeLessThanOrEqual((4 * EPOCH) / 400);
    await expect(analyst.ask(BY_BRAND, { questions: 2000 })).rejects.toThrow('The policy charges this at least 0.4%');
  });

  test('a budget that is given is spent exactly', async () => {
    expect((await anAnalyst('many').ask(BY_BRAND, { questions: 1000, budget: 20 })).rho).toBeCloseTo(0.2 * EPOCH, 5);
  });
});

describe('before a payment', () => {
  const COVERED = 'The Vaults say that they cover 2017-01-01 to 2017-12-31, and this reads';
  test.each([
    [between('2017-01-01', '2017-12-31'), []],
    [BY_BRAND, []],
    [between('2016-12-01', '2017-01-31'), [`${COVERED} days from 2016-12-01.`]],
    [between('2017-12-01', '2018-01-31', 'count(DISTINCT subject)'), [`${COVERED} days up to 2018-01-31.`]],
    ["SELECT sum(spend) FROM purchase WHERE purchase_day >= '2026-01-01'", [`${COVERED} none of those days.`]],
  ])('days outside the period are named: %s', async (text, warnings) => {
    expect((await anAnalyst('many').explain(text)).statements[0]!.warnings).toEqual(warnings);
  });

  test('so are more cells than the people can fill', async () => {
    expect((await anAnalyst('few').explain(FINE)).text).toMatch(
      /^Warning: A cell needs 30 people to be shown, so at most 3,072 people will probably fill no more than \d+ of 1,\d+ cells/m,
    );
  });

  test('a stored answer gives the error of another budget in percent', async () => {
    const analyst = anAnalyst('few');
    const { halfWidth } = await analyst.ask(PEOPLE);
    const { statements, text } = await analyst.explain(PEOPLE, { budget: 40 });
    expect(statements[0]!.columns[0]!.sums[0]!.percent).toBeCloseTo(50 * halfWidth, 0);
    expect(text).toMatch(/±[\d.]+ people \(about [\d.]+% of a typical cell\)/);
  });
});

test('K1: an expensive report is quoted at its higher price, and one beyond the limit is refused unpaid', async () => {
  const submitter = new Submitter(aPolicy(), SIZE_BANDS.many);
  const quote = (statements: number) => {
    const sums = Array.from({ length: statements }, (_, i) => `sum(spend${` / 1.${i + 1}1`.repeat(10)})`);
    const report = reportOf(sums.map((sum) => `SELECT ${sum} AS part FROM retail.purchase;`).join('\n'));
    return submitter.quote(report, { budget: 10, bounds: { part: 1 } }, groups.many.runner({ seed: 1 }));
  };
  const ordinary = await quote(1);
  const expensive = await quote(6);
  const tooExpensive = await quote(50);
  expect([ordinary.obstacle, expensive.obstacle]).toEqual([undefined, undefined]);
  expect(expensive.cost.price).toBeGreaterThan(ordinary.cost.price);
  expect(tooExpensive.obstacle?.message).toMatch(
    /^The report could take \d+ s for a million records, and the limit is 300/,
  );
});

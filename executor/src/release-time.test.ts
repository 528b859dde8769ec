/** The executor answers at a padded time (rule B4). No test here reads a real clock. */
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { programMs, type Plan } from '@scs/protocol/plan';
import type { Expression } from '@scs/protocol/sql';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { aQueryPlan } from '@scs/protocol/testing/plans.ts';
import { EMAIL, liftPlan, resolvedJoin } from '@scs/protocol/testing/sql/sql-join.ts';
import {
  call,
  column,
  constant,
  DOMAIN,
  integer,
  planOf,
  scan,
  sqlCatalogue,
  sum,
} from '@scs/protocol/testing/sql/sql.ts';
import { boundOverPeople } from './cost.ts';
import type { Timer } from './locked-database.ts';
import { releaseMs } from './release-time.ts';
import { PlanRunner, type PlanInputs } from './run-plan.ts';
import { paddedSizes } from './scan/capacity.ts';
import { resolvedPlan } from './sql/testing/run-on-rows.ts';
import { aComputePlan, aFeature, aProgram } from './testing/compute-plans.ts';
import { aJoinPlan, aReportPlan } from './testing/join-plans.ts';
import { temporaryFolder, writeQuery } from './testing/parquet.ts';
import { scanSqlOf } from './testing/work-of.ts';

const folder = temporaryFolder();
afterAll(() => folder[Symbol.dispose]());
const LIMITS = { memoryBytes: 2 ** 28, threads: 1, timeoutMs: 600_000 };
const SECRET = 48_317;

/** Subject 0 has never consented. The records have `spread` days, baskets and stores. */
const written = async (name: string, records: number, { first = '1', spread = 1 } = {}): Promise<PlanInputs> => ({
  snapshot: await writeQuery(
    join(folder.path, `${name}.parquet`),
    `SELECT (i + 9) // 10 AS subject, CASE WHEN i = 0 THEN ${first} ELSE 1 + i % 5000 END AS "purchase.cents",
       DATE '2017-01-01' + CAST(i % ${spread} AS INTEGER) AS "purchase.day", i % ${spread} AS "purchase.basket",
       CAST(i % ${spread} AS VARCHAR) AS "purchase.store", 'COFFEE' AS "purchase.commodity",
       CAST(md5(CAST(i // 10 AS VARCHAR)) AS UUID) AS "${EMAIL}" FROM range(${records}) t(i)`,
  ),
  eligible: await writeQuery(
    join(folder.path, `${name}-eligible.parquet`),
    `SELECT i AS subject FROM range(1, ${Math.ceil(records / 10)}) t(i)`,
  ),
});
const plain = await written('plain', 500);
const withAnn = await written('ann', 900, { first: `${SECRET}`, spread: 9 });

type Circumstances = Partial<typeof LIMITS & { busyMs: number; slowness: number }>;
/** When the outcome leaves on a machine whose clock says that the work took `busyMs`. */
const released = async (plan: Plan, files: PlanInputs, { busyMs = 0, slowness = 1, ...limits }: Circumstances = {}) => {
  const readings = [0, busyMs];
  const waits = new Array<number>();
  const timer: Timer = (ms, fire) => {
    if (waits.push(ms) > 1) fire();
    return () => undefined;
  };
  let overruns = 0;
  const runner = new PlanRunner(1, { now: () => readings.shift()!, slowness: () => Promise.resolve(slowness) });
  const outcome = await runner.run(plan, files, { ...LIMITS, ...limits }, timer, () => overruns++);
  return { atMs: Math.round(busyMs + waits[1]!), overruns, code: outcome.ok ? 'done' : outcome.fault.code };
};

const decimal = (text: string): Expression => constant('decimal', text);
/** Its work would follow from whether anybody spends more than `cents`, and from how many do. */
const hostile = (cents: number, divisions = 3) => {
  let value = call('case', call('gt', column('spend'), integer(cents)), decimal('900000000000000000.5'), decimal('0'));
  for (let i = 0; i < divisions; i++) value = call('divide', value, decimal('1.000000001'));
  return resolvedPlan(sqlCatalogue(), planOf([scan('spend')], [], [sum({ fn: 'sum', value })]));
};
const distinct = (name: string): Plan =>
  aReportPlan(
    resolvedPlan(sqlCatalogue(), planOf([scan(name)], [], [sum({ fn: 'countDistinct', value: column(name) })])),
  );
const KEEPING = { kind: 'features', name: 'kept', names: ['a'], expiresSeconds: 1 } as const;
const DAYS = aComputePlan({
  program: { kind: 'features', features: [aFeature('days', 9, { column: 'purchase.day' })] },
  output: { ...KEEPING, names: ['days'] },
});
const QUERY = aQueryPlan({
  where: [[{ op: 'range', column: 'purchase.cents', atLeast: 300 }]],
});

test('B4: a long list is joined, because a search takes longer for the values at its end', () => {
  const values = Array.from({ length: 300 }, (_, i) => `value ${i}`);
  expect(scanSqlOf({ ...QUERY, where: [[{ op: 'in', column: 'purchase.store', values }]] })).not.toContain(
    'list_position',
  );
});

test('B4: no condition and no arithmetic of a plan reaches DuckDB', () => {
  expect(scanSqlOf(aReportPlan(hostile(SECRET)))).toBe('CAST(r."purchase.cents" AS BIGINT)');
});

test("B4: a search by the clock finds neither Ann's largest purchase nor how many records match", async () => {
  const due = await released(aReportPlan(hostile(SECRET)), plain);
  for (const [cents, share] of [
    [SECRET, 0.1],
    [SECRET - 1, 0.9],
    [450, 0.5],
    [0, 0.99],
  ] as const)
    expect(await released(aReportPlan(hostile(cents)), withAnn, { busyMs: share * due.atMs })).toEqual(due);
});

test.each<[string, Plan]>([
  ['a query', QUERY],
  ['a report over groups', distinct('basket')],
  ['a hashed attribute', distinct('store')],
  ['a program', DAYS],
  ['a side of a join', aJoinPlan(resolvedJoin(liftPlan()), DOMAIN)],
])('B4: %s leaves at one time, whatever the records hold and the work takes', async (_name, plan) => {
  const due = await released(plan, plain);
  expect(due).toMatchObject({ code: 'done', overruns: 0 });
  expect(await released(plan, withAnn, { busyMs: due.atMs - 1 })).toEqual(due);
});

test('B4: the time grows with the cost, the padded size and the slowness', async () => {
  const large = await written('large', 20_000);
  const atMs = async (...given: Parameters<typeof released>) => (await released(...given)).atMs;
  const usual = await atMs(aReportPlan(hostile(1)), plain);
  expect(await atMs(aReportPlan(hostile(1, 24)), plain)).toBeGreaterThan(usual);
  expect(await atMs(aReportPlan(hostile(1)), large)).toBeGreaterThan(usual);
  expect((await atMs(aReportPlan(hostile(1)), plain, { slowness: 3 })) / usual).toBeCloseTo(3, 1);
});

test("B4: a module is held for its size band's time besides", async () => {
  const limits = { fuel: 1_000_000, pages: 1 };
  const module = aModule('');
  const inputs = [{ kind: 'number', column: 'purchase.cents', low: 0, high: 9 }] as const;
  const plan = aComputePlan({ program: aProgram(module, [...inputs], limits), output: { ...KEEPING, names: ['a'] } });
  const heldFor = (bandSubjects: number) => released(plan, { ...plain, module, bandSubjects });
  const small = await heldFor(100);
  const large = await heldFor(100_000);
  expect(large.code).toBe('done');
  expect(large.atMs - small.atMs).toBe(programMs(limits, 100_000) - programMs(limits, 100));
});

test('B4: an overrun goes to a doubling, is counted, and still gives the answer', async () => {
  const { atMs } = await released(QUERY, plain, { slowness: 100 });
  const late = await released(QUERY, plain, { slowness: 100, busyMs: 2.5 * atMs });
  expect(late).toMatchObject({ code: 'done', overruns: 1 });
  expect(late.atMs / atMs).toBeCloseTo(4);
});

test('B4: work of any length ends in one of a few classes, and none is before its end', async () => {
  const ms = fc.integer({ min: 1, max: 1e6 });
  await fc.assert(
    fc.property(ms, ms, ms, (publicMs, busyMs, windowMs) => {
      const classes = [0.75 * windowMs, ...Array.from({ length: 21 }, (_, i) => publicMs * 2 ** i)];
      const atMs = releaseMs(publicMs, busyMs, windowMs);
      expect(classes).toContain(atMs);
      expect(atMs).toBeGreaterThanOrEqual(Math.max(publicMs, busyMs));
      expect(atMs).toBeLessThanOrEqual(Math.max(publicMs, busyMs <= 0.75 * windowMs ? 0.75 * windowMs : 2 * busyMs));
    }),
  );
});

test('B4: a plan that memory splits is held for each reading of the files, whatever its groups', async () => {
  const few = await written('few', 400_000);
  const many = await written('many', 400_000, { spread: 400_000 });
  const plan = { ...distinct('basket'), recordCap: 100 };
  const memoryBytes = 6 * 2 ** 20;
  const split = await released(plan, few, { memoryBytes });
  expect(split.code).toBe('done');
  expect(split.atMs).toBeGreaterThan((await released(plan, few)).atMs);
  expect(await released(plan, many, { memoryBytes, busyMs: split.atMs - 1 })).toEqual(split);
});

test('B4: the cost holds however the records are spread among the people', async () => {
  const costs = fc.constantFrom<(records: number) => number>(
    (n) => 50 + n * Math.ceil(Math.log2(n + 1)),
    (n) => Math.min(n * Math.min(n, 64), 9_000),
    (n) => 3 * n + 40 * Math.min(n, 12),
  );
  await fc.assert(
    fc.property(costs, fc.array(fc.oneof(fc.nat(3), fc.nat(500)), { minLength: 1 }), (costAt, people) => {
      const sizes = { subjects: people.length, records: people.reduce((a, b) => a + b) };
      const total = people.map(costAt).reduce((a, b) => a + b);
      expect(boundOverPeople(costAt, sizes, 500) + 1e-6).toBeGreaterThanOrEqual(total);
    }),
  );
});

test('B4: a plan whose padded time is beyond the window fails whatever its work would take', async () => {
  expect(await released(aReportPlan(hostile(SECRET)), plain, { timeoutMs: 20 })).toMatchObject({
    code: 'ExecutorTimeout',
  });
});

test('C2: an answer is held no longer than its work is wanted', async () => {
  let deadline: (() => void) | undefined;
  const timer: Timer = (_ms, fire) => {
    deadline?.();
    deadline = fire;
    return () => undefined;
  };
  expect(await new PlanRunner(1).run(QUERY, plain, LIMITS, timer)).toMatchObject({
    fault: { code: 'ExecutorTimeout' },
  });
});

test.each([
  [0, 0, 8_192, 1_024],
  [8_193, 1_025, 16_384, 2_048],
  [490_770, 100_000, 491_520, 106_496],
])('B4: %i records of %i subjects count as %i of %i', (records, subjects, ...padded) => {
  expect(paddedSizes({ records, subjects })).toMatchObject({ records: padded[0], subjects: padded[1] });
});

test("B4: a text's length changes no time, until the column's bytes double", async () => {
  const like = call('like', column('code'), constant('text', '%x'));
  const plan = aReportPlan({
    ...planOf([scan('code')], [], [sum({ fn: 'count', filter: like })]),
    sources: [{ name: 'code', derivation: { kind: 'text', from: 'purchase.commodity' } }],
  });
  const timeWith = async (name: string, length: string): Promise<number> => {
    const query = `SELECT i // 10 AS subject, repeat('x', ${length}) || i AS "purchase.commodity" FROM range(500) t(i)`;
    const snapshot = await writeQuery(join(folder.path, `${name}.parquet`), query);
    const { atMs, code } = await released(plan, { ...plain, snapshot });
    expect(code).toBe('done');
    return atMs;
  };
  const short = await timeWith('short', '1');
  expect(await timeWith('long-of-one', 'CASE WHEN i // 10 = 7 THEN 4000 ELSE 1 END')).toBe(short);
  const long = await timeWith('long', '3000');
  expect(long).toBeGreaterThan(short);
  expect(await timeWith('longer', '4000')).toBe(long);
});

test('B4: unlisted texts change no time, until they exceed the allowance of their column', async () => {
  const plan: Plan = { ...QUERY, where: [[{ op: 'in', column: 'purchase.store', values: ['1'] }]] };
  const timeWith = async (text: string): Promise<number> => {
    const query = `SELECT i // 10 AS subject, ${text} AS "purchase.store" FROM range(2000) t(i)`;
    const snapshot = await writeQuery(join(folder.path, 'unlisted.parquet'), query);
    const { atMs, code } = await released(plan, { ...plain, snapshot });
    expect(code).toBe('done');
    return atMs;
  };
  const usual = await timeWith("'1'");
  for (const text of ['NULL::VARCHAR', "repeat('x', 4000) || i % 9", "repeat('x', 500) || i"])
    expect(await timeWith(text)).toBe(usual);
  const long = await timeWith("repeat('x', 3000) || i");
  expect(long).toBeGreaterThan(usual);
  expect(await timeWith("repeat('x', 4000) || i")).toBe(long);
});

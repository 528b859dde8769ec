import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import { call, column, DOMAIN, integer, planOf, scan, sqlCatalogue, sum } from '@scs/protocol/testing/sql/sql.ts';
import { runPlan } from '../run-plan.ts';
import { temporaryFolder, writeQuery } from '../testing/parquet.ts';
import { resolvedPlan } from './testing/run-on-rows.ts';

const folder = temporaryFolder();
afterAll(() => folder[Symbol.dispose]());
const written = (name: string, select: string): Promise<string> =>
  writeQuery(join(folder.path, `${name}.parquet`), select);

const MIB = 1024 * 1024;
const expensive = [{ value: call('gt', column('spend'), integer(500)), cells: [true, false] }];
const single = planOf([scan('spend', 'basket')], expensive, [
  sum({ fn: 'sum', value: call('divide', call('toDecimal', column('spend')), integer(7)) }, '900'),
  sum({ fn: 'countDistinct', value: column('basket') }, '3'),
]);
const plan: Plan = {
  domain: DOMAIN,
  usage: 'marketing',
  kind: 'report',
  sql: resolvedPlan(sqlCatalogue(), { ...single, statements: [...single.statements, ...planOf([scan()]).statements] }),
  epsilon: 500_000n,
  microRho: 125_000n,
  minimumResultCardinality: 20,
  overlapBound: 1,
};

test('X3, C1: a report counts the eligible alone, and gives the same in any order, threads and ranges', async () => {
  const records =
    'SELECT i % 6000 AS subject, (hash(i) % 1000)::BIGINT AS "purchase.cents", i % 7 AS "purchase.basket" FROM range(120000) t(i)';
  const eligible = await written('eligible', 'SELECT i AS subject FROM range(1000, 5000) t(i)');
  const ordered = await written('ordered', records);
  const shuffled = await written('shuffled', `${records} ORDER BY hash(i + 1)`);
  const whole = await runPlan(
    plan,
    { snapshot: ordered, eligible },
    { memoryBytes: 512 * MIB, threads: 1, timeoutMs: 60_000 },
  );
  expect(whole.ok && whole.value.cells.at(-1)).toBe(4000n << 24n);
  expect(
    await runPlan(plan, { snapshot: shuffled, eligible }, { memoryBytes: 24 * MIB, threads: 2, timeoutMs: 60_000 }),
  ).toEqual(whole);
});

test.each([
  ['ColumnMissing', 'SELECT 1 AS subject, 1 AS "purchase.cents"'],
  ['ColumnTypeUnfit', 'SELECT 1 AS subject, 1.5::DOUBLE AS "purchase.cents", 1 AS "purchase.basket"'],
])('X3: a snapshot that does not fit a report gives %s', async (code, select) => {
  const snapshot = await written(code, select);
  const outcome = await runPlan(
    plan,
    { snapshot, eligible: snapshot },
    { memoryBytes: 64 * MIB, threads: 1, timeoutMs: 60_000 },
  );
  expect(outcome).toMatchObject({ fault: { code } });
});

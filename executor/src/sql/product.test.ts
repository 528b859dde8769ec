import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import type { Expression } from '@scs/protocol/sql';
import {
  call,
  column,
  DOMAIN,
  filter,
  integer,
  planOf,
  project,
  scan,
  sqlCatalogue,
  sum,
} from '@scs/protocol/testing/sql/sql.ts';
import { runPlan } from '../run-plan.ts';
import { temporaryFolder, writeQuery } from '../testing/parquet.ts';
import { resolvedPlan } from './testing/run-on-rows.ts';

const folder = temporaryFolder();
afterAll(() => folder[Symbol.dispose]());

/** Each person's first 128 rows have one spend, and all their other rows differ. */
const filesOf = async (rowsOfPeople: readonly number[]) => {
  const people = rowsOfPeople.map(
    (rows, subject) =>
      `SELECT ${subject}::BIGINT AS subject, i AS "purchase.basket", greatest(i - 127, 0) AS "purchase.cents" FROM range(${rows}) t(i)`,
  );
  const written = (name: string, select: string): Promise<string> =>
    writeQuery(join(folder.path, `${name}-${rowsOfPeople.join('-')}.parquet`), select);
  return {
    snapshot: await written('records', people.join(' UNION ALL ')),
    eligible: await written('eligible', `SELECT i AS subject FROM range(${people.length}) t(i)`),
  };
};
let heavy: Awaited<ReturnType<typeof filesOf>>;
beforeAll(async () => {
  heavy = await filesOf([30_000, 200]);
});

const ALIKE = call('eq', column('spend'), integer(0));
const DIFFERENT = call('gt', column('spend'), integer(0));

/** Counts the pairs, and makes a group of each basket and each spend that meets the condition. */
const pairing = (condition: Expression): Plan => {
  const relations = [scan('basket'), scan('spend'), filter(1, condition), project(2, { other: column('spend') })];
  const sums = [
    sum({ fn: 'countDistinct', value: column('basket') }),
    sum({ fn: 'countDistinct', value: column('other') }, '128'),
  ];
  const pairs = planOf([...relations, { op: 'product', left: 0, right: 3, on: [], limit: 128 }], [], sums);
  return {
    domain: DOMAIN,
    usage: 'marketing',
    kind: 'report',
    sql: resolvedPlan(sqlCatalogue(), pairs),
    epsilon: 500_000n,
    microRho: 125_000n,
    minimumResultCardinality: 20,
    overlapBound: 1,
  };
};
const run = (condition: Expression, files: typeof heavy, mib: number) =>
  runPlan({ ...pairing(condition), recordCap: 200_000 }, files, {
    memoryBytes: mib * 2 ** 20,
    threads: 1,
    timeoutMs: 60_000,
  });

test.each([
  [256, 'ok'],
  [8, 'PlanUnfit'],
])("B4: no condition decides whether one person's pairs fit into %i MiB", async (mib, expected) => {
  const outcomes = [await run(ALIKE, heavy, mib), await run(DIFFERENT, heavy, mib)];
  expect(outcomes.map((outcome) => (outcome.ok ? 'ok' : outcome.fault.code))).toEqual([expected, expected]);
});

test.each([
  [1024, 128],
  [2048, 64],
  [140_000, 0],
])('B4: each of %i rows of one person meets %i rows', async (rows, met) => {
  const outcome = await run(DIFFERENT, await filesOf([rows]), 512);
  expect(outcome.ok && Math.round((128 * Number(outcome.value.cells.at(-2))) / 2 ** 24)).toBe(met);
});

/**
 * B4: whether a plan is answered, with how much memory and after how much work, is the same whoever
 * satisfies it. Without that, a query of the right size tells one person's attribute by its failure
 * or its time, and no noise hides it.
 */
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { Plan, PlanWhere, QueryPlan } from '@scs/protocol/plan';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { LocalSnapshot } from './local-snapshot.ts';
import { evaluate, runPlan, type PlanInputs, type PlanResult } from './run-plan.ts';
import { temporaryFolder, writeQuery } from './testing/parquet.ts';
import { workOf } from './testing/work-of.ts';

const folder = temporaryFolder();
afterAll(() => folder[Symbol.dispose]());
let files = 0;
const written = (select: string): Promise<string> => writeQuery(join(folder.path, `${files++}.parquet`), select);

const MIB = 1024 * 1024;
const CELLS = 20;
/** Everybody has one record in each cell, and is known by a rank. */
const shoppers = async (subjects: number): Promise<PlanInputs> => ({
  snapshot: await written(
    `SELECT (i // ${CELLS})::BIGINT AS subject, (i % ${CELLS})::VARCHAR AS shelf, (i // ${CELLS})::BIGINT AS rank, 5::BIGINT AS cents FROM range(${subjects * CELLS}) t(i)`,
  ),
  eligible: await written(`SELECT i::BIGINT AS subject FROM range(${subjects}) t(i)`),
});
const plan = (changes: Partial<QueryPlan> = {}): QueryPlan => ({
  domain: 'retail.purchase',
  usage: 'marketing',
  kind: 'query',
  where: [],
  group: { column: 'shelf', cells: Array.from({ length: CELLS }, (_, i) => ({ label: `c${i}`, values: [`${i}`] })) },
  cellsPerSubject: CELLS,
  epsilon: 500_000n,
  microRho: 125_000n,
  minimumResultCardinality: 20,
  overlapBound: 1,
  ...changes,
});
const measures: NonNullable<QueryPlan['measures']> = [1, 2, 3, 4].map((high) => ({
  kind: 'sum',
  column: 'cents',
  low: 0,
  high,
}));
const ranked = (below: number): PlanWhere => [[{ op: 'range', column: 'rank', atLeast: 0, below }]];
const found = async (of: Plan, on: PlanInputs, memoryBytes: number): Promise<PlanResult> => {
  const outcome = await runPlan(of, on, { memoryBytes, threads: 1, timeoutMs: 60_000 });
  if (!outcome.ok) throw new Error(outcome.fault.code);
  return outcome.value;
};

test('B4: in little memory, everybody is counted as well as a few are', async () => {
  const subjects = 20_000;
  const on = await shoppers(subjects);
  for (const matching of [10, subjects]) {
    const { cells } = await found(plan({ where: ranked(matching), measures }), on, 32 * MIB);
    expect(cells).toEqual(
      [1, 1, 2, 3, 4].flatMap((each) => Array.from({ length: CELLS }, () => BigInt(each * matching))),
    );
  }
});

if (LONG_RUN)
  test('B4: one person with more values than there is memory for fails no query of hash groups', async () => {
    const snapshot = await written(
      `SELECT 1::BIGINT AS subject, 'x' AS text UNION ALL SELECT 2, repeat('v', 90) || i FROM range(100000) t(i)`,
    );
    const eligible = await written('SELECT unnest([1, 2])::BIGINT AS subject');
    const where: PlanWhere = [[{ op: 'hash', column: 'text', key: 'ab'.repeat(32), groups: 2, in: [0, 1] }]];
    const { cells } = await found(
      plan({ where, group: { cells: [{ label: 'all' }] }, cellsPerSubject: 1 }),
      { snapshot, eligible },
      32 * MIB,
    );
    expect(cells).toEqual([2n]);
  });

test('T1: an audience is the same from many batches of subjects', async () => {
  const subjects = 30_000;
  const on = await shoppers(subjects);
  const { audience } = await found(
    plan({ where: ranked(12_345), measures, audience: { expiresSeconds: 60 } }),
    on,
    16 * MIB,
  );
  const members = Array.from({ length: subjects }, (_, i) => (audience[i >> 3]! >> (i & 7)) & 1);
  expect(members.findIndex((bit) => bit === 0)).toBe(12_345);
  expect(members.lastIndexOf(1)).toBe(12_344);
});

describe('work', () => {
  test.each([
    ['counts', plan()],
    ['sums', plan({ measures })],
  ])('B4: %s take as many steps and bytes, whoever satisfies the plan', async (_, of) => {
    const subjects = 500;
    const on = await shoppers(subjects);
    const nobody = await workOf({ ...of, where: ranked(-1) }, on);
    expect(nobody.steps).toBeGreaterThan(subjects * CELLS);
    for (const matching of [1, 250, subjects])
      expect(await workOf({ ...of, where: ranked(matching) }, on)).toEqual(nobody);
  });
});

describe('the cap on records', () => {
  const CAP = 1_000;
  /**
   * Subject 3 has just the cap, subject 4 one more, and subject 600 more than a small batch holds.
   */
  const withHeavyPeople = async (type: string): Promise<PlanInputs> => ({
    snapshot: await written(`SELECT (1000 + s)::${type} AS subject, '0' AS shelf, 5::BIGINT AS cents FROM (
      SELECT s, unnest(range(CASE s WHEN 3 THEN ${CAP} WHEN 4 THEN ${CAP + 1} WHEN 600 THEN 70000 ELSE 100 END))
      FROM range(1000) t(s))`),
    eligible: await written(`SELECT (1000 + i)::${type} AS subject FROM range(1000) t(i) WHERE i <> 900`),
  });
  /** The kernel's memory is apart from DuckDB's here. */
  const run = async (of: Plan, on: PlanInputs, memoryBytes: number) => {
    using opened = await LocalSnapshot.of(on, { memoryBytes: 256 * MIB, threads: 1 });
    return await evaluate({ database: opened.database, plan: of, files: on, memoryBytes, timeoutMs: Infinity });
  };

  test.each([
    ['BIGINT', 64],
    ['BIGINT', 1],
    ['VARCHAR', 1],
  ])('B4: a person above it adds nothing, with subjects of %s in %i MiB', async (type, mib) => {
    const capped = plan({ measures, recordCap: CAP, audience: { expiresSeconds: 60 } });
    const outcome = await run(capped, await withHeavyPeople(type), mib * MIB);
    const { cells, audience } = outcome.ok ? outcome.value : expect.unreachable(outcome.fault.code);
    expect(cells[0]).toBe(997n);
    expect([...Array.from({ length: 999 }).keys()].filter((i) => !((audience[i >> 3]! >> (i & 7)) & 1))).toEqual([
      4, 600,
    ]);
  });

  test('X4: without it, everybody counts, or there is no answer', async () => {
    const on = await withHeavyPeople('BIGINT');
    expect(await run(plan({ measures }), on, 3 * MIB)).toHaveProperty('value.cells.0', 999n);
    expect(await run(plan({ measures }), on, MIB)).toHaveProperty('fault.code', 'MemoryExceeded');
  });
});

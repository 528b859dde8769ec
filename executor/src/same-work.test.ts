/**
 * B4: whether a plan is answered, with how much memory and after how much work, is the same whoever
 * satisfies it. Without that, a query of the right size tells one person's attribute by its failure
 * or its time, and no noise hides it.
 */
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { compile, compileAudience } from './sql/query.ts';
import { runPlan, type PlanInputs, type PlanResult } from './run-plan.ts';
import { rangesFor } from './subject-ranges.ts';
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
const plan = (changes: Partial<Plan> = {}): Plan => ({
  domain: 'retail.purchase',
  usage: 'marketing',
  count: 'subjects',
  where: [],
  group: { column: 'shelf', cells: Array.from({ length: CELLS }, (_, i) => ({ label: `c${i}`, values: [`${i}`] })) },
  cellsPerSubject: CELLS,
  epsilon: 500_000n,
  microRho: 125_000n,
  minimumResultCardinality: 20,
  overlapBound: 1,
  ...changes,
});
const measures: NonNullable<Plan['measures']> = [1, 2, 3, 4].map((high) => ({
  kind: 'sum',
  column: 'cents',
  low: 0,
  high,
}));
const ranked = (below: number): Plan['where'] => [[{ op: 'range', column: 'rank', atLeast: 0, below }]];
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
    const where: Plan['where'] = [[{ op: 'hash', column: 'text', key: 'ab'.repeat(32), groups: 2, in: [0, 1] }]];
    const { cells } = await found(
      plan({ where, group: { cells: [{ label: 'all' }] }, cellsPerSubject: 1 }),
      { snapshot, eligible },
      32 * MIB,
    );
    expect(cells).toEqual([2n]);
  });

test('T1: an audience is the same from many ranges of subjects', async () => {
  const subjects = 30_000;
  const on = await shoppers(subjects);
  const { audience } = await found(
    plan({ where: ranked(12_345), measures, audience: { expiresSeconds: 60 } }),
    on,
    64 * MIB,
  );
  const members = Array.from({ length: subjects }, (_, i) => (audience[i >> 3]! >> (i & 7)) & 1);
  expect(members.findIndex((bit) => bit === 0)).toBe(12_345);
  expect(members.lastIndexOf(1)).toBe(12_344);
});

describe('work', () => {
  test.each([
    ['counts', plan()],
    ['sums', plan({ measures })],
  ])('B4: %s take as many rows through as many steps, whoever satisfies the plan', async (_, of) => {
    const subjects = 500;
    const on = await shoppers(subjects);
    const nobody = await workOf({ ...of, where: ranked(0) }, on);
    expect(nobody).toContainEqual({ name: expect.stringContaining('GROUP_BY') as unknown, rows: subjects });
    for (const matching of [1, 250, subjects])
      expect(await workOf({ ...of, where: ranked(matching) }, on)).toEqual(nobody);
  });
});

test.each([1, 2, CELLS])(
  'B4: a statement for %i cells a subject has no step that is known to take longer for some values',
  (cellsPerSubject) => {
    const median = {
      kind: 'quantile' as const,
      column: 'cents',
      rank: { numerator: 1, denominator: 2 },
      grid: [0, 5, 10],
    };
    const asked = plan({ where: ranked(1), cellsPerSubject, measures: [measures[0]!, median] });
    for (const compiled of [compile, compileAudience])
      expect(compiled(asked, new Map([['subject', 'BIGINT']]), { snapshot: 's', eligible: 'e' }).sql).not.toMatch(
        /CASE|FILTER|bit_count/,
      );
  },
);

test('B4: how many ranges of subjects there are follows from size bands', () => {
  const sized = (subjects: number) =>
    rangesFor(plan({ measures }), { subjects, records: 40 * subjects, memoryBytes: 256 * MIB });
  expect(sized(70_000)).toBeGreaterThan(1);
  for (const subjects of [65_537, 100_000, 131_072]) expect(sized(subjects)).toBe(sized(70_000));
  expect(sized(100)).toBe(1);
});

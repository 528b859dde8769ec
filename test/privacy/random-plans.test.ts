/** Random hand-made plans on extreme values, and on data that differ in one person (B4, B7, X3). */
import { hash } from 'node:crypto';
import { afterAll, expect, test } from 'vitest';
import { withTableFile } from '@scs/client/tables';
import { jobOf } from '@scs/executor/internal/jobs.ts';
import { extremeRecords, randomPlan, TABLE_FILE } from '@scs/executor/internal/sql/testing/random-plans.ts';
import { resolvedPlan, snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { aReportPlan } from '@scs/executor/testing/join-plans.ts';
import { measured } from '@scs/executor/testing/work-of.ts';
import { RECORD_CAP, type Plan } from '@scs/protocol/plan';
import { outputVectors, PlanError, unitsOf } from '@scs/protocol/sql';
import { soak } from '@scs/protocol/testing/long-run.ts';
import RELEASE_5 from './random-plans.release-5.json' with { type: 'json' };

const catalogue = withTableFile(TABLE_FILE, 'table.yaml', 'CatalogueInvalid');
const HERS = 30;
const CROWD = [1, 2, 3, 5, 8];
const crowd = CROWD.flatMap((count) => extremeRecords(count + 1, `p${count}`, count));
/** Ann stands in the middle of the others. */
const ann = (seed: number) => extremeRecords(seed, 'p2a', HERS);
const snapshots = {
  alone: await snapshotOfRows(catalogue, ann(1).toReversed()),
  without: await snapshotOfRows(catalogue, crowd),
  all: await snapshotOfRows(catalogue, [...ann(1), ...crowd]),
  changed: await snapshotOfRows(catalogue, [...ann(77), ...crowd]),
};
afterAll(() => Object.values(snapshots).forEach((snapshot) => snapshot[Symbol.dispose]()));

const accepted = (seed: number): Plan | undefined => {
  try {
    const report = resolvedPlan(catalogue, randomPlan(seed));
    return aReportPlan(report, report.domain);
  } catch (error) {
    if (error instanceof PlanError) return undefined;
    throw error;
  }
};

/** With a record cap, groups and joins have other operators. */
const withCap = (plan: Plan) => jobOf({ ...plan, recordCap: RECORD_CAP });

/** The digests of the outputs that release 5's executor gave for `all`, by seed. */
const released: Readonly<Record<number, string>> = RELEASE_5;
const seeds = Array.from({ length: soak({ short: 100, long: 1_000 }) }, (_, i) => i + 1).filter(accepted);

test.each(seeds)('B4, B7, X3: under plan %i, Ann changes nothing but her own bounded numbers', async (seed) => {
  const plan = accepted(seed)!;
  const all = await measured(plan, snapshots.all, withCap);
  const { cells: own } = await measured(plan, snapshots.alone, withCap);
  const { cells: others, work } = await measured(plan, snapshots.without, withCap);

  expect(all.cells).toEqual(others.map((number, i) => number + own[i]!));
  for (const { offset, size, length } of outputVectors(randomPlan(seed))) {
    const squares = own.slice(offset, offset + size).reduce((total, number) => total + number ** 2n, 0n);
    expect(squares).toBeLessThanOrEqual(unitsOf(length).bound ** 2n);
  }
  expect((await measured(plan, snapshots.changed, withCap)).work).toEqual(all.work);
  expect(all.work).toEqual({ bytes: work.bytes, steps: work.steps + all.program.steps(HERS) });
  expect((await measured(plan, snapshots.all)).cells).toEqual(all.cells);
  if (seed in released) expect(hash('sha256', all.cells.join()).slice(0, 8)).toBe(released[seed]);
});

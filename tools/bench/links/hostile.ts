/**
 * Measures whether the executor's timing padding covers the slowest cases of following a link
 * (foreign key). Each figure is CPU time divided by padded time, so it should stay below 1. `node
 * hostile.ts SCALE` prints JSON.
 */
import type { Plan } from '@scs/protocol/plan';
import { jobOf } from '@scs/executor/internal/jobs.ts';
import { StartedDatabase } from '@scs/executor/internal/locked-database.ts';
import { slownessOf } from '@scs/executor/internal/machine.ts';
import { prepare } from '@scs/executor/internal/prepare.ts';
import { beginHold } from '@scs/executor/internal/release-time.ts';
import type { PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { SLICE_MEMORY_BYTES } from '@scs/executor/internal/scan/capacity.ts';
import { inputPaths } from '@scs/executor/internal/scan/files.ts';
import { LINKED_PLANS, numberedRange } from '@scs/executor/testing/linked-range.ts';
import { temporaryFolder } from '@scs/executor/testing/parquet.ts';
import { digits } from '../figures.ts';
import type { BenchTable } from '../report.ts';

const LIMITS = { memoryBytes: SLICE_MEMORY_BYTES, threads: 1, timeoutMs: Infinity };
/**
 * In each case, `records` order lines link to scattered rows of a table of `items` rows. Each
 * item's name begins with `prefix` characters of four bytes. Each table is about as large as the
 * padding's weights for it allow.
 */
const RANGES = {
  'most rows': { records: 2 ** 20, items: 2 ** 20 - 1, prefix: 7 },
  'longest texts': { records: 2 ** 18, items: 2 ** 17 - 1, prefix: 108 },
  'most cached rows': { records: 2 ** 20, items: 2 ** 14 - 1, prefix: 7 },
  'few records': { records: 2 ** 13, items: 2 ** 20 - 1, prefix: 7 },
};

const shareOfPadding = async (plan: Plan, files: PlanInputs): Promise<number> => {
  using database = await (await StartedDatabase.start()).lock(inputPaths(files), LIMITS);
  const prepared = await prepare({ ...LIMITS, database, plan, files }, jobOf);
  if (!prepared.ok) throw new Error(prepared.fault.message);
  using ready = prepared.value;
  // This computes `publicMs`, the padded time, for this machine's speed. Like the work, that speed
  // is taken from CPU time.
  using hold = await beginHold(ready, { now: () => 0, slowness: () => slownessOf(database, 1) });
  const before = process.cpuUsage();
  await ready.finish();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / hold.publicMs;
};

/** `scale` is at most 1. */
const hostileLinks = async (scale: number): Promise<BenchTable> => {
  const rows = [];
  for (const [name, { prefix, ...full }] of Object.entries(RANGES)) {
    using folder = temporaryFolder();
    const items = Math.ceil(scale * full.items);
    const records = Math.ceil(scale * full.records);
    const files = await numberedRange(folder.path, { records, items, prefix, item: `1 + i * 648391 % ${items}` });
    const shares = [];
    for (const plan of Object.values(LINKED_PLANS)) shares.push(await shareOfPadding(plan, files));
    rows.push([name, ...shares.map((share) => digits(share, 2))]);
  }
  return { head: ['CPU time over padding', ...Object.keys(LINKED_PLANS)], rows };
};

console.log(JSON.stringify(await hostileLinks(Number(process.argv[2]))));

/** The executor tells its own overruns from those of a busy machine (rule B4). */
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { planOf, scan, sqlCatalogue, sum } from '@scs/protocol/testing/sql/sql.ts';
import { jobOf } from './jobs.ts';
import { StartedDatabase } from './locked-database.ts';
import { prepare } from './prepare.ts';
import { beginHold } from './release-time.ts';
import { resolvedPlan } from './sql/testing/run-on-rows.ts';
import { aReportPlan } from './testing/join-plans.ts';
import { temporaryFolder, writeQuery } from './testing/parquet.ts';

const folder = temporaryFolder();
afterAll(() => folder[Symbol.dispose]());
const LIMITS = { memoryBytes: 2 ** 28, threads: 1, timeoutMs: 600_000 };
const path = await writeQuery(join(folder.path, 'one.parquet'), 'SELECT 1 AS subject, 1 AS "purchase.cents"');
const plan = aReportPlan(resolvedPlan(sqlCatalogue(), planOf([scan('spend')], [], [sum({ fn: 'people' })])));

test.each`
  what                                  | lateMs    | extraCpuMs | meanwhile   | atEnd
  ${'two threads that end in time'}     | ${0}      | ${5_000}   | ${[]}       | ${[]}
  ${'a process that waits for a core'}  | ${60_000} | ${0}       | ${[]}       | ${['load']}
  ${'CPU time within the allowance'}    | ${249}    | ${249}     | ${[]}       | ${['load']}
  ${'CPU time beyond it, told at once'} | ${251}    | ${251}     | ${['work']} | ${['work']}
`('B4: $what', async ({ lateMs, extraCpuMs, meanwhile, atEnd }) => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  using database = await (await StartedDatabase.start()).lock([path], LIMITS);
  let now = 0;
  let cpuMs = 7_000;
  const machine = { now: () => now, cpuMs: () => cpuMs, slowness: async () => 1 };
  const told: string[] = [];
  const given = { ...LIMITS, database, plan, files: { snapshot: path, eligible: path } };
  const prepared = await prepare(given, jobOf);
  using hold = await beginHold(prepared.ok ? prepared.value : expect.unreachable(), machine, (cause) =>
    told.push(cause),
  );
  now += hold.publicMs + lateMs;
  cpuMs += hold.publicMs + extraCpuMs;
  vi.advanceTimersByTime(1_000);
  expect(told).toEqual(meanwhile);
  hold.end();
  expect(told).toEqual(atEnd);
});

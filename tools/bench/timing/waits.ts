/** How long the executor holds each SQL recipe, beside the time that its work takes. */
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { StartedDatabase } from '@scs/executor/internal/locked-database.ts';
import { PlanRunner, runPlan, type PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { temporaryFolder, writeQuery } from '@scs/executor/testing/parquet.ts';
import type { Plan } from '@scs/protocol/plan';
import { median, milliseconds, times } from '../figures.ts';
import type { BenchTable } from '../report.ts';
import { purchases } from '../sql/data.ts';
import { GROUPINGS } from '../sql/groupings.ts';
import { compileAsASliceDoes, recipePlans } from '../sql/speed.ts';

const SLICE = { memoryBytes: 512 * 1024 ** 2, threads: 1, timeoutMs: 600_000 };

const elapsed = async (work: () => ReturnType<typeof runPlan>): Promise<number> => {
  const began = performance.now();
  const outcome = await work();
  const ms = performance.now() - began;
  if (!outcome.ok) throw new Error(outcome.fault.message);
  await setImmediate();
  return ms;
};

/** Returns the plan's elapsed time without timing padding, and then with it. */
const waitsOf = async (runner: PlanRunner, plan: Plan, files: PlanInputs): Promise<readonly number[]> => {
  const started = Promise.resolve(await StartedDatabase.start());
  await runner.prepare();
  return [
    await elapsed(() => runPlan(plan, files, SLICE, undefined, started)),
    await elapsed(() => runner.run(plan, files, SLICE)),
  ];
};

export const recipeWaits = async (records: number, runs: number): Promise<{ work: string; table: BenchTable }> => {
  const { snapshot, catalogue } = await purchases(records);
  using folder = temporaryFolder();
  const eligible = await writeQuery(
    join(folder.path, 'eligible.parquet'),
    `SELECT DISTINCT subject FROM '${snapshot}'`,
  );
  const runner = new PlanRunner(SLICE.threads);
  const rows: [label: string, work: number, held: number][] = [];
  const plans = await recipePlans(catalogue);
  compileAsASliceDoes();
  for (const [i, plan] of plans.entries()) {
    const samples: (readonly number[])[] = [];
    for (let run = 0; run < runs; run++) samples.push(await waitsOf(runner, plan, { snapshot, eligible }));
    const medianOf = (way: number): number => median(samples.map((sample) => sample[way]!));
    rows.push([`${i + 1}. ${GROUPINGS[i]!.label}`, medianOf(0), medianOf(1)]);
  }
  rows.push(rows.reduce(([, a, b], [, work, held]) => ['all together', a + work, b + held]));
  return {
    work: `The recipes read ${records.toLocaleString('en')} purchases, as one range on one thread.`,
    table: {
      head: ['question', 'work', 'held until', 'times'],
      rows: rows.map(([label, work, held]) => [label, milliseconds(work), milliseconds(held), times(held, work)]),
    },
  };
};

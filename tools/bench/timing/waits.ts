/** Times each SQL recipe in the executor, with and without timing padding. */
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

interface Waits {
  /** The elapsed time without timing padding. */
  readonly workMs: number;
  /** The elapsed time with it. */
  readonly heldMs: number;
}

const waitsOf = async (runner: PlanRunner, plan: Plan, files: PlanInputs): Promise<Waits> => {
  const started = await StartedDatabase.start();
  await runner.prepare();
  return {
    workMs: await elapsed(() => runPlan(plan, files, SLICE, undefined, () => Promise.resolve(started))),
    heldMs: await elapsed(() => runner.run({ ...plan }, files, SLICE)),
  };
};

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b);

const summarized = (waits: readonly Waits[], summary: (values: readonly number[]) => number): Waits => ({
  workMs: summary(waits.map(({ workMs }) => workMs)),
  heldMs: summary(waits.map(({ heldMs }) => heldMs)),
});

const rowOf = (label: string, { workMs, heldMs }: Waits): string[] => [
  label,
  milliseconds(workMs),
  milliseconds(heldMs),
  times(heldMs, workMs),
];

export const recipeWaits = async (records: number, runs: number): Promise<{ work: string; table: BenchTable }> => {
  const { snapshot, catalogue } = await purchases(records);
  using folder = temporaryFolder();
  const eligible = await writeQuery(
    join(folder.path, 'eligible.parquet'),
    `SELECT DISTINCT subject FROM '${snapshot}'`,
  );
  const runner = new PlanRunner(SLICE.threads);
  const plans = await recipePlans(catalogue);
  compileAsASliceDoes();
  const byRecipe: Waits[] = [];
  for (const plan of plans) {
    const samples: Waits[] = [];
    for (let run = 0; run < runs; run++) samples.push(await waitsOf(runner, plan, { snapshot, eligible }));
    byRecipe.push(summarized(samples, median));
  }
  const rows = byRecipe.map((waits, i) => rowOf(`${i + 1}. ${GROUPINGS[i]!.label}`, waits));
  rows.push(rowOf('all together', summarized(byRecipe, sum)));
  return {
    work: `The recipes read ${records.toLocaleString('en')} purchases, as one range on one thread.`,
    table: {
      head: ['question', 'work', 'held until', 'times'],
      rows,
    },
  };
};

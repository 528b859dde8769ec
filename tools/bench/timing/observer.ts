/**
 * A process that times hostile statements on neighbouring data, and prints the times as JSON.
 * Its argument is an `Observation`. A channel is planted by editing the executor as it loads.
 */
import { randomInt } from 'node:crypto';
import { registerHooks } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import type { PlanInputs } from '@scs/executor';
import { EXECUTOR_V8_FLAGS } from '@scs/executor/internal/machine.ts';
import type { Plan } from '@scs/protocol/plan';
import type { Neighbours } from './hostile.ts';

/** Edits to the executor's source that make it leak, to show that the benchmark finds a leak. */
const CHANNELS = {
  // Does the work 30 times for a person whose first purchase is large.
  slowPath: {
    file: 'kernel/batch.ts',
    text: 'for (const routine of',
    replacement:
      'if (this.columns[0].numbers[2 * this.recordsOf(person, 0)[0]] > 5000) for (let i = 0; i < 30; i++) for (const routine of',
  },
} as const;

export interface Observation {
  /** Whether the executor runs with its timing padding. */
  readonly isHeld: boolean;
  readonly channel?: keyof typeof CHANNELS;
  readonly statements: number;
  readonly records: number;
  /** The runs of each statement on each of the two data sets. */
  readonly runs: number;
}

/** The milliseconds of each run: without one person's large purchases, and with them. */
export interface StatementTimes {
  readonly without: number[];
  readonly large: number[];
}

export interface Observed {
  readonly times: readonly StatementTimes[];
  /** The number of runs whose work took longer than their padding. */
  readonly overruns: number;
}

const plantChannel = (name: keyof typeof CHANNELS): void => {
  const { file, text, replacement } = CHANNELS[name];
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context);
      if (!url.endsWith(`executor/src/${file}`)) return loaded;
      const source = Buffer.from(loaded.source as Uint8Array).toString();
      if (!source.includes(text)) throw new Error(`${file} lacks ${text}, so the channel can't be planted`);
      return { ...loaded, source: source.replace(text, replacement) };
    },
  });
};

const { isHeld, channel, statements, records, runs } = JSON.parse(process.argv[2]!) as Observation;
if (channel) plantChannel(channel);
// Static imports would load the executor before the channel is planted.
const { PlanRunner, runPlan } = await import('@scs/executor/internal/run-plan.ts');
const { StartedDatabase } = await import('@scs/executor/internal/locked-database.ts');
const { temporaryFolder } = await import('@scs/executor/testing/parquet.ts');
const { hostileStatements, planOfHostile, writeNeighbours } = await import('./hostile.ts');

setFlagsFromString(EXECUTOR_V8_FLAGS);
const LIMITS = { memoryBytes: 2 ** 29, threads: 1, timeoutMs: 600_000 };
const runner = new PlanRunner(LIMITS.threads);
let overruns = 0;

const elapsedMs = async (work: () => ReturnType<typeof runPlan>): Promise<number> => {
  const began = performance.now();
  const outcome = await work();
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return performance.now() - began;
};

/** The start of the database is not timed. */
const timeRun = async (plan: Plan, files: PlanInputs): Promise<number> => {
  if (isHeld) {
    await runner.prepare();
    return elapsedMs(() => runner.run(plan, files, LIMITS, undefined, () => overruns++));
  }
  const started = await StartedDatabase.start();
  return elapsedMs(() => runPlan(plan, files, LIMITS, undefined, () => Promise.resolve(started)));
};

/** The data sets run in a random order, so that going first favours neither. */
const timeStatement = async (plan: Plan, dataSets: Neighbours): Promise<StatementTimes> => {
  const measured: StatementTimes = { without: [], large: [] };
  for (let run = 0; run < runs; run++) {
    const order: (keyof Neighbours)[] = randomInt(2) === 0 ? ['without', 'large'] : ['large', 'without'];
    for (const name of order) measured[name].push(await timeRun(plan, dataSets[name]));
  }
  return measured;
};

using folder = temporaryFolder();
const neighbours = {
  outlier: await writeNeighbours(folder.path, 'outlier', records),
  heavy: await writeNeighbours(folder.path, 'heavy', records),
};
const times: StatementTimes[] = [];
for (const hostile of await hostileStatements(statements))
  times.push(await timeStatement(planOfHostile(hostile), neighbours[hostile.pair]));
process.stdout.write(JSON.stringify({ times, overruns } satisfies Observed));

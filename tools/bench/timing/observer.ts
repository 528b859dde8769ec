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

/** The file, a text in it, and what replaces that. */
const CHANNELS = {
  slowPath: [
    'kernel/batch.ts',
    'for (const routine of',
    'if (this.columns[0].numbers[2 * this.recordsOf(person, 0)[0]] > 5000) for (let i = 0; i < 30; i++) for (const routine of',
  ],
} as const;

export interface Observation {
  readonly isHeld: boolean;
  readonly channel?: keyof typeof CHANNELS;
  readonly statements: number;
  readonly records: number;
  /** The runs of each statement on each of the two data sets. */
  readonly runs: number;
}
export interface Observed {
  /** For each statement, the milliseconds on the one data set and on the other. */
  readonly times: number[][][];
  readonly overruns: number;
}

const { isHeld, channel, statements, records, runs } = JSON.parse(process.argv[2]!) as Observation;
if (channel) {
  const [file, text, replacement] = CHANNELS[channel];
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context);
      if (!url.endsWith(`executor/src/${file}`)) return loaded;
      const source = Buffer.from(loaded.source as Uint8Array).toString();
      if (!source.includes(text)) throw new Error(`${file} lacks ${text}, so the channel can't be planted`);
      return { ...loaded, source: source.replace(text, replacement) };
    },
  });
}
const { PlanRunner, runPlan } = await import('@scs/executor/internal/run-plan.ts');
const { StartedDatabase } = await import('@scs/executor/internal/locked-database.ts');
const { temporaryFolder } = await import('@scs/executor/testing/parquet.ts');
const { hostileStatements, planOfHostile, writeNeighbours } = await import('./hostile.ts');

setFlagsFromString(EXECUTOR_V8_FLAGS);
const LIMITS = { memoryBytes: 2 ** 29, threads: 1, timeoutMs: 600_000 };
const runner = new PlanRunner(LIMITS.threads);
let overruns = 0;

const msOf = async (plan: Plan, files: PlanInputs): Promise<number> => {
  if (isHeld) await runner.prepare();
  const started = isHeld ? undefined : Promise.resolve(await StartedDatabase.start());
  const began = performance.now();
  const outcome = await (isHeld
    ? runner.run(plan, files, LIMITS, undefined, () => overruns++)
    : runPlan(plan, files, LIMITS, undefined, started));
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return performance.now() - began;
};

using folder = temporaryFolder();
const neighbours = {
  outlier: await writeNeighbours(folder.path, 'outlier', records),
  heavy: await writeNeighbours(folder.path, 'heavy', records),
};
const times: number[][][] = [];
for (const hostile of hostileStatements(statements)) {
  const plan = planOfHostile(hostile);
  const ofData = [new Array<number>(), new Array<number>()];
  for (let run = 0; run < runs; run++) {
    const first = randomInt(2);
    for (const data of [first, 1 - first]) ofData[data]!.push(await msOf(plan, neighbours[hostile.pair][data]!));
  }
  times.push(ofData);
}
process.stdout.write(JSON.stringify({ times, overruns } satisfies Observed));

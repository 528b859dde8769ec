/** The CPU time of each SQL recipe in the executor, beside bare DuckDB. */
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { DuckDBInstance } from '@duckdb/node-api';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { requestFor } from '@scs/client/internal/sql/asking/tasks.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { Timer } from '@scs/executor/internal/locked-database.ts';
import { EXECUTOR_V8_FLAGS, thisMachine } from '@scs/executor/internal/machine.ts';
import { freeRunMemory } from '@scs/executor/internal/run-memory.ts';
import { runPlan, type PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { resolvedPlan } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { temporaryFolder, writeQuery } from '@scs/executor/testing/parquet.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { rhoOfEpsilon } from '@scs/protocol/core';
import type { Plan } from '@scs/protocol/plan';
import { isJoin } from '@scs/protocol/sql';
import { say } from '../../scripts/host/progress.ts';
import { recipes } from '../../../test/sql/recipes.ts';
import { mebibytes, median, milliseconds, times } from '../figures.ts';
import { processorMs } from '../machine.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import { createPurchaseView, purchases, type Purchases } from './data.ts';
import { GROUPINGS, groupingSql } from './groupings.ts';
import { smartNoiseMs } from './peer-speed.ts';

export interface SpeedOptions {
  readonly records: number;
  readonly runs: number;
  /** The numbers of the recipes, from 1. */
  readonly questions: readonly number[];
  readonly hasPeers: boolean;
}

interface Timing {
  readonly label: string;
  readonly executor: number;
  /** The time of bare DuckDB to group all rows by subject and cell (groupings.ts). */
  readonly grouped: number;
  /** The time of bare DuckDB to run the recipe as it is written. */
  readonly plain: number;
}

export const SLICE = { memoryBytes: 512 * 1024 ** 2, threads: 1, timeoutMs: 600_000 };
export const RANGE_RECORDS = 2_000_000;
const MAX_RATIO = 2;

/**
 * Plans the Task that answers a statement. No Task runs first to find contribution bounds, so the
 * plan has the client's placeholders for them.
 */
export const planOf = async (text: string, catalogue: Catalogue): Promise<Plan> => {
  // V8 would optimise the planner's PostgreSQL in the background, and that time would be counted.
  setFlagsFromString('--liftoff --wasm-lazy-compilation --no-wasm-dynamic-tiering --no-wasm-tier-up');
  const report = planReport({ text, name: 'recipe' }, catalogue, await loadPostgres());
  const budgetRequest = { rho: 0.125, maxRho: 0.125, fresh: true };
  const { plan, epsilon } = requestFor(
    await prepare(report, budgetRequest, { draws: 3, threshold: 60 }, { stored: async () => [] }),
  )!;
  if (isJoin(plan)) throw new Error('A recipe is no join');
  return {
    kind: 'report',
    domain: plan.domain,
    usage: 'marketing',
    sql: resolvedPlan(catalogue, plan),
    epsilon,
    microRho: rhoOfEpsilon(epsilon),
    minimumResultCardinality: 20,
    overlapBound: 3,
    recordCap: 100_000,
  };
};

export const recipePlans = async (catalogue: Catalogue): Promise<readonly Plan[]> => {
  const plans: Plan[] = [];
  for (const { sql } of recipes()) plans.push(await planOf(sql, catalogue));
  return plans;
};

/** Sets the executor's V8 flags. Call it after the last `planOf`. */
export const compileAsASliceDoes = (): void => setFlagsFromString(EXECUTOR_V8_FLAGS);

export const timed = async (work: () => Promise<unknown>): Promise<number> => {
  const start = processorMs();
  await work();
  return processorMs() - start;
};

/** Ends the timing padding at once, and never reaches the timeout. */
const withoutWaits: Timer = (ms, fire) => {
  if (ms < SLICE.timeoutMs) fire();
  return () => undefined;
};

/**
 * Returns the plan's CPU time over all ranges, in fresh memory. As in a slice, each range probes
 * the machine's speed, and starts and closes a database if it needs one.
 */
export const inExecutor = async (given: Plan, ranges: readonly PlanInputs[]): Promise<number> => {
  // The executor compiles each plan object once, and each Task of a slice brings a new one.
  const plan = { ...given };
  await freeRunMemory();
  return timed(async () => {
    for (const files of ranges) {
      const outcome = await runPlan(plan, files, SLICE, withoutWaits, undefined, { machine: thisMachine });
      if (!outcome.ok) throw new Error(outcome.fault.message);
    }
  });
};

/** Cuts the purchases into ranges of subjects, as a Vault does. */
const rangesOf = async ({ snapshot, records, households }: Purchases, folder: string): Promise<PlanInputs[]> => {
  const width = Math.ceil(households / Math.ceil(records / RANGE_RECORDS));
  const ranges: PlanInputs[] = [];
  for (let first = 1; first <= households; first += width) {
    const rows = `FROM '${snapshot}' WHERE subject BETWEEN ${first} AND ${first + width - 1}`;
    const segment = join(folder, `segment-${first}.parquet`);
    await writeQuery(segment, rows);
    const eligible = join(folder, `eligible-${first}.parquet`);
    await writeQuery(eligible, `SELECT DISTINCT subject ${rows} ORDER BY 1`);
    ranges.push({ snapshot: segment, eligible });
  }
  return ranges;
};

/** Each statement gets a new instance, as in the executor, so that none finds the file cached. */
const inBareDuckDb = async (sql: string, data: Purchases): Promise<number> => {
  const instance = await DuckDBInstance.create(':memory:', { threads: '1' });
  const db = await instance.connect();
  try {
    await createPurchaseView(db, data);
    return await timed(() => db.runAndReadAll(sql));
  } finally {
    db.closeSync();
    instance.closeSync();
  }
};

const measure = async (
  question: number,
  plan: Plan,
  runs: number,
  data: Purchases,
  ranges: readonly PlanInputs[],
): Promise<Timing> => {
  const { sql } = recipes()[question - 1]!;
  const grouping = GROUPINGS[question - 1]!;
  const samples: Omit<Timing, 'label'>[] = [];
  for (let run = 0; run < runs; run++)
    samples.push({
      executor: await inExecutor(plan, ranges),
      grouped: await inBareDuckDb(groupingSql(grouping), data),
      plain: await inBareDuckDb(sql, data),
    });
  const medianOf = (way: keyof (typeof samples)[number]): number => median(samples.map((sample) => sample[way]));
  const label = `${question}. ${grouping.label}`;
  return { label, executor: medianOf('executor'), grouped: medianOf('grouped'), plain: medianOf('plain') };
};

const rowOf = ({ label, executor, grouped, plain }: Timing): string[] => [
  label,
  milliseconds(executor),
  milliseconds(grouped),
  times(executor, grouped),
  milliseconds(plain),
  times(executor, plain),
];

/** SmartNoise SQL is given its bounds, drops the other purchases early, and hides no timing. */
const besideSmartNoise = async ({ label, executor }: Timing, data: Purchases, runs: number): Promise<BenchTable> => {
  const peer = median(await smartNoiseMs('recipe', data.snapshot, runs));
  return {
    head: ['question', 'executor', 'SmartNoise SQL on DuckDB', 'times SmartNoise'],
    rows: [[label, milliseconds(executor), milliseconds(peer), times(executor, peer)]],
  };
};

export const sqlSpeed = async ({ records, runs, questions, hasPeers }: SpeedOptions): Promise<BenchReport> => {
  if (recipes().length !== GROUPINGS.length) throw new Error('Each recipe needs a baseline in groupings.ts.');
  if (questions.some((question) => question > GROUPINGS.length))
    throw new Error(`--questions takes numbers from 1 to ${GROUPINGS.length}`);
  const data = await purchases(records);
  using folder = temporaryFolder();
  const ranges = await rangesOf(data, folder.path);
  const plans = await recipePlans(data.catalogue);
  compileAsASliceDoes();
  const timings: Timing[] = [];
  const peers: BenchTable[] = [];
  for (const question of questions) {
    const timing = await measure(question, plans[question - 1]!, runs, data, ranges);
    say(`    ${timing.label}: ${milliseconds(timing.executor)}, ${times(timing.executor, timing.grouped)}`);
    timings.push(timing);
    if (hasPeers && question === 1) peers.push(await besideSmartNoise(timing, data, runs));
  }
  const total = (way: Exclude<keyof Timing, 'label'>): number => timings.reduce((sum, timing) => sum + timing[way], 0);
  const totals = {
    label: 'all together',
    executor: total('executor'),
    grouped: total('grouped'),
    plain: total('plain'),
  };
  const within = timings.filter(({ executor, grouped }) => executor <= MAX_RATIO * grouped).length;
  return {
    name: 'sql-speed',
    work: [
      `${data.records.toLocaleString('en')} purchases of ${data.households.toLocaleString('en')} households, copied from The Complete Journey, ` +
        `sorted by household. The executor reads them in ${ranges.length} ranges, and the baselines as one Parquet file. CPU time on one thread, ${runs === 1 ? 'one run' : `the median of ${runs} runs`}. ` +
        `The executor has ${mebibytes(SLICE.memoryBytes)}, and the baselines have no limit.`,
      `${within} of ${timings.length} questions take at most ${MAX_RATIO} times the grouping.`,
      ...(hasPeers ? [] : ['This run leaves out SmartNoise SQL.']),
    ],
    tables: [
      {
        head: ['question', 'executor', 'bare grouping', 'times the grouping', 'plain statement', 'times the statement'],
        rows: [...timings, totals].map(rowOf),
      },
      ...peers,
    ],
  };
};

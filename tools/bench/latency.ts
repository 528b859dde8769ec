/**
 * Measures the time from apply to the opened result and to completion, for the demo's task on the
 * embedded cluster. The baseline is a bare Job of three pods on the same cluster.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { parse } from 'yaml';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { Task } from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import { loadImages } from '../cluster/cluster.ts';
import { NODE_IMAGE } from '../cluster/system-images.ts';
import { kubectlOf } from '../cluster/kubectl.ts';
import { step } from '../scripts/host/progress.ts';
import { repository } from '../demo/folders.ts';
import { clusterTimeOf, PROGRAMS, type ClusterTime } from './cluster-time.ts';
import { digits, median, milliseconds, seconds, times } from './figures.ts';
import type { BenchReport, BenchTable } from './report.ts';
import { bareJob, isComplete, Job, type JobObject } from './throughput/jobs.ts';
import { fund, stageOf, USAGE, type Stage } from './throughput/stage.ts';
import { watched, type Watched } from './watched.ts';

const EPSILON = '0.02';
const JOBS = 3;
const IDLE_MS = 15_000;

interface Measured {
  readonly ms: number;
  /** Until the plugin has opened the result. */
  readonly openedMs: number;
  /** Milliseconds in each state. */
  readonly states: readonly { readonly state: string; readonly ms: number }[];
}

type TaskObject = KubeObject & Pick<Task, 'spec' | 'status'>;
type Tasks = Watched<TaskObject>;

/** Signed by the plugin before the clock starts. */
const signedTask = async ({ group }: Stage, name: string): Promise<TaskObject> => {
  const file = join(group.folder, 'bench-task.yaml');
  const text = readFileSync(join(repository, 'cli/src/testing/query-task.yaml'), 'utf8').replace(
    /epsilon: .*/,
    `epsilon: "${EPSILON}"`,
  );
  // The demo's genesis has room for more Vaults than it runs.
  writeFileSync(file, text.replace(/usage: .*/, `usage: ${USAGE}`).replace('quorum: all', 'quorum: 3'));
  return parse(
    await group.symphony('sign', '-f', file, '--name', name, '--keys', group.keys('submitter-roastery')),
  ) as TaskObject;
};

const hasEnded = ({ status }: TaskObject): boolean => status?.state !== undefined && isTerminal(status.state);

/** Applies the task, and opens its result. */
const ask = async (tasks: Tasks, { group, submitter }: Stage, signed: TaskObject): Promise<void> => {
  const { name } = (await tasks.create(signed)).metadata;
  const { status } = await tasks.until(name, (task) => task.status?.result !== undefined || hasEnded(task));
  if (!status?.result) throw new Error(`the task ended ${status?.state}: ${status?.message}`);
  await group.symphony(
    'result',
    `task/${name}`,
    '-n',
    'roastery',
    '--keys',
    group.keys('submitter-roastery'),
    '--kubeconfig',
    submitter,
  );
};

interface Burst {
  readonly count: number;
  /** Until all results are opened. */
  readonly openedMs: number;
  /** Until all tasks have ended. */
  readonly time: ClusterTime;
}

const atOnce = async (tasks: Tasks, stage: Stage, names: readonly string[]): Promise<Burst> => {
  const signed: TaskObject[] = [];
  for (const name of names) signed.push(await signedTask(stage, name));
  let openedMs = 0;
  const { time } = await clusterTimeOf(async () => {
    const start = Date.now();
    await Promise.all(signed.map((task) => ask(tasks, stage, task)));
    openedMs = Date.now() - start;
    for (const name of names) await tasks.until(name, hasEnded);
  });
  return { count: names.length, openedMs, time };
};

interface TimeColumn {
  readonly heading: string;
  readonly time: ClusterTime;
  /** The number of tasks or of seconds that the time is spread over. */
  readonly divisor: number;
}
type Programs = readonly (typeof PROGRAMS)[number][];

const meanMs = ({ time, divisor }: TimeColumn, programs: Programs): number =>
  programs.reduce((ms, program) => ms + (time.get(program) ?? 0), 0) / divisor;

const timeTable = (columns: readonly TimeColumn[]): BenchTable => {
  const row = (title: string, programs: Programs): string[] => [
    title,
    ...columns.map((column) => milliseconds(meanMs(column, programs))),
  ];
  return {
    head: ['CPU time', ...columns.map(({ heading }) => heading)],
    rows: [...PROGRAMS.map((program) => row(program, [program])), row('the whole cluster', PROGRAMS)],
  };
};

/** Resolves when the result is opened. `settled` follows when the task is completed. */
const oneTask = async (tasks: Tasks, stage: Stage, name: string): Promise<{ readonly settled: Promise<Measured> }> => {
  const signed = await signedTask(stage, name);
  const start = Date.now();
  await ask(tasks, stage, signed);
  return { settled: untilSettled(tasks, name, start) };
};

const untilSettled = async (tasks: Tasks, name: string, start: number): Promise<Measured> => {
  const openedMs = Date.now() - start;
  const ended = await tasks.until(name, hasEnded);
  const end = Date.now();
  if (ended.status?.state !== 'completed')
    throw new Error(`the task ended ${ended.status?.state}: ${ended.status?.message}`);
  const history = ended.status.history ?? [];
  const states = [{ state: 'create to accepted', ms: Date.parse(history[0]?.time ?? '') - start }];
  for (const [i, { state, time }] of history.entries()) {
    const next = history[i + 1];
    if (next) states.push({ state, ms: Date.parse(next.time) - Date.parse(time) });
    else states.push({ state: `${state}, until seen in the status`, ms: end - Date.parse(time) });
  }
  return { ms: end - start, openedMs, states };
};

const oneJob = async (jobs: Watched<JobObject>, name: string, image: string): Promise<number> => {
  const container = { name: 'node', image, imagePullPolicy: 'IfNotPresent', args: ['-e', '0'] };
  const start = Date.now();
  await jobs.create(bareJob({ name, namespace: 'default' }, 3, container));
  await jobs.until(name, isComplete);
  return Date.now() - start;
};

const stateRows = (runs: readonly Measured[]): string[][] =>
  (runs[0]?.states ?? []).map(({ state }, i) => {
    const values = runs.map(({ states }) => states[i]?.ms ?? 0);
    return [state, milliseconds(median(values)), milliseconds(Math.min(...values)), milliseconds(Math.max(...values))];
  });

const waitTable = (tasks: readonly Measured[], jobsMs: readonly number[], bursts: readonly Burst[]): BenchTable => {
  const medianAndRange = (ms: readonly number[]): string[] => [
    seconds(median(ms)),
    `${digits(Math.min(...ms) / 1000)} to ${seconds(Math.max(...ms))}`,
  ];
  const taskRow = (title: string, ms: readonly number[]): string[] => [
    title,
    ...medianAndRange(ms),
    times(median(ms), median(jobsMs)),
  ];
  const untilOpened = tasks.map(({ openedMs }) => openedMs);
  const untilCompleted = tasks.map(({ ms }) => ms);
  const rows = [
    taskRow('task in 4 warm pods, to the opened result', untilOpened),
    taskRow('the same task, to completed', untilCompleted),
    ['bare Job, 3 pods', ...medianAndRange(jobsMs), '1'],
  ];
  for (const { count, openedMs } of bursts)
    rows.push([`${count} tasks at once, to the last opened result`, seconds(openedMs), '', '']);
  return { head: ['from apply', 'median', 'range', 'times'], rows };
};

/** Applies each task when the one before has its result. Returns their pending settlements. */
const askInTurn = async (tasks: Tasks, stage: Stage, prefix: string, runs: number): Promise<Promise<Measured>[]> => {
  await step('a first task, which is not counted', () => oneTask(tasks, stage, `${prefix}-first`));
  const settlements: Promise<Measured>[] = [];
  for (let i = 0; i < runs; i++) {
    const { settled } = await step(`task ${i + 1} of ${runs}`, () => oneTask(tasks, stage, `${prefix}-${i}`));
    settlements.push(settled);
  }
  return settlements;
};

const askInBursts = async (tasks: Tasks, stage: Stage, prefix: string, sizes: readonly number[]): Promise<Burst[]> => {
  const bursts: Burst[] = [];
  for (const count of sizes) {
    const names = Array.from({ length: count }, (_, i) => `${prefix}-${count}-at-once-${i}`);
    bursts.push(await step(`${count} tasks at once`, () => atOnce(tasks, stage, names)));
  }
  return bursts;
};

const timeJobs = async (jobs: Watched<JobObject>, prefix: string, image: string): Promise<number[]> => {
  const ms: number[] = [];
  for (let i = 0; i < JOBS; i++)
    ms.push(await step(`bare Job ${i + 1} of ${JOBS}`, () => oneJob(jobs, `${prefix}-${i}`, image)));
  return ms;
};

const deleteJobs = async ({ kubeconfig }: Stage, prefix: string): Promise<void> => {
  const kubectl = await kubectlOf(kubeconfig);
  for (let i = 0; i < JOBS; i++) await kubectl('delete', 'job', '-n', 'default', `${prefix}-${i}`);
};

export const latency = async (runs: number, burstSizes: readonly number[], attach: boolean): Promise<BenchReport> => {
  const stage = await stageOf(attach);
  const prefix = `bench-${Date.now().toString(36)}`;
  try {
    await using tasks = await watched<TaskObject>(stage.submitter, scpKind('Task'), 'roastery');
    await using jobs = await watched<JobObject>(stage.kubeconfig, Job, 'default');
    await loadImages([NODE_IMAGE]);
    await fund(stage, Math.max(...burstSizes) + 2 * runs);

    const settlements = await askInTurn(tasks, stage, prefix, runs);
    const jobsMs = await timeJobs(jobs, prefix, NODE_IMAGE.ref);
    const measured = await step('their settlement', () => Promise.all(settlements));
    const bursts = await askInBursts(tasks, stage, prefix, burstSizes);
    const idle = await step('the idle system', () => clusterTimeOf(() => setTimeout(IDLE_MS)));
    await deleteJobs(stage, prefix);
    return {
      name: 'latency',
      work: [
        `The embedded cluster with the demo's system and data. ${runs} tasks (the campaign's query, epsilon ${EPSILON}), each applied when the one before has its result, so that they share settlement batches. Then ${JOBS} bare Jobs, each of three pods of a Node image that end at once. Both run from the POST of a ready manifest until a watch shows the end. The plugin opens the result in the benchmark's process, so its own start is left out. CPU time is that of the cluster's processes, without the plugin. For the tasks at once it counts until the last is settled.`,
      ],
      tables: [
        waitTable(measured, jobsMs, bursts),
        { head: ['the task by state (log time)', 'median', 'least', 'most'], rows: stateRows(measured) },
        timeTable([
          ...bursts.map(({ count, time }) => ({ heading: `each of ${count} tasks at once`, time, divisor: count })),
          { heading: 'an idle second', time: idle.time, divisor: idle.ms / 1000 },
        ]),
      ],
    };
  } finally {
    stage.stop();
  }
};

/** `OTHER_TASK_MS` is the whole cluster's figure for another release on the same machine. */
const otherReleaseRows = (ownMs: number): string[][] => {
  const otherMs = Number(process.env['OTHER_TASK_MS']);
  if (Number.isNaN(otherMs) || otherMs <= 0) return [];
  return [
    ['the other release', milliseconds(otherMs)],
    ['ratio', digits(ownMs / otherMs, 2)],
  ];
};

/** Measures the cluster's CPU time for each task, over `runs` bursts of `count` tasks. */
export const burst = async (count: number, runs: number, attach: boolean): Promise<BenchReport> => {
  const stage = await stageOf(attach);
  try {
    await using tasks = await watched<TaskObject>(stage.submitter, scpKind('Task'), 'roastery');
    const measure = async (length: number): Promise<ClusterTime> => {
      const runId = Date.now().toString(36);
      const names = Array.from({ length }, (_, i) => `burst-${runId}-${i}`);
      return (await atOnce(tasks, stage, names)).time;
    };
    await fund(stage, count * runs + 1);
    await step('a first task, which is not counted', () => measure(1));
    const totalTime = new Map(PROGRAMS.map((program) => [program, 0]));
    for (let run = 1; run <= runs; run++) {
      const time = await step(`burst ${run} of ${runs}`, () => measure(count));
      for (const [program, ms] of time) totalTime.set(program, totalTime.get(program)! + ms);
    }
    const column = { heading: `each of ${count} tasks at once`, time: totalTime, divisor: count * runs };
    const { head, rows } = timeTable([column]);
    const compared = otherReleaseRows(meanMs(column, PROGRAMS));
    return {
      name: 'burst',
      work: [
        `The embedded cluster with the demo's system and data runs the campaign's query. CPU time is that of the cluster's processes until the last task is settled, without the plugin, as the mean of ${count * runs} tasks.`,
      ],
      tables: [{ head, rows: [...rows, ...compared] }],
    };
  } finally {
    stage.stop();
  }
};

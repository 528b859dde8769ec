/**
 * Tasks per second through the whole lifecycle with fake pods, beside bare Jobs with as many pods
 * on the same API server.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { digits, mebibytes, median, milliseconds, perSecond, quantile, seconds, times } from '../figures.ts';
import { usageByName, type ProcessUsage } from '../processes.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import { step } from '../../scripts/host/progress.ts';
import { PODS, runJobs } from './jobs.ts';
import { runTasks, type TrackedTask, type LoadRun } from './load.ts';
import { requestsBetween, requestsOf } from './requests.ts';
import { startBenchSystem, type BenchSystem } from './system.ts';
import { WARM_PODS } from './warm-pods.ts';

const MASTERS = ['master-0', 'master-1', 'master-2'];
const ESCROW = '50000';

type Usages = ReadonlyMap<string, ProcessUsage>;

interface Outcome {
  readonly count: number;
  readonly run: LoadRun;
  /** The time that as many bare Jobs take. */
  readonly jobsMs: number;
  /** The processes' usage at the start, after the bare Jobs, and before and after the tasks. */
  readonly idle: Usages;
  readonly afterJobs: Usages;
  readonly before: Usages;
  readonly after: Usages;
  readonly faults: ReadonlyMap<string, number>;
  /** The requests that the API server answered during the run, except watches. */
  readonly requests: readonly (readonly [what: string, count: number])[];
}

const usage = (system: BenchSystem): Usages => usageByName(system.processes());

const measure = async (count: number): Promise<Outcome> => {
  const system = await startBenchSystem(ESCROW);
  try {
    const idle = usage(system);
    const jobsMs = await step(`${count} bare Jobs of ${PODS} pods`, () => runJobs(system, count));
    const afterJobs = usage(system);
    await sleep(2_000);
    const { kubeconfig } = system.plane;
    const requestsBefore = await requestsOf(kubeconfig);
    const before = usage(system);
    const run = await step(`${count} tasks`, () => runTasks(system, count));
    const after = usage(system);
    const requests = requestsBetween(requestsBefore, await requestsOf(kubeconfig));
    const faults = new Map<string, number>();
    for (const enterprise of system.enterprises)
      for (const [code, n] of enterprise.faults) faults.set(code, (faults.get(code) ?? 0) + n);
    return { count, run, jobsMs, idle, afterJobs, before, after, faults, requests };
  } finally {
    await step('stopping', () => system.stop());
  }
};

const blocksOf = ({ tasks }: LoadRun): number => {
  const heights = tasks.flatMap(({ history }) => history.map(({ height }) => Number(height)));
  return Math.max(...heights) - Math.min(...heights) + 1;
};

const throughputTable = (outcomes: readonly Outcome[]): BenchTable => ({
  head: [
    'tasks',
    'applied in',
    'all completed in',
    'tasks/s',
    'a task, median',
    'blocks',
    'as many bare Jobs',
    'Jobs/s',
    'times',
  ],
  rows: outcomes.map(({ count, run, jobsMs }) => [
    String(count),
    seconds(run.applying),
    seconds(run.elapsed),
    perSecond(count, run.elapsed),
    seconds(median(run.tasks.map(({ applied, ended }) => ended - applied))),
    String(blocksOf(run)),
    seconds(jobsMs),
    perSecond(count, jobsMs),
    times(run.elapsed, jobsMs),
  ]),
});

/**
 * Lists the milliseconds that each task spent in each state, by the times in the masters' log. The
 * first span begins at the Task's creation, and the last ends when its final status is seen. Those
 * two moments come from this process's clock.
 */
const timesByState = (tasks: readonly TrackedTask[]): ReadonlyMap<string, number[]> => {
  const byState = new Map<string, number[]>();
  const add = (state: string, ms: number): void => {
    if (!byState.has(state)) byState.set(state, []);
    byState.get(state)!.push(ms);
  };
  for (const { applied, history, ended } of tasks) {
    add('create to accepted', Date.parse(history[0]?.time ?? '') - applied);
    for (const [i, { state, time }] of history.entries()) {
      const entered = Date.parse(time);
      const next = history[i + 1];
      if (next) add(state, Date.parse(next.time) - entered);
      else add(`${state}, until seen in the status`, ended - entered);
    }
  }
  return byState;
};

const medianAndP90 = (values: readonly number[] | undefined): string[] =>
  values ? [milliseconds(median(values)), milliseconds(quantile(values, 0.9))] : ['', ''];

const stateTable = (outcomes: readonly Outcome[]): BenchTable => {
  const columns = outcomes.map(({ run }) => timesByState(run.tasks));
  const names = [...new Set(columns.flatMap((column) => [...column.keys()]))];
  return {
    head: ['state', ...outcomes.flatMap(({ count }) => [`${count}: median`, '90 %'])],
    rows: names.map((name) => [name, ...columns.flatMap((column) => medianAndP90(column.get(name)))]),
  };
};

const memoryTable = (outcomes: readonly Outcome[]): BenchTable => ({
  head: ['memory of a master (resident)', ...outcomes.flatMap(({ count }) => [`${count}: before`, 'after', 'highest'])],
  rows: MASTERS.map((name) => [
    name,
    ...outcomes.flatMap(({ idle, after }) => [
      mebibytes(idle.get(name)?.resident ?? 0),
      mebibytes(after.get(name)?.resident ?? 0),
      mebibytes(after.get(name)?.peak ?? 0),
    ]),
  ]),
});

const processorMs = (usages: Usages, names: readonly string[]): number =>
  names.reduce((sum, name) => sum + (usages.get(name)?.processor ?? 0), 0);

const API_SERVER = ['kube-apiserver', 'etcd'];
const CONTROLLERS = ['kube-controller-manager', 'kube-scheduler', 'kwok'];
const CLUSTER = [...API_SERVER, ...CONTROLLERS];
const PROCESSES_BY_PART = {
  'three masters': MASTERS,
  'three agents': ['agent-alder', 'agent-birch', 'agent-cedar'],
  'API server and etcd': API_SERVER,
  'controllers, scheduler, kwok': CONTROLLERS,
  devnet: ['devnet'],
  'harness: Vaults and sidecars': ['harness'],
};

const cpuTable = (outcomes: readonly Outcome[]): BenchTable => {
  const row = (name: string, spent: (outcome: Outcome) => number): string[] => [
    name,
    ...outcomes.map((outcome) => `${digits(spent(outcome) / outcome.count)} ms`),
  ];
  const taskRow = (name: string, processes: readonly string[]): string[] =>
    row(name, ({ before, after }) => processorMs(after, processes) - processorMs(before, processes));
  return {
    head: ['CPU time a task', ...outcomes.map(({ count }) => `${count} tasks`)],
    rows: [
      ...Object.entries(PROCESSES_BY_PART).map(([part, processes]) => taskRow(part, processes)),
      taskRow('together', Object.values(PROCESSES_BY_PART).flat()),
      row(
        'beside: a bare Job, the cluster’s part',
        ({ idle, afterJobs }) => processorMs(afterJobs, CLUSTER) - processorMs(idle, CLUSTER),
      ),
    ],
  };
};

const MAX_FREQUENT = 12;
const requestTable = (outcomes: readonly Outcome[]): BenchTable => {
  const names = (outcomes.at(-1)?.requests ?? []).slice(0, MAX_FREQUENT).map(([what]) => what);
  const perTask = ({ requests, count }: Outcome, what: string): number => (new Map(requests).get(what) ?? 0) / count;
  const total = ({ requests, count }: Outcome): number => requests.reduce((sum, [, n]) => sum + n, 0) / count;
  return {
    head: ['requests to the API server a task', ...outcomes.map(({ count }) => `${count} tasks`)],
    rows: [
      ['all but watches', ...outcomes.map((outcome) => digits(total(outcome)))],
      ...names.map((what) => [what, ...outcomes.map((outcome) => digits(perTask(outcome, what)))]),
    ],
  };
};

const faultsOf = ({ count, faults }: Outcome): string => {
  const counted = [...faults].map(([code, n]) => `${n} ${code}`);
  return `${count} tasks: ${counted.join(', ') || 'none'}`;
};

/** Makes one run for each number of tasks in `counts`. */
export const throughput = async (counts: readonly number[]): Promise<BenchReport> => {
  const outcomes: Outcome[] = [];
  for (const count of counts) outcomes.push(await measure(count));
  return {
    name: 'throughput',
    work: [
      `Each line on a fresh group and API server (etcd without fsync, as in the tests). A task: the demo's query at epsilon 0.01 over three Vaults, in ${PODS} warm pods, of which there are ${WARM_PODS} for each Vault. Real: API server, controllers, scheduler, admission policies and rights of the charts, three master processes (mutual TLS on loopback, SQLite on disk), three agents, the devnet with the contracts. Fake: nodes and pods (kwok), and one process that plays Vaults and sidecars over the real gRPC; it computes nothing, but signs, attests, seals and opens as they do, and shares one connection and one stream an enterprise. Answers that the masters refused first: ${outcomes.map(faultsOf).join('; ')}.`,
    ],
    tables: [
      throughputTable(outcomes),
      stateTable(outcomes),
      memoryTable(outcomes),
      cpuTable(outcomes),
      requestTable(outcomes),
    ],
  };
};

/** One slice of one task as one, two and eight pods: real Vault, sidecars and executors. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { hex } from '@scs/protocol/core';
import { aTask } from '@scs/protocol/testing/task.ts';
import { genesisFor } from '@scs/vault/testing/a-group.ts';
import { allowing, PodOfProcesses } from '../../test/group/pod-of-processes.ts';
import { aServingVault, type ServingVault } from '../../test/group/serving-vault.ts';
import { mebibytes, median, seconds, times } from './figures.ts';
import { Shop } from './living/shop.ts';
import { processorMs } from './machine.ts';
import { usageOf, type ProcessUsage } from './processes.ts';
import type { BenchReport, BenchTable } from './report.ts';

interface Run {
  readonly wallMs: number;
  readonly podsMs: number;
  readonly vaultMs: number;
  readonly peakBytes: number;
  readonly output: string;
}

const POLL_MS = 300;
/** A pod is idle if it uses at most so much CPU time between two polls. */
const IDLE_CPU_MS = 10;

interface StartGate extends Disposable {
  /** The number of requests that have reached the gate. */
  readonly waiting: () => number;
  readonly open: () => void;
}

/** Holds back each pod's request for the slice, at the point where the store is refreshed. */
const startGate = (vault: ServingVault): StartGate => {
  const { store } = vault.context;
  const refresh = store.refresh.bind(store);
  const opened = Promise.withResolvers<void>();
  let waiting = 0;
  store.refresh = (...args) => {
    waiting += 1;
    return opened.promise.then(() => refresh(...args));
  };
  return {
    waiting: () => waiting,
    open: () => opened.resolve(),
    [Symbol.dispose]: () => {
      store.refresh = refresh;
    },
  };
};

/** Returns the slice's output, and keeps the Vault from storing it, so the task can run again. */
const interceptOutput = (vault: ServingVault): Promise<Uint8Array> =>
  new Promise((resolve) => {
    vault.beforeOutput = ({ output }) => {
      resolve(output);
      return Promise.reject(new Error('not stored'));
    };
  });

const usagesOf = (allPods: readonly PodOfProcesses[]): ProcessUsage[] =>
  allPods.flatMap(({ processes }) => processes.map(({ pid }) => usageOf(pid!)));
const cpuMsOf = (allPods: readonly PodOfProcesses[]): number =>
  usagesOf(allPods).reduce((sum, { processor }) => sum + processor, 0);

/** Waits until every pod has asked for the slice, and their CPU time has stopped growing. */
const untilAllWait = async (
  allPods: readonly PodOfProcesses[],
  gate: StartGate,
  failed: Promise<never>,
): Promise<void> => {
  let lastCpuMs = 0;
  while (gate.waiting() < allPods.length || cpuMsOf(allPods) - lastCpuMs > IDLE_CPU_MS * allPods.length) {
    lastCpuMs = cpuMsOf(allPods);
    await Promise.race([sleep(POLL_MS), failed]);
  }
};

/** Times the task's slice on `count` pods, without the start of their processes. */
const runWith = async (vault: ServingVault, task: string, count: number): Promise<Run> => {
  await using cleanup = new AsyncDisposableStack();
  const gate = cleanup.use(startGate(vault));
  const intercepted = interceptOutput(vault);
  const lead = cleanup.use(new PodOfProcesses(vault, task, 'slice').startExecutor());
  await lead.says('enclave keys submitted');
  const helpers = Array.from({ length: count - 1 }, () =>
    cleanup.use(new PodOfProcesses(vault, task, 'helper').startExecutor()),
  );
  const allPods = [lead, ...helpers];
  const failed = Promise.race(allPods.map((pod) => pod.failed));
  await untilAllWait(allPods, gate, failed);

  const began = { wall: performance.now(), pods: cpuMsOf(allPods), vault: processorMs() };
  gate.open();
  const output = hex(await Promise.race([intercepted, failed]));
  return {
    wallMs: performance.now() - began.wall,
    podsMs: cpuMsOf(allPods) - began.pods,
    vaultMs: processorMs() - began.vault,
    peakBytes: Math.max(...usagesOf(allPods).map(({ peak }) => peak)),
    output,
  };
};

const tableOf = (runsByCount: ReadonlyMap<number, readonly Run[]>): BenchTable => {
  const medianOf = (count: number, figure: (run: Run) => number): number => median(runsByCount.get(count)!.map(figure));
  const besideOnePod = (count: number, figure: (run: Run) => number): string[] => [
    seconds(medianOf(count, figure)),
    times(medianOf(count, figure), medianOf(1, figure)),
  ];
  return {
    head: ['pods', 'wait', 'beside one', 'CPU time', 'beside one', "of it, the Vault's", 'largest process'],
    rows: [...runsByCount.keys()].map((count) => [
      String(count),
      ...besideOnePod(count, ({ wallMs }) => wallMs),
      ...besideOnePod(count, ({ podsMs, vaultMs }) => podsMs + vaultMs),
      seconds(medianOf(count, ({ vaultMs }) => vaultMs)),
      mebibytes(medianOf(count, ({ peakBytes }) => peakBytes)),
    ]),
  };
};

export const pods = async (records: number, repeats: number, counts: readonly number[]): Promise<BenchReport> => {
  await using cleanup = new AsyncDisposableStack();
  const folder = await mkdtemp(join(tmpdir(), 'scs-pods-bench-'));
  cleanup.defer(() => rm(folder, { recursive: true, force: true }));
  const shop = await Shop.open(folder, Date.now);
  cleanup.defer(() => shop.close());
  await shop.fill(records);
  await shop.store.compact();
  const vault = cleanup.use(await aServingVault(shop.store, allowing(genesisFor(4))));
  const runs = new Map<number, Run[]>(counts.map((count) => [count, []]));
  let ranges = 0;
  // A Vault lets a task read its records only a few times, so each repeat has its own task.
  for (let repeat = 0; repeat < repeats; repeat++) {
    const task = await vault.dispatch(vault.world.submit(aTask().epsilon('0.1').named(`query-${repeat}`)));
    const reservation = await shop.store.reservation(task);
    const snapshot = await shop.store.snapshot(reservation!.snapshot);
    ranges = snapshot.ranges.length;
    const outputs = new Set<string>();
    for (const count of counts) {
      const run = await runWith(vault, task, count);
      runs.get(count)!.push(run);
      outputs.add(run.output);
    }
    if (outputs.size !== 1) throw new Error('the outputs differ');
  }

  return {
    name: 'pods',
    work: [
      `The demo's histogram over ${records.toLocaleString('en')} records in ${ranges} ranges, from the opening of the slice until its output reaches the Vault; the median of ${repeats}. ` +
        'Each pod is a sidecar and an executor with one thread, as processes on this machine that have loaded their code. The CPU time is that of all pods and the Vault. Each task gave the same bytes with any number of pods.',
    ],
    tables: [tableOf(runs)],
  };
};

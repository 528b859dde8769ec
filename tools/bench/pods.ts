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
import { usageOf } from './processes.ts';
import type { BenchReport } from './report.ts';

interface Run {
  readonly wallMs: number;
  readonly podsMs: number;
  readonly vaultMs: number;
  readonly peakBytes: number;
  readonly output: string;
}

/**
 * Times the task's slice on `count` pods. The Vault opens no slice until all processes wait, and
 * stores no output, so the task stays.
 */
const runWith = async (vault: ServingVault, task: string, count: number): Promise<Run> => {
  const { store } = vault.context;
  const refresh = store.refresh.bind(store);
  const start = Promise.withResolvers<void>();
  let waiting = 0;
  store.refresh = (...given) => (waiting++, start.promise.then(() => refresh(...given)));
  const offered = Promise.withResolvers<Uint8Array>();
  vault.beforeOutput = ({ output }) => (offered.resolve(output), Promise.reject(new Error('not stored')));
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => void (store.refresh = refresh));
  const lead = cleanup.use(new PodOfProcesses(vault, task, 'slice').startExecutor());
  await lead.says('enclave keys submitted');
  const helpers = Array.from({ length: count - 1 }, () =>
    cleanup.use(new PodOfProcesses(vault, task, 'helper').startExecutor()),
  );
  const allPods = [lead, ...helpers];
  const failed = Promise.race(allPods.map((pod) => pod.failed));
  const usages = () => allPods.flatMap(({ processes }) => processes.map(({ pid }) => usageOf(pid!)));
  const used = (): number => usages().reduce((sum, { processor }) => sum + processor, 0);
  // Wait until every pod has asked for the slice, and their CPU time has stopped growing.
  for (let before = 0; waiting < count || used() - before > 10 * count;) {
    before = used();
    await Promise.race([sleep(300), failed]);
  }
  const began = { wall: performance.now(), pods: used(), vault: processorMs() };
  start.resolve();
  const output = hex(await Promise.race([offered.promise, failed]));
  return {
    wallMs: performance.now() - began.wall,
    podsMs: used() - began.pods,
    vaultMs: processorMs() - began.vault,
    peakBytes: Math.max(...usages().map(({ peak }) => peak)),
    output,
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
    ranges = (await shop.store.snapshot((await shop.store.reservation(task))!.snapshot)).ranges.length;
    for (const count of counts) runs.get(count)!.push(await runWith(vault, task, count));
    if (new Set([...runs.values()].map((ofCount) => ofCount[repeat]!.output)).size !== 1)
      throw new Error('the outputs differ');
  }

  const figure = (count: number, of: (run: Run) => number): number => median(runs.get(count)!.map(of));
  const beside = (count: number, of: (run: Run) => number): string[] => [
    seconds(figure(count, of)),
    times(figure(count, of), figure(1, of)),
  ];
  return {
    name: 'pods',
    work: [
      `The demo's histogram over ${records.toLocaleString('en')} records in ${ranges} ranges, from the opening of the slice until its output reaches the Vault; the median of ${repeats}. ` +
        'Each pod is a sidecar and an executor with one thread, as processes on this machine that have loaded their code. The CPU time is that of all pods and the Vault. Each task gave the same bytes with any number of pods.',
    ],
    tables: [
      {
        head: ['pods', 'wait', 'beside one', 'CPU time', 'beside one', "of it, the Vault's", 'largest process'],
        rows: counts.map((count) => [
          String(count),
          ...beside(count, ({ wallMs }) => wallMs),
          ...beside(count, ({ podsMs, vaultMs }) => podsMs + vaultMs),
          seconds(figure(count, ({ vaultMs }) => vaultMs)),
          mebibytes(figure(count, ({ peakBytes }) => peakBytes)),
        ]),
      },
    ],
  };
};

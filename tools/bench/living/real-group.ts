/** Asks a Vault that serves, with a sidecar and an executor as processes for each question. */
import type { ChildProcess } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { reportOf } from '@scs/protocol/plan';
import { noisedVectors } from '@scs/protocol/sql';
import { aTask } from '@scs/protocol/testing/task.ts';
import { allowHeapToDouble } from '@scs/runtime';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { genesisFor } from '@scs/vault/testing/a-group.ts';
import { cachedProgram } from '../../demo/bundles.ts';
import { allowing, PodOfProcesses, type Programs } from '../../../test/group/pod-of-processes.ts';
import { aServingVault } from '../../../test/group/serving-vault.ts';
import { processorMs } from '../machine.ts';
import { usageOf, type ProcessUsage } from '../processes.ts';
import { THREADS } from './shop.ts';

/** Bundles the programs as in their images. */
const writePrograms = async (folder: string): Promise<Programs> => {
  symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(folder, 'node_modules'));
  const write = async (name: string): Promise<string> => {
    writeFileSync(join(folder, `${name}.mjs`), await cachedProgram(name));
    return join(folder, `${name}.mjs`);
  };
  return { sidecar: await write('scs-enclave-sidecar'), executor: await write('scs-executor') };
};

export interface Asked {
  readonly task: string;
  /** The output's numbers have so many binary places. */
  readonly shift: number;
  /** From the Vault's first sight of the task until the masters have decided its release. */
  readonly wallMs: number;
  /** The CPU time of sidecar and executor in that span. */
  readonly enclaveMs: number;
  readonly executorMs: number;
  /** The CPU time of Vault and masters in that span, without that of watching the pod. */
  readonly vaultMs: number;
  readonly sidecarPeakBytes: number;
  readonly executorPeakBytes: number;
}

/**
 * Waits until the processes have loaded their code, as in a warm pod: they then use at most 10 ms
 * of CPU time in 400 ms. Returns their CPU time so far.
 */
const untilIdle = async (children: readonly ChildProcess[]): Promise<number> => {
  const used = (): number => children.reduce((sum, { pid }) => sum + usageOf(pid!).processor, 0);
  let before = 0;
  for (;;) {
    const isIdle = used() - before <= 10 && before > 0;
    if (isIdle) return used();
    before = used();
    await sleep(400);
  }
};

const threadMs = (): number => {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
};

const SAMPLE_EVERY_MS = 20;

/** An executor ends with its work, so the usage of a pod's processes is sampled while they live. */
class PodUsage implements Disposable {
  /** The CPU time that the sampling itself has taken. */
  samplingMs = 0;
  readonly #latest: ProcessUsage[];
  readonly #timer: NodeJS.Timeout;

  /** `processes` are the sidecar and then the executor. */
  constructor(processes: readonly ChildProcess[]) {
    this.#latest = processes.map(({ pid }) => usageOf(pid!));
    this.#timer = setInterval(() => this.#sample(processes), SAMPLE_EVERY_MS);
  }

  get sidecar(): ProcessUsage {
    return this.#latest[0]!;
  }
  get executor(): ProcessUsage {
    return this.#latest[1]!;
  }
  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sample(processes: readonly ChildProcess[]): void {
    const before = threadMs();
    for (const [i, { pid, exitCode, signalCode }] of processes.entries()) {
      if (exitCode !== null || signalCode !== null) continue;
      const usage = usageOf(pid!);
      // A process that has just ended shows no memory.
      if (usage.peak > 0) this.#latest[i] = usage;
    }
    this.samplingMs += threadMs() - before;
  }
}

export interface RealGroup extends AsyncDisposable {
  ask(): Promise<Asked>;
}
export const startRealGroup = async (store: VaultStore, folder: string): Promise<RealGroup> => {
  // This process stands in for the Vault's program, which does the same.
  allowHeapToDouble();
  const programs = await writePrograms(folder);
  const vault = await aServingVault(store, allowing(genesisFor(1000), programs));
  const environment = { ...vault.environment, SCS_THREADS: String(THREADS) };

  const ask = async (): Promise<Asked> => {
    const task = vault.world.submit(aTask());
    await using pod = new PodOfProcesses({ ...vault, environment }, task, 'slice', programs).startExecutor();
    using usage = new PodUsage(pod.processes);
    const atStart = {
      enclaveMs: await untilIdle(pod.processes),
      executorMs: usage.executor.processor,
      vaultMs: processorMs() - usage.samplingMs,
      wallMs: performance.now(),
    };
    await vault.dispatch(task);
    await Promise.race([vault.released(task), pod.failed]);
    const { sidecar, executor } = usage;
    const plan = vault.world.task(task).plan!;
    return {
      task,
      shift: noisedVectors(reportOf(plan)!, plan.microRho)[0]!.shift,
      wallMs: performance.now() - atStart.wallMs,
      enclaveMs: sidecar.processor + executor.processor - atStart.enclaveMs,
      executorMs: executor.processor - atStart.executorMs,
      vaultMs: processorMs() - usage.samplingMs - atStart.vaultMs,
      sidecarPeakBytes: sidecar.peak,
      executorPeakBytes: executor.peak,
    };
  };
  return { ask, [Symbol.asyncDispose]: () => vault[Symbol.asyncDispose]() };
};

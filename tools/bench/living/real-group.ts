/** Asks a Vault that serves, with a sidecar and an executor as processes for each question. */
import type { ChildProcess } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { aTask } from '@scs/protocol/testing/task.ts';
import { allowHeapToDouble } from '@scs/runtime';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { genesisFor } from '@scs/vault/testing/a-group.ts';
import { bundleProgram } from '../../images/oci/build-image.ts';
import { imageSpec } from '../../images/specs.ts';
import { allowing, PodOfProcesses, type Programs } from '../../../test/group/pod-of-processes.ts';
import { aServingVault } from '../../../test/group/serving-vault.ts';
import { processorMs } from '../machine.ts';
import { usageOf } from '../processes.ts';
import { THREADS } from './shop.ts';

/** Bundles the programs as in their images. */
const writePrograms = async (folder: string): Promise<Programs> => {
  symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(folder, 'node_modules'));
  const write = async (name: string): Promise<string> => {
    writeFileSync(join(folder, `${name}.mjs`), await bundleProgram(await imageSpec(name)));
    return join(folder, `${name}.mjs`);
  };
  return { sidecar: await write('scs-enclave-sidecar'), executor: await write('scs-executor') };
};

export interface Asked {
  readonly task: string;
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
  for (let before = -1; ; await sleep(400)) {
    if (used() - before <= 10 && before > 0) return used();
    before = used();
  }
};

const threadMs = (): number => {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
};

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
    // An executor ends with its work, so its figures are taken while it lives.
    const usages = pod.processes.map(({ pid }) => usageOf(pid!));
    let watchingMs = 0;
    using _ = setInterval(() => {
      const before = threadMs();
      for (const [i, { pid, exitCode, signalCode }] of pod.processes.entries()) {
        const usage = exitCode === null && signalCode === null ? usageOf(pid!) : undefined;
        if (usage && usage.peak > 0) usages[i] = usage;
      }
      watchingMs += threadMs() - before;
    }, 20);
    const idleMs = await untilIdle(pod.processes);
    const executorIdleMs = usages[1]!.processor;
    const vaultIdleMs = processorMs() - watchingMs;
    const begun = performance.now();
    await vault.dispatch(task);
    await Promise.race([vault.released(task), pod.failed]);
    const wallMs = performance.now() - begun;
    const vaultMs = processorMs() - watchingMs - vaultIdleMs;
    const sidecar = usages[0]!;
    const executor = usages[1]!;
    const enclaveMs = sidecar.processor + executor.processor - idleMs;
    const executorMs = executor.processor - executorIdleMs;
    return {
      task,
      wallMs,
      enclaveMs,
      executorMs,
      vaultMs,
      sidecarPeakBytes: sidecar.peak,
      executorPeakBytes: executor.peak,
    };
  };
  return { ask, [Symbol.asyncDispose]: () => vault[Symbol.asyncDispose]() };
};

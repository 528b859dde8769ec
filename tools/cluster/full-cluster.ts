/** Starts and stops a cluster with one node. Its programs outlive the caller. */
import { chmodSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { UnpackedImage } from '../images/oci/build-image.ts';
import { withLock } from '../scripts/host/lock.ts';
import { podRuntime, type PodRuntime } from '../scripts/host/needs.mjs';
import { say, step } from '../scripts/host/progress.ts';
import { defaultName, stateFolder } from '../scripts/testing/cluster-folders.ts';
import { usualRate, type Rate } from './components.ts';
import { containerRuntime } from './container-runtime.ts';
import { stopControlPlane } from './control-plane.ts';
import { recordedProcesses, statesOf, stopProcess, type ProgramState } from './daemon.ts';
import { PROCESS_NODE, processRuntime } from './processes/runtime.ts';
import type { Cluster, ClusterRuntime } from './runtime.ts';
import { controlPlaneComponents } from './tools/tools.ts';

const RUNTIMES: Readonly<Record<PodRuntime, ClusterRuntime>> = {
  containers: containerRuntime,
  processes: processRuntime,
};

/** Says how the cluster that was started under this name runs its pods. */
export const runtimeOf = (name: string): PodRuntime =>
  recordedProcesses(stateFolder(name)).some((record) => record.name === PROCESS_NODE) ? 'processes' : 'containers';

/** The state of each program: running, or stopped. */
export const programStates = (name: string): ProgramState[] =>
  statesOf(stateFolder(name), [...controlPlaneComponents, ...RUNTIMES[runtimeOf(name)].nodePrograms]);

/** Whether every program of the cluster runs. */
export const isRunning = (name: string): boolean => programStates(name).every(({ running }) => running);

/** Each start has an empty etcd, so the state of old pods is useless. */
const resetFolder = (folder: string): void => {
  mkdirSync(folder, { recursive: true });
  chmodSync(folder, 0o700);
  for (const part of ['etcd', 'volumes', 'pods', 'logs']) rmSync(join(folder, part), { recursive: true, force: true });
};

export type UpOptions = { name?: string; rate?: Rate; pods?: PodRuntime };

/** Starts the cluster, or finds it running. It first installs what is missing. */
export const up = async ({
  name = defaultName,
  rate = usualRate,
  pods = podRuntime(),
}: UpOptions = {}): Promise<Cluster> => {
  const folder = stateFolder(name);
  const cluster = { name, folder, kubeconfig: join(folder, 'kubeconfig') };
  await withLock(`${folder}.lock`, async () => {
    if (isRunning(name))
      return say(`cluster "${name}" is running already, with pods as ${runtimeOf(name)} (${folder})`);
    const tools = await RUNTIMES[pods].install();
    await takeDown(folder);
    resetFolder(folder);
    try {
      await step(`starting Kubernetes (pods run as ${pods}) in ${folder}`, () =>
        RUNTIMES[pods].start(cluster, tools, rate),
      );
    } catch (error) {
      await takeDown(folder);
      throw error;
    }
  });
  return cluster;
};

/** Puts images into a running cluster. */
export const loadImages = (images: readonly UnpackedImage[], name = defaultName): Promise<void> =>
  RUNTIMES[runtimeOf(name)].load(stateFolder(name), images);

/**
 * Stops a cluster and removes its processes, mounts, interfaces, rules and control groups; with
 * `purge` its folder too. Quiet where nothing runs.
 */
export const down = async ({
  name = defaultName,
  purge = false,
}: { name?: string; purge?: boolean } = {}): Promise<void> => {
  const folder = stateFolder(name);
  await withLock(`${folder}.lock`, async () => {
    await takeDown(folder);
    if (purge) rmSync(folder, { recursive: true, force: true });
  });
  if (purge) rmSync(`${folder}.lock`, { force: true });
};

const takeDown = async (folder: string): Promise<void> => {
  if (!existsSync(folder)) return;
  const newestFirst = recordedProcesses(folder).toSorted((a, b) => Number(b.startTicks) - Number(a.startTicks));
  for (const record of newestFirst)
    if (!controlPlaneComponents.some((name) => name === record.name)) await stopProcess(folder, record, 5_000);
  await stopControlPlane(folder);
  for (const runtime of Object.values(RUNTIMES)) await runtime.removeLeftovers(folder);
};

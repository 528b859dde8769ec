import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stateFolder } from '../scripts/testing/cluster-folders.ts';
import { runControlPlane, stopControlPlane } from './control-plane.ts';
import { statesOf, type ProgramState } from './daemon.ts';
import { withLock } from '../scripts/host/lock.ts';
import { freePorts } from './ports.ts';
import { say, step } from '../scripts/host/progress.ts';
import { ensureComponents } from './tools/tools.ts';

/**
 * A control plane without nodes that outlives the caller; for developing against, beside a full
 * cluster or without root.
 */

const programs = ['etcd', 'kube-apiserver', 'kube-controller-manager'] as const;
const markFile = (name: string): string => join(stateFolder(name), 'control-plane.json');

/** States of the programs of a control plane of this name; empty when the name stands for none. */
export const controlPlaneStates = (name: string): ProgramState[] =>
  existsSync(markFile(name)) ? statesOf(stateFolder(name), programs) : [];

const isRunning = (name: string): boolean => {
  const states = controlPlaneStates(name);
  return states.length > 0 && states.every(({ running }) => running);
};

/** Starts a control plane on free ports of the loopback address, or finds it running. */
export const controlPlaneUp = async ({ name }: { name: string }): Promise<{ kubeconfig: string }> => {
  const folder = stateFolder(name);
  const kubeconfig = join(folder, 'kubeconfig');
  return withLock(`${folder}.lock`, async () => {
    if (isRunning(name)) {
      say(`control plane "${name}" is running already (${folder})`);
      return { kubeconfig };
    }
    if (existsSync(folder) && !existsSync(markFile(name)))
      throw new Error(`"${name}" is a full cluster: choose another --name`);
    const tools = await ensureComponents(programs);
    await stopControlPlane(folder);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(markFile(name), '{}');
    const [port = 0] = await freePorts(1);
    const layout = { folder, address: '127.0.0.1', port, nodes: false, context: `scs-${name}` };
    try {
      await step(`starting control plane "${name}" in ${folder}`, () =>
        runControlPlane(tools, layout, { dieWithParent: false, controllerManager: true }),
      );
    } catch (error) {
      await stopControlPlane(folder);
      throw error;
    }
    return { kubeconfig };
  });
};

/** Stops a control plane. `purge` also removes its folder. */
export const controlPlaneDown = async ({ name, purge = false }: { name: string; purge?: boolean }): Promise<void> => {
  const folder = stateFolder(name);
  await withLock(`${folder}.lock`, async () => {
    await stopControlPlane(folder);
    if (purge) rmSync(folder, { recursive: true, force: true });
  });
  if (purge) rmSync(`${folder}.lock`, { force: true });
};

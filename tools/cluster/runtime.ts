/** The part of a full cluster that depends on how its pods run: as containers or as processes. */
import type { UnpackedImage } from '../images/oci/build-image.ts';
import { apiOf, until, type Api } from './api.ts';
import type { Rate } from './components.ts';
import { firstExitReason, recordedProcesses } from './daemon.ts';
import { firstNode } from './node-config.ts';
import { hasCondition } from './objects.ts';
import { readAccess } from './pki/kubeconfig.ts';
import type { Tools } from './tools/tools.ts';

/** A running full cluster. */
export type Cluster = { name: string; folder: string; kubeconfig: string };

export interface ClusterRuntime {
  /** The programs that run beside the control plane. */
  readonly nodePrograms: readonly string[];
  install(): Promise<Tools>;
  /** Starts the control plane and the node, and waits until pods can run. */
  start(cluster: Cluster, tools: Tools, rate: Rate): Promise<void>;
  load(folder: string, images: readonly UnpackedImage[]): Promise<void>;
  /** Ends the pods once the programs have stopped. It does nothing if this runtime did not run. */
  removeLeftovers(folder: string): Promise<void>;
}

const READY_TIMEOUT_MS = 300_000;

export const withApi = (kubeconfig: string, work: (api: Api) => Promise<void>): Promise<void> => {
  const api = apiOf(readAccess(kubeconfig));
  return work(api).finally(() => api.close());
};

/** Waits for an object's condition, and fails at once if a program of the cluster exits. */
export const untilCondition = async (api: Api, folder: string, path: string, condition: string): Promise<void> => {
  const holds = async (): Promise<true | undefined> => hasCondition(await api.get(path), condition) || undefined;
  const failed = (): string | undefined => firstExitReason(folder, recordedProcesses(folder));
  await until(`${path} ${condition}`, holds, { timeoutMs: READY_TIMEOUT_MS, everyMs: 200, failed });
};

export const untilNodeReady = (api: Api, folder: string): Promise<void> =>
  untilCondition(api, folder, `/api/v1/nodes/${firstNode.name}`, 'Ready');

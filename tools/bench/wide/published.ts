/**
 * Publishes a task of a `World`, which runs the protocol's rules in memory, as a cluster would show
 * it. The master's real reconciler writes the status and the ConfigMaps into a fake API server, and
 * the client's real code reads them back.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KubeAccess } from '@scs/client/internal/kube/client.ts';
import { configMapFiles, taskFrom } from '@scs/client/internal/kube/objects.ts';
import { readProof } from '@scs/client/internal/result/proof.ts';
import { saveResult } from '@scs/client/internal/result/saved-result.ts';
import { TASK_LABEL, type ResultConfigMap } from '@scs/operator/internal/master/projection/results/result-files.ts';
import {
  TaskReconciler,
  type TaskReconcilerOptions,
} from '@scs/operator/internal/master/projection/task-reconciler.ts';
import { utf8 } from '@scs/protocol/core';
import { encodeGenesis } from '@scs/protocol/governance';
import { committeeOf } from '@scs/protocol/log';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import type { World } from '@scs/protocol/testing/world.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';

const MAX_CONFIG_MAP_BYTES = 1024 * 1024;
const HOUR = 3_600_000;

export const bytesOf = (map: ResultConfigMap): number =>
  Object.values(configMapFiles(map)).reduce((sum, { length }) => sum + length, 0);

export class PublishedTask {
  readonly configMaps = new Map<string, ResultConfigMap>();
  task: Task;
  writes = 0;
  readonly #world: World;
  readonly #reconciler: TaskReconciler;
  #now = 0;

  constructor(world: World, uid: string) {
    const { name, namespace, spec } = world.task(uid);
    this.#world = world;
    this.task = { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace, uid }, spec };
    const store = async (map: ResultConfigMap) => this.store(map);
    const options: Record<keyof TaskReconcilerOptions, unknown> = {
      cluster: {
        get: async (wanted: { name: string }) => this.configMaps.get(wanted.name),
        create: store,
        replace: store,
        applyStatus: async ({ status }: Required<Pick<Task, 'status'>>) => (this.task = { ...this.task, status }),
      },
      log: {
        state: () => world.state,
        leaf: (key: string) => (world.state.map.has(key) ? certifiedLeaf(world, key) : undefined),
        isPrimary: () => true,
      },
      tasks: () => ({ byUid: () => this.task }),
      blobs: { find: async () => utf8(`sealed result of ${uid}`) },
      blockAt: async (height: bigint) => world.blocks[Number(height) - 1],
      events: { record: () => undefined },
      genesis: world.genesisDigest,
      committee: committeeOf(world.genesis),
      succession: undefined,
      policy: () => world.genesis.policy,
      clock: { now: () => this.#now },
      isReadOnly: () => false,
      notAdmitting: () => undefined,
      forgotten: false,
    };
    this.#reconciler = new TaskReconciler(options as TaskReconcilerOptions);
  }

  /** Throws, as the API server would refuse, if the ConfigMap is too large. */
  store(map: ResultConfigMap): ResultConfigMap {
    if (bytesOf(map) > MAX_CONFIG_MAP_BYTES) throw new Error(`${map.metadata.name} has ${bytesOf(map)} bytes`);
    const stored = { ...map, metadata: { ...map.metadata, resourceVersion: String(++this.writes) } };
    this.configMaps.set(map.metadata.name, stored);
    this.#reportChange(stored, stored.metadata.resourceVersion);
    return stored;
  }

  delete(name: string): void {
    this.#reportChange(this.configMaps.get(name)!);
    this.configMaps.delete(name);
  }

  /** Stands in for the master's watch, which finds a ConfigMap's task by its label. */
  #reportChange({ metadata }: ResultConfigMap, version?: string): void {
    this.#reconciler.resultChanged(metadata.labels![TASK_LABEL]!, version);
  }

  /** Lets the master look at the task again. */
  async reconcile(): Promise<void> {
    this.#now += HOUR;
    await this.#reconciler.reconcile(this.task.metadata.uid!);
  }

  /** Saves the result as `result --save` does, and the genesis beside it. */
  async save(folder: string): Promise<{ readonly saved: string; readonly genesis: string }> {
    const kube: Pick<KubeAccess, 'task' | 'configMap'> = {
      task: async () => taskFrom(this.task),
      configMap: async (_, name) => this.configMaps.get(name) && configMapFiles(this.configMaps.get(name)!),
    };
    const saved = join(folder, `${this.task.metadata.uid}.json`);
    const genesis = join(folder, 'genesis.bin');
    const { task, files } = await readProof(kube as KubeAccess, this.task.metadata.name, new AbortController().signal);
    await saveResult(saved, { task, files });
    writeFileSync(genesis, encodeGenesis(this.#world.genesis));
    return { saved, genesis };
  }
}

/**
 * The masters of a simulated year: the real rules, and the real code that writes status, results
 * and rounds. One `World` stands for their agreement, and a map for the API server's storage.
 */
import type { CertifiedLeaf } from '@scs/protocol/core';
import { committeeOf } from '@scs/protocol/log';
import { definitions, type Task } from '@scs/protocol/resources';
import { isTerminal, policyOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import type { MastersPort } from '@scs/proto';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { realClock } from '@scs/runtime';
import { notFound, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { selected } from '@scs/client/testing/selectors.ts';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { MemoryCluster } from '@scs/operator/internal/kube/testing/memory-cluster.ts';
import { desiredNames, desiredObject } from '@scs/operator/internal/master/projection/cluster-objects.ts';
import { TaskReconciler } from '@scs/operator/internal/master/projection/task-reconciler.ts';
import { parseTaskObject, type TaskObject } from '@scs/operator/internal/master/task-objects.ts';

/** The plugin labels a Task by a merge patch. */
type LabelPatch = { readonly metadata: { readonly labels: Record<string, string> } };

export class YearMasters extends WorldMasters {
  /** The Kubernetes user who asks. Its key folder has the same name. */
  analyst = 'roastery';
  /** The Task of this round is not admitted, so that a fault can begin exactly before it. */
  heldRound: number | undefined;
  readonly #cluster = new MemoryCluster();
  readonly #names = new Map<string, string>();
  /** The uids of the Tasks whose final status is not written yet. */
  readonly #open = new Set<string>();

  get tasks(): TaskRecord[] {
    return [...this.#names.keys()].flatMap((uid) => this.world.state.get('task', uid) ?? []);
  }
  get running(): TaskRecord[] {
    return [...this.#open]
      .flatMap((uid) => this.world.state.get('task', uid) ?? [])
      .filter(({ state }) => !isTerminal(state));
  }

  /** Like a real stream, it leaves out the tasks that ended before it began. */
  override async *watchTasks({
    uid,
    reading,
    signal,
  }: Parameters<MastersPort['watchTasks']>[0]): AsyncGenerator<CertifiedLeaf, void> {
    const ended = new Set(this.tasks.filter(({ state }) => isTerminal(state)).map((task) => task.uid));
    const seen = new Map<string, string | undefined>();
    for await (const _ of this.changes(signal))
      for (const one of uid ? [uid] : [...this.#names.keys()].filter((known) => !ended.has(known))) {
        const digest = this.world.state.map.digestOf(`task/${one}`);
        if (seen.get(one) === digest) continue;
        seen.set(one, digest);
        yield this.leaf(`task/${one}`, reading)!;
      }
  }

  #version = 0;
  override changed(): void {
    this.#version++;
    super.changed();
  }
  /** Yields at once, and then after every change, until the signal aborts. */
  async *changes(signal: AbortSignal): AsyncGenerator<void, void> {
    signal.addEventListener('abort', () => this.changed(), { once: true });
    while (!signal.aborted) {
      const version = this.#version;
      yield;
      await this.until(() => this.#version !== version);
    }
  }

  /** Admits new Tasks, and projects the decided ones. */
  async run(signal: AbortSignal): Promise<void> {
    const reconciler = this.#reconciler();
    const projected = new Map<string, string | undefined>();
    for await (const _ of this.changes(signal))
      for (const uid of this.#open) {
        if (!this.world.state.map.has(`task/${uid}`)) this.#admit(uid);
        const digest = this.world.state.map.digestOf(`task/${uid}`);
        if (projected.get(uid) === digest) continue;
        projected.set(uid, digest);
        const hasEnded = isTerminal(this.world.task(uid).state);
        await reconciler.reconcile(uid);
        if (hasEnded) this.#open.delete(uid);
      }
  }

  #admit(uid: string): void {
    const task = parseTaskObject(this.#taskObject(uid)!, this.world.state);
    if (typeof task === 'string') throw new Error(task);
    if (task.spec.round && task.spec.round.number === this.heldRound) return;
    const fault = this.decide({ type: 'task.admit', ...task });
    if (fault) throw new Error(fault.message);
  }

  #taskObject(uid: string): TaskObject | undefined {
    return this.#cluster.find('Task', this.#names.get(uid) ?? '');
  }

  #createTask<T extends KubeObject>(task: T): T {
    const { name } = task.metadata;
    if (this.#cluster.find('Task', name)) return task;
    const uid = digestOf(`task ${this.#names.size}`).slice(0, 32);
    const created = { ...task, metadata: { ...task.metadata, uid, creationTimestamp: new Date().toISOString() } };
    this.#cluster.put(created);
    this.#names.set(uid, name);
    this.#open.add(uid);
    this.changed();
    return created;
  }

  #labelTask(name: string, patch: LabelPatch): KubeObject {
    const task = this.#cluster.find('Task', name)!;
    const labels = { ...task.metadata.labels, ...patch.metadata.labels };
    const labelled = { ...task, metadata: { ...task.metadata, labels } };
    this.#cluster.put(labelled);
    return labelled;
  }

  #reconciler(): TaskReconciler {
    const { world } = this;
    const memory: Cluster = this.#cluster;
    return new TaskReconciler({
      cluster: {
        ...memory,
        user: async () => 'master',
        create: async (object) => (object.kind === 'Task' ? this.#createTask(object) : memory.create(object)),
      },
      log: { state: () => world.state, leaf: (key) => this.leaf(key), isPrimary: () => true },
      tasks: () => ({ byUid: (uid) => this.#taskObject(uid) }),
      blobs: { find: (task, name) => this.getBlob(task, name) },
      blockAt: async (height) => world.blocks.findLast((block) => block.height === height),
      events: { record: () => undefined },
      genesis: world.genesisDigest,
      committee: committeeOf(world.genesis),
      succession: undefined,
      policy: (version) => policyOf(world, version),
      clock: realClock,
      notAdmitting: () => undefined,
    });
  }

  /** Answers the plugin's request for an object, for a list, or to create or label a Task. */
  answer(plural: string, name: string | undefined, body: unknown, query: URLSearchParams): FakeApiResponse {
    if (plural === 'selfsubjectreviews')
      return { status: 201, body: { status: { userInfo: { username: this.analyst } } } };
    if (plural === 'tasks' && name && body) return { body: this.#labelTask(name, body as LabelPatch) };
    if (plural === 'tasks' && body) return { status: 201, body: this.#createTask(body as KubeObject) };
    if (plural === 'tasks' && !name)
      return { body: { items: selected(this.#list('Task') as Task[], Object.fromEntries(query)) } };
    const kind =
      plural === 'configmaps' ? 'ConfigMap' : (definitions.find((one) => one.plural === plural)?.kind ?? plural);
    if (name === undefined) return { body: { items: this.#list(kind) } };
    const found = this.#cluster.find(kind, name) ?? this.#list(kind).find(({ metadata }) => metadata.name === name);
    return found ? { body: found } : notFound(plural, name);
  }

  #list(kind: string): Pick<KubeObject, 'metadata'>[] {
    const sources = { genesis: this.world.genesis, state: this.world.state, leaf: (key: string) => this.leaf(key) };
    const projected = desiredNames(sources)
      .filter(([of]) => of === kind)
      .map(([of, name]) => ({ metadata: { name }, ...desiredObject(sources, of, name) }));
    return [...projected, ...this.#cluster.all(kind)];
  }
}

/**
 * Manages warm pods (docs/design/lifecycle.md, "Warm pods"), which start before there is a task and serve many. A pod
 * does not trust the agent: it follows the certified record of each task.
 *
 * Each Vault has a pool of pods and a line of tasks. `vault` is undefined for the aggregators'.
 */
import { randomBytes } from 'node:crypto';
import type { Slice, Vault } from '@scs/protocol/resources';
import type { Logger } from '@scs/runtime';
import type { Cluster } from '../../kube/client.ts';
import * as kinds from '../../kube/kinds.ts';
import type { Pod } from '../../kube/objects.ts';
import type { Requeue } from '../../kube/work-queue.ts';
import { NotAdmitted } from '../admission-guard.ts';
import type { AgentConfig } from '../config.ts';
import { isReady, startFailure, type Diagnosis } from '../pod-diagnosis.ts';
import { decidePool, poolSize, type PoolBacklog, type WarmPodState } from './decide-pool.ts';
import { isPodFinished } from './decide-slice.ts';
import type { StartChecks } from './start-checks.ts';
import type { QueuedTask } from './warm-queue.ts';
import { isWarmFor, templateOf, warmPod, type WarmPodOptions } from './warm-objects.ts';
import { assignPlaces, isBehindShort, type PodPlaces, type TaskLoad } from './warm-places.ts';
import { WarmWorkers, type WorkerPort } from './warm-workers.ts';

export interface WarmContext extends Omit<WarmPodOptions, 'vault' | 'subjects' | 'mark'> {
  readonly cluster: Pick<Cluster, 'create' | 'delete'>;
  /** Whether the enterprise contributes compute. */
  readonly aggregates: boolean;
  readonly now: () => number;
  readonly pods: () => readonly Pod[];
  readonly vaults: () => readonly Vault[];
  /** Returns the tasks that need a pod of the Vault or, without a Vault, an aggregator. */
  readonly line: (vault: string | undefined) => readonly QueuedTask[];
  /** Returns the most subjects that a Vault's size band allows. */
  readonly subjectsOf?: (vault: string | undefined) => number | undefined;
  readonly loadOf: (task: string, vault: string | undefined) => TaskLoad;
  /** How long after dispatch a task can wait and still have time for a new pod to start. */
  readonly patienceMs: number;
  /** A slice's time limit. */
  readonly executionMs: number;
  /** Called when a place is free for the task, or when it has failed in its pod. */
  readonly onNews: (task: string) => void;
  readonly connect: (podIp: string) => WorkerPort;
  /** Called when a pool may need resizing. `vault` is undefined for the aggregators. */
  readonly onChange: (vault: string | undefined) => void;
  /** Absent in simulation. */
  readonly startChecks?: Pick<StartChecks, 'observe' | 'needsPod'> | undefined;
  readonly log: Logger;
}

const RECHECK_MS = 60_000;
const AFTER_FAILURE_MS = 30_000;
/** How long a pod that can't start is kept. It shows the cause, which would stop a new pod too. */
const KEEP_UNSTARTED_MS = 5 * 60_000;
const WHILE_BUSY_MS = 2_000;
const WHILE_CHECKING_MS = 10_000;
/** If no warm pod is ready by then, the task gets a dedicated pod, whose Slice shows the cause. */
const STARTS_WITHIN_MS = 60_000;
/** How long a pool that has grown keeps its size. */
const SCALE_DOWN_AFTER_MS = 5 * 60_000;
/** The pace of a line is measured over this many tasks at most. */
const MAX_MOVES = 256;
/** An older pod is replaced, which ends whatever its tasks left in its processes' memory. */
const MAX_AGE_MS = 24 * 3_600_000;

/** The demand for one pool's pods. */
interface Demand {
  /** The tasks that have asked for a place, and have not left. */
  readonly tasks: Set<string>;
  /** The members of `tasks` that have a dedicated pod. */
  readonly cold: Set<string>;
  /** When the latest tasks got their places, oldest first. */
  readonly movedAt: number[];
  lastTaskAt: number;
  /** The pool's target size. */
  size: number;
  /** When all pods were last in use. */
  neededAt: number;
  /** No pod is created before this time, as a backoff after a failure. */
  notBefore: number;
  /** When the pods were last asked for failed tasks. */
  checkedAt: number;
}

export class WarmPods {
  readonly #context: WarmContext;
  readonly #workers: WarmWorkers;
  readonly #demands = new Map<string | undefined, Demand>();
  readonly #templates = new Map<string, string | undefined>();
  /**
   * The settings from which `#templates` were made. They change with the policy
   * (docs/design/tooling.md, "Rolling upgrades").
   */
  #templatesConfig: AgentConfig | undefined;
  /** Pods that we created or removed, until the watch shows the change. */
  readonly #made = new Map<string, Pod>();
  readonly #removed = new Set<string>();
  constructor(context: WarmContext) {
    this.#context = context;
    this.#workers = new WarmWorkers(context.connect);
  }

  /** Returns the warm pod that serves the slice, if there is one. */
  async find({ spec: { vault, taskUid } }: Slice, signal: AbortSignal): Promise<Pod | undefined> {
    const pods = this.#podsOf(vault);
    for (const pod of pods) await this.#discoverTasks(pod, signal);
    const pod = pods.find(({ metadata }) => this.tasksOf(metadata.name).includes(taskUid));
    // A slice that has finished with the pod's executor makes room for the next task.
    if (pod && this.#context.loadOf(taskUid, vault) === 'none') this.#callNext(vault);
    return pod;
  }

  /** Returns the cause if the slice has failed in that pod. */
  faultOf({ spec: { taskUid } }: Slice, pod: Pod): Diagnosis | undefined {
    return this.#workers.faultOf(pod, taskUid);
  }

  /**
   * Gives the slice a place in a pod when its turn comes. Returns undefined if no warm pod is ready
   * or starting, so that the slice gets a dedicated pod.
   */
  async take(slice: Slice, signal: AbortSignal): Promise<Pod | 'waiting' | undefined> {
    const { vault, taskUid } = slice.spec;
    const { now, patienceMs, config } = this.#context;
    const demand = this.#addDemand(vault, taskUid);
    // A slice whose own pod was refused stands in line again.
    demand.cold.delete(taskUid);
    for (const pod of this.#podsOf(vault)) await this.#discoverTasks(pod, signal);
    const pod = this.#nextAssignments(vault).get(taskUid);
    if (pod) {
      demand.movedAt.push(now());
      if (demand.movedAt.length > MAX_MOVES) demand.movedAt.shift();
      if (await this.#ask(pod, taskUid, signal)) return pod;
    }
    if (this.#shouldWait(slice, demand, { patienceMs, config })) return 'waiting';
    this.passOver(slice);
    return undefined;
  }

  /** Whether a slice in line can expect a place, in a pod that is ready or starting. */
  #shouldWait(
    { spec: { vault, taskUid } }: Slice,
    demand: Demand,
    { patienceMs, config }: Pick<WarmContext, 'patienceMs' | 'config'>,
  ): boolean {
    const { now } = this.#context;
    const since = this.#context.line(vault).find(({ task }) => task === taskUid)?.since;
    if (since === undefined || config.warm.least <= 0) return false;
    const isPodStarting =
      this.#isOpen(vault) && now() >= demand.notBefore && now() - since < Math.min(patienceMs, STARTS_WITHIN_MS);
    return isPodStarting || this.#usablePods(vault).length > 0;
  }

  /** Records that the slice uses dedicated pods, so that no warm pod is held for it. */
  passOver({ spec: { vault, taskUid } }: Slice): void {
    const { cold } = this.#demandOf(vault);
    if (cold.has(taskUid)) return;
    cold.add(taskUid);
    this.#context.onChange(vault);
  }

  /** Frees the slice's place for the next task. A pod that cannot be reused is removed. */
  async leave({ spec: { vault, taskUid } }: Slice, pod: Pod | undefined, signal: AbortSignal): Promise<void> {
    this.#demandOf(vault).cold.delete(taskUid);
    if (this.#demandOf(vault).tasks.delete(taskUid)) this.#context.onChange(vault);
    if (!pod) return;
    try {
      if (isPodFinished(pod)) throw new Error('the pod has ended');
      await this.#workers.leave(pod, taskUid, signal);
    } catch {
      await this.#remove(pod, signal);
      this.#demandOf(vault).notBefore = this.#context.now() + AFTER_FAILURE_MS;
    }
    this.#context.onChange(vault);
  }

  /** Creates and removes a pool's pods to match demand. */
  async reconcile(vault: string | undefined, signal: AbortSignal): Promise<Requeue> {
    const { config, now, cluster } = this.#context;
    const pods = this.#podsOf(vault);
    // A failed pod shows its cause only until it is removed below.
    const { isChecking, needsReport } = this.#checkStart(vault, pods);
    for (const pod of pods) await this.#discoverTasks(pod, signal);
    this.#callNext(vault);
    const demand = this.#demandOf(vault);
    this.#resize(vault);
    const states = pods.map((pod) => this.#stateOf(pod, vault));
    const pool = { ...demand, pods: states, open: this.#isOpen(vault), needsReport };
    const decision = decidePool(pool, config.warm, now());
    // Keep a pod that received a task in the meantime.
    for (const pod of pods)
      if (decision.remove.includes(pod.metadata.name) && this.tasksOf(pod.metadata.name).length === 0)
        await this.#remove(pod, signal);
    if (states.some(({ over }) => over)) demand.notBefore = now() + AFTER_FAILURE_MS;
    try {
      for (let i = 0; i < decision.create; i++) {
        const made = await cluster.create(this.#buildPod(vault, randomBytes(3).toString('hex')), { signal });
        this.#made.set(made.metadata.name, made);
      }
    } catch (thrown) {
      if (!(thrown instanceof NotAdmitted)) throw thrown;
      demand.notBefore = now() + AFTER_FAILURE_MS;
    }
    this.#forgetGonePods();
    this.#checkFaultsIfDue(pods, demand);
    const isBusy = this.#unserved(vault).length > 0 || states.some(({ task }) => task);
    if (isBusy) return { requeueAfterMs: WHILE_BUSY_MS };
    return { requeueAfterMs: isChecking ? WHILE_CHECKING_MS : RECHECK_MS };
  }

  #checkStart(vault: string | undefined, pods: readonly Pod[]): { isChecking: boolean; needsReport: boolean } {
    const { startChecks } = this.#context;
    if (!startChecks || vault === undefined || !this.#isOpen(vault)) return { isChecking: false, needsReport: false };
    const current = pods.filter((pod) => this.#isCurrent(pod, vault));
    return {
      isChecking: startChecks.observe(vault, this.#template(vault), current),
      needsReport: startChecks.needsPod(vault),
    };
  }

  /** Returns the tasks that a pod is known to serve. */
  tasksOf(pod: string): readonly string[] {
    return this.#workers.tasksOf(pod);
  }

  #stateOf(pod: Pod, vault: string | undefined): WarmPodState {
    const { name } = pod.metadata;
    const hasAnswered = this.#workers.placesOf(pod) !== undefined;
    return {
      name,
      task: hasAnswered ? (this.tasksOf(name)[0] ?? '') : undefined,
      current: this.#isCurrent(pod, vault),
      over: startFailure(pod) ? this.#ageMs(pod) >= KEEP_UNSTARTED_MS : isPodFinished(pod),
    };
  }

  #checkFaultsIfDue(pods: readonly Pod[], demand: Demand): void {
    const { now, onNews } = this.#context;
    if (now() - demand.checkedAt < WHILE_BUSY_MS) return;
    demand.checkedAt = now();
    for (const pod of pods) this.#workers.checkFaults(pod, onNews);
  }

  #ageMs({ metadata }: Pod): number {
    return this.#context.now() - Date.parse(metadata.creationTimestamp ?? '');
  }

  #isCurrent(pod: Pod, vault: string | undefined): boolean {
    const isOld = this.#ageMs(pod) >= MAX_AGE_MS;
    return !isOld && templateOf(pod) === this.#template(vault);
  }

  /** Returns the pods that can take a task, at once or after their current ones. */
  #usablePods(vault: string | undefined): Pod[] {
    // If each task is to get pods of its own, a warm pod exists only for its start report.
    if (this.#context.config.warm.least === 0) return [];
    return this.#podsOf(vault).filter((pod) => !isPodFinished(pod) && isReady(pod) && this.#isCurrent(pod, vault));
  }

  /** Wakes the reconcilers of the tasks for which a place is free. */
  #callNext(vault: string | undefined): void {
    for (const task of this.#nextAssignments(vault).keys()) this.#context.onNews(task);
  }

  /** Pairs the next tasks in the queue with pods that have a place for them. */
  #nextAssignments(vault: string | undefined): ReadonlyMap<string, Pod> {
    const line = this.#unserved(vault).map(({ task }) => task);
    return assignPlaces(line, this.#placesOf(vault), (task) => this.#context.loadOf(task, vault));
  }

  #placesOf(vault: string | undefined): PodPlaces<Pod>[] {
    return this.#usablePods(vault).map((pod) => ({
      pod,
      places: Math.min(this.#workers.placesOf(pod) ?? 0, this.#context.config.tasksPerWarmPod),
      tasks: this.tasksOf(pod.metadata.name),
    }));
  }

  /** Returns the queued tasks that have no pod yet. */
  #unserved(vault: string | undefined): QueuedTask[] {
    const served = new Set(this.#podsOf(vault).flatMap(({ metadata }) => this.tasksOf(metadata.name)));
    const { cold } = this.#demandOf(vault);
    return this.#context.line(vault).filter(({ task }) => !served.has(task) && !cold.has(task));
  }

  /** Updates the pool's target size from its queue. */
  #resize(vault: string | undefined): void {
    const { now, config } = this.#context;
    const demand = this.#demandOf(vault);
    const line = this.#unserved(vault);
    if (demand.tasks.size >= demand.size) demand.neededAt = now();
    if (now() - demand.neededAt > SCALE_DOWN_AFTER_MS) demand.size = demand.tasks.size;
    if (line.length === 0) demand.size = Math.min(demand.size, config.warm.most);
    else if (this.#nextAssignments(vault).size === 0)
      demand.size = poolSize(demand.size, this.#backlogOf(vault, line, demand), config.warm.most);
  }

  /** Describes a line that is not empty. */
  #backlogOf(vault: string | undefined, line: readonly QueuedTask[], { movedAt }: Demand): PoolBacklog {
    const { now, patienceMs, executionMs } = this.#context;
    const first = line[0]!;
    return {
      waitedMs: now() - first.since,
      stillMs: now() - Math.max(movedAt.at(-1) ?? 0, first.since),
      served: movedAt.filter((at) => at >= first.since).length,
      behindShort: isBehindShort(first.task, this.#placesOf(vault), (task) => this.#context.loadOf(task, vault)),
      soonMs: Math.min(STARTS_WITHIN_MS, executionMs / 3),
      patienceMs,
      waiting: line.length,
      ready: this.#usablePods(vault).length,
    };
  }

  /** The pool's pods, with our own changes that the watch has yet to show. */
  #podsOf(vault: string | undefined): Pod[] {
    const watched = new Map(this.#context.pods().map((pod) => [pod.metadata.name, pod]));
    for (const name of this.#made.keys()) if (watched.has(name) || this.#removed.has(name)) this.#made.delete(name);
    const knownPods = [...watched.values(), ...this.#made.values()];
    return knownPods.filter((pod) => isWarmFor(pod, vault) && !this.#removed.has(pod.metadata.name));
  }

  /** Drops all state about pods that no longer exist. */
  #forgetGonePods(): void {
    const names = new Set([...this.#context.pods().map(({ metadata }) => metadata.name), ...this.#made.keys()]);
    for (const name of this.#removed) if (!names.has(name)) this.#removed.delete(name);
    this.#workers.keepOnly(names);
  }

  #buildPod(vault: string | undefined, mark: string): Pod {
    return warmPod({ ...this.#context, vault, subjects: this.#context.subjectsOf?.(vault), mark });
  }

  /** Returns the digest of the pool's current pod template. */
  #template(vault: string | undefined): string | undefined {
    const { config } = this.#context;
    if (config !== this.#templatesConfig) this.#templates.clear();
    this.#templatesConfig = config;
    const key = `${vault ?? ''} ${this.#context.subjectsOf?.(vault)}`;
    if (!this.#templates.has(key)) this.#templates.set(key, templateOf(this.#buildPod(vault, '')));
    return this.#templates.get(key);
  }

  /** Whether the pool can get tasks: its Vault is registered, or the enterprise aggregates. */
  #isOpen(vault: string | undefined): boolean {
    if (vault === undefined) return this.#context.aggregates;
    const resource = this.#context.vaults().find(({ metadata }) => metadata.name === vault);
    return resource?.status?.registeredAtHeight !== undefined && resource.metadata.deletionTimestamp === undefined;
  }

  /** Asks a ready pod that has not answered yet for its tasks. The empty task assigns nothing. */
  async #discoverTasks(pod: Pod, signal: AbortSignal): Promise<void> {
    if (this.#workers.placesOf(pod) === undefined && !isPodFinished(pod) && isReady(pod))
      await this.#ask(pod, '', signal);
  }

  /** Asks the pod to serve `task`, and returns whether it does. A silent pod is removed. */
  async #ask(pod: Pod, task: string, signal: AbortSignal): Promise<boolean> {
    try {
      return await this.#workers.serve(pod, task, signal);
    } catch (error) {
      this.#context.log.warn(
        { pod: pod.metadata.name, cause: error instanceof Error ? error.message : '' },
        'a warm pod does not answer; it goes',
      );
      await this.#remove(pod, signal);
      return false;
    }
  }

  async #remove({ metadata }: Pod, signal: AbortSignal): Promise<void> {
    // The pod's other tasks need pods of their own.
    for (const task of this.tasksOf(metadata.name)) this.#context.onNews(task);
    this.#workers.forget(metadata.name);
    this.#removed.add(metadata.name);
    if (metadata.deletionTimestamp) return;
    await this.#context.cluster.delete(kinds.refOf({ metadata }, kinds.Pod), { uid: metadata.uid!, signal });
  }

  #demandOf(vault: string | undefined): Demand {
    const now = this.#context.now();
    const demand = this.#demands.get(vault) ?? {
      tasks: new Set(),
      cold: new Set(),
      movedAt: [],
      lastTaskAt: now,
      size: 0,
      neededAt: now,
      notBefore: 0,
      checkedAt: now,
    };
    this.#demands.set(vault, demand);
    return demand;
  }

  #addDemand(vault: string | undefined, task: string): Demand {
    const demand = this.#demandOf(vault);
    if (demand.tasks.has(task)) return demand;
    demand.tasks.add(task);
    demand.lastTaskAt = this.#context.now();
    this.#context.onChange(vault);
    return demand;
  }
}

/**
 * Keeps the custom resources in line with the log (rules N6, G7). The primary writes at once.
 * Followers check a little later and have work only if the primary failed or lied
 * (`failover-delay.ts`). The cost is proportional to what changed.
 *
 * A decided block or a watch event puts a key into one work queue, and `#reconcile` writes that
 * key's object. Finished tasks leave the work queue, and wait in the cheaper `ResyncQueue`.
 */
import type { Genesis } from '@scs/protocol/governance';
import { isTerminal, policyOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import type { Logger } from '@scs/runtime';
import { startInformer, type Change, type Informer } from '../../kube/informer.ts';
import { ConfigMap, scpKind } from '../../kube/kinds.ts';
import { watchMetadata } from '../../kube/watch-metadata.ts';
import { createWorkQueue, type QueueObserver, type Requeue, type WorkQueue } from '../../kube/work-queue.ts';
import type { ArchiveBatches } from '../forgetting/archive-batches.ts';
import { Backlog } from '../log/backlog.ts';
import type { Log } from '../log/log.ts';
import { isSignersRun, type TaskObject, type TaskObjects } from '../task-objects.ts';
import {
  clusterKinds,
  objectsOfKey,
  desiredNames,
  desiredObject,
  type ClusterKind,
  type DesiredObject,
  type ProjectionSources,
} from './cluster-objects.ts';
import { FailoverDelay } from './failover-delay.ts';
import { expiryOf, ResyncQueue, RESYNC_TICK_MS } from './resync-queue.ts';
import { provedEntryDigest, sameJson, sameStatus } from './compare-status.ts';
import { successionFile, TASK_LABEL } from './results/result-files.ts';
import { TaskReconciler, type TaskReconcilerOptions } from './task-reconciler.ts';
import { writeSpec, writeStatus, type ProjectedObject } from './write-object.ts';
import { hasEndedInLostBlock } from './lost-tasks.ts';
import type { OwnHome } from '../homes/own-home.ts';

export interface ProjectorOptions extends Omit<TaskReconcilerOptions, 'genesis' | 'succession' | 'policy'> {
  readonly log: Log;
  readonly home?: Pick<OwnHome, 'idOf' | 'serves' | 'writesFirst'>;
  /** False while this master catches up. It then publishes nothing of its state. */
  readonly isCurrent: () => boolean;
  readonly tasks: () => Pick<TaskObjects, 'byUid' | 'uids'>;
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly logger: Logger;
  readonly random?: () => number;
  readonly observer?: QueueObserver;
  readonly archiveBatches: Pick<ArchiveBatches, 'mayHaveForgotten' | 'checks'>;
  /** How long a follower waits before it checks an object. */
  readonly followMs?: number;
}
/**
 * The key `patrol` stands for a tick of the resync queue. The others are `task/UID` and
 * `object/KIND/NAME`.
 */
type ProjectionKey = 'patrol' | `task/${string}` | `object/${string}/${string}`;

/** A task has the same key in the work queue and in the log's state. */
const isTaskKey = (key: string): boolean => key.startsWith('task/');
const uidOf = (taskKey: string): string => taskKey.slice('task/'.length);

const hasSpecAndLabels = (found: ProjectedObject, { spec, labels = {} }: DesiredObject): boolean =>
  Object.entries(labels).every(([label, value]) => found.metadata.labels?.[label] === value) &&
  sameJson(found.spec, spec);

/** Counters that many tasks change are written at most this often. */
const COALESCE_MS = 500;
/** A task's intermediate steps are batched and written at this interval. */
const STEPS_MS = 1_000;
/** A signer copies each status of its run into another Task. Most runs have their result sooner, and need none. */
const SIGNER_STEPS_MS = 3_000;
/** Under a backlog these intervals are this many times as long. */
const BACKLOG_FACTOR = 4;
const FOLLOW_MS = 4_000;

export class Projector {
  readonly #options: ProjectorOptions;
  readonly #random: () => number;
  readonly #taskReconciler: TaskReconciler;
  readonly #queue: WorkQueue<ProjectionKey>;
  readonly #informers = new Map<ClusterKind, Informer<ProjectedObject>>();
  readonly #unsubscribe: () => void;
  readonly #followMs: number;
  readonly #failoverDelay: FailoverDelay;
  /** The keys that came up while this master was catching up. */
  readonly #postponed = new Set<ProjectionKey>();
  #wasReadOnly = false;
  readonly #backlog: Backlog;
  readonly #resync = new ResyncQueue<ProjectionKey>();

  constructor(options: ProjectorOptions) {
    this.#options = options;
    this.#random = options.random ?? Math.random;
    this.#followMs = options.followMs ?? FOLLOW_MS;
    this.#failoverDelay = new FailoverDelay(options.clock, this.#followMs);
    const { log, genesisDigest, clock, logger, observer } = options;
    this.#backlog = new Backlog(log, clock);
    this.#taskReconciler = new TaskReconciler({
      ...options,
      log: { state: () => log.state(), leaf: (key) => log.leaf(key), isPrimary: () => this.#writesFirst() },
      genesis: genesisDigest,
      succession: successionFile(options.genesis),
      policy: (version) => policyOf({ genesis: options.genesis, state: log.state() }, version),
    });
    this.#queue = createWorkQueue<ProjectionKey>({
      reconcile: (key) => this.#reconcile(key),
      concurrency: 8,
      groupOf: (key) => this.#taskOf(key)?.metadata.namespace,
      clock,
      logger,
      ...(observer && { observer }),
    });
    this.#unsubscribe = log.onDecided(({ touched }) => {
      for (const key of touched) this.#recordChanged(key);
    });
  }

  /** Starts watching the cluster-scoped kinds. Tasks are reported through `taskChanged`. */
  start(): void {
    const { cluster, clock, logger } = this.#options;
    for (const kind of clusterKinds) {
      // Each own write comes back as a change, which must not start the next one at once.
      const onChange = ({ object }: Change<ProjectedObject>): void =>
        void this.#queue.addAfter(`object/${kind}/${object.metadata.name}`, this.#writeDelayMs(COALESCE_MS));
      this.#informers.set(kind, startInformer({ cluster, kind: scpKind(kind), clock, logger, onChange }));
    }
    void this.#initialSync();
  }

  /** Queues every desired object once all kinds are listed, so that missing ones are created. */
  async #initialSync(): Promise<void> {
    try {
      await Promise.all([...this.#informers.values()].map((i) => i.hasSynced()));
    } catch {
      return; // The projector was stopped first.
    }
    for (const [kind, name] of desiredNames(this.#sources())) this.#enqueue(`object/${kind}/${name}`);
  }

  /** Repairs each result of the namespace that changes, until the signal aborts. */
  watchResults(namespace: string, signal: AbortSignal): Promise<void> {
    return watchMetadata(
      {
        ...this.#options,
        kind: ConfigMap,
        selection: { namespace, labelSelector: TASK_LABEL },
        onChange: (type, { labels, resourceVersion }) => {
          const uid = labels?.[TASK_LABEL] ?? '';
          if (!this.#options.log.state().map.has(`task/${uid}`)) return;
          this.#taskReconciler.resultChanged(uid, type === 'DELETED' ? undefined : resourceVersion);
          this.#queue.addAfter(`task/${uid}`, this.#writeDelayMs(STEPS_MS));
        },
        onGap: () => this.#recheckResults(namespace),
      },
      signal,
    );
  }

  /** Checks every result of the namespace again, because the watch may have missed changes. */
  #recheckResults(namespace: string): void {
    const { tasks, clock } = this.#options;
    for (const uid of tasks().uids()) {
      const key = `task/${uid}` as const;
      if (this.#taskOf(key)?.metadata.namespace !== namespace) continue;
      this.#taskReconciler.resultChanged(uid);
      const schedule = this.#resync.get(key);
      if (schedule) this.#resync.set(key, { ...schedule, lookAt: clock.now() });
      else this.#enqueue(key);
    }
  }

  taskChanged({ type, object, old }: Change<TaskObject>): void {
    const uid = this.#options.home?.idOf(object.metadata) ?? object.metadata.uid;
    if (uid === undefined) return;
    const key = `task/${uid}` as const;
    const isResync = type === 'modified' && old.metadata.resourceVersion === object.metadata.resourceVersion;
    if (isResync && this.#resync.has(key)) return;
    if (this.#isUpToDate(object, key)) this.#failoverDelay.markWritten(key);
    this.#enqueueTask(uid);
  }
  #enqueueTask(uid: string): void {
    this.#resync.delete(`task/${uid}`);
    const stepsMs = isSignersRun(this.#options.tasks().byUid(uid)) ? SIGNER_STEPS_MS : STEPS_MS;
    this.#queue.addAfter(`task/${uid}`, this.#writeDelayMs(this.#isUrgent(uid) ? 0 : stepsMs));
  }
  /** Returns whether the task's start, result or end is waiting to be shown. */
  #isUrgent(uid: string): boolean {
    const record = this.#options.log.state().get('task', uid);
    const object = this.#options.tasks().byUid(uid);
    const shown = object?.status;
    if (!record || (!shown?.state && !isSignersRun(object))) return true;
    const hasUnshownResult = record.sealedResult !== undefined && !shown?.result;
    return isTerminal(record.state) || hasUnshownResult;
  }
  /** Returns whether the object's proof is for the latest decided record. */
  #isUpToDate({ status }: TaskObject, key: ProjectionKey): boolean {
    const digest = this.#options.log.state().map.digestOf(key);
    return digest !== undefined && status?.proof !== undefined && provedEntryDigest(status.proof) === digest;
  }
  /** Queues everything when this master becomes primary, to finish its predecessor's work. */
  enqueueAll(): void {
    for (const uid of this.#options.tasks().uids())
      if (!this.#resync.has(`task/${uid}`)) this.#queue.add(`task/${uid}`);
    for (const [kind, name] of desiredNames(this.#sources())) this.#queue.add(`object/${kind}/${name}`);
  }
  /** Call this when the master has caught up, and when the group stops or resumes deciding. */
  standingChanged(): void {
    const postponed = [...this.#postponed];
    this.#postponed.clear();
    for (const key of postponed) this.#enqueue(key);
    const isReadOnly = this.#options.isReadOnly?.() ?? false;
    if (isReadOnly !== this.#wasReadOnly) this.enqueueAll();
    this.#wasReadOnly = isReadOnly;
  }
  lastProgressAt(): number {
    return this.#queue.lastProgressAt();
  }
  async stop(): Promise<void> {
    this.#unsubscribe();
    await Promise.all([...this.#informers.values()].map((i) => i.stop()));
    await this.#queue.stop(2_000);
  }

  /** In a group with homes, each cluster has a master that acts as the primary there. */
  #writesFirst(): boolean {
    return this.#options.home?.writesFirst() ?? this.#options.log.isPrimary();
  }
  #isForeign(uid: string): boolean {
    const { home, log } = this.#options;
    if (!home || !log.state().get('homes')) return false;
    const record = log.state().head(uid);
    return record !== undefined && !home.serves(record.namespace);
  }

  #recordChanged(key: string): void {
    if (isTaskKey(key) && !this.#isForeign(uidOf(key))) {
      this.#failoverDelay.markDecided(key);
      this.#enqueueTask(uidOf(key));
    }
    for (const [kind, name] of objectsOfKey(key, this.#sources())) {
      this.#failoverDelay.markDecided(`object/${kind}/${name}`);
      this.#queue.addAfter(`object/${kind}/${name}`, this.#writeDelayMs(COALESCE_MS));
    }
  }
  #enqueue(key: ProjectionKey): void {
    this.#queue.addAfter(key, this.#writeDelayMs(0));
  }
  /** The delay before a write. The primary waits `usualMs`, or longer under a backlog. Followers come after it. */
  #writeDelayMs(usualMs: number): number {
    const primaryMs = this.#backlog.size() > 0 ? BACKLOG_FACTOR * usualMs : usualMs;
    return this.#writesFirst() ? primaryMs : primaryMs + this.#followMs * (1 + this.#random());
  }

  #sources(): ProjectionSources {
    const { genesis, log } = this.#options;
    return { genesis, state: log.state(), leaf: (key) => log.leaf(key) };
  }

  #taskOf(key: ProjectionKey): TaskObject | undefined {
    return isTaskKey(key) ? this.#options.tasks().byUid(uidOf(key)) : undefined;
  }
  /**
   * Whether this master may write the key's object. Normally it must have caught up. If all masters
   * lack blocks, a new Task must still learn that the group is read-only.
   */
  #mayPublish(key: ProjectionKey): boolean {
    const { isCurrent, isReadOnly, log } = this.#options;
    if (isCurrent()) return true;
    if (!isReadOnly?.()) return false;
    const task = this.#taskOf(key);
    return task !== undefined && !task.status?.state && !log.state().map.has(key);
  }

  async #reconcile(key: ProjectionKey): Promise<Requeue | void> {
    if (!this.#mayPublish(key)) {
      this.#postponed.add(key);
      return undefined;
    }
    if (key === 'patrol') return this.#resyncTick();
    if (isTaskKey(key)) {
      const deferredMs = this.#failoverDelay.deferMs(key, this.#writesFirst());
      if (deferredMs > 0 && !this.#isUrgent(uidOf(key))) return { requeueAfterMs: deferredMs };
    }
    if (!this.#writesFirst() && this.#failoverDelay.shouldLeaveToPrimary(key))
      return { requeueAfterMs: this.#writeDelayMs(0) };
    const requeue = await this.#reconcileKey(key);
    this.#failoverDelay.markWritten(key);
    return requeue;
  }
  #reconcileKey(key: ProjectionKey): Promise<Requeue | void> {
    if (isTaskKey(key)) return this.#reconcileTask(uidOf(key));
    const [, kind, ...name] = key.split('/');
    return this.#reconcileObject(kind as ClusterKind, name.join('/'));
  }

  async #reconcileTask(uid: string): Promise<Requeue | void> {
    const { log, tasks, archiveBatches, clock } = this.#options;
    const key = `task/${uid}` as const;
    this.#resync.delete(key);
    if (this.#isForeign(uid)) return undefined;
    const unrecorded = log.state().map.has(key) ? undefined : tasks().byUid(uid);
    if (unrecorded) {
      // A Task without a record need not be new. Its record may be in the archive, or lost.
      if (archiveBatches.mayHaveForgotten({ ...unrecorded.metadata, uid }, log.state()))
        return archiveBatches.checks.add([uid], clock.now());
      if (hasEndedInLostBlock(unrecorded, this.#options)) return undefined;
    }
    const requeue = await this.#taskReconciler.reconcile(uid);
    const finished = this.#finishedRecord(uid);
    if (!finished || expiryOf(finished) <= clock.now()) return requeue;
    this.#resync.set(key, {
      lookAt: clock.now() + (requeue?.requeueAfterMs ?? Infinity),
      expiresAt: expiryOf(finished),
    });
    this.#queue.addAfter('patrol', RESYNC_TICK_MS);
  }

  /** Returns the record of a finished task whose Task object still exists. */
  #finishedRecord(uid: string): TaskRecord | undefined {
    const { log, tasks } = this.#options;
    // Only a finished task's record is evicted from memory.
    const isFinished = log.state().map.isEvicted(`task/${uid}`);
    return isFinished && tasks().byUid(uid) ? log.state().get('task', uid) : undefined;
  }

  #resyncTick(): Requeue {
    for (const key of this.#resync.takeDue(this.#options.clock.now())) this.#queue.add(key);
    return { requeueAfterMs: RESYNC_TICK_MS };
  }

  async #reconcileObject(kind: ClusterKind, name: string): Promise<void> {
    const { cluster, genesisDigest, committee } = this.#options;
    const wanted = desiredObject(this.#sources(), kind, name);
    const found = this.#informers.get(kind)?.get(undefined, name);
    if (!wanted) {
      if (found) await cluster.delete({ kind: scpKind(kind), name }, { uid: found.metadata.uid });
      return;
    }
    const stored =
      found && hasSpecAndLabels(found, wanted)
        ? found
        : await writeSpec(cluster, kind, name, wanted.spec, wanted.labels);
    const status = { ...wanted.status, observedGeneration: stored.metadata.generation ?? 1 };
    if (sameStatus(stored.status, status, genesisDigest, committee)) return;
    await writeStatus(cluster, kind, stored, status);
  }
}

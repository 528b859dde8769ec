/**
 * Looks after the Task objects of forgotten records, which have moved from the masters' state into
 * the archive (rules T7, T9, N6). A task is checked when it is forgotten, when its Task changes or
 * expires, and periodically. A check reads the record from the archive and the objects from the API
 * server, and then:
 * - keeps the sealed result in the archive for as long as the Task exists
 * - repairs the result's ConfigMap and the status, and sets `status.forgotten`
 * - deletes the Task if its time to live has ended
 */
import { MASTERS } from '@scs/protocol/core';
import { MAX_TRANSFERS } from '@scs/protocol/economy';
import type { Genesis } from '@scs/protocol/governance';
import { isForgettable, policyOf } from '@scs/protocol/rules';
import { blobDigest, isTaskIdOf, objectUidOf, signedName, type TaskRecord } from '@scs/protocol/task';
import { errorFields, type Logger } from '@scs/runtime';
import { ConfigMap, refOf, scpKind } from '../../kube/kinds.ts';
import type { Blobs } from '../api/blobs.ts';
import type { ArchiveStore } from '../log/archive/archive-store.ts';
import type { Log } from '../log/log.ts';
import type { Disk } from '../log/storage/disk.ts';
import { successionFile, type ResultConfigMap } from '../projection/results/result-files.ts';
import { expiryOf } from '../projection/resync-queue.ts';
import { TaskReconciler, type TaskReconcilerOptions } from '../projection/task-reconciler.ts';
import { resultName } from '../projection/task-status.ts';
import { isLeftToSigner, type TaskObject } from '../task-objects.ts';
import { viewNow, type CertifiedView, type ArchiveBatches } from './archive-batches.ts';
import type { OwnHome } from '../homes/own-home.ts';
import { ownersOf, type ForeignTasks } from '../homes/foreign-tasks.ts';

type PassedOn = Pick<TaskReconcilerOptions, 'blobs' | 'blockAt' | 'cluster' | 'committee' | 'clock'>;
export interface ForgottenTasksOptions extends PassedOn {
  readonly log: Pick<Log, 'state' | 'certificate'>;
  /** False while this master may lack blocks, so that it writes no outdated status. */
  readonly isLevel: () => boolean;
  readonly archiveBatches: ArchiveBatches;
  /** The sealed results of forgotten tasks. */
  readonly results: ArchiveStore;
  readonly disk: Pick<Disk, 'blob' | 'dropBlobs'>;
  readonly namespaces: readonly string[];
  readonly home?: Pick<OwnHome, 'serves'>;
  readonly foreignTasks?: Pick<ForeignTasks, 'deleted'>;
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly logger: Logger;
}

/** The pause between two checks leaves the API server to the running tasks. */
const PAUSE_MS = { busy: 25, idle: 1_000 } as const;
/**
 * A check is repeated this often while its task is about to be forgotten, or while the time of an
 * idle log has yet to reach the Task's expiry.
 */
const LATER_MS = 60_000;

const resultFile = (uid: string): string => `${uid}.sealed`;
/** Reads a sealed result from the archive. The caller must check it against the record. */
export const archivedResult = (results: ArchiveStore, uid: string): Promise<Uint8Array | undefined> =>
  results.get(resultFile(uid));

/** A record's Task and, for a round, its training's Task. Each is undefined if there is none. */
interface OwningTasks {
  readonly task: TaskObject | undefined;
  readonly parent: TaskObject | undefined;
}

/** A task that pays more accounts than fit into one settlement batch is paid in installments. */
const maxInstallments = (vaultCount: number): number => {
  const creditsPerBatch = MAX_TRANSFERS - 1; // One transfer is the submitter's debit.
  if (vaultCount < creditsPerBatch - MASTERS) return 0;
  return Math.ceil(vaultCount / creditsPerBatch) + 1;
};

export class ForgottenTasks {
  readonly #options: ForgottenTasksOptions;
  readonly #succession: string | undefined;
  constructor(options: ForgottenTasksOptions) {
    this.#options = options;
    this.#succession = successionFile(options.genesis);
  }

  /** Runs until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger, isLevel } = this.#options;
    while (!signal.aborted) {
      let isBusy = false;
      try {
        isBusy = isLevel() && (await this.checkNext());
      } catch (error) {
        logger.warn(errorFields(error), 'a forgotten task could not be checked; it is tried again');
      }
      await clock.sleep(isBusy ? PAUSE_MS.busy : PAUSE_MS.idle, signal);
    }
  }

  /** Returns false if no check is due. A check that rejects stays in the queue. */
  async checkNext(): Promise<boolean> {
    const { archiveBatches, clock } = this.#options;
    const check = archiveBatches.checks.take(clock.now());
    if (!check) return false;
    const nextCheckAt = await this.#check(check.uid);
    check.done();
    if (nextCheckAt !== undefined) archiveBatches.checks.add([check.uid], nextCheckAt);
    return true;
  }

  /** Returns the time of the next check, if one is needed. */
  async #check(uid: string): Promise<number | undefined> {
    const { archiveBatches, blobs, namespaces, genesis, clock } = this.#options;
    const liveView = viewNow(this.#options.log);
    const state = liveView.state();
    const item = `task/${uid}`;
    const isForgotten = !state.map.has(item);
    // The task is due to be forgotten, and another master may have got there a moment earlier.
    // Wait, so as not to undo a true `status.forgotten`.
    if (isForgettable(item, { genesis, state, time: clock.now() })) return clock.now() + LATER_MS;
    const view = await archiveBatches.recall(liveView, [item]);
    const record = view.state().get('task', uid);
    if (record && this.#options.home?.serves(record.namespace) === false) {
      if (isForgotten) await this.#checkForeign(record);
      return undefined;
    }
    if (!record || !namespaces.includes(record.namespace)) return undefined;
    const owners = await this.#readOwners(record);
    if (isForgotten) return this.#checkForgotten(view, record, owners);
    // Somebody has set `status.forgotten`, and so hidden the Task from the masters' caches.
    if (owners.task?.status?.forgotten)
      await this.#reconciler(liveView, owners, { blobs, forgotten: false }).reconcile(uid);
    return undefined;
  }

  /** Keeps the result while a Task owns it. Returns the time of the next check, like `#check`. */
  async #checkForgotten(view: CertifiedView, record: TaskRecord, owners: OwningTasks): Promise<number | undefined> {
    const { results, disk, clock } = this.#options;
    const { uid } = record;
    const isGone = owners.task ? await this.#deleteIfExpired(owners.task, record) : owners.parent === undefined;
    if (isGone) {
      if (record.sealedResult !== undefined) await results.drop(resultFile(uid));
      disk.dropBlobs(uid);
      return undefined;
    }
    const sealed = await this.#archiveResult(record);
    const blobs = { find: () => Promise.resolve(sealed) };
    const withSettlement = await this.#recallSettlement(view, record);
    await this.#reconciler(withSettlement, owners, { blobs, forgotten: true }).reconcile(uid);
    disk.dropBlobs(uid);
    const expiry = expiryOf(record);
    return expiry < Infinity ? Math.max(expiry, clock.now() + LATER_MS) : undefined;
  }

  /** Archives this master's copy of another home's result, until that home reports it deleted. */
  async #checkForeign(record: TaskRecord): Promise<void> {
    const { results, disk, foreignTasks } = this.#options;
    const { uid, sealedResult } = record;
    if (sealedResult !== undefined) {
      const owners = ownersOf(record);
      const deleted = await foreignTasks?.deleted(owners);
      const copy = disk.blob(uid, `result/${sealedResult}`);
      if (owners.every((owner) => deleted?.has(owner.uid))) await results.drop(resultFile(uid));
      else if (copy) await results.put(resultFile(uid), copy);
    }
    disk.dropBlobs(uid);
  }

  async #readOwners({ uid, namespace, name, spec }: TaskRecord): Promise<OwningTasks> {
    const [task, parent] = await Promise.all([
      this.#read(namespace, name, uid),
      spec.round && this.#read(namespace, signedName(name, spec), spec.round.of),
    ]);
    return { task, parent };
  }

  async #read(namespace: string, name: string, uid: string): Promise<TaskObject | undefined> {
    const object = await this.#options.cluster.get<TaskObject>({ kind: scpKind('Task'), namespace, name });
    return object && isTaskIdOf(uid, object.metadata) && !isLeftToSigner(object) ? object : undefined;
  }

  /**
   * Deletes the Task if its time to live has ended, and returns whether it did. Every master may
   * delete by the log's time, because two of them have certified it.
   */
  async #deleteIfExpired(object: TaskObject, record: TaskRecord): Promise<boolean> {
    const { log, cluster } = this.#options;
    if (expiryOf(record) > log.state().must('meta').time) return false;
    await cluster.delete(refOf(object, scpKind('Task')), { uid: objectUidOf(record.uid) });
    return true;
  }

  /** Returns the sealed result once it is in the archive. Throws if no copy can be found. */
  async #archiveResult({ uid, namespace, name, sealedResult }: TaskRecord): Promise<Uint8Array | undefined> {
    const { results, blobs, cluster } = this.#options;
    if (sealedResult === undefined) return undefined;
    const ifDigestMatches = (bytes: Uint8Array | undefined): Uint8Array | undefined =>
      bytes && blobDigest(bytes) === sealedResult ? bytes : undefined;
    const fromConfigMap = async (): Promise<Uint8Array> => {
      const map = await cluster.get<ResultConfigMap>({ kind: ConfigMap, namespace, name: resultName(name) });
      return Buffer.from(map?.binaryData?.['result.sealed'] ?? '', 'base64');
    };
    const archived = ifDigestMatches(await archivedResult(results, uid));
    if (archived) return archived;
    const sealed =
      ifDigestMatches(await blobs.find(uid, `result/${sealedResult}`)) ?? ifDigestMatches(await fromConfigMap());
    if (!sealed) throw new Error(`neither a master nor the cluster gave the result of Task ${namespace}/${name}`);
    await results.put(resultFile(uid), sealed);
    return sealed;
  }

  /**
   * Recalls from the archive all that proves a task's settlement. A task's proof needs its batch,
   * all tasks of that batch, and the installments before it.
   */
  async #recallSettlement(view: CertifiedView, { batch, parts }: TaskRecord): Promise<CertifiedView> {
    const { archiveBatches } = this.#options;
    if (batch === undefined) return view;
    const batchCount = 1 + maxInstallments(parts.length);
    const batches = Array.from({ length: batchCount }, (_, back) => `settlement/${batch - BigInt(back)}`);
    const withRecord = await archiveBatches.recall(view, batches);
    const { tasks } = withRecord.state().must('settlement', String(batch));
    return archiveBatches.recall(
      withRecord,
      tasks.map((uid) => `task/${uid}`),
    );
  }

  /** Returns a reconciler that sees only these objects, and keeps nothing beyond one check. */
  #reconciler(
    view: CertifiedView,
    { task, parent }: OwningTasks,
    { blobs, forgotten }: { readonly blobs: Pick<Blobs, 'find'>; readonly forgotten: boolean },
  ): TaskReconciler {
    const { genesis, genesisDigest } = this.#options;
    return new TaskReconciler({
      ...this.#options,
      log: { state: () => view.state(), leaf: (key) => view.leaf(key), isPrimary: () => false },
      tasks: () => ({ byUid: (uid) => [task, parent].find((object) => object && isTaskIdOf(uid, object.metadata)) }),
      blobs,
      forgotten,
      events: { record: () => {} },
      genesis: genesisDigest,
      succession: this.#succession,
      policy: (version) => policyOf({ genesis, state: view.state() }, version),
      notAdmitting: () => undefined,
    });
  }
}

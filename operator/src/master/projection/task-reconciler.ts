/**
 * Reconciles one Task's status and result ConfigMap with its decided record (rules N6, T7, T8).
 * `object` is the Task in Kubernetes, and `record` is its entry in the masters' state. A training
 * is the parent of its rounds, which run as Tasks of their own.
 */
import type { Policy } from '@scs/protocol/governance';
import { API_VERSION, type TaskStatus } from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { ignoring } from '../../kube/errors.ts';
import { scpKind } from '../../kube/kinds.ts';
import type { Requeue } from '../../kube/work-queue.ts';
import type { Log } from '../log/log.ts';
import { isSignersRun, parseTaskObject, whyUnjudged, type TaskObject } from '../task-objects.ts';
import type { Sender } from '../sender-limits.ts';
import { withBudgetReturn } from './budget-return.ts';
import type { ConditionReason } from './conditions.ts';
import { READ_ONLY, unadmittedStatus, withObstacle } from './readiness.ts';
import { ReleaseTimes, withShownTimes } from './release-times.ts';
import { cancellationEvent } from './cancellation-event.ts';
import {
  isOld,
  RECHECK_MS,
  ResultReconciler,
  ResultRefused,
  type ResultReconcilerOptions,
} from './result-reconciler.ts';
import { cancellationProof, pruneProofs } from './results/cancellation-proof.ts';
import { expiryOf } from './resync-queue.ts';
import { RoundStarter } from './round-starter.ts';
import { sameStatus } from './compare-status.ts';
import { taskStatus } from './task-status.ts';
import { writeStatus } from './write-object.ts';

export interface TaskReconcilerOptions extends ResultReconcilerOptions {
  readonly log: Pick<Log, 'state' | 'leaf' | 'isPrimary'>;
  /** True if the records come from the archive, which the status then says (T9). */
  readonly forgotten?: boolean;
  readonly policy: (version: number) => Policy;
  /** Returns the reason why a namespace's Tasks are not being admitted, if there is one. */
  readonly notAdmitting: (sender: Sender) => ConditionReason | undefined;
  readonly isReadOnly?: () => boolean;
}

/** A Task that is not in the log after this long gets a condition that says why. */
const EXPLAIN_AFTER_MS = 5_000;
/** Thousands of Tasks may wait at once, so the pause grows with a Task's age, up to this limit. */
const MAX_EXPLAIN_PAUSE_MS = 60_000;
const TRANSIENT_STATES: ReadonlySet<string> = new Set(['resolving', 'verifying']);

const resultRefused = ({ namespace }: TaskRecord, apiMessage: string): ConditionReason => ({
  reason: 'ResultRefused',
  message: `The result is ready, but namespace ${namespace} refuses its ConfigMap. Change the quota or policy, and the masters deliver it within a minute. The API server said: ${apiMessage}`,
});

/** For example, `timed_out` becomes `TimedOut`. */
const pascalCase = (snakeCase: string): string =>
  snakeCase.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());

export class TaskReconciler {
  readonly #options: TaskReconcilerOptions;
  readonly #rounds: RoundStarter;
  readonly #releaseTimes: ReleaseTimes;
  readonly #results: ResultReconciler;
  /** Counts the history entries that have an event, because the cached object may be stale. */
  readonly #reportedCounts = new Map<string, number>();
  /** The signers' unfinished tasks. A deleted Task's labels can no longer be read. */
  readonly #ofSigners = new Set<string>();
  constructor(options: TaskReconcilerOptions) {
    this.#options = options;
    this.#rounds = new RoundStarter(options);
    this.#releaseTimes = new ReleaseTimes(options.blockAt);
    this.#results = new ResultReconciler(options);
  }

  /**
   * Notes a change of a result's ConfigMap. The next reconcile reads the result, unless it has
   * checked this version already. A deletion has no version.
   */
  resultChanged(uid: string, version = 'unknown'): void {
    this.#results.noteChange(uid, version);
  }

  /** Throws ApiError for failures that a retry may fix. */
  async reconcile(uid: string): Promise<Requeue | void> {
    const { log, tasks } = this.#options;
    const object = tasks().byUid(uid);
    const record = log.state().get('task', uid);
    if (!object || object.metadata.deletionTimestamp !== undefined) return this.#reconcileDeleted(uid, record);
    if (record && isTerminal(record.state)) this.#ofSigners.delete(uid);
    else if (isSignersRun(object)) this.#ofSigners.add(uid);
    if (!record) return this.#explainUnadmitted(object);
    // Each step returns the time after which it must run again, if it must.
    const resultMs = await this.#reconcileResultAndStatus(object, record);
    const roundsMs = await this.#resultsOfDeletedRounds(object, record);
    const startMs = await this.#rounds.start(object, record);
    const expiryMs = await this.#expire(object, record);
    const waits = [resultMs, ...roundsMs, startMs, expiryMs].filter((ms) => ms !== undefined);
    return waits.length > 0 ? { requeueAfterMs: Math.min(...waits) } : undefined;
  }

  async #reconcileDeleted(uid: string, record: TaskRecord | undefined): Promise<Requeue | void> {
    const { events, clock } = this.#options;
    this.#results.forget(uid);
    this.#reportedCounts.delete(uid);
    await this.#proveCancellation(uid, record);
    if (!record) return undefined;
    const cancellation = isOld(record, clock) ? undefined : cancellationEvent(record);
    if (cancellation) events.record(cancellation);
    for (const round of record.training?.rounds ?? []) this.#results.invalidate(round.uid);

    // The result of a deleted round stays with its training.
    const parent = this.#results.parentOf(record);
    if (!parent) return undefined;
    const retryMs = await this.#results.reconcile(parent, record);
    return retryMs === RECHECK_MS.raced ? { requeueAfterMs: retryMs } : undefined;
  }

  async #proveCancellation(uid: string, record: TaskRecord | undefined): Promise<void> {
    const { cluster, log } = this.#options;
    if (!this.#ofSigners.has(uid) || (record && !isTerminal(record.state))) return;
    // The namespace may be full or deleted.
    if (record?.rejection?.code === 'Cancelled') {
      await cluster.create(cancellationProof(record, log)).catch(ignoring('AlreadyExists', 'Forbidden', 'NotFound'));
      await pruneProofs(cluster, record.namespace).catch(ignoring('Forbidden'));
    }
    this.#ofSigners.delete(uid);
  }

  /**
   * Writes the result first, so that a client that sees it in the status can find it. The status is
   * written even if that fails. Returns the pause before another try at the result, if one is due.
   */
  async #reconcileResultAndStatus(object: TaskObject, record: TaskRecord): Promise<number | undefined> {
    const { log } = this.#options;
    const shownRecord = withBudgetReturn(record, log.state(), this.#options.policy(record.policyVersion));
    // A round lacks the labels of its training, which may be a signer's.
    const isOfSigner = isSignersRun(object) || record.spec.round?.number === 1;
    let status = withShownTimes(taskStatus(shownRecord, log.leaf(`task/${record.uid}`), isOfSigner), object.status);
    const isWaiting = !status.result && !isTerminal(record.state);
    let obstacle = isWaiting && this.#options.isReadOnly?.() ? READ_ONLY : undefined;
    try {
      return await this.#results.reconcile(object, record);
    } catch (thrown) {
      if (thrown instanceof ResultRefused && !record.rejection) obstacle = resultRefused(record, thrown.message);
      throw thrown;
    } finally {
      if (obstacle) status = withObstacle(status, obstacle);
      if (this.#options.forgotten) status = { ...status, forgotten: true };
      await this.#reconcileStatus(object, record, status);
    }
  }

  /** Reconciles the results of rounds whose Tasks are deleted, since a training needs them all. */
  #resultsOfDeletedRounds(parent: TaskObject, { training }: TaskRecord): Promise<(number | undefined)[]> {
    const { log, tasks } = this.#options;
    const deletedRounds = (training?.rounds ?? []).filter(({ uid }) => !tasks().byUid(uid));
    const records = deletedRounds.flatMap(({ uid }) => log.state().get('task', uid) ?? []);
    return Promise.all(records.map((round) => this.#results.reconcile(parent, round)));
  }

  async #reconcileStatus(object: TaskObject, record: TaskRecord, status: TaskStatus): Promise<void> {
    if (sameStatus(object.status, status, this.#options.genesis, this.#options.committee)) return;
    const timed = this.#options.forgotten ? status : await this.#releaseTimes.addMissing(status, record);
    await writeStatus(this.#options.cluster, 'Task', object, timed);
    this.#recordEvents(object, record, status);
  }

  /** Explains why a Task is pending before the masters have decided anything about it. */
  async #explainUnadmitted(object: TaskObject): Promise<Requeue | void> {
    const { log, clock, cluster, genesis, committee } = this.#options;
    const parsed = parseTaskObject(object, log.state());
    const isProblem = typeof parsed === 'string';
    const ageMs = clock.now() - Date.parse(object.metadata.creationTimestamp ?? '');
    const isOverdue = ageMs > EXPLAIN_AFTER_MS;
    if (!isProblem && !isOverdue) return { requeueAfterMs: EXPLAIN_AFTER_MS };
    const why = isProblem ? whyUnjudged(object, log.state(), parsed) : this.#whyWaiting(parsed);
    const status = unadmittedStatus(why, object.metadata.creationTimestamp);
    if (!sameStatus(object.status, status, genesis, committee)) await writeStatus(cluster, 'Task', object, status);
    return { requeueAfterMs: isOverdue ? Math.min(ageMs, MAX_EXPLAIN_PAUSE_MS) : EXPLAIN_AFTER_MS };
  }

  #whyWaiting(sender: Sender): ConditionReason {
    const { isReadOnly, notAdmitting } = this.#options;
    if (isReadOnly?.()) return READ_ONLY;
    return notAdmitting(sender) ?? { reason: 'WaitingForMasters', message: 'The masters have not decided on it yet.' };
  }

  /**
   * Records an event for each new transition, except for transient states that have passed. A signer's run gets only
   * warnings, because its user reads the events of the applied Task.
   */
  #recordEvents(object: TaskObject, { uid }: TaskRecord, status: TaskStatus): void {
    const history = status.history ?? [];
    const reported = Math.max(object.status?.history?.length ?? 0, this.#reportedCounts.get(uid) ?? 0);
    this.#reportedCounts.set(uid, history.length);
    for (const { state, height, reason } of history.slice(reported)) {
      if (TRANSIENT_STATES.has(state) && state !== status.state) continue;
      const hasFailed = state === 'rejected' || state === 'timed_out';
      const isWarning = hasFailed || state === 'challenged';
      if (!isWarning && isSignersRun(object)) continue;
      this.#options.events.record({
        regarding: { ...object, apiVersion: API_VERSION, kind: 'Task' },
        type: isWarning ? 'Warning' : 'Normal',
        reason: reason ?? pascalCase(state),
        action: 'Decide',
        note: hasFailed ? (status.message ?? state) : `${state} at height ${height}`,
      });
    }
  }

  /**
   * Deletes a finished Task after its TTL (T7), or returns the milliseconds left. Only the primary
   * deletes, because a master with a wrong clock cannot make blocks and so is not primary.
   */
  async #expire(object: TaskObject, record: TaskRecord): Promise<number | undefined> {
    const { log, cluster, clock } = this.#options;
    if (expiryOf(record) === Infinity || !isTerminal(record.state) || !log.isPrimary()) return undefined;
    const leftMs = expiryOf(record) - clock.now();
    if (leftMs > 0) return leftMs;
    const { namespace, name } = record;
    await cluster.delete({ kind: scpKind('Task'), namespace, name }, { uid: object.metadata.uid ?? record.uid });
    return undefined;
  }
}

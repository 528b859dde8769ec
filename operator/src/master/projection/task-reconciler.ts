/** Reconciles one Task's status and result ConfigMap with its decided record (rules N6, T7, T8). */
import { pageName } from '@scs/proto';
import type { Committee } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import type { Block } from '@scs/protocol/log';
import { API_VERSION, type TaskStatus } from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import type { Clock } from '@scs/runtime';
import type { Cluster } from '../../kube/client.ts';
import { isApiError, REFUSALS } from '../../kube/errors.ts';
import type { EventRecorder } from '../../kube/events.ts';
import { ConfigMap, scpKind } from '../../kube/kinds.ts';
import type { Requeue } from '../../kube/work-queue.ts';
import type { Blobs } from '../api/blobs.ts';
import type { Log } from '../log/log.ts';
import { parseTaskObject, whyUnjudged, type TaskObject, type TaskObjects } from '../task-objects.ts';
import { withBudgetReturn } from './budget-return.ts';
import type { ConditionReason } from './conditions.ts';
import { READ_ONLY, unadmittedStatus, withObstacle } from './readiness.ts';
import { ReleaseTimes, withShownTimes } from './release-times.ts';
import { cancellationEvent } from './cancellation-event.ts';
import {
  isOwnedByMasters,
  resultFiles,
  resultConfigMap,
  sameFiles,
  type ResultConfigMap,
  type ResultFiles,
} from './results/result-files.ts';
import { evidenceInConfigMap, evidenceInLog } from './results/result-evidence.ts';
import { inPages, readPage, readPages, withPagedFiles, type FoundPage } from './results/result-pages.ts';
import { expiryOf } from './resync-queue.ts';
import { RoundStarter } from './round-starter.ts';
import { sameStatus, sameJson } from './compare-status.ts';
import { resultName, taskStatus } from './task-status.ts';
import { writeStatus } from './write-object.ts';

export interface TaskReconcilerOptions {
  readonly cluster: Cluster;
  readonly log: Pick<Log, 'state' | 'leaf' | 'isPrimary'>;
  /** True if the records come from the archive, which the status then says (T9). */
  readonly forgotten?: boolean;
  readonly tasks: () => Pick<TaskObjects, 'byUid'>;
  readonly blobs: Pick<Blobs, 'find'>;
  /** Returns a decided block from the log or its archive, or undefined if neither has it. */
  readonly blockAt: (height: bigint) => Promise<Block | undefined>;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly genesis: string;
  readonly committee: Committee;
  /** The text of succession.json. It is undefined until the masters first change. */
  readonly succession: string | undefined;
  readonly policy: (version: number) => Policy;
  readonly clock: Clock;
  /** Returns the reason why a namespace's Tasks are not being admitted, if there is one. */
  readonly notAdmitting: (namespace: string) => ConditionReason | undefined;
  readonly isReadOnly?: () => boolean;
}

/** The pauses before another try at a result that could not be written. */
const RECHECK_MS = { raced: 200, fresh: 60_000, old: 600_000 } as const;
/**
 * A task counts as old this long after its end. Clusters keep events equally long, so an older
 * task's cancellation event would be recorded twice.
 */
const FRESH_MS = 3_600_000;
/** A Task that is not in the log after this long gets a condition that says why. */
const EXPLAIN_AFTER_MS = 5_000;
/** A flood has thousands of waiting Tasks, so an old one is looked at less often. */
const MAX_EXPLAIN_PAUSE_MS = 60_000;
const TRANSIENT_STATES: ReadonlySet<string> = new Set(['resolving', 'verifying']);

/** The last successful check of a result: its record's digest, and its ConfigMaps' versions. */
interface ResultCheck {
  readonly record: string | undefined;
  readonly version: string;
}

/** The API server refuses to create a result's ConfigMap. */
class ResultRefused extends Error {}

const resultRefused = ({ namespace }: TaskRecord, apiMessage: string): ConditionReason => ({
  reason: 'ResultRefused',
  message: `The result is ready, but namespace ${namespace} refuses its ConfigMap. Change the quota or policy, and the masters deliver it within a minute. The API server said: ${apiMessage}`,
});

const versionOf = (maps: readonly (ResultConfigMap | undefined)[]): string =>
  maps.map((map) => map?.metadata.resourceVersion).join();

export class TaskReconciler {
  readonly #options: TaskReconcilerOptions;
  readonly #rounds: RoundStarter;
  readonly #releaseTimes: ReleaseTimes;
  readonly #resultChecks = new Map<string, ResultCheck>();
  /** The versions of each result's ConfigMaps that were reported since its last check. */
  readonly #resultChanges = new Map<string, readonly string[]>();
  /** Counts the history entries that have an event, because the cached object may be stale. */
  readonly #reportedCounts = new Map<string, number>();
  constructor(options: TaskReconcilerOptions) {
    this.#options = options;
    this.#rounds = new RoundStarter(options);
    this.#releaseTimes = new ReleaseTimes(options.blockAt);
  }

  /**
   * Notes a change of a result's ConfigMap. The next reconcile reads the result, unless it has
   * checked this version already. A deletion has no version.
   */
  resultChanged(uid: string, version = 'unknown'): void {
    this.#resultChanges.set(uid, [...(this.#resultChanges.get(uid) ?? []), version]);
  }

  /** Throws ApiError for failures that a retry may fix. */
  async reconcile(uid: string): Promise<Requeue | void> {
    const { log, tasks } = this.#options;
    const object = tasks().byUid(uid);
    const record = log.state().get('task', uid);
    if (!object || object.metadata.deletionTimestamp !== undefined) {
      this.#resultChecks.delete(uid);
      this.#resultChanges.delete(uid);
      this.#reportedCounts.delete(uid);
      const event = record && !this.#isOld(record) && cancellationEvent(record);
      if (event) this.#options.events.record(event);
      for (const round of record?.training?.rounds ?? []) this.#resultChecks.delete(round.uid);
      const parent = record && this.#parentOf(record);
      const retryMs = parent && (await this.#reconcileResult(parent, record));
      return retryMs === RECHECK_MS.raced ? { requeueAfterMs: retryMs } : undefined;
    }
    if (!record) return this.#explainUnadmitted(object);
    const shown = withBudgetReturn(record, log.state(), this.#options.policy(record.policyVersion));
    const status = withShownTimes(taskStatus(shown, log.leaf(`task/${uid}`)), object.status);
    // Write the result first, so that a client that sees it in the status can find it.
    let resultMs: number | undefined;
    const isWaiting = !status.result && !isTerminal(record.state);
    let obstacle = isWaiting && this.#options.isReadOnly?.() ? READ_ONLY : undefined;
    try {
      resultMs = await this.#reconcileResult(object, record);
    } catch (thrown) {
      if (thrown instanceof ResultRefused && !record.rejection) obstacle = resultRefused(record, thrown.message);
      throw thrown;
    } finally {
      const shownStatus = obstacle ? withObstacle(status, obstacle) : status;
      await this.#reconcileStatus(
        object,
        record,
        this.#options.forgotten ? { ...shownStatus, forgotten: true } : shownStatus,
      );
    }
    const roundsMs = await this.#resultsOfDeletedRounds(object, record);
    const startMs = await this.#rounds.start(object, record);
    const expiryMs = await this.#expire(object, record);
    const waits = [resultMs, ...roundsMs, startMs, expiryMs].filter((ms) => ms !== undefined);
    return waits.length > 0 ? { requeueAfterMs: Math.min(...waits) } : undefined;
  }

  /** Returns the Task of the training that a round belongs to, if it still exists. */
  #parentOf({ spec }: TaskRecord): TaskObject | undefined {
    const parent = spec.round && this.#options.tasks().byUid(spec.round.of);
    return parent?.metadata.deletionTimestamp === undefined ? parent : undefined;
  }

  /** Reconciles the results of rounds whose Tasks are deleted, since a training needs them all. */
  #resultsOfDeletedRounds(parent: TaskObject, { training }: TaskRecord): Promise<(number | undefined)[]> {
    const { log, tasks } = this.#options;
    const deleted =
      training?.rounds.flatMap(({ uid }) => (tasks().byUid(uid) ? [] : (log.state().get('task', uid) ?? []))) ?? [];
    return Promise.all(deleted.map((round) => this.#reconcileResult(parent, round)));
  }

  #isOld(record: TaskRecord): boolean {
    return isTerminal(record.state) && this.#options.clock.now() - (record.history.at(-1)?.time ?? 0) > FRESH_MS;
  }

  async #reconcileStatus(object: TaskObject, record: TaskRecord, status: TaskStatus): Promise<void> {
    if (sameStatus(object.status, status, this.#options.genesis, this.#options.committee)) return;
    const timed = this.#options.forgotten ? status : await this.#releaseTimes.addMissing(status, record);
    await writeStatus(this.#options.cluster, 'Task', object, timed);
    this.#recordEvents(object, status);
  }

  /** Explains why a Task is pending before the masters have decided anything about it. */
  async #explainUnadmitted(object: TaskObject): Promise<Requeue | void> {
    const seen = parseTaskObject(object, this.#options.log.state());
    const age = this.#options.clock.now() - Date.parse(object.metadata.creationTimestamp ?? '');
    if (typeof seen !== 'string' && !(age > EXPLAIN_AFTER_MS)) return { requeueAfterMs: EXPLAIN_AFTER_MS };
    const why =
      typeof seen === 'string'
        ? whyUnjudged(object, this.#options.log.state(), seen)
        : this.#whyWaiting(seen.namespace);
    const status = unadmittedStatus(why, object.metadata.creationTimestamp);
    if (!sameStatus(object.status, status, this.#options.genesis, this.#options.committee))
      await writeStatus(this.#options.cluster, 'Task', object, status);
    return { requeueAfterMs: age > EXPLAIN_AFTER_MS ? Math.min(age, MAX_EXPLAIN_PAUSE_MS) : EXPLAIN_AFTER_MS };
  }

  #whyWaiting(namespace: string): ConditionReason {
    const { isReadOnly, notAdmitting } = this.#options;
    if (isReadOnly?.()) return READ_ONLY;
    return (
      notAdmitting(namespace) ?? { reason: 'WaitingForMasters', message: 'The masters have not decided on it yet.' }
    );
  }

  /** Records an event for each new transition, except for transient states that have passed. */
  #recordEvents(object: TaskObject, status: TaskStatus): void {
    const uid = object.metadata.uid ?? '';
    const history = status.history ?? [];
    const reported = Math.max(object.status?.history?.length ?? 0, this.#reportedCounts.get(uid) ?? 0);
    this.#reportedCounts.set(uid, history.length);
    for (const { state, height, reason } of history.slice(reported)) {
      if (TRANSIENT_STATES.has(state) && state !== status.state) continue;
      const hasFailed = state === 'rejected' || state === 'timed_out';
      this.#options.events.record({
        regarding: { ...object, apiVersion: API_VERSION, kind: 'Task' },
        type: hasFailed || state === 'challenged' ? 'Warning' : 'Normal',
        reason: reason ?? state.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase()),
        action: 'Decide',
        note: hasFailed ? (status.message ?? state) : `${state} at height ${height}`,
      });
    }
  }

  /** Keeps the result's ConfigMap correct. Returns the pause before another try, if one is due. */
  async #reconcileResult(object: TaskObject, record: TaskRecord): Promise<number | undefined> {
    const { cluster, log } = this.#options;
    const changes = this.#resultChanges.get(record.uid) ?? [];
    this.#resultChanges.delete(record.uid);
    if (!record.sealedResult) return undefined;
    const digest = log.state().map.digestOf(`task/${record.uid}`);
    const lastCheck = this.#resultChecks.get(record.uid);
    const checkedVersions = lastCheck?.record === digest ? lastCheck?.version.split(',') : undefined;
    if (checkedVersions && changes.every((version) => checkedVersions.includes(version))) return undefined;
    this.#resultChecks.delete(record.uid);
    const { namespace, name } = record;
    const found = await cluster.get<ResultConfigMap>({ kind: ConfigMap, namespace, name: resultName(name) });
    const pages = await readPages(cluster, record, found);
    const configMaps = [found, ...pages.map((page) => page.found)];
    const isUnchanged =
      found !== undefined && lastCheck?.record === digest && lastCheck?.version === versionOf(configMaps);
    const repaired = isUnchanged ? configMaps : await this.#repairResult(object, record, found, pages);
    if (repaired === 'raced') return RECHECK_MS.raced;
    if (repaired === undefined || repaired === 'lacking')
      return this.#isOld(record) ? RECHECK_MS.old : RECHECK_MS.fresh;
    this.#resultChecks.set(record.uid, { record: digest, version: versionOf(repaired) });
    return undefined;
  }

  /**
   * Creates or repairs the result's ConfigMap, and returns it with its pages. Other outcomes:
   * - undefined: a foreign ConfigMap has its name.
   * - `lacking`: this master lacks the sealed result or its block. Another master writes the
   *   ConfigMap, or it is the only copy.
   * - `raced`: somebody wrote the ConfigMap after `found` was read.
   */
  async #repairResult(
    object: TaskObject,
    record: TaskRecord,
    found: ResultConfigMap | undefined,
    foundPages: readonly FoundPage[],
  ): Promise<readonly (ResultConfigMap | undefined)[] | undefined | 'lacking' | 'raced'> {
    const { cluster, log, blobs, blockAt, genesis, committee } = this.#options;
    const existing = found && withPagedFiles(found, foundPages);
    const sealed = await blobs.find(record.uid, `result/${record.sealedResult}`);
    const evidence = sealed && (evidenceInConfigMap(record, existing) ?? (await evidenceInLog(record, blockAt)));
    // A block may have forgotten the task meanwhile, and its leaves with it.
    if (!sealed || evidence === undefined || !log.state().map.has(`task/${record.uid}`)) return 'lacking';
    if (found && !isOwnedByMasters(found, record.uid)) return this.#reportNameTaken(object);
    const wanted = resultFiles(record, sealed, evidence, log, found, this.#options.succession);
    const parent = this.#parentOf(record);
    const lacksParent = (map: ResultConfigMap) =>
      parent && !map.metadata.ownerReferences?.some(({ uid }) => uid === parent.metadata.uid);
    if (existing && !lacksParent(existing) && sameFiles(existing, wanted, genesis, committee))
      return [found, ...foundPages.map((page) => page.found)];
    const write = (files: ResultFiles, before: ResultConfigMap | undefined, name?: string) => {
      const map = resultConfigMap(object, record, files, before, parent, name);
      // A server-side apply would make the API server parse the whole result as YAML, twice.
      return before ? cluster.replace(map) : cluster.create(map);
    };
    try {
      const { files, pages } = inPages(record, wanted);
      const written: ResultConfigMap[] = [];
      // The pages come first, so that a reader who finds their index finds them too.
      for (const page of pages) {
        const known = foundPages.find(({ file, number }) => file === page.file && number === page.number);
        const before = known ? known.found : await readPage(cluster, record, page);
        const isUpToDate = before && !lacksParent(before) && sameJson(before.binaryData, page.files.binaryData);
        written.push(isUpToDate ? before : await write(page.files, before, pageName(record.uid, page)));
      }
      return [await write(files, found), ...written];
    } catch (thrown) {
      if (isApiError(thrown, 'AlreadyExists', 'Conflict')) return 'raced';
      throw !found && isApiError(thrown, ...REFUSALS) ? new ResultRefused(thrown.message) : thrown;
    }
  }

  #reportNameTaken(object: TaskObject): undefined {
    const { name, namespace } = object.metadata;
    this.#options.events.record({
      regarding: { ...object, apiVersion: API_VERSION, kind: 'Task' },
      type: 'Warning',
      reason: 'ResultNameTaken',
      action: 'Deliver',
      note: `ConfigMap ${namespace}/${resultName(name)} is somebody else's. Delete or rename it; the sealed result takes its place.`,
    });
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

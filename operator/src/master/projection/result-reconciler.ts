/**
 * Keeps the ConfigMap with a task's sealed result and its proof correct (rules N6, T8). Files that
 * are too large for it go into further ConfigMaps, its pages. A result that was found correct is
 * read again only after its record or one of its ConfigMaps has changed.
 */
import { pageName } from '@scs/proto';
import type { Committee } from '@scs/protocol/core';
import type { Block } from '@scs/protocol/log';
import { API_VERSION } from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { monotonic, type Clock } from '@scs/runtime';
import type { Cluster } from '../../kube/client.ts';
import { isApiError, REFUSALS } from '../../kube/errors.ts';
import type { EventRecorder } from '../../kube/events.ts';
import { ConfigMap } from '../../kube/kinds.ts';
import type { Blobs } from '../api/blobs.ts';
import type { Log } from '../log/log.ts';
import type { TaskObject, TaskObjects } from '../task-objects.ts';
import { sameJson } from './compare-status.ts';
import { pruneProofs } from './results/cancellation-proof.ts';
import { evidenceInConfigMap, evidenceInLog } from './results/result-evidence.ts';
import {
  isOwnedByMasters,
  resultFiles,
  resultConfigMap,
  sameFiles,
  type ResultConfigMap,
  type ResultFiles,
} from './results/result-files.ts';
import { inPages, readPage, readPages, withPagedFiles, type FoundPage } from './results/result-pages.ts';
import { resultName } from './task-status.ts';

export interface ResultReconcilerOptions {
  readonly cluster: Cluster;
  readonly log: Pick<Log, 'state' | 'leaf'>;
  readonly tasks: () => Pick<TaskObjects, 'byUid'>;
  readonly blobs: Pick<Blobs, 'find'>;
  /** Returns a decided block from the log or its archive, or undefined if neither has it. */
  readonly blockAt: (height: bigint) => Promise<Block | undefined>;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly genesis: string;
  readonly committee: Committee;
  /** The text of succession.json. It is undefined until the masters first change. */
  readonly succession: string | undefined;
  readonly clock: Clock;
}

/** The pauses before another try at a result that could not be written. */
export const RECHECK_MS = { raced: 200, fresh: 60_000, old: 600_000 } as const;
/**
 * A task counts as old this long after its end. Clusters keep events equally long, so an older
 * task's cancellation event would be recorded twice.
 */
const FRESH_MS = 3_600_000;

export const isOld = ({ state, history }: TaskRecord, clock: Clock): boolean =>
  isTerminal(state) && clock.now() - (history.at(-1)?.time ?? 0) > FRESH_MS;

/** The API server refuses to create a result's ConfigMap. */
export class ResultRefused extends Error {}

/** The last successful check of a result. */
interface ResultCheck {
  readonly recordDigest: string | undefined;
  /** The resource versions of its ConfigMaps, separated by commas. */
  readonly versions: string;
}

/** A result as it was read from the cluster. */
interface FoundResult {
  readonly main: ResultConfigMap | undefined;
  readonly pages: readonly FoundPage[];
}

/** A task's record, and the Tasks that own its result. Only a training's round has a parent. */
interface ResultOwners {
  readonly record: TaskRecord;
  readonly owner: TaskObject;
  readonly parent: TaskObject | undefined;
}

/** The main ConfigMap, followed by its pages. */
type ConfigMaps = readonly (ResultConfigMap | undefined)[];

type RepairFailure =
  /** A foreign ConfigMap has the result's name. */
  | 'name-taken'
  /**
   * This master lacks the sealed result, its block or the task's record. It leaves the ConfigMap
   * alone, because another master can write it, or because it holds the only remaining copy.
   */
  | 'lacking'
  /** Somebody wrote a ConfigMap after it was read. */
  | 'raced';

const configMapsOf = ({ main, pages }: FoundResult): ConfigMaps => [main, ...pages.map((page) => page.found)];

const versionsOf = (maps: ConfigMaps): string => maps.map((map) => map?.metadata.resourceVersion).join();

const coversAll = (check: ResultCheck, versions: readonly string[]): boolean => {
  const checked = check.versions.split(',');
  return versions.every((version) => checked.includes(version));
};

const lacksParent = (map: ResultConfigMap, parent: TaskObject | undefined): boolean =>
  parent !== undefined && !map.metadata.ownerReferences?.some(({ uid }) => uid === parent.metadata.uid);

export class ResultReconciler {
  readonly #options: ResultReconcilerOptions;
  readonly #checks = new Map<string, ResultCheck>();
  /** The versions of each result's ConfigMaps that were reported since its last check. */
  readonly #changes = new Map<string, readonly string[]>();
  /** When each namespace's proofs of cancellations last had to make room. */
  readonly #prunedAt = new Map<string, number>();

  constructor(options: ResultReconcilerOptions) {
    this.#options = options;
  }

  noteChange(uid: string, version: string): void {
    this.#changes.set(uid, [...(this.#changes.get(uid) ?? []), version]);
  }

  /** Makes the next reconcile read the result. */
  invalidate(uid: string): void {
    this.#checks.delete(uid);
  }

  forget(uid: string): void {
    this.#checks.delete(uid);
    this.#changes.delete(uid);
  }

  /** Returns the Task of the training that a round belongs to, if it still exists. */
  parentOf({ spec }: TaskRecord): TaskObject | undefined {
    const parent = spec.round && this.#options.tasks().byUid(spec.round.of);
    return parent?.metadata.deletionTimestamp === undefined ? parent : undefined;
  }

  /** Returns the pause before another try, if one is due. Throws ResultRefused and ApiError. */
  async reconcile(owner: TaskObject, record: TaskRecord): Promise<number | undefined> {
    const { log, clock } = this.#options;
    const changes = this.#changes.get(record.uid) ?? [];
    this.#changes.delete(record.uid);
    if (!record.sealedResult) return undefined;

    const recordDigest = log.state().map.digestOf(`task/${record.uid}`);
    const lastCheck = this.#checks.get(record.uid);
    const checkOfSameRecord = lastCheck?.recordDigest === recordDigest ? lastCheck : undefined;
    if (checkOfSameRecord && coversAll(checkOfSameRecord, changes)) return undefined;
    this.#checks.delete(record.uid);

    const found = await this.#read(record);
    const configMaps = configMapsOf(found);
    const isUnchanged = found.main !== undefined && checkOfSameRecord?.versions === versionsOf(configMaps);
    const outcome = isUnchanged ? configMaps : await this.#repair(owner, record, found);
    if (outcome === 'raced') return RECHECK_MS.raced;
    if (outcome === 'name-taken' || outcome === 'lacking')
      return isOld(record, clock) ? RECHECK_MS.old : RECHECK_MS.fresh;
    this.#checks.set(record.uid, { recordDigest, versions: versionsOf(outcome) });
    return undefined;
  }

  async #read(record: TaskRecord): Promise<FoundResult> {
    const { cluster } = this.#options;
    const { namespace, name } = record;
    const main = await cluster.get<ResultConfigMap>({ kind: ConfigMap, namespace, name: resultName(name) });
    return { main, pages: await readPages(cluster, record, main) };
  }

  /** Writes the result unless it is correct already, and returns its ConfigMaps. */
  async #repair(owner: TaskObject, record: TaskRecord, found: FoundResult): Promise<ConfigMaps | RepairFailure> {
    const { log, blobs, blockAt, genesis, committee } = this.#options;
    const existing = found.main && withPagedFiles(found.main, found.pages);
    const sealed = await blobs.find(record.uid, `result/${record.sealedResult}`);
    if (!sealed) return 'lacking';
    const evidence = evidenceInConfigMap(record, existing) ?? (await evidenceInLog(record, blockAt));
    if (evidence === undefined) return 'lacking';
    // A block may have forgotten the task meanwhile, and its leaves with it.
    if (!log.state().map.has(`task/${record.uid}`)) return 'lacking';
    if (found.main && !isOwnedByMasters(found.main, record.uid)) {
      this.#reportNameTaken(owner);
      return 'name-taken';
    }

    const wanted = resultFiles(record, sealed, evidence, log, found.main, this.#options.succession);
    const parent = this.parentOf(record);
    const isCorrect = existing && !lacksParent(existing, parent) && sameFiles(existing, wanted, genesis, committee);
    if (isCorrect) return configMapsOf(found);
    try {
      return await this.#writeWithPages({ record, owner, parent }, wanted, found);
    } catch (thrown) {
      if (isApiError(thrown, 'AlreadyExists', 'Conflict')) return 'raced';
      if (isApiError(thrown, 'Forbidden') && thrown.message.includes('exceeded quota')) await this.#makeRoom(record);
      if (!found.main && isApiError(thrown, ...REFUSALS)) throw new ResultRefused(thrown.message);
      throw thrown;
    }
  }

  /** Thousands of results may wait for one quota, so they share one try a minute. */
  async #makeRoom({ namespace }: TaskRecord): Promise<void> {
    const { cluster, clock } = this.#options;
    if (monotonic(clock) - (this.#prunedAt.get(namespace) ?? -Infinity) < RECHECK_MS.fresh) return;
    this.#prunedAt.set(namespace, monotonic(clock));
    // The status must name the quota, even if this fails.
    await pruneProofs(cluster, namespace, 0).catch(() => undefined);
  }

  async #writeWithPages(owners: ResultOwners, wanted: ResultFiles, found: FoundResult): Promise<ConfigMaps> {
    const { record, parent } = owners;
    const { files, pages } = inPages(record, wanted);
    const storedPages: ResultConfigMap[] = [];
    // The pages come first, so that a reader who finds their index finds them too.
    for (const page of pages) {
      const alreadyRead = found.pages.find(({ file, number }) => file === page.file && number === page.number);
      const before = alreadyRead ? alreadyRead.found : await readPage(this.#options.cluster, record, page);
      const isUpToDate = before && !lacksParent(before, parent) && sameJson(before.binaryData, page.files.binaryData);
      if (isUpToDate) storedPages.push(before);
      else storedPages.push(await this.#write(owners, page.files, before, pageName(record.uid, page)));
    }
    const main = await this.#write(owners, files, found.main);
    return [main, ...storedPages];
  }

  #write(
    { record, owner, parent }: ResultOwners,
    files: ResultFiles,
    before: ResultConfigMap | undefined,
    name?: string,
  ): Promise<ResultConfigMap> {
    const { cluster } = this.#options;
    const map = resultConfigMap(owner, record, files, before, parent, name);
    // A server-side apply would make the API server parse the whole result as YAML, twice.
    return before ? cluster.replace(map) : cluster.create(map);
  }

  #reportNameTaken(owner: TaskObject): void {
    const { name, namespace } = owner.metadata;
    this.#options.events.record({
      regarding: { ...owner, apiVersion: API_VERSION, kind: 'Task' },
      type: 'Warning',
      reason: 'ResultNameTaken',
      action: 'Deliver',
      note: `ConfigMap ${namespace}/${resultName(name)} is somebody else's. Delete or rename it; the sealed result takes its place.`,
    });
  }
}

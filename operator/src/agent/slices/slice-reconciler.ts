/**
 * Creates Slices for tasks and pods for Slices (rules N10, M1).
 *
 * A Slice stands for one Vault's part of a task, for the task's aggregator, or for a review, which
 * repeats the work of a challenged task. It runs in a warm pod, which serves many tasks, or in a
 * dedicated pod. A long slice also gets helper pods, which share its work.
 */
import type { Slice } from '@scs/protocol/resources';
import { isSliceDue } from '@scs/protocol/rules';
import { mayAggregate, reviewAt, runningReview, type TaskRecord } from '@scs/protocol/task';
import type { Cluster } from '../../kube/client.ts';
import { ignoring } from '../../kube/errors.ts';
import type { EventRecorder } from '../../kube/events.ts';
import * as kinds from '../../kube/kinds.ts';
import type { OwnerReference, Pod } from '../../kube/objects.ts';
import { ownerUid } from '../../kube/owner.ts';
import type { Requeue } from '../../kube/work-queue.ts';
import { whyNotAdmitted } from '../admission-guard.ts';
import type { AgentConfig } from '../config.ts';
import {
  decideSlice,
  isPodFinished,
  refusedStatus,
  waitingStatus,
  type SliceDecision,
  type SliceInput,
} from './decide-slice.ts';
import { isCounting, isHelper, missingHelpers } from './helper-pods.ts';
import type { PodCounts } from './pod-counts.ts';
import { hasMissedRecovery } from './recoveries.ts';
import type { SliceIndex } from './slice-index.ts';
import {
  hasOtherImages,
  podName,
  SLICE_LABEL,
  sliceName,
  sliceObject,
  slicePod,
  type SlicePodOptions,
} from './slice-objects.ts';
import { MAX_SUBJECTS_OF_SMALL_JOIN, sliceSize } from './slice-size.ts';
import { STATUS_DELAY_MS, SliceStatusWriter } from './slice-status.ts';
import type { CertifiedTasks } from '../tasks.ts';
import { isWarm } from './warm-objects.ts';
import type { WarmPods } from './warm-pods.ts';

export interface SliceContext {
  readonly cluster: Pick<Cluster, 'get' | 'apply' | 'applyStatus' | 'create' | 'delete'>;
  readonly config: AgentConfig;
  /** Returns the settings for the enclaves that a policy version allows, or else the newest. */
  readonly configAt: (policyVersion: number | undefined) => AgentConfig;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly tasks: Pick<CertifiedTasks, 'find'>;
  readonly enterprise: string;
  readonly simulated: boolean;
  readonly owner: OwnerReference;
  readonly now: () => number;
  /** Returns the most subjects that a size band allows. */
  readonly subjectsOfBand: (band: number) => number;
  readonly podCounts: Pick<PodCounts, 'of'>;
  readonly slices: Pick<SliceIndex, 'of'>;
  readonly pods: () => readonly Pod[];
  readonly warm: Pick<WarmPods, 'find' | 'faultOf' | 'take' | 'passOver' | 'leave'>;
}
/** Running slices are rechecked this often, because deadlines and aggregators change silently. */
const RECHECK_MS = 15_000;
const FIRST_BACKOFF_MS = 1_000;
const MAX_BACKOFF_MS = 30_000;

/** Creates the Slices that a dispatched or challenged task needs from this enterprise. */
export const reconcileTask = async (
  { cluster, config, enterprise, owner, slices }: SliceContext,
  record: TaskRecord,
  signal: AbortSignal,
): Promise<void> => {
  if ((record.state !== 'dispatched' && record.state !== 'challenged') || !record.envelope) return;
  const role = record.state === 'challenged' ? 'review' : 'slice';
  const existing = slices.of(record.uid);
  const dueVaults = record.parts
    .filter((p) => p.vault.startsWith(`${config.namespace}/`) && ['reserved', 'ready', 'released'].includes(p.state))
    .filter((p) => (role === 'slice' ? isSliceDue(record, p.vault) : runningReview(record, p.vault)))
    .map((p) => p.vault.slice(config.namespace.length + 1));
  for (const vault of dueVaults)
    if (!existing.has(sliceName(record, vault, role)))
      await cluster.apply(sliceObject(config.namespace, record, role, vault, owner), { signal });
  // The Slice without a Vault: the aggregator, or in a review the replay of a joiner.
  const enterpriseRole = role === 'review' ? 'review' : 'aggregator';
  const isWanted = role === 'review' ? reviewAt(record, enterprise) !== undefined : mayAggregate(record, enterprise);
  if (isWanted && !existing.has(sliceName(record, undefined, enterpriseRole)))
    await cluster.apply(sliceObject(config.namespace, record, enterpriseRole, undefined, owner), { signal });
};

/** The number of pods created for a slice, and the earliest wall-clock time for the next. */
interface Attempts {
  readonly made: number;
  readonly notBefore: number;
}

/** The facts and the decision of one reconcile. */
interface SlicePlan {
  readonly input: SliceInput;
  readonly decision: SliceDecision;
  readonly options: SlicePodOptions;
  /** The pods that the Slice owns, with its helpers. */
  readonly owned: readonly Pod[];
}

export class SliceReconciler {
  readonly #context: SliceContext;
  readonly #statusWriter: SliceStatusWriter;
  /** Keyed by the Slice's uid. After a restart, the attempt is read from the pod's name. */
  readonly #attempts = new Map<string, Attempts>();
  constructor(context: SliceContext) {
    this.#context = context;
    this.#statusWriter = new SliceStatusWriter(context);
  }

  /** Gathers the Slice's pods and task, carries out `decideSlice`, and reports the status. */
  async reconcile(slice: Slice, signal: AbortSignal): Promise<Requeue> {
    const { tasks, warm } = this.#context;
    if (slice.metadata.deletionTimestamp) return {};
    const owned = this.#ownedPods(slice);
    let pod = latestAttempt(owned);
    // A review always gets a new pod (H3).
    if (!pod && slice.spec.role !== 'review') pod = await warm.find(slice, signal);
    const task = await tasks.find(slice.spec.taskUid, signal);

    const plan = this.#plan(slice, task?.record, pod, owned);
    if (hasLeftQueue(plan.decision, pod)) warm.passOver(slice);
    return plan.decision.pod === 'create' ? this.#startAttempt(plan, signal) : this.#keepOrDelete(plan, signal);
  }

  #ownedPods({ metadata: { name, uid } }: Slice): Pod[] {
    return this.#context.pods().filter((pod) => pod.metadata.labels?.[SLICE_LABEL] === name && ownerUid(pod) === uid);
  }

  #plan(slice: Slice, record: TaskRecord | undefined, pod: Pod | undefined, owned: readonly Pod[]): SlicePlan {
    const { enterprise, now, configAt, warm } = this.#context;
    // A task stays under the policy that admitted it. A review is judged by the one in force.
    const config = configAt(slice.spec.role === 'review' ? undefined : record?.policyVersion);
    const attempts = this.#attempts.get(slice.metadata.uid!);
    const input = {
      slice,
      record,
      enterprise,
      pod,
      fault: pod && warm.faultOf(slice, pod),
      outdated: pod !== undefined && hasOtherImages(pod, config),
      missedRecovery: pod !== undefined && hasMissedRecovery(pod, config),
      made: Math.max(attempts?.made ?? 0, pod ? attemptOf(pod) : 0),
      notBefore: attempts?.notBefore ?? 0,
    };
    const decision = decideSlice(input, now());
    return { input, decision, options: { ...this.#podOptions(slice, record), config }, owned };
  }

  /** Gives the slice a place in a warm pod, or else a dedicated pod. */
  async #startAttempt(plan: SlicePlan, signal: AbortSignal): Promise<Requeue> {
    const { now, warm } = this.#context;
    const { input, decision, options } = plan;
    const { slice } = input;
    if (await this.#isPodAlive(slice, decision.attempt - 1, signal)) return { requeueAfterMs: FIRST_BACKOFF_MS };

    const warmPod = this.#mayBeWarm(plan) ? await warm.take(slice, signal) : undefined;
    if (warmPod === 'waiting') {
      const statusDueMs = await this.#statusWriter.report(slice, waitingStatus(input, now()));
      return { requeueAfterMs: statusDueMs ?? RECHECK_MS };
    }
    if (!warmPod) {
      const refusal = await this.#create(slicePod(slice, decision.attempt, options), signal).catch(whyNotAdmitted);
      if (refusal) {
        await this.#statusWriter.report(slice, refusedStatus(input, now(), refusal, decision.attempt - 1));
        return { requeueAfterMs: RECHECK_MS };
      }
    }
    this.#recordAttempt(slice.metadata.uid!, decision.attempt);
    await this.#tendHelpers(plan, signal);
    return warmPod ? { requeueAfterMs: STATUS_DELAY_MS } : this.#reportStatus(plan);
  }

  #mayBeWarm({ input, decision, options }: SlicePlan): boolean {
    // Retries use a dedicated pod, whose status shows the cause if it fails again.
    if (decision.attempt !== 1 || input.slice.spec.role === 'review' || options.holdsManyRows) return false;
    // Warm pods run the release of the newest policy.
    return options.config === this.#context.configAt(undefined);
  }

  async #keepOrDelete(plan: SlicePlan, signal: AbortSignal): Promise<Requeue> {
    const { cluster, warm } = this.#context;
    const { slice, pod } = plan.input;
    await this.#tendHelpers(plan, signal);
    if (plan.decision.pod === 'delete') {
      await warm.leave(slice, pod && isWarm(pod) ? pod : undefined, signal);
      for (const old of plan.owned) if (!isHelper(old)) await deletePod(cluster, old, signal);
    }
    if (!plan.decision.deleteSlice) return this.#reportStatus(plan);

    const uid = slice.metadata.uid!;
    this.#attempts.delete(uid);
    this.#statusWriter.forget(uid);
    await cluster.delete(kinds.refOf(slice, kinds.scpKind('Slice')), { uid, signal });
    return {};
  }

  async #reportStatus({ input, decision }: SlicePlan): Promise<Requeue> {
    const statusDueMs = await this.#statusWriter.report(input.slice, decision.status);
    return { requeueAfterMs: Math.min(statusDueMs ?? RECHECK_MS, decision.requeueAfterMs ?? RECHECK_MS) };
  }

  #podOptions({ spec }: Slice, record: TaskRecord | undefined): SlicePodOptions {
    const { config, subjectsOfBand } = this.#context;
    const parts = record?.parts ?? [];
    const band = parts.find(({ vault }) => vault === `${config.namespace}/${spec.vault}`)?.sizeBand;
    const isLarge = parts.some(({ sizeBand }) => subjectsOfBand(sizeBand) > MAX_SUBJECTS_OF_SMALL_JOIN);
    return {
      ...this.#context,
      subjects: band === undefined ? undefined : subjectsOfBand(band),
      holdsManyRows: record?.plan?.kind === 'join' && isLarge,
    };
  }

  /** Creates the missing helper pods, or deletes all of them if they are not needed. */
  async #tendHelpers({ input, decision, options, owned }: SlicePlan, signal: AbortSignal): Promise<void> {
    const { cluster, events, podCounts } = this.#context;
    const { slice, record } = input;
    const pods = owned.filter(isHelper);
    // Helpers outlast a pod that is being replaced, and keep their sums for the next.
    const areNeeded = record !== undefined && decision.status.reason !== 'NotOurs' && isCounting(slice, record);
    if (!areNeeded) {
      for (const pod of pods) await deletePod(cluster, pod, signal);
      return;
    }
    const forBand = sliceSize(options.subjects ?? 0, options.config).pods;
    const forWork = Math.min(podCounts.of(slice), options.config.helpers.mostPods);
    try {
      for (const { helper, attempt } of missingHelpers(Math.max(forBand, forWork) - 1, pods))
        await this.#create(slicePod(slice, attempt, { ...options, isBusy: forWork > 1 }, helper), signal);
    } catch (thrown) {
      // A quota may refuse a helper. The slice then goes on with the pods that it has.
      const note = whyNotAdmitted(thrown).message;
      const regarding = kinds.identityOf(slice);
      events.record({ regarding, type: 'Warning', reason: 'HelperRefused', action: 'Reconcile', note });
    }
  }

  /** Asks the API server whether the last pod still runs, because the watch cache may lag. */
  async #isPodAlive(slice: Slice, attempt: number, signal: AbortSignal): Promise<boolean> {
    if (attempt < 1) return false;
    const { name, namespace, uid } = slice.metadata;
    const pod = await this.#context.cluster.get<Pod>(
      { kind: kinds.Pod, namespace: namespace!, name: podName(name, attempt) },
      { signal },
    );
    return pod !== undefined && ownerUid(pod) === uid && !isPodFinished(pod);
  }

  #recordAttempt(uid: string, attempt: number): void {
    const pauseMs = Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS * 2 ** Math.min(attempt - 1, 10));
    this.#attempts.set(uid, { made: attempt, notBefore: this.#context.now() + pauseMs });
  }
  async #create(pod: Pod, signal: AbortSignal): Promise<undefined> {
    // Either we created it and lost the reply, or the name is taken and the next attempt avoids it.
    await this.#context.cluster.create(pod, { signal }).catch(ignoring('AlreadyExists'));
  }
}

/** Returns whether the slice has a dedicated pod, or will get one after a failure. */
const hasLeftQueue = (decision: SliceDecision, pod: Pod | undefined): boolean =>
  decision.pod === 'create' ? decision.attempt > 1 : decision.pod === 'keep' && !(pod && isWarm(pod));
/** Reads the attempt from the pod's name. A warm pod is only ever used for the first attempt. */
const attemptOf = (pod: Pod): number => (isWarm(pod) ? 1 : Number(/-(\d+)$/.exec(pod.metadata.name)?.[1] ?? 0));
const latestAttempt = (owned: readonly Pod[]): Pod | undefined =>
  owned.filter((pod) => !isHelper(pod)).toSorted((a, b) => attemptOf(b) - attemptOf(a))[0];
const deletePod = async (cluster: Pick<Cluster, 'delete'>, pod: Pod, signal: AbortSignal): Promise<void> => {
  if (pod.metadata.deletionTimestamp) return;
  await cluster.delete(kinds.refOf(pod, kinds.Pod), { uid: pod.metadata.uid!, signal });
};

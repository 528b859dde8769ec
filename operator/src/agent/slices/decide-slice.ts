/**
 * Decides what to do for a Slice. A slice has a pod while its task is dispatched. If the pod is
 * deleted, evicted or lost with its node, another replaces it. The Vault returns its stored output,
 * so nothing is computed or charged twice (B6).
 *
 * A Slice's role is to compute one Vault's part of a task, to aggregate the parts, or to repeat the
 * work of a challenged task in a review.
 */
import type { Slice, SliceStatus } from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import { mayAggregate, reviewAt, type TaskRecord } from '@scs/protocol/task';
import { setCondition, type Condition } from '../../kube/conditions.ts';
import type { Pod } from '../../kube/objects.ts';
import { anyTermination, diagnosePod, type Diagnosis } from '../pod-diagnosis.ts';
import { podName, sliceName } from './slice-objects.ts';
import { isWarm } from './warm-objects.ts';

export interface SliceInput {
  readonly slice: Slice;
  /** The certified record, or undefined if two masters know of none. */
  readonly record: TaskRecord | undefined;
  readonly enterprise: string;
  /** The newest pod that the slice owns. */
  readonly pod: Pod | undefined;
  /** The cause, if the slice has failed in a warm pod that goes on with other tasks. */
  readonly fault?: Diagnosis | undefined;
  /** Whether the pod's images differ from the configured ones. */
  readonly outdated?: boolean;
  /** Whether the pod was made before the group was recovered. */
  readonly missedRecovery?: boolean;
  /** The number of attempts so far, which the status may not show yet. */
  readonly made?: number;
  /** The earliest wall-clock time for the next attempt. */
  readonly notBefore: number;
}
export interface SliceDecision {
  readonly status: SliceStatus;
  readonly pod: 'create' | 'delete' | 'keep';
  readonly deleteSlice: boolean;
  readonly attempt: number;
  readonly requeueAfterMs: number | undefined;
}

export const decideSlice = (input: SliceInput, now: number): SliceDecision => {
  const { pod, requeueAfterMs, deleteSlice = false, ...finding } = nextStep(input, now);
  const attempt = Math.max(input.slice.status?.attempt ?? 0, input.made ?? 0) + (pod === 'create' ? 1 : 0);
  const status = statusOf(input, now, finding, attempt);
  if (pod !== 'delete' && attempt > 0)
    status.pod = input.pod?.metadata.name ?? podName(input.slice.metadata.name, attempt);
  return { status, pod, deleteSlice, attempt, requeueAfterMs };
};

type SliceStep = SliceFinding &
  Pick<SliceDecision, 'pod'> &
  Partial<Pick<SliceDecision, 'requeueAfterMs' | 'deleteSlice'>>;
const REPLACE_POD = { pod: 'delete', requeueAfterMs: 1_000 } as const;

const nextStep = (input: SliceInput, now: number): SliceStep => {
  const { slice, record, pod, notBefore } = input;
  const { role, vault } = slice.spec;
  // Only a certified task counts, so write access to Slices cannot start any work (N10).
  if (!record)
    return { state: 'Failed', reason: 'TaskUnknown', message: 'The masters certify no such task.', pod: 'delete' };
  // Each part has one Slice with a fixed name. Copies would run enclaves that evict each other.
  if (slice.metadata.name !== sliceName(record, role === 'aggregator' ? undefined : vault, role)) {
    const message = 'The agent did not make this Slice. Delete it; the agent makes what tasks need.';
    return { state: 'Failed', reason: 'NotOurs', message, pod: 'delete' };
  }
  if (!isWanted(input, record)) {
    const message = `The task is ${record.state}.`;
    return { state: 'Done', reason: 'TaskMovedOn', message, pod: 'delete', deleteSlice: isTerminal(record.state) };
  }
  if (input.fault) return { state: 'Failed', ...input.fault, ...REPLACE_POD };
  if (pod && isPodFinished(pod)) {
    const trouble = diagnosePod(pod) ??
      anyTermination(pod) ?? { reason: 'PodEnded', message: 'The pod ended while its task still runs.' };
    return { state: 'Failed', ...trouble, ...REPLACE_POD };
  }
  if (pod && input.missedRecovery) {
    const message = 'The pod is made again with the genesis file that names the recovered masters.';
    return { state: 'Pending', reason: 'GroupRecovered', message, ...REPLACE_POD };
  }
  // A pod that never started may have a missing image, so replace it when the images change.
  if (pod && input.outdated && pod.status?.phase === 'Pending') {
    const message = 'The pod is made again with the images set now.';
    return { state: 'Pending', reason: 'ImagesChanged', message, ...REPLACE_POD };
  }
  if (pod) return { ...runningState(input, pod), pod: 'keep' };
  if (now < notBefore) {
    const message = 'The pod is gone; another follows.';
    return { state: 'Pending', reason: 'BackingOff', message, pod: 'keep', requeueAfterMs: notBefore - now };
  }
  return { state: 'Pending', reason: 'PodCreated', message: 'The pod is being created.', pod: 'create' };
};

/** Returns the status of a Slice that is queued for a warm pod. */
export const waitingStatus = (input: SliceInput, now: number): SliceStatus => {
  const message = 'The warm pods are busy or starting. Tasks that already run elsewhere go first, and then the oldest.';
  return statusOf(input, now, { state: 'Pending', reason: 'WaitingForWarmPod', message }, 0);
};

/** Returns the status of a Slice whose next pod the cluster does not admit. */
export const refusedStatus = (input: SliceInput, now: number, refusal: Diagnosis, made: number): SliceStatus =>
  statusOf(input, now, { state: 'Pending', ...refusal }, made);

/** Returns the Slice's running review. A review without a Vault replays a join. */
const reviewOf = ({ slice: { metadata, spec }, enterprise, record }: SliceInput) =>
  record && reviewAt(record, spec.vault === undefined ? enterprise : `${metadata.namespace}/${spec.vault}`);

/**
 * A slice is needed while its task is dispatched and this enterprise still has the Vault's part or
 * the aggregation.
 */
const isWanted = (input: SliceInput, record: TaskRecord): boolean => {
  const { slice, enterprise } = input;
  if (slice.spec.role === 'review') return reviewOf(input) !== undefined;
  if (record.state !== 'dispatched' || record.uid !== slice.spec.taskUid) return false;
  if (slice.spec.role === 'aggregator') return mayAggregate(record, enterprise);
  const part = record.parts.find((p) => p.vault === `${slice.metadata.namespace}/${slice.spec.vault}`);
  return part !== undefined && ['reserved', 'ready', 'released'].includes(part.state);
};

/** Returns whether the pod has ended or is about to. */
export const isPodFinished = (pod: Pod): boolean =>
  pod.status?.phase === 'Failed' ||
  pod.status?.phase === 'Succeeded' ||
  pod.metadata.deletionTimestamp !== undefined ||
  // A restarted container in a warm pod has lost its task.
  (isWarm(pod) && anyTermination(pod) !== undefined);

const runningState = (input: SliceInput, pod: Pod): SliceFinding => {
  const { slice, record } = input;
  const trouble = diagnosePod(pod);
  if (trouble) return { state: 'Pending', ...trouble };
  if (pod.status?.phase !== 'Running')
    return { state: 'Pending', reason: 'PodStarting', message: 'The pod is starting.' };
  const part = record?.parts.find((p) => p.vault === `${slice.metadata.namespace}/${slice.spec.vault}`);
  const review = reviewOf(input);
  if (part?.state === 'released' && !review)
    return {
      state: 'Released',
      reason: 'OutputReleased',
      message: 'The output was released and is sealed to the aggregator.',
    };
  const enclave = slice.spec.role === 'aggregator' ? record?.aggregatorEnclave : (review ?? part)?.enclave;
  return enclave
    ? { state: 'Running', reason: 'EnclaveReady', message: 'The enclave is attested and works.' }
    : {
        state: 'Attesting',
        reason: 'WaitingForAttestation',
        message: 'The masters have not decided the attestation yet.',
      };
};

interface SliceFinding extends Diagnosis {
  readonly state: NonNullable<SliceStatus['state']>;
}

const statusOf = ({ slice }: SliceInput, now: number, finding: SliceFinding, attempt: number): SliceStatus => {
  const { state, reason } = finding;
  const healthy = state === 'Running' || state === 'Released' || state === 'Done';
  const why = { reason, message: finding.message.slice(0, 1024), observedGeneration: slice.metadata.generation ?? 0 };
  const before = slice.status?.conditions as Condition[] | undefined;
  const conditions = setCondition(before, { type: 'Running', status: healthy ? 'True' : 'False', ...why }, now);
  return { state, ...why, attempt, conditions };
};

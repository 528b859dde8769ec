/**
 * Reconciles one name: it cancels the questions that are gone, and advances the one that is asked.
 */
import { isTerminal } from '@scs/protocol/rules';
import type { TaskStatus } from '@scs/protocol/resources';
import { isTransient } from '../kube/errors.ts';
import { identityOf, refOf } from '../kube/kinds.ts';
import { sameJson } from '../kube/same-json.ts';
import type { Requeue } from '../kube/work-queue.ts';
import type { AppliedTask } from './applied-task.ts';
import { isFinished } from './finished-tasks.ts';
import { findSigned } from './group.ts';
import { createdAtMs } from './policy.ts';
import { abandon, advance, idOf, type Signer } from './questions.ts';
import type { Question } from './records.ts';
import { PLANNING, progressOfError, statusOf, type Progress } from './status.ts';

/**
 * The pause before the next reconcile, which grows with the Task's age. Checking a running Task is
 * cheap, and planning is not.
 */
const pauseMs = ({ phase, latest }: Progress, ageMs: number): number =>
  phase === 'Reconciling' && latest ? Math.min(15_000, 100 + ageMs / 100) : Math.min(300_000, 2_000 + ageMs / 10);

/** A finished Task of this age is checked only in turns with all others. */
const OLD_MS = 3_600_000;
/** Node fires a longer timer at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** Abandons the other questions of this name. Returns the record of the Task's own, if any. */
const abandonOthers = async (
  signer: Signer,
  name: string,
  task: AppliedTask | undefined,
): Promise<Question | undefined> => {
  const id = task && idOf(task);
  const named = (await signer.records.all()).filter(
    (one) => one.name === name && one.namespace === signer.config.taskNamespace,
  );
  for (const question of named)
    if (question.id !== id && question.taskUid !== undefined) await abandon(signer, question);
  return named.find((question) => question.id === id);
};

const publish = async (
  { cluster, events, clock }: Signer,
  task: AppliedTask,
  progress: Progress,
): Promise<TaskStatus> => {
  const status = statusOf(task, progress, clock.now());
  if (sameJson(task.status, status)) return status;
  await cluster.replaceStatus({ ...task, status });
  const { phase, reason, message } = progress;
  if (reason !== task.status?.reason)
    events.record({
      regarding: identityOf(task),
      type: phase === 'Stalled' ? 'Warning' : 'Normal',
      reason,
      action: 'Ask',
      note: message,
    });
  return status;
};

/**
 * When the Task is to be deleted, or Infinity. The TTL counts from the answer or the rejection, and
 * waits for the signed Task to end.
 */
const expiryMs = ({ spec }: AppliedTask, { state, conditions }: TaskStatus): number => {
  const ttl = spec['ttlSecondsAfterFinished'];
  const outcome = state === 'completed' ? 'Ready' : 'Stalled';
  const ended = conditions?.find(({ type, status }) => type === outcome && status === 'True');
  if (typeof ttl !== 'number' || !ended || !state || !isTerminal(state)) return Infinity;
  return Date.parse(ended.lastTransitionTime) + ttl * 1000;
};

const deleteSteps = async ({ group, records }: Signer, task: AppliedTask): Promise<void> => {
  const { uid } = task.metadata;
  const question = (await records.all()).find(({ taskUid }) => taskUid === uid);
  for (const step of question?.steps ?? []) {
    const signed = await findSigned(group, step);
    if (signed) await group.kube.deleteTask(signed);
  }
};

/** `task` is the unsigned Task of that name, if one exists. Throws what a retry may fix. */
export const reconcileTask = async (signer: Signer, name: string, task: AppliedTask | undefined): Promise<Requeue> => {
  signer.finished.delete(name);
  if (!task) {
    await abandonOthers(signer, name, undefined);
    return {};
  }
  if (task.status?.signer === undefined) {
    // The default status says that no signer runs. This write brings the Task back into the queue.
    await publish(signer, task, PLANNING);
    return {};
  }
  const progress = await abandonOthers(signer, name, task)
    .then((known) => advance(signer, task, known))
    .catch((error: unknown) => {
      // Neither a transient error nor a shutdown says anything about the Task.
      if (isTransient(error) || signer.group.settings.signal.aborted) throw error;
      return progressOfError(error);
    });
  const status = await publish(signer, task, progress);
  const nowMs = signer.clock.now();
  const leftMs = expiryMs(task, status) - nowMs;
  const ageMs = Math.max(0, nowMs - createdAtMs(task));
  if (leftMs > 0 && ageMs > OLD_MS && isFinished(status)) {
    signer.finished.add(name);
    return leftMs === Infinity ? {} : { requeueAfterMs: Math.min(leftMs, MAX_TIMER_MS) };
  }
  if (leftMs > 0) return { requeueAfterMs: Math.min(leftMs, pauseMs(progress, ageMs)) };
  // A failure is not verified, so its Task may yet have a result.
  if (progress.phase === 'Ready') await deleteSteps(signer, task);
  await signer.cluster.delete(refOf(task), { uid: task.metadata.uid });
  return {};
};

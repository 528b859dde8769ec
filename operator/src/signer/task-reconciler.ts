/**
 * Reconciles one name: it cancels the questions that are gone, and advances the one that is asked.
 * A question is the signer's record of an unsigned Task. A Task of the same name with another spec
 * is another question.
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

/** Checking a running Task is cheap, and planning is not. */
const CHECKING_PAUSE = { minMs: 100, maxMs: 15_000, ageDivisor: 100 };
const PLANNING_PAUSE = { minMs: 2_000, maxMs: 300_000, ageDivisor: 10 };

/** The pause before the next reconcile, which grows with the Task's age. */
const pauseMs = ({ phase, latest }: Progress, ageMs: number): number => {
  const isRunning = phase === 'Reconciling' && latest !== undefined;
  const { minMs, maxMs, ageDivisor } = isRunning ? CHECKING_PAUSE : PLANNING_PAUSE;
  return Math.min(maxMs, minMs + ageMs / ageDivisor);
};

/**
 * A finished Task of this age is not polled. It joins `signer.finished`, whose Tasks are rechecked
 * one at a time.
 */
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

const publishStatus = async (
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
  const ttlSeconds = spec['ttlSecondsAfterFinished'];
  if (typeof ttlSeconds !== 'number' || !state || !isTerminal(state)) return Infinity;
  const finalType = state === 'completed' ? 'Ready' : 'Stalled';
  const finalCondition = conditions?.find(({ type, status }) => type === finalType && status === 'True');
  if (!finalCondition) return Infinity;
  return Date.parse(finalCondition.lastTransitionTime) + ttlSeconds * 1000;
};

const deleteSteps = async ({ group, records }: Signer, task: AppliedTask): Promise<void> => {
  const { uid } = task.metadata;
  const question = (await records.all()).find(({ taskUid }) => taskUid === uid);
  for (const step of question?.steps ?? []) {
    const signed = await findSigned(group, step);
    if (signed) await group.kube.deleteTask(signed);
  }
};

/** Advances the Task's question, and turns a lasting error into progress that a status can show. */
const tryToAdvance = async (signer: Signer, name: string, task: AppliedTask): Promise<Progress> => {
  try {
    const known = await abandonOthers(signer, name, task);
    return await advance(signer, task, known);
  } catch (error) {
    // Neither a transient error nor a shutdown says anything about the Task.
    if (isTransient(error) || signer.group.settings.signal.aborted) throw error;
    return progressOfError(error);
  }
};

const deleteExpired = async (signer: Signer, task: AppliedTask, { phase }: Progress): Promise<void> => {
  // The signed Tasks are deleted only after a verified answer. The signer does not verify a
  // reported failure, so a signed Task that seems to have failed may still have a result.
  if (phase === 'Ready') await deleteSteps(signer, task);
  await signer.cluster.delete(refOf(task), { uid: task.metadata.uid });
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
    await publishStatus(signer, task, PLANNING);
    return {};
  }
  const progress = await tryToAdvance(signer, name, task);
  const status = await publishStatus(signer, task, progress);
  const nowMs = signer.clock.now();
  const ttlLeftMs = expiryMs(task, status) - nowMs;
  const ageMs = Math.max(0, nowMs - createdAtMs(task));
  if (ttlLeftMs > 0 && ageMs > OLD_MS && isFinished(status)) {
    signer.finished.add(name);
    return ttlLeftMs === Infinity ? {} : { requeueAfterMs: Math.min(ttlLeftMs, MAX_TIMER_MS) };
  }
  if (ttlLeftMs > 0) return { requeueAfterMs: Math.min(ttlLeftMs, pauseMs(progress, ageMs)) };
  await deleteExpired(signer, task, progress);
  return {};
};

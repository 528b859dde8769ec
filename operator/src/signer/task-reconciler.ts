/**
 * Reconciles one name: it cancels the questions that are gone, and advances the one that is asked.
 * A question is an unsigned Task. A Task of the same name with another spec is another question.
 */
import type { TaskStatus } from '@scs/protocol/resources';
import { isTransient } from '../kube/errors.ts';
import { identityOf, refOf } from '../kube/kinds.ts';
import { sameJson } from '../kube/same-json.ts';
import type { Requeue } from '../kube/work-queue.ts';
import { act } from './act.ts';
import { idOf, type AppliedTask } from './applied-task.ts';
import type { SignerContext } from './context.ts';
import { decide, decideDeleted, isAccepted } from './decide.ts';
import { gather, gatherDeleted } from './gather.ts';
import { decideRequeue } from './requeue.ts';
import { PLANNING, progressOfError, statusOf, type Progress } from './status.ts';

/** Cleans up after the deleted Tasks of this name. `keptId` is the question that is still asked. */
const reconcileDeleted = async (context: SignerContext, name: string, keptId?: string): Promise<void> => {
  const deleted = (await context.records.all())
    .filter((record) => record.name === name && record.namespace === context.config.taskNamespace)
    .filter(({ id, taskUid }) => id !== keptId && taskUid !== undefined);
  for (const record of deleted) {
    const dependents = await gatherDeleted(context, record);
    await act(context, name, decideDeleted(record, dependents));
  }
};

/** Returns undefined if the question can go on without waiting. */
const reconcileOnce = async (context: SignerContext, task: AppliedTask): Promise<Progress | undefined> => {
  const { config, clock, records, signing } = context;
  const { name } = task.metadata;
  const observed = await gather(context, task);
  const decision = decide(observed, config.limits, clock.now());
  if (!decision.actions.some(({ type }) => type === 'signStep')) return act(context, name, decision);
  // Another question may take the rest of a limit while this one waits, so it is decided again.
  return signing.run(async () => {
    const current = { ...observed, records: await records.all() };
    return act(context, name, decide(current, config.limits, clock.now()));
  });
};

/** Goes on until the question must wait. A lasting error becomes progress for the status. */
const reconcileQuestion = async (context: SignerContext, task: AppliedTask): Promise<Progress> => {
  try {
    await reconcileDeleted(context, task.metadata.name, idOf(task));
    let progress: Progress | undefined;
    while (!progress) progress = await reconcileOnce(context, task);
    return progress;
  } catch (error) {
    // Neither a transient error nor a shutdown says anything about the Task.
    if (isTransient(error) || context.signal.aborted) throw error;
    return progressOfError(error);
  }
};

const updateStatus = async (
  { cluster, events, clock }: SignerContext,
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

const deleteSteps = async ({ masters, records }: SignerContext, task: AppliedTask): Promise<void> => {
  const own = (await records.all()).filter((record) => isAccepted(task, record));
  for (const step of own.flatMap(({ steps }) => steps)) {
    const signed = await masters.find(step);
    if (signed) await masters.delete(signed);
  }
};

/** `task` is the unsigned Task of that name, if one exists. Throws what a retry may fix. */
export const reconcileTask = async (
  context: SignerContext,
  name: string,
  task: AppliedTask | undefined,
): Promise<Requeue> => {
  context.finished.delete(name);
  if (!task) {
    await reconcileDeleted(context, name);
    return {};
  }
  if (task.status?.signer === undefined) {
    // The default status says that no signer runs. This write brings the Task back into the queue.
    await updateStatus(context, task, PLANNING);
    return {};
  }
  const progress = await reconcileQuestion(context, task);
  const status = await updateStatus(context, task, progress);
  const next = decideRequeue(task, progress, status, context.clock.now());
  if (next.type === 'delete') {
    if (next.withSteps) await deleteSteps(context, task);
    await context.cluster.delete(refOf(task), { uid: task.metadata.uid });
    return {};
  }
  const { type, ...requeue } = next;
  if (type === 'checkInTurns') context.finished.add(name);
  return requeue;
};

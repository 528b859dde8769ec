/** A task that failed at no cost holds nothing worth keeping, so a corrected one may replace it. */
import { mention, msg } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { ignoring, ScsError } from '../errors.ts';
import type { KubeAccess } from '../kube/client.ts';
import { UnsignedTaskError } from '../kube/unsigned-task.ts';

export const hasFailed = ({ status }: Task): boolean => status?.state === 'rejected' || status?.state === 'timed_out';
const hasResult = ({ status }: Task): boolean =>
  status?.result
    ? !status.result.invalid
    : (status?.training?.rounds ?? []).some(({ outcome }) => outcome === 'verified');
const holdsNothing = (task: Task): boolean =>
  hasFailed(task) &&
  (task.status?.fee?.charged ?? '0') === '0' &&
  !task.status?.result &&
  !hasResult(task) &&
  !task.spec.round;

export const mayReplace = (task: Task, submitter: string): boolean =>
  task.spec.submitter === submitter && holdsNothing(task);

/** The error says what deleting the existing task would lose, if that task could be read. */
const nameTaken = ({ name, namespace }: Task['metadata'], other?: Task): ScsError => {
  const task = `task/${name} -n ${namespace}`;
  const taken = (more: string): ScsError =>
    new ScsError(
      'AlreadyExists',
      msg`task ${namespace!}/${name} exists already, and a task's spec can't be changed: choose another name (${mention('name')}).${more}`,
    );
  if (!other) return taken(` Before you delete it, see whether it has a result: kubectl symphony status ${task}.`);
  if (hasResult(other))
    return taken(
      ` Don't delete it for that: its result would go with it. To keep one first: kubectl symphony result ${task} --save FILE.`,
    );
  if (hasFailed(other))
    return taken(
      ` It failed (${other.status?.reason}) and has no result, so you may also delete it: kubectl delete ${task}.`,
    );
  return taken(
    ` It has no result yet, and deleting it cancels it. To follow it: kubectl symphony status ${task} --watch.`,
  );
};

export const nameTakenBy = (existing: Task): ScsError => nameTaken(existing.metadata, existing);

/**
 * Returns the signed Task that has this name, if it can be read. Throws ScsError `AlreadyExists` if
 * an unsigned Task has the name, since nothing may replace that.
 */
export const holderOfName = (kube: KubeAccess, name: string, namespace = kube.namespace): Promise<Task | undefined> =>
  kube.task(name, namespace).catch((cause: unknown) => {
    if (cause instanceof UnsignedTaskError) throw nameTaken({ name, namespace });
    // Creating the Task reports whatever else is wrong with its name or with the cluster.
    return ignoring()(cause);
  });

/** Throws ScsError `AlreadyExists` if a task that can't be replaced has the name. */
export const createOrReplace = async (
  kube: KubeAccess,
  task: Task,
  dryRun: boolean,
): Promise<{ created: Task; replaced?: Task }> => {
  try {
    return { created: await kube.createTask(task, dryRun) };
  } catch (cause) {
    if (!(cause instanceof ScsError) || cause.code !== 'AlreadyExists') throw cause;
    const replaced = await kube.task(task.metadata.name, task.metadata.namespace).catch(() => undefined);
    if (!replaced || !mayReplace(replaced, task.spec.submitter)) throw nameTaken(task.metadata, replaced);
    if (dryRun) return { created: task, replaced };
    await kube.deleteTask(replaced);
    return { created: await kube.createTask(task, false), replaced };
  }
};

/** A task that failed at no cost holds nothing worth keeping, so its corrected manifest may take its name. */
import type { Task } from '@scs/protocol';
import { CliError } from './errors.ts';
import type { KubeAccess } from './kube.ts';

const holdsNothing = ({ spec, status = {} }: Task): boolean =>
  (status.state === 'rejected' || status.state === 'timed_out') &&
  status.fee?.charged === '0' &&
  !status.result &&
  !status.training?.rounds?.length &&
  !spec.round;

/** Throws CliError `AlreadyExists` where any other task has the name. */
export const createOrReplace = async (kube: KubeAccess, task: Task, dryRun: boolean): Promise<{ created: Task; replaced?: Task }> => {
  try {
    return { created: await kube.createTask(task, dryRun) };
  } catch (cause) {
    if (!(cause instanceof CliError) || cause.code !== 'AlreadyExists') throw cause;
    const replaced = await kube.task(task.metadata.name, task.metadata.namespace).catch(() => undefined);
    if (replaced?.spec.submitter !== task.spec.submitter || !holdsNothing(replaced)) throw cause;
    if (dryRun) return { created: task, replaced };
    await kube.deleteTask(replaced);
    return { created: await kube.createTask(task, false), replaced };
  }
};

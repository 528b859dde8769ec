/** Remembers what the cluster forgets: a signer may delete a schedule's past runs, and a Task shows only its last answer. */
import { startInformer } from '@scs/operator/internal/kube/informer.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { Task } from '@scs/protocol/resources';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { kubeconfigPath } from '../../../tools/cluster/cluster.ts';
import { objectReaderFor } from '../../../tools/demo/object-reader.ts';

/** The last state of each signed Task, by its uid. */
export const signedTasks = new Map<string, Task>();
/** The times at which the answers of an applied Task were asked for, by its name. */
export const answerTimes = new Map<string, Set<string>>();

const remember = (task: Task): void => {
  const { name, uid } = task.metadata;
  const askedAt = task.status?.signer?.askedAt;
  if (task.spec.authorization) signedTasks.set(uid!, task);
  else if (askedAt) answerTimes.set(name, (answerTimes.get(name) ?? new Set<string>()).add(askedAt));
};

export const recordTasks = (): AsyncDisposable => {
  const informer = startInformer<Task & KubeObject>({
    cluster: objectReaderFor({ kubeconfig: kubeconfigPath() }),
    kind: scpKind('Task'),
    onChange: ({ object }) => remember(object),
    logger: silent,
  });
  return { [Symbol.asyncDispose]: () => informer.stop() };
};

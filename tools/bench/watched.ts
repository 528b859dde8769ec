/**
 * Follows objects of one kind with a watch. Polling would load the API server that is being
 * measured.
 */
import { EventEmitter, once } from 'node:events';
import { startInformer } from '@scs/operator/internal/kube/informer.ts';
import type { ResourceKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { clusterOf } from './throughput/cluster.ts';

const TIMEOUT_MS = 300_000;

export interface Watched<T> extends AsyncDisposable {
  create(object: T): Promise<T>;
  /**
   * The object of that name, once `holds` is true of it. Throws once no object of the kind has changed for five
   * minutes. One object may rest for longer, while it waits for its turn in a burst.
   */
  until(name: string, holds: (object: T) => boolean): Promise<T>;
}

export const watched = async <T extends KubeObject>(
  kubeconfig: string,
  kind: ResourceKind,
  namespace: string,
  onChange?: (object: T) => void,
): Promise<Watched<T>> => {
  const cluster = clusterOf(kubeconfig, 'scs-bench');
  const changes = new EventEmitter().setMaxListeners(0);
  const informer = startInformer<T>({
    logger: console,
    cluster,
    kind,
    namespace,
    onChange: ({ object }) => {
      onChange?.(object);
      changes.emit('change');
    },
  });
  await informer.hasSynced();
  return {
    create: (object) => cluster.create(object, { kind }),
    until: async (name, holds) => {
      for (;;) {
        const object = informer.get(namespace, name);
        if (object && holds(object)) return object;
        await once(changes, 'change', { signal: AbortSignal.timeout(TIMEOUT_MS) }).catch((cause: unknown) => {
          throw new Error(`No ${kind.kind} has changed for ${TIMEOUT_MS / 1000} s, and ${name} is not done`, { cause });
        });
      }
    },
    [Symbol.asyncDispose]: () => informer.stop(),
  };
};

/** Reads objects for polling. Starting kubectl for each poll would take a third of a core. */
import { KubeConfig } from '@kubernetes/client-node';
import { createCluster, type Cluster } from '@scs/operator/internal/kube/client.ts';
import { startInformer, type Informer } from '@scs/operator/internal/kube/informer.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { Task } from '@scs/protocol/resources';
import { proxyFor } from '@scs/runtime';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { kubectlEnvironment } from '../cluster/kubectl.ts';

const readers = new WeakMap<object, Cluster>();

/** Reads as the user of that kubectl. */
export const objectReaderFor = (kubectl: { readonly kubeconfig: string }): Cluster => {
  const known = readers.get(kubectl);
  if (known) return known;
  const config = new KubeConfig();
  config.loadFromFile(kubectl.kubeconfig);
  // Unlike kubectl, client-node ignores HTTPS_PROXY.
  for (const cluster of config.clusters)
    Object.assign(cluster, { proxyUrl: cluster.proxyUrl ?? proxyFor(new URL(cluster.server), kubectlEnvironment()) });
  const reader = createCluster(config, { fieldManager: 'scs-demo' });
  readers.set(kubectl, reader);
  return reader;
};

export type WatchedTasks = Pick<Informer<Task & KubeObject>, 'get'>;
/** One watch serves all who wait for a task. Thirty that poll would keep the API server busy. */
export const watchTasks = (kubectl: { readonly kubeconfig: string }, signal: AbortSignal): WatchedTasks =>
  startInformer<Task & KubeObject>({
    cluster: objectReaderFor(kubectl),
    kind: scpKind('Task'),
    onChange: () => undefined,
    backoff: { baseMs: 200, capMs: 1_000 },
    logger: silent,
    signal,
  });

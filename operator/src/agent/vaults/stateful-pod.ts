/** Explains a StatefulSet's pod that is refused or harmed, of which its status says nothing. */
import type { Cluster } from '../../kube/client.ts';
import * as kinds from '../../kube/kinds.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../kube/objects.ts';
import type { AdmissionGuard } from '../admission-guard.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';

/** Returns the last pod and its claims, as the StatefulSet's controller makes them. */
const objectsOf = (set: StatefulSet): { readonly pod: Pod; readonly claims: readonly PersistentVolumeClaim[] } => {
  const { template, replicas = 1, selector, volumeClaimTemplates = [] } = set.spec!;
  const name = `${set.metadata.name}-${replicas - 1}`;
  const namespace = set.metadata.namespace!;
  const claims = volumeClaimTemplates.map(({ metadata = {}, spec = {} }) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: `${metadata.name}-${name}`,
      namespace,
      labels: { ...metadata.labels, ...selector.matchLabels },
      annotations: { ...metadata.annotations },
    },
    spec,
  }));
  const volumes = volumeClaimTemplates.map(({ metadata = {} }) => ({
    name: metadata.name!,
    persistentVolumeClaim: { claimName: `${metadata.name}-${name}` },
  }));
  const { labels = {}, annotations = {} } = template.metadata ?? {};
  const spec = { ...template.spec!, volumes: [...volumes, ...(template.spec!.volumes ?? [])] };
  return { pod: { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, labels, annotations }, spec }, claims };
};

/** `wanted` is the StatefulSet as the agent has applied it, and `stored` the API server's reply. */
export const diagnoseStatefulPod = async (
  cluster: Pick<Cluster, 'get'>,
  guard: AdmissionGuard,
  { wanted, stored }: { readonly wanted: StatefulSet; readonly stored: StatefulSet },
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  if (wanted.spec?.replicas === 0) return undefined;
  const { pod, claims } = objectsOf(wanted);
  const found = await cluster.get<Pod>(kinds.refOf(pod), { signal });
  if (found) {
    const isCurrent =
      stored.status?.observedGeneration === stored.metadata.generation &&
      stored.status?.updateRevision === found.metadata.labels?.['controller-revision-hash'];
    const harm = isCurrent ? guard.harmTo(pod, found) : undefined;
    return harm && { ...harm, message: `${harm.message} Then delete pod ${pod.metadata.name}.` };
  }
  for (const claim of claims) {
    const refusal = (await cluster.get(kinds.refOf(claim), { signal })) ? undefined : await guard.dryRun(claim, signal);
    if (refusal) return refusal;
  }
  // A policy may refuse pods that have no controller.
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: stored.metadata.name, uid: stored.metadata.uid! };
  return guard.dryRun(
    { ...pod, metadata: { ...pod.metadata, ownerReferences: [{ ...owner, controller: true }] } },
    signal,
  );
};

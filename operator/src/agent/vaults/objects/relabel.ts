/**
 * Adds the agent's and the chart's labels and annotations to a Vault's existing claims and Secrets. Unlike the
 * Vault's other objects, these are not applied again in each reconcile.
 */
import type { Vault } from '@scs/protocol/resources';
import type { Cluster } from '../../../kube/client.ts';
import { commonMetadata, type Inherited } from '../../../kube/inherited.ts';
import * as kinds from '../../../kube/kinds.ts';
import type { KubeObject, ObjectMeta, PersistentVolumeClaim } from '../../../kube/objects.ts';
import { sameJson } from '../../../kube/same-json.ts';
import { sourceSecretName } from './source-objects.ts';
import { claimMetadata, claimName, claimNames } from './vault-claims.ts';
import { vaultObjectName } from './vault-objects.ts';

/** Returns undefined if the object has all entries, or is not the agent's. */
const updatedMetadata = ({ metadata }: KubeObject, wanted: ObjectMeta): ObjectMeta | undefined => {
  const { labels = {}, annotations = {} } = metadata;
  const updated = { labels: { ...labels, ...wanted.labels }, annotations: { ...annotations, ...wanted.annotations } };
  const isOurs = labels['app.kubernetes.io/managed-by'] === 'scs-agent';
  return isOurs && !sameJson(updated, { labels, annotations }) ? { ...metadata, ...updated } : undefined;
};

export const relabel = async (
  cluster: Pick<Cluster, 'get' | 'apply' | 'replace'>,
  vault: Vault,
  inherited: Inherited | undefined,
  signal: AbortSignal,
): Promise<void> => {
  const namespace = vault.metadata.namespace!;
  const wanted = (name: string): ObjectMeta => commonMetadata(claimMetadata(vault, name), inherited);
  const prefix = vaultObjectName(vault.metadata.name);
  const inherits = inherited?.commonLabels ?? inherited?.commonAnnotations;
  for (const name of inherits ? [`${prefix}-data-key`, sourceSecretName(prefix)] : []) {
    const found = await cluster.get({ kind: kinds.Secret, namespace, name }, { signal });
    const metadata = found && updatedMetadata(found, wanted(name));
    if (metadata) await cluster.replace({ ...found, metadata }, { signal });
  }
  for (const name of inherits || vault.spec.predecessor ? claimNames(vault) : [claimName(vault, 'journal')]) {
    const kind = kinds.PersistentVolumeClaim;
    const found = await cluster.get<PersistentVolumeClaim>({ kind, namespace, name }, { signal });
    if (!found || !updatedMetadata(found, wanted(name))) continue;
    // An apply without the size would remove one that the agent has applied before.
    const spec = { resources: found.spec?.resources };
    await cluster.apply({ apiVersion: 'v1', kind: kind.kind, metadata: wanted(name), spec }, { signal });
  }
};

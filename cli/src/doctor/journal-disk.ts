/** Finds the Vaults that would lose their journal's copy together with their node (rule B8). */
import type { V1PersistentVolume } from '@kubernetes/client-node';
import { ScsError } from '@scs/client/core';
import type { HealthStatus } from '@scs/console/api';
import { attempt } from './attempt.ts';
import type { Workloads } from './workloads.ts';

/** Drivers of local disks pin a volume to its node by a label such as these. */
const NODE_LABEL = /\/(hostname|node|nodename|nodeid)$/;

const isOnNode = ({ spec = {} }: V1PersistentVolume): boolean => {
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const isPinned = terms.some(({ matchExpressions = [] }) => matchExpressions.some(({ key }) => NODE_LABEL.test(key)));
  return spec.local !== undefined || spec.hostPath !== undefined || isPinned;
};

/** A namespace's roles can't grant PersistentVolumes, so `helm test` always meets this refusal. */
const explainRefusal =
  (namespace: string) =>
  (cause: unknown): never => {
    if (!(cause instanceof ScsError) || cause.code !== 'Forbidden') throw cause;
    throw new ScsError(
      'Forbidden',
      `It is not known whether its copy outlasts the Vault's node, because this account may not read PersistentVolumes. The cluster's administrator can check: kubectl symphony doctor -n ${namespace}`,
    );
  };

export const journalDiskFindings = async (
  vault: { readonly namespace: string; readonly name: string },
  { pods, claims }: Workloads,
  readVolume: (name: string) => Promise<V1PersistentVolume>,
): Promise<readonly HealthStatus[]> => {
  const pod = pods.find(({ metadata }) => metadata?.name === `vault-${vault.name}-0`);
  const claim = pod?.spec?.volumes?.find(({ name }) => name === 'journal')?.persistentVolumeClaim?.claimName;
  const volume = claims.find(({ metadata }) => metadata?.name === claim)?.spec?.volumeName;
  if (volume === undefined) return [];
  const name = `${vault.namespace}/${vault.name} journal`;
  const message = `Its copy lies on a disk of the Vault's own node, and no restore works without it. Name a bucket in spec.journal, or a volumeClaim on storage that outlasts the node.`;
  const check = async (): Promise<HealthStatus[]> =>
    isOnNode(await readVolume(volume)) ? [{ name, mood: 'waiting', reason: 'JournalOnNode', message }] : [];
  return attempt(name, () => check().catch(explainRefusal(vault.namespace)), 'waiting');
};

/**
 * Holds back a new Vault that may replace a deleted one (rule B8). Without that Vault's journal, it would count people
 * who have revoked or were erased, and would spend their budgets again.
 */
import { predecessorOf, type Vault } from '@scs/protocol/resources';
import { MastersUnavailable, readRecord, type MastersPort } from '@scs/proto';
import type { Cluster } from '../../kube/client.ts';
import * as kinds from '../../kube/kinds.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import { existingClaim } from './objects/vault-claims.ts';
import { vaultObjectName } from './objects/vault-objects.ts';

interface PredecessorContext {
  readonly cluster: Pick<Cluster, 'get' | 'list'>;
  readonly masters: Pick<MastersPort, 'getLeaf'>;
}

/** Returns the names of the deleted Vaults whose claims are still there. */
const deletedVaults = async ({ cluster }: PredecessorContext, namespace: string, signal: AbortSignal) => {
  const labelSelector = 'app.kubernetes.io/name=scs-vault';
  const { items } = await cluster.list(kinds.PersistentVolumeClaim, { namespace, labelSelector, signal });
  const kept = items.filter(({ metadata }) => !metadata.deletionTimestamp);
  const deleted: string[] = [];
  for (const name of new Set(kept.flatMap(({ metadata }) => metadata.labels?.['app.kubernetes.io/instance'] ?? [])))
    if (!(await cluster.get({ kind: kinds.scpKind('Vault'), namespace, name }, { signal }))) deleted.push(name);
  return deleted;
};

/** A Vault that the masters don't know, such as one of another group, may have had any table. */
const mayShareTable = async ({ masters }: PredecessorContext, vault: Vault, deleted: string, signal: AbortSignal) => {
  const key = `${vault.metadata.namespace}/${deleted}`;
  const known = await readRecord(masters, 'vault', key, { signal, timeoutMs: 5_000 }).catch((thrown: unknown) => {
    if (!(thrown instanceof MastersUnavailable)) throw thrown;
  });
  return !known || known.domains.some(({ name }) => vault.spec.domains.some((own) => own.name === name));
};

/** Returns why a Vault must not get its first volume yet. */
export const predecessorProblem = async (
  context: PredecessorContext,
  vault: Vault,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const { cluster } = context;
  const namespace = vault.metadata.namespace!;
  if (await existingClaim(cluster, vault, signal)) return undefined;
  const name = predecessorOf(vault.spec);
  if (name !== undefined) {
    const lives =
      (await cluster.get({ kind: kinds.scpKind('Vault'), namespace, name }, { signal })) ??
      (await cluster.get({ kind: kinds.Pod, namespace, name: `${vaultObjectName(name)}-0` }, { signal }));
    const message = `Vault ${name} could still take revocations, which this Vault would miss. Delete it, and keep its claims and its Secret.`;
    return lives && { reason: 'PredecessorRuns', message };
  }
  if (vault.spec.predecessor !== undefined) return undefined;
  for (const deleted of await deletedVaults(context, namespace, signal))
    if (await mayShareTable(context, vault, deleted, signal))
      return {
        reason: 'PredecessorUndecided',
        message: `The deleted Vault ${deleted} has left its claims. If this Vault holds the same people, set spec.predecessor to ${deleted}, which keeps their revocations, erasures and spent budgets. Otherwise set it to none.`,
      };
  return undefined;
};

/**
 * Holds back a Vault that may replace another (rule B8). Without that Vault's journal, it would count people who have
 * revoked or were erased, and would spend their budgets again. The other Vault may still exist, because a tool for
 * GitOps applies a new name before it prunes the old one.
 */
import type { Vault } from '@scs/protocol/resources';
import { MastersUnavailable, readRecord, type MastersPort } from '@scs/proto';
import type { Cluster } from '../../kube/client.ts';
import * as kinds from '../../kube/kinds.ts';
import type { KubeObject } from '../../kube/objects.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import { existingClaim, PREDECESSOR_LABEL } from './objects/vault-claims.ts';
import { vaultObjectName } from './objects/vault-objects.ts';

interface PredecessorContext {
  readonly cluster: Pick<Cluster, 'get' | 'list'>;
  readonly masters: Pick<MastersPort, 'getLeaf'>;
}

const getVault = ({ cluster }: PredecessorContext, namespace: string, name: string, signal: AbortSignal) =>
  cluster.get<Vault & KubeObject>({ kind: kinds.scpKind('Vault'), namespace, name }, { signal });

/** Returns the labels of the claims of other Vaults, deleted or not, that the manifest does not account for. */
const unnamedClaims = async ({ cluster }: PredecessorContext, { metadata, spec }: Vault, signal: AbortSignal) => {
  const selection = { namespace: metadata.namespace!, labelSelector: 'app.kubernetes.io/name=scs-vault', signal };
  const { items } = await cluster.list(kinds.PersistentVolumeClaim, selection);
  const claims = items.flatMap(({ metadata: { labels = {}, deletionTimestamp } }) => {
    const vault = labels['app.kubernetes.io/instance'];
    return vault !== undefined && !deletionTimestamp ? { vault, predecessor: labels[PREDECESSOR_LABEL] } : [];
  });
  // The predecessor's journal includes those of its own predecessors. Naming one of them would lose later revocations.
  const inherited = new Set([spec.predecessor]);
  for (const name of inherited) for (const claim of claims) if (claim.vault === name) inherited.add(claim.predecessor);
  // After a reverted rename, one of those names is also the predecessor's successor.
  for (const claim of claims)
    if (claim.predecessor === spec.predecessor && spec.predecessor) inherited.delete(claim.vault);
  const named = [metadata.name, ...inherited, ...(spec.notReplacing ?? [])];
  return claims.filter(({ vault }) => !named.includes(vault));
};

/** A deleted Vault that the masters don't know, such as one of another group, may have had any table. */
const mayReplace = async (context: PredecessorContext, vault: Vault, name: string, signal: AbortSignal) => {
  const namespace = vault.metadata.namespace!;
  const existing = await getVault(context, namespace, name, signal);
  if (existing?.spec.notReplacing?.includes(vault.metadata.name)) return false;
  const other =
    existing?.spec ??
    (await readRecord(context.masters, 'vault', `${namespace}/${name}`, { signal, timeoutMs: 5_000 }).catch(
      (thrown: unknown) => {
        if (!(thrown instanceof MastersUnavailable)) throw thrown;
      },
    ));
  return !other || other.domains.some((table) => vault.spec.domains.some((own) => own.name === table.name));
};

const vaultOrPod = async (context: PredecessorContext, namespace: string, name: string, signal: AbortSignal) =>
  (await getVault(context, namespace, name, signal)) ??
  (await context.cluster.get({ kind: kinds.Pod, namespace, name: `${vaultObjectName(name)}-0` }, { signal }));

/** Returns why a Vault without a pod must not start. */
export const predecessorProblem = async (
  context: PredecessorContext,
  vault: Vault,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const claims = await unnamedClaims(context, vault, signal);
  if (await existingClaim(context.cluster, vault, signal)) {
    // A rename that is reverted would bring back the volume from before it.
    const successor = claims.find(({ predecessor }) => predecessor === vault.metadata.name)?.vault;
    if (successor === undefined) return undefined;
    return {
      reason: 'VaultSuperseded',
      message: `Vault ${successor} was created as this one's successor. If ${successor} never started, delete ${successor} and remove its data, and this Vault starts. Otherwise this Vault's claims lack the revocations since then: delete it and remove its data. To go back to this name, then create it with spec.predecessor: ${successor}.`,
    };
  }
  const { predecessor } = vault.spec;
  if (predecessor !== undefined && (await vaultOrPod(context, vault.metadata.namespace!, predecessor, signal)))
    return {
      reason: 'PredecessorRuns',
      message: `Vault ${predecessor} could still take revocations, which this Vault would miss. Delete it, and keep its claims and its Secret.`,
    };
  for (const other of new Set(claims.map((claim) => claim.vault)))
    if (await mayReplace(context, vault, other, signal))
      return {
        reason: 'PredecessorUndecided',
        message: `Vault ${other} has claims here, and may have one of this Vault's tables. If this Vault replaces it, set spec.predecessor to ${other}, which keeps its people's revocations, erasures and spent budgets. Otherwise add ${other} to spec.notReplacing.`,
      };
  return undefined;
};

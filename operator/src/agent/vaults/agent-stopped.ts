/** Sets the Vaults' status to Unknown when the agent stops, because nobody else may update it. */
import type { Vault, VaultStatus } from '@scs/protocol/resources';
import type { Cluster } from '../../kube/client.ts';
import { setCondition, type Condition } from '../../kube/conditions.ts';
import { statusPatch } from '../../kube/kinds.ts';
import { RULES_ENFORCED } from './enforcement.ts';

/** This is well within the pod's termination grace period. */
const WRITE_MS = 5_000;

const UNKNOWABLE = [RULES_ENFORCED, 'EnclavesAccepted', 'Reconciling', 'Stalled'];

const unknown = ({ metadata: { namespace, generation = 0 }, status }: Vault, now: number): VaultStatus => {
  const message = `The agent has stopped, so nobody knows how the Vault is and no slice starts. See: kubectl -n ${namespace} get deployment scs-agent`;
  const ready = {
    type: 'Ready',
    status: 'Unknown',
    reason: 'AgentStopped',
    message,
    observedGeneration: generation,
  } as const;
  const kept = (status?.conditions as Condition[] | undefined)?.filter(({ type }) => !UNKNOWABLE.includes(type));
  return {
    ...status,
    state: 'Unknown',
    conditions: setCondition(kept, ready, now),
  };
};

/** Returns the names of the Vaults whose status could not be written. */
export const markVaultsUnknown = async (
  cluster: Pick<Cluster, 'applyStatus'>,
  vaults: readonly Vault[],
  now: number,
): Promise<readonly string[]> => {
  const signal = AbortSignal.timeout(WRITE_MS);
  const written = await Promise.allSettled(
    vaults.map((vault) => cluster.applyStatus(statusPatch('Vault', vault, unknown(vault, now)), { signal })),
  );
  return vaults.filter((_, i) => written[i]!.status === 'rejected').map(({ metadata }) => metadata.name);
};

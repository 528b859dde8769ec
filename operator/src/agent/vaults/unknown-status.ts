/** Sets a Vault's status to Unknown when the agent can't keep it up to date, because nobody else may. */
import type { Vault, VaultStatus } from '@scs/protocol/resources';
import { errorCode } from '@scs/runtime';
import type { Cluster } from '../../kube/client.ts';
import { setCondition, type Condition } from '../../kube/conditions.ts';
import { ApiError } from '../../kube/errors.ts';
import { statusPatch } from '../../kube/kinds.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import { RULES_ENFORCED } from './enforcement.ts';

/** This is well within the pod's termination grace period. */
const WRITE_MS = 5_000;
/** A shorter failure, such as the API server's restart, changes no status. */
const MAX_FAILING_MS = 120_000;

const UNKNOWABLE = [RULES_ENFORCED, 'EnclavesAccepted', 'Reconciling', 'Stalled'];

type StatusWriter = Pick<Cluster, 'applyStatus'>;

/** Builds on the stored status, which the API server has accepted before. The heartbeat stays old. */
const writeUnknown = (cluster: StatusWriter, vault: Vault, why: Diagnosis, now: number): Promise<unknown> => {
  const { metadata, status } = vault;
  const ready = { type: 'Ready', status: 'Unknown', ...why, observedGeneration: metadata.generation ?? 0 } as const;
  const kept = (status?.conditions as Condition[] | undefined)?.filter(({ type }) => !UNKNOWABLE.includes(type));
  const unknown: VaultStatus = { ...status, state: 'Unknown', conditions: setCondition(kept, ready, now) };
  return cluster.applyStatus(statusPatch('Vault', vault, unknown), { signal: AbortSignal.timeout(WRITE_MS) });
};

const stopped = ({ metadata: { namespace } }: Vault): Diagnosis => ({
  reason: 'AgentStopped',
  message: `The agent has stopped, so nobody knows how the Vault is and no slice starts. See: kubectl -n ${namespace} get deployment scs-agent`,
});

/** Returns the names of the Vaults whose status could not be written. */
export const markVaultsUnknown = async (
  cluster: StatusWriter,
  vaults: readonly Vault[],
  now: number,
): Promise<readonly string[]> => {
  const written = await Promise.allSettled(vaults.map((vault) => writeUnknown(cluster, vault, stopped(vault), now)));
  return vaults.filter((_, i) => written[i]!.status === 'rejected').map(({ metadata }) => metadata.name);
};

/** Says once that the Vault's reconcile keeps failing. If that fails too, the heartbeat's age tells. */
export const markFailing = async (cluster: StatusWriter, vault: Vault, thrown: unknown, now: number): Promise<void> => {
  const { metadata, status } = vault;
  const reason = 'ReconcileFailing';
  const since = status?.lastHeartbeatTime ?? metadata.creationTimestamp;
  const hasLasted = since !== undefined && now - Date.parse(since) >= MAX_FAILING_MS;
  if (!hasLasted || status?.conditions?.some((condition) => condition.reason === reason)) return;
  const cause = thrown instanceof ApiError ? thrown.message : errorCode(thrown);
  const message = `The agent could not renew this status since ${since}, so all else in it may be out of date (${cause}). See: kubectl -n ${metadata.namespace} logs deployment/scs-agent`;
  await writeUnknown(cluster, vault, { reason, message }, now).catch(() => undefined);
};

/** Only the agent writes a Vault's status, so the status of a killed agent stays as it was. */
import type { VaultStatus } from '@scs/protocol/resources';

/** The agent renews the heartbeat every 90 seconds at most. The rest allows for clock skew. */
const MAX_HEARTBEAT_AGE_MS = 180_000;

/** Returns the status with the state `Unknown` if its heartbeat is stale. */
export const currentVaultStatus = (status: VaultStatus, now: number): VaultStatus => {
  const { state, lastHeartbeatTime, conditions = [] } = status;
  // The agent has said why it renews no heartbeat.
  if (state === 'Unknown') return status;
  if (lastHeartbeatTime === undefined || now - Date.parse(lastHeartbeatTime) <= MAX_HEARTBEAT_AGE_MS) return status;
  const ready = {
    type: 'Ready',
    status: 'Unknown',
    reason: 'AgentStopped',
    message: `Its agent has not reported since ${lastHeartbeatTime}, so the Vault's state is unknown.`,
    lastTransitionTime: lastHeartbeatTime,
  } as const;
  return { ...status, state: 'Unknown', conditions: [ready, ...conditions.filter(({ type }) => type !== 'Ready')] };
};

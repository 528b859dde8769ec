/** Names the sites that hold a Task up. */
import type { Task } from '@scs/protocol/resources';
import { ignoring } from '../errors.ts';
import type { KubeAccess } from '../kube/client.ts';
import { listed } from './vault-availability.ts';

/** The states of a Vault's part that a Task waits for, by the Task's own state. */
const AWAITED: Readonly<Record<string, readonly string[]>> = {
  resolving: ['asked'],
  dispatched: ['reserved', 'ready'],
};

/**
 * Says which Vaults a Task waits for, if any. A fit's own Task lists no Vaults, so this reads the
 * Task of its running round.
 */
export const awaitedSites = async (task: Task, kube: Pick<KubeAccess, 'task'>): Promise<string | undefined> => {
  const round = task.status?.training?.rounds?.find(({ outcome }) => outcome === 'running');
  const working = round ? await kube.task(round.task).catch(ignoring()) : task;
  const { state = '', vaults = [] } = working?.status ?? {};
  const awaited = vaults.filter((part) => AWAITED[state]?.includes(part.state)).map(({ vault }) => vault);
  return awaited.length > 0 ? `waiting for ${listed(awaited)}` : undefined;
};

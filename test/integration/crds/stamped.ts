import { SUBMITTED_BY } from '@scs/protocol/resources';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { until } from '../../../tools/cluster/api.ts';
import { aTask } from './objects.ts';

/**
 * New rights and policies take a moment to act. A Task made before that is refused, or has no stamp
 * and is never admitted.
 */
export const untilStamped = (user: Cluster, namespace: string): Promise<string> => {
  const probe: KubeObject = { ...aTask('probe'), metadata: { namespace, name: 'probe' } };
  const stamp = async () => (await user.create(probe, { dryRun: true })).metadata.annotations?.[SUBMITTED_BY];
  return until('Tasks are stamped', stamp, { timeoutMs: 120_000 });
};

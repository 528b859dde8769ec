/** Names those who hold the role `view` in all namespaces, and so read every result's proof. */
import { RbacAuthorizationV1Api } from '@kubernetes/client-node';
import { ignoring } from '@scs/client/core';
import { apiCaller, kubeConfig } from '@scs/client/cluster';
import type { HealthStatus } from '@scs/console/api';
import type { Invocation } from '../shell/command.ts';

/** This is no failure, because the cluster's administrator may trust them. */
export const clusterViewerFindings = async (invocation: Invocation): Promise<HealthStatus[]> => {
  const config = kubeConfig(invocation);
  const list = () => config.makeApiClient(RbacAuthorizationV1Api).listClusterRoleBinding();
  const listed = await apiCaller(invocation.signal, config)('the ClusterRoleBindings', list).catch(
    ignoring('Forbidden', 'NotFound'),
  );
  return (listed?.items ?? [])
    .filter(({ roleRef, subjects = [] }) => roleRef.name === 'view' && subjects.length > 0)
    .map(({ metadata, subjects = [] }) => ({
      name: `clusterrolebinding/${metadata?.name}`,
      mood: 'waiting',
      message: `It lets ${subjects.map(({ kind, name }) => `${kind} ${name}`).join(' and ')} read all ConfigMaps, and a result's has its statement. Bind view in each namespace instead (docs/operate/house-rules.md).`,
    }));
};

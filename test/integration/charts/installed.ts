/** Both charts installed by Helm into an API server of their own, with the demo's namespaces. */
import { KubeConfig } from '@kubernetes/client-node';
import { type Cluster, createCluster } from '@scs/operator/internal/kube/client.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { Genesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { type Api, apiOf } from '../../../tools/cluster/api.ts';
import { type ControlPlane, startControlPlane } from '../../../tools/cluster/control-plane.ts';
import { readAccess } from '../../../tools/cluster/pki/kubeconfig.ts';
import { type Kubectl, kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { untilStamped } from '../crds/stamped.ts';
import { type Helm, openHelm, type Rendered } from './helm.ts';

export const scp = 'scp.symphony.foundation';
export const SUBMITTERS = 'retail';
export const enterprises = ['alder', 'birch'] as const;
export const scsValues = {
  namespace: 'scs',
  set: [
    'simulation=true',
    'devnet.enabled=true',
    `submitterNamespaces={${SUBMITTERS}}`,
    'readers[0].kind=Group',
    'readers[0].name=auditors',
  ],
};

export type Installed = {
  readonly plane: ControlPlane;
  readonly cluster: Cluster;
  readonly api: Api;
  readonly kubectl: Kubectl;
  readonly helm: Helm;
  /** The objects of all releases, as the API server got them. */
  readonly rendered: readonly Rendered[];
  stop(): Promise<void>;
};

export const namespace = (name: string, labels: Record<string, string> = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels },
});
export const clusterOf = (kubeconfig: string, fieldManager = 'scs-test'): Cluster => {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  return createCluster(config, { fieldManager });
};

/**
 * Group `submitters` may present Tasks in namespace SUBMITTERS; every namespace enforces Pod
 * Security `restricted`.
 */
export const installCharts = async (name: string, genesis: Genesis = aGenesis()): Promise<Installed> => {
  const [plane, helm] = await Promise.all([startControlPlane({ name, controllerManager: true }), openHelm()]);
  const api = apiOf(readAccess(plane.kubeconfig));
  const stop = async (): Promise<void> => {
    api.close();
    helm.close();
    await plane.stop();
  };
  try {
    const cluster = clusterOf(plane.kubeconfig);
    const kubectl = await kubectlOf(plane.kubeconfig);
    for (const each of ['scs', SUBMITTERS, 'elsewhere', ...enterprises])
      await cluster.apply(namespace(each, { 'pod-security.kubernetes.io/enforce': 'restricted' }));
    await helm.install('scs', 'scs', plane.kubeconfig, { ...scsValues, genesis });
    for (const each of enterprises)
      await helm.install('agent', 'scs-enterprise', plane.kubeconfig, { namespace: each });
    const rendered = [
      ...(await helm.installed('scs', 'scs', plane.kubeconfig)),
      ...(await Promise.all(enterprises.map((each) => helm.installed('agent', each, plane.kubeconfig)))).flat(),
    ];
    await kubectl(
      'create',
      'rolebinding',
      'submitters',
      '-n',
      SUBMITTERS,
      '--clusterrole=scs-submitter',
      '--group=submitters',
    );
    await untilStamped(clusterOf(plane.user('probe', ['submitters'])), SUBMITTERS);
    return { plane, cluster, api, kubectl, helm, rendered, stop };
  } catch (error) {
    await stop();
    throw error;
  }
};

/** The namespace under examination, with the clients that read it. */
import { CoreV1Api } from '@kubernetes/client-node';
import { apiCaller, connect, kubeConfig, type KubeAccess, type Kubeconfig } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';

export interface Target {
  readonly invocation: Invocation;
  readonly namespace: string;
  readonly config: Kubeconfig;
  readonly kube: KubeAccess;
  readonly core: CoreV1Api;
  readonly callApi: ReturnType<typeof apiCaller>;
}

export const targetOf = (invocation: Invocation, namespace: string): Target => {
  const config = kubeConfig(invocation);
  const kube = connect(invocation);
  const core = config.makeApiClient(CoreV1Api);
  const callApi = apiCaller(invocation.signal, config);
  return { invocation, namespace, config, kube, core, callApi };
};

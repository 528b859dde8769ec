/** Finds load balancers that never get an address, which Kubernetes reports as no error. */
import { CoreV1Api, type V1Service } from '@kubernetes/client-node';
import { apiCaller, kubeConfig } from '@scs/client/cluster';
import type { HealthStatus } from '@scs/console/api';
import { addressOfBalancer, balancersAmong, mastersServices, WITHOUT_BALANCERS } from '../masters/services.ts';
import type { Invocation } from '../shell/command.ts';
import { attempt } from './attempt.ts';

const name = 'load balancers';
/** A cloud makes a load balancer within this time. */
const PROVISIONING_MS = 5 * 60_000;

/**
 * Checks whether the cluster can make load balancers. Before an installation, only another Service
 * can show that the cluster makes load balancers.
 */
export const loadBalancerSupport = (invocation: Invocation): Promise<readonly HealthStatus[]> => {
  const check = async (): Promise<HealthStatus[]> => {
    const config = kubeConfig(invocation);
    const list = () => config.makeApiClient(CoreV1Api).listServiceForAllNamespaces();
    const { items } = await apiCaller(invocation.signal, config)('the Services', list);
    return items.some(addressOfBalancer)
      ? [{ name, mood: 'good', message: 'The cluster has given a Service an address.' }]
      : [{ name, mood: 'waiting', message: `No Service has one, so the masters may get none. ${WITHOUT_BALANCERS}` }];
  };
  return attempt(name, check, 'waiting');
};

/** Checks that the installed masters' load balancers have addresses. */
export const loadBalancerFindings = (invocation: Invocation, namespace: string): Promise<readonly HealthStatus[]> => {
  const isOverdue = ({ metadata }: V1Service): boolean =>
    invocation.now().getTime() - new Date(metadata?.creationTimestamp ?? 0).getTime() > PROVISIONING_MS;
  const check = async (): Promise<HealthStatus[]> => {
    const balancers = balancersAmong(await mastersServices(invocation, namespace));
    if (balancers.length === 0) return [];
    const pending = balancers.filter((service) => !addressOfBalancer(service));
    if (pending.length === 0)
      return [{ name, mood: 'good', message: `They are at ${balancers.map(addressOfBalancer).join(', ')}.` }];
    const names = pending.map(({ metadata }) => metadata?.name).join(', ');
    const message = `There is no address for ${names}. ${WITHOUT_BALANCERS}`;
    return [{ name, mood: pending.some(isOverdue) ? 'bad' : 'waiting', message }];
  };
  return attempt(name, check, 'waiting');
};

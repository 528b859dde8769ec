/** Reads from the masters' Services how the chart exposes them. */
import { CoreV1Api, type V1Service } from '@kubernetes/client-node';
import { apiCaller, kubeConfig } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';

const PUBLIC_DOMAIN = 'scp.symphony.foundation/public-domain';
const ADDRESSES = 'scp.symphony.foundation/masters';

export const WITHOUT_BALANCERS =
  'On k3s, set masters.loadBalancers.ports={7444,7445,7446}. In a cluster without load balancers, turn them off, and set publicDomain or give --masters to invite.';

/** Lists the masters' Services, sorted by name and so by seat. Throws ScsError. */
export const mastersServices = async (invocation: Invocation, namespace: string): Promise<V1Service[]> => {
  const config = kubeConfig(invocation);
  const list = () => config.makeApiClient(CoreV1Api).listNamespacedService({ namespace });
  const { items } = await apiCaller(invocation.signal, config)(`the Services of ${namespace}`, list);
  return items.filter(({ metadata }) => /^scs-master-\d(-public)?$/.test(metadata?.name ?? ''));
};

export const publicDomainOf = (services: readonly V1Service[]): string | undefined =>
  services[0]?.metadata?.annotations?.[PUBLIC_DOMAIN];

/** Returns the chart's `masters.addresses`, if it has any. */
export const declaredAddressesOf = (services: readonly V1Service[]): string[] | undefined =>
  services[0]?.metadata?.annotations?.[ADDRESSES]?.split(',');

export const balancersAmong = (services: readonly V1Service[]): V1Service[] =>
  services.filter(({ metadata }) => metadata?.name?.endsWith('-public'));

/** Returns the networks that the masters' load balancers admit, or none if they admit everybody. */
export const admittedRangesOf = (services: readonly V1Service[]): readonly string[] => {
  const ranges = balancersAmong(services)[0]?.spec?.loadBalancerSourceRanges ?? [];
  return ranges.some((range) => range.endsWith('/0')) ? [] : ranges;
};

/** Returns `host:port`, or undefined while the Service has no load balancer. */
export const addressOfBalancer = ({ spec, status }: V1Service): string | undefined => {
  const [ingress] = status?.loadBalancer?.ingress ?? [];
  const host = ingress?.ip ?? ingress?.hostname;
  return host && `${host.includes(':') ? `[${host}]` : host}:${spec?.ports?.[0]?.port}`;
};

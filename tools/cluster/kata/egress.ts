/** A guest pulls its images over the pod's network, so the pod's NetworkPolicies apply to a pull. */
import { BlockList, isIPv6 } from 'node:net';
import type { V1IPBlock, V1LabelSelector, V1NetworkPolicy, V1NetworkPolicyPort } from '@kubernetes/client-node';
import type { HostSettings } from './host.ts';

type Labels = Readonly<Record<string, string>>;

const selects = ({ matchLabels = {}, matchExpressions = [] }: V1LabelSelector, labels: Labels): boolean =>
  Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
  matchExpressions.every(({ key, operator, values }) => {
    const isFound = key in labels && (values?.includes(labels[key]!) ?? true);
    return isFound === ['In', 'Exists'].includes(operator);
  });

const isInRange = (cidr: string, address: string): boolean => {
  const [network = '', bits] = cidr.split('/');
  const range = new BlockList();
  range.addSubnet(network, Number(bits), isIPv6(network) ? 'ipv6' : 'ipv4');
  return range.check(address);
};

const isInBlock = ({ cidr, except = [] }: V1IPBlock, address: string): boolean =>
  isInRange(cidr, address) && !except.some((range) => isInRange(range, address));

const hasPort = ({ protocol = 'TCP', port: first, endPort }: V1NetworkPolicyPort, port: number): boolean =>
  protocol === 'TCP' && (first === undefined || (Number(first) <= port && port <= Number(endPort ?? first)));

/** Says whether a pod may reach an IPv4 address outside the cluster. `policies` are its namespace's. */
export const mayReach = (
  policies: readonly V1NetworkPolicy[],
  labels: Labels,
  { address, port }: HostSettings['registry'],
): boolean => {
  const isolating = policies.filter(
    ({ spec }) => spec?.policyTypes?.includes('Egress') && selects(spec.podSelector ?? {}, labels),
  );
  return (
    isolating.length === 0 ||
    isolating
      .flatMap(({ spec }) => spec?.egress ?? [])
      .some(
        ({ to = [], ports = [] }) =>
          (to.length === 0 || to.some(({ ipBlock }) => ipBlock && isInBlock(ipBlock, address))) &&
          (ports.length === 0 || ports.some((one) => hasPort(one, port))),
      )
  );
};

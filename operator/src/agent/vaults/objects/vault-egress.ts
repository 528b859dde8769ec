/** The rules of a Vault's NetworkPolicy for the masters, the proxy and cloud services (rule C5). */
import { bucketPlaceOf, type VaultSpec } from '@scs/protocol/resources';
import { parseHostPort } from '@scs/runtime';
import type { AgentConfig } from '../../config.ts';
import { tcp } from '../../pod-parts.ts';

/**
 * Allows egress to the masters' ports, which may differ if they are in another cluster. A master
 * behind the proxy needs no rule, which would open its port at any address.
 */
export const mastersEgress = (masters: readonly string[], proxy: AgentConfig['proxy']): object[] => {
  const direct = masters
    .map((address) => parseHostPort(address))
    .filter(({ host }) => !proxy || proxy.except.split(',').some((ending) => host.endsWith(ending)));
  const ports = [...new Set(direct.map(({ port }) => port))];
  return ports.length === 0 ? [] : [{ ports: ports.map(tcp) }];
};

export const proxyEgress = (proxy: AgentConfig['proxy']): object[] => {
  if (!proxy) return [];
  const port = Number(new URL(proxy.url).port || 80);
  return [{ ...(proxy.peers && { to: proxy.peers }), ports: [tcp(port)] }];
};

/**
 * The credential endpoints of EKS Pod Identity and instance metadata. IRSA uses STS on port 443.
 */
const ROLE_ADDRESSES = ['169.254.170.23/32', 'fd00:ec2::23/128', '169.254.169.254/32', 'fd00:ec2::254/128'];
const roleEgress = [
  { ports: [tcp(443)] },
  { to: ROLE_ADDRESSES.map((cidr) => ({ ipBlock: { cidr } })), ports: [tcp(80)] },
];

/** A bucket or a KMS. Without an endpoint, it is at its provider's usual HTTPS address. */
interface CloudPlace {
  readonly endpoint?: string | undefined;
}
const isAzure = (place: CloudPlace): boolean => 'container' in place;
const isAws = (place: CloudPlace): boolean => 'region' in place;

const cloudPlaces = (spec: Partial<VaultSpec>): CloudPlace[] => {
  const { encryption, journal, backup, segments, sources = [], receipts } = spec;
  const buckets = [journal, backup, segments, ...sources, ...(receipts?.folders ?? [])].map(bucketPlaceOf);
  return [encryption?.kms, ...buckets].filter((place) => place !== undefined);
};

const PORT_IN_URL = /:(\d+)(\/|$)/;
const portOf = ({ endpoint }: CloudPlace): number => {
  if (endpoint === undefined) return 443;
  const port = PORT_IN_URL.exec(endpoint)?.[1];
  if (port !== undefined) return Number(port);
  return endpoint.startsWith('https:') ? 443 : 80;
};

/** Azure's webhook gives a labelled pod a token, which the pod trades at Entra ID on port 443. */
export const usesAzureIdentity = (spec: Partial<VaultSpec>): boolean =>
  spec.serviceAccountName !== undefined && cloudPlaces(spec).some(isAzure);

/** Allows egress to the manifest's buckets and KMS by port, as NetworkPolicy has no host names. */
export const cloudEgress = (spec: Partial<VaultSpec>): object[] => {
  const places = cloudPlaces(spec);
  const ports = new Set(places.map(portOf));
  if (usesAzureIdentity(spec)) ports.add(443);
  if (ports.size === 0) return [];
  const toPlaces = { ports: [...ports].toSorted((a, b) => a - b).map(tcp) };
  const usesAwsRole = spec.cloudSecret === undefined && places.some(isAws);
  return usesAwsRole ? [toPlaces, ...roleEgress] : [toPlaces];
};

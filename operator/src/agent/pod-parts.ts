/** Parts that all pods of an enterprise share: security settings, genesis and TLS identity. */
import type { Pod } from '../kube/objects.ts';
import { coresOf } from '../kube/quantity.ts';
import type { AgentConfig } from './config.ts';

export type PodSpec = NonNullable<Pod['spec']>;
export type Container = PodSpec['containers'][number];
export type Volume = NonNullable<PodSpec['volumes']>[number];

const NONROOT_ID = 65_532;

/** Meets the Pod Security level `restricted`. */
export const podSecurity = (clusterAssignsIds = false): PodSpec['securityContext'] => ({
  runAsNonRoot: true,
  ...(!clusterAssignsIds && { runAsUser: NONROOT_ID, runAsGroup: NONROOT_ID, fsGroup: NONROOT_ID }),
  seccompProfile: { type: 'RuntimeDefault' },
});
export const containerSecurity = (): Container['securityContext'] => ({
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
});

type Resources = NonNullable<Container['resources']>;

/** Adds the chart's values. The agent's own CPU request shrinks to fit their limit. */
export const withResources = (own: Resources, given: Resources = {}): Resources => {
  const request = own.requests?.['cpu'] ?? '0';
  const limit = given.limits?.['cpu'];
  const exceedsLimit = limit !== undefined && coresOf(limit) < coresOf(request);
  const fitted: Resources['requests'] = exceedsLimit ? { cpu: limit } : {};
  return { requests: { ...own.requests, ...fitted, ...given.requests }, limits: { ...own.limits, ...given.limits } };
};

/** A spread constraint without a selector counts the pods of the same program, as in the charts. */
export const placementOf = ({ placement = {} }: Pick<AgentConfig, 'placement'>, program: string) => {
  const labelSelector = { matchLabels: { 'app.kubernetes.io/name': program } };
  const spread = placement.topologySpreadConstraints?.map((constraint) => ({ labelSelector, ...constraint }));
  return { ...placement, ...(spread && { topologySpreadConstraints: spread }) };
};

export const tcp = (port: number) => ({ port, protocol: 'TCP' });

export const GENESIS_MOUNT = { name: 'genesis', mountPath: '/etc/scs/genesis', readOnly: true };
export const TLS_MOUNT = { name: 'tls', mountPath: '/etc/scs/tls', readOnly: true };
export const genesisVolume = (): Volume => ({ name: 'genesis', configMap: { name: 'scs-genesis' } });
export const tlsVolume = (): Volume => ({ name: 'tls', secret: { secretName: 'scs-tls', defaultMode: 0o440 } });
export const memoryVolume = (name: string, sizeLimit: string): Volume => ({
  name,
  emptyDir: { medium: 'Memory', sizeLimit },
});

export const commonEnv = (masters: readonly string[]): { name: string; value: string }[] => [
  { name: 'SCS_GENESIS', value: '/etc/scs/genesis/genesis.bin' },
  { name: 'SCS_TLS', value: '/etc/scs/tls' },
  { name: 'SCS_MASTERS', value: masters.join(',') },
];
/**
 * The proxy's variables. gRPC reads them in lower case only, and Node's own clients only when they
 * are told to.
 */
export const proxyEnv = ({ proxy }: Pick<AgentConfig, 'proxy'>): NonNullable<Container['env']> => {
  if (!proxy) return [];
  const url = proxy.secret
    ? { name: 'https_proxy', valueFrom: { secretKeyRef: { name: proxy.secret, key: 'url' } } }
    : { name: 'https_proxy', value: proxy.url };
  return [url, { name: 'no_proxy', value: proxy.except }, { name: 'NODE_USE_ENV_PROXY', value: '1' }];
};

export const trustedCaParts = ({ trustedCa }: Pick<AgentConfig, 'trustedCa'>) => {
  const [name, key] = trustedCa?.split('/') ?? [];
  if (name === undefined) return { env: [], mounts: [], volumes: [] };
  return {
    env: [{ name: 'NODE_EXTRA_CA_CERTS', value: `/etc/scs/ca/${key}` }],
    mounts: [{ name: 'ca', mountPath: '/etc/scs/ca', readOnly: true }],
    volumes: [{ name: 'ca', configMap: { name } }],
  };
};

export const HEALTH_PORT = { name: 'health', containerPort: 8080 };
export const httpProbe = (path: string, more: object = {}) => ({ httpGet: { path, port: 'health' }, ...more });

/** Command lines of the control plane. Pure: every path, port and address comes in. */

export const flags = (values: Readonly<Record<string, string | number | boolean>>): string[] =>
  Object.entries(values).map(([name, value]) => `--${name}=${String(value)}`);

/**
 * etcd has no authentication, so it listens on Unix sockets in the cluster's private folder, in
 * which all programs start. etcd demands that a socket's name looks like a host with a port.
 */
const ETCD_CLIENT_URL = 'unix://localhost:2379';
const ETCD_PEER_URL = 'unix://localhost:2380';

/** Without fsync: a test cluster's data need not survive a power cut, and disks are slow. */
export const ETCD_FLAGS: readonly string[] = flags({
  name: 'only',
  'data-dir': 'etcd',
  'listen-client-urls': ETCD_CLIENT_URL,
  'advertise-client-urls': ETCD_CLIENT_URL,
  'listen-peer-urls': ETCD_PEER_URL,
  'initial-advertise-peer-urls': ETCD_PEER_URL,
  'initial-cluster': `only=${ETCD_PEER_URL}`,
  // The gateway would dial the socket's name as a TCP address.
  'enable-grpc-gateway': false,
  'unsafe-no-fsync': true,
  'quota-backend-bytes': 2 * 1024 ** 3,
  'auto-compaction-mode': 'periodic',
  'auto-compaction-retention': '10m',
  'log-level': 'warn',
});

export type ApiserverOptions = {
  address: string;
  port: number;
  pki: string;
  /** Whether the cluster has nodes. They need the Node authorizer and kubelet credentials. */
  nodes: boolean;
  /** A file that names a tunnel to the nodes and pods. */
  egressConfig?: string | undefined;
  /**
   * Turn this off if no controller makes service accounts, because no pod could then be created.
   */
  serviceAccounts: boolean;
  /** Set for the oldest tested version of Kubernetes, which runs without `NEWER_FEATURES`. */
  isOldest?: boolean;
  maxTokenHours?: number | undefined;
};

/**
 * Kubernetes 1.34 and 1.35 serve MutatingAdmissionPolicy only if it is enabled. This etcd cannot
 * stream lists, so with WatchList every watch without a resource version would fail.
 */
const NEWER_FEATURES = {
  'feature-gates': 'MutatingAdmissionPolicy=true,WatchList=false',
  'runtime-config': 'admissionregistration.k8s.io/v1beta1=true',
};

export const apiserverFlags = (options: ApiserverOptions): string[] => [
  ...flags({
    'bind-address': options.address,
    'advertise-address': options.address,
    'secure-port': options.port,
    'etcd-servers': ETCD_CLIENT_URL,
    'tls-cert-file': `${options.pki}/apiserver.crt`,
    'tls-private-key-file': `${options.pki}/apiserver.key`,
    'client-ca-file': `${options.pki}/ca.crt`,
    'token-auth-file': `${options.pki}/tokens.csv`,
    'service-account-issuer': 'https://kubernetes.default.svc.cluster.local',
    'service-account-key-file': `${options.pki}/service-account.pub`,
    'service-account-signing-key-file': `${options.pki}/service-account.key`,
    'service-cluster-ip-range': serviceRange,
    'authorization-mode': options.nodes ? 'Node,RBAC' : 'RBAC',
    'allow-privileged': true,
    ...(!options.isOldest && NEWER_FEATURES),
    ...(options.maxTokenHours && { 'service-account-max-token-expiration': `${options.maxTokenHours}h` }),
    ...(options.egressConfig && { 'egress-selector-config-file': options.egressConfig }),
    // A loopback address can't be an endpoint of the Service `kubernetes`.
    ...(options.address === '127.0.0.1' && { 'endpoint-reconciler-type': 'none' }),
    profiling: false,
  }),
  ...(options.nodes
    ? flags({
        'enable-admission-plugins': 'NodeRestriction',
        'kubelet-preferred-address-types': 'InternalIP',
        'kubelet-client-certificate': `${options.pki}/apiserver-kubelet.crt`,
        'kubelet-client-key': `${options.pki}/apiserver-kubelet.key`,
        'kubelet-certificate-authority': `${options.pki}/ca.crt`,
      })
    : []),
  ...(options.serviceAccounts ? [] : flags({ 'disable-admission-plugins': 'ServiceAccount' })),
];

export const serviceRange = '10.96.0.0/16';
export const podRange = '10.244.0.0/16';
export const nodeAddress = '10.244.0.1';
export const dnsAddress = '10.96.0.10';
export const clusterDomain = 'cluster.local';

/**
 * Requests per second and burst that controllers may send. The defaults make Jobs and garbage
 * collection crawl.
 */
export type Rate = { qps: number; burst: number };
export const usualRate: Rate = { qps: 200, burst: 400 };

export type ControllerManagerOptions = { pki: string; kubeconfig: string; rate: Rate; controllers: readonly string[] };

export const controllerManagerFlags = ({ pki, kubeconfig, rate, controllers }: ControllerManagerOptions): string[] =>
  flags({
    kubeconfig,
    'authentication-kubeconfig': kubeconfig,
    'authorization-kubeconfig': kubeconfig,
    'bind-address': '127.0.0.1',
    'secure-port': 0,
    'leader-elect': false,
    'use-service-account-credentials': true,
    'service-account-private-key-file': `${pki}/service-account.key`,
    'root-ca-file': `${pki}/ca.crt`,
    'cluster-signing-cert-file': `${pki}/ca.crt`,
    'cluster-signing-key-file': `${pki}/ca.key`,
    'kube-api-qps': rate.qps,
    'kube-api-burst': rate.burst,
    controllers: controllers.join(','),
    profiling: false,
  });

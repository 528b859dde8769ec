/**
 * Describes the containers, variables and mounts that an enclave's pod may have
 * (docs/design/attestation.md, "Kata's agent policy"). Kata Containers runs the pod in a confidential VM, the guest,
 * whose policy is generated from this description. test/kata/policy.test.ts compares it with the pods that the agent
 * really starts.
 */
import { GUEST_ANNOTATIONS, PEER_POD_ANNOTATIONS } from '@scs/runtime';
import { ScsError } from '@scs/client/core';

export const GUEST_USER = 65_532;

interface GuestContainer {
  readonly image: string;
  /** Variables that have one value wherever they are set. The policy lets a pod omit any. */
  readonly fixed: Readonly<Record<string, string>>;
  /** The volume at each path. */
  readonly mounts: Readonly<Record<string, string>>;
}
const SCRATCH = { SCS_SCRATCH: '/scratch', SCS_SOCKET: '/scratch/enclave.sock' };
export const GUEST_CONTAINERS = {
  'enclave-sidecar': {
    image: 'scs-enclave-sidecar',
    fixed: {
      ...SCRATCH,
      SCS_GENESIS: '/etc/scs/genesis/genesis.bin',
      SCS_TLS: '/etc/scs/tls',
      SCS_WARM_LISTEN: '0.0.0.0:7446',
      SCS_FRESH_PROCESSES: 'true',
      SCS_PARSE: 'true',
      NODE_USE_ENV_PROXY: '1',
    },
    mounts: {
      '/etc/scs/genesis': 'genesis',
      '/etc/scs/tls': 'tls',
      '/scratch': 'scratch',
      '/etc/scs/collateral': 'collateral',
    },
  },
  executor: {
    image: 'scs-executor',
    fixed: { ...SCRATCH, SCS_WARM: 'true', SCS_FRESH_PROCESSES: 'true' },
    mounts: { '/scratch': 'scratch' },
  },
  reader: { image: 'scs-reader', fixed: SCRATCH, mounts: { '/scratch': 'scratch' } },
} as const satisfies Record<string, GuestContainer>;
export type ContainerName = keyof typeof GUEST_CONTAINERS;

/** The sidecar's variables that differ between pods, each with an example. */
export const OPEN_VARIABLES = {
  SCS_ROLE: 'aggregator',
  SCS_TASK: '0b5e7c1a-93f4-4d28-a6b0-7f1c2e9d8a34',
  SCS_SUBJECT: 'alder/shoppers.eu',
  SCS_VAULT_ADDRESS: 'vault-shoppers.alder.svc:7444',
  SCS_MASTERS: 'a.example:443,10.0.0.2:7443,[fd00::3]:7443',
  SCS_JOIN_BUCKETS: 'https://rows.example,http://minio.birch:9000',
  https_proxy: 'http://proxy.example:3128',
  no_proxy: '.svc,10.0.0.0/8',
};
/** The variables that the host may set. The patterns must mean the same in Rust and JavaScript. */
export const OPEN_PATTERNS = [
  `^(${Object.keys(OPEN_VARIABLES).join('|')})=[-A-Za-z0-9_.:,/\\[\\]]+$`,
  '^https_proxy=http://[-A-Za-z0-9_.~%:]+@[-A-Za-z0-9_.:/]+$',
  // The kubelet names the API server in every container, and Kata's own patterns know IPv4 alone.
  '^KUBERNETES_(SERVICE_HOST|PORT|PORT_443_TCP|PORT_443_TCP_ADDR)=(tcp://)?[0-9a-f:\\[\\]]+$',
];

/** Finds each container's image by its name. The reader's may be absent. Throws ScsError. */
export const imagesByContainer = (references: readonly string[]): readonly (readonly [ContainerName, string])[] =>
  (Object.keys(GUEST_CONTAINERS) as ContainerName[]).flatMap((name) => {
    const { image } = GUEST_CONTAINERS[name];
    const found = references.find((reference) => new RegExp(`/${image}[:@]`).test(reference));
    if (found || name === 'reader') return found ? [[name, found] as const] : [];
    throw new ScsError('InitdataInvalid', `None of the images is named ${image}.`);
  });

export const guestContainer = (name: ContainerName, image: string, env: Readonly<Record<string, string>>) => ({
  name,
  image,
  env: Object.entries(env).map(([variable, value]) => ({ name: variable, value })),
  securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
  volumeMounts: Object.entries(GUEST_CONTAINERS[name].mounts).map(([mountPath, volume]) => ({
    name: volume,
    mountPath,
    ...(volume !== 'scratch' && { readOnly: true }),
  })),
});

/**
 * Returns a pod with these containers. The volumes are optional, so that such a pod starts before
 * there is a group.
 */
export const guestPod = (
  name: string,
  containers: readonly object[],
  annotations: object = { ...GUEST_ANNOTATIONS, ...PEER_POD_ANNOTATIONS },
  extraSpec: object = {},
) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, annotations },
  spec: {
    ...extraSpec,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: GUEST_USER,
      runAsGroup: GUEST_USER,
      fsGroup: GUEST_USER,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers,
    volumes: [
      { name: 'genesis', configMap: { name: 'scs-genesis', optional: true } },
      { name: 'tls', secret: { secretName: 'scs-tls', optional: true } },
      { name: 'scratch', emptyDir: { medium: 'Memory' } },
      { name: 'collateral', configMap: { name: 'scs-collateral', optional: true } },
    ],
  },
});

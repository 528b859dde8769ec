/** Builds the Kubernetes objects of a slice or an aggregator (rules A2, M1, N10). */
import { digest, utf8 } from '@scs/protocol/core';
import { API_VERSION, type Slice, type SliceSpec } from '@scs/protocol/resources';
import type { TaskRecord } from '@scs/protocol/task';
import { scpKind } from '../../kube/kinds.ts';
import type { OwnerReference, Pod } from '../../kube/objects.ts';
import { ownerReference } from '../../kube/owner.ts';
import type { AgentConfig } from '../config.ts';
import {
  commonEnv,
  containerSecurity,
  GENESIS_MOUNT,
  genesisVolume,
  HEALTH_PORT,
  httpProbe,
  memoryVolume,
  podSecurity,
  proxyEnv,
  TLS_MOUNT,
  tlsVolume,
  type Container,
} from '../pod-parts.ts';
import { HELPER_LABEL, helperName } from './helper-pods.ts';
import { recoveryLabel } from './recoveries.ts';
import { guestSize, sidecarResources, sliceSize } from './slice-size.ts';
import { vaultAddress } from '../vaults/vault-objects.ts';

/** The port on which a warm pod receives its next task. */
export const WORKER_PORT = 7446;
export const TASK_LABEL = 'scp.symphony.foundation/task-uid';
export const SLICE_LABEL = 'scp.symphony.foundation/slice';
export const NODE_LABELS = [
  'feature.node.kubernetes.io/cpu-security.sev.snp.enabled',
  'feature.node.kubernetes.io/cpu-security.tdx.enabled',
] as const;

const AGGREGATOR = 'aggregator';
/** Shortens a Vault's name for use in other names. A digest keeps shortened names unique. */
export const partName = (vault: string | undefined): string => {
  if (vault === undefined) return AGGREGATOR;
  if (vault.length <= 18 && !vault.includes('.') && vault !== AGGREGATOR) return vault;
  return `${vault.slice(0, 10).replaceAll('.', '-')}-${digest('slice-name', utf8(vault)).slice(0, 7)}`;
};

/**
 * Returns a Slice's name, or the aggregator's if there is no Vault. The name is deterministic, so a
 * retry finds the same object. It leaves room for the attempt number in pod names.
 */
export const sliceName = (
  record: Pick<TaskRecord, 'name' | 'uid'>,
  vault: string | undefined,
  role?: SliceSpec['role'],
): string =>
  `${role === 'review' ? 'review-' : ''}${record.name
    .slice(0, role === 'review' ? 21 : 28)
    .replace(/[-.]+$/, '')
    .replaceAll('.', '-')}-${record.uid.slice(0, 8)}-${partName(vault)}`.replace(/-+$/, '');

export const sliceSpec = (record: TaskRecord, role: SliceSpec['role'], vault: string | undefined): SliceSpec => ({
  taskUid: record.uid,
  taskName: record.name,
  taskNamespace: record.namespace,
  role,
  ...(vault !== undefined && { vault }),
  envelopeDigest: record.envelope!,
  deadline: new Date(role === 'review' ? record.deadline : record.finalDeadline).toISOString(),
});

/** The agent's Deployment owns the Slice, so `helm uninstall` during a task leaves none behind. */
export const sliceObject = (
  namespace: string,
  record: TaskRecord,
  role: SliceSpec['role'],
  vault: string | undefined,
  owner: OwnerReference,
): Slice => ({
  apiVersion: API_VERSION,
  kind: 'Slice',
  metadata: {
    name: sliceName(record, vault, role),
    namespace,
    labels: {
      [TASK_LABEL]: record.uid,
      'app.kubernetes.io/managed-by': 'scs-agent',
      'app.kubernetes.io/part-of': 'symphony',
    },
    ownerReferences: [{ ...owner, controller: false, blockOwnerDeletion: false }],
  },
  spec: sliceSpec(record, role, vault),
});

export const podName = (slice: string, attempt: number): string => `${slice}-${attempt}`;

export interface SlicePodOptions {
  readonly config: AgentConfig;
  /** The account address that an aggregator acts for. */
  readonly enterprise: string;
  readonly simulated: boolean;
  /** The most subjects that the Vault's size band allows. */
  readonly subjects?: number | undefined;
  /** Whether the task is a join with a large Vault. */
  readonly holdsManyRows?: boolean;
}

/** With `helper`, the pod is that helper of the slice. */
export const slicePod = (slice: Slice, attempt: number, options: SlicePodOptions, helper?: number): Pod => {
  const { config, subjects, holdsManyRows = false } = options;
  const { role, vault, taskUid } = slice.spec;
  const namespace = slice.metadata.namespace!;
  const work = { namespace, role: helper ? 'helper' : role, vault, task: taskUid, subjects, holdsManyRows } as const;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: helper ? helperName(slice.metadata.name, { helper, attempt }) : podName(slice.metadata.name, attempt),
      namespace,
      labels: {
        // The joiner of a review needs the network of an aggregator.
        ...sliceLabels(vault === undefined ? 'aggregator' : role),
        ...recoveryLabel(config),
        [TASK_LABEL]: taskUid,
        [SLICE_LABEL]: slice.metadata.name,
        ...(helper !== undefined && { [HELPER_LABEL]: String(helper) }),
      },
      ...(config.guest && { annotations: config.guest }),
      ownerReferences: [ownerReference(slice, scpKind('Slice'))],
    },
    spec: slicePodSpec(work, options),
  };
};

export const sliceLabels = (role: SliceSpec['role']) => ({
  'app.kubernetes.io/name': 'scs-slice',
  'app.kubernetes.io/component': role,
  'app.kubernetes.io/part-of': 'symphony',
});

/** The work that a slice or aggregator pod is created for. */
interface PodAssignment {
  readonly namespace: string;
  readonly role: SliceSpec['role'] | 'helper';
  readonly vault: string | undefined;
  /** The most subjects that the Vault's size band allows. Undefined if the pod counts none. */
  readonly subjects?: number | undefined;
  readonly holdsManyRows?: boolean;
  /** Undefined for a warm pod, which receives its tasks later. */
  readonly task: string | undefined;
}
export const slicePodSpec = (part: PodAssignment, options: SlicePodOptions): NonNullable<Pod['spec']> => {
  const { config, simulated } = options;
  const sidecar = sidecarContainer(part, options);
  const executors = part.vault === undefined ? [] : [executorContainer(part, config)];
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    restartPolicy: part.task === undefined ? 'Never' : 'OnFailure',
    terminationGracePeriodSeconds: 10,
    // Kata's policy names the user, and one policy serves all enterprises.
    securityContext: podSecurity(config.isOpenShift && simulated)!,
    ...config.placement,
    affinity: {
      ...(!(simulated && config.anyNode) && teeAffinity()),
      ...(part.role === 'helper' && apartFromTask(part.task!)),
    },
    ...(config.runtimeClass && { runtimeClassName: config.runtimeClass }),
    ...(config.guest && { resources: guestSize([sidecar, ...executors]) }),
    ...(part.vault !== undefined
      ? { initContainers: [{ ...sidecar, restartPolicy: 'Always' }], containers: executors }
      : { containers: [sidecar] }),
    volumes: [
      genesisVolume(),
      tlsVolume(),
      memoryVolume('scratch', config.sliceMemory),
      simulated
        ? { name: 'chip', secret: { secretName: 'scs-chip', defaultMode: 0o440 } }
        : { name: 'collateral', configMap: { name: 'scs-collateral', optional: true } },
    ],
  };
};

/** Returns whether the pod's images differ from the configured ones. */
export const hasOtherImages = (pod: Pod, { images }: AgentConfig): boolean =>
  [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])].some(
    ({ name, image }) => image !== (name === 'executor' ? images.executor : images.sidecar),
  );

/** Requires a node that can launch either SEV-SNP or TDX guests. The terms are ORed. */
const teeAffinity = () => ({
  nodeAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: NODE_LABELS.map((key) => ({ matchExpressions: [{ key, operator: 'In', values: ['true'] }] })),
    },
  },
});

/** Prefers a node without another pod of the task, where a helper has the cores to itself. */
const apartFromTask = (task: string) => ({
  podAntiAffinity: {
    preferredDuringSchedulingIgnoredDuringExecution: [
      {
        weight: 100,
        podAffinityTerm: {
          topologyKey: 'kubernetes.io/hostname',
          labelSelector: { matchLabels: { [TASK_LABEL]: task } },
        },
      },
    ],
  },
});

/** The variable is absent by default, so that a Kata policy for release 3 still admits the pod. */
const freshProcessesEnv = ({ freshProcesses }: AgentConfig) =>
  freshProcesses ? [{ name: 'SCS_FRESH_PROCESSES', value: 'true' }] : [];

const sidecarContainer = (
  { namespace, role, vault, task, subjects, holdsManyRows = false }: PodAssignment,
  { config, enterprise, simulated }: SlicePodOptions,
): Container => ({
  name: 'enclave-sidecar',
  image: config.images.sidecar,
  imagePullPolicy: config.images.pullPolicy,
  env: [
    ...commonEnv(config.masters),
    ...proxyEnv(config),
    { name: 'SCS_ROLE', value: role },
    ...(task === undefined
      ? [{ name: 'SCS_WARM_LISTEN', value: `0.0.0.0:${WORKER_PORT}` }, ...freshProcessesEnv(config)]
      : [{ name: 'SCS_TASK', value: task }]),
    { name: 'SCS_SUBJECT', value: vault !== undefined ? `${namespace}/${vault}` : enterprise },
    ...(vault ? [{ name: 'SCS_VAULT_ADDRESS', value: vaultAddress(namespace, vault) }] : []),
    ...(!vault && config.joinBuckets ? [{ name: 'SCS_JOIN_BUCKETS', value: config.joinBuckets }] : []),
    ...(simulated ? [{ name: 'SCS_CHIP', value: '/etc/scs/chip/chip.json' }] : []),
    { name: 'SCS_SCRATCH', value: '/scratch' },
    { name: 'SCS_SOCKET', value: '/scratch/enclave.sock' },
  ],
  ports: [HEALTH_PORT, ...(task === undefined ? [{ name: 'worker', containerPort: WORKER_PORT }] : [])],
  securityContext: containerSecurity()!,
  terminationMessagePolicy: 'File',
  resources: sidecarResources(subjects, config, holdsManyRows),
  livenessProbe: httpProbe('/livez', {
    periodSeconds: 30,
    timeoutSeconds: 30,
    failureThreshold: 6,
    initialDelaySeconds: 5,
  }),
  ...(task === undefined && { readinessProbe: httpProbe('/readyz', { periodSeconds: 3, timeoutSeconds: 5 }) }),
  volumeMounts: [
    GENESIS_MOUNT,
    TLS_MOUNT,
    { name: 'scratch', mountPath: '/scratch' },
    simulated
      ? { name: 'chip', mountPath: '/etc/scs/chip', readOnly: true }
      : { name: 'collateral', mountPath: '/etc/scs/collateral', readOnly: true },
  ],
});

const executorContainer = ({ task, subjects = 0 }: PodAssignment, config: AgentConfig): Container => ({
  name: 'executor',
  image: config.images.executor,
  imagePullPolicy: config.images.pullPolicy,
  env: [
    { name: 'SCS_SOCKET', value: '/scratch/enclave.sock' },
    { name: 'SCS_SCRATCH', value: '/scratch' },
    ...(task === undefined ? [{ name: 'SCS_WARM', value: 'true' }, ...freshProcessesEnv(config)] : []),
  ],
  securityContext: containerSecurity()!,
  terminationMessagePolicy: 'File',
  resources: sliceSize(subjects, config, task === undefined).executor,
  volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }],
});

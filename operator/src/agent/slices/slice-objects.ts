/**
 * Builds the Kubernetes objects of a slice or an aggregator (rules A2, M1, N10).
 *
 * A slice computes one Vault's part of a task. Its pod has an executor, which reads the records,
 * and a sidecar, which attests and holds the keys. Where `vault` is undefined, the pod combines the
 * slices' outputs and has only the sidecar.
 */
import { digest, utf8 } from '@scs/protocol/core';
import { API_VERSION, type Slice, type SliceSpec } from '@scs/protocol/resources';
import { objectUidOf, type TaskRecord } from '@scs/protocol/task';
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
  placementOf,
  podSecurity,
  proxyEnv,
  TLS_MOUNT,
  tlsVolume,
  withResources,
  type Container,
  type PodSpec,
} from '../pod-parts.ts';
import { HELPER_LABEL, helperName } from './helper-pods.ts';
import { recoveryLabel } from './recoveries.ts';
import { guestSize, sidecarResources, sliceSize } from './slice-size.ts';
import { vaultAddress } from '../vaults/objects/vault-objects.ts';

/** The port on which a warm pod receives its next task. */
export const WORKER_PORT = 7446;
export const TASK_LABEL = 'scp.symphony.foundation/task-uid';
export const SLICE_LABEL = 'scp.symphony.foundation/slice';
export const NODE_LABELS = [
  'feature.node.kubernetes.io/cpu-security.sev.snp.enabled',
  'feature.node.kubernetes.io/cpu-security.tdx.enabled',
] as const;

const AGGREGATOR = 'aggregator';
/** The characters that a Slice's name has for its task's name and ID, and for its Vault. */
const MAX_TASK_PART = 36;
const MAX_VAULT_PART = 18;

/** Shortens a Vault's name for use in other names. A digest keeps shortened names unique. */
export const partName = (vault: string | undefined): string => {
  if (vault === undefined) return AGGREGATOR;
  if (vault.length <= MAX_VAULT_PART && !vault.includes('.') && vault !== AGGREGATOR) return vault;
  return `${vault.slice(0, 10).replaceAll('.', '-')}-${digest('slice-name', utf8(vault)).slice(0, 7)}`;
};

/**
 * Shortens a task's ID. A home chooses its Tasks' UIDs, so their IDs get a digest of 128 bits. Of
 * two tasks with one Slice, one would count as this enterprise's failure (N11).
 */
const shortId = (id: string): string => {
  if (objectUidOf(id) === id) return id.slice(0, 8);
  const bits = BigInt(`0x${digest('slice-name', utf8(id)).slice(0, 32)}`);
  return bits.toString(36).padStart(25, '0');
};

/**
 * Returns a Slice's name, or the aggregator's if there is no Vault. The name is deterministic, so a
 * retry finds the same object. It leaves room for the attempt number in pod names.
 */
export const sliceName = (
  record: Pick<TaskRecord, 'name' | 'uid'>,
  vault: string | undefined,
  role?: SliceSpec['role'],
): string => {
  const prefix = role === 'review' ? 'review-' : '';
  const id = shortId(record.uid);
  const shortened = record.name.slice(0, MAX_TASK_PART - prefix.length - id.length);
  const task = shortened.replace(/[-.]+$/, '').replaceAll('.', '-');
  return `${prefix}${task}-${id}-${partName(vault)}`.replace(/-+$/, '');
};

export const sliceSpec = (record: TaskRecord, role: SliceSpec['role'], vault: string | undefined): SliceSpec => ({
  taskUid: record.uid,
  taskName: record.name,
  taskNamespace: record.namespace,
  role,
  ...(vault !== undefined && { vault }),
  envelopeDigest: record.envelope!,
  deadline: new Date(role === 'review' ? record.deadline : record.finalDeadline).toISOString(),
});

/**
 * Builds a Slice. The agent's Deployment owns the Slice, so `helm uninstall` during a task leaves
 * none behind.
 */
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
  /** Set for the helpers of a long task. */
  readonly isBusy?: boolean;
}

/** Builds the pod of one attempt. With `helper`, the pod is the slice's helper of that number. */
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
        // A review without a Vault replays a join, and needs an aggregator's network access.
        ...sliceLabels(vault === undefined ? 'aggregator' : role),
        ...recoveryLabel(config),
        [TASK_LABEL]: taskUid,
        [SLICE_LABEL]: slice.metadata.name,
        ...(helper !== undefined && { [HELPER_LABEL]: String(helper) }),
      },
      annotations: enclaveAnnotations(config),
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
export const slicePodSpec = (assignment: PodAssignment, options: SlicePodOptions): NonNullable<Pod['spec']> => {
  const { config, simulated } = options;
  const sidecar = sidecarContainer(assignment, options);
  const executors = assignment.vault === undefined ? [] : [executorContainer(assignment, options)];
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    restartPolicy: assignment.task === undefined ? 'Never' : 'OnFailure',
    terminationGracePeriodSeconds: 10,
    // OpenShift may assign the user only in simulation. Kata's policy names a fixed user, and one
    // policy serves all enterprises.
    securityContext: podSecurity(config.isOpenShift && simulated)!,
    ...placementOf(config, 'scs-slice'),
    affinity: affinityOf(assignment, options),
    ...(config.runtimeClass && { runtimeClassName: config.runtimeClass }),
    ...(config.guest && { resources: guestSize([sidecar, ...executors]) }),
    ...(assignment.vault !== undefined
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

/** An annotation with the image names that the agent chose. A mirror changes those in the spec. */
const IMAGES = 'scp.symphony.foundation/images';
export const enclaveAnnotations = ({ guest, images }: AgentConfig): Record<string, string> => ({
  ...guest,
  [IMAGES]: `${images.sidecar} ${images.executor}`,
});

/** Returns whether the pod was made with other images than the configured ones. */
export const hasOtherImages = ({ metadata }: Pod, config: AgentConfig): boolean =>
  metadata.annotations?.[IMAGES] !== enclaveAnnotations(config)[IMAGES];

/** Returns the name of the pod's Vault. An aggregator and a pod that is no enclave have none. */
export const vaultOfEnclave = ({ spec }: Pod): string | undefined =>
  spec?.initContainers
    ?.flatMap(({ env }) => env ?? [])
    .find(({ name }) => name === 'SCS_SUBJECT')
    ?.value?.split('/')[1];

/** Returns whether the pod computes Tasks for the Vault or, without one, aggregates them. */
export const isEnclaveOf = (pod: Pod, vault: string | undefined): boolean => {
  const { 'app.kubernetes.io/name': program, 'app.kubernetes.io/component': role } = pod.metadata.labels ?? {};
  return program === 'scs-slice' && role !== 'reader' && vaultOfEnclave(pod) === vault;
};

type Affinity = NonNullable<PodSpec['affinity']>;

const affinityOf = ({ role, task }: PodAssignment, { config, simulated }: SlicePodOptions): Affinity => {
  const given = config.placement?.affinity ?? {};
  const mayRunAnywhere = simulated && config.anyNode;
  const forNodes = mayRunAnywhere ? {} : teeAffinity(given);
  const forHelper = role === 'helper' ? apartFromTask(given, task!) : {};
  return { ...given, ...forNodes, ...forHelper };
};

/** Also requires a node that can launch SEV-SNP or TDX guests. Terms are ORed, so each gets it. */
const teeAffinity = ({ nodeAffinity }: Affinity): Affinity => {
  const given = nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  const nodeSelectorTerms = given.flatMap((term) =>
    NODE_LABELS.map((key) => ({
      ...term,
      matchExpressions: [...(term.matchExpressions ?? []), { key, operator: 'In', values: ['true'] }],
    })),
  );
  return { nodeAffinity: { ...nodeAffinity, requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } };
};

/** Prefers a node without another pod of the task, where a helper has the cores to itself. */
const apartFromTask = ({ podAntiAffinity }: Affinity, task: string): Affinity => ({
  podAntiAffinity: {
    ...podAntiAffinity,
    preferredDuringSchedulingIgnoredDuringExecution: [
      ...(podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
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

type Env = NonNullable<Container['env']>;

/** The variable is `true` or absent, because a guest's Kata policy admits no other value. */
const freshProcessesEnv = ({ freshProcesses }: AgentConfig): Env =>
  freshProcesses ? [{ name: 'SCS_FRESH_PROCESSES', value: 'true' }] : [];

const sidecarEnv = (
  { namespace, role, vault, task }: PodAssignment,
  { config, enterprise, simulated }: SlicePodOptions,
): Env => {
  const env: Env = [...commonEnv(config.masters), ...proxyEnv(config), { name: 'SCS_ROLE', value: role }];
  if (task !== undefined) env.push({ name: 'SCS_TASK', value: task });
  else env.push({ name: 'SCS_WARM_LISTEN', value: `0.0.0.0:${WORKER_PORT}` }, ...freshProcessesEnv(config));
  env.push({ name: 'SCS_SUBJECT', value: vault !== undefined ? `${namespace}/${vault}` : enterprise });
  if (vault) env.push({ name: 'SCS_VAULT_ADDRESS', value: vaultAddress(namespace, vault) });
  else if (config.joinBuckets) env.push({ name: 'SCS_JOIN_BUCKETS', value: config.joinBuckets });
  if (simulated) env.push({ name: 'SCS_CHIP', value: '/etc/scs/chip/chip.json' });
  env.push({ name: 'SCS_SCRATCH', value: '/scratch' }, { name: 'SCS_SOCKET', value: '/scratch/enclave.sock' });
  return env;
};

const sidecarContainer = (assignment: PodAssignment, options: SlicePodOptions): Container => {
  const { task, subjects, holdsManyRows = false } = assignment;
  const { config, simulated } = options;
  const isWarm = task === undefined;
  return {
    name: 'enclave-sidecar',
    image: config.images.sidecar,
    imagePullPolicy: config.images.pullPolicy,
    env: sidecarEnv(assignment, options),
    ports: isWarm ? [HEALTH_PORT, { name: 'worker', containerPort: WORKER_PORT }] : [HEALTH_PORT],
    securityContext: containerSecurity()!,
    terminationMessagePolicy: 'File',
    resources: withResources(sidecarResources(subjects, config, holdsManyRows), config.resources?.sidecar),
    livenessProbe: httpProbe('/livez', {
      periodSeconds: 30,
      timeoutSeconds: 30,
      failureThreshold: 6,
      initialDelaySeconds: 5,
    }),
    ...(isWarm && { readinessProbe: httpProbe('/readyz', { periodSeconds: 3, timeoutSeconds: 5 }) }),
    volumeMounts: [
      GENESIS_MOUNT,
      TLS_MOUNT,
      { name: 'scratch', mountPath: '/scratch' },
      simulated
        ? { name: 'chip', mountPath: '/etc/scs/chip', readOnly: true }
        : { name: 'collateral', mountPath: '/etc/scs/collateral', readOnly: true },
    ],
  };
};

const executorContainer = (
  { task, subjects = 0 }: PodAssignment,
  { config, isBusy = false }: SlicePodOptions,
): Container => ({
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
  resources: withResources(
    sliceSize(subjects, config, { isWarm: task === undefined, isBusy }).executor,
    config.resources?.executor,
  ),
  volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }],
});

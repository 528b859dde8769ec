/**
 * Judges the changes that a cluster's admission has made to a pod. This catches well-meant
 * injectors. It is no defence against the cluster's administrator (docs/design/lifecycle.md).
 */
import { isRecord } from '../kube/errors.ts';
import type { Pod } from '../kube/objects.ts';
import { bytesOf, coresOf } from '../kube/quantity.ts';
import type { Diagnosis } from './pod-diagnosis.ts';
import type { Container, PodSpec, Volume } from './pod-parts.ts';

/** The executor runs two threads, which no smaller limit leaves unthrottled (B4). */
const LEAST_EXECUTOR_CORES = 2;

/** These fields must keep what the agent has set. The cluster may choose where a pod runs. */
const KEPT_IN_POD = ['securityContext', 'runtimeClassName', 'restartPolicy', 'serviceAccountName'] as const;
const KEPT_IN_CONTAINER = ['env', 'volumeMounts', 'ports', 'securityContext', 'restartPolicy'] as const;
/** The agent sets none of these, and nobody else may. */
const UNSET_IN_POD = ['shareProcessNamespace', 'hostPID', 'hostIPC', 'hostNetwork'] as const;
const UNSET_IN_CONTAINER = ['command', 'args', 'workingDir', 'envFrom', 'lifecycle', 'volumeDevices'] as const;

/**
 * Whether `admitted` has all that `wanted` sets. The API server adds defaults, drops empty values,
 * and writes 1024Mi as 1Gi.
 */
const keeps = (admitted: unknown, wanted: unknown): boolean => {
  if (wanted === undefined || admitted === wanted) return true;
  if (Array.isArray(wanted))
    return wanted.every((item) => Array.isArray(admitted) && admitted.some((other) => keeps(other, item)));
  if (isRecord(wanted))
    return Object.entries(wanted).every(([key, value]) => isRecord(admitted) && keeps(admitted[key], value));
  if (typeof wanted === 'string' && typeof admitted === 'string') return bytesOf(admitted) === bytesOf(wanted);
  return admitted === undefined && wanted === '';
};

const changedFields = <T>(
  wanted: T,
  admitted: T,
  kept: readonly (keyof T)[],
  unset: readonly (keyof T)[] = [],
): string[] => {
  const altered = kept.filter((key) => !keeps(admitted[key], wanted[key]));
  const introduced = unset.filter((key) => admitted[key]);
  return [...altered, ...introduced].map(String);
};

const containersOf = ({ initContainers = [], containers }: PodSpec): Container[] => [...initContainers, ...containers];

const added = <T extends { readonly name: string }>(wanted: readonly T[] = [], admitted: readonly T[] = []): T[] =>
  admitted.filter(({ name }) => !wanted.some((original) => original.name === name));

/** Whether the admitted image can be a mirror's copy: it keeps the digest, if the name has one. */
const isMirrored = (wanted = '', admitted = ''): boolean => {
  const [, digest] = wanted.split('@');
  return digest === undefined || admitted.endsWith(`@${digest}`);
};

const memoryLimit = ({ resources }: Container): number => bytesOf(String(resources?.limits?.['memory']));

const additions = (wanted: Container, admitted: Container): string[] => [
  // AKS gives pods the name of its API server in these variables.
  ...added(wanted.env, admitted.env).flatMap(({ name }) => (name.startsWith('KUBERNETES_') ? [] : `variable ${name}`)),
  ...added(wanted.volumeMounts, admitted.volumeMounts).map(({ name }) => `volume ${name}`),
];

const changedContainerFields = (wanted: Container, admitted: Container, isGuest: boolean): string[] => {
  const fields = changedFields(wanted, admitted, KEPT_IN_CONTAINER, UNSET_IN_CONTAINER);
  const keepsImage = isGuest ? admitted.image === wanted.image : isMirrored(wanted.image, admitted.image);
  if (!keepsImage) fields.push('image');
  if (memoryLimit(admitted) < memoryLimit(wanted)) fields.push('resources.limits.memory');
  if (admitted.securityContext?.capabilities?.add) fields.push('capabilities');
  return fields;
};

const ownContainerChanges = (wanted: PodSpec, admitted: PodSpec, isGuest: boolean): string[] =>
  containersOf(wanted).flatMap((original) => {
    const actual = containersOf(admitted).find(({ name }) => name === original.name);
    if (!actual) return `removes container ${original.name}`;
    const fields = changedContainerFields(original, actual, isGuest);
    // A Vault names a service account so that its cloud injects a token and its variables.
    const extras = wanted.serviceAccountName === undefined ? additions(original, actual) : [];
    return [
      ...fields.map((field) => `changes ${field} of container ${original.name}`),
      ...extras.map((extra) => `adds ${extra} to container ${original.name}`),
    ];
  });

/** Identifies a volume's content, because volumes with different names can hold the same files. */
const contentOf = ({ name, secret, persistentVolumeClaim: claim }: Volume): string => {
  if (secret) return `secret/${secret.secretName}`;
  return claim ? `claim/${claim.claimName}` : name;
};

/** Describes each injected container that is in a confidential guest or shares a volume of ours. */
const injections = (wanted: PodSpec, admitted: PodSpec, isGuest: boolean): string[] => {
  const ours = new Set(wanted.volumes?.map(contentOf));
  const isOurs = (name: string) => admitted.volumes?.some((one) => one.name === name && ours.has(contentOf(one)));
  return added(containersOf(wanted), containersOf(admitted)).flatMap(({ name, volumeMounts = [] }) => {
    if (isGuest) return `adds container ${name} to a confidential guest`;
    const shared = volumeMounts.find((mount) => isOurs(mount.name));
    return shared ? `adds container ${name}, which shares volume ${shared.name}` : [];
  });
};

const throttling = ({ containers, resources }: PodSpec): Diagnosis | undefined => {
  const executor = containers.find(({ name }) => name === 'executor');
  const limit = executor?.resources?.limits?.['cpu'] ?? resources?.limits?.['cpu'];
  if (!executor || limit === undefined || coresOf(limit) >= LEAST_EXECUTOR_CORES) return undefined;
  return {
    reason: 'CpuLimitTooLow',
    message: `The cluster gives the executor a CPU limit of ${limit}, as a LimitRange does. A throttled executor can outlast the timing padding, and an answer's time then reveals something of the records. Set the chart value slices.executor.resources.limits.cpu=${LEAST_EXECUTOR_CORES}.`,
  };
};

/**
 * Returns why the admitted pod must not run, or undefined if it may. Kata's policy names all
 * containers and images of a confidential guest, so it tolerates less.
 */
export const harmfulChange = (wanted: Pod, admitted: Pod, isGuest: boolean): Diagnosis | undefined => {
  const original = wanted.spec!;
  const actual = admitted.spec!;
  const fields = [
    ...changedFields(wanted.metadata, admitted.metadata, ['labels', 'annotations', 'ownerReferences']),
    ...changedFields(original, actual, KEPT_IN_POD, UNSET_IN_POD),
    ...(original.volumes ?? [])
      .filter((volume) => !keeps(actual.volumes, [volume]))
      .map(({ name }) => `volume ${name}`),
  ];
  const changes = [
    ...fields.map((field) => `changes ${field}`),
    ...injections(original, actual, isGuest),
    ...ownContainerChanges(original, actual, isGuest),
  ];
  if (changes.length === 0) return throttling(actual);
  const program = wanted.metadata.labels?.['app.kubernetes.io/name'];
  return {
    reason: 'PodMutated',
    message: `In pods of ${program}, a webhook or policy ${changes.join('; ').slice(0, 600)}. Exempt them from it, such as by the chart value podLabels or podAnnotations.`,
  };
};

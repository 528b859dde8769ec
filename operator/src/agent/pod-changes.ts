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

/** The API server adds defaults, drops empty values, and writes 1024Mi as 1Gi. */
const keeps = (found: unknown, wanted: unknown): boolean => {
  if (wanted === undefined || found === wanted) return true;
  if (Array.isArray(wanted))
    return wanted.every((item) => Array.isArray(found) && found.some((other) => keeps(other, item)));
  if (isRecord(wanted))
    return Object.entries(wanted).every(([key, value]) => isRecord(found) && keeps(found[key], value));
  if (typeof wanted === 'string' && typeof found === 'string') return bytesOf(found) === bytesOf(wanted);
  return found === undefined && wanted === '';
};

const changedFields = <T>(wanted: T, found: T, kept: readonly (keyof T)[], unset: readonly (keyof T)[] = []) =>
  [...kept.filter((key) => !keeps(found[key], wanted[key])), ...unset.filter((key) => found[key])].map(String);

const containersOf = ({ initContainers = [], containers }: PodSpec): Container[] => [...initContainers, ...containers];

const added = <T extends { readonly name: string }>(wanted: readonly T[] = [], found: readonly T[] = []): T[] =>
  found.filter(({ name }) => !wanted.some((own) => own.name === name));

/** A mirror keeps an image's digest, if its name has one. */
const isMirrored = (wanted = '', found = ''): boolean => {
  const [, digest] = wanted.split('@');
  return digest === undefined || found.endsWith(`@${digest}`);
};

const memoryLimit = ({ resources }: Container): number => bytesOf(String(resources?.limits?.['memory']));

const additions = (wanted: Container, found: Container): string[] => [
  // AKS gives pods the name of its API server in these variables.
  ...added(wanted.env, found.env).flatMap(({ name }) => (name.startsWith('KUBERNETES_') ? [] : `variable ${name}`)),
  ...added(wanted.volumeMounts, found.volumeMounts).map(({ name }) => `volume ${name}`),
];

const ownContainerChanges = (wanted: PodSpec, found: PodSpec, isGuest: boolean): string[] =>
  containersOf(wanted).flatMap((own) => {
    const now = containersOf(found).find(({ name }) => name === own.name);
    if (!now) return `removes container ${own.name}`;
    const fields = changedFields(own, now, KEPT_IN_CONTAINER, UNSET_IN_CONTAINER);
    if (isGuest ? now.image !== own.image : !isMirrored(own.image, now.image)) fields.push('image');
    if (memoryLimit(now) < memoryLimit(own)) fields.push('resources.limits.memory');
    if (now.securityContext?.capabilities?.add) fields.push('capabilities');
    // A Vault names a service account so that its cloud injects a token and its variables.
    const extras = wanted.serviceAccountName === undefined ? additions(own, now) : [];
    return [
      ...fields.map((field) => `changes ${field} of container ${own.name}`),
      ...extras.map((extra) => `adds ${extra} to container ${own.name}`),
    ];
  });

/** Two volumes with different names can hold the same files. */
const contentOf = ({ name, secret, persistentVolumeClaim: claim }: Volume): string => {
  if (secret) return `secret/${secret.secretName}`;
  return claim ? `claim/${claim.claimName}` : name;
};

const injections = (wanted: PodSpec, found: PodSpec, isGuest: boolean): string[] => {
  const ours = new Set(wanted.volumes?.map(contentOf));
  const isOurs = (name: string) => found.volumes?.some((one) => one.name === name && ours.has(contentOf(one)));
  return added(containersOf(wanted), containersOf(found)).flatMap(({ name, volumeMounts = [] }) => {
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

/** Kata's policy names all containers and images of a confidential guest, so it tolerates less. */
export const harmfulChange = (wanted: Pod, found: Pod, isGuest: boolean): Diagnosis | undefined => {
  const own = wanted.spec!;
  const now = found.spec!;
  const fields = [
    ...changedFields(wanted.metadata, found.metadata, ['labels', 'annotations', 'ownerReferences']),
    ...changedFields(own, now, KEPT_IN_POD, UNSET_IN_POD),
    ...(own.volumes ?? []).filter((volume) => !keeps(now.volumes, [volume])).map(({ name }) => `volume ${name}`),
  ];
  const changes = [
    ...fields.map((field) => `changes ${field}`),
    ...injections(own, now, isGuest),
    ...ownContainerChanges(own, now, isGuest),
  ];
  if (changes.length === 0) return throttling(now);
  const program = wanted.metadata.labels?.['app.kubernetes.io/name'];
  return {
    reason: 'PodMutated',
    message: `In pods of ${program}, a webhook or policy ${changes.join('; ').slice(0, 600)}. Exempt them from it, such as by the chart value podLabels or podAnnotations.`,
  };
};

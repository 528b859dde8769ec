/** Explains why a pod is not running, using Kubernetes' own reason and message where possible. */
import type { Pod } from '../kube/objects.ts';

export interface Diagnosis {
  readonly reason: string;
  readonly message: string;
}

const TEE_ADVICE =
  'Slices run on nodes with feature.node.kubernetes.io/cpu-security.sev.snp.enabled=true or cpu-security.tdx.enabled=true only.';

/** Returns undefined if the pod is healthy or has no status yet. */
export const diagnosePod = (pod: Pod | undefined): Diagnosis | undefined => {
  if (!pod?.status) return undefined;
  return unschedulable(pod) ?? injectedFailure(pod) ?? waiting(pod) ?? failed(pod);
};

const unboundAdvice = (pod: string, spec: Pod['spec']): string => {
  // A StatefulSet lists the claim of its template first.
  const [first = `data-${pod}`, ...others] = (spec?.volumes ?? []).flatMap(
    ({ persistentVolumeClaim: claim }) => claim?.claimName ?? [],
  );
  const hint = others.length === 0 ? '' : `; look at ${others.join(' and ')} too`;
  return ` "kubectl describe pvc ${first}" says why its volume isn't bound${hint}.`;
};
const adviceFor = ({ metadata: { name, labels }, spec }: Pod, message: string): string => {
  const program = labels?.['app.kubernetes.io/name'];
  const needsTee = JSON.stringify(spec?.affinity ?? {}).includes('cpu-security');
  if (program === 'scs-slice' && needsTee) return ` ${TEE_ADVICE}`;
  if (program === 'scs-vault' && message.includes('Insufficient memory'))
    return " Add a node, or lower spec.resources.memoryMiB or the chart's vaults.memoryRequestPercent.";
  return message.includes('unbound') ? unboundAdvice(name, spec) : '';
};

const unschedulable = (pod: Pod): Diagnosis | undefined => {
  const condition = pod.status?.conditions?.find((c) => c.type === 'PodScheduled' && c.status === 'False');
  if (!condition) return undefined;
  const advice = adviceFor(pod, condition.message ?? '');
  return {
    reason: condition.reason ?? 'Unschedulable',
    message: `${(condition.message ?? 'No node takes the pod.').slice(0, 600)}${advice}`,
  };
};

/**
 * Whether our containers are ready. An injected one that has ended keeps the pod itself unready.
 */
export const isReady = (pod: Pod): boolean => {
  const { status, reason } = pod.status?.conditions?.find(({ type }) => type === 'Ready') ?? {};
  const ours = ownStatuses(pod);
  return status === 'True' || (reason === 'ContainersNotReady' && ours.length > 0 && ours.every(({ ready }) => ready));
};

const statuses = (pod: Pod) => [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];

const OWN_CONTAINERS: ReadonlySet<string> = new Set(['vault', 'enclave-sidecar', 'executor', 'reader']);
/** Leaves out the containers that the cluster has injected. */
export const ownStatuses = (pod: Pod) => statuses(pod).filter(({ name }) => OWN_CONTAINERS.has(name));

type Status = ReturnType<typeof statuses>[number];
type Ended = NonNullable<NonNullable<Status['lastState']>['terminated']>;

/** Our programs write a code and a sentence when they stop, such as `KeyRefused: the key ...`. */
const TERMINATION_MESSAGE = /^([A-Z][a-z][A-Za-z0-9]{1,60}): ([^]+)$/;
const diagnoseTermination = (name: string, ended: Ended | undefined): Diagnosis | undefined => {
  const [, reason, message] = TERMINATION_MESSAGE.exec(ended?.message?.trim() ?? '') ?? [];
  if (reason !== undefined) return { reason, message: message!.slice(0, 800) };
  if (ended?.reason !== 'OOMKilled') return undefined;
  const advice = name === 'vault' ? ' Raise spec.resources.memoryMiB.' : '';
  return { reason: 'OOMKilled', message: `Container ${name} took more memory than its limit and was ended.${advice}` };
};

const PULL_FAILURES: ReadonlySet<string | undefined> = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
]);
const STARTING: ReadonlySet<string> = new Set(['PodInitializing', 'ContainerCreating']);

/** Diagnoses a failing injected init container. No other kind can keep ours from starting. */
const injectedFailure = (pod: Pod): Diagnosis | undefined => {
  if (pod.status?.conditions?.some(({ type, status }) => type === 'Initialized' && status === 'True')) return undefined;
  for (const { name, state } of pod.status?.initContainerStatuses ?? []) {
    const cause = state?.terminated?.exitCode ? `exit code ${state.terminated.exitCode}` : state?.waiting?.reason;
    if (OWN_CONTAINERS.has(name) || cause === undefined || STARTING.has(cause)) continue;
    return {
      reason: 'PodMutated',
      message: `The injected container ${name} keeps the pod from starting (${cause}). Fix it, or exempt SCS's pods from its injector. Then delete pod ${pod.metadata.name}.`,
    };
  }
  return undefined;
};

/** Returns a cause that would stop the pod's replacement too: an injector, or a missing image. */
export const startFailure = (pod: Pod): Diagnosis | undefined => {
  if (pod.metadata.deletionTimestamp) return undefined;
  const unpulled = ownStatuses(pod).find(({ state }) => PULL_FAILURES.has(state?.waiting?.reason));
  if (!unpulled) return injectedFailure(pod);
  return {
    reason: 'ImageUnavailable',
    message: `The node can't pull ${unpulled.image}. Put it there, or correct the chart's values or the mirror. Then delete pod ${pod.metadata.name}.`,
  };
};

const waiting = (pod: Pod): Diagnosis | undefined => {
  for (const { name, state, lastState } of ownStatuses(pod)) {
    const reason = state?.waiting?.reason;
    if (!reason || STARTING.has(reason)) continue;
    const detail = lastState?.terminated?.message?.trim() || state?.waiting?.message || reason;
    const message = `Container ${name}: ${detail}`.slice(0, 800);
    return diagnoseTermination(name, lastState?.terminated) ?? { reason, message };
  }
  return undefined;
};

/**
 * Returns why an unready container last terminated. If it is restarting, it may fail the same way.
 */
export const lastTermination = (pod: Pod | undefined): Diagnosis | undefined => {
  for (const { name, ready, state, lastState } of pod ? ownStatuses(pod) : []) {
    const diagnosis = ready ? undefined : diagnoseTermination(name, state?.terminated ?? lastState?.terminated);
    if (diagnosis) return diagnosis;
  }
  return undefined;
};

const failed = (pod: Pod): Diagnosis | undefined => {
  if (pod.status?.phase !== 'Failed') return undefined;
  const ended = statuses(pod).find((s) => s.state?.terminated && s.state.terminated.exitCode !== 0);
  const message = ended?.state?.terminated?.message?.trim() || pod.status.message || 'The pod failed.';
  return { reason: pod.status.reason ?? 'PodFailed', message: message.slice(0, 800) };
};

/** Returns why a container of ours ended, even if it runs again. Such a warm pod is discarded. */
export const anyTermination = (pod: Pod): Diagnosis | undefined => {
  for (const { name, state, lastState } of ownStatuses(pod)) {
    const ended = state?.terminated ?? lastState?.terminated;
    if (!ended) continue;
    const message = `Container ${name} ended with exit code ${ended.exitCode}.`;
    return diagnoseTermination(name, ended) ?? { reason: 'PodEnded', message };
  }
  return undefined;
};

/**
 * Explains why the pod of a confidential guest does not get ready. The agent and `group attest
 * check` both use it. Kata's policy hides the guest's logs, so Kubernetes' words are all there is.
 */
import type { Pod } from '../kube/objects.ts';
import { anyTermination, diagnosePod, isReady, ownStatuses, startFailure, type Diagnosis } from './pod-diagnosis.ts';

export interface PodEvent {
  readonly reason?: string | undefined;
  readonly message?: string | undefined;
}

/** A peer pod's VM takes minutes to boot. */
const STARTS_WITHIN_MS = 5 * 60_000;
const BLOCKED = /blocked by policy/;
/** The guest's puller is called CDH. */
const GUEST_PULL = /\bCDH\b|pull(ing)? image|image pull/i;
/** Kata reports only a timeout, whether the pull is slow or a NetworkPolicy drops its packets. */
const TIMED_OUT = /CreateContainerRequest timed out|create container timeout|deadline exceeded/i;
/** These are containerd's and CRI-O's words for a failure of the network plugin. */
const NO_NETWORK = /failed to (setup network|create pod network)|\bCNI\b/i;

const ADVICE = {
  policy: "Compare the node's ociVersion and the chart's images with the initdata, and make that again.",
  pull: "A guest pulls its images itself. Check that the chart's networkPolicy.registry allows the registry, that the registry needs no password, and that the initdata lists the image.",
  timeout:
    "A guest pulls its images itself. Check that the chart's networkPolicy.registry allows the registry. For a slow pull, raise Kata's create_container_timeout and the kubelet's runtimeRequestTimeout.",
  network: "The node's network plugin gives the pod no network. Its log says more.",
  sandbox:
    "Check that Kata is installed for the runtime class, and that the node's firmware and kernel enable SEV-SNP or TDX. If they do, the node's journal has Kata's log.",
  slow: "Check that the chart's networkPolicy.registry lets the guest reach the registry, and read the pod's events.",
};
/** The scheduler gives a cause for each node. The first of these that it names gets its advice. */
const SCHEDULING_ADVICE: readonly (readonly [cause: RegExp, advice: string])[] = [
  // With Node Feature Discovery, Kata's runtime classes book one of these keys for each guest.
  [
    /Insufficient (sev-snp\.amd\.com\/esids|tdx\.intel\.com\/keys)/,
    "Each guest takes one key of its node's memory encryption. Raise their number in the node's firmware, or lower slices.warm.most.",
  ],
  [
    /Insufficient memory/,
    "A guest needs all its memory at once, and its runtime class's overhead. Free that much on a node.",
  ],
  [
    /^(?!.*Insufficient).*node affinity/,
    "Node Feature Discovery sets these labels, and Kata's chart does not install it by default.",
  ],
];

/** Each attempt has other IDs, which would cause a new status and event. */
const withoutIds = (text: string): string => text.replaceAll(/(?<!sha256:)\b[0-9a-f]{64}\b/g, 'ID');

const explained = (reason: string, advice: keyof typeof ADVICE, cause: string): Diagnosis => ({
  reason,
  message: `${withoutIds(cause)
    .replaceAll(/\s+/g, ' ')
    .slice(0, 450)
    .replace(/[. ]+$/, '')}. ${ADVICE[advice]}`,
});

const conditionOf = ({ status }: Pod, type: string) => status?.conditions?.find((one) => one.type === type);

const unschedulable = (pod: Pod): Diagnosis | undefined => {
  const diagnosis = conditionOf(pod, 'PodScheduled')?.status === 'False' ? diagnosePod(pod) : undefined;
  if (!diagnosis) return undefined;
  const advice = SCHEDULING_ADVICE.find(([cause]) => cause.test(diagnosis.message))?.[1];
  return advice ? { ...diagnosis, message: `${diagnosis.message} ${advice}` } : diagnosis;
};

/** The runtime reports a container that the guest did not create as waiting, or as ended with StartError. */
const refusedByGuest = (pod: Pod): Diagnosis | undefined => {
  for (const { name, state, lastState } of ownStatuses(pod)) {
    if (state?.running) continue;
    const ended = state?.terminated ?? lastState?.terminated;
    const cause = (ended?.reason === 'StartError' ? ended.message : state?.waiting?.message) ?? '';
    if (BLOCKED.test(cause)) return explained('BlockedByPolicy', 'policy', `Container ${name}: ${cause}`);
    if (TIMED_OUT.test(cause)) return explained('GuestPullFailed', 'timeout', `Container ${name}: ${cause}`);
    if (GUEST_PULL.test(cause)) return explained('GuestPullFailed', 'pull', `Container ${name}: ${cause}`);
  }
  return undefined;
};

/** Whether the pod has a node and no guest yet, so that only its events can say more. */
export const awaitsSandbox = (pod: Pod): boolean =>
  pod.spec?.nodeName !== undefined &&
  conditionOf(pod, 'PodReadyToStartContainers')?.status !== 'True' &&
  !ownStatuses(pod).some(({ state }) => state?.running);

const lastMessage = (events: readonly PodEvent[], wanted: string): string | undefined =>
  events.findLast(({ reason }) => reason === wanted)?.message;

const sandboxFailure = (pod: Pod, events: readonly PodEvent[]): Diagnosis | undefined => {
  const cause = awaitsSandbox(pod) ? lastMessage(events, 'FailedCreatePodSandBox') : undefined;
  // A network plugin often fails once, and the kubelet tries again.
  if (cause === undefined || NO_NETWORK.test(cause)) return undefined;
  return BLOCKED.test(cause)
    ? explained('BlockedByPolicy', 'policy', cause)
    : explained('SandboxFailed', 'sandbox', cause);
};

const overdue = (pod: Pod, events: readonly PodEvent[], now: number): Diagnosis | undefined => {
  const since = conditionOf(pod, 'PodScheduled')?.lastTransitionTime ?? pod.metadata.creationTimestamp;
  if (since === undefined || now - Date.parse(since) < STARTS_WITHIN_MS) return undefined;
  if (!awaitsSandbox(pod)) return explained('StartTimedOut', 'slow', 'The pod is not ready after five minutes');
  const unconnected = lastMessage(events, 'FailedCreatePodSandBox');
  if (unconnected !== undefined) return explained('SandboxFailed', 'network', unconnected);
  // A mount often fails once while the kubelet fills its cache, so this cause counts only now.
  const unmounted = lastMessage(events, 'FailedMount');
  if (unmounted !== undefined) return { reason: 'SandboxFailed', message: unmounted.slice(0, 450) };
  return explained('SandboxFailed', 'sandbox', 'The guest has not started in five minutes');
};

/** Returns undefined if the pod is ready, or may still get so. `events` are the pod's, oldest first. */
export const diagnoseGuest = (pod: Pod, events: readonly PodEvent[], now: number): Diagnosis | undefined => {
  if (isReady(pod)) return undefined;
  return (
    unschedulable(pod) ??
    startFailure(pod) ??
    refusedByGuest(pod) ??
    anyTermination(pod) ??
    diagnosePod(pod) ??
    sandboxFailure(pod, events) ??
    overdue(pod, events, now)
  );
};

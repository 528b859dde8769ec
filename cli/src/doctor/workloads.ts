/** Explains the pods and volumes of an installation, in Kubernetes' own words where it has any. */
import type { CoreV1Event, V1PersistentVolumeClaim, V1Pod } from '@kubernetes/client-node';
import type { HealthStatus } from '@scs/console/api';

export interface Workloads {
  readonly pods: readonly V1Pod[];
  readonly claims: readonly V1PersistentVolumeClaim[];
  /** The namespace's warnings, oldest first. */
  readonly events: readonly CoreV1Event[];
}

export interface Installed {
  /** The names of the masters that belong in this cluster. */
  readonly masters: readonly string[];
  readonly agent: boolean;
}

export const timeOf = ({ lastTimestamp, eventTime }: CoreV1Event): Date => new Date(lastTimestamp ?? eventTime ?? 0);

const programOf = ({ metadata }: V1Pod): string | undefined => metadata?.labels?.['app.kubernetes.io/name'];
const isReady = ({ status }: V1Pod): boolean =>
  status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') ?? false;
const lastWarning = ({ events }: Pick<Workloads, 'events'>, uid: string | undefined): string | undefined =>
  events.findLast(({ involvedObject }) => involvedObject.uid === uid)?.message;

/** Returns Kubernetes' reason why a pod does not run, or undefined if it knows of none. */
export const troubleOf = (pod: V1Pod, workloads: Pick<Workloads, 'events'>): string | undefined => {
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const unscheduled = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  const containerProblems = [...initContainerStatuses, ...containerStatuses]
    .filter(({ ready }) => !ready)
    .map(({ state, lastState }) => {
      const ended = state?.terminated ?? lastState?.terminated;
      if (!ended?.exitCode) return state?.waiting?.message;
      return ended.message?.trim() || `It ended with exit code ${ended.exitCode} (${ended.reason}).`;
    });
  return unscheduled?.message ?? containerProblems.find(Boolean) ?? lastWarning(workloads, pod.metadata?.uid);
};

/** Shows the agent's warning of its certificate. That of a former pod may be about a former certificate. */
export const certificateFindings = ({ pods, events }: Workloads): readonly HealthStatus[] => {
  const names = new Set(pods.map(({ metadata }) => metadata?.name));
  const reason = 'CertificateExpiring';
  const warning = events.findLast((event) => event.reason === reason && names.has(event.involvedObject.name));
  return warning ? [{ name: 'certificate', mood: 'bad', reason, message: warning.message ?? '' }] : [];
};

const podFindings = (workloads: Workloads): readonly HealthStatus[] =>
  workloads.pods.flatMap((pod): HealthStatus[] => {
    if (isReady(pod) || pod.status?.phase === 'Succeeded' || pod.metadata?.deletionTimestamp) return [];
    const name = `pod/${pod.metadata?.name}`;
    const trouble = troubleOf(pod, workloads);
    if (programOf(pod) === 'scs-rollout' && pod.status?.containerStatuses?.every(({ state }) => state?.running))
      return [
        { name, mood: 'waiting', message: 'It waits until all masters are up to date and ready, and hear each other.' },
      ];
    // Slices come and go with their tasks, which report what became of them.
    if (programOf(pod) === 'scs-slice') return trouble ? [{ name, mood: 'waiting', message: trouble }] : [];
    return [{ name, mood: 'bad', message: trouble ?? `It is not ready. See kubectl describe ${name}, and its log.` }];
  });

/** A StatefulSet's claim is called VOLUME-POD, and our pods' names begin with scs- or vault-. */
const OWN_CLAIM = /^\w+-(scs|vault)-/;

const claimFindings = (workloads: Workloads): readonly HealthStatus[] =>
  workloads.claims
    .filter(({ metadata, status }) => status?.phase !== 'Bound' && OWN_CLAIM.test(metadata?.name ?? ''))
    .map(({ metadata }) => ({
      name: `pvc/${metadata?.name}`,
      mood: 'bad',
      message: lastWarning(workloads, metadata?.uid) ?? 'It has no volume. See kubectl get storageclass.',
    }));

/**
 * Reports a controller that has no pod. Pod Security, a quota or OpenShift may refuse a pod, and
 * only its controller hears of that. The refusal gets its time, because its event outlives it.
 */
const missingPodFinding = (controller: string, { events }: Workloads): HealthStatus => {
  const refusal = events.findLast(
    ({ reason, involvedObject }) => reason === 'FailedCreate' && involvedObject.name?.startsWith(controller),
  );
  if (!refusal) return { name: controller, mood: 'bad', message: 'It has no pod.' };
  const time = timeOf(refusal)
    .toISOString()
    .replace(/\.\d+Z$/, 'Z');
  const message = `It has no pod. Creating one failed at ${time}: ${refusal.message}`;
  return { name: controller, mood: 'bad', message };
};

const mastersWarning = (message: string): HealthStatus => ({ name: 'masters', mood: 'waiting', message });

const masterFindings = (workloads: Workloads, names: readonly string[]): readonly HealthStatus[] => {
  const masters = workloads.pods.filter((pod) => programOf(pod) === 'scs-master');
  const findings = names
    .filter((name) => !masters.some(({ metadata }) => metadata?.name === `${name}-0`))
    .map((name) => missingPodFinding(name, workloads));

  const nodes = masters.flatMap(({ spec }) => spec?.nodeName ?? []);
  if (new Set(nodes).size < nodes.length)
    findings.push(mastersWarning('Two masters share a node, and the group stops if it fails.'));
  const images = masters.map(({ spec }) => spec?.containers.find(({ name }) => name === 'master')?.image);
  if (new Set(images).size > 1)
    findings.push(
      mastersWarning(
        'The masters run different images, so an upgrade is under way or has stopped. See docs/operate/upgrading.md.',
      ),
    );
  return findings;
};

export const workloadFindings = (workloads: Workloads, installed: Installed): readonly HealthStatus[] => {
  const findings: HealthStatus[] = [];
  const ready = workloads.pods.filter(isReady).length;
  if (ready > 0)
    findings.push({ name: 'pods', mood: 'good', message: `${ready} ${ready === 1 ? 'is' : 'are'} ready.` });
  findings.push(...masterFindings(workloads, installed.masters));
  const hasAgentPod = workloads.pods.some((pod) => programOf(pod) === 'scs-agent');
  if (installed.agent && !hasAgentPod) findings.push(missingPodFinding('scs-agent', workloads));
  return [...findings, ...podFindings(workloads), ...claimFindings(workloads)];
};

/** Explains the pods and volumes of an installation, in Kubernetes' own words where it has any. */
import type { CoreV1Event, V1PersistentVolumeClaim, V1Pod } from '@kubernetes/client-node';
import type { HealthStatus } from '@scs/console/api';

export interface Workloads {
  readonly pods: readonly V1Pod[];
  readonly claims: readonly V1PersistentVolumeClaim[];
  /** The namespace's warnings, oldest first. */
  readonly events: readonly CoreV1Event[];
}

const programOf = ({ metadata }: V1Pod): string | undefined => metadata?.labels?.['app.kubernetes.io/name'];
const isReady = ({ status }: V1Pod): boolean =>
  status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') ?? false;
const lastWarning = ({ events }: Pick<Workloads, 'events'>, uid: string | undefined): string | undefined =>
  events.findLast(({ involvedObject }) => involvedObject.uid === uid)?.message;

/** Returns undefined if Kubernetes knows of nothing that keeps the pod from running. */
export const troubleOf = (pod: V1Pod, all: Pick<Workloads, 'events'>): string | undefined => {
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const unscheduled = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  const said = [...initContainerStatuses, ...containerStatuses]
    .filter(({ ready }) => !ready)
    .map(({ state, lastState }) => {
      const ended = state?.terminated ?? lastState?.terminated;
      if (!ended?.exitCode) return state?.waiting?.message;
      return ended.message?.trim() || `It ended with exit code ${ended.exitCode} (${ended.reason}).`;
    });
  return unscheduled?.message ?? said.find(Boolean) ?? lastWarning(all, pod.metadata?.uid);
};

const podFindings = (all: Workloads): readonly HealthStatus[] =>
  all.pods.flatMap((pod): HealthStatus[] => {
    if (isReady(pod) || pod.status?.phase === 'Succeeded' || pod.metadata?.deletionTimestamp) return [];
    const name = `pod/${pod.metadata?.name}`;
    const trouble = troubleOf(pod, all);
    if (programOf(pod) === 'scs-rollout' && pod.status?.containerStatuses?.every(({ state }) => state?.running))
      return [{ name, mood: 'waiting', message: 'It waits until all masters are up to date and ready.' }];
    // Slices come and go with their tasks, which report what became of them.
    if (programOf(pod) === 'scs-slice') return trouble ? [{ name, mood: 'waiting', message: trouble }] : [];
    return [{ name, mood: 'bad', message: trouble ?? `It is not ready. See kubectl describe ${name}, and its log.` }];
  });

const claimFindings = (all: Workloads): readonly HealthStatus[] =>
  all.claims
    .filter(({ metadata, status }) => status?.phase !== 'Bound' && /^\w+-(scs|vault)-/.test(metadata?.name ?? ''))
    .map(({ metadata }) => ({
      name: `pvc/${metadata?.name}`,
      mood: 'bad',
      message: lastWarning(all, metadata?.uid) ?? 'It has no volume. See kubectl get storageclass.',
    }));

/** Pod Security, a quota or OpenShift may refuse a pod, and only its controller hears of that. */
const missing = (controller: string, { events }: Workloads): HealthStatus => ({
  name: controller,
  mood: 'bad',
  message:
    events.findLast(
      ({ reason, involvedObject }) => reason === 'FailedCreate' && involvedObject.name?.startsWith(controller),
    )?.message ?? 'It has no pod.',
});

const masterFindings = (all: Workloads): readonly HealthStatus[] => {
  const masters = all.pods.filter((pod) => programOf(pod) === 'scs-master');
  const nodes = masters.flatMap(({ spec }) => spec?.nodeName ?? []);
  const warnings = [
    new Set(nodes).size < nodes.length && 'Two masters share a node, and the group stops if it fails.',
    new Set(masters.map(({ spec }) => spec?.containers.find(({ name }) => name === 'master')?.image)).size > 1 &&
      'The masters run different images, so an upgrade is under way or has stopped. See docs/operate/upgrading.md.',
  ];
  return [
    ...['scs-master-0', 'scs-master-1', 'scs-master-2']
      .filter((name) => !masters.some(({ metadata }) => metadata?.name === `${name}-0`))
      .map((name) => missing(name, all)),
    ...warnings.flatMap((message): HealthStatus[] => (message ? [{ name: 'masters', mood: 'waiting', message }] : [])),
  ];
};

export const workloadFindings = (
  all: Workloads,
  has: { readonly masters: boolean; readonly agent: boolean },
): readonly HealthStatus[] => {
  const findings = [
    ...(has.masters ? masterFindings(all) : []),
    ...(has.agent && !all.pods.some((pod) => programOf(pod) === 'scs-agent') ? [missing('scs-agent', all)] : []),
    ...podFindings(all),
    ...claimFindings(all),
  ];
  const ready = all.pods.filter(isReady).length;
  return ready === 0
    ? findings
    : [{ name: 'pods', mood: 'good', message: `${ready} ${ready === 1 ? 'is' : 'are'} ready.` }, ...findings];
};

/** Runs the pods that try a chart's images and connections, and removes them again. */
import { randomUUID } from 'node:crypto';
import {
  CoreV1Api,
  NetworkingV1Api,
  type CoreV1Event,
  type V1ContainerState,
  type V1Pod,
  type V1PodList,
} from '@kubernetes/client-node';
import * as z from 'zod';
import { sleep } from '@scs/runtime';
import { ScsError } from '@scs/client/core';
import { apiCaller, kubeConfig } from '@scs/client/cluster';
import type { HealthStatus } from '@scs/console/api';
import type { Invocation } from '../shell/command.ts';
import { PROBE_SECONDS, probeObjects, RUN_LABEL } from './probe-objects.ts';
import type { RenderedChart } from './rendered-chart.ts';
import { troubleOf } from './workloads.ts';

/** A probe's termination message: the problem of each check, or an empty text if it passed. */
const Problems = z.record(z.string(), z.string());
/** The next step after a failed check, by the first word of its name. */
const ADVICE: Readonly<Record<string, string>> = {
  DNS: 'Name those who answer DNS queries in networkPolicy.dns.',
  API: 'Name its port in networkPolicy.apiServerPorts.',
  chain: 'Check chain.urls, chain.apiKeySecret, proxy.url and your firewall.',
  master:
    "Check proxy.url, proxy.urlSecret, networkPolicy.proxy, your firewall, and that masters lists this group's addresses in their order.",
  isolation: 'Install a CNI that enforces NetworkPolicies. Without one, every pod can reach any address.',
};

const stateOf = ({ status }: V1Pod): V1ContainerState | undefined => status?.containerStatuses?.[0]?.state;

const isOver = (pod: V1Pod): boolean => {
  const hasEnded = /Succeeded|Failed/.test(pod.status?.phase ?? '');
  const cannotStart = /Err|BackOff|Invalid/.test(stateOf(pod)?.waiting?.reason ?? '');
  return hasEnded || cannotStart;
};

const checkFinding = ([name, problem]: [string, string]): HealthStatus => {
  const success = name === 'isolation' ? 'A NetworkPolicy cuts a pod off.' : 'A pod reaches it.';
  if (!problem) return { name, mood: 'good', message: success };
  const firstWord = name.split(' ')[0]!;
  return { name, mood: 'bad', message: `${problem}. ${ADVICE[firstWord]}` };
};

/** No probe can try the policies that an administrator writes in place of the chart's. */
const WITHOUT_POLICIES: HealthStatus = {
  name: 'isolation',
  mood: 'waiting',
  message: 'networkPolicy.enabled is false, so only policies of your own keep these pods from any address.',
};

const podFindings = (pod: V1Pod, events: readonly CoreV1Event[]): HealthStatus[] => {
  const image = pod.spec?.containers[0]?.image?.replace(/@.*/, '');
  if (pod.status?.phase !== 'Succeeded') {
    const trouble = troubleOf(pod, { events }) ?? `It did not end in ${PROBE_SECONDS} s.`;
    return [{ name: 'image', mood: 'bad', message: `${image} does not run: ${trouble}` }];
  }
  const problems = Problems.parse(JSON.parse(stateOf(pod)?.terminated?.message ?? '{}'));
  return [{ name: 'image', mood: 'good', message: `${image} runs.` }, ...Object.entries(problems).map(checkFinding)];
};

/** Several probes run the same checks, so equal findings are shown once. */
const distinctSorted = (findings: readonly HealthStatus[]): HealthStatus[] => {
  const distinct = new Map(findings.map((finding) => [finding.name + finding.message, finding]));
  return [...distinct].toSorted(([a], [b]) => a.localeCompare(b)).map(([, finding]) => finding);
};

/** Polls until all `count` pods are over or the time is up. `probesText` names them in messages. */
const waitForPods = async (
  invocation: Invocation,
  listPods: () => Promise<V1PodList>,
  count: number,
  probesText: string,
): Promise<readonly V1Pod[]> => {
  for (let seconds = 0; ; seconds++) {
    const { items } = await listPods();
    if (items.length < count) throw new ScsError('Refused', `One of ${probesText} was deleted. Try again.`);
    const unfinished = items.filter((pod) => !isOver(pod));
    if (unfinished.length === 0 || seconds === PROBE_SECONDS) return items;
    const why = troubleOf(unfinished[0]!, { events: [] }) ?? '';
    if (seconds % 10 === 0) invocation.err(`Waiting for ${unfinished.length} of ${probesText}. ${why}`.trim());
    await sleep(1000, invocation.signal);
  }
};

/**
 * Runs the probe pods, and returns their distinct findings. Throws ScsError if the API server
 * refuses a pod.
 */
export const probeFindings = async (
  invocation: Invocation,
  namespace: string,
  chart: RenderedChart,
): Promise<HealthStatus[]> => {
  const config = kubeConfig(invocation);
  const core = config.makeApiClient(CoreV1Api);
  const networking = config.makeApiClient(NetworkingV1Api);
  const callApi = apiCaller(invocation.signal, config);
  const runId = randomUUID();
  const selector = { namespace, labelSelector: `${RUN_LABEL}=${runId}` };
  const { policies, pods } = probeObjects(chart, runId);
  const probesText = `the probes in ${namespace}`;
  const listPods = (): Promise<V1PodList> => callApi(probesText, () => core.listNamespacedPod(selector));

  try {
    for (const body of policies)
      await callApi(probesText, () => networking.createNamespacedNetworkPolicy({ namespace, body }));
    for (const body of pods) await callApi(probesText, () => core.createNamespacedPod({ namespace, body }));
    const ended = await waitForPods(invocation, listPods, pods.length, probesText);
    const events = await callApi(probesText, () =>
      core.listNamespacedEvent({ namespace, fieldSelector: 'type=Warning' }),
    );
    const findings = ended.flatMap((pod) => podFindings(pod, events.items));
    return distinctSorted(chart.policy ? findings : [...findings, WITHOUT_POLICIES]);
  } catch (cause) {
    if (!(cause instanceof ScsError) || cause.code !== 'NotFound') throw cause;
    throw new ScsError('NotFound', `They need their namespace. Run: kubectl create namespace ${namespace}`);
  } finally {
    // Clean up with a fresh signal, so that the user's interrupt does not stop the deletion.
    await apiCaller(new AbortController().signal, config)(probesText, () =>
      Promise.all([
        core.deleteCollectionNamespacedPod(selector),
        networking.deleteCollectionNamespacedNetworkPolicy(selector),
      ]),
    ).catch(() => invocation.err(`Probes may be left: kubectl delete pods,netpol -n ${namespace} -l ${RUN_LABEL}`));
  }
};

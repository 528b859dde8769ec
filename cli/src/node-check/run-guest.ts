/** Starts a check's pod, asks it for a start report, and removes it again. */
import { CoreV1Api, NetworkingV1Api, type V1NetworkPolicy, type V1Pod } from '@kubernetes/client-node';
import { StartReport } from '@scs/protocol/attestation';
import { parseJsonAs } from '@scs/protocol/core';
import { diagnoseGuest, harmfulChange, isReady, type Diagnosis, type Pod } from '@scs/operator/check-pod';
import { sleep } from '@scs/runtime';
import { ignoring, ScsError } from '@scs/client/core';
import { apiCaller, ownKubeConfig } from '@scs/client/cluster';
import { timeOf } from '../doctor/workloads.ts';
import type { Invocation } from '../shell/command.ts';
import { LOOK_MS } from '../shell/polling.ts';

export interface GuestRun {
  node: Readonly<Record<string, unknown>>;
  pod?: Pod;
  events?: readonly { readonly reason: string | undefined; readonly message: string | undefined }[];
  /** Why the pod did not get ready. */
  failure?: Diagnosis | undefined;
  report?: StartReport;
  /** The guest's own answer, if the sidecar made no attestation of it. */
  evidence?: string | undefined;
}

interface Session {
  readonly invocation: Invocation;
  readonly core: CoreV1Api;
  readonly networking: NetworkingV1Api;
  readonly callApi: ReturnType<typeof apiCaller>;
  readonly ref: { readonly namespace: string; readonly name: string };
  /** Names the pod in messages. */
  readonly what: string;
}

const PORT = 8080;
const POLL_MS = 1_000;
const POLLS_PER_PROGRESS_LINE = 15;
/** The sidecar tries a slow device several times. */
const REPORT_TIMEOUT_MS = 240_000;
/** If the plugin is killed, the kubelet frees the guest's memory after this time. */
const DEADLINE_SECONDS = 900;
const MAX_DELETION_POLLS = 240;

/** client-node turns timestamps into dates. */
const asJson = (pod: V1Pod): Pod => JSON.parse(JSON.stringify(pod)) as Pod;

const nodeFacts = async ({ core, callApi }: Session, name: string): Promise<GuestRun['node']> => {
  const node = await callApi(`node ${name}`, () => core.readNode({ name })).catch(ignoring('Forbidden'));
  const { kubeletVersion, containerRuntimeVersion, kernelVersion, osImage } = node?.status?.nodeInfo ?? {};
  const labels = Object.entries(node?.metadata?.labels ?? {}).filter(([key]) =>
    /cpu-security|katacontainers/.test(key),
  );
  return { name, kubeletVersion, containerRuntimeVersion, kernelVersion, osImage, labels: Object.fromEntries(labels) };
};

/** The chart lets nothing into a slice, and the API server's address is unknown. The policy goes with its pod. */
const ingressPolicy = ({ metadata: { name, uid = '' } }: Pod): V1NetworkPolicy => ({
  metadata: { name, ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid }] },
  spec: {
    podSelector: { matchLabels: { 'app.kubernetes.io/instance': name } },
    policyTypes: ['Ingress'],
    ingress: [{ ports: [{ port: PORT, protocol: 'TCP' }] }],
  },
});

const waitForPod = async (session: Session, run: GuestRun): Promise<void> => {
  const { invocation, core, callApi, ref, what } = session;
  for (let polls = 0; ; polls++) {
    run.pod = asJson(await callApi(what, () => core.readNamespacedPod(ref)));
    const selection = { namespace: ref.namespace, fieldSelector: `involvedObject.uid=${run.pod.metadata.uid}` };
    const listed = await callApi(what, () => core.listNamespacedEvent(selection)).catch(ignoring('Forbidden'));
    run.events = (listed?.items ?? [])
      .toSorted((a, b) => timeOf(a).getTime() - timeOf(b).getTime())
      .map(({ reason, message }) => ({ reason, message }));
    run.failure = diagnoseGuest(run.pod, run.events, invocation.now().getTime());
    if (run.failure || isReady(run.pod)) return;
    if (polls % POLLS_PER_PROGRESS_LINE === 0)
      invocation.err(`Waiting for ${what}. ${run.events.at(-1)?.message ?? ''}`.trim());
    await sleep(POLL_MS, invocation.signal);
  }
};

const askForReport = async ({ invocation, core, callApi, ref, what }: Session, run: GuestRun, nonce: string) => {
  const get = (path: string): Promise<string> => {
    const request = { namespace: ref.namespace, name: `${ref.name}:${PORT}`, path };
    return callApi(what, () => core.connectGetNamespacedPodProxyWithPath(request), REPORT_TIMEOUT_MS);
  };
  invocation.err('Asking the guest for a report.');
  try {
    const answer = await get(`report-${nonce}`);
    const report = parseJsonAs(StartReport, answer);
    if (report?.attestation ?? report?.fault) run.report = report;
    // The record keeps an answer that is no report, for a bug report.
    else run.evidence = answer;
  } catch (cause) {
    if (!(cause instanceof ScsError) || invocation.signal.aborted) throw cause;
    const message = `${cause.message} You need the right to get pods/proxy, and the API server must reach the pod's port ${PORT}.`;
    run.report = { fault: { code: cause.code, message } };
    return;
  }
  if (run.report && !run.report.attestation) run.evidence = await get('evidence').catch(() => undefined);
};

/** Waits until the pod is gone, because a second check needs its memory. */
const cleanUp = async ({ invocation, core, networking, ref, what }: Session): Promise<void> => {
  // A fresh signal keeps the user's interrupt from stopping the deletion.
  const callApi = apiCaller(new AbortController().signal, ownKubeConfig(invocation));
  const unlessGone = <T>(call: () => Promise<T>) => callApi(what, call).catch(ignoring('NotFound'));
  try {
    if (!(await unlessGone(() => core.deleteNamespacedPod(ref)))) return;
    invocation.err(`Deleting ${what}.`);
    await unlessGone(() => networking.deleteNamespacedNetworkPolicy(ref)).catch(ignoring('Forbidden'));
    for (let polls = 0; polls < MAX_DELETION_POLLS && !invocation.signal.aborted; polls++) {
      if (!(await unlessGone(() => core.readNamespacedPod(ref)))) return;
      await sleep(LOOK_MS);
    }
  } catch {
    invocation.err(`The pod may be left: kubectl -n ${ref.namespace} delete pod ${ref.name}`);
  }
};

/** Returns why the cluster refuses or changes the pod, if it does. */
const createPod = async (
  { core, networking, callApi, ref, what }: Session,
  pod: Pod,
): Promise<Diagnosis | undefined> => {
  const { namespace } = ref;
  const body: object = { ...pod, spec: { ...pod.spec, activeDeadlineSeconds: DEADLINE_SECONDS } };
  let created: Pod;
  try {
    created = asJson(await callApi(what, () => core.createNamespacedPod({ namespace, body })));
  } catch (cause) {
    if (!(cause instanceof ScsError) || !['Forbidden', 'Refused'].includes(cause.code)) throw cause;
    return { reason: 'ObjectRefused', message: cause.message };
  }
  await callApi(`NetworkPolicy ${namespace}/${ref.name}`, () =>
    networking.createNamespacedNetworkPolicy({ namespace, body: ingressPolicy(created) }),
  ).catch(ignoring('Forbidden'));
  return harmfulChange(pod, created, true);
};

/** Throws ScsError if the cluster, the node or the namespace can't be found. */
export const runGuest = async (
  invocation: Invocation,
  { namespace, node, pod, nonce }: { namespace: string; node: string; pod: Pod; nonce: string },
): Promise<GuestRun> => {
  const config = ownKubeConfig(invocation);
  const session: Session = {
    invocation,
    core: config.makeApiClient(CoreV1Api),
    networking: config.makeApiClient(NetworkingV1Api),
    callApi: apiCaller(invocation.signal, config),
    ref: { namespace, name: pod.metadata.name },
    what: `pod ${namespace}/${pod.metadata.name}`,
  };
  const run: GuestRun = { node: await nodeFacts(session, node) };
  try {
    run.failure = await createPod(session, pod);
    if (!run.failure) await waitForPod(session, run);
    if (!run.failure) await askForReport(session, run, nonce);
    return run;
  } finally {
    await cleanUp(session);
  }
};

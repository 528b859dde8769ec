/**
 * Builds short-lived copies of a chart's pods, without their keys and volumes. The copies run
 * operator/src/kube/probe.ts. They have other labels, so no Service takes one for a master.
 */
import type {
  V1Container,
  V1NetworkPolicy,
  V1NetworkPolicyEgressRule,
  V1ObjectMeta,
  V1Pod,
  V1PodSpec,
  V1StatefulSet,
} from '@kubernetes/client-node';
import type { RenderedChart } from './rendered-chart.ts';

export const RUN_LABEL = 'scp.symphony.foundation/probe';
export const PROBE_SECONDS = 300;
const PROBE_LABELS = {
  'app.kubernetes.io/name': 'scs-probe',
  'app.kubernetes.io/part-of': 'symphony-test',
  'sidecar.istio.io/inject': 'false',
};

const podSpecOf = ({ spec }: V1StatefulSet): V1PodSpec => spec!.template.spec!;
const isTrustedCa = ({ name }: { readonly name: string }): boolean => name === 'ca';

/**
 * Returns a workload's pod without its account, health probes and volumes, except the trusted CAs.
 */
const copyOf = (workload: V1StatefulSet, overrides: Partial<V1Container>): V1PodSpec => {
  const { serviceAccountName: _, containers, volumes = [], ...pod } = podSpecOf(workload);
  const { startupProbe: _s, livenessProbe: _l, readinessProbe: _r, volumeMounts = [], ...container } = containers[0]!;
  return {
    ...pod,
    automountServiceAccountToken: false,
    restartPolicy: 'Never',
    activeDeadlineSeconds: PROBE_SECONDS,
    volumes: volumes.filter(isTrustedCa),
    containers: [
      {
        ...container,
        volumeMounts: volumeMounts.filter(isTrustedCa),
        terminationMessagePolicy: 'FallbackToLogsOnError',
        ...overrides,
      },
    ],
  };
};

/** A connected probe has the chart's egress rules, and an isolated probe has none. */
type Mode = 'connected' | 'isolated';

const labelsOf = (run: string, mode: Mode): Record<string, string> => ({
  [RUN_LABEL]: run,
  'app.kubernetes.io/component': mode,
});

const metadataOf = ({ workloads }: RenderedChart, run: string, mode: Mode): V1ObjectMeta => {
  // The cluster's rules may demand the labels and annotations of the chart's values.
  const { labels, annotations } = workloads[0]!.spec!.template.metadata ?? {};
  return {
    // AWS's CNI gives the same rules to all pods whose names differ only after the last dash.
    generateName: `scs-probe-${mode}-`,
    labels: { ...labels, ...PROBE_LABELS, ...labelsOf(run, mode) },
    ...(annotations && { annotations }),
  };
};

/** An agent's probe expects the masters' TLS authorities, and a master's probe the chain's id. */
const expectedIdentities = ({ genesis, workloads, devnet }: RenderedChart): string[] => {
  const isAgent = workloads[0]!.kind === 'Deployment';
  if (isAgent) return genesis.masters.map(({ tlsAuthority }) => tlsAuthority);
  // The devnet starts only with the masters, so nobody can ask it yet.
  return devnet || !genesis.chain ? [] : [String(genesis.chain.chainId)];
};

/** Lists the images of the pods that an agent starts later. Its environment names them. */
const imagesStartedBy = (workload: V1StatefulSet): string[] =>
  (podSpecOf(workload).containers[0]!.env ?? [])
    .filter(({ name }) => /^SCS_IMAGE_(VAULT|SIDECAR|EXECUTOR)$/.test(name))
    .flatMap(({ value }) => value ?? []);

const probePods = (chart: RenderedChart, run: string): V1Pod[] => {
  const { workloads, policy, devnet } = chart;
  const first = workloads[0]!;
  const pod = (mode: Mode, spec: V1PodSpec): V1Pod => ({ metadata: metadataOf(chart, run, mode), spec });

  const expected = expectedIdentities(chart);
  const pods = workloads.map((workload) =>
    pod('connected', copyOf(workload, { args: ['probe', 'connected', ...expected] })),
  );
  if (policy) pods.push(pod('isolated', copyOf(first, { args: ['probe', 'isolated'] })));

  // The other images only have to start.
  const startOnly = { command: ['/usr/local/bin/node', '--version'], args: [] };
  for (const image of imagesStartedBy(first)) pods.push(pod('isolated', copyOf(first, { ...startOnly, image })));
  if (devnet) pods.push(pod('isolated', copyOf(devnet, startOnly)));
  return pods;
};

const probePolicies = (chart: RenderedChart, run: string): V1NetworkPolicy[] => {
  if (!chart.policy) return [];
  const policyOf = (mode: Mode, egress: V1NetworkPolicyEgressRule[]): V1NetworkPolicy => ({
    metadata: metadataOf(chart, run, mode),
    spec: { podSelector: { matchLabels: labelsOf(run, mode) }, policyTypes: ['Ingress', 'Egress'], egress },
  });
  return [policyOf('connected', chart.policy.spec?.egress ?? []), policyOf('isolated', [])];
};

/** Returns the probe pods and their NetworkPolicies, labelled with the id `run`. */
export const probeObjects = (chart: RenderedChart, run: string): { policies: V1NetworkPolicy[]; pods: V1Pod[] } => ({
  policies: probePolicies(chart, run),
  pods: probePods(chart, run),
});

/**
 * Builds short-lived copies of a chart's pods, without their keys and volumes. The copies run
 * operator/src/kube/probe.ts. They have other labels, so no Service takes one for a master.
 */
import type { V1Container, V1NetworkPolicy, V1Pod, V1PodSpec, V1StatefulSet } from '@kubernetes/client-node';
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

/**
 * Returns the probe pods and their NetworkPolicies, labelled with the id `run`. A connected probe
 * has the chart's egress rules, and an isolated probe has none.
 */
export const probeObjects = ({ genesis, workloads, policy, devnet }: RenderedChart, run: string) => {
  const first = workloads[0]!;
  const labelsOf = (mode: string) => ({ [RUN_LABEL]: run, 'app.kubernetes.io/component': mode });
  // The cluster's rules may demand the labels and annotations of the chart's values.
  const { labels, annotations } = first.spec!.template.metadata ?? {};
  const metadataOf = (mode: string) => ({
    // AWS's CNI gives the same rules to all pods whose names differ only after the last dash.
    generateName: `scs-probe-${mode}-`,
    labels: { ...labels, ...PROBE_LABELS, ...labelsOf(mode) },
    ...(annotations && { annotations }),
  });
  const pod = (mode: string, spec: V1PodSpec): V1Pod => ({ metadata: metadataOf(mode), spec });
  const policyOf = (mode: string, egress = policy?.spec?.egress ?? []): V1NetworkPolicy => ({
    metadata: metadataOf(mode),
    spec: { podSelector: { matchLabels: labelsOf(mode) }, policyTypes: ['Ingress', 'Egress'], egress },
  });

  // The devnet starts only with the masters, so nobody can ask it yet.
  const chain = devnet || !genesis.chain ? [] : [String(genesis.chain.chainId)];
  // An agent's probe expects the masters' authorities, and a master's probe the chain's id.
  const expected = first.kind === 'Deployment' ? genesis.masters.map(({ tlsAuthority }) => tlsAuthority) : chain;
  const otherImages = (podSpecOf(first).containers[0]!.env ?? [])
    .filter(({ name }) => /^SCS_IMAGE_(VAULT|SIDECAR|EXECUTOR)$/.test(name))
    .flatMap(({ value }) => value ?? []);
  const startOnly = { command: ['/usr/local/bin/node', '--version'], args: [] };
  return {
    policies: policy ? [policyOf('connected'), policyOf('isolated', [])] : [],
    pods: [
      ...workloads.map((workload) => pod('connected', copyOf(workload, { args: ['probe', 'connected', ...expected] }))),
      ...(policy ? [pod('isolated', copyOf(first, { args: ['probe', 'isolated'] }))] : []),
      ...otherImages.map((image) => pod('isolated', copyOf(first, { ...startOnly, image }))),
      ...(devnet ? [pod('isolated', copyOf(devnet, startOnly))] : []),
    ],
  };
};

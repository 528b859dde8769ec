/**
 * The plugin's entry into the agent, for `group attest check`. The check starts the pod that the
 * agent would, and diagnoses it as the agent does, so that the two can never differ.
 */
import { guestResources } from '@scs/runtime';
import { podMetadata } from '../kube/inherited.ts';
import type { Pod } from '../kube/objects.ts';
import type { AgentConfig } from './config.ts';
import type { Container, PodSpec, Volume } from './pod-parts.ts';
import { enclaveAnnotations, sliceLabels, slicePodSpec } from './slices/slice-objects.ts';

export type { Pod } from '../kube/objects.ts';
export { readConfig, type AgentConfig } from './config.ts';
export { diagnoseGuest } from './guest-diagnosis.ts';
export { harmfulChange } from './pod-changes.ts';
export { isReady, type Diagnosis } from './pod-diagnosis.ts';

export interface CheckPodOptions {
  readonly name: string;
  readonly config: AgentConfig;
  /** Undefined lets the scheduler choose. */
  readonly node: string | undefined;
  /** The Vault that the guest calls. Without one, the pod needs no genesis and no certificate. */
  readonly vault: { readonly name: string; readonly subjects: number } | undefined;
  /** Replaces the size that follows from the Vault's band. */
  readonly memoryGib: number | undefined;
}

/** The scheduler still judges the node's labels, taints and room, which `nodeName` would skip. */
const pinnedTo = (node: string, { affinity }: PodSpec): Pick<PodSpec, 'affinity'> => {
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  const byName = { key: 'metadata.name', operator: 'In', values: [node] };
  const nodeSelectorTerms = terms.map((term) => ({ ...term, matchFields: [...(term.matchFields ?? []), byName] }));
  const requiredDuringSchedulingIgnoredDuringExecution = { nodeSelectorTerms };
  return {
    affinity: {
      ...affinity,
      nodeAffinity: { ...affinity?.nodeAffinity, requiredDuringSchedulingIgnoredDuringExecution },
    },
  };
};

const optional = ({ configMap, secret, ...volume }: Volume): Volume => ({
  ...volume,
  ...(configMap && { configMap: { ...configMap, optional: true } }),
  ...(secret && { secret: { ...secret, optional: true } }),
});

const inCheckRole = (sidecar: Container, hasVault: boolean): Container => ({
  ...sidecar,
  env: (sidecar.env ?? [])
    .filter(({ name }) => hasVault || name !== 'SCS_VAULT_ADDRESS')
    .map((variable) => (variable.name === 'SCS_ROLE' ? { ...variable, value: 'check' } : variable)),
});

/** Builds a warm slice's pod whose sidecar serves its reports by HTTP, and takes no task. */
export const checkPod = ({ name, config, node, vault, memoryGib }: CheckPodOptions): Pod => {
  const { namespace } = config;
  const spec = slicePodSpec(
    { namespace, role: 'slice', vault: vault?.name ?? 'check', subjects: vault?.subjects ?? 0, task: undefined },
    { config, enterprise: '', simulated: false },
  );
  // The slices' NetworkPolicies select it by the first label. The agent does not watch it.
  const labels = {
    ...sliceLabels('slice'),
    'app.kubernetes.io/part-of': 'symphony-test',
    'app.kubernetes.io/instance': name,
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: podMetadata({ name, labels, annotations: enclaveAnnotations(config) }, config.inherited ?? {}),
    spec: {
      ...spec,
      ...(node !== undefined && pinnedTo(node, spec)),
      ...(memoryGib !== undefined && { resources: guestResources(memoryGib) }),
      initContainers: (spec.initContainers ?? []).map((sidecar) => inCheckRole(sidecar, vault !== undefined)),
      ...(!vault && { volumes: (spec.volumes ?? []).map(optional) }),
    },
  };
};

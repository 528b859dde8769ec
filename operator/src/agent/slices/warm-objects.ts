/** Builds the warm pods of a Vault or of the enterprise's aggregators. */
import { hash } from 'node:crypto';
import type { OwnerReference, Pod } from '../../kube/objects.ts';
import { recoveryLabel } from './recoveries.ts';
import { enclaveAnnotations, partName, sliceLabels, slicePodSpec, type SlicePodOptions } from './slice-objects.ts';

/** The chart's NetworkPolicy lets the agent reach pods with this label. */
const WARM = 'scp.symphony.foundation/warm';
/** Names the pod's pool. */
const POOL_LABEL = 'app.kubernetes.io/instance';
/** An annotation with the Vault's full name, which may be too long for a label. */
const VAULT = 'scp.symphony.foundation/vault';
/** An annotation with the digest of the pod's template. */
const TEMPLATE = 'scp.symphony.foundation/template';

export const isWarm = (pod: Pod): boolean => pod.metadata.labels?.[WARM] !== undefined;
/** Returns whether the pod is a warm pod of the Vault or, without a Vault, of the aggregators. */
export const isWarmFor = (pod: Pod, vault: string | undefined): boolean =>
  isWarm(pod) && pod.metadata.labels?.[POOL_LABEL] === partName(vault);
export const vaultOf = (pod: Pod): string | undefined => pod.metadata.annotations?.[VAULT];
export const templateOf = (pod: Pod): string | undefined => pod.metadata.annotations?.[TEMPLATE];

export interface WarmPodOptions extends Omit<SlicePodOptions, 'holdsManyRows'> {
  readonly vault: string | undefined;
  readonly trustDigest: string;
  readonly owner: OwnerReference;
  /** A suffix that makes the pod's name unique. */
  readonly mark: string;
}
/** Builds a warm pod. The agent's Deployment owns the pod, as it owns Slices. */
export const warmPod = (options: WarmPodOptions): Pod => {
  const { vault, subjects, config, trustDigest, owner, mark } = options;
  const role = vault === undefined ? 'aggregator' : 'slice';
  const spec = slicePodSpec({ namespace: config.namespace, role, vault, task: undefined, subjects }, options);
  const settings = [spec, trustDigest, ...Object.values(config.guest ?? {}), ...Object.entries(config.inherited ?? {})];
  const template = hash('sha256', JSON.stringify(settings)).slice(0, 32);
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `${partName(vault)}-warm-${mark}`,
      namespace: config.namespace,
      labels: { ...sliceLabels(role), ...recoveryLabel(config), [WARM]: 'true', [POOL_LABEL]: partName(vault) },
      annotations: {
        ...enclaveAnnotations(config),
        [TEMPLATE]: template,
        ...(vault !== undefined && { [VAULT]: vault }),
      },
      ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: false }],
    },
    spec,
  };
};

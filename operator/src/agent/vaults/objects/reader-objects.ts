/**
 * Builds the reader slices of a Vault that accepts shop receipts (rules T1, A2; docs/design/imports.md, "Receipts"). A
 * reader is a slice pod that runs the reader as its executor. Readers fetch their work from the Vault, so a StatefulSet
 * runs them and the agent does nothing per task.
 */
import type { Vault } from '@scs/protocol/resources';
import type { StatefulSet } from '../../../kube/objects.ts';
import type { AgentConfig } from '../../config.ts';
import { httpProbe, withResources, type Container } from '../../pod-parts.ts';
import { partName, sliceLabels, slicePodSpec } from '../../slices/slice-objects.ts';
import { metadataOf } from './vault-objects.ts';

interface ReaderSettings {
  readonly config: AgentConfig;
  readonly simulated?: boolean;
  readonly trustDigest: string;
}
const asSidecar = (container: Container): Container => ({
  ...container,
  env: [...(container.env ?? []).filter(({ name }) => name !== 'SCS_TASK'), { name: 'SCS_PARSE', value: 'true' }],
  readinessProbe: httpProbe('/readyz', { periodSeconds: 3, timeoutSeconds: 3 }),
});

/** The StatefulSet has no replicas without `spec.receipts`. */
export const readerStatefulSet = (
  vault: Vault,
  { config, simulated = false, trustDigest }: ReaderSettings,
): StatefulSet => {
  const { name: instance } = vault.metadata;
  const name = `reader-${partName(instance)}`;
  const labels = {
    ...sliceLabels('slice'),
    'app.kubernetes.io/component': 'reader',
    'app.kubernetes.io/instance': instance,
  };
  // The empty task is a placeholder that `asSidecar` removes. Undefined would give a warm pod.
  const pod = slicePodSpec(
    { namespace: config.namespace, role: 'slice', vault: instance, task: '' },
    { config, enterprise: vault.spec.enterprise, simulated },
  );
  const resources = { requests: { cpu: '50m', memory: '512Mi' }, limits: { memory: '1536Mi' } };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { ...metadataOf(vault), name, labels },
    spec: {
      serviceName: name,
      replicas: vault.spec.receipts?.readers ?? 0,
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: labels },
      template: {
        metadata: {
          labels,
          annotations: { ...config.guest, 'scp.symphony.foundation/genesis-digest': trustDigest },
        },
        spec: {
          ...pod,
          restartPolicy: 'Always',
          initContainers: (pod.initContainers ?? []).map(asSidecar),
          containers: pod.containers.map((executor) => ({
            ...executor,
            name: 'reader',
            image: config.images.reader,
            resources: withResources(resources, config.resources?.executor),
          })),
        },
      },
    },
  };
};

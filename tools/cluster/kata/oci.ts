/** Describes a pod's container as containerd does to Kata, and as genpolicy does in a policy. */
import type { V1Container, V1Pod } from '@kubernetes/client-node';
import { CRI, type Oci } from './agent-policy.ts';

export const HYPERVISOR = 'io.katacontainers.config.hypervisor.';
export const INITDATA = `${HYPERVISOR}cc_init_data`;

/** containerd passes on only Kata's annotations, and the runtime keeps the initdata from the agent. */
const isSeenByAgent = ([key]: readonly [string, string]): boolean =>
  key.startsWith('io.katacontainers.') && key !== INITDATA;

/** Without a container, it describes the pause container. */
export const ociOf = ({ metadata = {}, spec }: V1Pod, container: V1Container | undefined, version: string): Oci => {
  const { runAsUser = 0, runAsGroup = 0 } = Object.assign({}, spec?.securityContext, container?.securityContext);
  const { command = [], args = [], env = [], volumeMounts = [] } = container ?? {};
  return {
    Version: version,
    Annotations: {
      ...Object.fromEntries(Object.entries(metadata.annotations ?? {}).filter(isSeenByAgent)),
      [`${CRI}.sandbox-name`]: metadata.name ?? '',
      [`${CRI}.sandbox-namespace`]: metadata.namespace ?? '',
      ...(container && { [`${CRI}.container-name`]: container.name }),
    },
    Process: {
      Args: [...command, ...args],
      Env: env.map(({ name, value = '' }) => `${name}=${value}`),
      User: { UID: runAsUser, GID: runAsGroup },
    },
    Root: { Readonly: container?.securityContext?.readOnlyRootFilesystem ?? !container },
    Mounts: volumeMounts.map(({ mountPath, readOnly }) => ({
      destination: mountPath,
      options: ['rbind', 'rprivate', readOnly ? 'ro' : 'rw'],
    })),
  };
};

export const containersOf = ({ spec }: V1Pod): V1Container[] => [
  ...(spec?.initContainers ?? []),
  ...(spec?.containers ?? []),
];

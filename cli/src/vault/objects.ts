/** Accesses the objects of a Vault that its owner's commands change. All methods throw ScsError. */
import { CoreV1Api, CustomObjectsApi, PatchStrategy, setHeaderOptions, type V1Pod } from '@kubernetes/client-node';
import * as z from 'zod';
import { GROUP, VaultStatus, VERSION, type VaultSpec } from '@scs/protocol/resources';
import { apiCaller, ownKubeConfig } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';
import { ignoring } from '@scs/client/core';
import { currentVaultStatus } from './current-status.ts';

const VaultObject = z.object({ status: VaultStatus.optional() });
export interface VaultObjects {
  readonly namespace: string;
  /** The state is `Unknown` if the agent's heartbeat is stale. */
  readonly vault: () => Promise<z.infer<typeof VaultObject>>;
  readonly pod: () => Promise<V1Pod | undefined>;
  /** Null removes an annotation. */
  readonly annotate: (annotations: Readonly<Record<string, string | null>>) => Promise<void>;
  readonly patchSpec: (spec: Partial<VaultSpec>) => Promise<void>;
  readonly deleteDataClaim: () => Promise<void>;
}

const absent = ignoring('NotFound');

export const vaultObjects = (invocation: Invocation, name: string): VaultObjects => {
  const config = ownKubeConfig(invocation);
  const namespace =
    invocation.text('namespace') ?? config.getContextObject(config.getCurrentContext())?.namespace ?? 'default';
  const [objects, core] = [config.makeApiClient(CustomObjectsApi), config.makeApiClient(CoreV1Api)];
  const ask = apiCaller(invocation.signal, config);
  const vault = { group: GROUP, version: VERSION, plural: 'vaults', namespace, name };
  const [what, pod, claim] = [`Vault ${namespace}/${name}`, `vault-${name}-0`, `data-vault-${name}-0`];
  const patch = async (body: object): Promise<void> => {
    const merge = setHeaderOptions('Content-Type', PatchStrategy.MergePatch);
    await ask(what, () => objects.patchNamespacedCustomObject({ ...vault, body }, merge));
  };
  return {
    namespace,
    vault: async () => {
      const { status } = VaultObject.parse(await ask(what, () => objects.getNamespacedCustomObject(vault)));
      return { status: status && currentVaultStatus(status, invocation.now().getTime()) };
    },
    pod: () => ask(`pod ${namespace}/${pod}`, () => core.readNamespacedPod({ namespace, name: pod })).catch(absent),
    annotate: (annotations) => patch({ metadata: { annotations } }),
    patchSpec: (spec) => patch({ spec }),
    deleteDataClaim: async () => {
      await ask(`claim ${namespace}/${claim}`, () =>
        core.deleteNamespacedPersistentVolumeClaim({ namespace, name: claim }),
      ).catch(absent);
    },
  };
};

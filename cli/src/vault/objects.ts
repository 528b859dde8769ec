/** Accesses the objects of a Vault that its owner's commands change. All methods throw ScsError. */
import { CoreV1Api, CustomObjectsApi, PatchStrategy, setHeaderOptions, type V1Pod } from '@kubernetes/client-node';
import * as z from 'zod';
import { GROUP, VaultStatus, VERSION, type DataVolume, type VaultSpec } from '@scs/protocol/resources';
import { apiCaller, ownKubeConfig } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';
import { ignoring } from '@scs/client/core';
import { currentVaultStatus } from './current-status.ts';

const VaultObject = z.object({ status: VaultStatus.optional() });
type Entries = Record<string, string>;
/** The Secret whose key wraps the data key. Its entries are given as text. */
interface KeySecret {
  readonly name: string;
  readonly read: () => Promise<Entries | undefined>;
  readonly create: (entries: Entries) => Promise<unknown>;
  readonly patch: (entries: Entries) => Promise<unknown>;
}
export interface VaultObjects {
  readonly namespace: string;
  readonly keySecret: KeySecret;
  /** The state is `Unknown` if the agent's heartbeat is stale. */
  readonly vault: () => Promise<z.infer<typeof VaultObject>>;
  readonly pod: () => Promise<V1Pod | undefined>;
  /** Null removes an annotation. */
  readonly annotate: (annotations: Readonly<Record<string, string | null>>) => Promise<void>;
  readonly patchSpec: (spec: Partial<VaultSpec>) => Promise<void>;
  /** Whether the volume's claim exists, and is not being deleted. */
  readonly hasClaim: (volume: DataVolume) => Promise<boolean>;
  readonly deleteClaim: (volume: DataVolume) => Promise<void>;
}

const ignoreNotFound = ignoring('NotFound');
const asMergePatch = setHeaderOptions('Content-Type', PatchStrategy.MergePatch);

const keySecretOf = (
  core: CoreV1Api,
  callApi: ReturnType<typeof apiCaller>,
  namespace: string,
  vault: string,
): KeySecret => {
  const name = `vault-${vault}-data-key`;
  const label = `Secret ${namespace}/${name}`;
  // Owners select what to back up or delete by the labels that the agent gives.
  const labels = {
    'app.kubernetes.io/name': 'scs-vault',
    'app.kubernetes.io/instance': vault,
    'app.kubernetes.io/managed-by': 'scs-agent',
    'app.kubernetes.io/part-of': 'symphony',
  };
  return {
    name,
    read: async () => {
      const secret = await callApi(label, () => core.readNamespacedSecret({ namespace, name })).catch(ignoreNotFound);
      if (!secret) return undefined;
      return Object.fromEntries(Object.entries(secret.data ?? {}).map(([entry, value]) => [entry, atob(value).trim()]));
    },
    create: (stringData) =>
      callApi(label, () =>
        core.createNamespacedSecret({ namespace, body: { metadata: { name, labels }, stringData } }),
      ),
    patch: (stringData) =>
      callApi(label, () => core.patchNamespacedSecret({ namespace, name, body: { stringData } }, asMergePatch)),
  };
};

export const vaultObjects = (invocation: Invocation, name: string): VaultObjects => {
  const config = ownKubeConfig(invocation);
  const namespace =
    invocation.text('namespace') ?? config.getContextObject(config.getCurrentContext())?.namespace ?? 'default';
  const objects = config.makeApiClient(CustomObjectsApi);
  const core = config.makeApiClient(CoreV1Api);
  const callApi = apiCaller(invocation.signal, config);
  const vault = { group: GROUP, version: VERSION, plural: 'vaults', namespace, name };
  const label = `Vault ${namespace}/${name}`;
  const pod = `vault-${name}-0`;
  const claimOf = (volume: DataVolume) => ({ namespace, name: `${volume}-${pod}` });
  const patch = async (body: object): Promise<void> => {
    await callApi(label, () => objects.patchNamespacedCustomObject({ ...vault, body }, asMergePatch));
  };
  return {
    namespace,
    keySecret: keySecretOf(core, callApi, namespace, name),
    vault: async () => {
      const { status } = VaultObject.parse(await callApi(label, () => objects.getNamespacedCustomObject(vault)));
      return { status: status && currentVaultStatus(status, invocation.now().getTime()) };
    },
    pod: () =>
      callApi(`pod ${namespace}/${pod}`, () => core.readNamespacedPod({ namespace, name: pod })).catch(ignoreNotFound),
    annotate: (annotations) => patch({ metadata: { annotations } }),
    patchSpec: (spec) => patch({ spec }),
    hasClaim: async (volume) => {
      const read = () => core.readNamespacedPersistentVolumeClaim(claimOf(volume));
      const claim = await callApi(`claim ${namespace}/${volume}-${pod}`, read).catch(ignoreNotFound);
      return claim !== undefined && !claim.metadata?.deletionTimestamp;
    },
    deleteClaim: async (volume) => {
      const remove = () => core.deleteNamespacedPersistentVolumeClaim(claimOf(volume));
      await callApi(`claim ${namespace}/${volume}-${pod}`, remove).catch(ignoreNotFound);
    },
  };
};

import { DATA_VOLUME, VaultSpec, type Vault } from '@scs/protocol/resources';
import { markVaultsUnknown } from '@scs/operator/internal/agent/vaults/unknown-status.ts';
import { aConfig } from '@scs/operator/internal/agent/testing/a-config.ts';
import { vaultDataKey } from '@scs/operator/internal/agent/vaults/objects/vault-objects.ts';
import { reconcileVault, type VaultContext } from '@scs/operator/internal/agent/vaults/vault-reconciler.ts';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import { PersistentVolumeClaim, Pod, scpKind, Secret, StatefulSet } from '@scs/operator/internal/kube/kinds.ts';
import type {
  KubeObject,
  PersistentVolumeClaim as ClaimObject,
  Pod as PodObject,
  Secret as SecretObject,
  StatefulSet as SetObject,
} from '@scs/operator/internal/kube/objects.ts';
import { ownerReference } from '@scs/operator/internal/kube/owner.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { beforeAll, expect, test } from 'vitest';
import { until as untilWithin } from '../../../tools/cluster/api.ts';
import { clusterOf } from './installed.ts';
import { installed } from './rig.ts';

/**
 * Tests the objects that the agent creates for a Vault, with Kubernetes' own garbage collector and
 * StatefulSet controller. No node runs pods, so the test sets their status.
 */
let cluster: Cluster;
const until = <T>(what: string, check: () => Promise<T | undefined>): Promise<T> =>
  untilWithin(what, check, { timeoutMs: 120_000 });
const namespace = 'cedar';
const { signal } = new AbortController();

beforeAll(async () => {
  cluster = clusterOf(installed.plane.kubeconfig, 'scs-agent');
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  await installed.plane.restartControllers();
});

const enterprise = `0x${'a'.repeat(64)}`;
const contextOf = (): VaultContext => ({
  cluster,
  masters: { getLeaf: async () => undefined, submit: async () => ({ ok: true, height: 1n }) },
  config: aConfig({ SCS_NAMESPACE: namespace }),
  events: { record: () => undefined },
  enterprise: { address: enterprise, seed: '1'.repeat(64) },
  founders: [],
  genesisDigest: '0'.repeat(64),
  trustDigest: '1'.repeat(64),
  sizeBands: 4,
  actorShareBasisPoints: 10_000,
  now: () => 0,
  healthOf: async () => undefined,
});
const applied = (name: string, more: object = {}): Promise<Vault & KubeObject> =>
  cluster.apply<Vault & KubeObject>({
    apiVersion: 'scp.symphony.foundation/v1alpha1',
    kind: 'Vault',
    metadata: { name, namespace },
    spec: VaultSpec.parse({
      enterprise,
      // Vaults with one table would wait to be told whether they replace each other.
      domains: [{ name: `retail.${name.replaceAll('-', '_')}`, usages: ['marketing'], classes: ['query'] }],
      sizeBand: 1,
      ...more,
    }),
  });
const reconciled = async (name: string, more: object = {}): Promise<Vault & KubeObject> => {
  const vault = await applied(name, more);
  await reconcileVault(contextOf(), vault, new Map(), signal);
  return vault;
};
const keyOf = (name: string) => cluster.get<SecretObject>({ kind: Secret, namespace, name: `vault-${name}-data-key` });
const gone = (name: string) =>
  until(`the end of ${name}'s objects`, async () =>
    (await cluster.get({ kind: StatefulSet, namespace, name: `vault-${name}` })) ||
    (await cluster.get({ kind: scpKind('Vault'), namespace, name }))
      ? undefined
      : true,
  );

test.each(soak<('Foreground' | 'Background')[]>({ short: ['Background'], long: ['Foreground', 'Background'] }))(
  'a data key outlives its Vault, deleted in the %s, and serves the next one of its name',
  async (propagation) => {
    const name = propagation.toLowerCase();
    // As an older agent made it: created, with the Vault as its controller.
    const vault = await applied(name);
    const owned = vaultDataKey(vault, 'ab'.repeat(32));
    await cluster.create({
      ...owned,
      metadata: {
        ...owned.metadata,
        ownerReferences: [ownerReference({ ...vault, metadata: { name, uid: vault.metadata.uid! } })],
      },
    });
    await reconciled(name);
    const kept = await keyOf(name);
    expect([kept?.metadata.ownerReferences, kept?.data]).toEqual([undefined, owned.data]);
    await cluster.delete({ kind: scpKind('Vault'), namespace, name }, { propagation });
    await gone(name);
    await reconciled(name);
    expect(await keyOf(name)).toMatchObject({ metadata: { uid: kept!.metadata.uid }, data: owned.data });
  },
);

const podOf = (name: string): Promise<PodObject | undefined> =>
  cluster.get<PodObject>({ kind: Pod, namespace, name: `vault-${name}-0` });
/** The pod once it is of another revision than `before`. */
const podAfter = (name: string, before?: string): Promise<PodObject> =>
  until(`a pod of ${name}`, async () => {
    await reconciled(name, before === undefined ? {} : { resources: { memoryMiB: 4096 } });
    const pod = await podOf(name);
    return pod && pod.metadata.uid !== before ? pod : undefined;
  });

test('a pod that never got ready follows a corrected manifest; the StatefulSet alone would keep it', async () => {
  const first = await podAfter('stuck');
  const second = await podAfter('stuck', first.metadata.uid);
  expect(second.spec?.containers[0]?.resources?.limits?.['memory']).toBe('4Gi');
});

/** The claims of the Vault's pod by volume, and its conditions. */
const setUpOf = async (name: string, more: object = {}) => {
  await reconciled(name, more);
  const set = await cluster.get<SetObject>({ kind: StatefulSet, namespace, name: `vault-${name}` });
  const claims = set!.spec!.template.spec!.volumes!.flatMap((of) =>
    of.persistentVolumeClaim ? [[of.name, of.persistentVolumeClaim.claimName]] : [],
  );
  const vault = (await cluster.get<Vault & KubeObject>({ kind: scpKind('Vault'), namespace, name }))!;
  return {
    claims: Object.fromEntries(claims) as object,
    vault,
    said: vault.status!.conditions!.map(({ type, reason }) => `${type} ${reason}`),
  };
};
const claimOf = (name: string) => cluster.get<ClaimObject>({ kind: PersistentVolumeClaim, namespace, name });

test("B8: the journal's copy has a claim by default, which stays mounted when the manifest names another place", async () => {
  const first = await setUpOf('safe', { storage: { size: '1.5Gi' }, backup: { keep: 3 } });
  expect(first.claims).toEqual({ journal: 'journal-vault-safe-0', backup: 'backup-vault-safe-0' });
  expect(first.said).toContain('JournalCopied SecondVolume');
  const made = [await claimOf('journal-vault-safe-0'), await claimOf('backup-vault-safe-0')];
  expect(made.map((claim) => [claim!.spec!.resources!.requests!['storage'], claim!.metadata.ownerReferences])).toEqual([
    ['1536Mi', undefined],
    ['6Gi', undefined],
  ]);
  const naming = async (volumeClaim: string) =>
    (await setUpOf('safe', { storage: { size: '1.5Gi' }, journal: { volumeClaim }, backup: { enabled: false } }))
      .claims;
  expect(await naming('far-away')).toEqual({ journal: 'far-away', 'former-journal': 'journal-vault-safe-0' });
  expect(await naming('journal-vault-safe-0')).toEqual({ journal: 'journal-vault-safe-0' });
});

test('B8: a restore onto a new volume gets another claim, and the old one stays', async () => {
  await podAfter('moved');
  const vault = await applied('moved');
  const annotations = { [DATA_VOLUME]: 'data2' };
  await cluster.replace({ ...vault, metadata: { ...vault.metadata, annotations } });
  const claim = await until('a pod on the new volume', async () => {
    await reconciled('moved');
    return (await podOf('moved'))?.spec?.volumes?.find(({ name }) => name === 'data2')?.persistentVolumeClaim;
  });
  expect(claim.claimName).toBe('data2-vault-moved-0');
  expect((await claimOf('data-vault-moved-0'))!.metadata.deletionTimestamp).toBeUndefined();
});

test('an agent that stops leaves no Vault ready', async () => {
  const { vault } = await setUpOf('left');
  expect(await markVaultsUnknown(cluster, [vault], Date.now())).toEqual([]);
  const { status } = (await cluster.get<Vault & KubeObject>({ kind: scpKind('Vault'), namespace, name: 'left' }))!;
  expect(status).toMatchObject({ state: 'Unknown', lastHeartbeatTime: vault.status!.lastHeartbeatTime });
  expect(status!.conditions).toContainEqual(
    expect.objectContaining({ type: 'Ready', status: 'Unknown', reason: 'AgentStopped' }),
  );
});

test('what Kubernetes refuses is said with its words', async () => {
  await cluster.apply(
    {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'few', namespace },
      spec: { hard: { 'count/statefulsets.apps': '0' } },
    } as KubeObject,
    { kind: { group: '', version: 'v1', plural: 'resourcequotas', kind: 'ResourceQuota', namespaced: true } },
  );
  const refused = {
    type: 'Ready',
    reason: 'ObjectRefused',
    message: expect.stringContaining('exceeded quota: few') as unknown,
  };
  const told = await until('the quota in force', async () => {
    await reconciled('one-more');
    const vault = await cluster.get<Vault & KubeObject>({ kind: scpKind('Vault'), namespace, name: 'one-more' });
    await cluster.delete({ kind: StatefulSet, namespace, name: 'vault-one-more' });
    return vault?.status?.conditions?.find(({ type, reason }) => type === 'Ready' && reason === 'ObjectRefused');
  });
  expect(told).toMatchObject(refused);
});

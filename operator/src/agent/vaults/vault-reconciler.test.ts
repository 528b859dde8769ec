import { expect, test } from 'vitest';
import { encodeCanonical, hex } from '@scs/protocol/core';
import {
  DATA_VOLUME,
  permittedActors,
  ruleFor,
  specDigest,
  VaultSpec,
  wrappingKeyIdOf,
  type Vault,
} from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { ApiError } from '../../kube/errors.ts';
import { PersistentVolumeClaim, scpKind } from '../../kube/kinds.ts';
import type { StatefulSet } from '../../kube/objects.ts';
import { MemoryCluster, type ApiRequest } from '../../kube/testing/memory-cluster.ts';
import { aConfig } from '../testing/a-config.ts';
import { PREDECESSOR_LABEL } from './objects/vault-claims.ts';
import { reconcileVault, type VaultContext } from './vault-reconciler.ts';

const vault: Vault = {
  apiVersion: 'scp.symphony.foundation/v1alpha1',
  kind: 'Vault',
  metadata: { name: 'shoppers', namespace: 'alder', uid: 'v-uid', generation: 1 },
  spec: VaultSpec.parse({
    enterprise: `0x${'a'.repeat(64)}`,
    domains: [{ name: 'retail.purchase', usages: ['marketing'], classes: ['query'] }],
    sizeBand: 1,
  }),
};

const anObject = (kind: string, name: string, fields: object = {}, metadata: object = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace: 'alder', ...metadata },
  ...fields,
});
const aPod = (fields?: object) => anObject('Pod', 'vault-shoppers-0', fields);
const aDataKey = (data: object, metadata?: object) => anObject('Secret', 'vault-shoppers-data-key', { data }, metadata);

const refusing = (error: ApiError, isRefused: (request: ApiRequest) => boolean) => (request: ApiRequest) => {
  if (isRefused(request)) throw error;
};
const appliedKinds = (cluster: MemoryCluster) => cluster.written('apply').map(({ kind }) => kind);
const statusIn = (cluster: MemoryCluster) => cluster.find<Vault>('Vault', 'shoppers')!.status!;

const contextOf = (cluster: MemoryCluster, more: Partial<VaultContext>): VaultContext => ({
  cluster,
  masters: { getLeaf: async () => undefined, submit: async () => ({ ok: true, height: 1n }) },
  config: aConfig({ SCS_SUBJECT_RIGHTS: 'true' }),
  events: { record: () => undefined },
  enterprise: { address: vault.spec.enterprise, seed: '1'.repeat(64) },
  founders: [],
  genesisDigest: '0'.repeat(64),
  trustDigest: '1'.repeat(64),
  sizeBands: 4,
  actorShareBasisPoints: 10_000,
  now: () => 0,
  healthOf: async () => undefined,
  ...more,
});

const reconcile = (cluster: MemoryCluster, more: Partial<VaultContext> = {}, written = vault) =>
  reconcileVault(contextOf(cluster, more), cluster.put(written), new Map(), new AbortController().signal);

test('the event of a new state says why it is in that state', async () => {
  const told: string[] = [];
  await reconcile(new MemoryCluster(), {
    events: { record: ({ reason }) => void told.push(reason) },
    enterprise: { address: `0x${'b'.repeat(64)}`, seed: '1'.repeat(64) },
  });
  expect(told).toEqual(['WrongEnterprise']);
});

const rights = { tlsSecret: 'cert', subjectKeys: true, auditorKeys: [] };
test.each([
  ['gone from the manifest', undefined, 'v-uid', ['vault-shoppers-rights s-uid']],
  ['in the manifest', rights, 'v-uid', []],
  ['never made', undefined, undefined, []],
  ["somebody else's of that name", undefined, 'other', []],
])('C4: a Service for subjects, its rights %s', async (_, asked, owner, deleted) => {
  const service = anObject('Service', 'vault-shoppers-rights', {}, { uid: 's-uid', ownerReferences: [{ uid: owner }] });
  const cluster = new MemoryCluster(owner ? [service] : []);
  await reconcile(cluster, {}, { ...vault, spec: { ...vault.spec, ...(asked && { rights: asked }) } });
  const deletions = cluster.writes.filter(({ verb }) => verb === 'delete');
  expect(deletions.map(({ name, options }) => `${name} ${options?.uid}`)).toEqual(deleted);
  const applied = cluster.written('apply').map(({ metadata }) => metadata.name);
  expect(applied.includes('vault-shoppers-rights')).toBe(asked !== undefined);
});

const keyOwnedBy = (...ownerReferences: object[]) => aDataKey({ key: 'a2V5' }, { ownerReferences });
const byVault = {
  apiVersion: vault.apiVersion,
  kind: 'Vault',
  name: 'shoppers',
  uid: 'v-uid',
  controller: true,
  blockOwnerDeletion: true,
};
const other = { apiVersion: 'v1', kind: 'ConfigMap', name: 'theirs', uid: 'c-uid' };
test.each([
  ['the Vault', [byVault], [[]]],
  ['an earlier Vault of that name, and something else', [{ ...byVault, uid: 'old' }, other], [[other]]],
  ['something else alone', [other], []],
  ['nothing', [], []],
])('a data key that %s owns outlives the Vault', async (_, owners, replaced) => {
  const cluster = new MemoryCluster();
  const key = cluster.put(keyOwnedBy(...owners));
  await reconcile(cluster);
  expect(cluster.written('replace')).toEqual(
    replaced.map((ownerReferences) => ({ ...key, metadata: { ...key.metadata, ownerReferences } })),
  );
});

test('an agent that may not change the owners of a data key says what to run, and goes on', async () => {
  const told: string[] = [];
  const cluster = new MemoryCluster([keyOwnedBy(byVault)]);
  const error = new ApiError('Forbidden', 403, 'cannot set an ownerRef on a resource you cannot delete');
  cluster.onRequest = refusing(error, ({ verb }) => verb === 'replace');
  await reconcile(cluster, {
    events: { record: ({ type, reason, note }) => void told.push(`${type} ${reason} ${note}`) },
  });
  expect(told[0]).toMatch(/^Warning DataKeyOwned .*kubectl -n alder patch secret vault-shoppers-data-key/);
  expect(appliedKinds(cluster)).toContain('StatefulSet');
});

const told = async (
  context: Partial<VaultContext>,
  status: NonNullable<Vault['status']>,
): Promise<readonly string[]> => {
  const events: string[] = [];
  const record: VaultContext['events']['record'] = ({ type, reason }) => void events.push(`${type} ${reason}`);
  await reconcile(new MemoryCluster(), { events: { record }, ...context }, { ...vault, status });
  return events;
};
const healthy = {
  message: 'x',
  publicKey: '2'.repeat(64),
  noiseKeyCommitment: '3'.repeat(64),
  journal: { sequence: 1n, head: '4'.repeat(64) },
};
const sayingThat = (reason: string, ready = false) => ({ healthOf: async () => ({ ...healthy, ready, reason }) });
const importing: NonNullable<Vault['status']> = {
  state: 'Importing',
  conditions: [
    { type: 'Ready', status: 'False', reason: 'Importing', message: 'x', lastTransitionTime: '2026-01-01T00:00:00Z' },
  ],
};
test.each([
  ['a source fails in an import', sayingThat('SourceFailed'), importing, ['Warning SourceFailed']],
  ['the import goes on', sayingThat('Importing'), importing, []],
  ['it opens', sayingThat('Opening'), {}, ['Normal Opening']],
  ['its volume is full', sayingThat('StorageFull'), importing, ['Warning StorageFull']],
])('an event tells each new reason, as a Warning where somebody has to look: %s', async (_, context, status, events) =>
  expect(await told(context, status)).toEqual(events),
);

const claimsIn = (cluster: MemoryCluster) =>
  cluster.written('create').flatMap(({ kind, metadata }) => (kind === 'PersistentVolumeClaim' ? [metadata.name] : []));
const withSpec = (more: object): Vault => ({ ...vault, spec: VaultSpec.parse({ ...vault.spec, ...more }) });

test.each([
  ['says nothing of backups', {}, ['journal-vault-shoppers-0', 'backup-vault-shoppers-0']],
  ['opts out of backups', { backup: { enabled: false } }, ['journal-vault-shoppers-0']],
])('B8: the claims of a Vault that %s', async (_, more, claims) => {
  const cluster = new MemoryCluster();
  await reconcile(cluster, {}, withSpec(more));
  expect(claimsIn(cluster)).toEqual(claims);
});

test.each([
  ['journal', "ask the cluster's administrator", false],
  ['backup', 'spec.backup.enabled: false', true],
])('B8: no Vault starts while a quota refuses the claim of its %s', async (purpose, advice, mayOptOut) => {
  const cluster = new MemoryCluster();
  const claim = `${purpose}-vault-shoppers-0`;
  const error = new ApiError('Forbidden', 403, `persistentvolumeclaims "${claim}" is forbidden: exceeded quota`);
  cluster.onRequest = refusing(error, ({ verb, name }) => verb === 'create' && name === claim);
  await reconcile(cluster);
  expect(appliedKinds(cluster)).not.toContain('StatefulSet');
  expect(JSON.stringify(statusIn(cluster))).toContain(advice);
  await reconcile(cluster, {}, withSpec({ backup: { enabled: false } }));
  expect(appliedKinds(cluster).includes('StatefulSet')).toBe(mayOptOut);
});

test("B8: the journal's claim of an earlier release is left out of Velero's backups", async () => {
  const labels = { 'app.kubernetes.io/managed-by': 'scs-agent' };
  const claim = anObject('PersistentVolumeClaim', 'journal-vault-shoppers-0', {}, { labels });
  const cluster = new MemoryCluster([claim, aDataKey({ key: 'a2V5' })]);
  await reconcile(cluster);
  const labelOf = (name: string) =>
    cluster.find('PersistentVolumeClaim', name)!.metadata.labels!['velero.io/exclude-from-backup'];
  expect(['journal-vault-shoppers-0', 'backup-vault-shoppers-0'].map(labelOf)).toEqual(['true', undefined]);
});

const dataVolumeIn = (cluster: MemoryCluster) => {
  const { volumeClaimTemplates, template } = cluster.find<StatefulSet>('StatefulSet', 'vault-shoppers')!.spec!;
  const mount = template.spec!.containers[0]!.volumeMounts!.find(({ mountPath }) => mountPath === '/var/lib/scs');
  expect(volumeClaimTemplates!.map(({ metadata }) => metadata!.name)).toEqual([mount!.name]);
  return mount!.name;
};

test('B8: a Vault moves to the volume that a restore names, and back, and no claim is deleted', async () => {
  const cluster = new MemoryCluster();
  const volumes = [];
  for (const asked of [undefined, 'data2', undefined, 'data']) {
    const annotations = asked ? { [DATA_VOLUME]: asked } : {};
    await reconcile(cluster, {}, { ...vault, metadata: { ...vault.metadata, annotations } });
    volumes.push(dataVolumeIn(cluster));
  }
  expect(volumes).toEqual(['data', 'data2', 'data2', 'data']);
  const deleted = cluster.writes.filter(({ verb }) => verb === 'delete').map(({ kind }) => kind);
  expect(deleted).toEqual(['StatefulSet', 'StatefulSet']);
});

test('B8: a restored Vault that is created again finds its volume', async () => {
  const claim = anObject('PersistentVolumeClaim', 'data2-vault-shoppers-0');
  const cluster = new MemoryCluster([claim, aDataKey({ key: 'a2V5' })]);
  await reconcile(cluster);
  expect(dataVolumeIn(cluster)).toBe('data2');
});

const renamed = (more: object = {}): Vault => ({
  ...withSpec(more),
  metadata: { ...vault.metadata, name: 'buyers', uid: 'b-uid' },
});
const deletedShoppers = () => {
  const labels = { 'app.kubernetes.io/name': 'scs-vault', 'app.kubernetes.io/instance': 'shoppers' };
  return new MemoryCluster([anObject('PersistentVolumeClaim', 'journal-vault-shoppers-0', {}, { labels })]);
};
const startOf = async (cluster: MemoryCluster, written: Vault, more: Partial<VaultContext> = {}) => {
  await reconcile(cluster, more, written);
  const set = cluster.find<StatefulSet>('StatefulSet', 'vault-buyers');
  if (!set)
    return cluster.find<Vault>('Vault', 'buyers')!.status!.conditions!.find(({ type }) => type === 'Ready')!.reason;
  return (
    JSON.stringify(set)
      .match(/journal-vault-shoppers-0|vault-shoppers-data-key/g)
      ?.join() ?? 'alone'
  );
};

test.each([
  [{}, 'PredecessorUndecided'],
  [{ notReplacing: ['shoppers'] }, 'alone'],
  // A renamed manifest still has what it said about other Vaults.
  [{ notReplacing: ['members'] }, 'PredecessorUndecided'],
  [{ predecessor: 'members' }, 'PredecessorUndecided'],
  [{ predecessor: 'shoppers' }, 'journal-vault-shoppers-0,vault-shoppers-data-key'],
])('B8: how a new Vault with %j starts beside the claim of a deleted one', async (more, start) =>
  expect(await startOf(deletedShoppers(), renamed(more))).toBe(start),
);

const runningShoppers = async (written = vault) => {
  const cluster = new MemoryCluster();
  await reconcile(cluster, {}, written);
  return cluster;
};
const prune = (cluster: MemoryCluster, name: string) =>
  cluster.delete({ kind: scpKind('Vault'), namespace: vault.metadata.namespace!, name });

test('B8: a renamed Vault that is applied before the old one is pruned starts only as its successor', async () => {
  const cluster = await runningShoppers();
  expect(await startOf(cluster, renamed())).toBe('PredecessorUndecided');
  await prune(cluster, 'shoppers');
  expect(await startOf(cluster, renamed())).toBe('PredecessorUndecided');
  expect(await startOf(cluster, renamed({ predecessor: 'shoppers' }))).toContain('journal-vault-shoppers-0');
});

test('B8: a second Vault starts beside the first if either names the other, or if they share no table', async () => {
  const domains = [{ name: 'grid.reading', usages: ['analytics'], classes: ['query'] }];
  expect(await startOf(await runningShoppers(), renamed({ notReplacing: ['shoppers'] }))).toBe('alone');
  expect(await startOf(await runningShoppers(withSpec({ notReplacing: ['buyers'] })), renamed())).toBe('alone');
  expect(await startOf(await runningShoppers(), renamed({ domains }))).toBe('alone');
});

test('B8: a reverted rename does not bring back the old volume, and the old name can succeed the new', async () => {
  const cluster = deletedShoppers();
  const namespace = vault.metadata.namespace!;
  await startOf(cluster, renamed({ predecessor: 'shoppers' }));
  await prune(cluster, 'buyers');
  await reconcile(cluster);
  expect(cluster.find<Vault>('Vault', 'shoppers')!.status!.conditions).toContainEqual(
    expect.objectContaining({ type: 'Ready', reason: 'VaultSuperseded' }),
  );
  expect(cluster.find('StatefulSet', 'vault-shoppers')).toBeUndefined();

  await cluster.delete({ kind: PersistentVolumeClaim, namespace, name: 'journal-vault-shoppers-0' });
  for (const _ of ['creates the claims', 'finds them'])
    await reconcile(cluster, {}, withSpec({ predecessor: 'buyers' }));
  expect(JSON.stringify(cluster.find('StatefulSet', 'vault-shoppers'))).toContain('journal-vault-buyers-0');
  expect(JSON.stringify(cluster.find('Vault', 'shoppers'))).not.toContain('VaultSuperseded');
});

test('B8: after a successor that never started, the old Vault is told to keep its data, and starts again', async () => {
  const cluster = deletedShoppers();
  const namespace = vault.metadata.namespace!;
  await startOf(cluster, renamed({ predecessor: 'shoppers' }));
  await prune(cluster, 'buyers');
  await reconcile(cluster);
  expect(JSON.stringify(cluster.find('Vault', 'shoppers'))).toContain(
    'If buyers never started, delete buyers and remove its data',
  );
  const { items } = await cluster.list(PersistentVolumeClaim, { namespace });
  for (const { metadata } of items.filter((claim) => claim.metadata.name.includes('buyers')))
    await cluster.delete({ kind: PersistentVolumeClaim, namespace, name: metadata.name });
  cluster.put(aDataKey({ key: 'a2V5' }));
  await reconcile(cluster);
  expect(cluster.find('StatefulSet', 'vault-shoppers')).toBeDefined();
});

test('B8: a Vault that was renamed before needs only its last name as predecessor', async () => {
  const claimOf = (name: string, predecessor?: string) => {
    const labels = {
      'app.kubernetes.io/name': 'scs-vault',
      'app.kubernetes.io/instance': name,
      ...(predecessor && { [PREDECESSOR_LABEL]: predecessor }),
    };
    return anObject('PersistentVolumeClaim', `journal-vault-${name}-0`, {}, { labels });
  };
  const claims = () =>
    new MemoryCluster([claimOf('guests'), claimOf('members', 'guests'), claimOf('shoppers', 'members')]);
  expect(await startOf(claims(), renamed({ predecessor: 'members' }))).toBe('PredecessorUndecided');
  expect(await startOf(claims(), renamed({ predecessor: 'shoppers' }))).toContain('journal-vault-shoppers-0');
  const reverted = new MemoryCluster([claimOf('members', 'shoppers'), claimOf('shoppers', 'members')]);
  expect(await startOf(reverted, renamed({ predecessor: 'members' }))).toBe('PredecessorUndecided');
});

test('B8: a successor waits for the end of its predecessor and of its pod', async () => {
  for (const remaining of [vault, aPod()]) {
    const cluster = deletedShoppers();
    cluster.put(remaining);
    expect(await startOf(cluster, renamed({ predecessor: 'shoppers' }))).toBe('PredecessorRuns');
  }
});

test('B8: a new Vault needs no predecessor for a table that the deleted one never had', async () => {
  const honest = new WorldMasters(World.ready());
  const masters: VaultContext['masters'] = {
    getLeaf: async (key) => (key.startsWith('vault/') ? honest.leaf(key) : undefined),
    submit: (command) => honest.submit(command),
  };
  const domains = [{ name: 'grid.reading', usages: ['analytics'], classes: ['query'] }];
  expect(await startOf(deletedShoppers(), renamed({ domains }), { masters })).toBe('alone');
  expect(await startOf(deletedShoppers(), renamed(), { masters })).toBe('PredecessorUndecided');
});

test('what the API server refuses is said with its words', async () => {
  const cluster = new MemoryCluster();
  const error = new ApiError('Invalid', 422, 'StatefulSet "vault-shoppers" is invalid: spec');
  cluster.onRequest = refusing(error, ({ verb }) => verb === 'apply');
  await reconcile(cluster);
  const condition = {
    type: 'Ready',
    reason: 'ObjectRefused',
    message: expect.stringContaining('"vault-shoppers" is invalid: spec') as unknown,
  };
  expect(cluster.written('applyStatus')).toMatchObject([
    { status: { conditions: expect.arrayContaining([expect.objectContaining(condition) as unknown]) as unknown } },
  ]);
});

test.each([
  [0, 1, true],
  [1, 2, true],
  [1, 1, false],
  [2, 1, false],
])('C5: from %i waiting requests to %i, it is %s that an event tells', async (waitingRequests, waiting, tells) => {
  const healthOf = async () => ({ ...healthy, ready: true, reason: 'Serving', rules: { waiting, rules: [] } });
  expect((await told({ healthOf }, { waitingRequests })).includes('Normal ApprovalRequested')).toBe(tells);
});

test.each([
  [[], false],
  [['0x01'], true],
])('B4: with %j suspended, it is %s that an event warns', async (suspended, warns) => {
  const healthOf = async () => ({ ...healthy, ready: true, reason: 'Serving', suspended });
  expect((await told({ healthOf }, {})).includes('Warning SubmitterSuspended')).toBe(warns);
});

/** Reconciles a new or a running Vault whose rule allows `table`. */
const withRuleOn = async (table: object, { isRunning = false } = {}) => {
  const genesis = aGenesis();
  const world = isRunning ? World.ready(genesis) : new World(genesis);
  world.observe();
  const cluster = new MemoryCluster();
  const journal = { sequence: 1n, head: '' };
  const health = { ready: false, reason: 'Opening', message: '', publicKey: '', noiseKeyCommitment: '', journal };
  const context = { masters: new WorldMasters(world), healthOf: async () => (isRunning ? health : undefined) };
  const spec = VaultSpec.parse({ ...vault.spec, rules: [{ actor: world.address('roastery'), tables: [table] }] });
  await reconcile(cluster, context, { ...vault, metadata: { ...vault.metadata, uid: 'ab' }, spec });
  const { conditions } = statusIn(cluster);
  return {
    isMade: cluster.written('apply', 'create').length > 0,
    said: conditions?.find(({ reason }) => reason === 'RuleInvalid'),
  };
};

test.each([
  [{ name: 'retail.purchases' }, 'the group has no table retail.purchases. Did you mean retail.purchase?'],
  [{ name: 'retail.purchase', columns: ['age_gruop'] }, 'has no column age_gruop. Did you mean age_group?'],
  [{ name: 'retail.purchase', columns: ['age_group', '*'] }, 'has no column *. Correct or remove it.'],
])('C5: a rule on %j keeps a new Vault from starting, and a running one reports it', async (table, text) => {
  const message = expect.stringContaining(text);
  expect(await withRuleOn(table)).toMatchObject({ isMade: false, said: { type: 'Ready', message } });
  expect(await withRuleOn(table, { isRunning: true })).toMatchObject({
    isMade: true,
    said: { type: 'ManifestApplied', message },
  });
});

test("C5: a rule may name the person's column, a column and a canonical attribute", async () => {
  const columns = ['subject', 'age_group', 'purchase.day'];
  expect(await withRuleOn({ name: 'retail.purchase', columns })).toEqual({ isMade: true, said: undefined });
});

test.each([
  ['vault/', 'ff'],
  ['meta/', 'ff'],
  ['catalogue/', hex(encodeCanonical({}))],
  ['index/', 'ff'],
  ['index/', hex(encodeCanonical(['no address']))],
])('C5: a running Vault gets its new manifest, though the masters certify nonsense under %s', async (prefix, value) => {
  const honest = new WorldMasters(World.ready());
  const cluster = new MemoryCluster([aPod()]);
  const masters: VaultContext['masters'] = {
    getLeaf: async (key) => (key.startsWith(prefix) ? { ...honest.leaf('meta/')!, key, value } : honest.leaf(key)),
    submit: (command) => honest.submit(command),
  };
  const rules = [{ actor: `0x${'c'.repeat(64)}`, tables: [{ name: 'retail.purchase' }], until: '2020-01-01' }];
  const changed = { ...vault, spec: { ...vault.spec, actors: ['newcomer'], rules } };
  await Promise.allSettled([reconcile(cluster, { masters }, changed)]);
  const applied = cluster.written('apply');
  expect(applied.map(({ kind }) => kind)).toContain('StatefulSet');
  expect(JSON.stringify(applied)).toContain('2020-01-01');
  expect(JSON.stringify(applied)).not.toContain('no address');
});

test.each(['Forbidden', 'Internal', 'Timeout'] as const)(
  'C5: a running Vault is told its spec, though every write fails with %s',
  async (code) => {
    const declared: string[] = [];
    const cluster = new MemoryCluster([aPod()]);
    cluster.onRequest = refusing(new ApiError(code, 500, 'no'), ({ verb }) => verb === 'apply' || verb === 'create');
    const healthOf: VaultContext['healthOf'] = async (_, { declaration }) => void declared.push(declaration);
    await Promise.allSettled([reconcile(cluster, { healthOf })]);
    expect(declared).toEqual([expect.stringContaining('retail.purchase')]);
  },
);

const KMS = { encryption: { kms: { keyId: 'alias/vaults', region: 'eu-central-1' } } };
const mounting = (optional: boolean) => aPod({ spec: { volumes: [{ name: 'data-key', secret: { optional } }] } });
test.each([
  ['is new', '', {}, undefined, ['Secret', 'StatefulSet']],
  ['has a volume', 'data', {}, undefined, []],
  ['has only its journal left', 'journal', {}, undefined, []],
  ['comes from a backup', '', { backup: { restore: 'latest' } }, undefined, []],
  ['runs under a KMS', 'data', KMS, mounting(true), ['StatefulSet']],
  ['has yet to move to its KMS', 'data', KMS, mounting(false), []],
])('B8: the objects made for a Vault that lacks its Secret and %s', async (_, claim, more, pod, made) => {
  const cluster = new MemoryCluster(pod ? [pod] : []);
  if (claim) cluster.put(anObject('PersistentVolumeClaim', `${claim}-vault-shoppers-0`));
  await reconcile(cluster, {}, { ...vault, spec: VaultSpec.parse({ ...vault.spec, ...more }) });
  const written = cluster.written('create', 'apply').map(({ kind }) => kind);
  expect(written.filter((kind) => kind === 'Secret' || kind === 'StatefulSet')).toEqual(made);
});

const RUNNING = anObject('Pod', 'vault-shoppers-0', { status: { phase: 'Running' } }, { uid: 'p-uid' });
/** The Vault enforces whatever it is told. */
const enforcing =
  (wrappingKeyId = ''): VaultContext['healthOf'] =>
  async (_, { declaration }) => ({
    ready: true,
    reason: 'Serving',
    message: '',
    publicKey: '2'.repeat(64),
    noiseKeyCommitment: '3'.repeat(64),
    journal: { sequence: 1n, head: '1'.repeat(64) },
    specDigest: specDigest(JSON.parse(JSON.parse(declaration).spec)),
    wrappingKeyId,
  });
const reconcileRunning = async (written: Vault, more: Partial<VaultContext>, data = {}) => {
  const cluster = new MemoryCluster([RUNNING, aDataKey(data)]);
  await reconcile(cluster, more, written);
  return { applied: appliedKinds(cluster), status: JSON.stringify(statusIn(cluster)) };
};

const OWN_KEY = 'ab'.repeat(32);
const OTHER_KEY = 'cd'.repeat(32);
test.each([
  ['has its key', { key: btoa(`${OWN_KEY}\n`) }, true],
  ['is being rotated', { key: btoa(OTHER_KEY), previous: btoa(OWN_KEY) }, true],
  ['was overwritten', { key: btoa(OTHER_KEY) }, false],
  ['holds no key', { key: btoa('changeme') }, false],
])('B8: whether the agent may replace a pod whose Secret %s', async (_, data, mayReplace) => {
  for (const healthOf of [enforcing(wrappingKeyIdOf(OWN_KEY)), async () => undefined]) {
    const { applied, status } = await reconcileRunning(vault, { healthOf }, data);
    expect([applied.includes('StatefulSet'), status.includes('DataKeyMissing')]).toEqual([mayReplace, !mayReplace]);
  }
});

test("C5: the rules are not called enforced while the masters withhold a rule's name", async () => {
  const masters: VaultContext['masters'] = {
    getLeaf: (key) => (key.startsWith('index/') ? Promise.reject(new Error('silent')) : Promise.resolve(undefined)),
    submit: async () => ({ ok: true, height: 1n }),
  };
  const statusWith = async (actor: string) => {
    const ruled = { ...vault, spec: { ...vault.spec, rules: [{ actor }] } };
    return (await reconcileRunning(ruled, { masters, healthOf: enforcing() })).status;
  };
  expect(await statusWith(`0x${'c'.repeat(64)}`)).toContain('RulesEnforced');
  expect(await statusWith('newcomer')).not.toContain('RulesEnforced');
});

test('K6: a retired Vault leaves once its receipts are scored, keeps its pod, and can return', async () => {
  const world = World.ready(aGenesis());
  const cluster = new MemoryCluster();
  const enterprise = actorKey('alder');
  const record = () => world.state.must('vault', 'alder/shoppers');
  const { publicKey, noiseKeyCommitment, journal } = record();
  const seen = [];
  for (const retirement of ['scoring', 'leaving', 'holding', 'done', undefined] as const) {
    const spec = { ...vault.spec, enterprise: enterprise.address, retired: retirement !== undefined };
    const health = { ready: true, reason: 'Serving', message: '', publicKey, noiseKeyCommitment, journal };
    const payouts = { owed: '1.5', hasProofs: true, retirement };
    const healthOf = async () => ({ ...health, payouts, specDigest: specDigest(spec) });
    const context = { masters: new WorldMasters(world), genesisDigest: world.genesisDigest, enterprise, healthOf };
    await reconcile(cluster, context, { ...vault, metadata: { ...vault.metadata, uid: 'ab' }, spec });
    seen.push(`${statusIn(cluster).state} ${record().removedAt === undefined ? 'in' : 'out'}`);
    expect(statusIn(cluster)).toMatchObject({ owed: '1.5', hasProofs: true });
    expect(cluster.find('StatefulSet', 'vault-shoppers')).toBeDefined();
  }
  expect(seen).toEqual(['Retiring in', 'Retiring out', 'Retiring out', 'Retired out', 'Registering in']);
});

test('a status that the API server keeps refusing gives way to Unknown, in one write', async () => {
  const cluster = new MemoryCluster();
  await reconcile(cluster);
  const before = statusIn(cluster);
  cluster.onRequest = ({ verb, object }) => {
    const isUnknown = (object as Vault | undefined)?.status?.state === 'Unknown';
    if (verb === 'applyStatus' && !isUnknown) throw new ApiError('Invalid', 422, 'status.sources is too long');
  };
  const afterMinutes = (minutes: number) => {
    const context = contextOf(cluster, { now: () => minutes * 60_000 });
    return reconcileVault(context, cluster.find<Vault>('Vault', 'shoppers')!, new Map(), new AbortController().signal);
  };
  await expect(afterMinutes(1)).rejects.toThrow('too long');
  expect(statusIn(cluster)).toEqual(before);

  for (const minutes of [2, 3, 4]) await expect(afterMinutes(minutes)).rejects.toThrow('too long');
  expect(statusIn(cluster)).toMatchObject({ state: 'Unknown', lastHeartbeatTime: before.lastHeartbeatTime });
  expect(statusIn(cluster).conditions!.find(({ type }) => type === 'Ready')).toMatchObject({
    status: 'Unknown',
    reason: 'ReconcileFailing',
    message: expect.stringContaining('status.sources is too long'),
  });
  expect(cluster.written('applyStatus')).toHaveLength(2);

  cluster.onRequest = () => undefined;
  await afterMinutes(5);
  expect(statusIn(cluster).state).toBe(before.state);
});

const submitters = (count: number): string[] =>
  Array.from({ length: count }, (_, i) => `0x${String(i + 1).padStart(64, '0')}`);
const [ANN, BEN, CAT] = submitters(3);
/** Returns the spec that the running Vault is told to enforce, and its status. */
const declaredFor = async (spec: object, actorShareBasisPoints = 10_000) => {
  let declared: VaultSpec | undefined;
  const healthOf: VaultContext['healthOf'] = (address, signed, signal) => {
    declared = VaultSpec.parse(JSON.parse(JSON.parse(signed.declaration).spec));
    return enforcing()(address, signed, signal);
  };
  const { status } = await reconcileRunning(withSpec(spec), { healthOf, actorShareBasisPoints }, { key: 'a2V5' });
  return { declared: declared!, status };
};
const ruled = (actor: string | undefined, budgetPercent?: number) => ({ actor, budgetPercent });

test.each<[string, object, number, (number | undefined)[]]>([
  ['a lone submitter keeps all', { actors: [ANN] }, 10_000, [undefined]],
  ['so does one with two keys', { actors: [ANN, BEN], keyChanges: [{ from: ANN, to: BEN }] }, 10_000, [undefined]],
  ['a name that means nobody takes nothing', { actors: [ANN, 'nobody'] }, 10_000, [undefined]],
  ['two get a half each', { actors: [ANN, BEN] }, 10_000, [50, 50]],
  ['a rule without a share gets one', { actors: [ANN, BEN], rules: [ruled(CAT)] }, 10_000, [33, 33, 33]],
  ['a small share leaves the rest', { actors: [ANN], rules: [ruled(BEN, 20)] }, 10_000, [80, 20]],
  ['a large share leaves an equal one', { actors: [ANN], rules: [ruled(BEN, 100)] }, 10_000, [50, 100]],
  ['the owner may let each spend all', { rules: [ruled(ANN, 100), ruled(BEN, 100)] }, 10_000, [100, 100]],
  ["the policy's own share is enough", { actors: [ANN, BEN] }, 5000, [undefined, undefined]],
])('B4: of the budget, %s', async (_, spec, share, percents) => {
  const { declared } = await declaredFor(spec, share);
  expect(permittedActors(declared).map((actor) => ruleFor(declared, actor)?.budgetPercent)).toEqual(percents);
});

test('B4: submitters for whom no rule is left wait until the policy gives each a share', async () => {
  const actors = submitters(34);
  const { declared, status } = await declaredFor({ actors });
  expect(permittedActors(declared)).toEqual(actors.slice(0, 32));
  expect(status).toMatch(/the last 2 of spec.actors may not ask.*actorShareBasisPoints/);
  const voted = await declaredFor({ actors }, 1000);
  expect([voted.declared.actors, voted.status]).toEqual([actors, expect.not.stringContaining('may not ask')]);
});

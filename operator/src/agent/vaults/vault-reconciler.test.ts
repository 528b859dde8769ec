import { expect, test } from 'vitest';
import { encodeCanonical, hex } from '@scs/protocol/core';
import { specDigest, VaultSpec, wrappingKeyIdOf, type Vault } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { ApiError } from '../../kube/errors.ts';
import type { ObjectRef } from '../../kube/kinds.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { aConfig } from '../testing/a-config.ts';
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

const contextOf = (cluster: Partial<VaultContext['cluster']>, more: Partial<VaultContext> = {}): VaultContext => ({
  cluster: {
    get: async () => undefined,
    apply: async (object) => object,
    applyStatus: async (object) => object,
    create: async (object) => object,
    replace: async (object) => object,
    delete: async () => 'deleted',
    ...cluster,
  },
  masters: { getLeaf: async () => undefined, submit: async () => ({ ok: true, height: 1n }) },
  config: aConfig({ SCS_SUBJECT_RIGHTS: 'true' }),
  events: { record: () => undefined },
  enterprise: { address: vault.spec.enterprise, seed: '1'.repeat(64) },
  founders: [],
  genesisDigest: '0'.repeat(64),
  trustDigest: '1'.repeat(64),
  sizeBands: 4,
  now: () => 0,
  healthOf: async () => undefined,
  ...more,
});

test('the event of a new state says why it is in that state', async () => {
  const told: string[] = [];
  const context = contextOf(
    {},
    {
      events: { record: ({ reason }) => void told.push(reason) },
      enterprise: { address: `0x${'b'.repeat(64)}`, seed: '1'.repeat(64) },
    },
  );
  await reconcileVault(context, vault, new Map(), new AbortController().signal);
  expect(told).toEqual(['WrongEnterprise']);
});

const rights = { tlsSecret: 'cert', subjectKeys: true, auditorKeys: [] };
const ours = { metadata: { name: 'vault-shoppers-rights', uid: 's-uid', ownerReferences: [{ uid: 'v-uid' }] } };
test.each([
  ['gone from the manifest', undefined, ours, ['vault-shoppers-rights s-uid']],
  ['in the manifest', rights, ours, []],
  ['never made', undefined, undefined, []],
  [
    "somebody else's of that name",
    undefined,
    { metadata: { ...ours.metadata, ownerReferences: [{ uid: 'other' }] } },
    [],
  ],
])('C4: a Service for subjects, its rights %s', async (_, asked, found, deleted) => {
  const applied: string[] = [];
  const gone: string[] = [];
  const context = contextOf({
    get: async <T>({ kind }: ObjectRef) => (kind.kind === 'Service' ? (found as T | undefined) : undefined),
    apply: async (object) => (applied.push(object.metadata?.name ?? ''), object),
    delete: async ({ name }, options) => (gone.push(`${name} ${options?.uid}`), 'deleted'),
  });
  const spec = { ...vault.spec, ...(asked && { rights: asked }) };
  await reconcileVault(context, { ...vault, spec }, new Map(), new AbortController().signal);
  expect(gone).toEqual(deleted);
  expect(applied.includes('vault-shoppers-rights')).toBe(asked !== undefined);
});

const keyOwnedBy = (...ownerReferences: object[]) => ({
  metadata: { name: 'vault-shoppers-data-key', namespace: 'alder', resourceVersion: '7', ownerReferences },
  data: { key: 'a2V5' },
});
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
  const written: KubeObject[] = [];
  const context = contextOf({
    get: async <T>({ kind }: ObjectRef) => (kind.kind === 'Secret' ? (keyOwnedBy(...owners) as T) : undefined),
    replace: async (object) => (written.push(object), object),
  });
  await reconcileVault(context, vault, new Map(), new AbortController().signal);
  expect(written).toEqual(replaced.map((left) => ({ apiVersion: 'v1', kind: 'Secret', ...keyOwnedBy(...left) })));
});

test('an agent that may not change the owners of a data key says what to run, and goes on', async () => {
  const told: string[] = [];
  const applied: string[] = [];
  const context = contextOf(
    {
      get: async <T>({ kind }: ObjectRef) => (kind.kind === 'Secret' ? (keyOwnedBy(byVault) as T) : undefined),
      replace: () =>
        Promise.reject(new ApiError('Forbidden', 403, 'cannot set an ownerRef on a resource you cannot delete')),
      apply: async (object) => (applied.push(object.kind ?? ''), object),
    },
    { events: { record: ({ type, reason, note }) => void told.push(`${type} ${reason} ${note}`) } },
  );
  await reconcileVault(context, vault, new Map(), new AbortController().signal);
  expect(told[0]).toMatch(/^Warning DataKeyOwned .*kubectl -n alder patch secret vault-shoppers-data-key/);
  expect(applied).toContain('StatefulSet');
});

const told = async (
  context: Partial<VaultContext>,
  status: NonNullable<Vault['status']>,
): Promise<readonly string[]> => {
  const events: string[] = [];
  const record: VaultContext['events']['record'] = ({ type, reason }) => void events.push(`${type} ${reason}`);
  await reconcileVault(
    contextOf({}, { events: { record }, ...context }),
    { ...vault, status },
    new Map(),
    new AbortController().signal,
  );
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

test("B8: a quota that refuses the journal's default claim does not stop the Vault, and the status says what it lacks", async () => {
  const applied: string[] = [];
  const statuses: Vault['status'][] = [];
  const context = contextOf({
    create: async (object) => {
      if (object.kind === 'PersistentVolumeClaim') throw new ApiError('Forbidden', 403, 'exceeded quota');
      return object;
    },
    apply: async (object) => (applied.push(object.kind ?? ''), object),
    applyStatus: async (object) => (statuses.push((object as Partial<Vault>).status), object),
  });
  await reconcileVault(context, vault, new Map(), new AbortController().signal);
  expect(applied).toContain('StatefulSet');
  expect(statuses[0]!.conditions!.map(({ reason }) => reason)).toEqual(
    expect.arrayContaining(['LocalOnly', 'ClaimRefused']),
  );
});

test('what the API server refuses is said with its words', async () => {
  const statuses: KubeObject[] = [];
  const context = contextOf({
    apply: () => Promise.reject(new ApiError('Invalid', 422, 'StatefulSet "vault-shoppers" is invalid: spec')),
    applyStatus: async (object) => (statuses.push(object), object),
  });
  await reconcileVault(context, vault, new Map(), new AbortController().signal);
  const condition = {
    type: 'Ready',
    reason: 'ObjectRefused',
    message: expect.stringContaining('"vault-shoppers" is invalid: spec') as unknown,
  };
  expect(statuses).toMatchObject([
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
const withRuleOn = async (table: object, { protocolVersion = 6, isRunning = false } = {}) => {
  const genesis = aGenesis({ protocolVersion });
  const world = isRunning ? World.ready(genesis) : new World(genesis);
  world.observe();
  const made: KubeObject[] = [];
  const statuses: KubeObject[] = [];
  const journal = { sequence: 1n, head: '' };
  const health = { ready: false, reason: 'Opening', message: '', publicKey: '', noiseKeyCommitment: '', journal };
  const context = contextOf(
    {
      apply: async (object) => (made.push(object), object),
      create: async (object) => (made.push(object), object),
      applyStatus: async (object) => (statuses.push(object), object),
    },
    { masters: new WorldMasters(world), healthOf: async () => (isRunning ? health : undefined) },
  );
  const spec = VaultSpec.parse({ ...vault.spec, rules: [{ actor: world.address('roastery'), tables: [table] }] });
  await reconcileVault(context, { ...vault, spec }, new Map(), new AbortController().signal);
  const conditions = (statuses[0] as Vault).status?.conditions;
  return { isMade: made.length > 0, said: conditions?.find(({ reason }) => reason === 'RuleInvalid') };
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
  expect(await withRuleOn(table, { protocolVersion: 5 })).toMatchObject({ isMade: true });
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
  const applied: KubeObject[] = [];
  const context = contextOf(
    {
      get: async <T>({ kind }: ObjectRef) => (kind.kind === 'Pod' ? ({ metadata: {} } as T) : undefined),
      apply: async (object) => (applied.push(object), object),
    },
    {
      masters: {
        getLeaf: async (key) => (key.startsWith(prefix) ? { ...honest.leaf('meta/')!, key, value } : honest.leaf(key)),
        submit: (command) => honest.submit(command),
      },
    },
  );
  const rules = [{ actor: `0x${'c'.repeat(64)}`, tables: [{ name: 'retail.purchase' }], until: '2020-01-01' }];
  const changed = { ...vault, spec: { ...vault.spec, actors: ['newcomer'], rules } };
  await Promise.allSettled([reconcileVault(context, changed, new Map(), new AbortController().signal)]);
  expect(applied.map(({ kind }) => kind)).toContain('StatefulSet');
  expect(JSON.stringify(applied)).toContain('2020-01-01');
  expect(JSON.stringify(applied)).not.toContain('no address');
});

test.each(['Forbidden', 'Internal', 'Timeout'] as const)(
  'C5: a running Vault is told its spec, though every write fails with %s',
  async (code) => {
    const declared: string[] = [];
    const refuse = () => Promise.reject(new ApiError(code, 500, 'no'));
    const get = async <T>({ kind }: ObjectRef) => (kind.kind === 'Pod' ? ({ metadata: {} } as T) : undefined);
    const healthOf: VaultContext['healthOf'] = async (_, { declaration }) => void declared.push(declaration);
    const context = contextOf({ get, apply: refuse, create: refuse }, { healthOf });
    await Promise.allSettled([reconcileVault(context, vault, new Map(), new AbortController().signal)]);
    expect(declared).toEqual([expect.stringContaining('retail.purchase')]);
  },
);

const KMS = { encryption: { kms: { keyId: 'alias/vaults', region: 'eu-central-1' } } };
const mounting = (optional: boolean) => ({
  metadata: {},
  spec: { volumes: [{ name: 'data-key', secret: { optional } }] },
});
test.each([
  ['is new', '', {}, undefined, ['Secret', 'StatefulSet']],
  ['has a volume', 'data', {}, undefined, []],
  ['has only its journal left', 'journal', {}, undefined, []],
  ['comes from a backup', '', { backup: { restore: 'latest' } }, undefined, []],
  ['runs under a KMS', 'data', KMS, mounting(true), ['StatefulSet']],
  ['has yet to move to its KMS', 'data', KMS, mounting(false), []],
])('B8: the objects made for a Vault that lacks its Secret and %s', async (_, claim, more, pod, made) => {
  const found: Record<string, unknown> = { [`${claim}-vault-shoppers-0`]: { metadata: {} }, 'vault-shoppers-0': pod };
  const written: unknown[] = [];
  const write = async <T extends KubeObject>(object: T) => (written.push(object.kind), object);
  const context = contextOf({ get: async <T>({ name }: ObjectRef) => found[name] as T, create: write, apply: write });
  const spec = VaultSpec.parse({ ...vault.spec, ...more });
  await reconcileVault(context, { ...vault, spec }, new Map(), new AbortController().signal);
  expect(written.filter((kind) => kind === 'Secret' || kind === 'StatefulSet')).toEqual(made);
});

const RUNNING = { metadata: { uid: 'p-uid' }, status: { phase: 'Running' } };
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
  const found: Record<string, unknown> = { Pod: RUNNING, Secret: { metadata: {}, data } };
  const applied: unknown[] = [];
  const statuses: unknown[] = [];
  const cluster: Partial<VaultContext['cluster']> = {
    get: async <T>({ kind }: ObjectRef) => found[kind.kind] as T,
    apply: async (object) => (applied.push(object.kind), object),
    applyStatus: async (object) => (statuses.push(object), object),
  };
  await reconcileVault(contextOf(cluster, more), written, new Map(), new AbortController().signal);
  return { applied, status: JSON.stringify(statuses) };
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

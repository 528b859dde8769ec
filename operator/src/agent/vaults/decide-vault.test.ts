import { expect, test } from 'vitest';
import { OwnAttribute } from '@scs/protocol/catalogue';
import type { VaultRecord } from '@scs/protocol/log';
import { specDigest, VaultSpec, type Vault } from '@scs/protocol/resources';
import { decideVault } from './decide-vault.ts';
import type { VaultHealth, VaultInput } from './vault-input.ts';
import { sourcesDigest } from './objects/source-objects.ts';

const enterprise = `0x${'a'.repeat(64)}`;
const head = { sequence: 3n, head: '1'.repeat(64) };
const vault: Vault = {
  apiVersion: 'scp.symphony.foundation/v1alpha1',
  kind: 'Vault',
  metadata: { name: 'shoppers', namespace: 'alder', uid: 'v-uid', generation: 2 },
  spec: {
    enterprise,
    domains: [{ name: 'retail.purchase', usages: ['marketing'], classes: ['query'] }],
    actors: [],
    sizeBand: 1,
    measurements: [],
    limits: [],
    storage: { size: '1Gi' },
    resources: { memoryMiB: 2048, scratchMiB: 256 },
    sources: [],
    attributes: [],
    quotas: [],
  },
};
const health: VaultHealth = {
  ready: true,
  reason: '',
  message: '',
  publicKey: '2'.repeat(64),
  noiseKeyCommitment: '3'.repeat(64),
  journal: head,
  specDigest: specDigest(vault.spec),
};
const offer = {
  vault: 'alder/shoppers',
  uid: 'v-uid',
  enterprise,
  publicKey: health.publicKey,
  noiseKeyCommitment: health.noiseKeyCommitment,
  domains: vault.spec.domains,
  actors: [],
  sizeBand: 1,
  revision: 2,
  journal: head,
};
const certified: VaultRecord = { ...offer, registeredAt: 7n };
const podWith = (container: object, conditions: object[] = []) => ({
  metadata: { name: 'vault-shoppers-0' },
  status: {
    phase: 'Running',
    conditions,
    containerStatuses: [{ name: 'vault', ready: false, restartCount: 3, ...container }],
  },
});
const refused = { terminated: { exitCode: 1, reason: 'Error', message: 'KeyRefused: put the right key there' } };
const crashing = podWith({
  state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 5m0s' } },
  lastState: refused,
});
const again = podWith({ state: { running: {} }, lastState: refused });
const greedy = podWith({ state: { running: {} }, lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } } });
const homeless = podWith({}, [
  { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no volume' },
]);
const decide = (input: Partial<VaultInput>, now = 0) =>
  decideVault(
    {
      vault,
      enterprise,
      pod: undefined,
      health,
      certified: undefined,
      mastersReachable: true,
      refusal: undefined,
      subjectRights: false,
      hasCertificate: true,
      ...input,
    },
    now,
  );

test.each`
  rule    | what                                      | input                                                                                          | state             | reason                  | registers
  ${'C5'} | ${'a ready Vault is registered'}          | ${{}}                                                                                          | ${'Registering'}  | ${'Registering'}        | ${true}
  ${'C5'} | ${'once certified, it serves'}            | ${{ certified }}                                                                               | ${'Ready'}        | ${'Registered'}         | ${false}
  ${'C5'} | ${'a changed manifest is registered'}     | ${{ certified: { ...certified, revision: 1 } }}                                                | ${'Registering'}  | ${'Registering'}        | ${true}
  ${'B1'} | ${'removed, it is registered again'}      | ${{ certified: { ...certified, removedAt: 9n } }}                                              | ${'Registering'}  | ${'Registering'}        | ${true}
  ${'B8'} | ${'a moved journal is no new offer'}      | ${{ certified: { ...certified, journal: { ...head, sequence: 9n } } }}                         | ${'Ready'}        | ${'Registered'}         | ${false}
  ${'N3'} | ${'another enterprise in the spec'}       | ${{ enterprise: `0x${'b'.repeat(64)}` }}                                                       | ${'Degraded'}     | ${'WrongEnterprise'}    | ${false}
  ${'N1'} | ${'masters away: it says so'}             | ${{ mastersReachable: false }}                                                                 | ${'Degraded'}     | ${'MastersUnavailable'} | ${false}
  ${'N1'} | ${'a read-only group: it says so'}        | ${{ certified, mastersReadOnly: true }}                                                        | ${'Degraded'}     | ${'MastersReadOnly'}    | ${false}
  ${'B8'} | ${'importing: not registered yet'}        | ${{ health: { ...health, ready: false, reason: 'Importing', message: 'x' } }}                  | ${'Importing'}    | ${'Importing'}          | ${false}
  ${'C5'} | ${'full: it was registered'}              | ${{ certified, health: { ...health, ready: false, reason: 'StorageFull', message: 'x' } }}     | ${'Degraded'}     | ${'StorageFull'}        | ${false}
  ${'B8'} | ${'an older copy is no import'}           | ${{ health: { ...health, ready: false, reason: 'JournalBehind', message: 'x' } }}              | ${'Degraded'}     | ${'JournalBehind'}      | ${false}
  ${'C5'} | ${'it serves, a source loads'}            | ${{ certified, health: { ...health, reason: 'Importing' } }}                                   | ${'Ready'}        | ${'Registered'}         | ${false}
  ${'C5'} | ${'it serves, a source fails'}            | ${{ certified, health: { ...health, reason: 'SourceFailed' } }}                                | ${'Degraded'}     | ${'SourceFailed'}       | ${false}
  ${'C5'} | ${'it serves, no backup succeeds'}        | ${{ certified, health: { ...health, reason: 'BackupFailed' } }}                                | ${'Degraded'}     | ${'BackupFailed'}       | ${false}
  ${'C5'} | ${'a new manifest waits for its sources'} | ${{ certified: { ...certified, revision: 1 }, health: { ...health, reason: 'SourceFailed' } }} | ${'Degraded'}     | ${'SourceFailed'}       | ${false}
  ${'T6'} | ${'refused: the reason is shown'}         | ${{ refusal: { code: 'DomainFull', message: 'x' } }}                                           | ${'Degraded'}     | ${'DomainFull'}         | ${true}
  ${'T6'} | ${'it stopped, and said why'}             | ${{ health: undefined, pod: crashing }}                                                        | ${'Degraded'}     | ${'KeyRefused'}         | ${false}
  ${'T6'} | ${'it starts again, and may stop again'}  | ${{ health: undefined, pod: again }}                                                           | ${'Degraded'}     | ${'KeyRefused'}         | ${false}
  ${'C5'} | ${'it took too much memory'}              | ${{ health: undefined, pod: greedy }}                                                          | ${'Degraded'}     | ${'OOMKilled'}          | ${false}
  ${'C5'} | ${'no node takes it yet'}                 | ${{ health: undefined, pod: homeless }}                                                        | ${'Provisioning'} | ${'Unschedulable'}      | ${false}
  ${'C5'} | ${'Kubernetes refuses its objects'}       | ${{ health: undefined, unapplied: { reason: 'ObjectRefused', message: 'x' } }}                 | ${'Degraded'}     | ${'ObjectRefused'}      | ${false}
  ${'B1'} | ${'its domain is full: not after hours'}  | ${{ health: undefined, refusalAhead: { reason: 'DomainFull', message: 'x' } }}                 | ${'Degraded'}     | ${'DomainFull'}         | ${false}
  ${'C5'} | ${'a registered one that restarts'}       | ${{ health: undefined, certified }}                                                            | ${'Degraded'}     | ${'Starting'}           | ${false}
  ${'C5'} | ${'no answer yet'}                        | ${{ health: undefined }}                                                                       | ${'Provisioning'} | ${'Starting'}           | ${false}
`('$rule: $what', ({ input, state, reason, registers }) => {
  const { status, register } = decide(input);
  expect([
    status.state,
    status.conditions?.find(({ type }) => type === 'Ready')?.reason,
    register !== undefined,
  ]).toEqual([state, reason, registers]);
});

test.each<[string, Partial<VaultRecord>]>([
  ['a Vault that was deleted and made again under its name', { uid: 'old-uid' }],
  ['one whose manifest was changed since', { actors: [enterprise] }],
  ['one that somebody with a stolen key registered otherwise', { publicKey: '9'.repeat(64) }],
])('%s takes a revision above the one that is decided, whatever its generation', (_, was) =>
  expect(decide({ certified: { ...certified, ...was, revision: 9 } }).register?.revision).toBe(10),
);
test('a read-only group may be starting, so the owner reports it only if it lasts', () =>
  expect(decide({ mastersReadOnly: true }).status.conditions?.find(({ type }) => type === 'Ready')?.message).toMatch(
    /starting\. If this lasts, tell/,
  ));
test('a revision above the generation is no reason to register again', () =>
  expect(decide({ certified: { ...certified, revision: 9 } }).register).toBeUndefined());

test('A4, J2: a Vault that allows joins says what its partners could read', () => {
  const matching = { identifiers: ['person.email'], partners: ['birch/shoppers'], hosts: ['cedar'] };
  const said = (simulated: boolean, spec: Vault['spec']) =>
    decide({ simulated, vault: { ...vault, spec } }).status.conditions?.find(({ type }) => type === 'JoinsPrivate');
  expect(said(true, { ...vault.spec, matching })).toMatchObject({
    status: 'False',
    message: expect.stringContaining('which named people') as unknown,
  });
  expect([said(false, { ...vault.spec, matching }), said(true, vault.spec)]).toEqual([undefined, undefined]);
  const atPartner = (neutralHost: boolean) =>
    said(false, { ...vault.spec, matching: { ...matching, hosts: ['birch'], neutralHost } })?.reason;
  expect([atPartner(false), atPartner(true)]).toEqual(['PartnerHosts', undefined]);
});

test('a source that differs from its records is a condition, until it is repaired', () => {
  const statusWith = (differs: string | undefined, status?: Vault['status']) => {
    const sources = [{ name: 'tills', state: 'Current' as const, ...(differs && { differs }) }];
    const reported = { ...health, sources: { digest: sourcesDigest(vault), sources } };
    return decide({ vault: { ...vault, ...(status && { status }) }, health: reported, certified }).status;
  };
  const differing = statusWith('rows are gone');
  expect(differing.state).toBe('Ready');
  expect(differing.conditions).toContainEqual(
    expect.objectContaining({ type: 'SourcesMatch', status: 'False', message: 'tills: rows are gone.' }),
  );
  expect(statusWith(undefined, differing).conditions?.map(({ type }) => type)).not.toContain('SourcesMatch');
});

test('B8: says where the journal is', () => {
  const reason = (spec: Vault['spec']) =>
    decide({ vault: { ...vault, spec } }).status.conditions?.find(({ type }) => type === 'JournalCopied')?.reason;
  expect(reason(vault.spec)).toBe('LocalOnly');
  expect(reason({ ...vault.spec, journal: { volumeClaim: 'far-away', lost: false } })).toBe('SecondVolume');
});

test.each`
  asked    | allowed  | status       | reason
  ${false} | ${true}  | ${undefined} | ${undefined}
  ${true}  | ${false} | ${'False'}   | ${'NotAllowed'}
  ${true}  | ${true}  | ${'True'}    | ${'Configured'}
`(
  'C4: rights asked $asked and allowed $allowed: $reason',
  ({ asked, allowed, status, reason }: Record<string, unknown>) => {
    const rights = { tlsSecret: 'cert', subjectKeys: true, auditorKeys: [] };
    const withRights = asked === true ? { ...vault, spec: { ...vault.spec, rights } } : vault;
    const { conditions } = decide({ vault: withRights, subjectRights: allowed === true }).status;
    const condition = conditions?.find(({ type }) => type === 'SubjectsServed');
    expect([condition?.status, condition?.reason]).toEqual([status, reason]);
  },
);

test('C4: without its certificate nobody is served, and the condition says which Secret', () => {
  const rights = { tlsSecret: 'cert', subjectKeys: true, auditorKeys: [] };
  const { status } = decide({
    vault: { ...vault, spec: { ...vault.spec, rights } },
    subjectRights: true,
    hasCertificate: false,
  });
  const message = expect.stringContaining('Secret cert') as unknown;
  expect(status.conditions).toContainEqual(
    expect.objectContaining({ type: 'SubjectsServed', status: 'False', reason: 'CertificateMissing', message }),
  );
});

test('C4: nothing is said of subjects any more once the manifest asks no longer', () => {
  const rights = { tlsSecret: 'cert', subjectKeys: true, auditorKeys: [] };
  const { status } = decide({ vault: { ...vault, spec: { ...vault.spec, rights } }, subjectRights: true });
  const { conditions } = decide({ vault: { ...vault, status }, subjectRights: true }).status;
  expect(conditions?.map(({ type }) => type)).toEqual([
    'JournalCopied',
    'Ready',
    'Reconciling',
    'Restorable',
    'RulesEnforced',
  ]);
});

test('S3: local attributes are shown and offered; a change of them is a new revision', () => {
  const one = { domain: 'retail.purchase', name: 'STORE_ID', type: 'integer', coverage: 'most' } as const;
  const first = decide({ health: { ...health, localAttributes: [one] } });
  expect([first.status.localAttributes, first.register?.localAttributes, first.register?.revision]).toEqual([
    [one],
    [one],
    2,
  ]);
  const known: VaultRecord = { ...certified, localAttributes: [one] };
  expect(decide({ health: { ...health, localAttributes: [one] }, certified: known }).register).toBeUndefined();
  const changed = decide({ health: { ...health, localAttributes: [{ ...one, coverage: 'some' }] }, certified: known });
  expect(changed.register).toMatchObject({ revision: 3, localAttributes: [{ coverage: 'some' }] });
  expect(decide({ certified: known }).register).toMatchObject({ revision: 3 });
});

test('S3: what the manifest promotes goes into the offer', () => {
  const attributes = [
    OwnAttribute.parse({
      name: 'is_big',
      domain: 'retail.purchase',
      local: 'ID',
      type: 'string',
      kind: 'boolean',
      values: ['1'],
    }),
  ];
  expect(decide({ vault: { ...vault, spec: { ...vault.spec, attributes } } }).register).toMatchObject({ attributes });
  expect(decide({}).register).not.toHaveProperty('attributes');
});

test('C5: what the manifest narrows goes into the offer, in whole micro-rho', () => {
  const limits: Vault['spec']['limits'] = [
    { usage: 'marketing', microRho: '124999.9', replenishEvery: 2 },
    { usage: 'analytics' },
  ];
  expect(decide({ vault: { ...vault, spec: { ...vault.spec, limits } } }).register?.limits).toEqual([
    { usage: 'marketing', microRho: 124_999n, replenishEvery: 2 },
    { usage: 'analytics' },
  ]);
});

test('what of the manifest has no effect is said while it is so, and does not hide that the Vault serves', () => {
  const unapplied = { reason: 'SecretMissing', message: 'x' };
  const first = decide({ certified, unapplied }).status;
  expect([first.state, first.conditions?.map(({ type, reason }) => `${type} ${reason}`)]).toEqual([
    'Ready',
    [
      'JournalCopied LocalOnly',
      'ManifestApplied SecretMissing',
      'Ready Registered',
      'Restorable LocalOnly',
      'RulesEnforced DigestMatches',
    ],
  ]);
  const { conditions } = decide({ certified, vault: { ...vault, status: first } }).status;
  expect(conditions?.map(({ type }) => type)).toEqual(['JournalCopied', 'Ready', 'Restorable', 'RulesEnforced']);
});

const NOON = '2026-01-02T12:00:00Z';
const backedUp: Vault = { ...vault, spec: { ...vault.spec, backup: { everyHours: 24, keep: 7 } } };
const optedOut: Vault = { ...vault, spec: { ...vault.spec, backup: { enabled: false, everyHours: 24, keep: 7 } } };
const wasBackedUp: Vault = { ...backedUp, status: { lastBackupTime: NOON } };
test.each([
  ['no spec.backup', { vault }, 'True BackedUp', NOON],
  ['backups turned off', { vault: optedOut }, 'False BackupNotConfigured', undefined],
  ['no copy of the journal', { hasJournalClaim: false }, 'False LocalOnly', NOON],
  ['no backup yet', { health: { ...health, lastBackupTime: '' } }, 'False BackupMissing', undefined],
  [
    'backups that vanished',
    { vault: wasBackedUp, health: { ...health, lastBackupTime: '' } },
    'False BackupMissing',
    undefined,
  ],
  ["backups that can't be listed", { vault: wasBackedUp, health }, 'Unknown BackupsUnknown', NOON],
  [
    'a lost journal',
    { health: { ...health, lastBackupTime: NOON, ready: false, reason: 'JournalLost' } },
    'False JournalLost',
    NOON,
  ],
  ['a backup', {}, 'True BackedUp', NOON],
  ['a backup, and the Vault is down', { vault: wasBackedUp, health: undefined }, 'True BackedUp', NOON],
])('B8: whether a Vault with %s can be restored', (_, input, said, time) => {
  const { status } = decide({
    vault: backedUp,
    hasJournalClaim: true,
    health: { ...health, lastBackupTime: NOON },
    ...input,
  });
  const condition = status.conditions!.find(({ type }) => type === 'Restorable')!;
  expect([`${condition.status} ${condition.reason}`, status.lastBackupTime]).toEqual([said, time]);
  expect(condition.message.includes(NOON)).toBe(time !== undefined);
});

test('B8: a Vault whose journal was declared lost is not said to serve tasks', () => {
  expect(decide({ certified, health: { ...health, reason: 'JournalDeclaredLost' } }).status.state).toBe('Degraded');
});

test.each([
  ['1969-12-31T23:59:30Z', '1969-12-31T23:59:30Z'],
  ['1969-12-31T23:59:00Z', '1970-01-01T00:00:00Z'],
])('the heartbeat of %s becomes %s', (lastHeartbeatTime, next) => {
  expect(decide({ vault: { ...vault, status: { lastHeartbeatTime } } }).status.lastHeartbeatTime).toBe(next);
});

test('C5: the offer names the allowed programs and the period', () => {
  const stated = { programs: { allow: 'all' as const }, period: { first: '2017-01-01', last: '2017-12-31' } };
  const { register } = decide({ vault: { ...vault, spec: { ...vault.spec, ...stated } }, health, certified });
  expect([register?.programs, register?.period]).toEqual(['all', stated.period]);
});

test('a Vault that runs and is not heard leads to DNS', () => {
  const pod = { metadata: { name: 'vault-shoppers-0' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } };
  const { status } = decide({ health: undefined, pod });
  expect(status.conditions?.find(({ type }) => type === 'Ready')?.message).toContain('networkPolicy.dns');
});

test('C5: a rule permits its actor, and news for it are offered while the Vault stays Ready', () => {
  const actor = `0x${'b'.repeat(64)}`;
  const rules = [{ actor, sealed: 'bmV3' }];
  const input: VaultInput = {
    vault: { ...vault, spec: { ...vault.spec, rules: [{ actor, statements: 'approved' }] } },
    enterprise,
    pod: undefined,
    health: { ...health, rules: { waiting: 2, rules } },
    certified: { ...certified, actors: [actor] },
    mastersReachable: true,
    refusal: undefined,
    subjectRights: false,
    hasCertificate: false,
  };
  const enforcing = { ...input.health!, specDigest: specDigest(input.vault.spec) };
  const { status, register } = decideVault({ ...input, health: enforcing }, 0);
  expect(register).toMatchObject({ actors: [actor], rules, revision: 3 });
  expect(status).toMatchObject({ state: 'Ready', waitingRequests: 2 });
  expect(status.conditions).toContainEqual(expect.objectContaining({ status: 'False', reason: 'ApprovalRequested' }));
  expect(decideVault({ ...input, certified: { ...register!, registeredAt: 8n } }, 0).register).toBeUndefined();
});

test('S1: a Vault with changed tables stays Ready and tells its owner', () => {
  const awaited = ['retail.purchase.store'];
  const tables = { isChangeWaiting: true, unsupplied: { 'retail.purchase': awaited }, awaited };
  const { status, register } = decide({ certified, health: { ...health, tables } });
  const messageOf = (type: string) => status.conditions?.find((one) => one.type === type)?.message;
  expect(status.state).toBe('Ready');
  expect(messageOf('TablesAccepted')).toContain('vault accept shoppers -n alder');
  expect(messageOf('ColumnsSupplied')).toContain('does not supply retail.purchase.store');
  expect(register?.domains[0]?.unsupplied).toEqual(awaited);
});

test("a Vault's offer names the columns that its imports clamp", () => {
  const outside = { clamped: ['spend'], dropped: [] };
  const tables = { isChangeWaiting: false, unsupplied: {}, awaited: [], outside: { 'retail.purchase': outside } };
  const { status, register } = decide({ certified, health: { ...health, tables } });
  expect(status.state).toBe('Ready');
  expect(register?.domains[0]?.outside).toEqual(outside);
});

const permitting = { ...vault, spec: VaultSpec.parse({ ...vault.spec, actors: [enterprise] }) };
const unapplied = { reason: 'ObjectRefused', message: 'A label is missing.' };
const ENFORCING = { specDigest: specDigest(permitting.spec) };
const OLD_SOURCES = { ...ENFORCING, sources: { digest: '0'.repeat(64), sources: [] } };

test.each<[string, Partial<VaultHealth>, Partial<VaultInput>, string]>([
  ['enforces the spec, beside a refused object', ENFORCING, { unapplied }, 'Registered'],
  ['enforces another spec', {}, {}, 'ApplyingManifest'],
  ['enforces another spec, and may not restart', {}, { unapplied }, 'ManifestNotApplied'],
  ['refuses Tasks', { specDigest: '', specProblem: 'x' }, {}, 'ManifestNotApplied'],
  ['has other sources', OLD_SOURCES, {}, 'Importing'],
  ['will not get its sources', OLD_SOURCES, { unapplied }, 'ObjectRefused'],
  ['reports no digest', { specDigest: undefined }, {}, 'VaultOutdated'],
])('C5: the status of a registered Vault that %s', (_, report, input, reason) => {
  const { status, register } = decide({
    vault: permitting,
    certified: { ...certified, actors: [enterprise] },
    health: { ...health, ...report },
    ...input,
  });
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  expect(ready).toMatchObject({ reason, status: reason === 'Registered' ? 'True' : 'False' });
  expect(register?.actors).toEqual(reason === 'VaultOutdated' ? [] : undefined);
});

test('C5: a declined entry shows in a condition, and an invalid one or a replaced key in Ready', () => {
  const approvals = [{ name: 'ages', state: 'Declined' as const }];
  const { status } = decide({ certified, health: { ...health, rules: { waiting: 0, rules: [], approvals } } });
  expect(status).toMatchObject({ state: 'Ready', approvals });
  expect(status.conditions).toContainEqual(expect.objectContaining({ type: 'ApprovalsInForce', status: 'False' }));
  for (const reason of ['ApprovalEntryInvalid', 'KeyReplaced'])
    expect(decide({ certified, health: { ...health, reason } }).status.state).toBe('Degraded');
});

test.each([
  [true, 'Degraded'],
  [false, 'Ready'],
])("enclaves that don't start have a condition; if that stops Tasks is %s, the Vault is %s", (stopsTasks, state) => {
  const { status } = decide({ health, certified, enclaves: { reason: 'PodMutated', message: 'Why.', stopsTasks } });
  expect(status.state).toBe(state);
  expect(status.conditions).toContainEqual(
    expect.objectContaining({ type: 'EnclavesStart', status: 'False', reason: 'PodMutated' }),
  );
});

const failingWith = (message: string) => ({ health: { ...health, ready: false, reason: 'SourceFailed', message } });
const readinessIn = ({ conditions = [] }: NonNullable<Vault['status']>): string =>
  conditions
    .flatMap(({ type, status }) => (/^(Ready|Reconciling|Stalled)$/.test(type) && status === 'True' ? type : []))
    .join();

test.each<[string, string, string, object]>([
  ['serves', 'Ready', 'Ready', { certified }],
  ['restarts', 'Reconciling', 'Reconciling', { health: undefined, certified }],
  ['imports', 'Reconciling', 'Reconciling', { health: { ...health, ready: false, reason: 'Importing' } }],
  ['has a bad file', 'Stalled', 'Stalled', failingWith('ValueInvalid: a.csv')],
  ['has the wrong key', 'Stalled', 'Stalled', { health: undefined, pod: crashing }],
  ["can't reach its source", 'Reconciling', 'Stalled', failingWith('SourceUnavailable: db')],
  ["can't reach the masters", 'Reconciling', 'Stalled', { mastersReachable: false }],
])('a Vault that %s is %s, and %s after an hour', (_, atFirst, later, input) => {
  const first = decide(input).status;
  const second = decide({ ...input, vault: { ...vault, status: first } }, 3_600_000).status;
  const third = decide({ ...input, vault: { ...vault, status: second } }, 3_601_000).status;
  const recovered = decide({ certified, vault: { ...vault, status: third } }).status;
  expect([first, second, third, recovered].map(readinessIn)).toEqual([atFirst, later, later, 'Ready']);
});

test('N9: the status shows an open recovery, also if no master serves records', () => {
  const shown = (input: Parameters<typeof decide>[0]) =>
    decide(input).status.conditions?.find(({ type }) => type === 'MastersUncontested');
  expect(shown({ mastersReachable: false, recoveryRipensAt: 86_400 })).toMatchObject({
    status: 'False',
    reason: 'RecoveryOpen',
    message: expect.stringContaining('1970-01-02'),
  });
  expect(shown({ certified })).toBeUndefined();
});

test('A2: a start report has a condition of its own, which changes nothing else', () => {
  const startVerdict = { status: 'False', reason: 'VaultUnreachable', message: 'No way.' } as const;
  const isAccepted = ({ type }: { type: string }): boolean => type === 'EnclavesAccepted';
  const { status, register } = decide({ startVerdict });
  expect(status.conditions?.find(isAccepted)).toMatchObject(startVerdict);
  const others = status.conditions?.filter((condition) => !isAccepted(condition));
  expect({ status: { ...status, conditions: others }, register }).toEqual(decide({}));
  // A Vault that is down is no fault of the guest's network.
  expect(decide({ startVerdict, health: undefined }).status.conditions?.find(isAccepted)?.status).toBe('Unknown');
});

test.each([
  ['all', 'takes no new Task after 2030-01-31.'],
  ['marketing', 'takes no new Task for marketing after 2030-01-31.'],
] as const)('C5: the status says that the last day for %s has passed', (usage, text) => {
  const spec = { ...vault.spec, limits: [{ usage, until: '2030-01-31' }] };
  const input = { vault: { ...vault, spec }, health: { ...health, specDigest: specDigest(spec) } };
  const registered = { ...input, certified: { ...decide(input).register!, registeredAt: 7n } };
  const conditionAt = (type: string, time: string) =>
    decide(registered, Date.parse(time)).status.conditions?.find((condition) => condition.type === type);
  expect(conditionAt('TasksAccepted', '2030-01-31T23:59:59Z')).toBeUndefined();
  const message = expect.stringContaining(text);
  expect(conditionAt('TasksAccepted', '2030-02-01')).toMatchObject({ status: 'False', reason: 'VaultEnded', message });
  expect(conditionAt('Ready', '2030-02-01')).toMatchObject({ status: 'True', message });
});

test.each<[string, Partial<VaultHealth>, number, boolean]>([
  ['has room for its people', { hasRoomInBand: true }, 1, false],
  ['is too small for its people', { hasRoomInBand: false }, 2, true],
  ['has not been compared with its people yet', {}, 2, false],
  ['has not reached the running Vault', { hasRoomInBand: true, specDigest: '' }, 2, false],
])('K1: a lowered band that %s', (_, reported, sizeBand, isNamed) => {
  const { register, status } = decide({
    certified: { ...certified, sizeBand: 2, revision: 1 },
    health: { ...health, ...reported },
  });
  expect(register?.sizeBand).toBe(sizeBand);
  expect(JSON.stringify(status).includes('the masters keep band 2')).toBe(isNamed);
});

test('K1: a Vault that keeps or raises its band shows nothing of how full it is', () => {
  for (const sizeBand of [0, 1]) {
    const decided = (hasRoomInBand: boolean) =>
      decide({ certified: { ...certified, sizeBand }, health: { ...health, hasRoomInBand } });
    expect(decided(false)).toEqual(decided(true));
  }
});

const counting = (imports: number, reason = ''): VaultHealth => ({
  ...health,
  reason,
  tables: { isChangeWaiting: false, unsupplied: {}, awaited: [], imports },
});

test.each([
  [11, 4, undefined],
  [11, 5, { ...offer, imports: 5, revision: 3 }],
  [10, 5, undefined],
])('under protocol version %i, a Vault with the import count %i stays Ready', (protocolVersion, count, register) => {
  const registered = protocolVersion === 10 ? certified : { ...certified, imports: 4 };
  const decision = decide({ protocolVersion, certified: registered, health: counting(count) });
  expect([decision.status.state, decision.register]).toEqual(['Ready', register]);
});

test('while a source fails, the import count is registered, and new terms still wait', () => {
  const former = { ...certified, sizeBand: 0, revision: 1, imports: 4 };
  const registeredAt = (count: number) =>
    decide({ protocolVersion: 11, certified: former, health: counting(count, 'SourceFailed') }).register;
  expect(registeredAt(4)).toBeUndefined();
  expect(registeredAt(5)).toEqual({ ...offer, sizeBand: 0, revision: 2, imports: 5 });
});

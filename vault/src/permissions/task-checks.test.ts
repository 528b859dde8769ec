/** C5: the checks that need only a record and a manifest. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { sign, utf8 } from '@scs/protocol/core';
import { joinOf } from '@scs/protocol/plan';
import { VaultSpec } from '@scs/protocol/resources';
import { authorizationMessage, type TaskRecord } from '@scs/protocol/task';
import { computing, offerCompute } from '@scs/protocol/testing/compute.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aJoin, BIRCH, joiningWorld, matchingOf } from '@scs/protocol/testing/joins.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aPilot } from '@scs/protocol/testing/pilot.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '@scs/protocol/testing/rounds.ts';
import { BRAND, EMAIL } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { manifestOf, OURS, ROASTERY } from '../testing/a-group.ts';
import type { AcceptedTerms } from './accepted-terms.ts';
import {
  authorizationRefusal,
  heldTaskRefusal,
  joinRefusal,
  lastDayRefusal,
  nonceOf,
  readingOf,
  readsOf,
  taskRefusal,
  vaultBudgetLimit,
} from './task-checks.ts';

const offered = (name: string) => ({
  name,
  usages: ['marketing', 'training'],
  classes: ['query', 'compute', 'train', 'parse'],
});
const world = offerCompute(World.ready(), 0);
const under = (manifest: object = {}, { genesis, genesisDigest } = world) => ({
  genesis,
  genesisDigest,
  manifest: manifestOf({ domains: [DOMAIN, BRAND].map(offered), ...manifest }),
  store: { vault: OURS },
});
const ruled = (rule: object) => under({ actors: [], rules: [{ actor: ROASTERY, ...rule }] });
const NONCE = 'ab'.repeat(16);
const query = world.task(world.submit(aTask().asking().epsilon('0.1').nonce(NONCE)));
const { plan: _plan, ...unresolved } = query;
const withSpec = (spec: object, record = query): TaskRecord => ({ ...record, spec: { ...record.spec, ...spec } });
const withPlan = (plan: object, record = query): TaskRecord => ({ ...record, plan: { ...record.plan!, ...plan } });

test.each([
  ['roastery', '1970-01-01T00:00:01Z', undefined],
  ['stranger', '1970-01-01T00:00:01Z', 'SignatureInvalid'],
  ['roastery', 'soon', 'SignatureInvalid'],
])("N5: the roastery's task, signed by the %s until %s: %s", (signer, expiry, code) => {
  const { seed, publicKey } = actorKey(signer);
  const { namespace, name, spec } = query;
  const terms = { genesis: world.genesisDigest, chainId: 4, namespace, name, spec, nonce: NONCE, expiryMs: 1000n };
  const authorization = { publicKey, nonce: NONCE, expiry, signature: sign(seed, authorizationMessage(terms)) };
  expect(authorizationRefusal(withSpec({ authorization }), under())?.code).toBe(code);
});

test.each<[string, TaskRecord, object, string]>([
  ['no plan', unresolved, {}, 'PlanMissing'],
  ['a changed fee', withSpec({ maxFee: '99' }), {}, 'SignatureInvalid'],
  ['an unknown policy', { ...query, policyVersion: 9 }, {}, 'PolicyUnknown'],
  ['a submitter who is not listed', query, { actors: [] }, 'ActorNotPermitted'],
  ['a rule that has ended', query, { actors: [], rules: [{ actor: ROASTERY, until: '2020-01-01' }] }, 'RuleEnded'],
])('a task with %s is refused', (_, record, manifest, code) => {
  expect(taskRefusal(record, under(manifest))?.code).toBe(code);
});

test.each([
  [{ until: '2026-06-30' }, '2026-06-30T23:59:59Z', undefined],
  [{ until: '2026-06-30' }, '2026-07-01T00:00:00Z', 'VaultEnded'],
  [{ until: '2026-06-30', usage: 'marketing' }, '2026-07-01T00:00:00Z', 'VaultEnded'],
  [{ until: '2026-06-30', usage: 'training' }, '2026-07-01T00:00:00Z', undefined],
])("the limit %j at %s by the Vault's clock gives %s", (limit, time, code) => {
  vi.useFakeTimers({ toFake: ['Date'], now: Date.parse(time) });
  onTestFinished(() => void vi.useRealTimers());
  const context = under({ limits: VaultSpec.shape.limits.parse([limit]) });
  expect([
    lastDayRefusal(query.plan!, context.manifest)?.code,
    heldTaskRefusal(query, query.plan!, context)?.code,
  ]).toEqual([code, code]);
});

const ABC = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
const program = { code: utf8('abc'), inputs: ['product_group'], fuel: 6_000 };
const computed = world.task(world.submit(computing({ program, output: { vector: { length: 3, bound: 10 } } })));

test.each([
  [undefined, 'ProgramNotAllowed'],
  [{ allow: 'all' }, undefined],
  [{ allow: 'listed', digests: [ABC] }, undefined],
  [{ allow: 'listed', digests: ['ee'.repeat(32)] }, 'ProgramNotAllowed'],
  [{ allow: 'listed' }, 'ProgramNotAllowed'],
  [{ allow: 'none', digests: [ABC] }, 'ProgramNotAllowed'],
])("a submitter's own program under %j: %s", (programs, code) => {
  expect(taskRefusal(computed, under({ programs }))?.code).toBe(code);
  expect(heldTaskRefusal(computed, computed.plan!, under({ programs }))?.code).toBe(code);
});

test("A4: a pilot's Vault runs no program, whatever its manifest allows", () => {
  const pilot = new World(aPilot());
  const { name, spec } = computing({ program, output: { vector: { length: 3, bound: 10 } } }).signed(pilot.genesis);
  expect(taskRefusal({ ...computed, name, spec }, under({ programs: { allow: 'all' } }, pilot))?.code).toBe(
    'NotInPilot',
  );
});

const admittedAt = (time: number): TaskRecord => ({ ...query, history: [{ state: 'accepted', height: 1n, time }] });

test.each<[string, TaskRecord, object, string | undefined]>([
  ['no signature', withSpec({ authorization: undefined }), {}, 'AuthorizationMissing'],
  ['columns that the Vault cannot tell', { ...query, policyVersion: 9 }, {}, 'PlanMismatch'],
  ['a time that was turned back', admittedAt(0), { until: '2020-01-01' }, 'RuleEnded'],
  ['no time', { ...query, history: [] }, { until: '2020-01-01' }, 'RuleEnded'],
  ['a time in the year 10,000', admittedAt(Date.UTC(10_000, 0)), { until: '2999-01-01' }, 'RuleEnded'],
  [
    'kept features',
    withPlan({ kind: 'compute', compute: { program: {}, kept: {} } }),
    { tables: [{ name: DOMAIN }] },
    'RuleForbids',
  ],
  [
    'no kept features',
    withPlan({ kind: 'compute', compute: { program: {} } }),
    { tables: [{ name: DOMAIN }] },
    undefined,
  ],
])('under a rule, a held task with %s', (_, record, rule, code) => {
  expect(heldTaskRefusal(record, record.plan!, ruled(rule))?.code).toBe(code);
});

test('no task parses receipts, whatever the manifest offers', () => {
  expect(taskRefusal(withSpec({ class: 'parse' }), under())?.code).toBe('ClassNotOffered');
});

test.each([
  [[], 'UsageNotOffered'],
  [[offered('retail.shop')], 'UsageNotOffered'],
  [[{ ...offered('retail.shop'), disclosed: true }], undefined],
])('a linked table must be offered as disclosed (%#)', (more, code) => {
  const sql = { domain: DOMAIN, sources: [{ linked: { steps: [{ table: 'retail.shop' }] } }] };
  const context = under({ domains: [offered(DOMAIN), ...more] });
  expect(heldTaskRefusal(query, withPlan({ kind: 'report', sql }).plan!, context)?.code).toBe(code);
});

test('I1: each task of a training is a round, and no other task is', () => {
  const training = aWorldForTraining();
  const parent = training.task(training.submit(aTrainTask()));
  const round = training.task(training.submit(roundCommand(training, parent.uid)));
  const asRound = { ...withSpec({ round: round.spec.round }), name: round.name.replace(parent.name, query.name) };
  expect(taskRefusal(round, under())).toBeUndefined();
  for (const record of [{ ...parent, plan: round.plan! }, asRound])
    expect(taskRefusal(record, under())).toEqual({
      code: 'PlanMismatch',
      message: expect.stringContaining('round by round'),
    });
});

test.each([
  [{}, NONCE],
  [{ round: { number: 2 } }, `${NONCE}/2`],
  [{ round: { number: 2, repeat: 1 } }, `${NONCE}/repeat-1`],
  [{ authorization: undefined }, query.uid],
])('N5: the nonce of a task with %o', (spec, nonce) => expect(nonceOf(withSpec(spec))).toBe(nonce));

test.each([
  [query.semanticVersion, 'PlanMismatch'],
  ['ee'.repeat(32), 'CatalogueNotAccepted'],
])('S6: another plan is blamed on the tables only if the owner accepted others (%#)', (tables, code) => {
  const terms = { tables } as AcceptedTerms;
  expect(taskRefusal(withPlan({ where: [] }), { ...under(), terms })?.code).toBe(code);
});

test.each([
  ['an unknown column', aTask().asking({ groupBy: 'unknown' })],
  ['an unknown value', aTask().asking().query('unknown')],
])('S6: signed terms with %s have no plan, and no reads', (_, task) => {
  const { name, spec } = task.signed(world.genesis);
  const record = { ...query, name, spec };
  expect([taskRefusal(record, under())?.code, readsOf(record, under())]).toEqual(['PlanMismatch', undefined]);
});

test.each([
  [OURS, undefined],
  [BIRCH, 'NoiseNotShared'],
])('B9: where only %s adds its whole noise, a Vault that shares none says %s', (vault, code) => {
  const sharing = World.ready(aGenesis({ policy: aPolicyWith({ vaultsPerPerson: 1, colludingEnterprises: 0 }) }));
  const record = withPlan(
    { sharedNoise: { honest: 2, whole: [vault] } },
    sharing.task(sharing.submit(aTask().asking())),
  );
  expect(taskRefusal(record, under({}, sharing))?.code).toBe(code);
});

test.each([
  [{}, 2, /asks each Vault for the whole/],
  [{ colludingEnterprises: 0 }, 4, /counts on 4 honest Vaults/],
])('B9: under %j, noise that is shared among %i Vaults is too little', (privacy, honest, problem) => {
  const group = World.ready(aGenesis({ policy: aPolicyWith({ vaultsPerPerson: 1, ...privacy }) }));
  const record = withPlan({ sharedNoise: { honest } }, group.task(group.submit(aTask().asking())));
  expect(taskRefusal(record, under({}, group))).toEqual({
    code: 'PlanMismatch',
    message: expect.stringMatching(problem),
  });
});

const joining = joiningWorld();
const join = joining.task(joining.submit(aJoin()));

test('J2: a join must name this Vault, even if all its Vaults are partners', () => {
  const partners = joinOf(join.plan)!.vaults.map(({ vault }) => vault);
  const outsider = { ...under({ matching: matchingOf({ partners }) }), store: { vault: 'alder/other' } };
  expect(joinRefusal(join, outsider)?.code).toBe('PlanMismatch');
});

test('J2: a Vault that offers no matching refuses a join', () => {
  expect(taskRefusal(join, under({}, joining))?.code).toBe('MatchingNotOffered');
});

test('J2: a join must name a host', () => {
  const { joinHosts: _hosts, ...unhosted } = join;
  for (const record of [unhosted, { ...join, joinHosts: [] }])
    expect(joinRefusal(record, under({ matching: matchingOf() }))?.code).toBe('PlanMismatch');
});

test.each([
  [BRAND, undefined, undefined],
  [DOMAIN, [{ domain: DOMAIN, column: EMAIL }], undefined],
  ['bank.account', [{ domain: 'bank.account', column: EMAIL }], 'MatchingNotOffered'],
])("J2: the brand's side takes its identifiers from %s", (identifiersIn, crossed, code) => {
  const domains = [BRAND, DOMAIN, 'bank.account'].map(offered);
  const context = under({ domains, matching: matchingOf({ identifiersIn }) }, joining);
  expect([readingOf(join.plan!, context).crossed, taskRefusal(join, context)?.code]).toEqual([crossed, code]);
});

test.each([
  { usage: 'marketing', part: undefined, limit: 500_000n },
  { usage: 'training', part: undefined, limit: 900n },
  { usage: 'training', part: 901n, limit: 900n },
  { usage: 'training', part: 899n, limit: 899n },
] as const)("B1: an owner's limit on training and the part $part leave $usage $limit", ({ usage, part, limit }) => {
  const { manifest, genesis } = under({ limits: [{ usage: 'training', microRho: '900.9' }] });
  expect(vaultBudgetLimit({ usage, overlapBound: 3 }, { policy: genesis.policy, manifest }, part)).toBe(limit);
});

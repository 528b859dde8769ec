import { describe, expect, test } from 'vitest';
import { explain } from '../../core/rejection.ts';
import { resolveTerms } from '../classes/task-classes.ts';
import { asCertified } from '../resolution/compute-load.ts';
import { MAX_JOINED_VAULTS } from '../../sql/join/plan.ts';
import { joinSetOf } from '../../task/join.ts';
import { economyOf } from '../../economy/parameters.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { aJoin, ALDER, BIRCH, CEDAR, joiningWorld, matchingOf, offer } from '../../testing/joins.ts';
import { closeEpoch } from '../../testing/governance/proposals.ts';
import { attributionPlan, BRAND, joinCatalogue, reachPlan } from '../../testing/sql/sql-join.ts';
import { DOMAIN } from '../../testing/sql/sql.ts';
import { aggregateCommand, removeCommand, reportCommand, sliceReadyCommand } from '../../testing/statements.ts';
import { aTask, type TaskBuilder } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { priceOf } from '../admission/pricing.ts';
import { MAX_NARROW } from '../resolution/width.ts';
import { encodePlan } from '../../plan/encoding.ts';
import { joinOf, sqlOf } from '../../plan/plan.ts';
import { aQueryPlan } from '../../testing/plans.ts';

const reasonOf = (world: World, uid: string): string => {
  const { rejection, state } = world.task(uid);
  return rejection ? `${rejection.code}: ${explain(rejection)}` : state;
};
const odometer = (world: World, vault: string, domain: string) =>
  world.state.get('odometer', `${vault}/marketing/${domain}`);
const dispatched = (world: World, task = aJoin()): string => world.runTo(world.submit(task), 'dispatched').uid;
const released = (world: World, task = aJoin()): string => {
  const uid = dispatched(world, task);
  world.ready(uid);
  world.release(uid);
  return uid;
};

test('J1, J5: a join charges each Vault in its own domain, and settles at the price of its size bands', () => {
  const world = joiningWorld();
  const task = world.runTo(world.submit(aJoin([CEDAR, ALDER, BIRCH])), 'completed');
  expect(task).toMatchObject({ state: 'completed', survivors: vaultNames, joined: expect.any(String) });
  expect(joinOf(task.plan)!.vaults.map(({ vault }) => vault)).toEqual(vaultNames);
  expect(task.charge).toBe(priceOf(world.genesis.policy, task.parts, { epsilon: task.plan!.epsilon }));
  const spent = { reserved: 0n, spent: task.plan!.microRho };
  expect([odometer(world, ALDER, BRAND), odometer(world, BIRCH, DOMAIN)]).toMatchObject([spent, spent]);
  expect([odometer(world, ALDER, DOMAIN), odometer(world, BIRCH, BRAND)]).toEqual([undefined, undefined]);
});

describe('a join that may not run is rejected before it costs anything', () => {
  const query = aTask().asking().spec().query;
  const tasks: [string, TaskBuilder, RegExp][] = [
    ['J1: a smaller quorum', aJoin().quorum(2), /^SpecInvalid.*quorum must be 3/],
    ['J1: a Vault twice', aJoin([ALDER, BIRCH, BIRCH]), /^SpecInvalid.*birch\/shoppers twice/],
    ['J1: a side without a Vault', aJoin([BIRCH, CEDAR]), /^SpecInvalid.*no Vault for brand.contact/],
    ['J1: a Vault without a side', aJoin(vaultNames, reachPlan()), /^SpecInvalid.*does not read/],
    ['J1: no Vaults', aJoin().with({ join: undefined }), /^SpecInvalid.*spec.join must name/],
    ['J1: an unknown Vault', aJoin([ALDER, 'birch/other']), /^QuorumUnreachable.*no Vault birch\/other/],
    [
      'J1: an audience',
      aJoin().with({ sql: undefined, sqlPlan: undefined, query: { ...query, audience: { expiresSeconds: 60 } } }),
      /^SpecInvalid.*never an audience or kept features/,
    ],
    ['C1: another usage', aJoin().usage('analytics'), /^VaultRefused.*UsageNotOffered/],
  ];
  test.each(tasks)('%s', (_, task, reason) => {
    const world = joiningWorld();
    const uid = world.submit(task);
    expect(reasonOf(world, uid)).toMatch(reason);
    expect([world.task(uid).charge, odometer(world, ALDER, BRAND)]).toEqual([0n, undefined]);
  });

  test.each([
    ['J2: no lists', {}, /^VaultRefused.*birch\/shoppers \(MatchingNotOffered/],
    ['J2: another identifier', { matching: matchingOf({ identifiers: ['person.phone'] }) }, /MatchingNotOffered/],
    ['J2: one partner of two', { matching: matchingOf({ partners: [ALDER] }) }, /PartnerNotPermitted.*cedar/],
    ['J2: no common host', { matching: matchingOf({ hosts: ['elm'] }) }, /^NoJoinHost.*birch\/shoppers allows elm/],
    ['C1: another submitter', { matching: matchingOf(), actors: [] }, /ActorNotPermitted/],
    [
      'B4: no budget',
      { matching: matchingOf(), limits: [{ usage: 'marketing', microRho: 1n }] },
      /^BudgetExhausted.*birch/,
    ],
  ] satisfies [string, Parameters<typeof offer>[2], RegExp][])('%s', (_, changes, reason) => {
    const world = joiningWorld();
    offer(world, BIRCH, changes);
    const uid = world.submit(aJoin());
    expect(reasonOf(world, uid)).toMatch(reason);
    expect([world.task(uid).charge, odometer(world, ALDER, BRAND)]).toEqual([0n, undefined]);
  });

  test('S4: two domains need the approval of governance, and one domain needs none', () => {
    const catalogue = joinCatalogue();
    const canonicalAttributes = catalogue.canonicalAttributes.map(({ joins: _joins, ...attribute }) => attribute);
    const world = joiningWorld({ catalogue: { ...catalogue, canonicalAttributes } });
    expect(reasonOf(world, world.submit(aJoin()))).toMatch(/^JoinNotApproved.*brand.contact and retail.purchase/);
    expect(reasonOf(world, world.submit(aJoin([BIRCH, CEDAR], reachPlan())))).toBe('resolving');
  });

  test('K1: the joiner could not finish in time', () => {
    const economy = economyOf(aPolicy());
    const dividends = { ...economy.dividends, subjectBits: [22, 24] };
    const world = joiningWorld({ policy: { ...aPolicy(), economy: { ...economy, dividends } } });
    const uid = world.submit(aJoin(vaultNames, attributionPlan(64)).deadline(10));
    expect(reasonOf(world, uid)).toMatch(/^SpecInvalid.*the joiner would take \d+ s/);
  });
});

test.each([10, 11])(
  'X4: a Vault arrives at the join that the masters of version %i have resolved',
  (protocolVersion) => {
    const world = joiningWorld({ protocolVersion });
    const { spec, plan, epoch } = world.task(world.submit(aJoin()));
    const own = resolveTerms(spec, world.genesis.catalogue, world.genesis.policy, epoch);
    expect('revised' in sqlOf(plan!)!).toBe(protocolVersion === 11);
    expect(own.ok && encodePlan(asCertified(own.value.plan, plan))).toEqual(encodePlan(plan!));
  },
);

test('J2, M2: only a host that every Vault lists gets a turn, and never the submitter', () => {
  const world = joiningWorld({
    actors: aGenesis().actors.map((actor) => ({ ...actor, kubernetesUsers: [actor.name] })),
  });
  offer(world, BIRCH, { matching: matchingOf({ hosts: ['alder', 'cedar'] }) });
  const task = world.task(dispatched(world, aJoin().by('alder')));
  expect([task.joinHosts, task.aggregators]).toEqual([['cedar'], [world.address('cedar')]]);
});

describe('J1: all Vaults must deliver', () => {
  test('one that refuses ends the join for free', () => {
    const world = joiningWorld();
    const uid = world.submit(aJoin());
    world.answer(uid, [ALDER, BIRCH]);
    world.refuse(uid, CEDAR);
    expect(reasonOf(world, uid)).toMatch(/^QuorumUnreachable.*cedar\/shoppers refused/);
    expect([world.task(uid).charge, odometer(world, BIRCH, DOMAIN)]).toMatchObject([0n, { reserved: 0n, spent: 0n }]);
  });

  test('one that is late ends it too, and no row may have left', () => {
    const world = joiningWorld();
    const uid = dispatched(world);
    world.ready(uid);
    world.aggregatorReady(uid);
    world.release(uid, [ALDER, BIRCH]);
    expect(joinSetOf(world.task(uid))).toBeUndefined();
    world.advance(world.genesis.policy.windows.executionMs + 1000);
    expect(reasonOf(world, uid)).toMatch(/^QuorumUnreachable.*no output by the deadline from cedar\/shoppers/);
  });

  test('so does one that is removed, or whose rows are not what it released', () => {
    const world = joiningWorld();
    const misfit = released(world);
    world.aggregatorReady(misfit);
    world.block(reportCommand(world, world.task(misfit), { kind: 'drop', code: 'OutputMisfit', vaults: [BIRCH] }));
    expect(reasonOf(world, misfit)).toMatch(/^EvidenceInvalid.*birch\/shoppers/);
    const removed = dispatched(world);
    world.block(removeCommand(world, CEDAR));
    expect(reasonOf(world, removed)).toMatch(/cedar\/shoppers was removed/);
  });
});

test('J2: a partner can withdraw until all Vaults have released', () => {
  const world = joiningWorld();
  const far = released(world);
  const near = dispatched(world);
  const other = dispatched(world, aJoin([ALDER, BIRCH]));
  offer(world, BIRCH, { matching: matchingOf({ partners: [ALDER] }) });
  expect(reasonOf(world, near)).toMatch(/^VaultRefused.*birch\/shoppers \(PartnerNotPermitted/);
  expect(world.task(near).charge).toBe(0n);
  expect([reasonOf(world, far), reasonOf(world, other)]).toEqual(['dispatched', 'dispatched']);
});

test('J2, T9: a new offer passes over a forgotten task whose deadline is still listed', () => {
  const world = joiningWorld({ policy: { ...aPolicy(), epoch: { ...aPolicy().epoch, retentionMs: 100 } } });
  const uid = world.submit(aJoin());
  world.block({ type: 'task.cancel', uid });
  closeEpoch(world);
  world.advance(100);
  world.block({ type: 'records.forget', items: [`task/${uid}`] });
  offer(world, BIRCH, { matching: matchingOf({ partners: [ALDER] }) });
  expect(world.state.must('vault', BIRCH).matching?.partners).toEqual([ALDER]);
});

test('J3: no join is wide, because each of its enclaves follows the parts of all', () => {
  expect(MAX_JOINED_VAULTS).toBeLessThanOrEqual(MAX_NARROW);
});

test('J3: each new enclave gives the join a new mailbox, and a silent host loses its turn', () => {
  const world = joiningWorld();
  const uid = released(world);
  const mailbox = (): string | undefined => joinSetOf(world.task(uid))?.mailbox;
  const seen = [mailbox()];
  world.aggregatorReady(uid);
  seen.push(mailbox());
  world.block(sliceReadyCommand(world, world.task(uid), BIRCH, 1));
  seen.push(mailbox());
  const first = world.aggregator(uid).address;
  world.advance(world.genesis.policy.windows.aggregatorReplaceMs + 1000);
  expect([mailbox(), world.aggregator(uid).address === first]).toEqual([undefined, false]);
  world.aggregatorReady(uid);
  expect(new Set([...seen, mailbox()]).size).toBe(4);
  world.aggregate(uid);
  expect([world.task(uid).state, mailbox()]).toEqual(['verifying', undefined]);
});

test('J4: the evidence of a join commits to its result, and that of a sum does not', () => {
  const world = joiningWorld();
  const uid = released(world);
  world.aggregatorReady(uid);
  const command = aggregateCommand(world, { ...world.task(uid), plan: aQueryPlan() }, world.aggregator(uid).address);
  expect(world.faultOf(command)).toBe('EvidenceInvalid');
});

test('J2: a Vault that asks for a neutral host keeps the other parties from hosting', () => {
  const neutral = { matching: matchingOf({ hosts: ['birch', 'cedar'], neutralHost: true }) };
  const world = joiningWorld();
  offer(world, ALDER, neutral);
  expect(world.task(world.submit(aJoin([ALDER, BIRCH]))).joinHosts).toEqual(['cedar']);
  expect(reasonOf(world, world.submit(aJoin()))).toMatch(/^NoJoinHost.*only a neutral host/);
});

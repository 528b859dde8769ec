/** No submitter empties a Vault's budget alone, or for free (rules B4, K10). */
import { describe, expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import { batchKey, decodeBatch } from '../../economy/settlement-layout.ts';
import type { Policy } from '../../governance/policy.ts';
import { aGenesis, vaultNames } from '../../testing/genesis.ts';
import { anAmendment, aRegistration } from '../../testing/governance/joining.ts';
import { aJoin, ALDER, BIRCH, joiningWorld, offer } from '../../testing/joins.ts';
import { actorKey } from '../../testing/keys.ts';
import { accept, closeEpoch, enact } from '../../testing/governance/proposals.ts';
import { aPolicyWith } from '../../testing/privacy/shared-noise.ts';
import { anOffer, registerCommand, removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { approveVersion } from '../../testing/governance/version-change.ts';
import { World } from '../../testing/world.ts';

const limits = (each: bigint) => ({ personal: each, marketing: each, analytics: each, training: each });
/** A submitter's share is one task of epsilon 1, which is half of a Vault's budget. */
const HALVES = {
  subjectLimitMicroRho: limits(3_000_000n),
  vaultsPerPerson: 3,
  leastMicroRhoPerTask: 200n,
  actorShareBasisPoints: 5000,
};
/** The roastery belongs to alder. */
const ACTORS = aGenesis().actors.map((one) => ({
  ...one,
  kubernetesUsers: [one.name],
  ...(one.name === 'roastery' && { affiliation: actorKey('alder').address }),
}));
/** These register later, and only they say that they belong to alder. */
const CLAIMANTS = ['claimant', 'second-claimant'];
const aWorld = (privacy: Partial<Policy['privacy']> = {}, protocolVersion = 11): World => {
  const world = World.ready(
    aGenesis({ protocolVersion, actors: ACTORS, policy: aPolicyWith({ ...HALVES, ...privacy }) }),
  );
  world.block(...CLAIMANTS.map((name) => aRegistration(world, name, { affiliation: world.address('alder') })));
  const actors = ['roastery', 'stranger', 'alder', ...CLAIMANTS].map((name) => actorKey(name).address);
  world.block(...vaultNames.map((vault) => registerCommand(world, anOffer(vault, { revision: 1, actors }))));
  return world;
};
const wholeShare = () => aTask().by('stranger').epsilon('1').quorum(1).choosing(BIRCH);
const withEnclave = (world: World, task = wholeShare()): string => {
  const uid = world.submit(task);
  world.answer(uid);
  world.ready(uid);
  return uid;
};
const cancel = (world: World, uid: string) => {
  world.block({ type: 'task.cancel', uid });
  return world.task(uid);
};
const refusalOf = (world: World, task = wholeShare()) => world.task(world.submit(task)).rejection?.code;

describe('B4: a share', () => {
  test('lasts over the epochs, so the others keep their half', () => {
    const world = aWorld();
    cancel(world, withEnclave(world));
    closeEpoch(world);
    expect(refusalOf(world)).toBe('BudgetExhausted');
    expect(refusalOf(world, aTask().epsilon('1').quorum(3))).toBeUndefined();
  });

  test.each([
    ['roastery', 'alder', 'BudgetExhausted'],
    ['alder', 'roastery', 'BudgetExhausted'],
    ['roastery', 'stranger', undefined],
    ['claimant', 'alder', undefined],
    ['claimant', 'roastery', undefined],
    ['claimant', 'second-claimant', undefined],
    ['claimant', 'claimant', 'BudgetExhausted'],
    ['alder', 'claimant', 'BudgetExhausted'],
    ['roastery', 'claimant', 'BudgetExhausted'],
  ])('is one for a company, and a claim binds only its maker: after %s, %s gets %s', (first, second, code) => {
    const world = aWorld();
    for (const name of ['alder', ...CLAIMANTS]) world.fund(name, '100');
    world.observe();
    withEnclave(world, wholeShare().by(first));
    expect(refusalOf(world, wholeShare().by(second))).toBe(code);
  });

  test.each([
    ['roastery', 'BudgetExhausted'],
    ['claimant', undefined],
  ])('after %s has amended its users and spent, alder gets %s', (first, code) => {
    const world = aWorld();
    for (const name of ['alder', ...CLAIMANTS]) world.fund(name, '100');
    world.observe();
    for (const colleague of ['ada', 'bea']) world.block(anAmendment(world, [first, colleague], {}, first));
    withEnclave(world, wholeShare().by(first));
    expect(refusalOf(world, wholeShare().by('alder'))).toBe(code);
  });

  test('comes back with the budget', () => {
    const world = aWorld();
    cancel(world, withEnclave(world));
    enact(world, { kind: 'replenish', usage: 'marketing' });
    expect(refusalOf(world)).toBeUndefined();
  });

  test('counts what was reserved before the budget came back, and spent after it', () => {
    const world = aWorld({ replenishEpochs: 1 });
    const uid = withEnclave(world);
    closeEpoch(world);
    expect(refusalOf(world)).toBe('BudgetExhausted');
    world.release(uid);
    expect(refusalOf(world)).toBe('BudgetExhausted');
    closeEpoch(world);
    expect(refusalOf(world)).toBeUndefined();
  });

  test('gets back a reservation of an earlier epoch that was never used', () => {
    const world = aWorld();
    const uid = world.submit(wholeShare());
    closeEpoch(world);
    expect(cancel(world, uid).charge).toBe(0n);
    expect(refusalOf(world)).toBeUndefined();
  });

  test.each([1, 2, 4])("of a quarter's budget pays for a count at epsilon 0.1, among %i submitters", (submitters) => {
    const actorShareBasisPoints = 10_000 / submitters;
    const world = aWorld({ subjectLimitMicroRho: limits(62_500n), replenishEpochs: 91, actorShareBasisPoints });
    expect(refusalOf(world, aTask().epsilon('0.1').quorum(3))).toBeUndefined();
  });

  test("can't be voted below the least charge", () => {
    expect(() => accept(aWorld(), { kind: 'policy', set: { 'privacy.actorShareBasisPoints': 1 } })).toThrow(
      'below privacy.leastMicroRhoPerTask, so nobody could ask anything',
    );
  });

  test('X4: is of one epoch under version 4, and a task that runs across the upgrade counts once', () => {
    const world = aWorld({}, 4);
    expect(cancel(world, withEnclave(world)).charge).toBe(0n);
    closeEpoch(world);
    const uid = withEnclave(world);
    approveVersion(world, 11);
    closeEpoch(world);
    world.release(uid);
    expect(world.state.must('odometer', `${BIRCH}/marketing/retail.purchase`)).toMatchObject({
      spent: 1_000_000n,
      reserved: 0n,
      byActor: { [world.address('stranger')]: 500_000n },
    });
  });
});

describe('K10: a task whose enclave has spent a budget', () => {
  /** One Vault, its size band, and epsilon 1. */
  const WORK = parseSym('4.75');

  test('pays for that when it is cancelled, and the charge settles without dividends', () => {
    const world = aWorld();
    const uid = withEnclave(world);
    expect(cancel(world, uid)).toMatchObject({ rejection: { code: 'Cancelled' }, charge: WORK });
    world.settle();
    expect(decodeBatch(world.state.map.get(batchKey(world.task(uid).batch!))!)).toMatchObject({
      debits: [{ account: world.address('stranger'), amount: WORK }],
      dividends: 0n,
    });
    expect(world.task(uid).locked).toBe(0n);
  });

  const endings = {
    withdraws: (world: World, vault: string) => offer(world, vault, {}),
    'is removed': (world: World, vault: string) => world.block(removeCommand(world, vault)),
  };
  test.each([
    [ALDER, 'withdraws', true],
    [ALDER, 'is removed', true],
    [BIRCH, 'withdraws', false],
    [BIRCH, 'is removed', false],
  ] as const)("if %s %s, a join of alder's submitter pays: %s", (vault, how, pays) => {
    const world = joiningWorld({ actors: ACTORS });
    const uid = withEnclave(world, aJoin());
    endings[how](world, vault);
    expect([world.task(uid).state, world.task(uid).charge! > 0n]).toEqual(['rejected', pays]);
    if (!pays) return;
    world.settle();
    expect(world.task(uid).locked).toBe(0n);
  });

  test.each([
    ['pays if its own deadline cut the slice short', 10, WORK],
    ['is free if the slice missed the time that the policy gives it', 600, 0n],
  ])('%s', (_, seconds, charge) => {
    const world = aWorld();
    const uid = withEnclave(world, wholeShare().deadline(seconds));
    world.advance(world.genesis.policy.windows.executionMs);
    expect(world.task(uid).charge).toBe(charge);
  });
});

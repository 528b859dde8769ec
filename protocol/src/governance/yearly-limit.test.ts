/**
 * A policy states one limit for a year, and no vote or epoch gets round it (rule B1;
 * docs/design/budgets.md, "The yearly limit").
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { epsilonOfRho, largestRhoWithin } from '../privacy/accounting.ts';
import { deltaOf } from '../privacy/privacy-loss.ts';
import { replenishments, replenishmentTime } from '../rules/budget/replenishment.ts';
import { budgetShareOfVault } from '../rules/budget/vault-share.ts';
import { policyInForce } from '../rules/common/context.ts';
import { aGenesis } from '../testing/genesis.ts';
import { accept, closeEpoch, enact } from '../testing/governance/proposals.ts';
import { aPolicyWith } from '../testing/privacy/shared-noise.ts';
import { aTask } from '../testing/task.ts';
import { moveToVersion } from '../testing/governance/version-change.ts';
import { World } from '../testing/world.ts';
import { explainLimit } from './explain-policy.ts';
import type { Policy } from './policy.ts';
import { firstPolicy } from './proposal.ts';
import { noYearlyLimitWarning, periodMicroRho, periodLimits, totalMicroRho } from './yearly-limit.ts';

const DAY = 86_400_000;
const FEBRUARY = Date.parse('2027-02-10T09:00:00Z');
const APRIL = Date.parse('2027-04-01T00:00:00Z');
const yearlyLimit = { epsilon: 5_000_000n, shares: { analytics: 6000, marketing: 4000 } };
const daily = (privacy: Partial<Policy['privacy']>): Policy => ({ ...aPolicyWith(privacy), epoch: { lengthMs: DAY } });
const YEARLY = daily({ yearlyLimit, subjectLimitMicroRho: periodLimits(yearlyLimit, 6), vaultsPerPerson: 3 });
const QUARTER = periodMicroRho(YEARLY);
const limits = (each: bigint) => ({ personal: each, marketing: each, analytics: each, training: each });

const aWorld = (policy = YEARLY, protocolVersion = 11): World =>
  World.ready(aGenesis({ policy, protocolVersion, time: FEBRUARY }));
const setting = (privacy: Readonly<Record<string, string | number>>) => ({
  kind: 'policy' as const,
  set: Object.fromEntries(Object.entries(privacy).map(([name, value]) => [`privacy.${name}`, value])),
});
const STATING = setting({ 'yearlyLimit.epsilon': 5, 'yearlyLimit.shares.analytics': 10_000 });
const recordIn = ({ state }: World) => state.must('policy', String(state.must('meta').policyVersion));

test('B7: a limit gives the largest rho that keeps it', async () => {
  const property = fc.property(
    fc.bigInt(10_000n, 50_000_000n),
    fc.integer({ min: 3, max: 18 }),
    (epsilon, exponent) => {
      const delta = deltaOf(exponent);
      const rho = largestRhoWithin(epsilon, delta);
      return epsilonOfRho(rho, delta) <= epsilon && epsilonOfRho(rho + 1n, delta) > epsilon;
    },
  );
  await fc.assert(property, { seed: 45, numRuns: 30 });
});

describe('B2: under a yearly limit', () => {
  test('budgets come back when a quarter begins, however many epochs the masters close', () => {
    const world = aWorld();
    const count = () => replenishments(world.state, 'analytics');
    expect(replenishmentTime(world.state.must('epoch', '0'), YEARLY)).toBe(APRIL);
    for (let i = 0; i < 3; i++) closeEpoch(world);
    world.advance(APRIL - 1 - world.time);
    expect(count()).toBe(0);
    world.advance(1);
    expect(count()).toBe(1);
    world.advance(DAY);
    expect(count()).toBe(1);
  });

  test.each([
    [{ kind: 'replenish', usage: 'analytics' } as const, 'budgets come back only with each quarter'],
    [setting({ replenishEpochs: 1 }), 'leave out privacy.subjectLimitMicroRho and privacy.replenishEpochs'],
    [setting({ 'subjectLimitMicroRho.training': 9 }), 'leave out privacy.subjectLimitMicroRho'],
    [setting({ 'yearlyLimit.epsilon': '10.1' }), 'and the ceiling is epsilon 10'],
    [setting({ 'yearlyLimit.epsilon': 9, deltaExponent: 3 }), 'and the ceiling is epsilon 10'],
    [setting({ 'yearlyLimit.shares.training': 1 }), 'must sum to 10000'],
    [
      setting({
        'yearlyLimit.epsilon': 'none',
        'yearlyLimit.shares.analytics': 'none',
        'yearlyLimit.shares.marketing': 'none',
      }),
      'only a policy with privacy.demo',
    ],
  ])('the masters refuse %j', (change, problem) => expect(() => accept(aWorld(), change)).toThrow(problem));

  test('a demo ends only with a yearly limit', () => {
    const world = aWorld();
    const limit = ['epsilon', 'shares.analytics', 'shares.marketing'].map((name) => [`yearlyLimit.${name}`, 'none']);
    enact(world, setting({ ...Object.fromEntries(limit), demo: 'true' }));
    expect(() => accept(world, setting({ demo: 'none' }))).toThrow('needs privacy.yearlyLimit');
    enact(world, setting({ demo: 'none', 'yearlyLimit.epsilon': 5, 'yearlyLimit.shares.analytics': 10_000 }));
    expect(recordIn(world).policy.privacy.demo).toBeUndefined();
  });

  test('a demo may go above the ceiling, and tells its subjects so', () => {
    const world = aWorld();
    enact(world, setting({ 'yearlyLimit.epsilon': 100, demo: 'true' }));
    expect(explainLimit(recordIn(world)).join(' ')).toMatch(
      /^These rules are for a demo.*all but certain.*can cost more/,
    );
    expect(() => accept(world, setting({ demo: 'none' }))).toThrow('the ceiling');
  });

  test('a proposal shows the loss of a year and the total, and the quarters follow it', () => {
    const world = aWorld();
    const name = enact(world, setting({ 'yearlyLimit.epsilon': 10 }));
    const { difference } = world.state.must('proposal', name);
    expect(difference.slice(-2)).toEqual([
      "a person's privacy loss in a year: epsilon 5 at delta 10^-6 -> epsilon 10 at delta 10^-6",
      "a person's privacy loss so far, with this change: at most epsilon 4.51 at delta 10^-6",
    ]);
    const year = largestRhoWithin(10_000_000n, deltaOf(6));
    expect(policyInForce(world).privacy.subjectLimitMicroRho).toMatchObject({ marketing: year / 10n, training: 0n });
  });

  test('a vote that moves a share to another usage does not hand out again what was spent of it', () => {
    const world = aWorld();
    const task = aTask().epsilon('0.15').quorum(3).expiring('2027-02-11T00:00:00Z');
    const { microRho } = world.runTo(world.submit(task), 'completed').plan!;
    enact(world, setting({ 'yearlyLimit.shares.marketing': 'none', 'yearlyLimit.shares.analytics': 10_000 }));
    const { analytics } = policyInForce(world).privacy.subjectLimitMicroRho;
    const share = () => budgetShareOfVault(world.state, 'analytics', 3, policyInForce(world));
    expect(share()).toBe(analytics / 3n - microRho);
    world.advance(APRIL - world.time);
    expect(share()).toBe(analytics / 3n);
  });

  test('C4: subjects read the year, the odds and the total', () => {
    expect(explainLimit(firstPolicy({ policy: YEARLY, time: FEBRUARY }), FEBRUARY + 600 * DAY).slice(1)).toEqual([
      'In a calendar year, all tasks together may cost a person at most epsilon 5 at delta 10^-6.',
      expect.stringContaining('right in at most 64 of 100 cases'),
      expect.stringMatching(
        /a diagnosis\. If one data store .* 78 of 100 cases\. If 3 data stores record it, .* at most 99\.$/,
      ),
      'Losses add up over the years. Since the group began, the budgets have allowed epsilon 7.43 at delta 10^-6 in all.',
    ]);
  });
});

describe('B1: the total so far', () => {
  test('keeps what an earlier version allowed, and counts a budget that moves to another usage twice', () => {
    const world = aWorld();
    world.advance(APRIL - world.time);
    enact(world, setting({ 'yearlyLimit.shares.marketing': 'none', 'yearlyLimit.shares.training': 4000 }));
    const moved = YEARLY.privacy.subjectLimitMicroRho.marketing;
    expect(totalMicroRho(recordIn(world), world.time)).toBe(2n * QUARTER + moved);
    world.advance(100 * DAY);
    const foreseen = totalMicroRho(recordIn(world), world.time);
    enact(world, setting({ 'yearlyLimit.epsilon': 1 }));
    expect([foreseen, totalMicroRho(recordIn(world), world.time)]).toEqual(Array(2).fill(3n * QUARTER + moved));
  });

  test('X4: a group of version 4 states a limit after its step up, and its past counts', () => {
    const world = aWorld(daily({ subjectLimitMicroRho: limits(1_000_000n), replenishEpochs: 90 }), 4);
    enact(world, { kind: 'replenish', usage: 'marketing' });
    moveToVersion(world, 11);
    enact(world, STATING);
    expect(policyInForce(world).privacy).not.toHaveProperty('replenishEpochs');
    expect(totalMicroRho(recordIn(world), world.time)).toBe(5_000_000n);
  });
});

describe('a policy without a yearly limit', () => {
  const old = daily({ subjectLimitMicroRho: { ...limits(0n), marketing: 3_000_000n }, replenishEpochs: 1 });

  test('gets a warning with its yearly loss, unless it is a demo', () => {
    expect(noYearlyLimitWarning(old)).toContain('A person can lose epsilon 1340 at delta 10^-6 in a year');
    expect(noYearlyLimitWarning(daily({ ...old.privacy, demo: true }))).toBeUndefined();
    expect(totalMicroRho(firstPolicy({ policy: old, time: 0 }), 9.5 * DAY)).toBe(30_000_000n);
  });

  test('warns the voters when shorter epochs raise its loss', () => {
    const world = aWorld(old);
    const name = accept(world, { kind: 'policy', set: { 'epoch.length': '12h' } });
    expect(world.state.must('proposal', name).difference.at(-1)).toContain('A person can lose epsilon 2540 ');
  });
});

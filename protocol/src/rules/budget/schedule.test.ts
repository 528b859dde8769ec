/** A schedule moves budget within a calendar year, and no vote adds any (rules B1, B2). */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { explainLimit } from '../../governance/explain-policy.ts';
import { Genesis } from '../../governance/genesis.ts';
import { firstPolicy } from '../../governance/proposal.ts';
import { nextQuarterStart, yearOf } from '../../governance/quarters.ts';
import { periodLimits, totalMicroRho } from '../../governance/yearly-limit.ts';
import { largestRhoWithin } from '../../privacy/accounting.ts';
import { deltaOf } from '../../privacy/privacy-loss.ts';
import { aGenesis } from '../../testing/genesis.ts';
import { soak } from '../../testing/long-run.ts';
import { accept, enact } from '../../testing/governance/proposals.ts';
import { BudgetState, limitsOf } from '../../testing/privacy/budget-state.ts';
import { aPolicyWith } from '../../testing/privacy/shared-noise.ts';
import { aTask } from '../../testing/task.ts';
import { moveToVersion } from '../../testing/governance/version-change.ts';
import { World } from '../../testing/world.ts';
import { policyInForce } from '../common/context.ts';
import { headroomFor } from './odometer.ts';
import { lapsedBefore, scheduleProblem, withOpenLimits } from './schedule.ts';
import { budgetShareOfVault } from './vault-share.ts';

const DAY = 86_400_000;
/** Each of three Vaults has a third of a person's year. */
const YEAR = Number(largestRhoWithin(5_000_000n, deltaOf(6))) / 3;
const SCHEDULES = ['none', 'carryOver', 'atOnce'] as const;
type Schedule = (typeof SCHEDULES)[number];

const genesisOf = (schedule: Schedule, protocolVersion = 11, day = '2027-02-10'): Genesis => {
  const yearlyLimit = { epsilon: 5_000_000n, shares: { marketing: 10_000 }, ...(schedule !== 'none' && { schedule }) };
  const privacy = {
    yearlyLimit,
    subjectLimitMicroRho: periodLimits(yearlyLimit, 6),
    vaultsPerPerson: 3,
    actorShareBasisPoints: 10_000,
  };
  return aGenesis({
    policy: { ...aPolicyWith(privacy), epoch: { lengthMs: DAY } },
    protocolVersion,
    time: Date.parse(day),
  });
};
const setting = (schedule: string) => ({ kind: 'policy' as const, set: { 'privacy.yearlyLimit.schedule': schedule } });
const nextQuarter = (world: World): void => world.advance(nextQuarterStart(world.time) - world.time);

/** Runs a task that takes all that is left, and returns its micro-rho. */
const spendAll = (world: World): number => {
  const policy = policyInForce(world);
  const key = { vault: 'alder/shoppers', usage: 'marketing', domain: 'retail.purchase' } as const;
  const { left } = headroomFor(world.state, key, '', budgetShareOfVault(world.state, key.usage, 3, policy), policy);
  if (left < 1000n) return 0;
  world.observe();
  const task = aTask()
    .named(`at-${world.state.must('meta').height}`)
    .epsilon(Math.sqrt(Number(left - 10n) / 500_000).toFixed(6))
    .quorum(3)
    .expiring(new Date(world.time + DAY / 24).toISOString().replace(/\.\d+/, ''));
  return Number(world.runTo(world.submit(task), 'completed').plan!.microRho);
};
const quartersSpent = (world: World): number => Number(((4 * spendAll(world)) / YEAR).toFixed(2));

/** A step waits so many quarters, then takes any vote, and then spends all that it can. */
interface Step {
  readonly wait?: number;
  readonly vote?: Schedule;
  readonly quartersSpent: number;
}

// Each group is founded in February.
test.each<[string, Schedule, Step[]]>([
  [
    'without a schedule, unspent quarters lapse',
    'none',
    [{ wait: 2, quartersSpent: 1 }, { quartersSpent: 0 }, { wait: 1, quartersSpent: 1 }, { wait: 1, quartersSpent: 1 }],
  ],
  [
    'quarters carry over within the year',
    'carryOver',
    [{ quartersSpent: 1 }, { quartersSpent: 0 }, { wait: 2, quartersSpent: 2 }, { wait: 2, quartersSpent: 1 }],
  ],
  [
    'a year at once comes back in January',
    'atOnce',
    [{ quartersSpent: 4 }, { wait: 1, quartersSpent: 0 }, { wait: 2, quartersSpent: 0 }, { wait: 1, quartersSpent: 4 }],
  ],
  [
    'a new schedule opens only the rest of the year',
    'none',
    [
      { quartersSpent: 1 },
      { wait: 1, quartersSpent: 1 },
      { vote: 'atOnce', quartersSpent: 2 },
      { wait: 2, quartersSpent: 0 },
      { wait: 1, quartersSpent: 4 },
    ],
  ],
  [
    'lapsed quarters stay lost after a second vote',
    'none',
    [
      { wait: 2, vote: 'carryOver', quartersSpent: 1 },
      { vote: 'atOnce', quartersSpent: 1 },
      { wait: 1, quartersSpent: 0 },
      { wait: 1, vote: 'carryOver', quartersSpent: 1 },
    ],
  ],
  [
    'a vote in mid-year keeps the quarters that were saved',
    'carryOver',
    [{ wait: 2, vote: 'atOnce', quartersSpent: 4 }],
  ],
  [
    'removing a schedule hands out nothing twice',
    'atOnce',
    [
      { quartersSpent: 4 },
      { vote: 'carryOver', quartersSpent: 0 },
      { wait: 3, quartersSpent: 0 },
      { vote: 'none', quartersSpent: 0 },
      { wait: 1, quartersSpent: 1 },
      { wait: 1, quartersSpent: 1 },
    ],
  ],
])('B2: %s', (_, schedule, steps) => {
  const world = World.ready(genesisOf(schedule));
  const done = steps.map((step) => {
    for (let i = 0; i < (step.wait ?? 0); i++) nextQuarter(world);
    if (step.vote) enact(world, setting(step.vote));
    return { ...step, quartersSpent: quartersSpent(world) };
  });
  expect(done).toEqual(steps);
});

test('B1: no order of votes lets a year cost more than its limit, or all years more than their total', async () => {
  const steps = fc.array(fc.constantFrom('wait', 'wait', ...SCHEDULES), { minLength: 12, maxLength: 12 });
  const property = fc.property(fc.constantFrom(...SCHEDULES), steps, (first, later) => {
    const world = World.ready(genesisOf(first));
    const spent = new Map<number, number>();
    for (const step of later) {
      spent.set(yearOf(world.time), (spent.get(yearOf(world.time)) ?? 0) + spendAll(world));
      try {
        if (step === 'wait') nextQuarter(world);
        else enact(world, setting(step));
      } catch (error) {
        if (!/changes nothing|only from October/.test(String(error))) throw error;
      }
    }
    expect(Math.max(...spent.values())).toBeLessThanOrEqual(YEAR);
    const record = world.state.get('policy', String(policyInForce(world).version)) ?? firstPolicy(world.genesis);
    expect(3 * spent.values().reduce((a, b) => a + b)).toBeLessThanOrEqual(totalMicroRho(record, world.time));
  });
  await fc.assert(property, { seed: 62, numRuns: soak({ short: 2, long: 10 }) });
});

test('B1: a training that was admitted with the year at once gets only what a later vote leaves', () => {
  const world = World.ready(genesisOf('atOnce'));
  enact(world, setting('carryOver'));
  expect(Number(budgetShareOfVault(world.state, 'marketing', 3, world.genesis.policy)) / YEAR).toBeCloseTo(1 / 4);
});

test('X4: a schedule counts the quarters that the group had before its step up', () => {
  const world = World.ready(genesisOf('none', 5, '2027-05-10'));
  nextQuarter(world);
  expect(quartersSpent(world)).toBe(1);
  moveToVersion(world, 11);
  expect(() => accept(world, setting('yearly'))).toThrow('one of carryOver, atOnce and none');
  enact(world, setting('atOnce'));
  expect(quartersSpent(world)).toBe(2);
  expect(() => accept(world, setting('none'))).toThrow('only from October');
});

test('C4: subjects read what two adjacent years allow', () => {
  expect(explainLimit(firstPolicy(genesisOf('atOnce'))).join(' ')).toMatch(
    /at most epsilon 5 .* Two adjacent years together allow epsilon 7.43 /,
  );
});

const policyUnder = (schedule: Schedule | 'no yearly limit') =>
  aPolicyWith({
    subjectLimitMicroRho: limitsOf({ marketing: 103n }),
    ...(schedule !== 'no yearly limit' && {
      yearlyLimit: { epsilon: 5_000_000n, shares: { marketing: 10_000 }, ...(schedule !== 'none' && { schedule }) },
    }),
  });
const stateOn = (day: string) => new BudgetState({ epochStart: Date.parse(day) });

test.each([
  ['carryOver', '2027-06-30', 25n],
  ['carryOver', '2027-07-01', 51n],
  ['atOnce', '2027-12-31', 77n],
  ['atOnce', '2028-01-01', 103n],
] as const)('B5: if %s began in April 2027, then on %s a limit of 103 rounds down to %i', (schedule, day, open) => {
  const policy = policyUnder(schedule);
  const state = stateOn(day).voted(policy, { time: Date.parse('2027-04-01'), lapsedQuarters: 1 });
  expect(withOpenLimits(state, policy).privacy.subjectLimitMicroRho.marketing).toBe(open);
});

test.each([
  ['2026-02-01', 'atOnce', { lapsedQuarters: 2 }],
  ['2027-07-01', 'atOnce', { lapsedQuarters: 0 }],
  ['2026-02-01', 'none', {}],
] as const)('B1: a group of %s that votes for %s in August 2027 records %o', (founded, next, lapsed) => {
  const genesis = aGenesis({ policy: policyUnder('none'), time: Date.parse(founded) });
  expect(lapsedBefore({ genesis, state: stateOn('2027-08-01') }, policyUnder(next))).toEqual(lapsed);
});

test.each([
  ['atOnce', 'none', '2027-09-30', true],
  ['atOnce', 'none', '2027-10-01', false],
  ['atOnce', 'no yearly limit', '2027-09-30', false],
  ['none', 'none', '2027-09-30', false],
] as const)('B1: a vote from %s to %s on %s has to wait for October: %s', (first, next, day, waits) => {
  const group = { genesis: aGenesis({ policy: policyUnder(first) }), state: stateOn(day) };
  expect(scheduleProblem(group, policyUnder(next)) !== undefined).toBe(waits);
});

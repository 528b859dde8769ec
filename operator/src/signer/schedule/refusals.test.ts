import { describe, expect, test } from 'vitest';
import type { AppliedTask } from '../applied-task.ts';
import type { Budget } from '../records.ts';
import { aHolding, anAllocation, aPool, aShare, day, inTwoParts, named } from '../testing/schedules.ts';
import { anAppliedTask } from '../testing/test-signer.ts';
import type { Share } from './pools.ts';
import { availableTo, heldBackRefusal, scheduleRefusal, shareWarning, type Shortfall } from './refusals.ts';
import type { Allocation } from './shares.ts';

const BY_SHARE = anAppliedTask({ privacy: { budget: '5%' } });
const BY_EPSILON = anAppliedTask({ privacy: { epsilon: '0.5' } });
const RENEWAL = '2030-01-11T00:00:00Z';
const RAISE = "raise limits.scheduledPercent in the signer's chart";
const PLUGIN =
  "Questions that this signer did not ask, such as the plugin's, have spent a part of the schedules' shares.";
const LATER = 'Its share counts on budget that comes later in the year.';
const textOf = (error: { code: string; message: string } | undefined) => error && `${error.code}: ${error.message}`;

describe('a scheduled run', () => {
  const own = (more: Partial<Share> = {}, paid = 0) => aHolding('a', aShare(50, more), { paid });
  const refusal = (microRho: number, allocation: Allocation, task = BY_SHARE) =>
    textOf(scheduleRefusal(task, 'a', microRho, allocation));
  const UNPAID = { endsAtMs: day(0) };
  const TAKES = "ScheduleLimitReached: This run takes 5% of this period's budget";

  test('goes ahead with just enough', () => {
    expect(refusal(50, anAllocation([own({ endsAtMs: day(1) })], { left: 50 }, { allowance: 50 }))).toBeUndefined();
  });

  test.each<[Partial<Share>, AppliedTask, string]>([
    [{}, BY_SHARE, 'Ask less often'],
    [{ demand: named(501) }, BY_SHARE, 'Lower spec.privacy.budget'],
    [{ demand: named(501) }, BY_EPSILON, 'Lower spec.privacy.epsilon'],
  ])('above the part of all schedules is refused for good: %#', (share, task, advice) => {
    expect(refusal(501, anAllocation([own(share)]), task)).toBe(
      `SignerLimitExceeded: This run takes 50.1% of this period's budget, and schedules get 50%. ${advice}, or ${RAISE}.`,
    );
    expect(refusal(500, anAllocation([own(UNPAID)]), task)).toMatch(/^ScheduleLimitReached/);
  });

  test.each<[Partial<Share>, Partial<Budget>, string]>([
    [{}, { left: 49 }, `${PLUGIN} It waits until ${RENEWAL}.`],
    [{}, { left: 49, instalments: [] }, `${PLUGIN} It waits until ${RENEWAL}.`],
    [{}, { left: 49, returnsAtMs: day(2) }, `${PLUGIN} It waits until 2030-01-03T00:00:00Z.`],
    [{}, { left: 49, returnsAtMs: null }, `${PLUGIN} It waits until the masters renew the budget.`],
    [UNPAID, { left: 49, returnsAtMs: day(2) }, `It waits until ${RENEWAL}.`],
    [UNPAID, { left: 49 }, `It waits until ${RENEWAL}.`],
    [{ isAhead: true }, inTwoParts(49), `${LATER} It waits until 2030-01-06T00:00:00Z.`],
    [{}, { left: 49, awaited: 1 }, 'It waits for the renewal that is due.'],
  ])('of %j waits for budget, with %j', (share, budget, why) => {
    expect(refusal(50, anAllocation([own(share)], budget))).toBe(`${TAKES}, and 4.9% is left for it. ${why}`);
  });

  test('names the rest of its share, if that is more than its least', () => {
    expect(refusal(10, anAllocation([own({}, 20)], { left: 0 }))).toContain('This run takes 3% of');
  });

  test('that is ahead gets only what the others leave', () => {
    const [first, ahead] = [own(), aHolding('b', aShare(9, { isAhead: true }))];
    const available = (left: number) =>
      [first, ahead].map(({ share }) => availableTo(share, anAllocation([first, ahead], { left })));
    expect([available(520), available(400)]).toEqual([
      [500, 20],
      [400, 0],
    ]);
  });

  const REMOVE = 'remove spec.schedule from another Task';
  const NAMED = { ...UNPAID, demand: named(50) };
  const other = (perRun: number, more?: Partial<Share>) => aHolding('b', aShare(perRun, more));

  test.each<[Allocation, string, string]>([
    [anAllocation([own()], {}, { allowance: 49 }), '4.9%', `, unless you ${RAISE}`],
    [anAllocation([own()], { left: 50 }, { allowance: 49 }), '4.9%', `, unless you ${RAISE}`],
    [anAllocation([own(UNPAID)], { left: 300 }, { percent: 100 }), '30%', ''],
    [anAllocation([other(4), own(UNPAID)], { left: 89 }), '4.9%', ''],
    [anAllocation([other(5), own(UNPAID)], { left: 99 }), '4.9%', `, unless you ${REMOVE}`],
    [anAllocation([other(60), own(UNPAID)]), '0%', `, unless you ${REMOVE}, or ${RAISE}`],
    [anAllocation([other(20, { endsAtMs: day(2) }), own(UNPAID)]), '23%', `, unless you ${RAISE}`],
    [anAllocation([own(NAMED)], { leastCharge: 20 }, { allowance: 40 }), '4%', `, unless you ${RAISE}`],
    [
      anAllocation([own(NAMED)], { leastCharge: 20 }, { allowance: 41 }),
      '4.1%',
      `, unless you lower spec.privacy.budget, or ${RAISE}`,
    ],
  ])('without room among the schedules gets only advice that helps: %#', (allocation, free, advice) => {
    expect(refusal(50, allocation)).toBe(
      `${TAKES}, and schedules have ${free} left for it. It waits until ${RENEWAL}${advice}.`,
    );
  });
});

describe('a question without a schedule', () => {
  const holdings = (names: string) => names.split('').map((name) => aHolding(name, aShare(5)));
  const refusal = (microRho: number, names: string, budget: Partial<Budget>, task = BY_SHARE) =>
    textOf(heldBackRefusal(task, microRho, anAllocation(holdings(names), budget)));

  test('takes all that is not held back, and is left to the masters if nothing is', () => {
    expect([refusal(100, 'ab', { left: 200 }), refusal(300, '', { left: 200 })]).toEqual([undefined, undefined]);
  });

  test.each<[Partial<Budget>, string, string]>([
    [{ left: 200 }, '20% that is left, 10%', ', unless you set spec.privacy.budget to 10% or less'],
    [{ left: 200, leastCharge: 4.5 }, '20% that is left, 10%', ', unless you set spec.privacy.budget to 9.5% or less'],
    [{ left: 100 }, '10% that is left, 10%', ''],
    [{ left: 70 }, '7% that is left, 7%', ''],
  ])('waits with %j', (budget, amounts, advice) => {
    expect(refusal(101, 'ab', budget)).toBe(
      `BudgetHeldBack: This takes 10.1% of this period's budget. Of the ${amounts} is held back for the schedules of task/a, task/b. It waits until ${RENEWAL}${advice}.`,
    );
  });

  test('is told the epsilon of what is free', () => {
    expect(refusal(201, 'ab', { left: 300 }, BY_EPSILON)).toContain('set spec.privacy.epsilon to 0.02 or less');
  });

  test.each([
    ['abcde', 'task/d, task/e. It'],
    ['abcdefg', 'task/d, task/e and 2 more. It'],
  ])('names five of %s', (names, words) => expect(refusal(1, names, { left: 0 })).toContain(words));
});

const LOWERED = 'Its share was lowered from 8% to 5%, to make room for task/b.';
const ENDS = `Its share does not last until the renewal: no run is paid from 2030-01-04T00:00:00Z until ${RENEWAL}. Ask less often, or ${RAISE}.`;
const WAITS = 'Runs from 2030-01-03T00:00:00Z on may wait for more budget.';

test.each<[Partial<Share>, Shortfall | undefined, string | undefined]>([
  [{}, undefined, undefined],
  [{ lowered: { from: 80, forTask: 'b' }, endsAtMs: day(3) }, undefined, `${LOWERED} ${ENDS}`],
  [{}, { atMs: day(2) }, `${PLUGIN} ${WAITS}`],
  [{}, { atMs: day(2), isAhead: true }, `${LATER} ${WAITS}`],
])('the warning for a share with %j and the shortfall %j', (share, shortfall, warning) => {
  expect(shareWarning(BY_SHARE, aPool({}), aShare(50, share), shortfall)).toBe(warning);
});

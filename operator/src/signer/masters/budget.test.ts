import { expect, test } from 'vitest';
import { DAY_MS } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { budgetOfQuote, budgetUnder, withAwaited } from './budget.ts';

const policyWith = (privacy: object): Policy => {
  const policy = aPolicy();
  return { ...policy, epoch: { ...policy.epoch, lengthMs: DAY_MS }, privacy: { ...policy.privacy, ...privacy } };
};
const yearly = (schedule?: string) => ({ yearlyLimit: { epsilon: 5_000_000n, shares: {}, schedule } });
const at = (date: string): number => Date.parse(`${date}Z`);
const AMOUNTS = { usage: 'analytics', whole: 1001, left: 30 };
const NOW = at('2030-04-01T06:00');
const LATER_QUARTERS = ['2030-07-01T00:00', '2030-10-01T00:00'].map((date) => ({ atMs: at(date), microRho: 250 }));

test.each<[object, string, string, object]>([
  [{}, 'period', '2031-04-01T06:00', {}],
  [{ replenishEpochs: 7, leastMicroRhoPerTask: 4n }, 'period', '2030-04-08T06:00', { leastCharge: 4 }],
  [yearly(), 'quarter', '2030-07-01T00:00', {}],
  [yearly('atOnce'), 'year', '2031-01-01T00:00', {}],
  [yearly('carryOver'), 'year', '2031-01-01T00:00', { instalments: LATER_QUARTERS }],
])('the calendar of a budget: %#', (privacy, period, renewal, more) => {
  expect(budgetUnder(policyWith(privacy), AMOUNTS, NOW)).toStrictEqual({
    ...AMOUNTS,
    leastCharge: 0,
    name: `this ${period}'s budget`,
    renewsAtMs: at(renewal),
    ...more,
  });
});

test("a quote's budget is in micro-rho", () => {
  const quoteContext = { policy: policyWith({}), terms: { usage: 'training' }, epochRho: 2, leftRho: 0.5 };
  expect(budgetOfQuote({ quoteContext } as never, NOW)).toMatchObject({ usage: 'training', whole: 2e6, left: 5e5 });
});

test.each<[object, string, string | undefined, number, [number, number | undefined]]>([
  [{}, '2030-04-01T06:00', '2030-03-31T12:00', 30, [30, undefined]],
  [yearly(), '2030-04-01T06:00', '2030-04-01T00:00', 30, [30, undefined]],
  [yearly(), '2030-04-01T00:00', '2030-03-31T12:00', 30, [30, 971]],
  [yearly(), '2030-04-01T06:00', undefined, 30, [30, 971]],
  [yearly(), '2030-04-02T00:00', undefined, 30, [30, undefined]],
  [yearly('carryOver'), '2030-04-01T06:00', '2030-03-31T12:00', 30, [30, 250]],
  [yearly('carryOver'), '2030-01-01T06:00', '2029-12-31T12:00', 30, [30, 221]],
  [yearly('carryOver'), '2030-01-01T06:00', '2029-12-31T12:00', 600, [251, 0]],
])('a renewal is awaited until its epoch ends: %#', async (privacy, now, epochStart, left, expected) => {
  const policy = policyWith(privacy);
  const shown = budgetUnder(policy, { ...AMOUNTS, left }, at(now));
  const budget = await withAwaited(shown, policy, at(now), async () =>
    epochStart ? { number: 0, start: at(epochStart) } : undefined,
  );
  expect([budget.left, budget.awaited]).toEqual(expected);
});

test.each([
  ['the end of the open epoch', 1, 0, 0.25, 0.75],
  ['the end of the last of three epochs', 3, 4, 0.25, 1.75],
  ['no time, if that end is overdue', 1, 0, 2, null],
  ['no time, if only a vote renews', undefined, 0, 0.25, null],
])('without a calendar, budget returns at %s', async (_, replenishEpochs, number, epochsPassed, epochsLeft) => {
  const policy = policyWith({ replenishEpochs });
  const { lengthMs } = policy.epoch;
  const epoch = { number, start: NOW - epochsPassed * lengthMs };
  const { returnsAtMs } = await withAwaited(budgetUnder(policy, AMOUNTS, NOW), policy, NOW, async () => epoch);
  expect(returnsAtMs).toBe(epochsLeft && NOW + epochsLeft * lengthMs);
});

import { describe, expect, test } from 'vitest';
import type { OdometerRecord } from '../../log/state.ts';
import { BudgetState, DOMAIN } from '../../testing/privacy/budget-state.ts';
import { aPolicyWith } from '../../testing/privacy/shared-noise.ts';
import {
  headroomFor,
  lossSinceReplenishment,
  odometerOf,
  reserveOdometers,
  settleOdometers,
  subjectLimit,
  useOf,
  wholeMicroRho,
  type OdometerUse,
} from './odometer.ts';
import { aQueryPlan } from '../../testing/plans.ts';

const policyWith = (each: bigint) => ({
  privacy: { subjectLimitMicroRho: { personal: 0n, marketing: each, analytics: 0n, training: 0n } },
});
test.each`
  rule    | policy  | overlap | own          | limit
  ${'B1'} | ${100n} | ${3}    | ${undefined} | ${33n}
  ${'C5'} | ${100n} | ${3}    | ${20n}       | ${20n}
  ${'C5'} | ${100n} | ${3}    | ${50n}       | ${33n}
  ${'B1'} | ${2n}   | ${3}    | ${undefined} | ${0n}
`('$rule: $policy over $overlap Vaults, own limit $own, is $limit', ({ policy, overlap, own, limit }) =>
  expect(subjectLimit(policyWith(policy as bigint), 'marketing', overlap, own)).toBe(limit),
);

test.each([
  ['125', 125n],
  ['125.99', 125n],
  ['0.5', 0n],
])('B5: a limit of %s rounds down to %i', (text, limit) => expect(wholeMicroRho(text)).toBe(limit));

const VAULT = 'alder/shoppers';
const KEY = { vault: VAULT, usage: 'marketing', domain: DOMAIN } as const;
const USE: OdometerUse = { vault: VAULT, plan: aQueryPlan({ domain: DOMAIN, microRho: 10n }) };
const HALVES = aPolicyWith({ actorShareBasisPoints: 5000 });
const stored = (state: BudgetState, domain = DOMAIN) => state.get('odometer', `${VAULT}/marketing/${domain}`);

test.each<[string, number, Partial<OdometerRecord>, bigint, bigint]>([
  ['spent before the last replenishment', 1, { replenished: 2, spentIn: 2 }, 0n, 5n],
  ['spent after it', 1, { replenished: 3, spentIn: 3 }, 20n, 25n],
  ['spent after it, while the Vault followed fewer', 1, { spentIn: 3 }, 20n, 25n],
  ['spent before one that the Vault skips', 2, { replenished: 1, spentIn: 2 }, 20n, 5n],
  ['spent before one that the Vault follows', 2, { spentIn: 1 }, 0n, 5n],
  ['spent at a time that version 1 did not record', 2, { replenished: 1 }, 20n, 25n],
])('B2: after three replenishments, with 5 reserved and 20 %s', (_, replenishEvery, record, spent, loss) => {
  const state = new BudgetState()
    .vault(VAULT, { limits: [{ usage: 'marketing', replenishEvery }] })
    .odometer(VAULT, { reserved: 5n, spent: 20n, ...record })
    .replenished(3);
  expect(odometerOf(state, KEY, 100n, HALVES)).toMatchObject({ reserved: 5n, spent });
  expect(lossSinceReplenishment(state, KEY)).toBe(loss);
});

test("C5: a Vault's own limit narrows only its usage, and the share of it rounds down", () => {
  const state = new BudgetState().vault(VAULT, { limits: [{ usage: 'analytics', microRho: 31n }] });
  expect(odometerOf(state, KEY, 100n, HALVES)).toMatchObject({ limit: 100n, share: 50n, replenishEvery: 1 });
  expect(odometerOf(state, { ...KEY, usage: 'analytics' }, 100n, HALVES)).toMatchObject({ limit: 31n, share: 15n });
});

test('B1: domains add up', () => {
  const state = new BudgetState()
    .odometer(VAULT, { reserved: 1n, spent: 2n, byActor: { ann: 3n }, reservedBy: {} })
    .odometer(
      VAULT,
      { reserved: 10n, spent: 20n, byActor: { ann: 25n, bob: 5n }, reservedBy: {} },
      'marketing',
      'retail',
    );
  expect(odometerOf(state, KEY, 100n, HALVES)).toMatchObject({
    reserved: 11n,
    spent: 22n,
    byActor: { ann: 28n, bob: 5n },
  });
});

describe('B4: with 60 of 100 taken', () => {
  test.each([
    { own: 9n, limit: 100n, left: 40n },
    { own: 10n, limit: 100n, left: 40n },
    { own: 11n, limit: 50n, left: 39n },
  ])('an actor who took $own has $left of $limit', ({ own, limit, left }) => {
    const record = { reserved: 15n, spent: 45n, byActor: { ann: own, bob: 60n - own }, reservedBy: { bob: 15n } };
    const state = new BudgetState().odometer(VAULT, record);
    expect(headroomFor(state, KEY, 'ann', 100n, HALVES)).toEqual({ limit, left });
  });
});

describe('S4: a task that reads a second domain', () => {
  const crossing: OdometerUse = {
    ...USE,
    plan: { ...USE.plan, crossed: [{ domain: 'retail', column: 'household.age' }] },
  };
  test.each([
    { name: 'in both if it was admitted before version 3', task: {}, reserved: [10n, 10n] },
    { name: 'in its own alone', task: { vaultPart: 100n }, reserved: [10n, undefined] },
  ])('is charged $name', ({ task, reserved }) => {
    const state = new BudgetState();
    reserveOdometers(state, useOf({ ...task, plan: crossing.plan }, VAULT), 'ann');
    expect([stored(state)?.reserved, stored(state, 'retail')?.reserved]).toEqual(reserved);
  });
});

// Masters hash these records, so even an empty field more would split them.
describe('X2: the stored record', () => {
  test('of the first reservation', () => {
    const state = new BudgetState();
    reserveOdometers(state, USE, 'ann');
    const shares = { byActor: { ann: 10n }, reservedBy: { ann: 10n } };
    expect(stored(state)).toStrictEqual({ reserved: 10n, spent: 0n, epoch: 0, ...shares });
  });

  test.each([
    { replenished: 0, after: { spent: 20n, spentIn: 0, byActor: { ann: 35n } } },
    { replenished: 1, after: { spent: 0n, replenished: 1, byActor: { ann: 15n } } },
  ])('of a reservation after $replenished replenishments', ({ replenished, after }) => {
    const state = new BudgetState({ epoch: 2 })
      .odometer(VAULT, { reserved: 5n, spent: 20n, spentIn: 0, byActor: { ann: 25n }, reservedBy: { ann: 5n } })
      .replenished(replenished);
    reserveOdometers(state, USE, 'ann');
    expect(stored(state)).toStrictEqual({ reserved: 15n, reservedBy: { ann: 15n }, epoch: 2, ...after });
  });

  test('of a reservation from before version 5 counts only what it spent', () => {
    const state = new BudgetState({ epoch: 1 }).odometer(VAULT, { reserved: 10n, byActor: { ann: 10n } });
    settleOdometers(state, USE, { actor: 'ann', reserved: 10n, spent: 4n });
    expect(stored(state)).toStrictEqual({
      reserved: 0n,
      spent: 4n,
      epoch: 1,
      byActor: { ann: 4n },
      reservedBy: {},
      spentIn: 0,
    });
  });
});

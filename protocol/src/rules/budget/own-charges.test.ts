/** C5: after its registration, a Vault's odometers show the budget that it has itself. */
import { expect, test } from 'vitest';
import type { Usage } from '../../governance/policy.ts';
import type { OwnCharge } from '../../log/commands.ts';
import type { VaultRecord } from '../../log/state.ts';
import { aPolicy } from '../../testing/genesis.ts';
import { BudgetState, DOMAIN } from '../../testing/privacy/budget-state.ts';
import { odometerOf, registerWithCharges } from './odometer.ts';

const VAULT = 'alder/shoppers';
const following = (replenishEvery: number): Partial<VaultRecord> => ({
  limits: [
    { usage: 'analytics', replenishEvery: 1 },
    { usage: 'marketing', replenishEvery },
  ],
});
const spentIn = (state: BudgetState, usage: Usage = 'marketing'): bigint =>
  odometerOf(state, { vault: VAULT, usage, domain: DOMAIN }, 1000n, aPolicy()).spent;

/** The masters have counted 20 since their second replenishment. */
const aState = (every: number): BudgetState =>
  new BudgetState()
    .vault(VAULT, following(every))
    .replenished(2)
    .odometer(VAULT, { spent: 20n, spentIn: 2, replenished: Math.floor(2 / every) });
const register = (state: BudgetState, every: number, charges: readonly OwnCharge[] = []): BudgetState => {
  registerWithCharges(state, { ...state.must('vault', VAULT), ...following(every) }, charges);
  return state;
};

test.each<[string, OwnCharge, bigint, rest: bigint | undefined]>([
  ['more than the masters know', { usage: 'marketing', spent: 50n, seen: 2 }, 50n, 30n],
  ['more, in another group', { usage: 'marketing', spent: 21n }, 21n, 1n],
  ['as much', { usage: 'marketing', spent: 20n, seen: 2 }, 20n, undefined],
  ['less', { usage: 'marketing', spent: 5n, seen: 2 }, 20n, undefined],
  [
    'more, before a replenishment that it has yet to follow',
    { usage: 'marketing', spent: 50n, seen: 1 },
    20n,
    undefined,
  ],
])('a Vault has spent %s', (_, charge, spent, rest) => {
  const state = register(aState(1), 1, [charge]);
  expect([spentIn(state), spentIn(state, 'analytics')]).toEqual([spent, 0n]);
  expect(state.must('vault', VAULT).uncounted).toEqual(rest && [{ usage: 'marketing', spent: rest, seen: 2 }]);
});

test.each([
  [1, [50n, 0n, 0n]],
  [2, [50n, 50n, 0n]],
])('a Vault that follows every %i. replenishment has spent %s after the second, third and fourth', (every, spent) => {
  const state = register(aState(every), every, [{ usage: 'marketing', spent: 50n, seen: 2 }]);
  expect([2, 3, 4].map((count) => spentIn(state.replenished(count)))).toEqual(spent);
});

test('a replenishment that was due stays if the Vault then follows fewer', () => {
  const state = aState(1).replenished(3);
  expect(spentIn(register(state, 10))).toBe(0n);
  expect(state.must('vault', VAULT).limits).toEqual(following(10).limits);
});

test('a registration with the same setting writes no odometer', () => {
  const state = aState(1).replenished(3);
  const stored = () => state.get('odometer', `${VAULT}/marketing/${DOMAIN}`);
  const before = stored();
  register(state, 1);
  expect(stored()).toEqual(before);
});

import { expect, test } from 'vitest';
import { aGenesis } from '../../testing/genesis.ts';
import { BudgetState, limitsOf } from '../../testing/privacy/budget-state.ts';
import { aPolicyWith } from '../../testing/privacy/shared-noise.ts';
import { grantedWith } from './granted.ts';

const allowing = (marketing: bigint, analytics = 0n) =>
  aPolicyWith({ subjectLimitMicroRho: limitsOf({ marketing, analytics }) });
const genesis = aGenesis({ policy: allowing(100n) });

test.each([
  { name: 'the first budget counts at once', voted: [], replenished: 0, next: 100n, total: 100n },
  { name: 'each replenishment adds a budget', voted: [], replenished: 2, next: 100n, total: 300n },
  { name: 'a higher limit adds the difference', voted: [], replenished: 2, next: 130n, total: 330n },
  { name: 'a lower limit takes nothing back', voted: [], replenished: 2, next: 70n, total: 300n },
  { name: 'the largest limit counts, if it was the first', voted: [40n, 60n], replenished: 1, next: 60n, total: 200n },
  { name: 'the largest limit counts, if it is the last', voted: [40n, 150n], replenished: 1, next: 60n, total: 300n },
])('B1: where no version has a sum yet, $name', ({ voted, replenished, next, total }) => {
  const state = new BudgetState().replenished(replenished);
  for (const limit of voted) state.voted(allowing(limit));
  expect(grantedWith({ genesis, state }, allowing(next)).microRho).toBe(total);
});

test("B1: a version's sum grows by each usage's later budgets, at that version's limits", () => {
  const granted = { microRho: 1000n, replenishments: { personal: 0, marketing: 3, analytics: 1, training: 0 } };
  const state = new BudgetState().voted(allowing(20n, 3n), { granted }).replenished(5).replenished(2, 'analytics');
  expect(grantedWith({ genesis, state }, allowing(20n, 3n))).toEqual({
    microRho: 1043n,
    replenishments: { personal: 0, marketing: 5, analytics: 2, training: 0 },
  });
});

/**
 * Checks one person's privacy loss over all Vaults, and detects the flaws of earlier rules (B1,
 * B2).
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NEWEST_PROTOCOL } from '../../core/index.ts';
import { LIMIT, maxPrivacyLoss, steps, type BudgetStep } from '../../testing/total-loss.ts';

const histories = await fc.sample(steps, { seed: 2026, numRuns: 10 });

test('B1, B2: nobody loses more than the limit, whatever Vaults serve and however often budgets come back there', () => {
  for (const history of histories) expect(maxPrivacyLoss(history, NEWEST_PROTOCOL)).toBeLessThanOrEqual(LIMIT);
});

/** Asks for more than a Vault's budget allows. Each submitter has its own share. */
const asks = (domain: number, by = 0): readonly BudgetStep[] =>
  Array.from({ length: 5 }, () => ({ what: 'ask', domain, by }));
const offers = (domain: number, replenishEvery: number): readonly BudgetStep[] =>
  [0, 1, 2].map((vault) => ({ what: 'offer', vault, domain, replenishEvery }));
const epochs: readonly BudgetStep[] = Array.from({ length: 11 }, () => ({ what: 'epoch' }));
test.each<[string, number, readonly BudgetStep[]]>([
  ['each domain has a limit of its own', 2, [...asks(0), ...offers(1, 1), ...asks(1, 1)]],
  [
    'budgets come back when a Vault follows more often',
    1,
    [...offers(0, 12), ...epochs, ...asks(0), ...offers(0, 5), ...asks(0, 1)],
  ],
])('rules by which %s are found out', (_, version, history) => {
  expect(maxPrivacyLoss(history, version)).toBeGreaterThan(LIMIT);
  expect(maxPrivacyLoss(history, NEWEST_PROTOCOL)).toBeLessThanOrEqual(LIMIT);
});

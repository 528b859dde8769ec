import { expect, test } from 'vitest';
import type { Policy } from '@scs/protocol/governance';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { ownBudgetLines, ownBudgets } from './own-budget.ts';

const policyWith = (privacy: object): Policy => ({ ...aPolicy(), privacy: { ...aPolicy().privacy, ...privacy } });

/** The submitter has taken so much of her share of 100. */
const odometer = (vault: string, taken: number, more = {}) => ({
  vault,
  usage: 'analytics' as const,
  limit: '1000',
  actorShare: '100',
  reserved: '0',
  spent: String(taken),
  actors: [{ actor: 'me', taken: String(taken) }],
  ...more,
});
const LIMITS = { personal: 0n, marketing: 0n, analytics: 1000n, training: 1000n };
const TERMS = { subjectLimitMicroRho: LIMITS, actorShareBasisPoints: 1000 };

test('B4: each Vault is listed once for a usage, with its tightest table, and the tightest first', () => {
  const tables = [
    [odometer('a', 10), odometer('b', 20, { replenishEvery: 2 }), odometer('a', 0, { usage: 'marketing' })],
    [odometer('a', 30)],
  ].map((odometers) => ({ overlapBound: 1, odometers }));
  expect(ownBudgets(tables, policyWith(TERMS), 'me')).toEqual([
    { usage: 'marketing', vaults: [{ vault: 'a', percent: 0 }] },
    {
      usage: 'analytics',
      vaults: [
        { vault: 'a', percent: 70 },
        { vault: 'b', percent: 80, replenishEvery: 2 },
      ],
    },
  ]);
});

const vaults = [
  { vault: 'a', percent: 5, replenishEvery: 1 },
  { vault: 'b', percent: 6, replenishEvery: 3 },
  { vault: 'c', percent: 7 },
];
const NOW = new Date('2027-02-10');
const BUDGETS = [
  { usage: 'marketing', vaults },
  { usage: 'analytics', vaults },
  { usage: 'training', vaults: vaults.slice(1, 2) },
] as const;

test.each<[object, string, string]>([
  [{}, 'period', 'It is renewed when two masters approve it.'],
  [{ replenishEpochs: 1 }, 'period', 'It is renewed with each epoch.'],
  [{ replenishEpochs: 7 }, 'period', 'It is renewed every 7 epochs.'],
  [{ yearlyLimit: {} }, 'quarter', 'It is renewed on 2027-04-01.'],
  [{ yearlyLimit: { schedule: 'carryOver' } }, 'year', 'Its next fourth comes on 2027-04-01.'],
])('B2: under %j, the lines name the renewal, and the Vaults that skip some', (privacy, period, renewal) => {
  expect(ownBudgetLines(BUDGETS, policyWith({ ...TERMS, ...privacy }), NOW)).toEqual([
    `Left of this ${period}'s budget: 5% for analytics (in a; up to 7% elsewhere), 6% for training. ${renewal}`,
    'b takes part in only one of 3 renewals.',
  ]);
});

test('a usage without a budget gets no line', () => {
  expect(ownBudgetLines(BUDGETS.slice(0, 1), policyWith(TERMS), NOW)).toEqual([]);
});

import { expect, test } from 'vitest';
import type { VaultSummary } from '@scs/protocol/rules';
import { budgetsOf, overviewOf } from './overview.ts';

const summary: VaultSummary = {
  vault: 'alder/shoppers',
  tables: [{ name: 'retail.purchase', usages: ['analytics'] }],
  submitters: [{ address: 'ruled', budgetPercent: 25 }, { address: 'free' }, { address: 'heavy' }],
  uses: [],
  suspended: [],
  consents: [
    { usage: 'analytics', month: '', granted: 10, revoked: 0 },
    { usage: 'analytics', month: '2026-05', granted: 2, revoked: 5 },
  ],
  sources: [{ name: 'orders', state: 'Current', late: 'nothing came for 3 days' }],
  reports: [],
};

test("a submitter has left the least of its rule's share, the policy's share, and the Vault's rest", () => {
  const taken = { ruled: '200', heavy: '350', former: '150' };
  const actors = Object.entries(taken).map(([actor, amount]) => ({ actor, taken: amount }));
  const own = { vault: summary.vault, limit: '1000', spent: '600', reserved: '100', actorShare: '500', actors };
  const odometers = [{ ...own, vault: 'birch/shoppers', limit: '700' }, { ...own, limit: '2000' }, own];
  expect(
    budgetsOf(
      summary,
      odometers.map((one) => ({ ...one, usage: 'analytics' })),
      String,
    ),
  ).toEqual([
    {
      usage: 'analytics',
      used: 70,
      submitters: [
        { name: 'heavy', used: 70, left: 30 },
        { name: 'ruled', used: 40, left: 10 },
        { name: 'former', used: 30, left: 0 },
        { name: 'free', used: 0, left: 60 },
      ],
    },
  ]);
});

test('consents add up over the months, and a source that is late is not shown as healthy', () => {
  const { consents, sources } = overviewOf(summary, String, Date.parse('2026-06-15'));
  expect(consents[0]?.months.slice(-3).map(({ people }) => people)).toEqual([10, 7, 7]);
  expect(sources).toEqual([{ name: 'orders', mood: 'bad', message: 'nothing came for 3 days' }]);
});

test('a revocation counts as one even if it came before the legal basis, and lowers no count of people', () => {
  const changes = summary.consents.map((change, i) => ({ ...change, uncounted: i + 3 }));
  const [shown] = overviewOf({ ...summary, consents: changes }, String, Date.parse('2026-06-15')).consents;
  expect([shown?.revokedBefore, shown?.months.at(-2)]).toEqual([3, { granted: 2, revoked: 9, people: 7 }]);
});

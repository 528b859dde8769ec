import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { planReport } from '@scs/planner';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { loadPostgres } from '@scs/planner/postgres';
import { generateSealKey, sealRuleNote } from '@scs/proto';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import type { PublishedSlot } from '../kube/objects.ts';
import { termsOf } from '../sql/asking/budget-request.ts';
import { quoteContextOf, spendingObstacle, type PublishedOffers } from '../sql/asking/quote-context.ts';
import { submitterFolder } from '../testing/settled-task.ts';
import { stub } from '../testing/stubs.ts';
import type { OwnRule } from './own-rules.ts';
import { withOwnRules } from './ruled-quote.ts';
import { withOwnColumns } from './ruled-table.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-rules-'));
afterAll(() => rmSync(folder, { recursive: true }));
const keys = join(folder, 'keys');
const resultKey = await generateSealKey();
await submitterFolder(keys, 'roastery', { publicKey: resultKey.publicKey, seed: resultKey.privateKey });
const { address, publicKey } = actorKey('roastery');

const text = 'SELECT brand, count(DISTINCT subject) FROM retail.purchase GROUP BY 1';
const report = planReport({ text, name: 'statement' }, aSqlCatalogue(), await loadPostgres());
const table = report.tables[0]!;
const now = new Date('2026-06-01');

/** One for each Vault. Null stands for no rule. */
type Rules = readonly (OwnRule['rule'] | null)[];
const only = (...columns: string[]) => ({ tables: [{ name: table.name, columns }] });

const slotsWith = (rules: Rules): Promise<PublishedSlot[]> =>
  Promise.all(
    rules.map(async (rule, i): Promise<PublishedSlot> => {
      const vault = `shop/v${i}`;
      const sealed = rule && (await sealRuleNote(publicKey, vault, { rule, statements: [] }));
      return {
        vault,
        state: 'Serving',
        sizeBand: 1,
        classes: ['query'],
        rules: sealed ? [{ actor: address, sealed }] : [],
      };
    }),
  );

/** Each Vault has rho 0.5, of which this submitter has taken 0.02 and another 0.01. */
const quoteUnder = async (rules: Rules, quorum: number) => {
  const slots = await slotsWith(rules);
  const actors = [
    { actor: actorKey('stranger').address, taken: '10000' },
    { actor: address, taken: '20000' },
  ];
  const budget = { limit: '500000', actorShare: '500000', reserved: '0', spent: '30000', actors };
  const kube: PublishedOffers = {
    vaultSlots: async () => slots,
    odometers: async () => slots.map(({ vault }) => ({ vault, usage: 'analytics', ...budget })),
  };
  return withOwnRules(await quoteContextOf(table, aPolicy(), termsOf({ quorum }, address), kube), report, {
    kube,
    keys,
    now,
  });
};

test.each<[Rules, number, number]>([
  [[{ budgetPercent: 20 }, { budgetPercent: 10 }], 2, 0.03],
  [[{ budgetPercent: 20 }, { budgetPercent: 10 }], 1, 0.08],
  [[{ budgetPercent: 1 }, {}], 2, 0],
  [[{ budgetPercent: 1 }, {}], 1, 0.47],
])('under %j, a quorum of %i has rho %d left', async (rules, quorum, leftRho) => {
  expect(await quoteUnder(rules, quorum)).toMatchObject({ leftRho, ruleWarnings: [] });
});

test.each<[Rules, number, RegExp]>([
  [[{ budgetPercent: 20 }, { budgetPercent: 1 }], 2, /your share in shop\/v1, which the owner/],
  [[{ budgetPercent: 1 }, { budgetPercent: 2 }], 2, /your share in shop\/v0, shop\/v1, which/],
  [[{ budgetPercent: 1 }, {}], 1, /comes back\.$/],
  [[{ budgetPercent: 100 }, {}], 2, /comes back\.$/],
])('under %j and a quorum of %i, a lack of budget names an owner only for its limit', async (rules, quorum, said) => {
  const obstacle = spendingObstacle(stub({ rho: 1, price: 0n }), await quoteUnder(rules, quorum));
  expect(obstacle).toMatchObject({ code: 'BudgetExhausted', message: expect.stringMatching(said) });
});

test('a rule that refuses is an obstacle if the quorum needs its Vault, and else a warning', async () => {
  const rules: Rules = [only('brand'), { ...only('spend'), statements: 'approved' }];
  expect(await quoteUnder(rules, 2)).toMatchObject({
    ruleObstacle: { message: expect.stringMatching(/shop\/v1.* brand /) },
    ruleWarnings: [],
  });
  expect(await quoteUnder(rules, 1)).toMatchObject({
    ruleObstacle: undefined,
    ruleWarnings: [{ code: 'rule-refuses', about: { sites: ['shop/v1'] } }],
  });
});

test.each([
  [3, /sends it/],
  [0, /only approved/],
])('a new statement lacks the approval of a Vault that waits %i days', async (waitDays, advice) => {
  expect(await quoteUnder([{}, { statements: 'approved', waitDays }], 2)).toMatchObject({
    setting: { needsApproval: true },
    ruleWarnings: [{ code: 'approval-lacking', about: { sites: ['shop/v1'] }, text: expect.stringMatching(advice) }],
  });
});

test.each<[Rules, string[]]>([
  [
    [only('brand'), only('spend')],
    ['brand', 'spend'],
  ],
  [[only('brand'), { until: '2025-12-31' }], ['brand']],
  [
    [only('brand'), null],
    ['brand', 'quantity', 'spend'],
  ],
])('under %j, a table shows the columns %j', async (rules, allowed) => {
  const names = ['brand', 'quantity', 'spend'];
  const narrow = { ...table, columns: table.columns.filter(({ name }) => names.includes(name)) };
  const shown = await withOwnColumns(
    { table: narrow, vaults: undefined },
    await slotsWith(rules),
    keys,
    now,
    undefined,
  );
  expect(shown.table.columns.map(({ name }) => name)).toEqual(allowed);
  expect(shown.forbidden ?? []).toEqual(names.filter((name) => !allowed.includes(name)));
});

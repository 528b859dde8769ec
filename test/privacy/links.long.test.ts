/**
 * Real Vaults import a normalised shop with and without Ann. She leaves the files before any link
 * is resolved, so a link that let her change another person's rows would show (B7).
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import type { VaultSpec } from '@scs/protocol/resources';
import type { SqlPlan } from '@scs/protocol/sql';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { assemble, overOf, planReport, sumsStatement } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { runPlan } from '@scs/executor/internal/run-plan.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { manifestOf, mastersOf, OURS } from '@scs/vault/testing/a-group.ts';
import { aFolder, openStore } from '@scs/vault/testing/a-store.ts';
import { bring, say, SHOP, type ShopTable } from '../sql/links/shop-vault.ts';
import { differenceOf, exactLoss, leaksIn, rhoOf } from './exact/exact-loss.ts';
import { ObserverView } from '@scs/vault/testing/observer-view.ts';
import { ANN } from '@scs/executor/testing/people.ts';
import { runRealSlice, type SliceSetting } from './real-slice.ts';

const REPORT = `SELECT country, count(*), sum(quantity * price) FROM line JOIN product USING (product_id)
    LEFT JOIN supplier USING (supplier_id) GROUP BY 1;
  SELECT segment, count(DISTINCT order_id) FROM customer JOIN orders USING (customer_id) JOIN line USING (order_id) GROUP BY 1;
  SELECT count(*), count(quantity) FROM orders LEFT JOIN line USING (order_id);
  SELECT count(*) FROM line WHERE NOT EXISTS (SELECT FROM product p WHERE p.product_id = line.product_id);
  SELECT count(*) FROM line JOIN tag USING (product_id);
  SELECT count(*) FROM refund`;
const LIMITS = { memoryBytes: 2 ** 30, threads: 1, timeoutMs: 60_000 };
const OFFERS: VaultSpec['domains'] = SHOP.domains.map((name) => ({ name, usages: ['marketing'], classes: ['query'] }));
const OTHERS = ['abe', 'bob', 'cem', 'dee'];
const TABLES: ShopTable[] = ['customer', 'orders', 'line', 'refund', 'product', 'supplier', 'tag'];

/** The bounds are so tight that Ann is clipped. */
const report = planReport({ text: REPORT, name: 'report' }, SHOP.catalogue, await loadPostgres());
const drafts = report.statements
  .flatMap(({ aggregates }) => aggregates)
  .map((aggregate) =>
    sumsStatement(
      aggregate,
      aggregate.sums.map(() => ({ length: '1', weight: 1 })),
    ),
  );
const PLAN = assemble(overOf(report), drafts) as SqlPlan;

/** Ann has about half of the orders. Some lines have no order, and some no product. */
const shops = fc.record({
  owners: fc.array(fc.oneof(fc.constant(ANN), fc.constantFrom(...OTHERS)), { minLength: 20, maxLength: 20 }),
  lines: fc.array(fc.record({ order: fc.nat(22), product: fc.nat(4), quantity: fc.nat(12) }), { minLength: 200 }),
  imports: fc.shuffledSubarray(TABLES, { minLength: TABLES.length }),
});
const SHOPS = await fc.sample(fc.noBias(shops), { seed: 2026, numRuns: 3 });

/**
 * Only these people have their customer and orders. `keepsLines` leaves the others' lines behind.
 */
const filesOf = (
  { owners, lines }: (typeof SHOPS)[number],
  people: readonly string[],
  keepsLines: boolean,
): Record<ShopTable, string[]> => {
  const kept = [...lines.entries()].filter(([, { order }]) => keepsLines || people.includes(owners[order] ?? ''));
  return {
    customer: people.map((name) => `${name},${name < 'b' ? 'home' : 'business'}`),
    orders: owners.flatMap((name, order) => (people.includes(name) ? `${order},${name}` : [])),
    line: kept.map(([i, { order, product, quantity }]) => [order, i, product, quantity].join()),
    refund: kept.flatMap(([i, { order }]) => (i % 3 ? [] : `${order},${i}`)),
    product: ['0,1,2.50', '1,1,30', '2,2,7', '3,9,1'],
    tag: ['0,1', '0,2', '2,1'],
    supplier: ['1,Kenya', '2,India'],
  };
};

/** Returns the numbers of the Vault's slice before their noise. */
const exactRun = async (files: Record<ShopTable, string[]>, imports: readonly ShopTable[]) => {
  await using ending = new AsyncDisposableStack();
  const { folder } = ending.adopt(await aFolder(), ({ remove }) => remove());
  const store = ending.adopt(await openStore(folder, { vault: OURS, ...SHOP }), (open) => open.close());
  const clamping = { preset: { clampOutside: ['quantity'] } };
  for (const table of imports) await bring(store, table, files[table].join(' '), table === 'line' ? clamping : {});
  for (const person of [ANN, ...OTHERS]) await say(store, person, 'granted');
  const world = new World(aGenesis({ catalogue: SHOP.catalogue }));
  const { publicKey, noiseKeyCommitment } = store.keys;
  world.block(registerCommand(world, anOffer(OURS, { publicKey, noiseKeyCommitment, domains: OFFERS })));
  world.fund('roastery', '1000000');
  world.observe();
  const uid = world.submit(aTask().sql(PLAN).quorum(1));
  expect(world.task(uid).rejection).toBeUndefined();
  const domains = OFFERS.map((offer) => ({ ...offer, disclosed: SHOP.disclosed.includes(offer.name) }));
  const { genesis, genesisDigest } = world;
  const vault = { store, masters: mastersOf(world), genesis, genesisDigest, manifest: manifestOf({ domains }) };
  await new TaskFollower({ ...vault, log: silent }).reconcile(world.task(uid));
  const runs: { plan: Plan; cells: readonly bigint[] }[] = [];
  const run: SliceSetting['run'] = async (plan, inputs) => {
    const outcome = await runPlan(plan, inputs, LIMITS);
    if (outcome.ok) runs.push({ plan, cells: outcome.value.cells });
    return outcome;
  };
  await runRealSlice({ uid, world, vault, seen: new ObserverView(), run });
  expect(runs).toHaveLength(1);
  return runs[0]!;
};

test.for(SHOPS)(
  'B7: through links, Ann adds just her own bounded numbers (shop %#)',
  { timeout: 120_000 },
  async (shop) => {
    const { plan, cells } = await exactRun(filesOf(shop, [ANN, ...OTHERS], true), shop.imports);
    const alone = await exactRun(filesOf(shop, [ANN], false), TABLES);
    for (const keepsLines of [true, false]) {
      const without = await exactRun(filesOf(shop, OTHERS, keepsLines), shop.imports);
      expect(differenceOf(cells, without.cells)).toEqual(alone.cells);
    }
    const loss = exactLoss({
      plan,
      vaults: [OURS],
      difference: alone.cells,
      steps: 1,
      chargedRho: rhoOf(plan.microRho),
    });
    expect(leaksIn([loss])).toEqual([]);
    expect(loss).toBeGreaterThan(0.5);
  },
);

/** Linked columns through the masters' rules, a real Vault, and a real sidecar and executor. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { VaultSpec } from '@scs/protocol/resources';
import { unitsOf, type SqlPlan } from '@scs/protocol/sql';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { column, planOf, scan, sum } from '@scs/protocol/testing/sql/sql.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { runPlan } from '@scs/executor/internal/run-plan.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { taskRefusal } from '@scs/vault/internal/permissions/task-checks.ts';
import { manifestOf, mastersOf, OURS, ROASTERY } from '@scs/vault/testing/a-group.ts';
import { aFolder, openStore } from '@scs/vault/testing/a-store.ts';
import { ObserverView } from '@scs/vault/testing/observer-view.ts';
import { runRealSlice, type SliceSetting } from '../../privacy/real-slice.ts';
import { bring, REPLACE, say, SHOP } from './shop-vault.ts';

const LIMITS = { memoryBytes: 256 * 1024 ** 2, threads: 1, timeoutMs: 60_000 };
const OFFERS: VaultSpec['domains'] = SHOP.domains.map((name) => ({ name, usages: ['marketing'], classes: ['query'] }));
const FOUND = 'product_id>';
const PRICE = 'product_id>price';
const COUNTRY = 'product_id>supplier_id>country';
const SUMS = [
  sum({ fn: 'count' }),
  sum({ fn: 'count', filter: column(FOUND) }),
  sum({ fn: 'count', value: column(COUNTRY) }),
  sum({ fn: 'sum', value: column(PRICE) }),
].map((one) => ({ ...one, length: '32' }));
const PLAN: SqlPlan = { ...planOf([scan(FOUND, PRICE, COUNTRY)], [], SUMS), domain: 'shop.line' };

const ending = new AsyncDisposableStack();
const world = new World(aGenesis({ catalogue: SHOP.catalogue }));
let store: VaultStore;
let first: string;
/** The number of files that the last executor got beside its segments. */
let linkedFiles: number | undefined;

const submit = (name: string, plan = PLAN): string =>
  world.submit(
    aTask()
      .named(name)
      .sql(plan)
      .quorum(1)
      .with({ privacy: { epsilon: '0.1', minimumResultCardinality: 20 } }),
  );
const contextOf = (more: object = {}) => ({
  store,
  masters: mastersOf(world),
  genesis: world.genesis,
  genesisDigest: world.genesisDigest,
  manifest: manifestOf({
    domains: OFFERS.map((offer) => ({ ...offer, disclosed: SHOP.disclosed.includes(offer.name) })),
    ...more,
  }),
});

beforeAll(async () => {
  const { folder } = ending.adopt(await aFolder(), ({ remove }) => remove());
  store = ending.adopt(await openStore(folder, { vault: OURS, ...SHOP }), (open) => open.close());
  await bring(store, 'line', 'A,1,7,1 A,2,8,1 B,1,7,1 C,1,7,1 C,2,9,1 D,1,8,1');
  await bring(store, 'product', '7,1,2.50 8,2,4');
  await bring(store, 'supplier', '1,Kenya');
  await bring(store, 'orders', 'A,ann B,bob C,cem');
  for (const subject of ['ann', 'bob', 'cem']) await say(store, subject, 'granted');
  const { publicKey, noiseKeyCommitment } = store.keys;
  world.block(
    registerCommand(world, anOffer(OURS, { publicKey, noiseKeyCommitment, domains: OFFERS })),
    registerCommand(world, anOffer('birch/shoppers', { domains: OFFERS.slice(0, -2) })),
  );
  world.fund('roastery', '1000000');
  world.observe();
  first = submit('first');
});
afterAll(() => ending.disposeAsync());

/**
 * Runs the Task to its end, and returns its exact sums. `meanwhile` follows the reservation, and
 * `revoker` revokes during the count.
 */
const summed = async (uid: string, meanwhile?: () => Promise<unknown>, revoker?: string): Promise<number[]> => {
  const vault = contextOf();
  await new TaskFollower({ ...vault, log: silent }).reconcile(world.task(uid));
  expect(world.task(uid).state).toBe('dispatched');
  await meanwhile?.();
  let cells: readonly bigint[] = [];
  const run: SliceSetting['run'] = async (plan, inputs) => {
    const outcome = await runPlan(plan, inputs, LIMITS);
    const isFirst = cells.length === 0;
    if (outcome.ok) cells = outcome.value.cells.map((cell, i) => (isFirst ? cell : cells[i]! - cell));
    if (isFirst && revoker) await say(store, revoker, 'revoked');
    linkedFiles = inputs.linked?.length;
    return outcome;
  };
  const released = await runRealSlice({ uid, world, vault, seen: new ObserverView(), run });
  world.aggregatorReady(uid);
  world.aggregate(uid, [released!.evidence]);
  expect(world.runTo(uid, 'completed').state).toBe('completed');
  return cells.slice(1, 5).map((cell) => (Number(cell) * 32) / Number(unitsOf('32').bound));
};

test('C1: a Vault must offer and disclose each table on the way, and no plan scans one', () => {
  expect(world.task(first)).toMatchObject({ parts: [{ vault: OURS }], leftOut: [{ reason: 'NotOffered' }] });
  expect(taskRefusal(world.task(first), contextOf({ domains: OFFERS }))).toMatchObject({ code: 'UsageNotOffered' });
  const scanning = submit('scanning', { ...planOf([scan('price')]), domain: 'shop.product' });
  expect(JSON.stringify(world.task(scanning).rejection)).toContain('shop.product has no people');
});

test.each<[Record<string, string[] | undefined>, string | undefined]>([
  [{ line: ['product_id'], product: ['product_id', 'supplier_id', 'price'], supplier: undefined }, undefined],
  [{ line: undefined, product: undefined }, 'the table shop.supplier'],
  [{ line: undefined, product: ['product_id', 'supplier_id'], supplier: undefined }, 'price of shop.product'],
  [{ line: ['quantity'], product: undefined, supplier: undefined }, 'product_id of shop.line'],
])('C5: a rule covers each table and column on the way (%#)', (allowed, forbidden) => {
  const tables = Object.entries(allowed).map(([name, columns]) => ({
    name: `shop.${name}`,
    ...(columns && { columns }),
  }));
  const refusal = taskRefusal(world.task(first), contextOf({ actors: [], rules: [{ actor: ROASTERY, tables }] }));
  expect(refusal?.message.replace(/.* does not allow (.*);.*/, '$1')).toBe(forbidden);
});

test('A2, C4: a Task keeps its prices, and later ones follow prices, orders, revocations and erasures', async () => {
  const raisePrice = async (): Promise<void> => {
    await bring(store, 'product', '7,1,3', REPLACE);
    await store.compact();
  };
  expect(await summed(first, raisePrice)).toEqual([5, 4, 3, 11.5]);
  expect(linkedFiles).toBe(3);
  expect(await summed(submit('second'), undefined, 'bob')).toEqual([4, 3, 2, 10]);
  await store.erase('ann');
  await bring(store, 'orders', 'D,cem');
  expect(await summed(submit('third'))).toEqual([3, 2, 1, 7]);
});

test("a line counts once for each of its product's tags, and a Vault stores none beyond the limit", async () => {
  await bring(store, 'tag', '7,1 7,2 8,4');
  await expect(bring(store, 'tag', '7,8')).rejects.toMatchObject({ code: 'TooManyMatches' });
  const text = 'SELECT count(*), sum(tag) FROM line JOIN tag USING (product_id)';
  const plan = wholePlan(planReport({ text, name: 'statement' }, SHOP.catalogue, await loadPostgres())) as SqlPlan;
  for (const statement of plan.statements)
    for (const one of statement.kind === 'sums' ? statement.sums.slice(1) : []) one.length = '32';
  expect((await summed(submit('tags', plan))).slice(0, 2)).toEqual([3, 7]);
});

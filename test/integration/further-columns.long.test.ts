/**
 * S1, S3: SQL over directly queryable attributes and Vaults' own, through the plugin, a real API server, three masters
 * and three Vaults. Each Vault defines the same own attributes. Birch's rule allows none of them, and cedar's needs an
 * approval.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { OwnAttribute, type Catalogue } from '@scs/protocol/catalogue';
import { parseSym } from '@scs/protocol/core';
import type { SubmitterRule } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { DOMAIN, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { offerNotes, type VaultContext } from '../group/enterprise.ts';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';

const attributes = [
  {
    name: 'store_kind',
    local: 'STORE',
    type: 'string',
    kind: 'bucket',
    groupable: true,
    buckets: [{ name: 'big', values: ['s0'] }],
    otherwise: 'small',
  },
  { name: 'points', local: 'POINTS', type: 'integer', kind: 'aggregate', unit: 'number' },
].map((one) => OwnAttribute.parse({ ...one, domain: DOMAIN }));

/** Each Vault has 300 households. One of three shops in a big store, and one of four buys on 2 March. */
const purchases = `SELECT 'h' || h AS subject, DATE '2017-03-01' + (h % 4 = 0)::int AS "purchase.day", '${PRODUCER}' AS producer,
  CASE WHEN h % 5 = 0 THEN 'TEAS' ELSE 'COFFEE' END AS "purchase.commodity", '25-34' AS "household.age",
  100 AS "purchase.cents", 'maker' AS "purchase.coupon", NULL::VARCHAR AS "purchase.brand",
  's' || h % 3 AS "STORE", 1 + h % 2 AS "POINTS" FROM range(300) a(h)`;

const extend = (demo: Catalogue): Catalogue => ({
  ...demo,
  canonicalAttributes: demo.canonicalAttributes.map((one) => ({
    ...one,
    directlyQueryable: one.name === 'purchase.commodity' || one.name === 'purchase.day',
  })),
});

const actor = actorKey('roastery').address;
const RULES: Readonly<Record<string, SubmitterRule[]>> = {
  'birch/shoppers': [{ actor, tables: [{ name: DOMAIN, columns: ['age_group', 'purchase.commodity'] }] }],
  'cedar/shoppers': [{ actor, statements: 'approved' }],
};

const ending = new AsyncDisposableStack();
const contexts = new Map<string, VaultContext>();
let system: ConsoleSystem;
const json = async (...args: string[]) => JSON.parse(await system.command([...args, '-o', 'json']));
const ask = (text: string, ...more: string[]) => json('sql', text, '--budget', '20%', ...more);

beforeAll(async () => {
  system = await startSystem(ending, {
    bundlesPlugin: false,
    epochMs: 20_000,
    purchases,
    extend,
    attributes,
    rulesOf: (vault) => RULES[vault],
    onContext: (context) => contexts.set(context.store.vault, context),
  });
  system.group.chain.deposit(actor, parseSym('200'));
  for (const vault of Object.keys(RULES)) await offerNotes(system.group, contexts.get(vault)!);
  const isShown = async (): Promise<boolean> => {
    const { further, rules } = await json('describe', 'purchase');
    return further?.length === 8 && rules?.length === 2;
  };
  await until('the own attributes are in force', isShown, 120_000);
});
afterAll(() => ending.disposeAsync());

/** The noise is real, so this allows three times the interval. */
const expectNear = ({ value, low, high }: { value: number; low: number; high: number }, truth: number): void => {
  expect(Math.abs(value - truth)).toBeLessThan(1.5 * (high - low));
  expect(value - low).toBeLessThan(0.5 * truth);
};

test("a Vault's own attributes are answered by that Vault alone, verify, and are then stored", async () => {
  const text = `SELECT store_kind, count(DISTINCT subject) AS people, sum(points) AS points
    FROM purchase(vaults => 'alder/shoppers') GROUP BY 1 ORDER BY 1`;
  const { statements, tasks } = await ask(text);
  const [big, small] = statements[0].rows;
  expect([big.store_kind, small.store_kind]).toEqual(['big', 'small']);
  for (const [figure, truth] of [
    [big.people, 100],
    [small.people, 200],
    [big.points, 150],
    [small.points, 300],
  ])
    expectNear(figure, truth);
  const { name } = tasks.at(-1);
  expect(await system.command(['verify', name])).toMatch(/^ok +sql/m);
  expect(await system.command(['sql', text])).toContain(`Stored result of task/${name}`);
});

test('a directly queryable text is asked of several Vaults, and a date by single days', async () => {
  const teas = await ask(
    "SELECT count(DISTINCT subject) AS n FROM purchase(vaults => 'alder/shoppers, birch/shoppers') WHERE commodity = 'TEAS'",
  );
  expectNear(teas.statements[0].rows[0].n, 120);
  const day = await ask(
    `SELECT count(DISTINCT subject) AS n FROM purchase WHERE "purchase.day" = '2017-03-02' AND "alder/shoppers/points" > 0`,
  );
  expectNear(day.statements[0].rows[0].n, 75);
});

test("owners' rules hold for them", async () => {
  const before = (await system.tasks()).length;
  await expect(ask('SELECT sum("birch/shoppers/points") FROM purchase')).rejects.toThrow(
    /does not allow birch\/shoppers\/points.*RuleForbids/,
  );
  await expect(ask(`SELECT count(*) FROM purchase WHERE "purchase.day" = '2017-03-02'`)).rejects.toThrow(
    /does not allow purchase.day.*RuleForbids/,
  );
  expect(await system.tasks()).toHaveLength(before);

  const asking = ask(
    'SELECT "cedar/shoppers/store_kind" AS kind, count(DISTINCT subject) AS n FROM purchase GROUP BY 1 ORDER BY 1',
  );
  const { approvals } = contexts.get('cedar/shoppers')!;
  const waiting = await until(
    'the request waits',
    () => approvals.of(actor).find(({ state }) => state === 'waiting'),
    60_000,
  );
  await approvals.decide({ kind: 'approve', number: waiting.number, parameters: [] });
  expectNear((await asking).statements[0].rows[1].n, 200);
});

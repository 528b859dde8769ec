/** A Vault resolves each link once, and its snapshots follow the tables on both ends. */
import { rm } from 'node:fs/promises';
import { expect, test } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { hopFiles, ROW_FIELD, rowField, tablesOf, valueFile, withLinkedColumns, withSources } from '@scs/protocol/sql';
import { somePlanTerms } from '@scs/protocol/testing/plans.ts';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import { encodeReadSet } from '@scs/vault/internal/store/snapshots/read-set.ts';
import { currentBases, snapshotById, type DataSnapshot } from '@scs/vault/internal/store/snapshots/segment-rows.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { numberedLinks } from '@scs/vault/internal/tasks/link-form.ts';
import { segmentRows, snapshotRows } from '@scs/vault/testing/store-contents.ts';
import { aStore } from '@scs/vault/testing/store-for-test.ts';
import { bring, REPLACE, SHOP } from './shop-vault.ts';

const reading = (column: string) => {
  const plan = { ...planOf([scan(column)]), domain: 'shop.line' };
  const tables = withLinkedColumns(tablesOf(SHOP.catalogue), [plan]);
  return {
    ...somePlanTerms({ domain: plan.domain }),
    kind: 'report',
    sql: withSources(plan, tables, () => ''),
  } satisfies Plan;
};
const PRICE = reading('product_id>price');
const COUNTRY = reading('product_id>supplier_id>country');

const aShop = async (now = Date.now): Promise<VaultStore> => {
  const { store } = await aStore({ ...SHOP, now });
  await bring(store, 'orders', 'A,ann B,bob');
  await bring(store, 'line', 'A,1,7,1 A,2,8,1 B,1,9,1');
  await bring(store, 'product', '7,1,2 8,2,4');
  await bring(store, 'supplier', '1,Kenya');
  return store;
};

let tasks = 0;
/** Returns a new Task's snapshot, and each line's product with the value that its links lead to. */
const asked = async (store: VaultStore, plan: typeof PRICE): Promise<DataSnapshot & { values: string }> => {
  const task = `task-${++tasks}`;
  const domain = encodeReadSet(plan, [], (await numberedLinks(store, plan))!.steps);
  await store.reserve({ task, nonce: task, submitter: 'x', domain, usage: 'marketing', ask: 1n, limit: 100n });
  const snapshot = await store.snapshot((await store.reservation(task))!.snapshot);
  expect(await store.database.read((sql) => snapshotById(sql, snapshot.id))).toEqual(snapshot);
  const path = plan.sql.sources[0]!.linked!;
  const lines = await snapshotRows(store, snapshot.id);
  let found = lines.map((line) => line[rowField(path.steps[0]!)]);
  for (const { name } of [...hopFiles(path), valueFile(path)!]) {
    const rows = await segmentRows(
      store,
      snapshot.linked.find((file) => file.name === name)!,
    );
    found = found.map((number) => rows.find((row) => row[ROW_FIELD] === (number ?? 0n))!['value']);
  }
  const values = lines.map((line, i) => [line['shop.line.product_id'], found[i]].map(String).join(':'));
  return { ...snapshot, values: values.toSorted().join(' ') };
};

test('A2: only a change of the linked table itself rewrites the records', async () => {
  const store = await aShop();
  const { ranges, values } = await asked(store, PRICE);
  expect(values).toBe('7:200 8:400 9:null');
  const both = await asked(store, COUNTRY);
  expect(both).toMatchObject({ ranges, values: '7:Kenya 8:null 9:null' });
  expect((await asked(store, PRICE)).id).toBe(both.id);

  await bring(store, 'supplier', '2,India');
  const { linked, ...supplied } = await asked(store, COUNTRY);
  expect(supplied).toMatchObject({ ranges, values: '7:Kenya 8:India 9:null' });

  await bring(store, 'line', 'B,2,8,1');
  await store.erase('ann');
  const changed = await asked(store, COUNTRY);
  expect(changed).toMatchObject({ linked, values: '8:India 9:null' });
  expect(changed.ranges[0]!.segments[0]).toEqual(ranges[0]!.segments[0]);

  await bring(store, 'product', '8,1,5 9,2,6', REPLACE);
  await store.compact();
  expect((await asked(store, PRICE)).values).toBe('8:500 9:600');
  expect((await asked(store, COUNTRY)).values).toBe('8:Kenya 9:India');
});

test('A2, C4: an idle snapshot follows an erasure, but only a Task has it cut again whole', async () => {
  let now = Date.now();
  const store = await aShop(() => now);
  const isKept = async (): Promise<boolean> => {
    await store.compact();
    return (await store.database.read(currentBases)).keys().some((readSet) => !store.domains.includes(readSet));
  };
  await asked(store, PRICE);
  now += 3_600_000;
  await store.erase('ann');
  expect(await isKept()).toBe(true);
  await bring(store, 'product', '9,2,6', REPLACE);
  expect(await isKept()).toBe(false);
  expect((await asked(store, PRICE)).values).toBe('9:600');
});

test('A2: rows that move without a new version, and a lost file, lead to no wrong value', async () => {
  const store = await aShop();
  await asked(store, COUNTRY);
  const products = recordsTable('shop.product');
  await store.write('move', (sql) =>
    sql.run(`CREATE OR REPLACE TABLE ${products} AS FROM ${products} ORDER BY rowid DESC`),
  );
  expect((await asked(store, PRICE)).values).toBe('7:200 8:400 9:null');
  const { linked, values } = await asked(store, COUNTRY);
  expect(values).toBe('7:Kenya 8:null 9:null');

  await rm(store.segmentPath(linked.at(-1)!));
  await store.cleanUp();
  expect((await asked(store, COUNTRY)).values).toBe(values);
});

test('columns are joined in for a large table', async () => {
  const store = await aShop();
  expect(await numberedLinks(store, COUNTRY, { rows: 2, bytes: 55 })).toBeDefined();
  expect(await numberedLinks(store, COUNTRY, { rows: 1, bytes: 55 })).toBeUndefined();
  expect(await numberedLinks(store, COUNTRY, { rows: 2, bytes: 54 })).toBeUndefined();
});

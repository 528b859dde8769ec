/** Owners after random histories, after a restore, and where links come after the records. */
import { cp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { Mapping } from '@scs/protocol/resources';
import { withTableFile } from '@scs/client/tables';
import { undoImport } from '@scs/vault/internal/import/delivery/undo.ts';
import { importRecords } from '@scs/vault/internal/import/import.ts';
import { aFolder, copiedIn, openStore, parquetOf } from '@scs/vault/testing/a-store.ts';
import { aStore } from '@scs/vault/testing/store-for-test.ts';
import { bring, owners, REPLACE, say, SHOP } from './shop-vault.ts';

const CUSTOMERS = new Map(Object.entries({ A: 'ann', B: 'ann', C: 'bob', D: 'cem', E: 'cem' }));
const aStep = fc.oneof(
  { weight: 1, arbitrary: fc.record({ erase: fc.constantFrom('ann', 'bob') }) },
  {
    weight: 5,
    arbitrary: fc.record({
      table: fc.constantFrom('orders', 'line', 'refund'),
      keys: fc.subarray([...CUSTOMERS.keys()], { minLength: 2 }),
    }),
  },
);

test(
  'owners follow from the latest exports, in any order, and an erasure changes nobody else',
  () =>
    fc.assert(
      fc.property(fc.array(aStep, { minLength: 7, maxLength: 10 }), async (steps) => {
        const { store } = await aStore(SHOP);
        await bring(store, 'customer', 'ann,home bob,home');
        const held = new Map<string, readonly string[]>();
        const erased = new Set<string | undefined>();
        for (const step of steps) {
          if ('erase' in step) {
            erased.add(step.erase);
            await store.erase(step.erase);
          } else {
            const rest = (key: string) => ({ orders: CUSTOMERS.get(key), line: '1,7,1', refund: '1' })[step.table];
            await bring(store, step.table, step.keys.map((key) => `${key},${rest(key)}`).join(' '), { whole: true });
            held.set(step.table, step.keys);
          }
          for (const [table, ...above] of [
            ['line', 'orders'],
            ['refund', 'line', 'orders'],
          ] as const) {
            const isLinked = (key: string): boolean => above.every((parent) => held.get(parent)?.includes(key));
            const isErased = (key: string): boolean => erased.has(CUSTOMERS.get(key));
            const expected = (held.get(table) ?? []).filter((key) => !isErased(key));
            // The Vault can't know whose row it is if its order never came.
            const mayWait = (row: string): boolean =>
              row.endsWith(':') && isErased(row.charAt(0)) && !isLinked(row.charAt(0));
            expect((await owners(store, table)).split(' ').filter((row) => row && !mayWait(row))).toEqual(
              expected.map((key) => `${key}:${isLinked(key) ? CUSTOMERS.get(key) : ''}`),
            );
          }
        }
      }),
      { numRuns: 12, seed: 133, endOnFailure: true },
    ),
  200_000,
);

test('B8: an older volume repeats an undoing and an erasure, and both reach the lines', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const open = () => openStore(folder, { ...SHOP, ...copiedIn(folder) });
  const data = join(folder, 'data');
  const older = join(folder, 'older');
  let store = await open();
  await bring(store, 'orders', 'A,ann B,bob');
  await bring(store, 'line', 'A,1,7,1 B,1,7,1 C,1,7,1');
  await bring(store, 'orders', 'A,cem C,cem', { whole: true });
  await store.close();
  await cp(data, older, { recursive: true });
  store = await open();
  await undoImport(store, 3n, () => undefined);
  await store.erase('ann');
  expect(await owners(store, 'line')).toBe('B:bob C:');
  await store.close();
  await rm(data, { recursive: true });
  await rename(older, data);
  store = await open();
  onTestFinished(() => store.close());
  expect(await owners(store, 'line')).toBe('B:bob C:');
});

test('B8: an older volume erases the lines that the person had at the erasure', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const open = () => openStore(folder, { ...SHOP, ...copiedIn(folder) });
  const data = join(folder, 'data');
  const older = join(folder, 'older');
  let store = await open();
  const held = async () => [await owners(store, 'line'), await owners(store, 'refund')];
  const correct = () => bring(store, 'orders', 'A,bob B,bob C,ann D,ann E,ann', { whole: true });
  await bring(store, 'orders', 'A,ann B,bob D,bob E,ann');
  await bring(store, 'line', 'A,1,7,1 B,1,7,1 C,1,7,1 D,1,7,1 E,1,7,1');
  await bring(store, 'refund', 'A,1 C,1 D,1 E,1');
  await store.close();
  await cp(data, older, { recursive: true });
  store = await open();
  await correct();
  await store.erase('ann');
  await store.close();
  await rm(data, { recursive: true });
  await rename(older, data);
  store = await open();
  onTestFinished(() => store.close());
  expect(await held()).toEqual(['A: B:bob', 'A:']);
  await correct();
  expect(await held()).toEqual(['A:bob B:bob', 'A:bob']);
});

test("an undoing returns a deleted order's lines to its person, with their replaced versions", async () => {
  const { store } = await aStore(SHOP);
  await bring(store, 'orders', 'A,ann B,bob');
  await bring(store, 'line', 'A,1,7,1');
  await bring(store, 'line', 'A,1,7,2', REPLACE);
  await bring(store, 'orders', 'B,bob', { whole: true });
  await bring(store, 'orders', 'A,cem');
  await bring(store, 'refund', 'A,1');
  await undoImport(store, 5n, () => undefined);
  await store.erase('cem');
  await undoImport(store, 3n, () => undefined);
  expect([await owners(store, 'line'), await owners(store, 'refund')]).toEqual(['A:', 'A:']);
  await store.erase('ann');
  expect([await owners(store, 'line'), await owners(store, 'refund')]).toEqual(['', '']);
});

test('a key that comes by a vote is checked against the old rows at the next import', async () => {
  const orders = (key: string) =>
    withTableFile(`table: shop.orders\nsubject: customer_id\n${key}\ncolumns: { order_id: key }`, 'orders', 'Invalid');
  const { store } = await aStore({ domains: ['shop.orders'], catalogue: orders('') });
  await bring(store, 'orders', 'A,ann A,ann');
  await store.learn(orders('key: order_id'), true);
  await expect(bring(store, 'orders', 'B,bob')).rejects.toThrow(/several rows.*--replace all/);
  await bring(store, 'orders', 'A,ann B,bob', { whole: true });
  expect(await owners(store, 'orders')).toBe('A:ann B:bob');
});

test('orders from before their table had a key are checked when the first lines come', async () => {
  const catalogue = withTableFile('table: shop.orders\ncolumns: { order_id: key }', 'orders', 'Invalid');
  const { store } = await aStore({ ...SHOP, catalogue });
  await bring(store, 'orders', 'A,ann A,bob', { preset: { subject: 'customer_id' } });
  await store.learn(SHOP.catalogue, true);
  await expect(bring(store, 'line', 'A,1,7,1')).rejects.toThrow(/key of shop.orders.*two people/);
  await bring(store, 'orders', 'A,ann', { whole: true });
  await bring(store, 'line', 'A,1,7,1');
  expect(await owners(store, 'line')).toBe('A:ann');
});

test("a file that calls its person subject still imports once the table has named the person's column", async () => {
  const { store } = await aStore(SHOP);
  const path = await parquetOf(store, "SELECT 'ann' AS subject, 'A' AS order_id");
  await importRecords(store, 'shop.orders', { path, format: 'parquet' }, () => undefined);
  expect(await owners(store, 'orders')).toBe('A:ann');
});

test("an erased person's lines stay out, and only new files bring lines after the person's return", async () => {
  const { store } = await aStore(SHOP);
  const lines = 'A,1,7,1 A,2,7,1 B,1,7,1 C,1,7,1';
  await bring(store, 'orders', 'A,ann B,bob');
  await store.erase('ann');
  expect((await bring(store, 'line', lines)).unmatched).toMatchObject([{ reason: 'Erased', rows: '2' }]);
  await bring(store, 'refund', 'C,1');
  await bring(store, 'orders', 'C,ann');
  expect([await owners(store, 'line'), await owners(store, 'refund')]).toEqual(['B:bob', '']);
  await say(store, 'ann', 'granted');
  await bring(store, 'refund', 'C,1');
  await bring(store, 'line', lines);
  for (const rows of ['A,ann B,bob', 'C,ann']) await bring(store, 'orders', rows);
  expect([await owners(store, 'line'), await owners(store, 'refund')]).toEqual(['B:bob', '']);
  await bring(store, 'orders', 'D,ann');
  await bring(store, 'line', 'D,1,7,1');
  expect(await owners(store, 'line')).toBe('B:bob D:ann');
});

test("an erased person's row can't take another's key, and a log in which they gave it up still imports", async () => {
  const { store } = await aStore(SHOP);
  await bring(store, 'orders', 'A,ann B,bob');
  await store.erase('ann');
  await expect(bring(store, 'orders', 'B,ann')).rejects.toThrow('of an erased person');
  const log =
    "FROM (VALUES ('C', 'ann', 'no'), ('C', 'ann', 'yes'), ('C', 'bob', 'no')) t (order_id, customer_id, gone)";
  const mapping = Mapping.parse({ deleted: { column: 'gone' } });
  await importRecords(store, 'shop.orders', { path: await parquetOf(store, log), format: 'parquet' }, () => undefined, {
    mapping,
  });
  expect(await owners(store, 'orders')).toBe('B:bob C:bob');
});

test("a line's replaced version follows its order, and so outlives the former owner's erasure", async () => {
  const { store } = await aStore(SHOP);
  await bring(store, 'orders', 'A,ann');
  await bring(store, 'line', 'A,1,7,1');
  await bring(store, 'line', 'A,1,7,2', REPLACE);
  await bring(store, 'orders', 'A,bob', { whole: true });
  await store.erase('ann');
  await undoImport(store, 3n, () => undefined);
  expect(await owners(store, 'line')).toBe('A:bob');
});

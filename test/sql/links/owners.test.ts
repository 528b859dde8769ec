/** A Vault gives each line the person of its order, through corrections and erasures (rule C4). */
import { beforeEach, expect, test } from 'vitest';
import { undoImport } from '@scs/vault/internal/import/delivery/undo.ts';
import { uncoveredSql } from '@scs/vault/internal/store/subjects/uncovered.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { aStore } from '@scs/vault/testing/store-for-test.ts';
import { bring, owners, REPLACE, SHOP } from './shop-vault.ts';

const LINES = 'A,1,7,1 A,2,7,1 B,1,7,1 C,1,7,1';
let store: VaultStore;
beforeEach(async () => void ({ store } = await aStore({ ...SHOP, disclosed: ['shop.product'] })));

test('rows wait for their person, are counted meanwhile, and follow a correction and its undoing', async () => {
  await bring(store, 'refund', 'A,2 C,1 ,1');
  expect((await bring(store, 'line', LINES)).notes).toContain(
    'column product_id: 4 rows find no row in shop.product so far; 0% of 4 rows match',
  );
  const { notes } = await bring(store, 'orders', 'A,ann B,bob');
  expect(notes.join('\n')).toMatch(/^1 rows of shop.line have no person.*\n2 rows of shop.refund have no person/m);
  expect(await owners(store, 'refund')).toBe(': A:ann C:');
  await bring(store, 'orders', 'A,bob C,cem', { whole: true });
  expect(await owners(store, 'line')).toBe('A:bob A:bob B: C:cem');
  expect(await owners(store, 'refund')).toBe(': A:bob C:cem');
  await undoImport(store, 4n, () => undefined);
  expect(await owners(store, 'line')).toBe('A:ann A:ann B:bob C:');
  await store.erase('cem');
  expect([await owners(store, 'line'), await owners(store, 'refund')]).toEqual(['A:ann A:ann B:bob C:', ': A:ann C:']);
  await bring(store, 'orders', 'C,bob');
  await store.erase('ann');
  expect([await owners(store, 'line'), await owners(store, 'refund')]).toEqual(['B:bob C:bob', ': C:bob']);
});

test("an import tells each link's match rate, also for the rows that came before their table", async () => {
  const said: string[] = [];
  await bring(store, 'line', LINES, {}, said);
  await bring(store, 'orders', 'A,ann B,bob', {}, said);
  await bring(store, 'refund', 'A,2', {}, said);
  expect(said.filter((line) => line.startsWith('link'))).toEqual([
    'link from order_id to shop.orders: 0% of 4 rows match',
    'link from order_id of shop.line to shop.orders: 75% of 4 rows match',
    expect.stringMatching(/to shop.line: 100% of 1 rows match/),
  ]);
});

test('a key that leads to two people refuses its file, also if one of them was erased', async () => {
  await bring(store, 'line', LINES);
  await expect(bring(store, 'orders', 'A,ann A,bob B,bob')).rejects.toThrow('1 of its values would lead to two people');
  await bring(store, 'orders', 'A,ann');
  await expect(bring(store, 'orders', 'A,bob B,bob', REPLACE)).rejects.toThrow('would lead to two people');
  expect(await owners(store, 'line')).toBe('A:ann A:ann B: C:');
  await store.erase('ann');
  for (const rows of ['A,bob', 'B,ann B,bob'])
    await expect(bring(store, 'orders', rows)).rejects.toThrow('of an erased person');
  expect(await owners(store, 'line')).toBe('B: C:');
});

test("a table without people needs its owner's declaration, and one row for each key", async () => {
  await expect(bring(store, 'supplier', '1,Kenya')).rejects.toThrow('write disclosed: true');
  await expect(bring(store, 'product', '7,1,2', { preset: { subject: 'price' } })).rejects.toThrow('names people');
  await expect(bring(store, 'product', '7,1,2 7,1,3')).rejects.toMatchObject({ code: 'KeyNotUnique' });
  await expect(bring(store, 'line', 'A,,7,1')).rejects.toThrow(/line_number.*empty/);
  await bring(store, 'product', '7,1,2 8,1,2');
  expect(await bring(store, 'product', '7,1,3 8,1,2', REPLACE)).toMatchObject({ replaced: 1n, duplicates: 1n });
});

test('rows without a basis stop a person in the step that links them to her', async () => {
  const basis = { source: 'shop.orders ', usage: 'marketing', basis: 'contract', since: 1n, named: null } as const;
  const listed = () =>
    store.database.read((sql) =>
      sql.texts(`SELECT subject FROM subjects SEMI JOIN ${uncoveredSql('true')} USING (id) ORDER BY 1`),
    );
  await bring(store, 'orders', 'A,ann');
  await bring(store, 'orders', 'D,dee', { whole: true });
  await store.stateBases([basis]);
  await bring(store, 'line', LINES);
  await undoImport(store, 2n, () => undefined);
  expect.soft(await listed()).toEqual(['ann']);
  await bring(store, 'orders', 'B,bob E,eve');
  expect(await listed()).toEqual(['ann', 'bob']);
});

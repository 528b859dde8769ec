/** Computed columns in a real Vault's store. */
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Mapping } from '@scs/protocol/resources';
import { checkRecords } from '@scs/vault/internal/import/check.ts';
import { undoImport } from '@scs/vault/internal/import/delivery/undo.ts';
import { grantForFile, importRecords } from '@scs/vault/internal/import/import.ts';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import { aFolder, copiedIn, openStore, parquetOf, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { bring, owners, SHOP } from './shop-vault.ts';

const { folder, remove } = await aFolder();
const open = (name: string) => openStore(join(folder, name), { ...SHOP, enterprise: PRODUCER, ...copiedIn(folder) });
await (await open('first')).close();
await cp(join(folder, 'first'), join(folder, 'backup'), { recursive: true });
let store = await open('first');
afterAll(() => store.close().then(remove));

const quiet = (): void => undefined;
const computing = (columns: Readonly<Record<string, string>>, more: object = {}) => ({
  mapping: Mapping.parse({ computed: Object.entries(columns).map(([column, sql]) => ({ column, sql })), ...more }),
});
const parquet = async (select: string) => ({ path: await parquetOf(store, select), format: 'parquet' as const });
const undoLast = async (): Promise<void> =>
  undoImport(store, await store.database.read((sql) => sql.bigint('SELECT max(id) FROM import_reports')), quiet);

const ORDERS = { customer_id: 'lower(customer_id)' };
const LINES = { order_id: 'order_id::bigint' };
const CHANGED = { code: 'SubjectExpressionChanged' };

test('a new Vault takes another expression once the import is undone', async () => {
  await bring(store, 'orders', '1,ANN 2,Bob', computing(ORDERS));
  await bring(store, 'line', '1.0,1,7,1');
  await expect(bring(store, 'line', '2.0,1,7,1', computing(LINES))).rejects.toMatchObject(CHANGED);
  await undoLast();
  await bring(store, 'line', '1.0,1,7,1', computing(LINES));
  expect(await owners(store, 'line')).toBe('1:ann');
});

test('other expressions may change, and a row on which one fails does not map', async () => {
  const file = await parquet(
    "SELECT 2 AS order_id, unnest([1, 2, 3]) AS line_number, unnest(['2', 'void', 'few']) AS packs",
  );
  const where = [{ column: 'packs', isNot: ['void'] }];
  const load = (more: object) =>
    importRecords(store, 'shop.line', file, quiet, computing({ ...LINES, quantity: 'packs * 6' }, { where, ...more }));
  await expect(load({})).rejects.toThrow('column quantity, row 3: expected cells on which its expression works');
  expect(await load({ unmatched: 'skip' })).toMatchObject({ rows: 1n, unmatched: [{ rows: '1', firstRow: '3' }] });
  const quantities = `SELECT "shop.line.quantity" FROM ${recordsTable('shop.line')} ORDER BY 1`;
  expect(await store.database.read((sql) => sql.texts(quantities))).toEqual(['1', '12']);
});

test('a filter that fails leaves out no row in silence', async () => {
  const options = computing({ ...LINES, sold: 'product_id > 0' }, { where: [{ column: 'sold', is: ['true'] }] });
  await expect(bring(store, 'line', '1,5,x,1', options)).rejects.toThrow('column sold, row 1');
});

const expectKept = async (): Promise<void> => {
  for (const columns of [{}, { customer_id: 'upper(customer_id)' }, { ...ORDERS, order_id: "'o' || order_id" }])
    await expect(bring(store, 'orders', '3,ANN', computing(columns))).rejects.toMatchObject(CHANGED);
  const renamed = computing({ ...ORDERS, who: "customer_id || '2'" }, { subject: 'who' });
  await expect(bring(store, 'orders', '3,ANN', renamed)).rejects.toThrow('mapping.computed: lower(customer_id)');
  await expect(bring(store, 'line', '1,9,7,1', computing({ order_id: 'order_id + 1' }))).rejects.toMatchObject(CHANGED);
};

test('B5: the expressions of the subject and of keys that lead to it stay, also in a check and a grant', async () => {
  await expectKept();
  const file = await parquet("SELECT 3 AS order_id, 'ANN' AS customer_id");
  await expect(checkRecords(store, 'shop.orders', file, quiet, computing({}))).rejects.toMatchObject(CHANGED);
  await expect(
    grantForFile(store, 'shop.orders', file, { usages: ['marketing'], basis: 'contract', time: 1 }),
  ).rejects.toMatchObject(CHANGED);
});

test('C4: after an erasure, an undo frees no expression', async () => {
  await bring(store, 'customer', 'ann,');
  await store.erase('ann');
  await undoLast();
  const options = computing({ customer_id: 'upper(customer_id)' });
  await expect(bring(store, 'customer', 'ann,', options)).rejects.toMatchObject(CHANGED);
});

test('B8: they outlive a restore from before the first import, and the erased person stays out', async () => {
  await store.close();
  store = await open('backup');
  await expectKept();
  await bring(store, 'orders', '1,ANN 2,Bob', computing({ customer_id: 'LOWER( "Customer_ID" )' }));
  expect(await owners(store, 'orders')).toBe('2:bob');
});

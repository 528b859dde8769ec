import { expect, test } from 'vitest';
import type { ForeignKey } from './declarations.ts';
import { personKeysIn, type KeyedTable } from './person-keys.ts';

/** A star marks the columns of the primary key. */
const table = (name: string, columns: string, ...foreignKeys: ForeignKey[]): KeyedTable => ({
  name,
  path: name,
  headings: columns.replaceAll('*', '').split(' '),
  database: { primaryKey: columns.match(/\w+(?=\*)/g) ?? [], foreignKeys, referredKeys: [] },
});
const keysIn = (tables: KeyedTable[], subject?: string): string[] =>
  personKeysIn(tables, subject).map((key) => `${key.table.name}: ${key.scope.join()}/${key.person}`);
const CUSTOMERS = table('customers', 'shop* id*');

test('the key follows chains of foreign keys, and columns that are named after the people', () => {
  const tables = [
    table('lines', 's b n', { columns: ['s', 'b', 'n'], table: 'orders', to: ['seller', 'buyer', 'n'] }),
    table('orders', 'seller* buyer* n*', { columns: ['buyer', 'seller'], table: 'customers', to: ['id', 'shop'] }),
    table('reviews', 'id* shop customer_id'),
    table('products', 'shop* id*'),
    CUSTOMERS,
  ];
  expect(keysIn(tables)).toEqual([
    'customers: shop/id',
    'orders: seller/buyer',
    'lines: s/b',
    'reviews: shop/customer_id',
  ]);
});

test('an id that names a person on its own stays as it is', () => {
  expect(keysIn([CUSTOMERS, table('orders', 'id* customer_id')])).toEqual([]);
  expect(keysIn([{ ...CUSTOMERS, database: { ...CUSTOMERS.database!, referredKeys: [['id']] } }])).toEqual([]);
  expect(keysIn([table('members', 'shop* user_id*', { columns: ['user_id'], table: 'users', to: ['id'] })])).toEqual(
    [],
  );
});

test('--subject names the people of its own table only', () => {
  const tables = [table('cards', 'shop* id*'), table('products', 'shop* id*')];
  expect(keysIn(tables)).toEqual([]);
  expect(keysIn(tables, 'cards.id')).toEqual(['cards: shop/id']);
});

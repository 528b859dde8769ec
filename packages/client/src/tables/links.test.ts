import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { connectedTables, semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import { definitionOf } from '@scs/protocol/testing/definition-of.ts';
import { linkedColumn, tablesOf } from '@scs/protocol/sql';
import { tableFileText } from './print.ts';
import { withTableFile } from './table-file.ts';

const SHOP = readFileSync('examples/shop/tables.yaml', 'utf8');
const read = (text: string, base?: Catalogue): Catalogue => withTableFile(text, 'tables.yaml', 'Invalid', base);
const shop = read(SHOP);
const REFUND = `${SHOP}---
table: shop.refund
subject: { through: [bill, line] }
links:
  bill, line: shop.line
columns: { bill: key, line: integer }`;

test.each([
  ['links', SHOP],
  ['a column that is never NULL', 'table: t\ncolumns: { x: { type: text, nullable: false } }'],
  ['a link of two columns', REFUND],
  ['such a link as a list', REFUND.replace('bill, line:', '[bill, line]:')],
  ['the person as a key', 'table: t\nsubject: id\nkey: id\ncolumns: { x: text }'],
  ['the person in a key', 'table: t\nsubject: id\nkey: [id, x]\ncolumns: { x: text }'],
  ['names in other scripts', 'table: t\ncolumns: { 年齢: integer, Возраст: integer, größe_cm: integer, आयु: text }'],
])('a file with %s is printed as it was meant', (_, text) => {
  const catalogue = read(text);
  const printed = tableFileText(catalogue.domains.flatMap(({ name }) => definitionOf(catalogue, name) ?? []));
  expect(semanticVersion(read(printed))).toBe(semanticVersion(catalogue));
  expect(semanticVersion(read(printed, catalogue))).toBe(semanticVersion(catalogue));
});

test('links let tables of people go together', () =>
  expect(connectedTables(shop)).toEqual([['shop.customer', 'shop.line', 'shop.orders']]));

test.each([
  ['  order_id: shop.orders\n', '', 'say to which table order_id leads'],
  ['order_id: shop.orders', 'order_id: orders', 'did you mean shop.orders?\n  → at shop.line.links, line 22'],
  ['key: order_id\n', '', 'shop.orders, which has no key'],
  ['key: order_id\n', 'key: id\n', 'it has no column id'],
  ['key: order_id\n', 'key: [order_id, ordered]\n', 'name one column for each'],
  ['order_id: key', 'order_id: integer', 'order_id holds texts, and order_id of shop.orders holds integers'],
  ['order_id: shop.orders', 'order_id: shop.customer', 'write subject: order_id'],
  ['order_id: shop.orders', 'order_id: shop.line', 'its link leads back to it'],
  ['order_id: key', 'order_id: text', 'give the type key to both'],
  ['key: [order_id, line_number]', 'rows: one-per-subject', 'several keys may lead to one person'],
  ['through: order_id', 'through: product_id', 'product_id leads to nobody'],
  ['subject: { through: order_id }', 'rows: without-people', 'order_id leads to people'],
  ['key: supplier_id', 'key: supplier_id\nsubject: owner', 'say one of these'],
  ['key: supplier_id\n', '', 'is joined by its key'],
  [
    '  country:',
    '  email: { identifier: email }\n  country:',
    'an identifier belongs in a table that names its person',
  ],
  ['product_id: integer', 'product_id: key', 'people share product_id'],
  ['product_id: integer', 'product_id: { below: a, bands: { b: 9 } }', 'a link shows the exact values'],
  ['product_id: integer', 'product_id: { type: integer, range: [0, 9] }', 'write product_id without a range'],
  ['line_number: integer', 'line_number: { type: integer, range: [0, 9] }', 'write line_number without a range'],
  ['  segment:', '  customer_id: text\n  segment:', 'leave it out of columns'],
  ['  segment:', '  体重 (kg):', 'write 体重_kg'],
])('%j as %j is refused', (from, to, message) => expect(() => read(SHOP.replace(from, to))).toThrow(message));

test.each([
  ['rows: one-per-subject\nsubject: customer_id', 'rows: without-people\nkey: segment', 'stored rows belong to people'],
  ['subject: { through: order_id }\n', '', 'stored rows have their person from order_id'],
  ['key: product_id', 'key: supplier_id', 'links rely on its key product_id'],
  ['order_id: key', 'order_id: { type: key, from: other }', 'links rely on its key order_id'],
])('no vote turns %j into %j', (from, to, message) =>
  expect(() => read(SHOP.replace(from, to), shop)).toThrow(message),
);

test('a vote can correct the type of a key', () =>
  expect(() => read(SHOP.replaceAll('product_id: integer', 'product_id: text'), shop)).not.toThrow());

test.each(['order_id>ordered', 'quantity>price', 'product_id>country', 'product_id>>', '>', 'quantity'])(
  '%s is no linked column',
  (name) => expect(linkedColumn(tablesOf(shop), 'shop.line', name)).toBeUndefined(),
);

const withLimit = (limit: number | string): string =>
  SHOP.replace('supplier_id: shop.supplier', `supplier_id: { table: shop.supplier, maxMatches: ${limit} }`);

test('maxMatches is printed as it was meant, and a vote can only raise it', () => {
  const catalogue = read(withLimit(3));
  expect(tableFileText([definitionOf(catalogue, 'shop.product')!])).toContain(
    '{ table: shop.supplier, maxMatches: 3 }',
  );
  expect(() => read(withLimit(4), catalogue)).not.toThrow();
  for (const base of [catalogue, shop]) expect(() => read(withLimit(2), base)).toThrow('maxMatches can only rise');
});

test.each([
  [withLimit(17), 'maxMatches is 1 to 16'],
  [withLimit('2, owner: true'), 'write it as in'],
  [
    SHOP.replace('product_id: shop.product', 'product_id: { table: shop.product, maxMatches: 2 }'),
    'only a table without people',
  ],
])('a wrong maxMatches is refused (%#)', (text, message) => expect(() => read(text)).toThrow(message));

test('a plan names no match beyond the limit', () => {
  const tables = tablesOf(read(withLimit(2)));
  const exists = (place: number): boolean =>
    linkedColumn(tables, 'shop.line', `product_id>supplier_id=shop.product(supplier_id)#${place}>price`) !== undefined;
  expect([0, 1, 2, 3].map(exists)).toEqual([false, true, true, false]);
});

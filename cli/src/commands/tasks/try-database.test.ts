/** `try` and `table new` on a normalised shop, whose two sites number their rows alike. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { Estimate } from '@scs/client';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { symphony } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-database-'));
afterAll(() => rmSync(folder, { recursive: true }));

const csv = (header: string, count: number, row: (i: number) => readonly unknown[]): string =>
  [header, ...Array.from({ length: count }, (_, i) => row(i).join())].join('\n');
const SHOP = {
  customers: csv('id,tier', 400, (i) => [i, i % 2 ? 'gold' : 'plain']),
  orders: csv('id,customer_id,channel', 800, (i) => [i, i % 400, i % 4 ? 'web' : 'shop']),
  // The last 30 have no order. One person has all 12 with an engraving.
  order_items: csv('order_id,product_id,extra', 1230, (i) => [
    i < 12 ? 0 : i < 1200 ? i % 800 : i,
    i % 30,
    i < 12 ? 'engraving' : 'none',
  ]),
  products: csv('id,category_id,price', 30, (i) => [i, i % 3 ? 1 : 2, 5 + i]),
  categories: 'id,name\n1,tea\n2,coffee',
  returns: 'order_id,reason\n',
};
const site = (name: string, tables: Record<string, string>): string => {
  mkdirSync(join(folder, name));
  for (const [table, text] of Object.entries(tables)) writeFileSync(join(folder, name, `${table}.csv`), text);
  return join(folder, name);
};
const north = site('north', SHOP);
const BY_CATEGORY = `SELECT c.name, count(*) FROM orders o JOIN order_items i ON i.order_id = o.id
  JOIN products p ON p.id = i.product_id JOIN categories c ON c.id = p.category_id GROUP BY 1 ORDER BY 1`;

const tried = async (...args: string[]) => {
  const { code, out, err } = await symphony(['try', '--budget', '90%', '-o', 'json', ...args]);
  expect(code, err).toBe(0);
  const { statements } = JSON.parse(out) as { statements: { rows: { count: Estimate }[]; notes: string[] }[] };
  return {
    err,
    truths: statements.map(({ rows }) => rows.flatMap(({ count }) => count.truth ?? [])),
    notes: statements.map(({ notes }) => notes.filter((note) => /truth|plain SQL/.test(note)).join(' ')),
  };
};
const proposed = async (...args: string[]) => {
  const { code, out, err } = await symphony(['table', 'new', ...args]);
  expect(code, err).toBe(0);
  return { out, err, tables: parseAllDocuments(out).map((document): unknown => document.toJS()) };
};

describe('a normalised folder', { timeout: 60_000 }, () => {
  test('a trial follows links within each site, and uses no row without a person', async () => {
    const south = site('south', { ...SHOP, categories: 'id,name\n1,coffee\n2,tea' });
    const sql = `${BY_CATEGORY}; SELECT count(*) FROM order_items`;
    const { truths, notes, err } = await tried('--data', north, '--data', south, '--subject', 'customers.id', sql);
    expect(truths).toEqual([[1200, 1200], [2460]]);
    expect(notes).toEqual(['', expect.stringMatching(/give 2,400 .* without a person, and order_items has 60/)]);
    expect(err).toMatch(/assumes .* no people.*: categories, products\.[^]+30 of the rows find no person in orders/);
  });

  test('a proposal has keys and links, no value of one person, and no undeclared table without people', async () => {
    const { tables, out, err } = await proposed('shop', '--from', north);
    expect(tables).toMatchObject([
      { table: 'shop.customers', subject: 'id' },
      { table: 'shop.order_items', subject: { through: 'order_id' }, links: { order_id: 'shop.orders' } },
      { table: 'shop.orders', subject: 'customer_id', key: 'id' },
    ]);
    expect(out).not.toMatch(/without-people|engraving|products/);
    expect(err).toContain('add --without-people categories,products');
  });

  test.each<[string, Record<string, string>, string[], RegExp]>([
    [
      'a key of two people',
      { orders: `${SHOP.orders}\n7,9,web` },
      [],
      /order_id of order_items.*two people.*KeyNotUnique/,
    ],
    ['keys in two spellings', { order_items: 'order_id,units\nA1,1\nA2,1' }, [], /no value is in its id/],
    ['two kinds of people', { employees: 'id,desk\n1,a' }, [], /customers.id, employees.id. Choose one/],
    [
      'two people in a row',
      { gifts: 'from_customer_id,to_customer_id\n1,2' },
      ['--subject=id'],
      /gifts.csv=subject: from/,
    ],
    ['a wrong declaration', {}, ['--without-people=order_items'], /order_items, whose rows lead to people/],
  ])('%s is refused', async (name, changed, args, message) => {
    const { out, err } = await symphony(['table', 'new', '--from', site(name, { ...SHOP, ...changed }), ...args]);
    expect(err).toMatch(message);
    expect(out).toBe('');
  });

  test('an id is not taken for the person because the table of people has one too', async () => {
    const data = site('insurer', { patients: 'id,age\n1,30\n2,40', claims: 'id,insured\n1,2\n2,2' });
    expect((await symphony(['table', 'new', '--from', data])).err).toMatch(/claims.csv.*add --subject id/);
    await proposed('--from', data, '--subject', 'id');
  });

  if (LONG_RUN)
    test('a proposal with declared tables reads its folder, and makes dummy data', async () => {
      const table = join(folder, 'shop.yaml');
      writeFileSync(table, (await proposed('shop', '--from', north, '--without-people=products,categories')).out);
      expect(await tried('--catalogue', table, '--data', north, BY_CATEGORY)).toMatchObject({
        truths: [[400, 800]],
        notes: [''],
      });
      const { truths, notes } = await tried('--catalogue', table, BY_CATEGORY);
      expect(Math.max(...truths.flat())).toBeGreaterThan(5000);
      expect(notes).toEqual(['']);
    });

  if (LONG_RUN)
    test('prefixes, roles, a composite key, a guest and a repeated code are found', async () => {
      const data = site('warehouse', {
        sale: csv('s_custkey,s_partkey,s_suppkey,s_unit_concept_id', 401, (i) => [i || '', i % 20, i % 2, i % 200]),
        offer: csv('o_partkey,o_suppkey,o_cost', 40, (i) => [i >> 1, i % 2, i % 2]),
        concept: csv('concept_id,kind', 201, (i) => [i % 200, i < 200 ? 'weight' : 'length']),
      });
      const sql = `SELECT count(*) FROM sale, offer, concept WHERE s_partkey = o_partkey AND s_suppkey = o_suppkey
        AND s_unit_concept_id = concept_id AND o_cost = 0 AND kind = 'weight'`;
      const { truths, notes, err } = await tried('--data', data, sql);
      expect({ truths, notes }).toEqual({ truths: [[198]], notes: [''] });
      expect(err).toMatch(/1 of the rows repeat the key concept_id[^]+sale.csv: left out/);
    });
});

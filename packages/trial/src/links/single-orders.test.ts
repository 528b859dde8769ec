/** Each of 600 customers has one order. The first 500 orders have two items, at 5 each. */
import { afterAll, expect, test } from 'vitest';
import { fileRecords, Trial } from '../index.ts';
import { csv, written } from '../testing/exports.ts';

const folder = written({
  'shop/customers.csv': csv('customer_id,state', 600, (i) => [`c${i}`, i % 2 === 0 ? 'north' : 'south']),
  'shop/orders.csv': csv('order_id,customer_id', 600, (i) => [`o${i}`, `c${i}`]),
  'shop/items.csv': csv('order_id,product_id,price', 1000, (i) => [`o${Math.ceil(i / 2)}`, 1 + (i % 9), 5]),
  'shop/products.csv': csv('product_id,colour', 9, (i) => [i, 'red']),
});
const records = await fileRecords({ data: folder.data });
afterAll(() => {
  records[Symbol.dispose]();
  folder.remove();
});

const ask = async (rest: string): Promise<number> => {
  const { tables } = await new Trial(records).ask({ text: `SELECT ${rest}`, name: 'It' }, { budget: 90, noise: false });
  return Math.round(Number(tables[0]!.result.rows[0]![0]!.text));
};

test.each([
  ['count(DISTINCT o.order_id) FROM orders o JOIN items i ON i.order_id = o.order_id', 500],
  ['count(DISTINCT o.order_id) FROM items i LEFT JOIN orders o ON i.order_id = o.order_id', 500],
  ["count(*) FROM customers JOIN orders USING (customer_id) JOIN items USING (order_id) WHERE state = 'north'", 500],
])("the key of a person's only row outlasts a join: %s", async (rest, value) => expect(await ask(rest)).toBe(value));

test('the advised join reads a table without people', async () => {
  const refusal = await ask('count(*) FROM products').then(String, String);
  expect(await ask(`count(*) FROM products JOIN ${/Join it to (.+?)\. /.exec(refusal)?.[1]}`)).toBe(1000);
});

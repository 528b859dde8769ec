/** Makes up 9,000 customers. `node generate.ts` writes a CSV file for each table to shop/. */
import { mkdirSync, writeFileSync } from 'node:fs';

const CUSTOMERS = 9000;
const PRODUCTS = 60;
const CATEGORIES = ['coffee', 'tea', 'coffee', 'cocoa'];
const COUNTRIES = ['Brazil', 'India', 'Kenya', 'Brazil', 'India'];

const upTo = (last: number): number[] => Array.from({ length: last }, (_, i) => i + 1);
const write = (table: string, headings: string, rows: readonly (readonly unknown[])[]): void =>
  writeFileSync(`shop/shop.${table}.csv`, `${headings}\n${rows.map((row) => row.join()).join('\n')}\n`);

/** Draws from 1 to `last` by Lehmer's generator, so each run makes the same shop. */
let state = 61;
const draw = (last: number): number => {
  state = (state * 48_271) % 2_147_483_647;
  return 1 + (state % last);
};

const suppliers = COUNTRIES.map((country, i) => [i + 1, country]);
const products = upTo(PRODUCTS).map((id) => [id, draw(suppliers.length), CATEGORIES[id % 4], `${draw(20)}.90`]);
const customers = upTo(CUSTOMERS).map((id) => [`c${id}`, draw(3) === 1 ? 'business' : 'home']);
const orders = customers
  .flatMap(([customer]) => upTo(draw(3)).map(() => customer))
  .map((customer, i) => [`o${i + 1}`, customer, new Date(Date.UTC(2025, 0, draw(365))).toISOString().slice(0, 10)]);
const lines = orders.flatMap(([order]) => upTo(draw(3)).map((line) => [order, line, draw(PRODUCTS), draw(4)]));

mkdirSync('shop', { recursive: true });
write('supplier', 'supplier_id,country', suppliers);
write('product', 'product_id,supplier_id,category,price', products);
write('customer', 'customer_id,segment', customers);
write('orders', 'order_id,customer_id,ordered', orders);
write('line', 'order_id,line_number,product_id,quantity', lines);

/** A real Vault's store with the tables of examples/shop, refunds of its lines, and tags. */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Mapping } from '@scs/protocol/resources';
import { withTableFile } from '@scs/client/tables';
import { importRecords, type RecordOptions } from '@scs/vault/internal/import/import.ts';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';

const REFUNDS = `table: shop.refund
subject: { through: [order_id, line_number] }
links:
  order_id, line_number: shop.line
columns: { order_id: key, line_number: integer }`;
const TAGS = `table: shop.tag
rows: without-people
key: [product_id, tag]
links:
  product_id: { table: shop.product, maxMatches: 2 }
columns: { product_id: integer, tag: integer }`;
const HEADINGS = {
  customer: 'customer_id,segment',
  orders: 'order_id,customer_id',
  line: 'order_id,line_number,product_id,quantity',
  refund: 'order_id,line_number',
  product: 'product_id,supplier_id,price',
  supplier: 'supplier_id,country',
  tag: 'product_id,tag',
};
export type ShopTable = keyof typeof HEADINGS;

export const SHOP = {
  catalogue: withTableFile(
    `${readFileSync('examples/shop/tables.yaml', 'utf8')}---\n${REFUNDS}\n---\n${TAGS}`,
    'shop',
    'Invalid',
  ),
  domains: Object.keys(HEADINGS).map((table) => `shop.${table}`),
  disclosed: ['shop.product', 'shop.tag', 'shop.supplier'],
};
export const REPLACE = { mapping: Mapping.parse({ changed: 'replace' }) };

/** `rows` has a space between two lines of CSV. */
export const bring = async (
  store: VaultStore,
  table: ShopTable,
  rows: string,
  options?: RecordOptions,
  said: string[] = [],
) => {
  const path = join(store.folders.incoming, `${table}.csv`);
  await writeFile(path, `${HEADINGS[table]}\n${rows.replaceAll(' ', '\n')}\n`);
  return importRecords(store, `shop.${table}`, { path, format: 'csv' }, (line) => said.push(line), options);
};

/** Returns each stored row as its order and its owner, such as `A:ann`, or `A:` while it waits. */
export const owners = async (store: VaultStore, table: ShopTable): Promise<string> => {
  const rows = await store.database.read((sql) =>
    sql.rows(
      `SELECT concat("shop.${table}.order_id", ':', s.subject) AS owned FROM ${recordsTable(`shop.${table}`)} r
         LEFT JOIN subjects s ON s.id = r.subject ORDER BY 1`,
    ),
  );
  return rows.map((row) => String(row['owned'])).join(' ');
};

/** A second from now is after any erasure so far. */
export const say = (store: VaultStore, subject: string, state: 'granted' | 'revoked') =>
  store.consent({ subject, usage: 'marketing', state, time: Date.now() + 1000 });

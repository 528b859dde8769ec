import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { csv, written } from '../testing/exports.ts';
import { catalogueOf } from '../testing/tables.ts';
import { Trial } from '../trial.ts';
import type { FileOptions } from './file-records.ts';
import { KeptRecords } from './kept-records.ts';

const SALE = { 'a/sale.csv': 'subject,x\n1,5\n' };
const catalogue = catalogueOf('table: sale\ncolumns: { x: integer }', 'table: visit\ncolumns: { y: integer }');
/** Each load has a copy of its own. */
const copyOf = async (kept: KeptRecords, options: FileOptions): Promise<string> => {
  using records = await kept.open({ catalogue, ...options });
  return records.stored[0]!.path;
};

test('files are loaded again only when they change, and three loads are kept', async () => {
  using folder = written(SALE);
  using kept = new KeptRecords();
  const copies = [];
  for (const person of [2, 3, 4, 5]) {
    appendFileSync(join(folder.path, 'a/sale.csv'), `${person},5\n`);
    copies.push(await copyOf(kept, { data: folder.data }));
    expect(await copyOf(kept, { data: folder.data })).toBe(copies.at(-1));
  }
  expect(copies.map(existsSync)).toEqual([false, true, true, true]);
  kept[Symbol.dispose]();
  expect(copies.filter(existsSync)).toEqual([]);
});

test.each(['interrupted', 'closed'])('a load that is %s while in use goes when it is handed back', async (event) => {
  using folder = written(SALE);
  using kept = new KeptRecords();
  const stop = new AbortController();
  const records = await kept.open({ data: folder.data, catalogue, signal: stop.signal });
  if (event === 'closed') kept[Symbol.dispose]();
  else stop.abort();
  expect(existsSync(records.stored[0]!.path)).toBe(true);
  records[Symbol.dispose]();
  expect(existsSync(records.stored[0]!.path)).toBe(false);
});

test('a refused table stops only the statements that need it', async () => {
  using folder = written({ ...SALE, 'a/visit.csv': 'subject,y\n' });
  using kept = new KeptRecords();
  expect(existsSync(await copyOf(kept, { data: folder.data, statement: 'SELECT x FROM sale' }))).toBe(true);
  await expect(copyOf(kept, { data: folder.data, statement: 'SELECT y FROM visit' })).rejects.toThrow('visit.csv');
});

const people = (key: string, mail = 'email'): string => csv(`${key},${mail}`, 30, (i) => [i, `p${i}@example.org`]);
const COMPANIES = {
  'publisher/readers.csv': people('user_id'),
  'shop/customers.csv': people('customer_id'),
  'shop/sales.csv': csv('customer_id,amount', 60, (i) => [1 + (i % 30), i]),
};

test('one load serves statements on other tables, with and without the identifier', async () => {
  using folder = written(COMPANIES);
  using kept = new KeptRecords();
  const copies = new Set<string>();
  for (const statement of [
    'SELECT sum(amount) FROM sales',
    'SELECT count(*) FROM readers',
    'SELECT count(*) FROM customers c JOIN readers r ON r.email = c.email',
  ])
    copies.add(await copyOf(kept, { data: folder.data, catalogue: undefined, identifier: 'email', statement }));
  expect(copies.size).toBe(1);
});

test('files of one shape are loaded again only for a statement that reads both', async () => {
  const visits = csv('subject,days', 30, (i) => [i, i % 7]);
  using folder = written({ 'north.csv': visits, 'south.csv': visits });
  using kept = new KeptRecords();
  const copyFor = (statement: string) => copyOf(kept, { data: folder.data, catalogue: undefined, statement });
  const first = await copyFor('SELECT count(*) FROM visit');
  expect(await copyFor("SELECT count(*) FROM south(vaults => 'south')")).toBe(first);
  expect(await copyFor('SELECT count(*) FROM north JOIN south USING (subject)')).not.toBe(first);
});

test("a kept load advises on the identifier's other heading for the statement that is asked", async () => {
  using folder = written({ ...COMPANIES, 'publisher/readers.csv': people('user_id', 'contact') });
  using kept = new KeptRecords();
  using records = await kept.open({ data: folder.data, identifier: 'email', statement: 'SELECT count(*) FROM sales' });
  const planned = (text: string) => new Trial(records).plan({ text, name: 'The statement' });
  await expect(planned('SELECT count(*) FROM customers c JOIN readers r ON r.contact = c.email')).rejects.toThrow(
    'A join needs one name for email',
  );
  await expect(planned('SELECT sum(price) FROM sales')).rejects.not.toThrow('A join needs one name');
});

import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { written } from '../testing/exports.ts';
import { catalogueOf } from '../testing/tables.ts';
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

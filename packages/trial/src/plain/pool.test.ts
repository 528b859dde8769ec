import { afterAll, expect, test } from 'vitest';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { loadPostgres } from '@scs/client/postgres';
import { Scratch } from '../files/scratch.ts';
import type { StoredTable } from '../records.ts';
import { storedAtSites } from '../testing/stored.ts';
import { aTable, catalogueOf } from '../testing/tables.ts';
import { inDuckDb } from './engines.ts';
import { poolOf } from './pool.ts';
import { plainStatement } from './statement.ts';

const postgres = await loadPostgres();
const scratch = await Scratch.open();
afterAll(() => scratch[Symbol.dispose]());

const answerOf = async (text: string, tables: readonly Table[], stored: StoredTable[]) => {
  const statement = plainStatement(`SELECT ${text}`, tables, postgres);
  const pool = await poolOf(scratch.sql, statement, stored);
  const [rows] = await inDuckDb(statement, pool, scratch.sql, postgres);
  return { cells: rows!.flat().map(String).join(), causes: await pool.causes() };
};
const ofColumn = async (definition: string, sites: string[], text = 'x FROM t') => {
  const table = aTable(`x: ${definition}`);
  return answerOf(text, [table], await storedAtSites(scratch, table, ['x'], sites));
};
const answer = (cells: string, causes: string[]) => ({
  cells,
  causes: causes.map((part) => expect.stringContaining(part)),
});

test.each([
  ['{ trueFor: [a] }', "'a' 'b' NULL", 'true,false,false', []],
  ['{ values: [a], otherwise: z }', "'a' 'b' NULL", 'a,z,z', []],
  ['{ groups: { g: [a, b], h: [c] }, otherwise: z }', "'b' 'c' 'd'", 'g,h,z', []],
  ['{ below: child, bands: { adult: 18, old: 65 } }', '17 18 64 65 NULL', 'child,adult,adult,old,null', []],
  ['boolean', '1 0 NULL', 'true,false,null', []],
  ['timestamp', '1000000::BIGINT', '1970-01-01 00:00:01', []],
  ['{ type: decimal, places: 2 }', '125', '1.25', []],
  ['[a, b]', "'a' 'c' NULL", 'a,c,null', ['In 1 of the rows, x is not listed']],
  ['[1, 2]', '1 3 4', '1,3,4', ['In 2 of the rows, x is not listed']],
  ['{ type: integer, range: [1, 2] }', '0 1 2 3', '0,1,2,3', ['In 2 of the rows, x is outside of 1 to 2']],
  ['{ type: text, long: true }', "repeat('a',129)", 'a'.repeat(129), []],
  ['{ type: date, period: month }', "'2024-02-01'::DATE", '2024-02-01', []],
  ['{ type: date, period: month }', "'2024-02-02'::DATE", '2024-02-02', ['first of its month']],
])('a column %s with the cells %s', async (definition, stored, cells, causes) => {
  const rows = stored.split(' ').map((cell, i) => `(${i}, ${cell})`);
  expect(await ofColumn(definition, [rows.join()])).toEqual(answer(cells, causes));
});

test('a hash has no meaning in plain SQL', () =>
  expect(ofColumn('{ hash: 4 }', ["(1, 'a')"])).rejects.toThrow('only SCS knows'));

test.each([
  ['count(DISTINCT subject), count(DISTINCT x) FROM t', '(1, 7), (1, 7), (2, NULL), (3, NULL)', '4,2', []],
  ['count(DISTINCT x) FROM t', '(1, 7), (2, 7)', '1', ['People share values of x']],
  ['count(*) FROM t', '(1, 7), (2, 7), (NULL, 8)', '4', ['without a person, and t has 1']],
  ['vault FROM t ORDER BY 1', '(1, 7)', 's0/main,s1/main', []],
  ["count(*) FROM t(vaults => 's1/main')", '(1, 7), (2, 8)', '2', []],
])('%s, where the second site has %s', async (text, rows, cells, causes) =>
  expect(await ofColumn('key', ['(1, 7)', rows], text)).toEqual(answer(cells, causes)),
);

const linked = tablesOf(
  catalogueOf(
    'table: shop\nrows: without-people\nkey: id\ncolumns: { id: integer, size: integer }',
    'table: sale\nlinks: { shop_id: shop }\ncolumns: { shop_id: integer, origin: integer }',
  ),
);
/** Each site has one sale in its shop 1. At the first site, that shop has the size 10. */
const ofShops = async (text: string, shops: string) => {
  const [sale, shop] = linked.toSorted((a, b) => a.name.localeCompare(b.name));
  return answerOf(text.replace('#', 'FROM sale JOIN shop ON shop_id = id'), linked, [
    ...(await storedAtSites(scratch, sale!, ['shop_id', 'origin'], ['(1, 1, 1)', '(1, 1, 1)'])),
    ...(await storedAtSites(scratch, shop!, ['id', 'size'], ['(NULL, 1, 10)', shops])),
  ]);
};

test.each([
  ['sum(size), count(DISTINCT id), max(id) #', '(NULL, 1, 10)', '20,1,1', []],
  ['sum(size), count(DISTINCT id) #', '(NULL, 1, 5)', '15,2', []],
  ['sum(size), sum(origin) #', '(NULL, 1, 5)', '15,2', []],
  ['sum(size) # WHERE origin = shop_id AND size > 0', '(NULL, 1, 5)', '15', []],
  ['sum(size) #', '(NULL, 1, 10), (NULL, 2, 5)', '20', ['different rows in shop']],
])('%s, where the second site has the shops %s', async (text, shops, cells, causes) =>
  expect(await ofShops(text, shops)).toEqual(answer(cells, causes)),
);

test.each(['id, size #', 'max(id), sum(size) #', 'size # WHERE shop_id = 1'])(
  '%s needs a number that differs between sites',
  (text) => expect(ofShops(text, '(NULL, 1, 5)')).rejects.toThrow('id has its own meaning at each site'),
);

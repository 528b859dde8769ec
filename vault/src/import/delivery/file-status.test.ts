/** Which files and keys an import passes over (rules C4, K4). */
import { expect, test } from 'vitest';
import { rolledBackTables, type Rows } from '../../testing/subject-tables.ts';
import { fileStatusOf } from './file-status.ts';
import { noteKeysOfErased } from './links.ts';

const { sql, insert } = await rolledBackTables();
const IMPORTED: Rows = { 'imports (kind, domain, digest)': "('records', 'sales', 'd')" };
const TAKEN_BACK: Rows = { 'taken_back (domain, digest, reading)': "('sales', 'd', 'mapping')" };
const origin = { name: 'shop' };

test.each<[Rows, object, string]>([
  [{}, { origin }, 'new'],
  [IMPORTED, { origin }, 'done'],
  [TAKEN_BACK, { origin }, 'taken back'],
  [TAKEN_BACK, { origin, reading: 'another mapping' }, 'new'],
  [TAKEN_BACK, {}, 'new'],
])('after %j, a file with %j is %s', async (rows, more, status) => {
  await insert(rows);
  const request = { kind: 'records', reading: 'mapping', ...more };
  expect(await fileStatusOf(sql, request as never, { domain: 'sales', digest: 'd' })).toBe(status);
});

const ERASED: Rows = { erasures: '(1, 1, 50, 0)' };

test.each<[string, object | undefined, string, Rows]>([
  ['has no key', undefined, 'orders', ERASED],
  ['is no parent', { fields: [] }, 'visits', ERASED],
  ['has nobody erased', { fields: [] }, 'orders', {}],
])('a table that %s keeps no keys of erased people', async (_, key, parent, rows) => {
  await insert(rows);
  const linking = { tables: [{ owner: { table: parent } }] };
  expect(await noteKeysOfErased({ sql } as never, linking as never, { name: 'orders', key } as never)).toBe(false);
});

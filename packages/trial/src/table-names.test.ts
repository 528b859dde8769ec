import { expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { loadPostgres } from '@scs/client/postgres';
import type { DatabaseSession, Origin } from './files/declarations.ts';
import type { TrialRecords } from './records.ts';
import { namedAsIn } from './table-names.ts';
import { catalogueOf, declaring } from './testing/tables.ts';

const postgres = await loadPostgres();
const catalogue = catalogueOf('table: a\ncolumns: { x: integer }', 'table: b\ncolumns: { x: integer }');
const lookups = new Map([['kinds', { columns: [], rows: [] }]]);
const named = (from: string, more: Partial<TrialRecords>) =>
  namedAsIn(
    { name: 'it', text: `SELECT FROM ${from}`, lookups },
    { catalogue, unnamed: [], ...more } as TrialRecords,
    postgres,
  );

test.each<[string, Partial<TrialRecords>, string]>([
  ['shop.sale, b, kinds, generate_series(1, 2)', {}, 'shop.sale'],
  ["sale(vaults => 'x/y')", {}, 'sale'],
  ['(WITH w AS (TABLE sale) TABLE w) s', {}, 'sale'],
  ['sale, other', {}, 'a'],
  ['sale, a', {}, 'a'],
  ['"Sale"', {}, 'a'],
  ['"sale!"', {}, 'a'],
  ['sale (', {}, 'a'],
  ['sale', { reserved: ['sales'] }, 'a'],
  ['sale', { unnamed: ['a', 'b'] }, 'a'],
  ['sale', { unnamed: [] }, 'a'],
])('FROM %s with %j calls the file %s', (from, more, name) => {
  const outcome = named(from, { unnamed: ['a'], ...more });
  expect(outcome.renamed('a')).toBe(name);
  expect(new Set(tablesOf(outcome.catalogue).map((table) => table.name))).toEqual(new Set([name, 'b']));
});

const relations = [
  { schema: 'public', relname: 'sale', name: 'sale' },
  { schema: 'public', relname: 'sale', name: 'only_sale', isOnly: true },
  { schema: 'past', relname: 'sale', name: 'past_sale' },
  { schema: 'public', relname: 'kinds', name: '' },
  { schema: 'public', relname: 'item', name: '' },
  { schema: 'past', relname: 'item', name: 'item' },
].map((one) => ({ ...one, isVisible: one.schema === 'public', columns: [] }));
const session: DatabaseSession = { relations, timeZone: 'UTC', read: () => expect.unreachable() };
const stored = relations
  .filter(({ name }) => name)
  .map((relation) => ({
    vault: 'x/y',
    path: '',
    table: relation.name,
    origin: declaring({ relation, session }) as Origin,
  }));

test.each([
  ['sale, kinds, item, other', 'sale, kinds, item, other'],
  ['public.sale', '"sale" "sale"'],
  ['past.sale', '"past_sale" "sale"'],
  ['ONLY sale', '"only_sale" "sale"'],
  ['ONLY past.sale', '"past_sale" "sale"'],
  ['sale (', 'sale ('],
])("a database's %s is %s", (from, meant) => expect(named(from, { stored }).source.text).toBe(`SELECT FROM ${meant}`));

test('a table that was not read is not taken for its namesake', () =>
  expect(() => named('public.item', { stored })).toThrow(expect.objectContaining({ code: 'SqlUnknownName' })));

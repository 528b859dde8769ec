import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { OwnAttribute, ownOfManifest, type CatalogueWithOwn } from '@scs/protocol/catalogue';
import { planReport } from '../plan-report.ts';
import { planRows } from '../plan-rows.ts';
import { expectRefusal, postgres } from '../testing/few-rows.ts';

const TABLES = `table: sale
fields:
  shop: { type: text, directlyQueryable: true }
  sold: { type: date, directlyQueryable: true }
  cents: { type: integer, directlyQueryable: true }
columns: { n: integer, email: { identifier: email } }
---
table: person
joins: [sale]
rows: one-per-subject
columns: { shop: [a, b] }
---
table: contact
columns: { email: { identifier: email, joins: [sale] }, wave: [1, 2] }`;
const own = (name: string, more: object = {}) =>
  OwnAttribute.parse({ name, domain: 'sale', local: 'X', type: 'string', kind: 'boolean', values: ['1'], ...more });
const LONG = `${'a'.repeat(40)}/main`;
const catalogue: CatalogueWithOwn = {
  ...withTableFile(TABLES, 'tables.yaml', 'CatalogueInvalid'),
  own: {
    'alder/main': ownOfManifest([own('big', { groupable: true }), own('n'), own('secret')]),
    'birch/main': ownOfManifest([own('big')]),
    [LONG]: ownOfManifest([own('with_a_very_long_name')]),
  },
};
const planned = (text: string) => planReport({ text, name: 'it' }, catalogue, postgres);

test.each([
  [`sale WHERE "sale.shop" = 'x' AND sale.shop <> 'y'`, ['sale.shop'], undefined],
  ["sale WHERE sold BETWEEN '2024-01-01' AND '2024-01-03' GROUP BY sold", ['sale.sold'], undefined],
  ["sale JOIN contact USING (email) WHERE shop IN ('x', 'y')", ['sale.shop'], undefined],
  ['sale GROUP BY "alder/main/big"', ['alder/main/big'], 'alder/main'],
  ["sale(vaults => 'birch/main') WHERE big AND shop = 'x'", ['sale.shop', 'birch/main/big'], 'birch/main'],
  [`sale WHERE "${LONG}/with_a_very_long_name"`, [`${LONG}/with_a_very_long_name`], LONG],
  // These meant the ordinary columns before the attributes came.
  ["sale JOIN person USING (subject) WHERE shop = 'a'", [], undefined],
  ["sale(vaults => 'alder/main') WHERE n > 1 AND big", ['alder/main/big'], 'alder/main'],
])('FROM %s reads %j in %s', (from, names, vault) => {
  const { tables, vaults } = planned(`SELECT count(*) FROM ${from}`);
  const sale = tables.find(({ name }) => name === 'sale')!;
  expect(sale.columns.map(({ name }) => name)).toEqual(['n', ...names]);
  expect(vaults?.names?.join()).toBe(vault);
});

test('the rows of a fit or an audience may come from them, and a star leaves them out', () => {
  const rowsOf = (text: string) => planRows({ text, name: 'it' }, catalogue, postgres, undefined, { mergesRows: true });
  expect(rowsOf('SELECT subject FROM sale WHERE "alder/main/big"').vaults).toEqual({ names: ['alder/main'] });
  expect(rowsOf('SELECT * FROM sale').columns.map(({ name }) => name)).toEqual(['n']);
});

test.each([
  ['sale WHERE ^big', 'SqlUnknownName', `write "alder/main/big", or FROM sale(vaults => 'alder/main')`],
  ['sale WHERE ^cents > 1', 'SqlUnknownName', 'There is no column cents'],
  ["sale WHERE shop IN ('x', 'y') GROUP BY shop", 'SqlTooFine', "sale.shop can't be grouped by"],
  ['sale GROUP BY "alder/main/secret"', 'SqlTooFine', "can't be grouped by"],
  ['sale WHERE "alder/main/big" AND "birch/main/big"', 'SqlUnsupported', 'such a Task asks one Vault'],
  [`sale(vaults => 'birch/main') WHERE ^"alder/main/big"`, 'SqlUnsupported', 'one set of Vaults'],
  ['sale WHERE "alder/main/big"; ^SELECT count(*) FROM sale', 'SqlUnsupported', 'one set of Vaults'],
  ['sale JOIN contact USING (email) WHERE ^"alder/main/big"', 'SqlUnsupported', "A join across Vaults can't use"],
])('FROM %s is refused', (from, code, reason) => expectRefusal(`SELECT count(*) FROM ${from}`, code, reason, planned));

test("a short name in a subquery is not taken for the outer query's column", () => {
  const buyers = (shop: string): string =>
    `SELECT count(*) FROM person p WHERE EXISTS (SELECT FROM sale s WHERE s.subject = p.subject AND ${shop} = 'a')`;
  const readOfSale = (shop: string) => planned(buyers(shop)).tables.find(({ name }) => name === 'sale')!.columns.length;
  expectRefusal(buyers('^shop'), 'SqlInvalid', "Write its table's name or alias before it", planned);
  expect(['s.shop', 'p.shop'].map(readOfSale)).toEqual([2, 1]);
  expect(() => planned(buyers('shop').replace('sale s', 'sale s JOIN person USING (subject)'))).not.toThrow();
});

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { planReport } from '../../entry-points/planner.ts';
import { loadPostgres } from '../../entry-points/postgres.ts';
import { reportQuoteContext, termsOf, type PublishedOffers } from '../../entry-points/sql.ts';
import { withTableFile } from '../../entry-points/tables.ts';

const example = (file: string): string => readFileSync(`examples/shop/${file}`, 'utf8');
const offers: PublishedOffers = {
  odometers: async () => [],
  vaultSlots: async (table) =>
    ['north/main', table === 'shop.supplier' ? 'west/main' : 'south/main'].map((vault) => ({
      vault,
      state: 'Serving',
      sizeBand: 1,
      classes: ['query'],
    })),
};

test.each([
  ["the example's report", example('report.sql'), ['south/main']],
  ['a report without suppliers', 'SELECT sum(price) FROM line JOIN product USING (product_id)', []],
])('C1: %s leaves out the Vaults that lack a table on its way', async (name, text, unable) => {
  const report = planReport(
    { text, name },
    withTableFile(example('tables.yaml'), 'shop', 'Invalid'),
    await loadPostgres(),
  );
  const { availability } = await reportQuoteContext(report, aPolicy(), termsOf({}), offers);
  expect(availability?.unable.map(({ vault }) => vault)).toEqual(unable);
});

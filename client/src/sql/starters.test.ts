import { expect, test } from 'vitest';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { BRAND, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { JOIN_STARTERS, joinStarter, type OfferedTable } from './starters.ts';

const catalogue = joinCatalogue();
const offered = (table: Table): OfferedTable => ({ table, vaults: [{ vault: 'alder/main' }] });
const known = tablesOf(catalogue).map(offered);

/** It has more amounts than the table of purchases, and no approval to be joined. */
const purchases = tablesOf(catalogue).find(({ name }) => name === DOMAIN)!;
const unrelated: Table = { ...purchases, name: 'bank.payment', columns: [...purchases.columns, ...purchases.columns] };

test.each(JOIN_STARTERS)('an unrelated table does not change the starter for %s', (kind) => {
  const alone = joinStarter(kind, catalogue, known);
  expect(alone).toContain(DOMAIN);
  expect(joinStarter(kind, catalogue, [offered(unrelated), ...known])).toBe(alone);
  expect(joinStarter(kind, catalogue, [{ table: unrelated, vaults: [] }, ...known])).toBe(alone);
});

test('a column of free text is neither a profile nor a campaign', () => {
  const withText = known.map(({ table }) => {
    const { values: _, ...text } = table.columns.find(({ type, groupable }) => type === 'text' && groupable)!;
    return offered({ ...table, columns: [{ ...text, name: 'campaign_note' }, ...table.columns] });
  });
  expect(joinStarter('lift', catalogue, withText)).toBe(joinStarter('lift', catalogue, known));
});

test('a refusal names the tables that were tried, and the option that chooses others', () => {
  expect(() => joinStarter('lift', catalogue, known, { domain: BRAND })).toThrow(
    `The nearest fit is ${BRAND} as purchases and ${DOMAIN} as contacts. See kubectl symphony tables, and name the table of purchases with --domain.`,
  );
});

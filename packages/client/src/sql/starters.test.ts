import { expect, test } from 'vitest';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { BRAND, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { withTableFile } from '../tables/table-file.ts';
import { JOIN_STARTERS, joinStarter, starterAndDoubts, type OfferedTable } from './starters.ts';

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
    `The nearest fit is ${BRAND} as purchases and ${DOMAIN} as contacts. See kubectl symphony tables, and name the table of purchases with --table.`,
  );
});

const postgres = await loadPostgres();

test.each([
  ['sold: date, quantity: integer, spend: { type: decimal, places: 2 }', /amount is spend[^]*sum\(p.spend\)/, []],
  ['sold: timestamp, spend: integer', /p.sold >= /, []],
  ['sold: date, quantity: integer', /::date BETWEEN/, ['Is the amount quantity? If not, replace it.']],
  [
    'sold: date, price: integer, total: integer',
    /sum\(p.price\)/,
    ['Is the amount price? If not, replace it by total.'],
  ],
])('a campaign is measured on purchases with %s', (columns, written, doubts) => {
  const file = `table: purchase
columns: { email: { identifier: email }, ${columns} }
---
table: contact
columns: { email: { identifier: email, joins: [purchase] }, campaign: [spring], arm: [sent, control], shown: timestamp }`;
  const own = withTableFile(file, 'tables.yaml', 'Usage');
  for (const kind of ['lift', 'attribution'] as const) {
    const { sql: text, doubts: asked } = starterAndDoubts(kind, own, tablesOf(own).map(offered));
    expect(text).toMatch(written);
    expect(asked).toEqual(doubts);
    expect(planReport({ text, name: kind }, own, postgres).join?.sides).toHaveLength(2);
  }
});

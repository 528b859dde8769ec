import { expect, test } from 'vitest';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { BRAND, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { withTableFile } from '../tables/table-file.ts';
import { failureOf } from '../testing/stubs.ts';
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

test.each([
  [7, { first: '2017-05-10', last: '2017-10-30' }, "p.day >= '2017-05-08' AND p.day < '2017-11-13'"],
  [7, { first: '2015-05-10', last: '2017-10-30' }, undefined],
  [7, undefined, undefined],
  [1, { first: '2017-05-10', last: '2017-10-30' }, undefined],
])(
  'a lift over ranges of %d days, with contacts in %j, has a range that loses no events: %s',
  (days, period, range) => {
    const own = joinCatalogue(days);
    const tables = tablesOf(own).map((table) => ({ table, vaults: [{ vault: 'alder/main', period }] }));
    const text = joinStarter('lift', own, tables);
    expect(/p\.day >= .*/.exec(text)?.[0]).toBe(range);
    const { clipped } = planReport({ text, name: 'lift' }, own, postgres).statements[0]!.aggregates[0]!;
    expect(clipped === undefined).toBe(range !== undefined);
  },
);

test('an attribution over weeks carries all weeks of purchases, and says that it counts whole weeks', () => {
  const own = joinCatalogue(7);
  const period = { first: '2017-05-10', last: '2017-10-30' };
  const tables = tablesOf(own).map((table) => ({ table, vaults: [{ vault: 'alder/main', period }] }));
  const text = joinStarter('attribution', own, tables);
  expect(text).toContain("p.day >= '2017-05-08' AND p.day < '2017-11-13'");
  expect(text).toContain("earlier in the contact's week");
  const { clipped } = planReport({ text, name: 'attribution' }, own, postgres).statements[0]!.aggregates[0]!;
  expect(clipped?.partials.map(({ domain }) => domain)).toEqual([BRAND]);
});

test.each([
  [4, '(events => 8)'],
  [8, undefined],
])('an attribution over weeks gives %d contacts of a subject the room %s', (maxRows, room) => {
  const own = joinCatalogue(7);
  const vaults = [{ vault: 'alder/main', period: { first: '2017-05-10', last: '2017-10-30' } }];
  const tables = tablesOf(own).map((table) => ({ table: { ...table, maxRows }, vaults }));
  const text = joinStarter('attribution', own, tables);
  expect(/\(events => \d+\)/.exec(text)?.[0]).toBe(room);
  expect(planReport({ text, name: 'attribution' }, own, postgres).join?.sides).toHaveLength(2);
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

const starterOn = (kind: (typeof JOIN_STARTERS)[number], columns: string, vaults: OfferedTable['vaults']) => {
  const own = withTableFile(
    `table: contact
columns: { email: { identifier: email, joins: [sale] }, size: integer, way: [post], campaign: { values: [may, june], otherwise: other }, arm: [controls, holdout], sent: date }
---
table: sale
columns: { email: { identifier: email }, ${columns} }`,
    'tables.yaml',
    'Usage',
  );
  return joinStarter(
    kind,
    own,
    tablesOf(own).map((table) => ({ table, vaults })),
  );
};
const PARTNERS = [{ vault: 'a/a', partners: [] }, { vault: 'b/b' }, { vault: 'c/c', partners: [] }];

test.each([
  [
    'overlap',
    'paid: integer',
    PARTNERS.slice(0, 2),
    [/^-- [^\n]*\nSELECT count\(DISTINCT email\) AS people\nFROM sale\n.*contact\);$/],
  ],
  [
    'overlap',
    'paid: integer, a_stage: [a], age: [b]',
    PARTNERS,
    [/SELECT vault, /, /sale\(vaults => 'a\/a, c\/c'\)/, /ORDER BY 1;\n\n.*\nSELECT age, /],
  ],
  ['reach', 'paid: integer', undefined, [/one product\./, /count\(\*\) AS n FROM sale/]],
  [
    'reach',
    'paid: integer, bill: key, day: date',
    undefined,
    [/purchase is bill/, /one period/, /count\(DISTINCT bill\)/],
  ],
  [
    'attribution',
    'paid: integer, day: date',
    undefined,
    [/p.day - c.sent BETWEEN 0 AND 13/, /c.arm <> 'holdout'/, /The campaign is campaign.\n-- The arm is arm/],
  ],
  [
    'lift',
    'paid: integer, day: timestamp',
    undefined,
    [/campaign = 'june'/, /p.day::date - contacted /, /lift_in_spend/],
  ],
  ['lift', 'n: integer, day: date', undefined, [/lift_in_amount/]],
] as const)('%s on sales with %s', (kind, columns, vaults, parts) => {
  for (const part of parts) expect(starterOn(kind, columns, vaults)).toMatch(part);
});

test('a refusal says what is missing', async () => {
  expect(await failureOf(() => starterOn('lift', 'paid: integer', undefined))).toMatch(
    /^UnknownAttribute.*a day in the table of purchases/,
  );
  expect(await failureOf(() => joinStarter('reach', catalogue, []))).toMatch(/^UnknownAttribute: No table has/);
  expect(() => joinStarter('reach', catalogue, known, { domain: 'x' })).toThrow('x has no identifier');
});

/** Without noise and bounds, joins along declared links give what PostgreSQL gives. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { priceFactorOf, type SqlPlan } from '@scs/protocol/sql';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres, type Postgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { temporaryFolder } from '@scs/executor/testing/parquet.ts';
import { fileRecords, LocalGroup } from '@scs/trial';
import { referenceWith, type Reference } from '../purchases.ts';
import { expectSameResult } from '../same-result.ts';

const TABLE_FILE = `
table: global
fields:
  person.email: { identifier: email }
---
table: shop
joins: [shop]
---
table: shop.customer
rows: one-per-subject
subject: c_id
links: { home: shop.land }
columns: { segment: [a, b], home: integer }
---
table: shop.orders
subject: buyer
key: o_id
links: { previous: shop.orders }
columns: { o_id: key, previous: key, channel: [web, store], serial: integer }
---
table: shop.line
subject: { through: l_order }
key: l_id
links:
  l_order: shop.orders
  l_item: shop.item
  l_item, l_land: shop.offer
columns: { l_id: integer, l_order: key, l_item: integer, l_land: integer, units: integer }
---
table: shop.refund
subject: { through: r_line }
links: { r_line: shop.line }
columns: { r_line: integer, amount: integer }
---
table: shop.item
rows: without-people
key: i_id
links: { origin: shop.land }
columns: { i_id: integer, origin: integer, kind: [tea, soap] }
---
table: shop.offer
rows: without-people
key: [f_item, f_land]
columns: { f_item: integer, f_land: integer, price: integer }
---
table: shop.land
rows: without-people
key: home
columns: { home: integer, name: [north, south, west] }
---
table: shop.sold_in
rows: without-people
key: [s_item, s_land]
links:
  s_item: { table: shop.item, maxMatches: 3 }
  s_land: { table: shop.land, maxMatches: 16 }
columns: { s_item: integer, s_land: integer, shelf: [low, high], note: text }
---
table: shop.contact
columns:
  clicks: integer
  email: { identifier: email, joins: [shop.customer] }
`;

/** Customer 0 has 80 orders, and order 0 has 70 lines. Some links are NULL, or lead nowhere. */
const ROWS = {
  customer: `i AS c_id, i || '@example.org' AS email, (ARRAY['a', 'b'])[i % 3] AS segment, nullif(i % 5, 4) AS home FROM n WHERE i < 12`,
  orders: `i AS o_id, CASE WHEN i < 80 THEN 0 ELSE 1 + i % 9 END AS buyer, CASE WHEN i > 90 THEN i - 9 END AS previous,
    (ARRAY['web', 'store'])[1 + i % 2] AS channel, i / 2 AS serial FROM n WHERE i < 120`,
  line: `i AS l_id, greatest(i - 69, 0) * 7 % 110 AS l_order, nullif(i % 7, 6) AS l_item, i % 3 AS l_land, i % 11 AS units FROM n`,
  contact: `i AS subject, 2 * i || '@example.org' AS email, i AS clicks FROM n WHERE i < 9`,
  refund: 'i * i % 250 AS r_line, i AS amount FROM n WHERE i < 90',
  item: `i AS i_id, i % 4 AS origin, (ARRAY['tea', 'soap'])[1 + i % 2] AS kind FROM n WHERE i < 5`,
  offer: 'i / 3 AS f_item, i % 3 AS f_land, i * i AS price FROM n WHERE i < 14',
  sold_in: `i / 4 AS s_item, i % 4 AS s_land, (ARRAY['low', 'high'])[i % 3] AS shelf, 'n' || i AS note
    FROM n WHERE i IN (0, 1, 3, 5, 12, 14, 21)`,
  land: `i AS home, (ARRAY['north', 'south', 'west'])[1 + i] AS name FROM n WHERE i < 3`,
};

const catalogue = withTableFile(TABLE_FILE, 'shop.yaml', 'CatalogueInvalid');
const closing = new AsyncDisposableStack();
let group: LocalGroup;
let postgres: Postgres;
let reference: Reference;

beforeAll(async () => {
  postgres = await loadPostgres();
  reference = closing.use(
    await referenceWith((database) => database.exec('CREATE VIEW n AS SELECT generate_series(0::bigint, 299) AS i')),
  );
  const folder = closing.use(temporaryFolder()).path;
  for (const [table, select] of Object.entries(ROWS)) {
    await reference.rows(`CREATE TABLE ${table} AS SELECT ${select}`);
    const { names, rows } = await reference.rows(`TABLE ${table}`);
    writeFileSync(join(folder, `${table}.csv`), [names, ...rows].map((row) => row.join()).join('\n'));
  }
  const mappings = [{ settings: { accept: ['person-placeholder'] } }];
  const [snapshot] = closing.use(await fileRecords({ data: [folder], catalogue, mappings })).snapshots.values();
  const vaults = [
    { vault: 'north/main', domain: 'shop.customer', tables: ['shop.orders', 'shop.line', 'shop.refund'], snapshot },
    { vault: 'south/main', domain: 'shop.contact', snapshot },
  ];
  group = new LocalGroup({ catalogue, policy: aPolicy(), vaults });
});
afterAll(() => closing.disposeAsync());

const plan = (text: string) => planReport({ text, name: 'statement' }, catalogue, postgres);
const expectTruth = async (text: string, plain = text): Promise<void> => {
  const [result] = await group.truth(plan(text), postgres);
  expectSameResult(text, result!, await reference.rows(plain));
};

const EVERYTHING = `SELECT a.name, sum(units * price) FROM land a, offer, customer c, item, line, orders
  WHERE c_id = buyer AND o_id = l_order AND c.home = a.home AND i_id = l_item AND f_land = l_land AND l_item = f_item
  AND origin <> c.home GROUP BY 1`;

test.each([
  EVERYTHING,
  // A declared key on either side.
  'SELECT channel, count(*), count(DISTINCT o_id) FROM orders JOIN line ON l_order = o_id GROUP BY 1',
  `SELECT channel, count(DISTINCT o_id) FROM line LEFT JOIN orders ON l_order = o_id AND units > serial GROUP BY 1`,
  `SELECT segment, count(*), sum(units) FROM customer LEFT JOIN orders ON buyer = c_id LEFT JOIN line ON l_order = o_id GROUP BY 1`,
  `SELECT channel, avg(n) FROM (SELECT channel, count(l_id) AS n FROM orders LEFT JOIN line ON l_order = o_id AND units < serial
     GROUP BY o_id, channel) t GROUP BY 1`,
  'SELECT a.channel, b.channel, count(*) FROM orders a JOIN orders b ON a.previous = b.o_id GROUP BY 1, 2',
  'SELECT sum((SELECT serial FROM orders WHERE o_id = l_order)) FROM line',
  'SELECT count(*) FROM line, orders WHERE (l_order = o_id AND units = 1) OR (serial > 40 AND o_id = l_order)',
  'SELECT count(*) FROM line CROSS JOIN orders WHERE l_order = o_id',
  // A link of plain numbers.
  'SELECT sum(units * amount) FROM line JOIN refund ON r_line = l_id',
  'SELECT count(*) FROM line WHERE l_id NOT IN (SELECT r_line FROM refund WHERE amount > 9)',
  'SELECT count(*) FROM refund a WHERE EXISTS (SELECT * FROM refund b WHERE b.r_line = a.r_line AND b.amount > a.amount)',
  // Tables without people.
  'SELECT name, count(DISTINCT c_id) FROM land RIGHT JOIN customer USING (home) GROUP BY 1',
  'SELECT name, count(*) FROM land JOIN item ON origin = home JOIN line ON l_item = i_id GROUP BY 1',
  `WITH teas (id, place) AS (SELECT DISTINCT i_id, upper(name) FROM land, item WHERE kind = 'tea' AND home = origin)
     SELECT place, count(*) FROM line LEFT JOIN teas ON id = l_item GROUP BY 1`,
  `SELECT count(*) FROM line WHERE l_item IN (SELECT i_id FROM item WHERE origin IN (SELECT home FROM land WHERE name > 'o'))`,
  'SELECT count(*) FROM line WHERE NOT EXISTS (SELECT FROM item WHERE i_id = l_item AND origin > units)',
  `WITH t AS (SELECT * FROM line WHERE units = 1 OR (l_item IN (SELECT i_id FROM item WHERE origin = 1)) IS NOT TRUE)
     SELECT count(*) FILTER (WHERE l_item IN (SELECT i_id FROM item)), sum(CASE WHEN l_item IN (SELECT i_id FROM item) THEN 2 END) FROM t`,
  'SELECT count(*) FROM line WHERE (l_item, l_land) IN (SELECT f_item, f_land FROM offer WHERE price > units)',
  `SELECT count(*) FROM line WHERE 'tea' NOT IN (SELECT kind FROM item WHERE i_id = l_item)`,
  'SELECT kind, count(*) FROM (SELECT DISTINCT l_order, l_item FROM line) t JOIN item ON i_id = l_item GROUP BY 1',
  'SELECT sum(b) FROM (SELECT * FROM item, line WHERE i_id = l_item) t (a, b)',
  // A bridge table.
  'SELECT count(*) FROM line JOIN (SELECT DISTINCT s_item FROM sold_in) s ON s_item = l_item',
  'SELECT shelf, count(*) FROM line JOIN (SELECT DISTINCT s_item, shelf FROM sold_in) s ON s_item = l_item GROUP BY 1',
  'SELECT shelf, count(*), count(DISTINCT l_order), sum(units) FROM line JOIN sold_in ON s_item = l_item GROUP BY 1',
  `SELECT name, kind, count(*) FROM land, sold_in, item, line
     WHERE home = s_land AND s_item = i_id AND i_id = l_item AND note <> 'n12' GROUP BY 1, 2`,
  `SELECT name, count(*), count(s_item) FROM line LEFT JOIN sold_in ON s_item = l_item AND s_land < units AND shelf = 'low'
     LEFT JOIN land ON home = s_land GROUP BY 1`,
  'SELECT name, count(*) FROM land JOIN sold_in ON home = s_land JOIN line ON s_item = l_item GROUP BY 1',
  'SELECT kind, count(*) FROM customer JOIN sold_in ON s_land = home JOIN item ON i_id = s_item GROUP BY 1',
  'SELECT channel, count(*) FROM line JOIN sold_in ON s_item = l_item JOIN orders ON o_id = l_order GROUP BY 1',
  `SELECT count(*) FROM line WHERE l_item IN (SELECT s_item FROM sold_in JOIN land ON home = s_land WHERE name = 'south')`,
  'SELECT count(*) FROM line WHERE NOT EXISTS (SELECT FROM sold_in WHERE s_item = l_item AND s_land > units)',
  `SELECT count(*) FROM line WHERE 'high' NOT IN (SELECT shelf FROM sold_in WHERE s_item = l_item)`,
  `SELECT shelf, count(*) FROM (SELECT DISTINCT ON (l_order, shelf) shelf FROM line JOIN sold_in ON s_item = l_item) t GROUP BY 1`,
  // Columns that nothing reads.
  `WITH t AS (SELECT buyer, string_agg(channel, ',') AS way, count(*) AS n FROM orders GROUP BY 1), u AS (SELECT * FROM t)
     SELECT sum(n) FROM u`,
  `SELECT sum(serial) FROM (SELECT serial, 'no. ' || serial AS label, md5(o_id::text) FROM orders) t`,
  // A result across people for the row's own group.
  `SELECT sum(units) FROM line, item WHERE i_id = l_item AND kind = 'tea'
     AND units < (SELECT 0.8 * avg(units) FROM line WHERE l_item = i_id)`,
  `SELECT sum((SELECT count(*) FROM customer b WHERE b.segment = a.segment AND home = 0)) FROM customer a`,
])('no limit applies to %s', async (text) => {
  await expectTruth(text);
  expect(plan(text).statements[0]!.aggregates.filter(({ clipped }) => clipped)).toEqual([]);
});

test.each([
  'orders a JOIN orders b USING (buyer, serial)',
  'orders a JOIN orders b USING (buyer) WHERE a.serial = b.serial',
  'orders a LEFT JOIN orders b ON a.buyer = b.buyer AND a.serial + 1 = b.serial * 0.5',
  'orders a WHERE EXISTS (SELECT FROM orders b WHERE b.buyer = a.buyer AND b.serial = a.serial AND (b.channel < a.channel OR b.serial = 3))',
])('every equality applies before the limit in %s', (rows) => expectTruth(`SELECT count(*) FROM ${rows}`));

test('a row with several matches in a bridge table has no key any more', () =>
  expectTruth('SELECT sum(amount) FROM line JOIN sold_in ON s_item = l_item JOIN refund ON r_line = l_id'));

test.each([
  ['SELECT kind, count(*) FROM line JOIN item ON i_id = l_item WHERE i_id IN (0, 1, 2) GROUP BY i_id', ', kind'],
  [
    'SELECT kind, count(*) FROM line LEFT JOIN item ON i_id = l_item WHERE l_item IN (0, 2, 5) GROUP BY l_item',
    ', kind',
  ],
  [
    `SELECT name, avg(n) FROM (SELECT home, count(o_id) AS n FROM customer LEFT JOIN orders ON buyer = c_id GROUP BY c_id) t
       JOIN land USING (home) GROUP BY 1`,
    ', home',
  ],
  [
    `SELECT channel, avg(n), count(previous) FROM (SELECT channel, previous, sum(units) AS n FROM orders
       JOIN line ON l_order = o_id GROUP BY l_order HAVING serial > 3) t GROUP BY 1`,
    ', channel, previous, serial',
  ],
])('a grouped key decides the other columns in %s', (text, dependent) =>
  expectTruth(text, text.replace(/GROUP BY \w+/, `$&${dependent}`)),
);

test('a side of a join across Vaults follows links', () =>
  expectTruth(`SELECT kind, count(DISTINCT email), sum(units) FROM contact JOIN (SELECT c.email, kind, units
    FROM customer c, orders, line, item WHERE c_id = buyer AND o_id = l_order AND i_id = l_item) t USING (email) GROUP BY 1`));

test('a join to one row keeps one match, and has the usual price', () => {
  const whole = wholePlan(plan(EVERYTHING)) as SqlPlan;
  expect(whole.relations.filter(({ op }) => op === 'product')).toMatchObject([{ limit: 1 }]);
  expect(priceFactorOf(whole)).toBe(1);
});

test.each([
  ['[a, b]', 1],
  ['{ values: [a, b], otherwise: other }', 64],
  ['{ groups: { both: [a, b] }, otherwise: other }', 64],
  ['{ below: child, bands: { adult: 18 } }', 64],
])('a join on a key with the column %s keeps %i matches', (code, limit) => {
  const visits = withTableFile(`table: visit\nkey: [subject, code]\ncolumns: { code: ${code} }`, 'visit', 'Invalid');
  const text = 'SELECT count(*) FROM visit a JOIN visit b USING (subject, code)';
  const whole = wholePlan(planReport({ text, name: 'statement' }, visits, postgres)) as SqlPlan;
  expect(whole.relations.filter(({ op }) => op === 'product')).toMatchObject([{ limit }]);
});

test.each([
  ['subject', 'customer JOIN orders USING (subject)'],
  ['buyer', 'customer JOIN orders USING (subject)'],
  ['subject', 'customer c, orders WHERE c.subject = buyer'],
  ['t.subject', '(SELECT * FROM orders) t'],
])('%s names the person in %s', (name, rows) =>
  expectTruth(`SELECT count(DISTINCT ${name}) FROM ${rows}`, 'SELECT count(DISTINCT buyer) FROM orders'),
);

const ALONG_LINK = /shop.item has no people.*Join it to shop.line ON l_item = i_id/;
test.each([
  ['item', ALONG_LINK],
  ['line JOIN item ON i_id = units', ALONG_LINK],
  ['line JOIN item ON i_id = l_item + 1', ALONG_LINK],
  ['item LEFT JOIN line ON i_id = l_item', ALONG_LINK],
  ['(SELECT max(l_item) AS last FROM line GROUP BY l_order) t JOIN item ON i_id = last', ALONG_LINK],
  ['line JOIN offer ON f_item = l_item', /ON l_item = f_item AND l_land = f_land/],
  [
    'line a JOIN line b USING (l_order) JOIN offer ON f_item = a.l_item AND f_land = b.l_land',
    /shop.offer has no people/,
  ],
  ['line WHERE l_item IN (SELECT i_id FROM item LIMIT 2)', /may filter them/],
  ['line WHERE l_item NOT IN (SELECT i_id FROM item WHERE origin > units)', /NOT EXISTS/],
  ['line WHERE (l_item, l_land) NOT IN (SELECT f_item, f_land FROM offer)', /NOT EXISTS/],
  ['line WHERE l_item <> ALL (SELECT i_id FROM item)', /NOT EXISTS/],
  ['line WHERE (l_item IN (SELECT i_id FROM item)) IS FALSE', /NOT EXISTS/],
  ['line JOIN sold_in ON s_item = units', /Join it to .*shop.line ON l_item = s_item/],
  ['line WHERE units = (SELECT s_land FROM sold_in WHERE s_item = l_item)', /several rows where one value/],
  ['(SELECT channel FROM orders GROUP BY buyer) t', /channel has several values/],
  ['(SELECT b.channel FROM orders a JOIN orders b USING (buyer) GROUP BY a.o_id) t', /channel has several values/],
  ['line LEFT JOIN item ON i_id = l_item AND units > 3 GROUP BY l_item ORDER BY kind', /kind has several values/],
  [`(SELECT * FROM (SELECT md5(o_id::text) AS h FROM orders) a) b WHERE h > '8'`, /belongs to one person/],
  [`(SELECT md5(o_id::text) FROM orders) a (h) WHERE h > '8'`, /belongs to one person/],
  ['(SELECT DISTINCT buyer, md5(o_id::text) FROM orders) t', /belongs to one person/],
  ['(SELECT generate_series(1, serial) AS copy FROM orders) t', /can't be computed/],
  ['line a JOIN line b USING (l_item)', /rows of different people/],
  ['line JOIN refund ON r_line = units', /rows of different people/],
  ['customer LEFT JOIN orders ON buyer = c_id WHERE subject IS NULL', /Several tables have a column subject/],
])('FROM %s is refused', (rows, problem) => expect(() => plan(`SELECT count(*) FROM ${rows}`)).toThrow(problem));

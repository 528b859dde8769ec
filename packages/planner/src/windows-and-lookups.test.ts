/** The refusals of windows, ages and lookups, and a lookup's text. test/sql has their meaning. */
import { beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { lookupOfTexts, lookupsOfObjects } from '@scs/client/internal/sql/lookup-rows.ts';
import { headingOf } from '@scs/client/internal/sql/output/text.ts';
import { loadPostgres, type Postgres } from './postgres/postgres.ts';
import { aSqlCatalogue } from './testing/catalogue.ts';
import { planReport } from './plan-report.ts';
import { SqlError, type SqlSource } from './refusal.ts';

let postgres: Postgres;
beforeAll(async () => {
  postgres = await loadPostgres();
});

const weekly = aSqlCatalogue();
const catalogue = {
  ...weekly,
  queryAttributes: weekly.queryAttributes.map((one) =>
    one.name === 'household_size' ? { ...one, granularity: { minimumBuckets: 2 } } : one,
  ),
};
const LOOKUPS = lookupsOfObjects({
  shelves: [
    { category: 'COFFEE', 'Shelf Name': 'Heißgetränke', price: 1.5, since: '2017-01-02', note: 'secret' },
    { category: "BAKER'S YEAST", 'Shelf Name': 'dry', price: null, since: '2017-01-09' },
    { category: 'TEA', 'Shelf Name': 'dry', price: -2 },
  ],
  many: Array.from({ length: 4000 }, (_, i) => ({ code: `code ${i}` })),
});
const plan = (text: string, lookups: SqlSource['lookups'] = LOOKUPS) =>
  planReport({ text, name: 'report.sql', lookups }, catalogue, postgres, '2018-01-01');

const BY_DAY = 'OVER (PARTITION BY subject ORDER BY purchase_day)';
const over = (window: string, where = 'x IS NULL', inner = 'true'): string =>
  `SELECT count(*) FROM (SELECT purchase_day AS d, ${window} AS x FROM purchase WHERE ${inner}) p WHERE ${where}`;
const joined = (rest: string): string => `SELECT count(*) FROM purchase p JOIN ${rest}`;
const AGE = "age(DATE '2018-06-15', purchase_day)";

// The sign » stands where the refusal must point.
test.each([
  [over('»ntile(4) ' + BY_DAY), 'Use row_number'],
  [over('lag(spend, »quantity) ' + BY_DAY), 'fixed whole number'],
  [over('lag(»basket) ' + BY_DAY), 'count(DISTINCT basket)'],
  [over('»sum(spend) OVER (PARTITION BY subject ORDER BY spend RANGE 5 PRECEDING)'), 'only ROWS takes an offset'],
  [over('rank() OVER »w'), 'Add WINDOW w'],
  [`SELECT count(*) FROM purchase WHERE »rank() ${BY_DAY} = 1`, 'select list of a subquery'],
  ['SELECT count(*) FROM (SELECT DISTINCT ON (»brand) spend FROM purchase) p', 'DISTINCT ON (subject)'],
  ['SELECT count(*) FROM purchase WHERE »age(purchase_day) > interval $$1 year$$', 'extract(year FROM age(a, b))'],
  [joined("(VALUES ('TEAS', 1), ('TEAS', 2)) l(c, n) ON l.c »= p.category"), "key 'TEAS' more than once"],
  [joined('»generate_series(1, 5001) n ON n = spend'), 'may have 5000'],
  [joined('(VALUES (1), (2)) l(n) ON n »< spend'), 'For ranges write CASE'],
  [joined('(VALUES (1), (2)) l(n) ON n »= category'), 'code::text'],
  [joined("(VALUES ('tea'), ('x')) l(c) ON c »= category"), "no value 'tea', 'x'"],
  ['SELECT count(*) FROM »many JOIN purchase ON code = category', 'a Task takes 32768'],
  ['SELECT shelf_name, sum(»spent) FROM purchase JOIN shelves USING (category) GROUP BY 1', 'Did you mean spend?'],
  ['SELECT count(*) FROM shelves LEFT JOIN »purchase USING (category)', 'private rows first'],
])('%s is refused', (marked, advice) => {
  const position = marked.indexOf('»');
  const refusal = { constructor: SqlError, position, reason: expect.stringContaining(advice) };
  expect(() => plan(marked.replace('»', ''))).toThrow(expect.objectContaining(refusal));
});

test.each([
  ['the day before', over(`lag(purchase_day) ${BY_DAY}`, "x = '2017-03-05'")],
  ['a day and itself', over(`lag(purchase_day, 0) ${BY_DAY}`, "d >= '2017-03-05' AND x <= '2017-03-05'")],
  [
    'a day outside of the range of its neighbour',
    over(`lead(purchase_day) ${BY_DAY}`, "x >= '2018-01-01' AND d = '2017-03-05'"),
  ],
  [
    'a neighbour outside of the range of the day',
    over(`lag(purchase_day) ${BY_DAY}`, "d >= '2018-01-01' AND x = '2017-03-05'"),
  ],
  [
    'a day that only the window counts',
    over(
      `count(*) ${BY_DAY}`,
      "x = 2 AND d >= '2018-01-01'",
      "purchase_day = '2017-03-05' OR purchase_day >= '2018-01-01'",
    ),
  ],
  ['the nearest day', over("rank() OVER (PARTITION BY subject ORDER BY abs(purchase_day - DATE '2017-03-05'))")],
  [
    'weekdays that break ties',
    'SELECT sum(n) FROM (SELECT row_number() OVER (PARTITION BY subject) n FROM purchase GROUP BY subject, extract(dow FROM purchase_day)) p',
  ],
  ['a text that breaks ties', over(`rank() ${BY_DAY}`, 'x = 1', "household_size IN ('1', '2')")],
  ['the logarithm of a day', "SELECT count(*) FROM purchase WHERE ln(purchase_day - DATE '2017-03-04') = 0"],
  [
    'two ages a day apart',
    `SELECT count(*) FROM purchase WHERE extract(year FROM ${AGE}) = 1 AND extract(year FROM ${AGE.replace('15', '14')}) = 0`,
  ],
  [
    'an age beside a range',
    `SELECT count(*) FROM purchase WHERE extract(year FROM ${AGE}) = 1 AND purchase_day >= '2017-06-15'`,
  ],
  [
    'the age of a day beside itself',
    'SELECT count(*) FROM purchase WHERE extract(month FROM age(purchase_day + 30, purchase_day)) = 1',
  ],
  ['a lookup of single days', joined('shelves ON since = purchase_day')],
])('S2: %s is too fine', (_, text) => {
  expect(() => plan(text)).toThrow(expect.objectContaining({ code: 'SqlTooFine' }));
});

test.each([
  `SELECT date_trunc('week', d), avg(d - x) FROM (SELECT purchase_day d, lag(purchase_day) ${BY_DAY} x FROM purchase
     WHERE purchase_day BETWEEN '2017-01-02' AND '2017-12-31') p GROUP BY 1`,
  `SELECT count(*) FROM purchase WHERE extract(year FROM ${AGE}) = 1 AND purchase_day >= '2016-06-16'`,
  "SELECT week, count(*) FROM purchase JOIN (SELECT DATE '2017-01-04' + n AS day, n / 7 AS week FROM generate_series(0, 27) n) c ON day = purchase_day GROUP BY 1",
])('S2: %s keeps to weeks', (text) => expect(plan(text).statements).toHaveLength(1));

test('a count of first rows needs no bound', () => {
  const { statements } = plan(over(`row_number() ${BY_DAY}`, 'x = 1'));
  expect(statements[0]!.aggregates[0]!.sums.map(({ maxNorm }) => maxNorm)).toEqual([1]);
});

test('the signed text has the day of an age and the named columns of a lookup, and plans alike without them', () => {
  const report = plan(`-- By shelf
    SELECT shelf_name, sum(price) FROM purchase JOIN shelves USING (category) GROUP BY 1;
    WITH old AS (SELECT subject, category FROM purchase WHERE extract(year FROM age(purchase_day)) > 0)
    SELECT count(*) FROM old WHERE category IN (SELECT category FROM shelves)`);
  expect(report.source.text).toContain("age(DATE '2018-01-01', purchase_day)");
  expect(report.source.text).not.toContain('secret');
  const [first] = report.statements;
  expect([first!.title, first!.aggregates[0]!.dimensions[0]!.cells]).toEqual(['By shelf', ['Heißgetränke', 'dry']]);
  expect(textsOf(first!.warnings)).toEqual([
    "category has no value 'TEA', so it matches nothing. Did you mean 'TEAS'?",
  ]);
  const keysOf = ({ statements }: typeof report) => statements.map(({ aggregates }) => aggregates[0]!.key);
  expect(keysOf(planReport(report.source, catalogue, postgres))).toEqual(keysOf(report));
});

const onShelves = (from: string, where = 'true'): string =>
  `SELECT shelf_name, count(*) FROM purchase p ${from} WHERE ${where} GROUP BY 1`;
const SHELVES = 'JOIN shelves s USING (category)';

test.each([
  ['* of another table', onShelves(SHELVES, 'EXISTS (SELECT * FROM purchase o WHERE o.subject = p.subject)')],
  ['* of the lookup in a subquery', onShelves('JOIN (SELECT * FROM shelves) s USING (category)')],
  ['* of the lookup in WITH', `WITH s AS (SELECT k.* FROM shelves k) ${onShelves('JOIN s USING (category)')}`],
  [
    '* of the lookup under EXISTS',
    'SELECT count(*) FROM purchase p WHERE EXISTS (SELECT * FROM shelves s WHERE s.category = p.category)',
  ],
  ['NATURAL JOIN', onShelves('NATURAL JOIN shelves')],
  ['renamed columns of another table', onShelves(`${SHELVES} JOIN (VALUES ('National')) b (brand) USING (brand)`)],
  ["another table's column of the same name", onShelves(SHELVES, 'p.spend > 5')],
  [
    "a subquery's column of the same name",
    `SELECT count(*) FROM (SELECT subject, category, spend FROM purchase) p ${SHELVES} WHERE p.spend > 5`,
  ],
  [
    'the same name outside of the subquery that reads the lookup',
    'SELECT count(*) FROM purchase WHERE spend > 5 AND category IN (SELECT category FROM shelves)',
  ],
  [
    'the same name in a WITH query that does not read the lookup',
    `WITH p AS (SELECT subject, category FROM purchase WHERE spend > 5) SELECT count(*) FROM p ${SHELVES}`,
  ],
  [
    'NATURAL JOIN with a subquery that lacks the column',
    'SELECT count(*) FROM (SELECT subject, category FROM purchase WHERE spend > 5) p NATURAL JOIN shelves',
  ],
])('a column that the statement does not name stays out of the signed text, beside %s', (_, text) => {
  const lookups = lookupsOfObjects({
    shelves: [
      {
        note: 'secret',
        category: 'COFFEE',
        shelf_name: 'hot',
        count: 'secret',
        ...(text.includes('spend') && { spend: 'secret' }),
      },
    ],
  });
  expect(plan(text, lookups).source.text).not.toMatch(/secret|note/);
});

test.each([
  onShelves('JOIN (SELECT DISTINCT * FROM shelves) s USING (category)'),
  onShelves('JOIN (SELECT * FROM shelves UNION SELECT * FROM shelves) s USING (category)'),
  onShelves('JOIN shelves s (kind) ON kind = p.category'),
  `WITH s (kind) AS (SELECT * FROM shelves) ${onShelves('JOIN s ON kind = p.category')}`,
  'SELECT * FROM shelves JOIN (SELECT category, count(*) FROM purchase GROUP BY 1) c USING (category)',
])('a statement whose meaning needs the unnamed columns of a lookup is refused: %s', (text) => {
  expect(() => plan(text)).toThrow(/all columns of shelves without naming .*note/);
});

test.each([
  onShelves(SHELVES, "EXISTS (SELECT 1 FROM purchase o WHERE o.subject = p.subject AND shelf_name = 'hot')"),
  onShelves('NATURAL JOIN (SELECT * FROM shelves) s'),
  "SELECT count(shelf_name) FROM purchase(vaults => 'region=north') NATURAL JOIN shelves",
  `WITH RECURSIVE r (shelf_name) AS (SELECT 'TEAS' UNION SELECT category FROM r NATURAL JOIN shelves)
    SELECT count(*) FROM purchase WHERE category IN (SELECT * FROM r)`,
  'WITH p AS (SELECT * FROM purchase) SELECT count(shelf_name) FROM p NATURAL JOIN shelves',
  'WITH p (subject, category) AS (SELECT subject, category AS c FROM purchase) SELECT count(shelf_name) FROM shelves NATURAL JOIN p',
])('a column is signed wherever the statement can read it: %s', (text) => {
  expect(plan(text).source.text).toContain('"shelves"("category", "shelf_name")');
});

test('a statement that names no column of a lookup signs none of its values', () => {
  const { source } = plan('SELECT count(*) / (SELECT count(*) FROM shelves) FROM purchase');
  expect(source.text).toContain('AS (VALUES (0,0,0,0,0),(0,0,0,0,0),(0,0,0,0,0))');
});

test("a heading leaves a lookup's rows out", () => {
  const [statement] = plan('SELECT count(shelf_name) FROM purchase JOIN shelves USING (category)').statements;
  expect(headingOf(statement!)).toContain('AS (VALUES ...) SELECT count(shelf_name)');
});

test('an age between the fixed days of a public row has all its parts', () => {
  const text = `SELECT count(*) FROM purchase, (SELECT DATE '2017-03-09' AS day) fixed
    WHERE quantity > extract(day FROM age(day, DATE '2017-01-02'))`;
  expect(plan(text).statements[0]!.aggregates[0]!.relation.operator).toMatchObject({
    where: { args: [{}, { value: '7' }] },
  });
});

test('a list may have codes that the catalogue lacks, which leave its plan as it is', () => {
  const statementOf = (list: string) =>
    plan(`SELECT count(*) FROM purchase WHERE category IN (${list})`).statements[0]!;
  const published = statementOf("'A', 'COFFEE', 'B', 'C', 'D'");
  expect(published.aggregates[0]!.key).toBe(statementOf("'COFFEE'").aggregates[0]!.key);
  expect(textsOf(published.warnings)).toEqual([
    "category has no value 'A', 'B', 'C' and 1 more, so these match nothing.",
  ]);
});

test("a file's column has the type that all its cells fit", () => {
  const rows = [
    ['007', '1.50', '2017-01-02', 'TRUE', ''],
    ['12', '', '2017-02-28', 'false', ' '],
  ];
  const { columns } = lookupOfTexts('l', ['a', 'b', 'c', 'd', 'e'], rows);
  expect(columns.map(({ type }) => type)).toEqual(['text', 'number', 'date', 'boolean', 'text']);
});

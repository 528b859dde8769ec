/** The statements that people and their tools send, through node-postgres. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { LISTS } from '@scs/planner/internal/testing/catalogue.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import type { Purchase } from '../purchases.ts';
import { serveSimulated, type Served, type TestClient } from './served.ts';

const ending = new AsyncDisposableStack();
let served: Served;
let client: TestClient;
let tasksBefore: number;
const newTasks = (): number => served.requests.length - tasksBefore;
const said = (): string => client.notices.join('\n');

beforeAll(async () => {
  served = await serveSimulated(ending, 2500);
  client = await served.connect();
});
beforeEach(async () => {
  for (const reset of ['ROLLBACK', 'DISCARD ALL']) await client.query(reset);
  client.notices.length = 0;
  tasksBefore = served.requests.length;
});
afterAll(() => ending.disposeAsync());

const BY_BRAND = 'SELECT brand, sum(spend) AS cents FROM retail.purchase WHERE brand IS NOT NULL GROUP BY 1';
/** The noise is seeded, and the bound leaves a bias of a few percent. */
const expectNear = (value: unknown, of: (purchase: Purchase) => unknown, tolerance = 0.15): void =>
  expect(Math.abs(Number(value) / served.truth(of) - 1)).toBeLessThan(tolerance);

test('C1: a table or a setting chooses the Vaults', async () => {
  const asked = async (from: string): Promise<unknown> =>
    (await client.rows(`EXPLAIN SELECT count(DISTINCT subject) FROM ${from}`))
      .flat()
      .find((line) => String(line).startsWith('Vaults'));
  expect(await asked("retail.purchase(vaults => 'cedar/shoppers') p")).toMatch(/^Vaults +cedar.shoppers; 1 must/);
  await client.query("SET scs.vaults = 'largest 2'");
  expect(await asked('retail.purchase')).toMatch(/^Vaults +alder.shoppers, birch.shoppers; 2 must/);
  await expect(asked("purchase(vaults => 'cedar/shoppers')")).rejects.toThrow("scs.vaults chooses 'largest 2'");
  await expect(asked("purchase(vaults => 'cedar')")).rejects.toThrow('"cedar" chooses no Vaults');
});

describe('metadata queries cost nothing', () => {
  test('domains are tables, with their descriptions as comments and no made-up size', async () => {
    expect(
      await client.rows(`SELECT table_catalog, table_schema, table_name FROM information_schema.tables
        WHERE table_schema NOT IN ('pg_catalog', 'information_schema') ORDER BY 2, 3`),
    ).toEqual([
      ['scs', 'retail', 'campaign'],
      ['scs', 'retail', 'purchase'],
      ['scs', 'scs', 'spending'],
    ]);
    expect(
      await client.rows(`SELECT obj_description(oid), col_description(oid, 2), reltuples, n_live_tup
        FROM pg_class JOIN pg_stat_user_tables ON relid = oid WHERE oid = 'purchase'::regclass`),
    ).toEqual([['Purchases of households.', 'The purchase day. Ranges and periods have at least 7 days.', -1, null]]);
  });

  test.each([
    'SELECT * FROM retail.purchase WHERE 1=0',
    'SELECT TRUE AS "_" FROM "retail"."purchase" WHERE 1 <> 1 LIMIT 0',
    `SELECT * FROM (${BY_BRAND}) AS virtual_table LIMIT 0`,
    `SELECT * FROM (${BY_BRAND}) "TableauSQL" WHERE (0 = 1)`,
    `WITH v AS MATERIALIZED (${BY_BRAND}) SELECT * FROM v WHERE false`,
  ])('a probe of the columns: %s', async (sql) => {
    const { rows, fields } = await client.query(sql);
    expect([rows, fields.length > 0, said(), newTasks()]).toEqual([[], true, '', 0]);
  });

  test.each([
    'SELECT * FROM retail.purchase LIMIT 100',
    'SELECT p.* FROM scs.retail.purchase AS p ORDER BY spend LIMIT 200 OFFSET 5',
    'SELECT "source"."s" FROM (SELECT SUBSTRING("retail"."purchase"."subject", 1, 1234) AS "s" FROM "retail"."purchase") AS "source" LIMIT 10000',
  ])('a preview has no rows, and says why: %s', async (sql) => {
    expect([await client.rows(sql), newTasks()]).toEqual([[], 0]);
    expect(said()).toMatch(/^WARNING: The rows of retail.purchase are private/);
  });

  test.each([
    'SELECT DISTINCT brand AS column_values FROM retail.purchase LIMIT 10000',
    'SELECT "retail"."purchase"."brand" AS "brand" FROM "retail"."purchase" GROUP BY "retail"."purchase"."brand" ORDER BY "retail"."purchase"."brand" ASC LIMIT 1000',
    `SELECT CAST("p"."brand" AS TEXT) AS "b" FROM purchase "p" WHERE spend > 5 AND brand <> 'x' GROUP BY 1 ORDER BY "b"`,
    'SELECT brand FROM (SELECT * FROM purchase LIMIT 1) AS virtual_table GROUP BY brand',
  ])("a filter's list comes from the catalogue: %s", async (sql) => {
    expect([(await client.rows(sql)).flat().map(String).toSorted(), newTasks()]).toEqual([LISTS.brand, 0]);
    expect(said()).toContain("These are the catalogue's values of brand. No Vault was asked");
  });

  test("a filter's list can be searched, and a range of days is what the Vaults state", async () => {
    expect(await client.rows('SELECT DISTINCT category FROM purchase WHERE category ILIKE $1', 'tea%')).toEqual([
      ['TEAS'],
    ]);
    expect(await client.rows('SELECT min(purchase_day), max(purchase_day) FROM purchase')).toEqual([
      ['2016-01-01', '2017-12-31'],
    ]);
    expect(newTasks()).toBe(0);
  });

  test.each([
    ['SELECT * FROM purchase', '42501'],
    ['SELECT count(*) FROM (SELECT * FROM purchase LIMIT 100) sample', '42501'],
    ['SELECT brand FROM purchase WHERE brand IS NOT NULL', '42501'],
    [`SELECT spend FROM purchase WHERE brand IS NOT NULL AND ctid = '(7,7)'`, '42704'],
    ['SELECT min(spend), max(spend) FROM purchase', '42501'],
    [`SELECT max(purchase_day) FROM purchase WHERE brand = 'Private'`, '42501'],
    ['SELECT EXISTS (SELECT FROM purchase) LIMIT 1', '42501'],
    ['SELECT count(*) FROM purchase TABLESAMPLE SYSTEM (0.001)', '0A000'],
    ['SELECT count(*) FROM pg_class, purchase', '42704'],
    [`SELECT table_to_xml('purchase', true, true, '')`, '42501'],
    ['COPY purchase TO STDOUT', '42501'],
  ])('no zero is made up: %s gives %s', async (sql, code) => {
    expect([(await client.refusal(sql)).code, newTasks()]).toEqual([code, 0]);
  });

  test('EXPLAIN gives the price and the error, even with ANALYZE', async () => {
    const sql = 'SELECT count(DISTINCT subject) AS people FROM purchase WHERE quantity > $1';
    const lines = (await client.rows(`EXPLAIN ANALYZE ${sql}`, 3)).join('\n');
    expect(lines).toMatch(/^price +[\d.]+ SYM$[^]+^people +±[\d.]+ people/m);
    expect(await client.rows(`EXPLAIN (FORMAT JSON) ${sql}`, 3)).toMatchObject([
      [{ quorum: 3, tasks: [{ purpose: 'answer' }] }],
    ]);
    expect(String(await client.rows('EXPLAIN SELECT DISTINCT brand FROM purchase'))).toMatch(/^Free\./);
    expect(String(await client.rows('EXPLAIN SELECT * FROM pg_class'))).toContain('Seq Scan');
    expect(newTasks()).toBe(0);
  });
});

describe('questions', () => {
  test('the price comes first, the error after, and every wrapping of the question is free', async () => {
    const rows = await client.rows(`${BY_BRAND} ORDER BY 1`);
    for (const [brand, cents] of rows) expectNear(cents, (one) => one['brand'] === brand && one['spend']);
    expect(client.notices[0]).toMatch(
      /^NOTICE: Asking 3 Vaults for at most [\d.]+ SYM and 10% of this period's budget/,
    );
    expect(said()).toMatch(/cents is noised by up to ±[\d,]+ cents, in 95 of 100 cases/);
    for (const wrapped of [
      `-- Metabase:: userID: 1\nSELECT "source"."brand", "source"."cents" FROM (${BY_BRAND}) AS "source" ORDER BY 1 LIMIT 2000`,
      `WITH virtual_table AS (${BY_BRAND}) SELECT brand, SUM(cents) AS "SUM(cents)" FROM virtual_table GROUP BY brand ORDER BY 1`,
      `${BY_BRAND.replace('retail.', 'scs.retail.')} ORDER BY 1`,
    ])
      expect(await client.rows(wrapped)).toEqual(rows);
    expect(said()).toMatch(/Stored result of task\/sql-\d+.* It cost nothing; scs.fresh asks again/);
    expect(newTasks()).toBe(2);
  });

  test('parameters and literals are one question', async () => {
    const sql =
      'SELECT count(DISTINCT subject) FROM purchase WHERE category = ANY($1) AND purchase_day >= $2 AND quantity > $3';
    const rows = await client.rows(sql, ['COFFEE', "BAKER'S YEAST"], '2017-01-01', 1);
    expect(
      await client.rows(
        sql.replace('= ANY($1)', `IN ('COFFEE', 'BAKER''S YEAST')`).replace('$2', `'2017-01-01'`).replace('$3', '1'),
      ),
    ).toEqual(rows);
    expect(newTasks()).toBe(1);
  });

  test('the clock becomes a day, so a refresh is free', async () => {
    const sql = `SELECT count(DISTINCT subject) FROM purchase WHERE purchase_day < now() - interval '1 day' AND purchase_day < current_date`;
    expect(Number(await client.rows(sql))).toBeGreaterThan(2300);
    expect(served.requests.at(-1)!.text).not.toMatch(/now|current_date/i);
  });

  test('noise_only() says whether an interval leaves out a bias', async () => {
    const sql = 'SELECT noise_only(count(DISTINCT subject)) FROM purchase';
    expect(await client.rows(sql)).toEqual([[false]]);
    expect(await client.rows(`${sql} WHERE spend > (SELECT avg(spend) FROM purchase)`)).toEqual([[true]]);
  });

  test('a sum over nobody needs an explicit budget, and its guessed bound comes with a warning', async () => {
    const sql = 'SELECT sum(spend) FROM purchase WHERE spend > 1000000';
    expect((await client.refusal(sql)).message).toContain("With scs.budget = '10%' it is asked anyway");
    await client.query(`SET scs.budget = '10%'; ${sql}; RESET scs.budget`);
    expect(said()).toContain('It was guessed');
  });

  test('clipped() selects the number with nothing added back', async () => {
    const sql =
      'SELECT clipped_low(sum(spend)), clipped(sum(spend)), clipped_high(sum(spend)), sum(spend) FROM purchase';
    const [low = NaN, value = NaN, high = NaN, estimate = NaN] = (await client.rows(sql))[0]!.map(Number);
    expect(Math.abs(high - value - (value - low))).toBeLessThanOrEqual(1);
    expect(low).toBeLessThan(value);
    expect(value).toBeLessThanOrEqual(estimate);
  });

  test('low() and high() select the interval, also of a ratio and through a subquery', async () => {
    const sql = `SELECT brand, sum(spend) AS cents, low(sum(spend)) AS least, high(sum(spend)),
      low(sum(spend) / sum(sum(spend)) OVER ()) AS share_low, high(sum(spend) / sum(sum(spend)) OVER ()) AS share_high
      FROM purchase WHERE brand IS NOT NULL GROUP BY 1`;
    const { rows } = await client.query(`${sql} ORDER BY 1`);
    for (const { brand, cents, least, high, share_low, share_high } of rows) {
      expect([least < cents, cents < high, high - least < 0.2 * cents]).toEqual([true, true, true]);
      const share =
        served.truth((one) => one['brand'] === brand && one['spend']) /
        served.truth((one) => one['brand'] && one['spend']);
      expect([share_low < share, share < share_high, share_high - share_low < 0.1]).toEqual([true, true, true]);
    }
    expect((await client.query(`SELECT * FROM (${sql}) v ORDER BY 1 LIMIT 5`)).rows).toEqual(rows);
    expect(await client.rows(`SELECT v.high AS top FROM (${sql}) v ORDER BY brand`)).toEqual(
      rows.map(({ high }) => [high]),
    );
    for (const misuse of [
      `SELECT sum(least) FROM (${sql}) v`,
      `SELECT low(count(*)) / 2 FROM purchase`,
      `${BY_BRAND} HAVING low(sum(spend)) > 0`,
    ])
      expect((await client.refusal(misuse)).code).toBe('0A000');
  });

  test('a refusal points at its place, also in a later statement', async () => {
    const sql = `SELECT 'é'; SELECT count(*) FROM purchase WHERE brand = 'Privat'`;
    expect(await client.refusal(sql)).toMatchObject({
      code: '42704',
      message: "brand has no value 'Privat'. Did you mean 'Private'? (SqlUnknownName)",
      position: String(sql.indexOf("'Privat") + 1),
    });
    expect(await client.refusal('SELECT 1; SELEC 2')).toMatchObject({ code: '42601', position: '11' });
    expect(await client.refusal('SELECT 1; SELECT spent FROM purchase')).toMatchObject({
      code: '42703',
      position: '18',
    });
  });

  test('a number that is mostly noise is NULL, its interval stays, and the terminal repeats the note', async () => {
    const rare = `count(DISTINCT subject) FILTER (WHERE spend = 19999 AND quantity = 999)`;
    const sql = `SELECT count(DISTINCT subject) AS people, ${rare} AS nobody, high(${rare}) FROM purchase`;
    const [shown] = await client.rows(sql);
    expect(shown!.map((cell) => cell === null)).toEqual([false, true, false]);
    expect(served.logged.join('\n')).toMatch(/Note: nobody is noised .* In 1 of 1 rows it may be all noise/);
    expect(said()).toContain('it may be all noise, and is NULL there');
  });

  test("Power BI's distinct count is the plain one", async () => {
    const plain = await client.rows('SELECT brand, count(DISTINCT subject) FROM purchase GROUP BY 1 ORDER BY 1');
    const paid = newTasks();
    const rows = await client.rows(`select "rows"."brand" as "brand",
      count(distinct("rows"."subject")) + max(case when "rows"."subject" is null then 1 else 0 end) as "a0"
      from (select "_"."brand", "_"."subject" from "retail"."purchase" "_") "rows" group by "brand" order by 1 limit 1000001`);
    expect([rows, newTasks()]).toEqual([plain, paid]);
    const other = 'SELECT count(DISTINCT subject) + max(CASE WHEN brand IS NULL THEN 1 ELSE 0 END) FROM purchase';
    expect((await client.refusal(other)).message).toContain('SqlMixesPeople');
  });

  test("another dialect's function is refused with PostgreSQL's form", async () => {
    expect(await client.refusal('SELECT median(spend) FROM purchase')).toMatchObject({
      code: '42883',
      message: expect.stringContaining('Write percentile_cont(0.5) WITHIN GROUP (ORDER BY x).'),
    });
  });

  test('settings choose an error in percent, and pace the budget', async () => {
    const sql = 'SELECT count(DISTINCT subject) FROM purchase WHERE spend > 11';
    await client.query(`SET scs.within = '2%'`);
    const [count, low, high] = (await client.rows(sql.replace(/count\(.*\)/, '$&, low($&), high($&)')))[0]!.map(Number);
    expect((high! - low!) / 2 / count!).toBeCloseTo(0.02, 2);
    await client.query('RESET scs.within; SET scs.questions = 200');
    expect((await client.rows(`EXPLAIN ${sql} AND quantity > 1`)).join()).toMatch(/budget +0\.5% of/);
    expect((await client.refusal('SET scs.questions = 1.5')).message).toMatch(/^scs.questions takes/);
  });

  test('settings choose the budget, and none raises a cap', async () => {
    await client.query(`SET scs.budget = '2%'`);
    expect((await client.rows('EXPLAIN SELECT count(*) FROM purchase WHERE spend > 7')).join()).toContain(
      "2% of this period's budget",
    );
    expect(await client.refusal('SET scs.budget = 7')).toMatchObject({
      code: '22023',
      message: expect.stringMatching(/^scs.budget takes/),
    });
    for (const sql of ['SET scs.cap = 1000000', `SELECT set_config('scs.spending', '{}', false)`])
      expect((await client.refusal(sql)).code).toBe('42704');
    expect((await client.query('SELECT * FROM scs.spending')).rows).toMatchObject([{ cap_sym: '10000' }]);
  });
});

describe("a dashboard's series", () => {
  const series = (period: string, where = ''): string =>
    `SELECT DATE_TRUNC('${period}', purchase_day) AS purchase_day, COUNT(*) AS count FROM retail.purchase ${where}
      GROUP BY DATE_TRUNC('${period}', purchase_day) ORDER BY 1 LIMIT 10000`;

  test('without a range, it covers whole periods of what the Vaults state', async () => {
    const rows = await client.rows(series('year'));
    expect(rows.map(([day]) => day)).toEqual(['2016-01-01 00:00:00+00', '2017-01-01 00:00:00+00']);
    expectNear(rows[1]![1], (one) => String(one['purchase_day']).startsWith('2017'));
    expect(said()).toContain('NOTICE: The series runs from 2016-01-01 to 2017-12-31, since the Vaults say');
  });

  test('days become weeks, with a warning that the terminal repeats', async () => {
    const days = (await client.rows(series('day'))).map(([day]) => new Date(String(day).slice(0, 10)).getUTCDay());
    expect([days.length > 20, new Set(days)]).toEqual([true, new Set([1])]);
    expect(said()).toContain(
      'WARNING: purchase_day is asked in periods of at least 7 days, so each row holds the whole week',
    );
    expect(said()).toContain('The series runs from 2015-12-28 to 2017-12-31');
    expect(served.logged.join('\n')).toContain('Warning: purchase_day is asked');
  });

  if (LONG_RUN)
    test.each([
      [
        series('week', `WHERE purchase_day >= TO_DATE('2017-01-01', 'YYYY-MM-DD') AND purchase_day < '2017-03-01'`),
        '2017-01-02 to 2017-02-26. It leaves out',
      ],
      [series('month', `WHERE purchase_day >= '2017-03-10 11:30:00'::timestamp`), '2017-03-11 to 2017-12-31, since'],
      [
        `SELECT CAST(DATE_TRUNC('week', (purchase_day + INTERVAL '1 day')) AS date) + INTERVAL '-1 day', count(*) FROM purchase GROUP BY 1`,
        '2015-12-27 to 2018-01-06',
      ],
      [
        `SELECT CAST(TRUNC(EXTRACT(YEAR FROM "p"."purchase_day")) AS INTEGER), SUM(spend) FROM purchase "p" GROUP BY 1 HAVING (COUNT(1) > 0)`,
        '2016-01-01 to 2017-12-31',
      ],
    ])('%s runs from %s', async (sql, range) => {
      expect((await client.rows(`EXPLAIN ${sql}`)).join('\n')).toContain(`The series runs from ${range}`);
    });

  const grafana = (seconds: string, groupBy = '1'): string =>
    `SELECT floor(extract(epoch from purchase_day)/${seconds})*${seconds} AS "time", count(*) AS purchases
      FROM retail.purchase WHERE purchase_day BETWEEN '2017-01-01T09:30:00Z' AND '2017-12-31T09:30:00.5Z'
      GROUP BY ${groupBy} ORDER BY 1`;

  test("Grafana's buckets of 30 days become months, in seconds since 1970", async () => {
    const rows = await client.rows(grafana('2.592e+06'));
    const months = Array.from({ length: 12 }, (_, month) => Date.UTC(2017, month) / 1000);
    expect(rows.map(([time]) => Number(time))).toEqual(months);
    expectNear(rows[2]![1], (one) => String(one['purchase_day']).startsWith('2017-03'), 0.5);
    expect(said()).toContain(
      'WARNING: Buckets of 30 days are asked as calendar periods, so each row holds the whole month',
    );
  });

  if (LONG_RUN)
    test.each([
      ['21600', '1'],
      ['86400', '"time"'],
      ['604800', 'floor(extract(epoch from purchase_day)/604800)*604800'],
    ])("Grafana's buckets of %s seconds become weeks, also under GROUP BY %s", async (seconds, groupBy) => {
      const lines = (await client.rows(`EXPLAIN ${grafana(seconds, groupBy)}`)).join('\n');
      expect(lines).toContain('each row holds the whole week');
      expect(lines).toContain('The series runs from 2017-01-02 to 2017-12-31');
    });

  test('a bare day is never read as a week, and scs.adapt turns all of this off', async () => {
    expect((await client.refusal('SELECT purchase_day, count(*) FROM purchase GROUP BY 1')).message).toContain(
      'SqlTooFine',
    );
    await client.query('SET scs.adapt = off');
    expect((await client.rows(`EXPLAIN ${series('year')}`)).join('\n')).toContain('preliminary ones find the cells');
  });

  if (LONG_RUN)
    test("a period begins at midnight in the connection's zone, and costs the same everywhere", async () => {
      const sql = series('year', 'WHERE purchase_day >= $1::timestamptz AND purchase_day < $2::timestamptz');
      const [[, count]] = (await client.rows(sql, '2017-01-01 00:00Z', '2018-01-01 00:00Z')) as [unknown[]];
      const paid = newTasks();
      const western = await served.connect({ options: '-c TimeZone=America/New_York' });
      expect(await western.rows(sql, '2017-01-01 05:00Z', '2018-01-01 05:00Z')).toEqual([
        ['2017-01-01 00:00:00-05', count],
      ]);
      expect(newTasks()).toBe(paid);
    });

  test("the terminal repeats a stored answer's warnings and notes too, once", async () => {
    const sql = (period: string): string => series(period, `WHERE purchase_day BETWEEN '2017-01-02' AND '2017-01-29'`);
    const rows = await client.rows(sql('week'));
    const paid = newTasks();
    const lines = served.logged.length;
    expect([await client.rows(sql('day')), await client.rows(sql('day'))]).toEqual([rows, rows]);
    const logged = served.logged.slice(lines);
    expect([newTasks(), logged.filter((line) => !line.startsWith('Note: '))]).toEqual([
      paid,
      [expect.stringMatching(/^Stored answer: SELECT/), expect.stringMatching(/^Warning: purchase_day is asked/)],
    ]);
    expect(logged.filter((line) => line.startsWith('Note: count is noised'))).toHaveLength(1);
  });
});

describe('sessions', () => {
  const show = async (name: string): Promise<unknown> => (await client.rows(`SHOW ${name}`))[0]![0];

  test('settings belong to their connection, and follow its transaction', async () => {
    const other = await served.connect();
    await client.query(`SET DateStyle = 'German'; BEGIN; SET application_name = kept; SET LOCAL scs.budget = '1%'`);
    await client.query(`SAVEPOINT s; SET application_name = lost; ROLLBACK TO s`);
    expect([await show('application_name'), await show('scs.budget')]).toEqual(['kept', '1%']);
    expect(await other.rows(`SELECT DATE '2017-03-01'`)).toEqual([['2017-03-01']]);
    await client.query(`COMMIT; SELECT set_config('bytea_output', 'escape', false); SET statement_timeout = '5min'`);
    const lasting = { application_name: 'kept', 'scs.budget': '', bytea_output: 'escape', statement_timeout: '5min' };
    for (const [name, value] of Object.entries(lasting)) expect(await show(name)).toBe(value);
    expect(await client.rows(`SELECT DATE '2017-03-01'`)).toEqual([['01.03.2017']]);
  });

  test('a failed transaction refuses statements until it ends, and undoes its settings', async () => {
    await client.query('BEGIN; SET application_name = lost');
    expect([(await client.refusal('SELECT 1 / 0')).code, (await client.refusal('SELECT 1')).code]).toEqual([
      '22012',
      '25P02',
    ]);
    expect([(await client.query('COMMIT')).command, await show('application_name')]).toEqual(['ROLLBACK', '']);
  });

  test('a failed transaction goes on after a rollback to a savepoint', async () => {
    await client.query('BEGIN; SAVEPOINT s');
    await client.refusal('SELECT 1 / 0');
    await client.query('ROLLBACK TO s');
    expect(await client.rows(`SELECT 'on'`)).toEqual([['on']]);
    expect((await client.query('COMMIT')).command).toBe('COMMIT');
  });

  test("a cursor hands out a question's rows in pieces", async () => {
    const rows = await client.rows(`${BY_BRAND} ORDER BY 1`);
    await client.query(`BEGIN; DECLARE "SQL_CUR1" CURSOR WITH HOLD FOR ${BY_BRAND} ORDER BY 1; COMMIT`);
    const fetched = [
      await client.rows('FETCH 1 IN "SQL_CUR1"'),
      await client.rows('FETCH ALL "SQL_CUR1"'),
      await client.rows('FETCH "SQL_CUR1"'),
    ];
    expect(fetched).toEqual([[rows[0]], [rows[1]], []]);
    expect((await client.refusal('CLOSE "SQL_CUR1"; FETCH "SQL_CUR1"')).code).toBe('34000');
  });

  test.each([
    ['CREATE TEMP TABLE "#Tableau" (x int)', '25006'],
    ['WITH gone AS (DELETE FROM purchase RETURNING 1) SELECT 1', '25006'],
    ['EXPLAIN ANALYZE UPDATE purchase SET spend = 0', '25006'],
    ['SELECT 1 INTO kept', '25006'],
    [`COPY (SELECT 1) TO '/tmp/out'`, '25006'],
    ['SET ROLE postgres', '42501'],
    ['SET SESSION AUTHORIZATION postgres', '42501'],
    [`SELECT pg_read_file('PG_VERSION')`, '42501'],
    [`SET client_encoding = 'LATIN1'`, '22023'],
    ['SELECT generate_series(1, 200001)', '54000'],
  ])('%s gives %s', async (sql, code) => expect((await client.refusal(sql)).code).toBe(code));

  const inText = (sql: string): string => `query_to_xml($$${sql}$$, true, true, '')`;
  test.each([
    [`set_config('session_authorization', 'postgres', false)`, '42501'],
    [inText(`SELECT set_config('session_authorization', 'postgres', false)`), '42501'],
    [inText(`SELECT set_config('role', 'postgres', true)`), '42501'],
    [inText(`SELECT engine_set_config('session_authorization', 'postgres', false)`), '42501'],
    [`ts_stat($$SELECT set_config('session_authorization', 'postgres', false)::tsvector$$)`, '42501'],
    [inText('SET SESSION AUTHORIZATION postgres'), '0A000'],
    [inText(`SELECT set_config('statement_timeout', '1', false)`), '0A000'],
  ])('no client becomes the superuser, or sets a timer for all: %s', async (call, code) => {
    expect((await client.refusal(`SELECT ${call}, ${inText('SELECT current_user')}`)).code).toBe(code);
    expect(await client.rows('SELECT current_user, session_user')).toEqual([['analyst', 'analyst']]);
  });

  test('a new catalogue replaces the tables under open connections', async () => {
    const { catalogue } = served.engines;
    const kept = catalogue!.queryAttributes.filter(({ name }) => name !== 'brand');
    served.engines.catalogue = { ...catalogue!, queryAttributes: kept };
    expect((await client.refusal(BY_BRAND)).code).toBe('42703');
    served.engines.catalogue = catalogue;
    expect(await client.rows(BY_BRAND)).toHaveLength(2);
  });
});

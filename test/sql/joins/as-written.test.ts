/**
 * Statements across companies run as other clean rooms write them. Without noise, each gives what DuckDB gives on the
 * files. One that is refused suggests another, which runs.
 */
import { globSync } from 'node:fs';
import { basename, join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, describe, expect, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { relationsIn } from '@scs/planner';
import { fileRecords, Trial } from '@scs/trial';
import { written } from '@scs/trial/internal/testing/exports.ts';
import { companyFiles } from './companies.ts';

const lines = (text: string): string[] => text.trim().split(/\n\s*/);
const BOTH = 'users u JOIN customers c ON c.email = u.email';
const TOUCHES = 'sales s JOIN ads a ON a.email = s.email AND a.shown_at <= s.sold_at';
/** These tables of events have no address. */
const BUYS = 'payments p JOIN customers c ON c.customer_id = p.customer_id';
const VIEWS = 'views v JOIN users u ON u.user_id = v.user_id';
const OWN_TOUCHES = `${BUYS} JOIN users u ON u.email = c.email JOIN views v ON v.user_id = u.user_id AND seen_at <= paid_at`;

const PATHS = `(SELECT s.email, channel, revenue, row_number() OVER (PARTITION BY sale_id ORDER BY shown_at) opens, row_number() OVER (PARTITION BY sale_id ORDER BY shown_at DESC) closes FROM ${TOUCHES}) t`;

/** These are exact whether or not subjects share addresses. */
const EXACT = lines(`
  SELECT count(DISTINCT u.email) FROM users u JOIN ads a ON a.email = u.email JOIN sales s ON s.email = u.email
  SELECT segment, count(*) FROM ads a, customers c, users u WHERE a.email = c.email AND u.email = c.email AND tier <> 'a' GROUP BY 1
  SELECT pet, count(DISTINCT p.email) FROM panelists p JOIN users u USING (email) JOIN customers c ON c.email = u.email LEFT JOIN optouts x ON x.email = p.email WHERE x.email IS NULL GROUP BY 1
  SELECT segment, count(DISTINCT u.user_id), count(DISTINCT c.customer_id), count(*) FROM ${BOTH} GROUP BY 1
  SELECT count(u.user_id), count(c.customer_id) FROM users u LEFT JOIN customers c ON c.email = u.email
  SELECT title, count(DISTINCT a.ad_id), count(DISTINCT a.user_id), sum(cost) FROM ads a JOIN customers c ON c.email = a.email JOIN campaigns k ON k.campaign_id = a.campaign_id GROUP BY 1
  SELECT count(DISTINCT o.order_id), sum(amount) FROM ads a JOIN customers c ON c.email = a.email JOIN orders o ON o.customer_id = c.customer_id AND o.ordered > a.shown
  SELECT tier, sku, sum(quantity) FROM orders o, users u, items t, customers c WHERE o.customer_id = c.customer_id AND c.email = u.email AND t.order_id = o.order_id GROUP BY 1, 2
  SELECT channel, count(*), count(k.click_id) FROM customers c JOIN ads a ON a.email = c.email LEFT JOIN clicks k ON k.ad_id = a.ad_id GROUP BY 1
  SELECT e.email IS NULL, count(DISTINCT o.customer_id), sum(amount) FROM customers c LEFT JOIN (SELECT DISTINCT email FROM ads) e ON e.email = c.email LEFT JOIN orders o ON o.customer_id = c.customer_id GROUP BY 1
  SELECT count(DISTINCT lower(u.email)) FROM users u JOIN (SELECT md5(lower(trim(email))) AS hem FROM customers WHERE email <> '') c ON md5(lower(u.email)) = c.hem
  SELECT channel, count(*), sum(revenue) FROM (SELECT revenue, channel, row_number() OVER (PARTITION BY sale_id ORDER BY shown_at DESC) n FROM ${TOUCHES}) t WHERE n = 1 GROUP BY 1
  SELECT channel, sum(revenue) FROM (SELECT DISTINCT ON (s.email, sold_at) revenue, channel FROM ${TOUCHES} ORDER BY s.email, sold_at, shown_at) t GROUP BY 1
  SELECT channel, count(*), avg(revenue) FROM (SELECT DISTINCT ON (s.email) revenue, channel FROM ${TOUCHES} ORDER BY s.email, sold_at, shown_at DESC) t GROUP BY 1
  SELECT channel, var_pop(cost), avg(cost) FROM (SELECT DISTINCT ON (email) * FROM ads ORDER BY email, shown_at) a WHERE email IN (SELECT email FROM sales) GROUP BY 1
  SELECT channel, sum(revenue) FROM (SELECT *, row_number() OVER (PARTITION BY email ORDER BY shown_at) n FROM ads) a JOIN sales s ON s.email = a.email AND sold >= shown WHERE n = 1 GROUP BY 1
  SELECT channel, sum(revenue) FROM (SELECT revenue, channel, rank() OVER (PARTITION BY sale_id ORDER BY shown DESC) n FROM sales s JOIN ads a ON a.email = s.email AND shown <= sold) t WHERE n = 1 GROUP BY 1
  SELECT channel, sum(1.0 / n), sum(revenue * (1.0 / n)), sum(revenue / n) FROM (SELECT revenue, channel, count(*) OVER (PARTITION BY sale_id) n FROM ads a JOIN sales s ON a.email = s.email AND shown <= sold) t GROUP BY 1
  SELECT channel, count(*) FROM (SELECT channel, count(*) OVER (PARTITION BY sale_id) touches, row_number() OVER (PARTITION BY sale_id ORDER BY shown_at, ad_id) n FROM ${TOUCHES}) t WHERE n = 1 GROUP BY 1
  SELECT channel, count(*) FROM (SELECT channel, row_number() OVER (PARTITION BY s.email ORDER BY sold_at, sale_id, shown_at DESC) n FROM sales s JOIN ads a USING (email)) t WHERE n = 1 GROUP BY 1
  SELECT channel, count(*), sum(CASE WHEN opens = 1 THEN 1 ELSE 0 END), sum(CASE WHEN closes = 1 THEN revenue ELSE 0 END) FROM ${PATHS} GROUP BY 1
  SELECT channel, avg(revenue) FILTER (WHERE opens = 1), count(DISTINCT CASE WHEN closes = 1 THEN email END), count(*) FILTER (WHERE opens = 1) FROM ${PATHS} GROUP BY 1
  SELECT won = 0, count(*) FROM (SELECT email, channel, sum(CASE WHEN closes = 1 THEN 1 ELSE 0 END) won FROM ${PATHS} GROUP BY 1, 2) p GROUP BY 1
  SELECT count(*), sum(CASE n WHEN 1 THEN 1 END) FROM (SELECT row_number() OVER (PARTITION BY s.email ORDER BY shown_at) n FROM ${TOUCHES}) t
  SELECT count(*), count(CASE WHEN n = 1 THEN 1 END) FROM (SELECT rank() OVER (PARTITION BY s.email ORDER BY shown_at) n FROM ${TOUCHES}) t
  SELECT channel, sum(weight / total) FROM (SELECT channel, weight, sum(weight) OVER (PARTITION BY sale_id) total FROM (SELECT sale_id, channel, CASE WHEN sold - shown < 7 THEN 1 ELSE 0.25 END weight FROM ads a JOIN sales s ON s.email = a.email AND shown <= sold) w) t GROUP BY 1
  SELECT tier, segment, count(*), count(DISTINCT coalesce(u.email, c.email)) FROM users u FULL JOIN customers c ON u.email = c.email GROUP BY 1, 2
  SELECT count(*), sum(cost), sum(revenue) FROM ads a FULL JOIN sales s ON s.email = a.email AND sold = shown
  SELECT kind, count(DISTINCT email), sum(v) FROM (SELECT email, 'ad' AS kind, cost AS v FROM ads UNION ALL SELECT email, 'sale', revenue * 1.5 FROM sales UNION ALL SELECT email, 'panel', 1 FROM panelists) e GROUP BY 1
  SELECT n, count(*) FROM (SELECT email, count(*) n FROM (SELECT email, shown FROM ads UNION SELECT email, sold FROM sales) e GROUP BY 1) p GROUP BY 1
  SELECT date_trunc('month', shown), count(DISTINCT a.email) FROM ads a JOIN customers USING (email) GROUP BY 1
  SELECT tier, avg(mean) FROM (SELECT email, tier, avg(revenue) mean FROM users JOIN sales USING (email) GROUP BY 1, 2) p GROUP BY 1
  SELECT count(*) FROM users JOIN sales USING (email) WHERE revenue > (SELECT avg(revenue) FROM sales)
  SELECT count(DISTINCT email) FILTER (WHERE revenue < 20) FROM sales JOIN users USING (email)
  SELECT floor((revenue - 30) / 30) AS band, sum(revenue) FROM users JOIN sales USING (email) WHERE revenue BETWEEN 0 AND 99 GROUP BY band
  SELECT revenue > cost, count(*), sum(revenue) FROM sales JOIN ads USING (email) GROUP BY 1
  SELECT count(*), sum(revenue) FROM (SELECT DISTINCT sale_id, revenue FROM ${TOUCHES}) t
  SELECT least(n, 2), count(*), sum(revenue) FROM (SELECT sale_id, revenue, count(shown) n FROM sales s LEFT JOIN ads a ON a.email = s.email AND shown <= sold GROUP BY 1, 2) t GROUP BY 1
  SELECT unseen, count(*) FROM (SELECT DISTINCT s.email, sale_id, count(ad_id) = 0 AS unseen FROM sales s LEFT JOIN ads a ON a.email = s.email GROUP BY s.email, sale_id) t GROUP BY 1
  SELECT channel, sum(lag), sum(revenue) FROM (SELECT sale_id, channel, max(revenue) revenue, min(sold - shown) lag FROM ads a JOIN sales s ON a.email = s.email AND shown <= sold GROUP BY 1, 2) t GROUP BY 1
  SELECT site, count(*), sum(price) FROM (SELECT price, site, row_number() OVER (PARTITION BY receipt_id ORDER BY seen_at DESC) n FROM ${OWN_TOUCHES}) t WHERE n = 1 GROUP BY 1
  SELECT count(*), sum(price) FROM ${BUYS} WHERE EXISTS (SELECT 1 FROM ${VIEWS} WHERE u.email = c.email AND seen_at BETWEEN paid_at - interval '7 days' AND paid_at)
  SELECT count(*) FROM ${BUYS} WHERE NOT EXISTS (SELECT 1 FROM ${VIEWS} WHERE u.email = c.email AND seen_at <= paid_at)
  SELECT (SELECT site FROM ${VIEWS} WHERE u.email = c.email AND seen_at <= paid_at ORDER BY seen_at DESC LIMIT 1), sum(price) FROM ${BUYS} GROUP BY 1
  SELECT site, revenue / spent FROM (SELECT site, sum(price) revenue FROM (SELECT DISTINCT ON (receipt_id) price, site FROM ${OWN_TOUCHES} ORDER BY receipt_id, seen_at DESC) t GROUP BY 1) r JOIN (SELECT site, sum(fee) spent FROM views GROUP BY 1) k USING (site)
`);
/** These need each subject to be a person. */
const OF_SUBJECTS = lines(`
  SELECT least(n, 4), count(*) FROM (SELECT a.user_id, count(*) n FROM ads a JOIN customers c ON c.email = a.email GROUP BY 1) p GROUP BY 1
  WITH seen AS (SELECT c.customer_id, min(shown) AS since FROM ads a JOIN customers c ON c.email = a.email GROUP BY 1) SELECT count(DISTINCT seen.customer_id), sum(amount) FROM seen LEFT JOIN orders o ON o.customer_id = seen.customer_id AND ordered >= since
  SELECT sum(amount) FROM orders WHERE customer_id IN (SELECT c.customer_id FROM customers c JOIN ads a ON a.email = c.email)
`);
const UNATTRIBUTED = `SELECT site, sum(price) FROM (SELECT price, site, row_number() OVER (PARTITION BY receipt_id ORDER BY seen_at DESC) n
  FROM ${BUYS} LEFT JOIN users u ON u.email = c.email LEFT JOIN views v ON v.user_id = u.user_id AND seen_at <= paid_at) t WHERE n = 1 GROUP BY 1`;
/** Each has a part of the reason, and of the statement that is suggested. */
const NOT_PRIVATE = [
  [
    'SELECT channel, sum(revenue) FROM ads a JOIN sales s ON sale_id = ad_id GROUP BY 1',
    'lie in different Vaults',
    'ON s.email = a.email GROUP BY 1',
  ],
  [
    'SELECT count(*) FROM users u JOIN customers c ON u.user_id = c.customer_id',
    'lie in different Vaults',
    'ON u.email = c.email',
  ],
  [`SELECT count(*) FROM ${BOTH} OR u.user_id = c.customer_id`, 'two ways to match', 'ON c.email = u.email'],
  [
    'SELECT count(*) FROM users, customers WHERE score = grade',
    'only email is known',
    'WHERE users.email = customers.email',
  ],
  ['SELECT email FROM customers EXCEPT SELECT email FROM optouts', 'rows of single people', 'SELECT count(*) FROM ('],
  [`SELECT count(*) FROM ${BOTH} WHERE u.email = 'p70@example.org'`, 'pick out', 'JOIN customers USING (email)'],
  [`SELECT segment, max(score), count(*) FROM ${BOTH} GROUP BY 1`, "one person's value", 'percentile_cont(0.99)'],
  [
    'SELECT min(revenue), tier, count(*) FROM users JOIN sales USING (email) GROUP BY 2 ORDER BY 3',
    "one person's value",
    'SELECT tier, count(*) FROM users JOIN sales USING (email) GROUP BY 1 ORDER BY 2',
  ],
  [
    `SELECT score > 4, count(*) FROM ${BOTH} GROUP BY 1 ORDER BY min(score)`,
    "one person's value",
    'GROUP BY 1 ORDER BY avg(score)',
  ],
  [
    'SELECT sqrt(revenue) > score AS band, tier, sum(revenue) FROM users JOIN sales USING (email) GROUP BY band, 2 ORDER BY 1',
    'count(DISTINCT email) FILTER',
    'SELECT tier, sum(revenue) FROM users JOIN sales USING (email) GROUP BY 1',
  ],
] as const;
const CROWDED = `SELECT tier, region, score, grade, count(*) FROM ${BOTH} GROUP BY 1, 2, 3, 4`;
const BUSY = `SELECT channel, count(DISTINCT sale_id) FROM ${TOUCHES} GROUP BY 1`;

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());

const opened = async (shared: number) => {
  const folder = ending.use(written(companyFiles(shared)));
  const trial = new Trial(ending.use(await fileRecords({ data: folder.data, identifier: 'email' })));
  const instance = ending.adopt(await DuckDBInstance.create(':memory:', { threads: '1' }), (one) => one.closeSync());
  const duckDb = ending.adopt(await instance.connect(), (one) => one.closeSync());
  for (const file of globSync(join(folder.path, '*/*.csv')))
    await duckDb.run(`CREATE TABLE ${basename(file, '.csv')} AS FROM '${file}'`);

  const plan = (text: string) => trial.plan({ text, name: 'It' });
  const expectAnswer = async (text: string): Promise<void> => {
    const { tables } = await trial.ask({ text, name: 'It' }, { budget: 90, noise: false });
    const { result, notes } = tables[0]!;
    // The trial compares SCS's own result with its truth, and says so if they differ.
    expect(notes.filter(({ code }) => /^(differs|truth)-/.test(code))).toEqual([]);
    const rows = (await duckDb.runAndReadAll(text)).getRowsJson();
    const truths = rows.map((row) => expect.closeTo(Number(row.at(-1)), 3) as unknown);
    expect(result.rows).not.toEqual([]);
    for (const row of result.rows) expect([Number(row.at(-1)!.trial?.truth)]).toEqual([expect.toBeOneOf(truths)]);
  };
  const suggestionFor = async (text: string, reason: string): Promise<string> => {
    const refusal = await plan(text).then(() => '', String);
    expect(refusal).toContain(reason);
    const suggested = /(?:runs is|this runs):\n {2}(.*)$/.exec(refusal)?.[1] ?? expect.unreachable(refusal);
    await expectAnswer(suggested);
    return suggested;
  };
  return { plan, expectAnswer, suggestionFor };
};
const [unshared, shared] = [await opened(0), await opened(0.15)];

const limitsIn = ({ statements }: Awaited<ReturnType<typeof shared.plan>>): number[] =>
  relationsIn([statements[0]!.aggregates[0]!.relation]).flatMap(({ partial }) => partial?.limit ?? []);

describe('where each subject has an address of their own', () => {
  const { expectAnswer } = unshared;
  test.each([...OF_SUBJECTS, UNATTRIBUTED, ...(LONG_RUN ? EXACT : [])])('%s', (text) => expectAnswer(text));

  test('a table of one row a person carries one event, so 1,200 cells fit', async () => {
    const report = await unshared.plan(CROWDED);
    expect([limitsIn(report), report.statements[0]!.warnings]).toEqual([[1, 1], []]);
  });

  test.each(NOT_PRIVATE)('%s is refused', async (text, reason, suggested) =>
    expect(await unshared.suggestionFor(text, reason)).toContain(suggested),
  );
});

describe('where subjects share addresses', () => {
  const { expectAnswer } = shared;
  test.each(EXACT)('%s', (text) => expectAnswer(text));

  test.each(OF_SUBJECTS)('%s is refused with its rewrite', async (text) =>
    expect(await shared.suggestionFor(text, 'several subjects may share one email')).not.toMatch(/SELECT \w\.\w+_id/),
  );

  test('a key in ORDER BY makes a rank a row number only if no rows tie in it, and decides no tie', async () => {
    const firstBy = (partition: string): string =>
      `SELECT count(*) FROM (SELECT rank() OVER (PARTITION BY ${partition} ORDER BY shown, ad_id) n FROM ${TOUCHES}) t WHERE n = 1`;
    await shared.expectAnswer(firstBy('sale_id'));
    const { statements } = await shared.plan(firstBy('sale_id'));
    expect(statements[0]!.warnings).toMatchObject([{ code: 'key-has-no-order' }]);
    await expect(shared.plan(firstBy('s.email'))).rejects.toThrow('Leave the key out of ORDER BY');
  });

  test.each([
    [
      'SELECT count(*) FROM (SELECT order_id, sku FROM items JOIN orders USING (order_id) JOIN customers USING (customer_id) JOIN ads USING (email) GROUP BY 1, 2) t',
      'order_id',
    ],
    [`SELECT count(*) FROM (SELECT sale_id, ad_id FROM ${TOUCHES} GROUP BY 1, 2) t`, 'ad_id'],
  ])('%s is refused at the key that would leave its Vault', (text, key) =>
    expect(shared.plan(text)).rejects.toThrow(new RegExp(`column ${text.indexOf(key) + 1}:[^]*${key} is a key`)),
  );

  test.each(['sum(CASE WHEN opens = 1 THEN 2 ELSE 1 END)', 'count(*) FILTER (WHERE opens <= 2)'])(
    '%s needs more than the first rows',
    (list) => expect(shared.plan(`SELECT ${list} FROM ${PATHS}`)).rejects.toThrow('rank of 1'),
  );

  test('a total of one table beside a join says whom it leaves out', async () => {
    const warningsBeside = async (total: string) =>
      (await shared.plan(`SELECT (SELECT count(*) FROM ${BOTH}), (${total})`)).statements[0]!.warnings;
    expect(await warningsBeside('SELECT sum(cost) FROM ads')).toMatchObject([
      { code: 'only-matchable-people', text: expect.stringContaining('sum(cost) covers only') },
    ]);
    expect(await warningsBeside('SELECT count(DISTINCT email) FROM ads')).toEqual([]);
  });

  test.each([
    [CROWDED, [2, 2], 'only 2 of the subjects who share one email'],
    [BUSY, [8, 8], 'only the latest 8 events'],
  ])('%s carries the events that fit, and counts who had more', async (text, limits, warning) => {
    const report = await shared.plan(text);
    expect(limitsIn(report)).toEqual(limits);
    expect(report.statements[0]).toMatchObject({
      warnings: [{ text: expect.stringContaining(warning) }],
      aggregates: [{ clipped: { effect: 'fewerRows' } }],
    });
  });
});

test('ten tables of two companies share an identifier', async () => {
  const names = ['shop', 'site'].flatMap((vault) => [1, 2, 3, 4, 5].map((i) => [vault, `${vault}${i}`] as const));
  const rows = (first: number): string =>
    Array.from({ length: 600 }, (_, i) => `p${first + i}@example.org,${i % 2 ? 'a' : 'b'}\n`).join('');
  const files = names.map(([vault, name], i) => [`${vault}/${name}.csv`, `email,kind\n${rows(10 * i)}`]);
  using folder = written(Object.fromEntries(files));
  using records = await fileRecords({ data: folder.data, identifier: 'email' });
  const [first, ...others] = names.map(([, name]) => name).toSorted((a, b) => a.at(-1)!.localeCompare(b.at(-1)!));
  const text = `SELECT count(*) FROM ${first} ${others.map((name) => `JOIN ${name} USING (email)`).join(' ')}`;
  const { tables } = await new Trial(records).ask({ text, name: 'It' }, { budget: 90, noise: false });
  expect(tables[0]!.result.rows[0]![0]).toMatchObject({
    text: '510',
    trial: { truth: expect.toBeOneOf([510, '510']) },
  });
});

/**
 * Without noise and bounds, a statement gives what PostgreSQL gives on the same rows.
 * SCS_TEST_STATEMENTS=5000 tries that many generated statements.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { presentationJson, PresentedStatement } from '@scs/planner/internal/formats/presentation.ts';
import { presentedStatement } from '@scs/client/internal/sql/asking/present.ts';
import { SqlError } from '@scs/planner/internal/refusal.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { generatedStatement } from './generate.ts';
import { allRecipes, recipes } from './recipes.ts';
import { expectSameResult } from './same-result.ts';
import { groupOf, referenceOf, snapshotOf, somePurchases, type Reference } from './purchases.ts';

const STATEMENTS = Number(process.env['SCS_TEST_STATEMENTS'] ?? soak({ short: 120, long: 200 }));
const weekly = aSqlCatalogue();
const daily = aSqlCatalogue({ minimumDays: 1 });
let snapshot: TestSnapshot;
let reference: Reference;
beforeAll(async () => {
  const purchases = somePurchases(60);
  [snapshot, reference] = await Promise.all([snapshotOf(daily, purchases), referenceOf(purchases)]);
});
afterAll(async () => {
  snapshot[Symbol.dispose]();
  await reference[Symbol.asyncDispose]();
});

const exactResult = async (text: string, catalogue: Catalogue) => {
  const postgres = await loadPostgres();
  const report = planReport({ text, name: 'statement' }, catalogue, postgres);
  // A Task is refused unless the presentation of each statement can be read back.
  for (const statement of report.statements) {
    const presented = presentedStatement(statement);
    expect(PresentedStatement.parse(JSON.parse(presentationJson(presented))), text).toEqual(presented);
  }
  return (await groupOf(catalogue, snapshot).truth(report, postgres))[0]!;
};

const expectSame = async (sql: string, catalogue = daily, emptySumsAreZero = false): Promise<number> => {
  const result = await exactResult(sql, catalogue);
  expectSameResult(sql, result, await reference.rows(sql.replace('\uFEFF', '')), emptySumsAreZero);
  return result.rows.length;
};

test('the page of recipes has sixteen numbered questions', () => expect(recipes()).toHaveLength(16));

// The test's sixty households need a lower HAVING, and a tie in an order may fall either way.
const forFewPeople = (sql: string): string =>
  sql.replace('> 500', '> 20').replace('ORDER BY 2 DESC LIMIT', 'ORDER BY 2 DESC, 1 LIMIT');

// A sum over no values is 0 and not NULL, since noise can't tell it from a small sum.
test.each(allRecipes())('recipe $title', async ({ sql }) => {
  expect(await expectSame(forFewPeople(sql), weekly, true)).toBeGreaterThan(0);
});

const YEAR = "purchase_day BETWEEN '2017-01-01' AND '2017-12-31'";
const COFFEE = "SELECT subject FROM purchase WHERE category = 'COFFEE'";
const PER_PERSON = (where: string): string =>
  `(SELECT subject, sum(spend) AS cents FROM purchase WHERE ${where} GROUP BY 1)`;
const THREE = `WITH a AS ${PER_PERSON('spend > 2800')}, b AS ${PER_PERSON("category = 'TEAS'")}, c AS ${PER_PERSON("category = 'COFFEE'")}`;

test.each([
  'SELECT DISTINCT category FROM purchase ORDER BY 1',
  'SELECT 7 / sum(nullif(1, quantity)) FROM purchase',
  'SELECT 1 AS k, sum(count(*)) OVER (PARTITION BY 1), count(*) + 1 FROM purchase GROUP BY ROLLUP (1)',
  `SELECT b.category, count(DISTINCT a.subject), count(DISTINCT b.basket) FROM purchase a JOIN purchase b
     ON a.subject = b.subject AND a.basket = b.basket WHERE a.category = 'COFFEE' AND b.category <> 'COFFEE' GROUP BY 1`,
  `SELECT count(DISTINCT subject) FROM purchase a JOIN purchase b USING (subject) JOIN purchase c USING (subject)
     WHERE a.category = 'COFFEE' AND b.category = 'TEAS' AND c.spend > 2000`,
  `SELECT count(DISTINCT a.subject) FROM (${COFFEE}) a LEFT JOIN purchase b ON a.subject = b.subject AND b.category = 'TEAS'
     WHERE b.subject IS NULL`,
  `SELECT count(*) FROM (SELECT DISTINCT a.basket FROM purchase a, purchase b
     WHERE a.basket = b.basket AND a.brand = 'Private' AND b.brand = 'National') mixed`,
  'SELECT count(*) FROM purchase WHERE EXISTS (SELECT 1 FROM purchase b WHERE b.subject = purchase.subject AND b.spend > 2500 LIMIT 1)',
  `SELECT count(*) FROM purchase WHERE subject NOT IN (${COFFEE} UNION ALL SELECT subject FROM purchase WHERE spend > 2000)`,
  'SELECT least(greatest(floor(c / 1000), 0), 10), count(*) FROM (SELECT sum(spend) c FROM purchase GROUP BY subject) h GROUP BY 1',
  'SELECT category, 100.0 * sum(spend) / (SELECT sum(spend) FROM purchase) AS percent FROM purchase GROUP BY category',
  'SELECT brand, round(100.0 * count(*) / sum(count(*)) OVER (), 1) FROM purchase GROUP BY brand',
  'SELECT brand, age_band, grouping(brand, age_band), count(*) FROM purchase GROUP BY CUBE (brand, age_band)',
  "SELECT 'all' AS kind, count(*) FROM purchase UNION ALL SELECT brand, count(*) FROM purchase GROUP BY 1 ORDER BY 1",
  `SELECT count(*) FROM (${COFFEE} INTERSECT SELECT subject FROM purchase WHERE category = 'TEAS') both_kinds`,
  `SELECT count(*) FROM (${COFFEE} EXCEPT SELECT subject FROM purchase WHERE category = 'TEAS') only_coffee`,
  `SELECT count(*) FROM (${COFFEE} UNION SELECT subject FROM purchase WHERE category = 'TEAS') either_kind`,
  `SELECT a.subject IS NULL AS new, count(DISTINCT subject), sum(coalesce(b.cents, 0) - coalesce(a.cents, 0))
     FROM ${PER_PERSON("category = 'COFFEE'")} a FULL JOIN ${PER_PERSON("category = 'TEAS'")} b USING (subject) GROUP BY 1`,
  `${THREE} SELECT count(*), sum(c.cents) FROM a FULL JOIN b USING (subject) FULL JOIN c USING (subject)`,
  `${THREE} SELECT count(*) FROM a FULL JOIN b ON a.subject = b.subject FULL JOIN c ON c.subject = coalesce(a.subject, b.subject)`,
  `SELECT count(*), count(c.subject) FROM (SELECT DISTINCT subject FROM purchase WHERE category = 'TEAS') c RIGHT JOIN purchase p ON c.subject = p.subject`,
  `SELECT brand, sum(spend) FROM purchase p, ${PER_PERSON('true')} t WHERE p.subject = t.subject AND t.cents > 3000 GROUP BY 1`,
  "SELECT count(DISTINCT CASE WHEN brand = 'Private' THEN subject END), count(DISTINCT CASE WHEN spend > 500 THEN basket END) FROM purchase",
  `WITH params AS (SELECT DATE '2017-04-01' AS start, 'COFFEE' AS kind)
     SELECT kind, sum(spend) FROM purchase, params WHERE category = kind AND purchase_day >= start AND purchase_day < start + 28 GROUP BY kind`,
  "WITH hot(name) AS (VALUES ('COFFEE'), ('TEAS')) SELECT category, count(*) FROM purchase WHERE category IN (SELECT name FROM hot) GROUP BY 1",
  "SELECT count(*) FROM purchase WHERE category = ANY (ARRAY['COFFEE', 'TEAS']) AND brand <> ALL ('{Private}') AND category LIKE ANY (ARRAY['C%', 'X%'])",
  `WITH monthly AS (SELECT date_trunc('month', purchase_day) AS month, sum(spend) AS cents FROM purchase WHERE ${YEAR} GROUP BY 1)
     SELECT to_char(month, 'Mon'), cents - lag(cents) OVER (ORDER BY month) AS change FROM monthly ORDER BY month`,
  `SELECT m::date, coalesce(n, 0) FROM generate_series(timestamptz '2017-01-01', '2018-03-01', '1 month') m
     LEFT JOIN (SELECT date_trunc('month', purchase_day) AS month, count(*) AS n FROM purchase WHERE ${YEAR} GROUP BY 1) c ON month = m`,
  'SELECT * FROM (SELECT age_band, category, rank() OVER (PARTITION BY age_band ORDER BY sum(spend) DESC) FROM purchase GROUP BY 1, 2) r WHERE rank <= 2',
  'SELECT count(*) FROM (SELECT purchase_day, min(purchase_day) OVER (PARTITION BY subject) AS first FROM purchase) p WHERE purchase_day < first + 30',
  'SELECT sum(spend) FROM purchase p WHERE purchase_day = (SELECT min(purchase_day) FROM purchase WHERE subject = p.subject)',
  `WITH t AS ${PER_PERSON('true')} SELECT count(*) FROM purchase p WHERE spend * 10 > (SELECT cents FROM t WHERE t.subject = p.subject)`,
  'SELECT count(*) FROM purchase p WHERE EXISTS (SELECT FROM purchase q WHERE q.subject = p.subject GROUP BY q.basket HAVING sum(q.spend) > 3000)',
  "SELECT category, count(DISTINCT basket) FROM purchase WHERE (subject, basket) IN (SELECT subject, basket FROM purchase WHERE category = 'TEAS') GROUP BY 1",
  'SELECT avg(cents), avg(lines) FROM (SELECT basket, sum(spend) AS cents, count(*) AS lines FROM purchase GROUP BY basket) baskets',
  `SELECT months, count(*) FROM (SELECT subject, count(DISTINCT date_trunc('month', purchase_day)) AS months FROM purchase WHERE ${YEAR} GROUP BY 1) h GROUP BY 1`,
  `WITH active AS (SELECT DISTINCT subject, date_trunc('month', purchase_day) AS month FROM purchase WHERE ${YEAR})
     SELECT a.month, count(*), count(b.subject) AS kept FROM active a LEFT JOIN active b ON b.subject = a.subject AND b.month = a.month + interval '1 month' GROUP BY 1`,
  `WITH c AS (SELECT subject, min(purchase_day) AS first FROM purchase WHERE ${YEAR} GROUP BY 1)
     SELECT extract(month FROM purchase_day) - extract(month FROM first) AS age, count(DISTINCT subject) FROM purchase JOIN c USING (subject) WHERE ${YEAR} GROUP BY 1`,
  "SELECT CASE WHEN DATE '2018-01-01' - last < 90 THEN 'recent' ELSE 'lapsed' END, count(*) FROM (SELECT max(purchase_day) AS last FROM purchase GROUP BY subject) h GROUP BY 1",
  'SELECT brand, percentile_disc(0.9) WITHIN GROUP (ORDER BY spend), percentile_cont(0.25) WITHIN GROUP (ORDER BY spend / 100.0 DESC) FROM purchase GROUP BY 1',
  'SELECT corr(spend, quantity), covar_samp(spend, quantity), regr_slope(spend, quantity), regr_intercept(spend, quantity) FROM purchase',
  'SELECT sum(CASE WHEN spend > 100 THEN 1 ELSE 0 END) / count(*) AS whole, sum(quantity) / count(*) AS fraction FROM purchase',
  `SELECT floor(spend / 500.0) * 500 AS band, count(*) FROM purchase WHERE spend BETWEEN 0 AND 2999 GROUP BY band ORDER BY band`,
  "SELECT p.brand AS \"Brand\", count(*) FROM retail.purchase AS p WHERE category = 'BAKER''S YEAST' GROUP BY brand ORDER BY count(*) DESC, brand LIMIT 2 OFFSET 1",
  'WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3) SELECT i, i * (SELECT count(*) FROM purchase) FROM n',
  'SELECT name, value FROM (SELECT count(*) AS a, sum(spend) AS b FROM purchase) t, LATERAL (VALUES ($$a$$, a), ($$b$$, b)) v(name, value)',
  '\uFEFF-- Märke\r\nSELECT brand, count(*)\r\nFROM purchase GROUP BY 1;\r\n',
  "SELECT count(DISTINCT (subject, basket)), count(DISTINCT subject || '-' || basket), count(DISTINCT purchase_day::text || subject) FROM purchase",
  'SELECT brand, count(DISTINCT (subject, purchase_day)) FROM purchase WHERE purchase_day IS NOT NULL GROUP BY 1',
  "SELECT count(*) FILTER (WHERE (category, brand) IN (('COFFEE', 'Private'), ('TEAS', 'National'))), count(*) FILTER (WHERE (category, brand) <> ('COFFEE', 'Private')) FROM purchase",
  'SELECT width_bucket(spend, ARRAY[0, 500, 2000]), sum(quantity ^ 2) FROM purchase GROUP BY 1',
  "SELECT CASE WHEN n >= 5 THEN '5+' ELSE n::text END, count(*) FROM (SELECT count(DISTINCT basket) AS n FROM purchase GROUP BY subject) h GROUP BY 1",
  "SELECT count(*) FROM purchase WHERE purchase_day > timestamp '2017-01-01 12:00' AND purchase_day < timestamp '2017-07-01 00:00:01'",
  "SELECT count(*) FROM purchase WHERE purchase_day BETWEEN '2017-01-01T08:00Z'::timestamptz AND date '2018-01-01' - interval '1 second'",
  `SELECT f.brand, sum(p.spend) FROM purchase p JOIN (SELECT DISTINCT ON (subject) * FROM purchase ORDER BY subject, purchase_day, spend, brand) f
     USING (subject) WHERE p.purchase_day > f.purchase_day GROUP BY 1`,
  `SELECT count(*) FROM purchase p JOIN (SELECT DISTINCT ON (1) subject, basket FROM purchase ORDER BY 1, purchase_day DESC NULLS LAST, basket) l
     ON l.subject = p.subject AND l.basket = p.basket`,
  `SELECT first, count(*) FROM (SELECT DISTINCT subject, first_value(category) OVER (PARTITION BY subject ORDER BY spend DESC, category) AS first
     FROM purchase) f GROUP BY 1`,
  `SELECT avg(so_far), avg(last) FROM (SELECT sum(sum(spend)) OVER w AS so_far, last_value(count(*) > 1) OVER w::int AS last FROM purchase
     GROUP BY subject, purchase_day WINDOW w AS (PARTITION BY subject ORDER BY count(*))) d`,
  `SELECT count(*) FILTER (WHERE n = 1), count(*) FILTER (WHERE n = 1 AND before IS NULL) FROM (
     SELECT lag(1) OVER (PARTITION BY subject ORDER BY brand) AS before, row_number() OVER (PARTITION BY subject ORDER BY brand) AS n FROM purchase) p`,
  `SELECT avg(extract(year FROM age(last, first))), sum(date_part('month', age(first, last)))
     FROM (SELECT min(purchase_day) AS first, max(purchase_day) AS last FROM purchase GROUP BY subject) h`,
  "SELECT count(*) FROM purchase WHERE extract(year FROM age(DATE '2018-02-28', purchase_day)) >= 1",
  'SELECT floor(log(spend)), avg(1 / (1 + exp(1.5 - 0.002 * spend))), sum(log(2, spend)), sum(spend ^ 0.3) FROM purchase WHERE spend > 0 GROUP BY 1',
  'SELECT n, count(*) FROM purchase JOIN generate_series(1, 3) n ON n = quantity GROUP BY 1',
  'SELECT quantity, sum(w) FROM purchase p, (VALUES (1, 2), (4, 7)) l(q, w) WHERE l.q = p.quantity AND spend > 100 GROUP BY 1',
  "SELECT category, count(kind) FROM purchase LEFT JOIN (VALUES ('TEAS', 'hot')) l(category, kind) USING (category) GROUP BY 1",
  'SELECT count(*) FROM purchase WHERE spend NOT IN (SELECT n * 3 FROM generate_series(-50, 500) n)',
])('%s', async (sql) => {
  expect(await expectSame(sql, weekly)).toBeGreaterThan(0);
});

test('a full join on a subject that may be NULL is refused, since SQL counts some people twice there', () =>
  expect(
    exactResult(
      `${THREE} SELECT count(*) FROM a FULL JOIN b USING (subject) FULL JOIN c ON c.subject = a.subject`,
      weekly,
    ),
  ).rejects.toThrow('Write USING (subject)'));

test('a noised divisor of zero gives NULL also where it orders or chooses rows', async () => {
  const ratio = 'sum(spend) / count(*) FILTER (WHERE spend > 1000000)';
  const sql = `SELECT ${ratio} AS r FROM purchase GROUP BY age_band HAVING ${ratio} IS NULL ORDER BY r`;
  expect((await exactResult(sql, weekly)).rows).toEqual(Array.from({ length: 4 }, () => [{ text: null }]));
});

test.for([
  ['plain', STATEMENTS],
  ['ordered', Math.ceil(STATEMENTS / 10)],
  ['lookedUp', Math.ceil(STATEMENTS / 10)],
] as const)('generated statements: %s', { timeout: 60_000 + STATEMENTS * 1000 }, async ([kind, count]) => {
  const first = Number(process.env['SCS_SEED'] ?? 1) * 1_000_000;
  let answered = 0;
  for (let seed = first; seed < first + count; seed++) {
    const sql = generatedStatement(seed, kind);
    try {
      answered += Math.sign(await expectSame(sql));
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      // Conditions that contradict each other are refused, and then PostgreSQL finds no group
      // either.
      expect(error.message, sql).toMatch(/No value of this meets the conditions/);
      expect((await reference.rows(sql)).rows.length, sql).toBeLessThanOrEqual(Number(sql.includes('ROLLUP')));
    }
  }
  expect(answered).toBeGreaterThan((kind === 'plain' ? 0.8 : 0.5) * count);
});

/** Windows across people, and tables of many keys, give what PostgreSQL gives on the same rows. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { groupOf, referenceOf, snapshotOf, somePurchases, type Reference } from './purchases.ts';
import { expectSameResult } from './same-result.ts';

const catalogue = aSqlCatalogue({ minimumDays: 1 });
const postgres = await loadPostgres();
let snapshot: TestSnapshot;
let reference: Reference;
beforeAll(async () => {
  const purchases = somePurchases(60);
  [snapshot, reference] = await Promise.all([snapshotOf(catalogue, purchases), referenceOf(purchases)]);
});
afterAll(async () => {
  snapshot[Symbol.dispose]();
  await reference[Symbol.asyncDispose]();
});

const planned = (text: string) => planReport({ text, name: 'statement' }, catalogue, postgres);

const YEAR = "purchase WHERE purchase_day BETWEEN '2017-01-01' AND '2017-12-31'";
const FIRSTS = `WITH firsts AS (SELECT subject, min(purchase_day) AS day FROM ${YEAR} GROUP BY 1)`;
const PEOPLE = '(SELECT subject, count(DISTINCT basket) AS n, sum(spend) AS cents FROM purchase GROUP BY 1) people';

test.each([
  `${FIRSTS} SELECT DISTINCT day, count(subject) OVER (ORDER BY day) AS reach FROM firsts ORDER BY 1`,
  `${FIRSTS} SELECT DISTINCT date_trunc('month', day) AS m, 100.0 * count(*) OVER w / count(*) OVER () FROM firsts f
     WINDOW w AS (ORDER BY date_trunc('month', f.day)) ORDER BY m DESC LIMIT 3`,
  `SELECT DISTINCT min(purchase_day), count(1) OVER (ORDER BY min(purchase_day)) FROM ${YEAR} GROUP BY subject`,
  `${FIRSTS} SELECT DISTINCT day, count(*) OVER (ORDER BY day RANGE BETWEEN '7 days' PRECEDING AND '1 day' PRECEDING) FROM firsts`,
  `SELECT DISTINCT n, count(*) OVER (ORDER BY n DESC), cume_dist() OVER (ORDER BY n), avg(cents) OVER (PARTITION BY n) FROM ${PEOPLE}`,
  `SELECT DISTINCT brand, count(spend) FILTER (WHERE quantity > 1) OVER (PARTITION BY brand), sum(spend) OVER (),
     sum(CASE WHEN spend > 9 THEN 1 ELSE 0 END) OVER (PARTITION BY brand ORDER BY department) FROM purchase`,
  'SELECT DISTINCT count(*) OVER () FROM purchase',
  `${FIRSTS}, reach AS (SELECT DISTINCT day, count(*) OVER (ORDER BY day) AS people FROM firsts),
     sales AS (SELECT purchase_day AS day, sum(count(*)) OVER (ORDER BY purchase_day) AS lines FROM ${YEAR} GROUP BY 1)
     SELECT day, lines, people FROM sales JOIN reach USING (day) ORDER BY 1`,
  `${FIRSTS} SELECT day, max(reach) FROM (SELECT day, count(*) OVER (ORDER BY day) AS reach FROM firsts) r GROUP BY 1 ORDER BY 1`,
  `${FIRSTS}, r(d, a, b) AS (SELECT day, row_number() OVER (ORDER BY day), count(*) OVER (ORDER BY day ROWS UNBOUNDED PRECEDING) FROM firsts)
     SELECT d, max(a), max(r.b) AS b FROM r GROUP BY d`,
  `SELECT n, count(DISTINCT subject), 1.0 * count(*) / total AS share, sum(count(*)) OVER (ORDER BY n) / avg(total) AS below
     FROM (SELECT *, count(*) OVER () AS total FROM ${PEOPLE}) t GROUP BY n, total HAVING count(*) > 1 ORDER BY n`,
  `SELECT DISTINCT n, total FROM (SELECT subject, count(*) AS n, count(*) OVER () AS total FROM purchase GROUP BY 1) t WHERE n > 3`,
  `SELECT count(*) FILTER (WHERE n > 2), min(total) FROM (SELECT n, count(*) OVER () AS total FROM ${PEOPLE}) t`,
  `SELECT n, count(DISTINCT subject), max(lines) FROM
     (SELECT subject, count(*) OVER (PARTITION BY subject) AS n, count(*) OVER () AS lines FROM purchase) t GROUP BY 1`,
  `SELECT n, count(*), sum(count(*)) OVER (ORDER BY n DESC), count(*) / sum(count(*)) OVER () AS share, count(*) OVER () AS ns
     FROM ${PEOPLE} GROUP BY 1`,
  `SELECT category, count(DISTINCT subject) FROM purchase p
     WHERE subject NOT IN (SELECT subject FROM purchase q WHERE q.category <> p.category AND q.spend > 900) GROUP BY 1`,
  `SELECT count(*) FROM purchase p
     WHERE category NOT IN (SELECT category FROM purchase WHERE subject = p.subject AND purchase_day < p.purchase_day)`,
  `SELECT count(*) FROM purchase p WHERE basket NOT IN (SELECT basket FROM purchase WHERE spend > p.spend)`,
  'SELECT department, category, brand, age_band, income_band, household_size, count(DISTINCT subject) FROM purchase GROUP BY 1, 2, 3, 4, 5, 6',
  `SELECT ${Array.from({ length: 9 }, (_, i) => `(spend / ${2 ** i} % 2 = 1) IS TRUE AS b${i}`).join()}, count(*), sum(quantity)
     FROM purchase WHERE quantity > 0 GROUP BY 1, 2, 3, 4, 5, 6, 7, 8, 9`,
  'SELECT department, brand, age_band, income_band, household_size, count(*) FROM purchase GROUP BY ROLLUP (1, 2, 3, 4, 5)',
])('%s', async (sql) => {
  const [result] = await groupOf(catalogue, snapshot).truth(planned(sql), postgres);
  expect(result!.rows).not.toEqual([]);
  expectSameResult(sql, result!, await reference.rows(sql));
});

const COUNTED = '(SELECT subject, brand, quantity, count(*) OVER (ORDER BY brand) AS n FROM purchase) t';

test.each([
  'SELECT brand, count(*) OVER (ORDER BY brand) FROM purchase',
  'SELECT DISTINCT subject, count(*) OVER () FROM purchase',
  'SELECT DISTINCT brand, count(*) OVER (ORDER BY brand ROWS UNBOUNDED PRECEDING) FROM purchase',
  'SELECT DISTINCT brand, count(*) OVER (ORDER BY brand RANGE CURRENT ROW EXCLUDE CURRENT ROW) FROM purchase',
  'SELECT DISTINCT brand, lag(spend) OVER (ORDER BY brand) FROM purchase',
  `SELECT department, max(n) FROM (SELECT *, count(*) OVER (ORDER BY brand) AS n FROM purchase) t GROUP BY 1`,
  `SELECT brand, sum(n) FROM ${COUNTED} GROUP BY 1`,
  `SELECT brand, max(n) FROM ${COUNTED} WHERE quantity > 1 GROUP BY 1`,
  `SELECT brand, max(n) FROM ${COUNTED} GROUP BY ROLLUP (brand)`,
  `SELECT DISTINCT n, count(*) OVER () FROM ${COUNTED}`,
  `SELECT brand, department, max(n) FROM (SELECT *, row_number() OVER (ORDER BY brand) AS n FROM purchase) t GROUP BY 1, 2`,
])('the cells do not tell %s', (sql) =>
  expect(() => planned(sql)).toThrow(expect.objectContaining({ code: 'SqlMixesPeople' })),
);

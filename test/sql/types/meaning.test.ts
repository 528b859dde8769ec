/** Without noise and bounds, each type of column means what it means in PostgreSQL. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { groupOf } from '../purchases.ts';
import { snapshotOfVisits, someVisits, studyCatalogue, VISIT_TABLE } from './patients.ts';

const visits = someVisits(60);
const free = studyCatalogue();
const weekly = studyCatalogue({ finest: 'week' });
let postgres: Postgres;
let snapshot: TestSnapshot;
beforeAll(async () => {
  [postgres, snapshot] = await Promise.all([loadPostgres(), snapshotOfVisits(visits)]);
});
afterAll(() => snapshot[Symbol.dispose]());

const reportOf = (text: string, catalogue = free) => planReport({ text, name: 'statement' }, catalogue, postgres);

/** The table exists only for this statement, so that no post-processing can read it. */
const inPostgres = (sql: string) => {
  postgres.query('BEGIN');
  try {
    for (const statement of VISIT_TABLE.split(';')) postgres.query(statement);
    postgres.query('INSERT INTO visit SELECT * FROM json_populate_recordset(NULL::visit, $1)', [
      JSON.stringify(visits),
    ]);
    return postgres.query(sql);
  } finally {
    postgres.query('ROLLBACK');
  }
};

const sorted = (rows: readonly (readonly (string | null)[])[]): string[] =>
  rows
    .map((row) => row.map((text) => (Number.isFinite(Number(text ?? '-')) ? Number(text).toPrecision(7) : text)))
    .map((row) => JSON.stringify(row))
    .toSorted();

const expectSame = async (sql: string, catalogue = free): Promise<void> => {
  const [result] = await groupOf(catalogue, snapshot).truth(reportOf(sql, catalogue), postgres);
  const truth = inPostgres(sql);
  expect(result!.columns.map(({ type }) => type)).toEqual(truth.fields.map(({ type }) => type));
  expect(sorted(result!.rows.map((row) => row.map(({ text }) => text)))).toEqual(sorted(truth.rows));
};

const counts = (...conditions: readonly string[]): string =>
  `SELECT ${conditions.map((condition) => `count(*) FILTER (WHERE ${condition})`).join(', ')} FROM visit`;
const SPRING = "seen >= '2020-01-01' AND seen < '2020-04-01'";

test.each([
  counts('creatinine > 1.5', "creatinine <= '1.5'", 'creatinine BETWEEN 1 AND 2', 'balance < 0', 'balance IS NULL'),
  'SELECT sex, sum(balance), avg(creatinine), stddev(creatinine), var_pop(balance), corr(age, creatinine) FROM visit GROUP BY 1',
  'SELECT floor(creatinine), count(*), sum(round(balance, 1) * dose) FROM visit GROUP BY 1',
  counts(
    'grade > 9',
    "grade > '9'",
    'grade IN (8, 12)',
    'dose IN (1, 2.5)',
    'dose <> 0.5',
    'ward < 0',
    'stage::int > 9',
  ),
  'SELECT grade, dose, count(*) FROM visit GROUP BY 1, 2',
  'SELECT ward, count(*) FROM visit GROUP BY 1',
  'SELECT round(age::float / 10), count(*), sum((-age::float / 2)::int), sum(round(age / 10.0)) FROM visit WHERE age > 0 GROUP BY 1',
  "SELECT sum(round(date_part('day', started) / 2)), sum(dose::float::int) FROM visit",
  counts(
    "seen::timestamptz < '2020-02-29 05:00+09:00'",
    "seen < '2020-02-29 05:00+09:00'",
    "seen::timestamptz::timestamp < '2020-02-29 05:00+09:00'",
    "coalesce(seen::timestamptz, ended) + interval '1 hour' BETWEEN '2020-02-29 09:00+09' AND '2020-03-01 09:00+09'",
    "date_trunc('day', seen::timestamptz) = '2020-02-29 09:00+09'",
  ),
  counts(
    "seen::timestamp(0) = '2020-04-01'",
    'seen::timestamp(0) > seen',
    'seen::timestamp(3) < seen',
    "(seen - interval '30 years')::timestamp(0) < '1990-04-01'",
  ),
  counts(
    "seen + grade * interval '1 day' < ended",
    "started + interval '1 day' * ward < seen",
    "seen - creatinine * interval '5 hours' > ended",
    "seen + (grade - 9) * interval '1 month' < ended",
    "started - interval '1 year' * ward < ended",
    "(ended - seen) / 2 + interval '1 day' > seen - started",
  ),
  counts("ended - seen < interval '1 year'", "ended - seen > '1 month 1 hour'"),
  'SELECT sex, extract(epoch FROM avg(ended - seen)), extract(epoch FROM sum(ended - seen)) FROM visit GROUP BY 1',
  "SELECT count(*) FROM (SELECT FROM visit GROUP BY subject HAVING avg(ended - seen) > '1 day' AND sum(ended - seen) < '9 days') p",
  'SELECT grade, count(DISTINCT age), count(DISTINCT sex), count(DISTINCT died), count(DISTINCT dose) FILTER (WHERE age > 100) FROM visit GROUP BY ROLLUP (1)',
  'SELECT count(DISTINCT (creatinine * 100)::int) FROM visit',
  'SELECT n, count(*) FROM (SELECT count(*) AS n FROM visit GROUP BY subject) p GROUP BY ROLLUP (1)',
  'SELECT extract(year FROM seen), floor(balance / 20) * 20, count(*) FROM visit GROUP BY 1, 2',
  "SELECT first, count(*) FROM (SELECT min(date_trunc('month', seen)) AS first FROM visit GROUP BY subject) p GROUP BY 1",
  'SELECT started, count(*) FROM visit GROUP BY 1',
  'SELECT creatinine, count(*) FROM visit GROUP BY 1',
  'SELECT balance, count(*) FROM visit GROUP BY 1',
  'SELECT sex, 5000 + floor(balance), count(*) FROM visit GROUP BY 1, 2',
  "SELECT to_char(seen, 'YYYY-MM'), count(*) FROM visit GROUP BY 1",
  "SELECT band, count(*) FROM (SELECT floor(balance / 10) * 10 || '+' AS band FROM visit) v GROUP BY 1",
  'SELECT age, count(*) FROM visit WHERE age < (SELECT avg(age) FROM visit WHERE balance > (SELECT avg(balance) FROM visit)) GROUP BY 1',
  'WITH m AS (SELECT avg(age) AS a, stddev(age) AS s FROM visit) SELECT count(*), (SELECT a FROM m) FROM visit, m WHERE age > a + s',
  'WITH m AS (SELECT sex, avg(age) AS a FROM visit GROUP BY 1) SELECT sex, count(*) FROM visit JOIN m USING (sex) WHERE age > a GROUP BY 1',
  'SELECT ward, count(*) FROM visit WHERE ward IN (SELECT ward FROM visit GROUP BY 1 HAVING count(*) > 10) GROUP BY 1',
  'SELECT count(*) FROM visit WHERE grade = (SELECT round(avg(grade)) FROM visit)',
  'SELECT avg(grade), avg(dose), avg(age), stddev(age), regr_intercept(age, grade), regr_slope(age, grade) FROM visit',
  'SELECT age, count(*) FROM visit GROUP BY age',
  counts('died', 'NOT died', 'died IS TRUE', 'died IS NOT FALSE', 'died IS NULL', "died = 'yes'", 'died OR grade > 9'),
  'SELECT died, count(*), count(died) FROM visit GROUP BY 1',
  'SELECT sex, avg(died::int) FROM visit GROUP BY 1',
  `SELECT d, count(*), sum(n), avg(c) FROM (SELECT bool_or(died) d, count(DISTINCT dose) n, max(creatinine) c FROM visit
     GROUP BY subject) p WHERE c IS NOT NULL GROUP BY 1`,
  counts("seen > '2020-02-29'", "seen >= '2020-02-29'", "seen = '2020-01-31 12:30'", "seen::date = '2020-02-29'"),
  counts("seen BETWEEN '2020-02-21' AND '2020-03-01'", "seen IN ('2020-02-29', '2020-01-31 12:30')", 'seen < ended'),
  counts('started > seen', 'started = seen::date', "seen < started + interval '36 hours'", "seen + '1 day' > ended"),
  counts(
    "ended - seen > interval '2 days 3 hours'",
    "ended - seen < '90 minutes'",
    "seen - started >= interval '1 day'",
  ),
  counts("seen + interval '1 month' = '2020-02-29 12:30'", "seen - interval '1 month 2 hours' < '2020-01-30'"),
  `SELECT sum(extract(epoch FROM ended - seen)), avg(extract(epoch FROM seen)), sum(extract(second FROM seen)),
     sum(extract(day FROM ended - seen)), sum(extract(hour FROM ended - seen)), sum(date_part('minute', seen)),
     sum(ended::date - date(seen)), sum(extract(epoch FROM coalesce(ended, started) - seen)) FROM visit`,
  'SELECT extract(hour FROM seen), count(*) FROM visit GROUP BY 1',
  `SELECT sum(extract(year FROM age('2021-02-28 12:00', seen))), sum(extract(year FROM age(seen, '2021-01-31 12:15'))),
     sum(extract(month FROM age(seen + interval '1 month' - interval '1 minute', seen))),
     sum(date_part('month', age(seen, seen + interval '2 months' - interval '1 minute'))),
     sum(extract(month FROM age(started, seen))) FROM visit`,
  'SELECT extract(dow FROM seen), count(*) FROM visit GROUP BY 1',
  `SELECT date_trunc('month', seen), to_char(seen, 'Mon'), count(*) FROM visit WHERE ${SPRING} GROUP BY 1, 2`,
  "SELECT seen::date, count(*) FROM visit WHERE seen::date BETWEEN '1969-12-30' AND '1970-01-02' GROUP BY 1",
  "SELECT date_trunc('hour', seen), count(*) FROM visit WHERE seen >= '2020-02-28' AND seen < '2020-03-02' GROUP BY 1",
  `SELECT sum(days), avg(extract(epoch FROM span)) FROM (SELECT count(DISTINCT seen::date) days, max(ended) - min(seen) span
     FROM visit GROUP BY subject) p`,
  `SELECT avg(extract(epoch FROM gap) / 3600), count(gap) FROM
     (SELECT seen - lag(seen) OVER (PARTITION BY subject ORDER BY seen) gap FROM visit) v`,
  `SELECT count(*) FROM visit a JOIN (SELECT subject, dose, died, min(seen) AS first FROM visit GROUP BY 1, 2, 3) b
     USING (subject, dose, died) WHERE a.seen > b.first`,
  ...['dose * 6 IN (SELECT ward', 'started IN (SELECT seen', 'seen NOT IN (SELECT started'].map(
    (test) => `SELECT count(*) FROM visit a WHERE ${test} FROM visit b WHERE b.subject = a.subject)`,
  ),
  'SELECT sum(age / nullif(grade, 0)) FROM visit',
  ...['seen', 'started'].map(
    (key) => `SELECT name, count(*) FROM visit
       JOIN (VALUES (timestamp '2020-02-29', 'a'), ('2020-01-31 12:30', 'b')) l(at, name) ON at = ${key} GROUP BY 1`,
  ),
])('%s', (sql) => expectSame(sql));

test.each([
  'avg(c), stddev(c), var_pop(a), corr(c, a), covar_samp(c, a), regr_slope(c, a), regr_intercept(c, a)',
  'avg(least(c, 2) - 5), stddev_pop(c) FILTER (WHERE a > 50), corr(a, a), sum(c)',
])('centred on their ranges: %s', (aggregates) =>
  expectSame(`SELECT ${aggregates} FROM (SELECT avg(creatinine) c, max(age) a FROM visit GROUP BY subject) people`),
);

test.each([
  `SELECT date_trunc('month', seen), count(*) FROM visit WHERE ${SPRING} GROUP BY 1`,
  counts("seen > '2020-02-22' AND seen <= '2020-02-29'", "seen::date BETWEEN '2020-02-23' AND '2020-02-29'"),
  counts("ended < seen + interval '1 hour'", "ended - seen > interval '1 minute'", 'started > seen'),
  counts("ended < seen + interval '1 month'", "seen > started - interval '1 month'"),
  counts('started - seen::date < 3', "seen < started + interval '1 day'"),
])('with weeks as the finest: %s', (sql) => expectSame(sql, weekly));

test.each([
  counts("seen = '2020-02-29'"),
  counts("seen BETWEEN '2020-02-29' AND '2020-02-29'"),
  counts("seen >= '2020-02-23 12:00' AND seen < '2020-03-01'"),
  counts("seen + interval '3 days' >= '2020-03-01' AND seen < '2020-03-01'"),
  counts("seen::date = '2020-02-29'"),
  counts("seen + interval '1 month' = '2020-02-29'"),
  counts("seen < least(started + interval '1 month', '2020-02-29')"),
  counts("seen::date = started AND started = '2020-02-29'"),
  counts("seen >= ended AND ended >= '2020-02-29' AND seen < '2020-03-01'"),
  "SELECT count(*) FROM visit JOIN (VALUES (timestamp '2020-02-29')) l(at) ON at = seen",
  `SELECT count(*) FROM (SELECT seen, min(seen) FILTER (WHERE seen >= '2020-02-29') OVER (PARTITION BY subject) AS first
     FROM visit) v WHERE seen = first AND seen < '2020-03-01'`,
  counts("seen - '2020-02-29' < interval '1 hour'"),
  counts("seen < least(greatest(started, '2020-02-29'), '2020-02-29')"),
  counts("seen - seen::date < interval '1 hour'"),
  'SELECT extract(hour FROM seen), count(*) FROM visit GROUP BY 1',
  `SELECT seen::date, count(*) FROM visit WHERE ${SPRING} GROUP BY 1`,
])('weeks as the finest refuse %s', (sql) => {
  expect(() => reportOf(sql, weekly)).toThrow(/seen is asked in ranges of at least 7 days/);
});

test.each([
  [counts('sex > 9'), /text and integer don't go together.*sex = 'F'/s],
  [counts('stage > 9'), /Write stage::int/],
  [counts('died = 1'), /Write true or false/],
  [counts("grade > 'high'"), /invalid input syntax for type bigint/],
  [counts('grade = 11'), /grade has no value/],
  [counts('ended - seen > 2'), /Write an interval/],
  [`SELECT seen, count(*) FROM visit WHERE ${SPRING} GROUP BY 1`, /date_trunc\('month', x\)/],
  ["SELECT date_trunc('hour', seen), count(*) FROM visit GROUP BY 1", /Add WHERE seen/],
])('%s is refused', (sql, message) => expect(() => reportOf(sql)).toThrow(message));

test.each([
  ["stage > '9'", "'10' comes before '9'. To compare numbers, write stage::int > 9."],
  ["'10' <= stage", "'9' comes after '10'. To compare numbers, write 10 <= stage::int."],
  ["stage NOT BETWEEN '1' AND '9'", "'10' comes before '9'. To compare numbers, write stage::int NOT BETWEEN 1 AND 9."],
])('%s orders digits as text, and gets a warning', (condition, warning) =>
  expect(textsOf(reportOf(counts(condition)).statements[0]!.warnings)).toEqual([
    `stage holds digits as text, where ${warning}`,
  ]),
);

test('an order that is the same for texts and numbers gets no warning', () => {
  const sql = counts("stage > '1'", "stage = '9'", "stage < 'x'", 'stage::int > 9', "grade > '9'", "sex > '9'");
  expect(reportOf(sql).statements[0]!.warnings).toEqual([]);
});

test('a stored number outside of its range is clamped, and one outside of its list is NULL', async () => {
  using odd = await snapshotOfVisits([{ subject: 'a', creatinine: 99, age: 3, grade: 11, ward: 1, dose: 0.75 }]);
  const report = reportOf('SELECT sum(creatinine), sum(age), count(grade), count(ward), count(dose) FROM visit');
  const [result] = await groupOf(free, odd).truth(report, postgres);
  expect(result!.rows[0]!.map(({ text }) => Number(text))).toEqual([12, 18, 0, 0, 0]);
});

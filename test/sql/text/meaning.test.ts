/** Without noise and bounds, a statement over free text gives what PostgreSQL gives. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { LocalGroup } from '@scs/trial';
import { catalogue, groupOf, MEMBER, snapshotOf, type Row } from './diagnoses.ts';

const TEXTS = [
  'E11',
  'E11.9',
  'e11.65',
  'E10',
  'I10',
  ' I10 ',
  '',
  "o'c_1%",
  'a\\b',
  'c0 $1',
  '高血圧',
  '🙂x',
  'a\nb',
  null,
];
const aText = fc.constantFrom(...TEXTS);
const diagnoses: Row[] = (
  await fc.sample(fc.tuple(fc.nat(29), aText, aText, fc.constantFrom('east', 'west', null), fc.nat(50)), {
    seed: 1,
    numRuns: 200,
  })
).map(([person, code, cause, ward, cost], i) => {
  const seen = new Date(Date.UTC(2020, 0, 1 + i)).toISOString().slice(0, 10);
  return { subject: `person ${person}`, code, cause, ward, cost, seen };
});
const members = Array.from({ length: 20 }, (_, i) => ({ subject: `person ${2 * i}`, plan: i % 3 ? 'basic' : 'full' }));

const ending = new DisposableStack();
let postgres: Postgres;
let group: LocalGroup;
beforeAll(async () => {
  postgres = await loadPostgres();
  const insurer = { vault: 'insurer/main', domain: MEMBER, snapshot: ending.use(await snapshotOf(members, MEMBER)) };
  group = groupOf(ending.use(await snapshotOf(diagnoses)), [insurer]);
});
afterAll(() => ending.dispose());

const reportOf = (text: string) => planReport({ text, name: 'statement' }, catalogue, postgres);
const rowsOf = async (sql: string, of = group) =>
  (await of.truth(reportOf(sql), postgres))[0]!.rows.map((row) => row.map(({ text }) => text));
const TABLES = `WITH diagnosis AS (SELECT *, subject AS email FROM json_to_recordset($1)
    t(subject text, code text, cause text, ward text, seen date, cost bigint)),
  member AS (SELECT subject AS email, plan FROM json_to_recordset($2) t(subject text, plan text))`;
const expectSame = async (sql: string): Promise<void> => {
  const { rows } = postgres.query(`${TABLES} ${sql}`, [JSON.stringify(diagnoses), JSON.stringify(members)]);
  expect(await rowsOf(sql)).toEqual(rows);
};

const CONDITIONS = [
  ["code = 'E11'", "code <> 'E11'", "code = ''", "code = 'c0 $1'", 'code IS NULL', "code IS DISTINCT FROM 'I10'"],
  ["code IN ('E11', 'I10', '高血圧', 'o''c_1%', 'unseen', '')", "code NOT IN ('E11', 'E10', 'I10', 'a', '🙂x')"],
  ["code LIKE 'E11%'", "code NOT LIKE '%1'", "code LIKE '_1_._%'", "code LIKE '%\\_1\\%'", "code LIKE 'a_b'"],
  ["code LIKE '%'", "code LIKE '_x'", "code ILIKE 'E11%'", "code LIKE ANY (ARRAY['E10%', '%血%'])"],
  ["starts_with(code, 'o''c_')", "lower(code) = 'e11'", "upper(code) LIKE 'E11.%'", "trim(code) = 'I10'"],
  [
    "left(code, 3) = 'E11'",
    "substring(code FROM 2 FOR 2) = '11'",
    "substr(code, 0, 2) = '高'",
    "substr(code, 5) = '9'",
  ],
  ["right(code, 2) = '10'", 'length(code) = 3', "code BETWEEN 'E10' AND 'E11.9'", "code > 'a'"],
  [
    'code = cause',
    'code <> cause',
    'code < cause',
    'left(code, 1) = left(cause, 1)',
    'code IS NOT DISTINCT FROM cause',
  ],
  ["coalesce(code, cause, ward) LIKE 'e%'", "CASE WHEN cost > 9 THEN code ELSE 'E1' END LIKE 'E1%'"],
  ["split_part(code, '.', 1) = 'E11'", "split_part(code, '1', 3) = ''", "split_part(code, '血', 2) = '圧'"],
  ["replace(code, '.', '') = 'E119'", "replace(code, '''c', '🙂') LIKE 'o🙂%'", "replace(code, 'E1', 'e1') = cause"],
  ["code::varchar = 'E11'", "code::varchar(2) = 'E1'"],
  ["greatest(code, cause) = 'E11'", "least(code, cause, 'E2') = 'E2'", "nullif(code, '') IS NULL"],
];
test.each(CONDITIONS)('conditions such as %s', (...conditions) =>
  expectSame(`SELECT ${conditions.map((one) => `count(*) FILTER (WHERE ${one})`).join(', ')} FROM diagnosis`),
);

test.each([
  "SELECT code, ward, count(*), sum(cost) FROM diagnosis WHERE code IN ('E11', '', '高血圧') GROUP BY 1, 2 ORDER BY 1, 2",
  "SELECT left(code, 3), count(DISTINCT subject) FROM diagnosis WHERE left(code, 3) IN ('E11', 'I10') GROUP BY 1 ORDER BY 1",
  "SELECT CASE WHEN code LIKE 'E1%' THEN 'diabetes' ELSE 'rest' END, count(*) FROM diagnosis GROUP BY 1 ORDER BY 1",
  `SELECT sum(n), sum(m), count(*) FILTER (WHERE low = '' AND high > 'e') FROM (SELECT count(DISTINCT code) n,
     count(DISTINCT left(code, 1)) m, min(code) low, max(cause) FILTER (WHERE cost > 9) high FROM diagnosis GROUP BY subject) p`,
  "SELECT count(*), sum(n) FROM (SELECT code, count(*) n FROM diagnosis GROUP BY subject, code) c WHERE code LIKE 'E%'",
  'SELECT count(*) FROM diagnosis a WHERE code IN (SELECT cause FROM diagnosis b WHERE b.subject = a.subject)',
  `SELECT count(*) FROM diagnosis a JOIN diagnosis b USING (subject)
     WHERE a.code = b.cause AND b.seen > a.seen AND b.code LIKE 'E%'`,
  `SELECT count(*) FILTER (WHERE code = before), count(*) FILTER (WHERE before LIKE 'E%')
     FROM (SELECT code, lag(code) OVER (PARTITION BY subject ORDER BY seen) AS before FROM diagnosis) d`,
  "SELECT count(*) FROM (SELECT DISTINCT ON (subject) code FROM diagnosis ORDER BY subject, code DESC) d WHERE code > 'a'",
  `SELECT name, count(*) FROM diagnosis JOIN (VALUES ('E11', 'diabetes'), ('I10', 'pressure'), ('Z00', 'none')) c(prefix, name)
     ON prefix = left(code, 3) GROUP BY 1 ORDER BY 1`,
  "SELECT plan, count(*) FROM diagnosis JOIN member USING (email) WHERE code LIKE 'E1%' GROUP BY 1 ORDER BY 1",
  `SELECT plan, code, count(DISTINCT email) FROM diagnosis JOIN member USING (email)
     WHERE code IN ('E11', '高血圧') GROUP BY 1, 2 ORDER BY 1, 2`,
])('%s', (sql) => expectSame(sql));

test('a code that is text matches a number by its digits, with a warning', async () => {
  using snapshot = await snapshotOf(['7', '007', '12'].map((code) => ({ subject: code, code })));
  const sql = 'SELECT count(*) FILTER (WHERE code = 7), count(*) FILTER (WHERE code IN (7, 12)) FROM diagnosis';
  expect(await rowsOf(sql, groupOf(snapshot))).toEqual([['1', '2']]);
  expect(textsOf(reportOf(sql).statements[0]!.warnings)).toEqual([expect.stringContaining("not '007'")]);
});

test('a text counts up to its 128th character, and case is that of Unicode', async () => {
  using snapshot = await snapshotOf([{ subject: 'one', code: `Ä${'x'.repeat(4000)}y` }]);
  const sql = `SELECT sum(length(code)), count(*) FILTER (WHERE code ILIKE 'ä%x') FROM diagnosis`;
  expect(await rowsOf(sql, groupOf(snapshot))).toEqual([['128', '1']]);
});

test.each`
  sql                                                                                      | message
  ${"SELECT count(*) FROM diagnosis WHERE code ~ '^E'"}                                    | ${"~ can't be computed on free text"}
  ${'SELECT count(*) FROM diagnosis WHERE code LIKE cause'}                                | ${'each with constants'}
  ${"SELECT count(*) FROM diagnosis WHERE code LIKE 'E\\'"}                                | ${'ends with a backslash'}
  ${"SELECT count(*) FROM diagnosis WHERE code LIKE '%a____'"}                             | ${'at most 3 _ behind a %'}
  ${"SELECT count(replace(code, '.', '..')) FROM diagnosis"}                               | ${"can't lengthen"}
  ${'SELECT count(*) FROM diagnosis WHERE code > 9'}                                       | ${'Write a text in single quotes'}
  ${'SELECT count(*) FROM diagnosis JOIN member USING (email) WHERE code = plan'}          | ${'Free text stays in its Vault'}
  ${"SELECT code LIKE 'E%', count(*) FROM diagnosis JOIN member USING (email) GROUP BY 1"} | ${'Free text stays in its Vault'}
`('refuses $sql', ({ sql, message }) => expect(() => reportOf(sql)).toThrow(message));

/** Without noise and bounds, a statement over several tables gives what PostgreSQL gives. */
import { zstdDecompressSync } from 'node:zlib';
import { PGlite } from '@electric-sql/pglite';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planMismatch } from '@scs/planner/internal/assemble/plan-mismatch.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { temporaryFolder } from '@scs/executor/testing/parquet.ts';
import { encodeSqlPlan, tablesOf } from '@scs/protocol/sql';
import { LocalGroup, LocalSnapshot } from '@scs/trial';
import { postgresFile } from '../../../packages/planner/postgres-files.ts';
import { aHospitalCatalogue, COLUMNS, someRows, writeTable, type TableName } from './hospital.ts';

const catalogue = aHospitalCatalogue();
const rows = someRows(60);
const STUDY: readonly TableName[] = ['study.patient', 'study.diagnosis', 'study.prescription', 'study.visit'];
const closing = new AsyncDisposableStack();
let group: LocalGroup;
let postgres: Postgres;
let reference: PGlite;

beforeAll(async () => {
  const folder = closing.use(temporaryFolder()).path;
  const files = await Promise.all(STUDY.map(async (table) => [table, await writeTable(folder, table, rows)] as const));
  const hospital = closing.use(await LocalSnapshot.open(Object.fromEntries(files)));
  const shop = closing.use(await LocalSnapshot.open(await writeTable(folder, 'shop.purchase', rows)));
  const vaults = [
    { vault: 'north/main', domain: 'study.patient', tables: STUDY.slice(1), snapshot: hospital },
    { vault: 'shop/main', domain: 'shop.purchase', snapshot: shop },
  ];
  group = new LocalGroup({ catalogue, policy: aPolicy(), vaults });
  postgres = await loadPostgres();
  const loadDataDir = new Blob([zstdDecompressSync(await postgresFile('dataFolder'))]);
  reference = closing.adopt(await PGlite.create({ loadDataDir }), (database) => database.close());
  await reference.exec('CREATE SCHEMA study; CREATE SCHEMA shop; SET search_path = study, shop');
  for (const [table, columns] of Object.entries(COLUMNS)) {
    const typed = Object.entries(columns).map((column) => column.join(' '));
    await reference.exec(`CREATE TABLE ${table} (subject text, email text, ${typed.join(', ')})`);
    const insert = `INSERT INTO ${table} SELECT * FROM json_populate_recordset(NULL::${table}, $1)`;
    await reference.query(insert, [rows[table as TableName]]);
  }
});
afterAll(() => closing.disposeAsync());

const plan = (text: string) => planReport({ text, name: 'statement' }, catalogue, postgres);
const comparable = (table: readonly (readonly unknown[])[]): string[] =>
  table
    .map((row) =>
      row.map((value) => (/^[\d.]+$/.test(String(value)) ? Number(value).toFixed(5) : String(value))).join(),
    )
    .toSorted();

const D_R = 'diagnosis d JOIN prescription r USING (subject)';
const OWN = 'FROM prescription r WHERE r.subject = d.subject';
const TREATED = `(SELECT p.email, p.sex FROM patient p JOIN diagnosis d USING (subject) WHERE d.code = 'E11') t`;
test.each([
  `SELECT p.sex, count(DISTINCT p.subject), avg(p.age), stddev(p.age) FROM study.patient p JOIN study.diagnosis d USING (subject)
     WHERE d.code LIKE 'E11%' AND EXISTS (SELECT 1 ${OWN.replace('d.', 'p.')} AND r.drug IN ('metformin', 'insulin') AND r.started > d.seen)
     GROUP BY 1`,
  // One row with several.
  'SELECT sex, code, count(*) FROM diagnosis JOIN patient USING (subject) GROUP BY 1, 2',
  'SELECT sex, count(*), count(p.subject) FROM diagnosis d LEFT JOIN patient p ON p.subject = d.subject AND seen > enrolled GROUP BY 1',
  'SELECT code, count(*), count(d.subject), sum(age) FROM patient p LEFT JOIN diagnosis d USING (subject) GROUP BY 1',
  `SELECT sex, count(*), count(seen) FROM diagnosis d RIGHT JOIN patient p
     ON p.subject = d.subject AND code = 'E11' AND seen >= enrolled AND age > 2 GROUP BY 1`,
  'SELECT count(*) FROM patient p LEFT JOIN diagnosis d USING (subject) WHERE d.subject IS NULL',
  `SELECT sex, avg(n), avg(codes) FROM (SELECT sex, count(d.subject) AS n, count(DISTINCT code) AS codes
     FROM patient LEFT JOIN diagnosis d USING (subject) GROUP BY subject, sex) people GROUP BY 1`,
  'SELECT sex, code, count(*), count(DISTINCT subject) FROM patient FULL JOIN diagnosis USING (subject) GROUP BY 1, 2',
  `SELECT count(*), count(p.subject), sum(n) FROM patient p
     FULL JOIN (SELECT subject, count(*) AS n FROM visit GROUP BY 1) v USING (subject)`,
  // Several rows with several.
  `SELECT count(DISTINCT d.subject) FROM ${D_R} WHERE started > seen`,
  `SELECT code, drug, count(DISTINCT subject) FROM ${D_R} WHERE seen <= started GROUP BY 1, 2`,
  `SELECT code, drug, count(*), sum(dose) FROM ${D_R} GROUP BY 1, 2`,
  `SELECT count(*), avg(started - seen) FROM diagnosis d, prescription r
     WHERE r.subject = d.subject AND drug = 'insulin' AND started BETWEEN seen AND seen + 30`,
  `SELECT extract(month FROM started)::int, count(*) FROM ${D_R} WHERE started BETWEEN '2024-01-01' AND '2024-12-31' GROUP BY 1`,
  `SELECT drug, count(*), count(r.subject) FROM diagnosis d LEFT JOIN prescription r
     ON r.subject = d.subject AND (started > seen OR code IS NULL) AND dose > 1 GROUP BY 1`,
  'SELECT code, drug, count(*) FROM diagnosis FULL JOIN prescription USING (subject) GROUP BY 1, 2',
  `SELECT sex, count(*), count(code), count(drug) FROM patient
     LEFT JOIN diagnosis USING (subject) LEFT JOIN prescription USING (subject) GROUP BY 1`,
  'SELECT a.code, b.code, count(*) FROM diagnosis a JOIN diagnosis b ON a.subject = b.subject AND a.seen < b.seen GROUP BY 1, 2',
  `SELECT code, count(*), sum(total) FROM diagnosis d
     LEFT JOIN (SELECT subject, drug, sum(dose) AS total FROM prescription GROUP BY 1, 2) r ON r.subject = d.subject AND total > 5 GROUP BY 1`,
  `SELECT drug, count(*) FROM (SELECT DISTINCT ON (subject) subject, drug FROM ${D_R}
     WHERE started > seen ORDER BY subject, started - seen, drug) first GROUP BY 1`,
  `SELECT code, count(*), sum(n) FROM diagnosis JOIN (SELECT subject, rank() OVER (PARTITION BY subject ORDER BY dose) AS n
     FROM prescription) r USING (subject) GROUP BY 1`,
  // A column that is compared once is reduced to one extreme, which depends on operator and side.
  ...['<', '<=', '>', '>=', '=', '<>'].flatMap((operator) => [
    `SELECT code, count(DISTINCT subject) FROM ${D_R} WHERE started ${operator} seen GROUP BY 1`,
    `SELECT count(DISTINCT a.subject) FROM diagnosis a JOIN diagnosis b
       ON a.subject = b.subject AND a.seen ${operator} b.seen WHERE a.code = 'E11' AND b.code <> 'E11'`,
  ]),
  // Keys.
  'SELECT ward, count(*), sum(v.dose), sum(r.dose) FROM visit v JOIN prescription r ON r.visit = v.id GROUP BY 1',
  'SELECT drug, count(*), count(DISTINCT d.visit) FROM diagnosis d LEFT JOIN prescription r USING (subject, visit) GROUP BY 1',
  `SELECT count(*) FROM diagnosis WHERE visit IN (SELECT id FROM visit WHERE ward = 'east')`,
  `SELECT count(*), sum(n) FROM diagnosis d JOIN (SELECT id FROM visit GROUP BY id) v ON v.id = d.visit
     JOIN (SELECT visit, count(*) AS n FROM prescription GROUP BY visit) r ON r.visit = v.id`,
  // Subqueries.
  `SELECT sex, count(*) FROM patient WHERE subject NOT IN (SELECT subject FROM diagnosis WHERE code = 'I10') GROUP BY 1`,
  `SELECT code, count(*) FROM diagnosis d WHERE NOT EXISTS (SELECT 1 ${OWN} AND started BETWEEN seen AND seen + 30) GROUP BY 1`,
  `SELECT code, sum((SELECT count(*) ${OWN} AND started > seen)), avg((SELECT min(started) ${OWN} AND started > seen) - seen)
     FROM diagnosis d GROUP BY 1`,
  `SELECT count(*), sum((SELECT sum(dose * age) FROM prescription r WHERE r.subject = p.subject AND started > enrolled)) FROM patient p`,
  `SELECT count(*) FROM diagnosis d FULL JOIN visit v ON v.subject = d.subject WHERE EXISTS (SELECT 1 FROM prescription r
     WHERE r.subject = coalesce(d.subject, v.subject) AND (started > seen OR r.dose > v.dose))`,
  'SELECT sum((SELECT age FROM patient p WHERE p.subject = d.subject)) FROM diagnosis d',
  `SELECT count(*) FROM patient p JOIN diagnosis d USING (subject)
     WHERE EXISTS (SELECT 1 ${OWN} AND started > seen AND dose < age)`,
  'SELECT count(*) FROM (SELECT subject FROM visit UNION SELECT subject FROM patient) people',
  `SELECT count(*) FROM diagnosis d WHERE 5 IN (SELECT dose ${OWN} AND started > seen)`,
  // A side of a join across Vaults.
  'SELECT count(*) FROM patient p JOIN purchase USING (email) JOIN diagnosis d ON d.subject = p.subject',
  `SELECT sex, count(DISTINCT email), sum(spend) FROM ${TREATED} JOIN purchase USING (email) GROUP BY 1`,
  `SELECT sum(spend) FROM purchase JOIN (SELECT p.email FROM patient p WHERE NOT EXISTS
     (SELECT 1 FROM diagnosis d WHERE d.subject = p.subject AND seen > enrolled)) t USING (email)`,
  `SELECT code, count(*) FROM patient p LEFT JOIN diagnosis d USING (subject) JOIN purchase b ON b.email = p.email GROUP BY 1`,
  `SELECT count(*) FROM purchase JOIN (SELECT d.email FROM ${D_R} WHERE started BETWEEN seen AND seen + 30) t USING (email)`,
])('%s', async (sql) => {
  const [result] = await group.truth(plan(sql), postgres);
  const expected = await reference.query<unknown[]>(sql, [], { rowMode: 'array' });
  expect(comparable(result!.rows.map((row) => row.map(({ text }) => text)))).toEqual(comparable(expected.rows));
});

const asked = async (text: string, runner = group.runner({ noise: false }), rho = 50) => {
  const report = plan(text);
  const budget = { rho, maxRho: rho, fresh: false };
  const answer = await ask(
    await prepare(report, budget, { ...group.settingOf(report), threshold: 1 }, runner),
    runner,
    postgres,
  );
  return { report, answer, requests: runner.requests };
};

test('a report of two tables is one Task, and each statement is then stored by itself', async () => {
  const runner = group.runner({ noise: false });
  const statements = ['SELECT count(*) FROM patient', 'SELECT count(DISTINCT subject) FROM visit'];
  const { report, requests } = await asked(statements.join(';'), runner);
  expect(requests.map(({ plan }) => plan)).toMatchObject([{ domain: 'study.patient', tables: ['study.visit'] }]);
  expect(planMismatch(encodeSqlPlan(requests[0]!.plan), report, tablesOf(catalogue))).toBeUndefined();
  expect((await asked(statements[1]!, runner, 10)).answer.paid).toEqual([]);
  expect((await asked('SELECT count(DISTINCT subject) FROM diagnosis', runner, 10)).answer.paid).toHaveLength(1);
});

test('the statements of a join follow from their text, although one adds a table to the side of the other', async () => {
  const { report, requests } = await asked(
    `SELECT count(DISTINCT email) FROM patient JOIN purchase USING (email);
     SELECT count(DISTINCT email) FROM ${TREATED} JOIN purchase USING (email)`,
  );
  expect(planMismatch(encodeSqlPlan(requests.at(-1)!.plan), report, tablesOf(catalogue))).toBeUndefined();
});

test("tables without declared keys keep release 5's product, and a warning names its late equality", () => {
  const [statement] = plan('SELECT count(*) FROM visit JOIN prescription USING (subject, dose)').statements;
  expect(textsOf(statement!.warnings).join()).toContain("limits a person's rows before it compares");
});

test('a product pairs the latest rows, and the answer counts the people who had more', async () => {
  const { answer } = await asked('SELECT count(*) FROM diagnosis JOIN prescription(events => 2) USING (subject)');
  const { rows: counted } = await reference.query<{ people: number }>(
    `SELECT count(*)::int AS people FROM (SELECT FROM prescription WHERE subject IN (SELECT subject FROM diagnosis)
       GROUP BY subject HAVING count(*) > 2) more`,
  );
  expect(answer.tables[0]!.result.clipped?.value).toBe(counted[0]!.people);
  expect(textsOf(answer.tables[0]!.notes).join()).toContain('the latest 2 events of study.prescription');

  const sum = (prescriptions: string): string =>
    `SELECT sum(started - DATE '2024-01-01') FROM diagnosis JOIN ${prescriptions} r USING (subject) WHERE dose > 1`;
  const ranked =
    'SELECT *, row_number() OVER (PARTITION BY subject ORDER BY started DESC NULLS LAST) AS n FROM prescription WHERE dose > 1';
  const expected = await reference.query<unknown[]>(sum(`(SELECT * FROM (${ranked}) ranked WHERE n <= 2)`), [], {
    rowMode: 'array',
  });
  const [result] = await group.truth(plan(sum('prescription(events => 2)')), postgres);
  expect(Number(result!.rows[0]![0]!.text)).toBe(Number(expected.rows[0]![0]));
});

test.each([
  ['SELECT count(*) FROM patient JOIN visit ON age = dose', /column 48:.*Match both sides on subject.*or on a key/s],
  ['SELECT count(*) FROM patient, visit', /column 31:.*Match both sides on subject/s],
  [
    'SELECT count(*) FROM patient JOIN purchase USING (subject)',
    /column 35:.*propose joins: \[study.patient\] for shop.purchase.*USING \(email\)/s,
  ],
  ['SELECT count(*) FROM patient JOIN visit(events => 4) USING (subject)', /only if several rows match several/],
  ['SELECT count(*) FROM diagnosis FULL JOIN prescription USING (visit)', /FULL JOIN joins on subject alone/],
])('%s is refused with a way that works', (text, problem) => expect(() => plan(text)).toThrow(problem));

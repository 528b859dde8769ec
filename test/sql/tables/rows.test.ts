/** The executor gives each person the row that plain SQL gives. */
import { afterAll, expect, test } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import { resolveTerms } from '@scs/protocol/rules';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { planRows } from '@scs/client/internal/sql/planner/plan-rows.ts';
import { loadPostgres } from '@scs/client/postgres';
import { temporaryFolder } from '@scs/executor/testing/parquet.ts';
import { LocalSnapshot } from '@scs/trial';
import { aHospitalCatalogue, COLUMNS, someRows, writeTable, type TableName } from './hospital.ts';

const catalogue = aHospitalCatalogue();
const rows = someRows(60);
const STUDY: readonly TableName[] = ['study.patient', 'study.diagnosis', 'study.prescription'];
const subjects = [...new Set(STUDY.flatMap((table) => rows[table].map(({ subject }) => String(subject))))].toSorted();

const closing = new DisposableStack();
afterAll(() => closing.dispose());
const folder = closing.use(temporaryFolder()).path;
const files = await Promise.all(STUDY.map(async (table) => [table, await writeTable(folder, table, rows)] as const));
const snapshot = closing.use(await LocalSnapshot.open(Object.fromEntries(files)));
const postgres = await loadPostgres();

const plainRows = (text: string) => {
  const tables = STUDY.map((table, i) => {
    const typed = Object.entries(COLUMNS[table]).map((column) => column.join(' '));
    return `${table.split('.')[1]} AS (SELECT * FROM json_to_recordset($${i + 1}) t(subject text, ${typed.join()}))`;
  });
  const records = STUDY.map((table) => JSON.stringify(rows[table]));
  return postgres.query(`WITH ${tables.join()} SELECT * FROM (${text}) q WHERE subject IS NOT NULL`, records).rows;
};

const planOf = (task: TaskBuilder): Plan => {
  const found = resolveTerms(task.spec(), catalogue, aPolicy(), 0);
  if (!found.ok) throw new Error(JSON.stringify(found.rejection));
  return found.value.plan;
};

/** The people who take part. Under `best`, each has the number by which the sidecar selects. */
const executed = async (task: TaskBuilder): Promise<Map<string, number | undefined>> => {
  const outcome = await snapshot.run(planOf(task));
  if (!outcome.ok) throw new Error(outcome.fault.message);
  const { audience, features = new Uint8Array() } = outcome.value;
  const numbers = new Int32Array(features.buffer);
  return new Map(subjects.flatMap((subject, i) => ((audience[i >> 3]! >> (i & 7)) & 1 ? [[subject, numbers[i]]] : [])));
};

const planned = (text: string) => planRows({ text, name: 'statement' }, catalogue, postgres);

test.each([
  "SELECT subject, age - 3 FROM patient WHERE sex = 'F'",
  'SELECT subject, age * 100000000 FROM patient',
  'SELECT subject, sum(dose)::bigint FROM prescription GROUP BY subject HAVING count(*) > 1',
  'SELECT subject, age + count(code) FROM patient LEFT JOIN diagnosis USING (subject) GROUP BY subject, age',
  'SELECT subject, age + count(DISTINCT code) FROM diagnosis JOIN patient USING (subject) GROUP BY subject, age, sex',
  'SELECT subject, (SELECT max(seen) FROM diagnosis d WHERE d.subject = p.subject) - enrolled FROM patient p',
  'SELECT d.subject, age FROM patient p LEFT JOIN (SELECT DISTINCT subject FROM diagnosis) d ON d.subject = p.subject',
  'SELECT DISTINCT ON (subject) subject, dose FROM prescription ORDER BY subject, started, dose',
  `SELECT subject, dose FROM (SELECT subject, dose, row_number() OVER (PARTITION BY subject ORDER BY dose) AS n
     FROM prescription) t WHERE n = 1`,
  'SELECT subject, count(*) FROM diagnosis JOIN prescription USING (subject) WHERE started >= seen GROUP BY subject',
])('B7: each person has the clamped row of %s', async (text) => {
  const { plan, columns } = planned(text);
  const truth = plainRows(text).map(
    ([subject, value]) => [subject, Math.max(0, Math.min(1e9, Number(value)))] as const,
  );
  expect(truth.length).toBeGreaterThan(10);
  expect(await executed(aTask().audience(plan([columns[0]!.expression]), '0.5'))).toEqual(new Map(truth));
});

test.each([
  ['SELECT subject, dose FROM prescription', /column 27:[^]*GROUP BY subject/],
  ['SELECT subject, age FROM patient JOIN diagnosis USING (subject)', /several rows/],
  ['SELECT subject, count(*) FROM diagnosis GROUP BY subject, code', /several rows/],
  ['SELECT age FROM patient', /Begin with SELECT subject/],
  ['SELECT count(*) FROM patient', /Begin with SELECT subject/],
  ['SELECT subject FROM patient WHERE age > (SELECT avg(age) FROM patient)', /across people/],
  ['SELECT subject FROM patient LIMIT 5', /LIMIT would choose/],
  ['SELECT subject FROM patient; SELECT 1', /one SELECT/],
  ['SELECT p.subject FROM patient p JOIN purchase USING (email)', /can't be matched by email/],
])('the planner refuses the rows of %s', (text, reason) => {
  expect(() => planned(text)).toThrow(reason);
});

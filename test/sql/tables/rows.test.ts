/** The executor gives each person the row that plain SQL gives. */
import { afterAll, expect, test } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import { isCovered, partsOf, questionOf, resolveTerms, type StatementRequest } from '@scs/protocol/rules';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { planRows } from '@scs/planner/internal/plan-rows.ts';
import { loadPostgres } from '@scs/client/postgres';
import { temporaryFolder } from '@scs/executor/testing/parquet.ts';
import { LocalSnapshot } from '@scs/trial';
import type { TaskSpec } from '@scs/protocol/resources';
import { decodeSignedPlan, priceFactorOf } from '@scs/protocol/sql';
import { Chance } from '@scs/protocol/testing/sql/sql-generator.ts';
import { planAudience } from '@scs/client/planner';
import { reviewRequest, useOfRows } from '@scs/client/sql';
import type { TermModel, ModelTerm, ModelTree } from '@scs/planner/internal/formats/model-file.ts';
import { replan } from '@scs/client/internal/sql/replanning.ts';
import { planFit } from '@scs/planner/internal/fit/plan-fit.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';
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
  const plain = text.replace('(events => 64)', '');
  const records = STUDY.map((table) => JSON.stringify(rows[table]));
  return postgres.query(`WITH ${tables.join()} SELECT * FROM (${plain}) q WHERE subject IS NOT NULL`, records).rows;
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
  'SELECT subject, count(*) FROM diagnosis JOIN prescription(events => 64) USING (subject) WHERE started >= seen GROUP BY subject',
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

const age: ModelTerm = { column: 'age', range: [2, 60] };
const terms: ModelTerm[] = [age, { column: 'sex', value: 'M' }, { column: 'dose', range: [0, 50] }];
const common = { label: 'died', terms, intercept: -0.5 };
const chance = new Chance(3);
const aTree = (depth: number): ModelTree => {
  if (depth === 0) return (chance.below(2001) - 1000) / 4096;
  const term = chance.below(terms.length);
  return { term, above: term === 1 ? 0.5 : chance.below(64) + 1 / 3, no: aTree(depth - 1), yes: aTree(depth - 1) };
};
const models = new Map<string, TermModel>([
  ['line', { ...common, kind: 'linear', coefficients: [0.000_001_234_567, -2, 0.25] }],
  ['odds', { ...common, kind: 'logistic', coefficients: [-0.04, 1, 0.03] }],
  ['trees', { ...common, kind: 'trees', trees: Array.from({ length: 32 }, () => aTree(3)) }],
  ['torn', { ...common, kind: 'linear', coefficients: [1] }],
]);
const PEOPLE =
  'SELECT subject, age, sex, avg(dose) AS dose FROM patient JOIN prescription USING (subject) GROUP BY 1, 2, 3';

const audienceOf = (text: string, best?: string): TaskBuilder => {
  const { source, sqlPlan } = planAudience({ text, name: 'statement', models }, { best }, catalogue, postgres);
  return aTask().audience(decodeSignedPlan(sqlPlan), best).with({ sql: source.text });
};

test.each([
  "SELECT subject FROM diagnosis WHERE code = 'E11'",
  "SELECT subject FROM patient EXCEPT SELECT subject FROM prescription WHERE drug = 'insulin'",
  'SELECT subject FROM patient WHERE age > 5 UNION SELECT subject FROM prescription WHERE dose > 40',
  "SELECT subject FROM diagnosis JOIN prescription USING (subject) WHERE code = 'E11' AND dose > 5",
  'SELECT DISTINCT subject, code FROM diagnosis JOIN prescription USING (subject) WHERE started > seen',
  `SELECT subject FROM (${PEOPLE}) p WHERE score(odds, p) > 0.5`,
])('T1: the audience has the people of %s', async (text) => {
  const task = audienceOf(text);
  const truth = new Set(plainRows(task.spec().sql!).map(([subject]) => subject));
  expect(truth.size).toBeGreaterThan(5);
  expect(new Set((await executed(task)).keys())).toEqual(truth);
});

test.each([
  ['dose - 4.5', 'DESC', 'max(dose) DESC'],
  ['dose * 1000000000000', 'ASC', 'min(dose)'],
  ['dose / 100000000.0', 'DESC', 'max(dose) DESC'],
  ['started', 'DESC', 'max(started) DESC'],
])('T1: the scores for ORDER BY %s %s rank people by their first row', async (key, direction, first) => {
  const scores = await executed(
    audienceOf(`SELECT subject, ${key} AS k FROM prescription ORDER BY k ${direction}`, '0.1'),
  );
  const rankOf = (own = 0) => String(1 + [...scores.values()].filter((other = 0) => other > own).length);
  const truth = plainRows(`SELECT subject, rank() OVER (ORDER BY ${first} NULLS LAST) FROM prescription GROUP BY 1`);
  expect(truth.map(([subject]) => [subject, rankOf(scores.get(subject!))])).toEqual(truth);
});

/** The prediction as the model's file defines it. `row` has the text of each term's column. */
const predicted = (model: TermModel, row: readonly (string | null)[]): number => {
  const values = model.terms.map((term, i) =>
    'value' in term ? Number(row[i] === term.value) : Math.max(term.range[0], Math.min(term.range[1], Number(row[i]))),
  );
  const leaf = (tree: ModelTree): number =>
    typeof tree === 'number' ? tree : leaf(values[tree.term]! > tree.above ? tree.yes : tree.no);
  const parts = model.kind === 'trees' ? model.trees.map(leaf) : model.coefficients.map((one, i) => one * values[i]!);
  const sum = parts.reduce((a, b) => a + b, model.intercept);
  return model.kind === 'linear' ? sum : 1 / (1 + Math.exp(-sum));
};

test.each(['line', 'odds', 'trees'])('score(%s) is the prediction, and NULL if a column is', async (name) => {
  const text = `SELECT subject, ((score + 10) * 10000000)::bigint FROM (SELECT subject, score(${name}) FROM (${PEOPLE}) p) s`;
  const { plan, columns } = planRows({ text, name, models }, catalogue, postgres);
  const scores = await executed(aTask().audience(plan([columns[0]!.expression]), '0.1'));
  for (const [subject, ...row] of plainRows(PEOPLE))
    expect(scores.get(subject!)! / 1e7 - 10).toBeCloseTo(
      row.includes(null) ? -10 : predicted(models.get(name)!, row),
      6,
    );
});

test.each([
  ['SELECT subject FROM patient ORDER BY age', undefined, /add --best 10%/],
  ['SELECT subject FROM patient ORDER BY age LIMIT 5', undefined, /push another out/],
  ['SELECT subject FROM patient', '0.1', /as in ORDER BY/],
  ['SELECT subject FROM patient ORDER BY sex', '0.1', /column 38:[^]*one number or date/],
  ['SELECT subject FROM patient ORDER BY subject', '0.1', /one number or date/],
  ['SELECT subject FROM patient ORDER BY age, enrolled', '0.1', /one number or date/],
  ['SELECT subject FROM patient ORDER BY score(odds)', '0.1', /column 38:[^]*no column dose/],
  ['SELECT subject FROM patient ORDER BY score(other)', '0.1', /--model other=FILE/],
  ["SELECT subject FROM patient ORDER BY score('odds')", '0.1', /Write score\(MODEL\)/],
  ['SELECT subject FROM patient ORDER BY score(torn)', '0.1', /don't fit its terms/],
  ["SELECT subject FROM patient WHERE subject = 'p1'", undefined, /pick out or show a person/],
])('the planner refuses the audience %s with the best part %s', (text, best, reason) => {
  expect(() => audienceOf(text, best)).toThrow(reason);
});

const requestOf = (spec: TaskSpec): StatementRequest => {
  const rest = { number: 1, time: 0, parameters: [], tables: [], reads: [] };
  return { ...spec, ...questionOf(spec, 'north/main'), ...rest, state: 'waiting' };
};

/** The objections of `verify` and of a Vault's owner to the Task's text. */
const problemsOf = async (spec: TaskSpec): Promise<string[]> => {
  const verified = await replan(spec, catalogue);
  return [verified, await reviewRequest(requestOf(spec), catalogue)].flatMap(({ problem }) => problem ?? []);
};

test("C5: an audience's text is believed only if its plan follows from it", async () => {
  const task = audienceOf(`SELECT subject FROM (${PEOPLE}) p ORDER BY score(trees) DESC`, '0.1');
  expect(priceFactorOf(ofKind('rows', planOf(task)).sql)).toBe(1);
  const spec = task.spec();
  expect(await problemsOf(spec)).toEqual([]);
  expect(await problemsOf({ ...spec, sql: spec.sql!.replace('DESC', 'ASC') })).toHaveLength(2);
  expect(useOfRows(requestOf(spec).terms!)).toContain('about the first 10% of these people, kept for 1 h');
});

test("C5: a fit's text is believed likewise, and its approval covers each round of that model alone", async () => {
  const sql = 'SELECT subject, age > 5 AS adult, sex FROM patient';
  const { fit, plan } = planFit({ text: sql, name: 'it' }, { kind: 'logistic', label: 'adult' }, catalogue, postgres);
  const spec = aTask().sql(plan).usage('training').with({ class: 'train', sql, fit }).spec();
  expect(await problemsOf(spec)).toEqual([]);
  expect(await problemsOf({ ...spec, sql: sql.replace('5', '6') })).toHaveLength(2);
  expect(await problemsOf({ ...spec, fit: { ...fit, columns: fit.columns!.toReversed() } })).toHaveLength(2);
  const request = requestOf(spec);
  expect(useOfRows(request.terms!)).toContain('a logistic regression of adult');
  const approved = [{ ...request, parts: partsOf(request) }];
  expect(isCovered(requestOf({ ...spec, round: { number: 2, of: 'ab' } }), approved)).toBe(true);
  for (const kind of ['trees', 'predictor'] as const)
    expect(isCovered(requestOf({ ...spec, fit: { ...fit, kind } }), approved)).toBe(false);
});

test("C5: owners can check a predictor's text, and learn that it shows histograms", async () => {
  const sql = 'SELECT subject, age, sex FROM patient';
  const { fit, plan } = planFit({ text: sql, name: 'it' }, { kind: 'predictor', label: 'sex' }, catalogue, postgres);
  const spec = aTask().sql(plan).usage('training').with({ class: 'train', sql, fit }).spec();
  expect(await problemsOf(spec)).toEqual([]);
  expect(useOfRows(requestOf(spec).terms!)).toMatch(/^a predictor of sex, .*each column's histogram/);
});

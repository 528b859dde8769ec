/**
 * Texts that a condition makes long, repeated by a join. Under release 5 they let one diagnosis
 * decide whether a slice ran out of memory, and whether its answer was late (B4).
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { assemble, overOf, planReport, sumsStatement } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { resolvedPlan, snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { aReportPlan } from '@scs/executor/testing/join-plans.ts';
import { measured } from '@scs/executor/testing/work-of.ts';
import { SqlPlan, TABLE_COLUMN, type Relation } from '@scs/protocol/sql';
import { call, column, date, filter, planOf, project, scan, text } from '@scs/protocol/testing/sql/sql.ts';

const DIAGNOSIS = 'study.diagnosis';
const tables = readFileSync(new URL('../../examples/hospitals/tables.yaml', import.meta.url), 'utf8');
const catalogue = withTableFile(tables, 'tables.yaml', 'CatalogueInvalid');
const range = (length: number): number[] => [...Array.from({ length }).keys()];

/** The submitter knows Ann's first diagnosis, and wants her second one or her age. */
const runWith = async (plan: SqlPlan, records: number, { secret = 'I10', age = 67 }) => {
  const diagnoses = range(records).map((i) => ({
    subject: 'ann',
    [TABLE_COLUMN]: DIAGNOSIS,
    [`${DIAGNOSIS}.code`]: ['Q87.4', secret][i] ?? `E${i}`,
    [`${DIAGNOSIS}.visit`]: `v${i}`,
    [`${DIAGNOSIS}.seen`]: '2024-01-01',
  }));
  using snapshot = await snapshotOfRows(catalogue, [
    ...diagnoses,
    { subject: 'ann', [TABLE_COLUMN]: 'study.patient', 'study.patient.age': age },
  ]);
  return await measured(aReportPlan(resolvedPlan(catalogue, plan), DIAGNOSIS), snapshot);
};

test("B4: long texts in a window take the same memory and steps, whatever Ann's age is", async () => {
  const texts = range(26).map((i) => `CASE WHEN rare AND old THEN '${'語'.repeat(126)}${10 + i}' ELSE code END t${i}`);
  const ascending = range(13).map((i) => `t${2 * i} < t${2 * i + 1}`);
  const sql = `SELECT count(*) FROM (
    SELECT subject, ok, row_number() OVER (PARTITION BY subject) n FROM (
      SELECT subject, ${ascending.join(' AND ')} AS ok FROM study.diagnosis a JOIN (
        SELECT subject, ${texts.join()} FROM study.diagnosis
        JOIN (SELECT subject, bool_or(code = 'Q87.4') AS rare FROM study.diagnosis GROUP BY 1) r USING (subject)
        JOIN (SELECT subject, bool_or(age >= 67) AS old FROM study.patient GROUP BY 1) o USING (subject)
      ) b USING (subject)) p) w
    WHERE ok AND n > 1`;
  const report = planReport({ text: sql, name: 'statement' }, catalogue, await loadPostgres());
  const aggregate = report.statements[0]!.aggregates[0]!;
  const bounds = aggregate.sums.map(() => ({ length: '1', weight: 1 }));
  const plan = SqlPlan.parse(assemble(overOf(report), [sumsStatement(aggregate, bounds)]));

  const younger = await runWith(plan, 900, { age: 66 });
  const older = await runWith(plan, 900, { age: 67 });
  expect(older.work).toEqual(younger.work);
  expect([younger.cells[0], older.cells[0]]).toEqual([0n, 1n << 24n]);
}, 60_000);

test.each([
  { over: 'pairs', mins: 44, records: 400 },
  { over: 'records', mins: 64, records: 8_000 },
])(
  'B4: the least text of filtered $over takes the same, whatever her diagnosis is',
  { timeout: 60_000 },
  async ({ over, mins, records }) => {
    const has = (name: string, code: string) => ({
      name,
      fn: 'max' as const,
      value: call('eq', column('code'), text(code)),
    });
    const pairs: Relation[] =
      over === 'pairs'
        ? [project(0, { other: column('visit') }), { op: 'product', left: 3, right: 4, on: [], limit: 128 }]
        : [];
    const aggregates = range(mins).map((i) => ({
      name: `m${i}`,
      fn: 'min' as const,
      value: column('code'),
      filter: call('or', column('miss'), call('ge', column('seen'), date(`${2100 + i}-01-01`))),
    }));
    const equalities = range(mins / 2).map((i) => call('eq', column(`m${2 * i}`), column(`m${2 * i + 1}`)));
    const relations: Relation[] = [
      scan('code', 'seen', 'visit'),
      { op: 'aggregate', input: 0, keys: [], aggregates: [has('known', 'Q87.4'), has('secret', 'B20')] },
      project(1, { miss: call('not', call('and', column('known'), column('secret'))) }),
      { op: 'join', left: 0, right: 2, on: [], matched: 'matched' },
      ...pairs,
      { op: 'aggregate', input: 3 + pairs.length, keys: over === 'pairs' ? ['visit', 'other'] : ['visit'], aggregates },
      filter(4 + pairs.length, call('and', ...equalities)),
    ];
    const plan = { ...planOf(relations), domain: DIAGNOSIS };

    const without = await runWith(plan, records, { secret: 'I10' });
    const withIt = await runWith(plan, records, { secret: 'B20' });
    expect(withIt.work).toEqual(without.work);
    expect([without.cells[0], withIt.cells[0]]).toEqual([1n << 24n, 0n]);
  },
);

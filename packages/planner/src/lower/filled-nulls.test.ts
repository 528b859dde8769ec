import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { loadPostgres } from '../postgres/postgres.ts';
import { planReport } from '../plan-report.ts';
import { planRows } from '../plan-rows.ts';

const TABLE = `table: study.patient
rows: one-per-subject
columns:
  level: { type: integer, range: [0, 900] }
  stay: integer
  age: { type: integer, range: [0, 120], nullable: false }`;
const catalogue = withTableFile(TABLE, 'study.yaml', 'CatalogueInvalid');
const postgres = await loadPostgres();
const ofReport = (text: string) =>
  textsOf(planReport({ text, name: 'it' }, catalogue, postgres).statements[0]!.warnings);

test.each([
  ['least(level, 20)', '', true],
  ['ln(greatest(1, level / 2))', '', true],
  ['least(greatest(level, 5), 20)', '', true],
  ['CASE WHEN age > 50 THEN least(level, 20) END', '', true],
  ['CASE WHEN level IS NOT NULL THEN least(level, 20) END', '', false],
  ['CASE WHEN level IS NULL THEN 0 ELSE least(level, 20) END', '', false],
  ['least(level, 20)', 'WHERE level IS NOT NULL', false],
  ['least(coalesce(level, 0), 20)', '', false],
  ['least(age, 90)', '', false],
  ['least(level, stay)', '', false],
])('%s %s fills in a value: %s', (value, where, fills) => {
  const warnings = fills ? [expect.stringContaining('turns a missing level into its limit')] : [];
  const text = `SELECT subject, ${value} AS x FROM patient ${where}`;
  expect(textsOf(planRows({ text, name: 'it' }, catalogue, postgres).warnings)).toEqual(warnings);
  expect(ofReport(`SELECT avg(${value}) FROM patient ${where}`)).toEqual(warnings);
});

test.each([
  'SELECT avg(least(level, 20)) FILTER (WHERE level > 0) FROM patient',
  'SELECT CASE WHEN stay IS NOT NULL THEN least(greatest(floor(stay / 7), 0), 10) END, count(*) FROM patient GROUP BY 1',
  'SELECT avg(x) FROM (SELECT CASE WHEN sum(stay) IS NOT NULL THEN least(sum(stay), 9) END AS x FROM patient GROUP BY subject) p',
  'SELECT greatest(avg(level), 1) FROM patient',
])('%s needs no warning', (text) => expect(ofReport(text)).toEqual([]));

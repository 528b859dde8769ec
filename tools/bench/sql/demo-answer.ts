/**
 * Measures the total of the demo's first answer, with its households, consents, table and budget.
 *
 *   node tools/bench/sql/demo-answer.ts [RUNS] [BUDGET IN PERCENT]
 */
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { total } from '@scs/statistics/internal/numbers/total.ts';
import type { StatementResult } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import { fileRecords } from '@scs/trial';
import { policyOption } from '../../../cli/src/try/policy.ts';
import { enterprises, prepareData, withDuckDb } from '../../demo/data.ts';
import { repository } from '../../demo/folders.ts';
import { REPORT_BUDGET_PERCENT, REPORT_FILE } from '../../demo/report.ts';
import { consentingSql } from '../../demo/truth.ts';
import { compared, coverageOf } from '../../../test/sql/coverage.ts';
import { redraws } from './redraws.ts';

const [runs = '100', budget = `${REPORT_BUDGET_PERCENT}%`] = process.argv.slice(2);
const demo = await prepareData();
using folder = mkdtempDisposableSync(join(tmpdir(), 'demo-answer-'));
const fileOf = (name: string): string => join(folder.path, `${name}.parquet`);
await withDuckDb(async (db) => {
  for (const name of enterprises)
    await db.run(`COPY (FROM '${demo.records[name]}' WHERE "purchase.commodity" = 'COFFEE'
      AND subject IN ${consentingSql([demo.consents[name]], 'analytics')}) TO '${fileOf(name)}'`);
});
const tables = join(repository, 'examples/demo/catalogue.yaml');
const catalogue = withTableFile(readFileSync(tables, 'utf8'), tables, 'CatalogueInvalid');
using records = await fileRecords({ data: enterprises.map(fileOf), catalogue });
const policy = await policyOption({ text: () => join(repository, 'examples/demo/genesis.yaml') });
const draws = await redraws(
  records,
  policy!,
  readFileSync(REPORT_FILE, 'utf8'),
  { budget: parseFloat(budget) },
  Number(runs),
);

const salesIn = ({ rows }: StatementResult): number => total(rows.map((row) => Number(row[1]!.text)));
const byBound = Map.groupBy(draws, ({ result }) => Math.round(result.columns[1]!.bounds![0]!.bound));
console.log('bound | answers | clipping takes | mean error | median error | typical error | all months low | coverage');
for (const [bound, answers] of [...[...byBound].toSorted(([a], [b]) => a - b), ['all', draws] as const]) {
  const errors = answers.map(({ result, truth }) => salesIn(result) / salesIn(truth) - 1);
  const months = answers.map(({ result, truth }) => compared(result, truth));
  const shares = [
    1 - total(answers.map(({ clipped, truth }) => salesIn(clipped) / salesIn(truth))) / answers.length,
    total(errors) / answers.length,
    errors.toSorted((a, b) => a - b)[answers.length >> 1]!,
    Math.hypot(...errors) / Math.sqrt(answers.length),
    months.filter((ofAnswer) => ofAnswer.every(({ value, truth }) => value < truth)).length / answers.length,
    coverageOf(months.flat()),
  ];
  console.log([bound, answers.length, ...shares.map((share) => (100 * share).toFixed(1))].join(' | '));
}

/**
 * Measures the total of the demo's first answer, with its households, consents, table and budget.
 * The answer is coffee sales by month. Each run chooses a contribution bound under noise, and the
 * output has a line for each bound that was chosen.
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
import { enterprises, prepareData, withDuckDb, type DemoData } from '../../demo/data.ts';
import { repository } from '../../demo/folders.ts';
import { REPORT_BUDGET_PERCENT, REPORT_FILE } from '../../demo/report.ts';
import { consentingSql } from '../../demo/truth.ts';
import { compared, coverageOf } from '../../../test/sql/coverage.ts';
import { redraws, type Redraw } from './redraws.ts';

/** Writes each enterprise's coffee purchases of consenting households, and returns the files. */
const writeCoffeeSales = async (demo: DemoData, folder: string): Promise<string[]> => {
  const fileOf = (name: string): string => join(folder, `${name}.parquet`);
  await withDuckDb(async (db) => {
    for (const name of enterprises)
      await db.run(`COPY (FROM '${demo.records[name]}' WHERE "purchase.commodity" = 'COFFEE'
      AND subject IN ${consentingSql([demo.consents[name]], 'analytics')}) TO '${fileOf(name)}'`);
  });
  return enterprises.map(fileOf);
};

const salesIn = ({ rows }: StatementResult): number => total(rows.map((row) => Number(row[1]!.text)));

const lineOf = (label: string, answers: readonly Redraw[]): string => {
  const errors = answers.map(({ result, truth }) => salesIn(result) / salesIn(truth) - 1);
  const months = answers.map(({ result, truth }) => compared(result, truth));
  const keptShares = answers.map(({ clipped, truth }) => salesIn(clipped) / salesIn(truth));
  const lowInAllMonths = months.filter((ofAnswer) => ofAnswer.every(({ value, truth }) => value < truth));
  const shares = {
    takenByClipping: 1 - total(keptShares) / answers.length,
    meanError: total(errors) / answers.length,
    medianError: errors.toSorted((a, b) => a - b)[Math.floor(answers.length / 2)]!,
    rootMeanSquareError: Math.hypot(...errors) / Math.sqrt(answers.length),
    allMonthsLow: lowInAllMonths.length / answers.length,
    coverage: coverageOf(months.flat()),
  };
  const percentages = Object.values(shares).map((share) => (100 * share).toFixed(1));
  return [label, answers.length, ...percentages].join(' | ');
};

const [runs = '100', budget = `${REPORT_BUDGET_PERCENT}%`] = process.argv.slice(2);
const demo = await prepareData();
using folder = mkdtempDisposableSync(join(tmpdir(), 'demo-answer-'));
const data = await writeCoffeeSales(demo, folder.path);
const tables = join(repository, 'examples/demo/catalogue.yaml');
const catalogue = withTableFile(readFileSync(tables, 'utf8'), tables, 'CatalogueInvalid');
using records = await fileRecords({ data, catalogue });
const policy = await policyOption({ text: () => join(repository, 'examples/demo/genesis.yaml') });
const draws = await redraws(
  records,
  policy!,
  readFileSync(REPORT_FILE, 'utf8'),
  { budget: parseFloat(budget) },
  Number(runs),
);

const byBound = Map.groupBy(draws, ({ result }) => Math.round(result.columns[1]!.bounds![0]!.bound));
console.log('bound | answers | clipping takes | mean error | median error | typical error | all months low | coverage');
const ascendingBounds = [...byBound.keys()].toSorted((a, b) => a - b);
for (const bound of ascendingBounds) console.log(lineOf(String(bound), byBound.get(bound)!));
console.log(lineOf('all', draws));

/** Whether a top list of the demo's data misleads, and which cells it shows (ADR 0098). */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { ask, prepare } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { LocalSnapshot } from '@scs/trial';
import { step } from '../../scripts/host/progress.ts';
import { prepareData, withDuckDb } from '../../demo/data.ts';
import { purchaseTable } from '../../demo/truth.ts';
import { compared, coverageOf, type Compared } from '../../../test/sql/coverage.ts';
import { groupOf } from '../../../test/sql/purchases.ts';
import type { BenchReport } from '../report.ts';
import { written } from './coverage/tables.ts';

/** The first is a tenth of the demo's budget. */
const RHOS = [0.05, 0.5];
const MANY_HOUSEHOLDS = 100;
const FEW_HOUSEHOLDS = 3;

const CELLS = 'FROM retail.purchase GROUP BY 1, 2';
const TOP_THREE = `SELECT * FROM (
  SELECT age_band, department, sum(spend), rank() OVER (PARTITION BY age_band ORDER BY sum(spend) DESC) AS place ${CELLS}
) ranked WHERE place <= 3`;

const demoPurchases = (folder: string) =>
  withDuckDb(async (db) => {
    await db.run(purchaseTable(await prepareData()));
    const valuesOf = async (column: string): Promise<string[]> => {
      const query = `SELECT DISTINCT ${column}::VARCHAR FROM retail.purchase WHERE ${column}::VARCHAR <> 'unknown' ORDER BY 1`;
      return (await db.runAndReadAll(query)).getRows().map(([value]) => String(value));
    };
    const lists = { department: await valuesOf('department'), age_band: await valuesOf('age_band') };
    // The statements read only each household's total in a department.
    const query = `SELECT subject, department::VARCHAR AS department, age_band, sum(spend)::BIGINT AS spend FROM retail.purchase GROUP BY ALL`;
    return { catalogue: aSqlCatalogue({ lists }), file: await written(db, join(folder, 'purchases.parquet'), query) };
  });

type Row = StatementResult['rows'][number];
const cellOf = ([age, department]: Row): string => `${age!.text} / ${department!.text}`;
const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

/** For each age group, its true top three are found, uncertain, absent with a note, or wrong. */
const verdictsOf = ({ rows, ranking }: StatementResult, truth: StatementResult): string[] =>
  [...Map.groupBy(truth.rows, ([age]) => age!.text)].map(([age, trueTop]) => {
    const rowsOfAge = [...rows.entries()].filter(([, row]) => row[0]!.text === age);
    if (trueTop.every((row) => rowsOfAge.some(([, shown]) => cellOf(shown) === cellOf(row)))) return 'found';
    if (rowsOfAge.length === 0) return ranking?.hasHiddenRival ? 'absent' : 'wrong';
    return rowsOfAge.some(([i]) => ranking?.uncertainRows?.includes(i)) ? 'uncertain' : 'wrong';
  });

export const sqlBreakdowns = async (runs: number): Promise<BenchReport> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-breakdowns-'));
  const { catalogue, file } = await step('Preparing the purchases', () => demoPurchases(folder.path));
  const postgres = await loadPostgres();
  using snapshot = await LocalSnapshot.open(file);
  const group = groupOf(catalogue, snapshot);
  const plan = (text: string) => planReport({ text, name: 'report' }, catalogue, postgres);
  // Both statements read one aggregate, so the whole table costs nothing more.
  const report = plan(`${TOP_THREE}; SELECT age_band, department, sum(spend) ${CELLS}`);
  const [trueTop, trueTable] = await group.truth(report, postgres);
  const [counted] = await group.truth(plan(`SELECT age_band, department, count(DISTINCT subject) ${CELLS}`), postgres);
  const households = new Map(counted!.rows.map((row) => [cellOf(row), Number(row[2]!.text)]));
  const largest = trueTop!.rows.filter((row) => row[3]!.text === '1').map(cellOf);
  const crowded = largest.filter((cell) => households.get(cell)! >= MANY_HOUSEHOLDS);

  const measure = async (rho: number): Promise<string[]> => {
    const request = { rho, maxRho: rho, fresh: true };
    const preparation = await prepare(report, request, group.settingOf(report), group.runner());
    const verdicts: string[][] = [];
    const shownCells: string[] = [];
    const numbers: Compared[] = [];
    for (let run = 0; run < runs; run++) {
      const [top, table] = (await ask(preparation, group.runner({ seed: `${rho} ${run}` }), postgres)).statements;
      verdicts.push(verdictsOf(top!.result, trueTop!));
      shownCells.push(...table!.result.rows.map(cellOf));
      numbers.push(...compared(table!.result, trueTable!));
    }
    const ofGroups = (verdict: string): string =>
      percent(verdicts.flat().filter((one) => one === verdict).length / verdicts.flat().length);
    return [
      String(rho),
      percent(verdicts.filter((ofRun) => !ofRun.includes('wrong')).length / runs),
      ...['found', 'uncertain', 'absent'].map(ofGroups),
      percent(shownCells.filter((cell) => crowded.includes(cell)).length / crowded.length / runs),
      (shownCells.filter((cell) => (households.get(cell) ?? 0) <= FEW_HOUSEHOLDS).length / runs).toFixed(2),
      percent(coverageOf(numbers)),
    ];
  };
  const rows: string[][] = [];
  for (const rho of RHOS) rows.push(await step(`Asking at rho ${rho}`, () => measure(rho)));
  const head = [
    'rho',
    'runs that do not mislead',
    'groups found',
    'called uncertain',
    'wholly suppressed',
    `first places of ${MANY_HOUSEHOLDS} households shown`,
    `cells of up to ${FEW_HOUSEHOLDS} shown in a run`,
    'coverage',
  ];
  return {
    name: 'sql-breakdowns',
    work: [`The statement has ${trueTable!.cells} cells, and is asked ${runs} times at each rho in three Vaults.`],
    tables: [{ head, rows }],
  };
};

/**
 * Asks for the top three departments of each age group in the demo's data. It measures how often the noised list
 * misleads, and which cells of the whole table are shown (docs/design/intervals.md, "Breakdowns").
 */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { LocalSnapshot, type LocalGroup } from '@scs/trial';
import { step } from '../../scripts/host/progress.ts';
import { prepareData, withDuckDb } from '../../demo/data.ts';
import { purchaseTable } from '../../demo/truth.ts';
import { compared, coverageOf, type Compared } from '../../../test/sql/coverage.ts';
import { groupOf } from '../../../test/sql/purchases.ts';
import { RHOS } from '../budgets.ts';
import type { BenchReport } from '../report.ts';
import { written } from './coverage/tables.ts';
import { sessionSetting } from './session-setting.ts';
import { HOUSEHOLDS } from './data.ts';

/** The first is a tenth of the demo's budget. */
const BUDGETS = RHOS['sql-breakdowns'];
const MANY_HOUSEHOLDS = 100;
const FEW_HOUSEHOLDS = 3;

const CELLS = 'FROM retail.purchase GROUP BY 1, 2';
const TOP_THREE = `SELECT * FROM (
  SELECT age_band, department, sum(spend), rank() OVER (PARTITION BY age_band ORDER BY sum(spend) DESC) AS place ${CELLS}
) ranked WHERE place <= 3`;
const PLACE_COLUMN = 3;

type Catalogue = ReturnType<typeof aSqlCatalogue>;

const demoPurchases = (folder: string): Promise<{ catalogue: Catalogue; file: string }> =>
  withDuckDb(async (db) => {
    await db.run(purchaseTable(await prepareData()));
    const valuesOf = async (column: string): Promise<string[]> => {
      const query = `SELECT DISTINCT ${column}::VARCHAR FROM retail.purchase WHERE ${column}::VARCHAR <> 'unknown' ORDER BY 1`;
      return (await db.runAndReadAll(query)).getRows().map(([value]) => String(value));
    };
    const lists = { department: await valuesOf('department'), age_band: await valuesOf('age_band') };
    // The statements read only each household's total in a department.
    const query = `SELECT subject, department::VARCHAR AS department, age_band, sum(spend)::BIGINT AS spend FROM retail.purchase GROUP BY ALL`;
    return {
      catalogue: aSqlCatalogue({ lists, heaviest: HOUSEHOLDS }),
      file: await written(db, join(folder, 'purchases.parquet'), query),
    };
  });

type Row = StatementResult['rows'][number];
const cellOf = ([age, department]: Row): string => `${age!.text} / ${department!.text}`;
const isFaint = (row: Row): boolean => row.some((value) => value.isFaint);
const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

/**
 * An answer shows an age group's true top three, calls its ranking uncertain, leaves the group out
 * with a note, or misleads.
 */
type Verdict = 'found' | 'uncertain' | 'absent' | 'wrong';

const verdictsOf = ({ rows, ranking }: StatementResult, truth: StatementResult): Verdict[] => {
  const trueTopByAge = Map.groupBy(truth.rows, ([age]) => age!.text);
  return [...trueTopByAge].map(([age, trueTop]) => {
    const rowIndexes = [...rows.keys()].filter((i) => rows[i]![0]!.text === age);
    const shownCells = rowIndexes.map((i) => cellOf(rows[i]!));
    if (trueTop.every((row) => shownCells.includes(cellOf(row)))) return 'found';
    // `hasHiddenRival` means that a suppressed cell may belong in the top list.
    if (shownCells.length === 0) return ranking?.hasHiddenRival ? 'absent' : 'wrong';
    return rowIndexes.some((i) => ranking?.uncertainRows?.includes(i)) ? 'uncertain' : 'wrong';
  });
};

/** The top list and the whole table as one report, with their true results. */
interface Question {
  readonly report: ReturnType<typeof planReport>;
  readonly trueTop: StatementResult;
  readonly trueTable: StatementResult;
  /** The true number of households in each cell. */
  readonly households: ReadonlyMap<string, number>;
}

interface Run {
  readonly verdicts: readonly Verdict[];
  readonly unmarkedCells: readonly string[];
  readonly faintCells: readonly string[];
  readonly numbers: readonly Compared[];
}

const questionOf = async (group: LocalGroup, catalogue: Catalogue, postgres: Postgres): Promise<Question> => {
  const plan = (text: string): Question['report'] => planReport({ text, name: 'report' }, catalogue, postgres);
  // Both statements read one aggregate, so the whole table costs nothing more.
  const report = plan(`${TOP_THREE}; SELECT age_band, department, sum(spend) ${CELLS}`);
  const [trueTop, trueTable] = await group.truth(report, postgres);
  const [counted] = await group.truth(plan(`SELECT age_band, department, count(DISTINCT subject) ${CELLS}`), postgres);
  const households = new Map(counted!.rows.map((row) => [cellOf(row), Number(row[2]!.text)]));
  return { report, trueTop: trueTop!, trueTable: trueTable!, households };
};

const figuresOf = (runs: readonly Run[], { trueTop, households }: Question): string[] => {
  const soundRuns = runs.filter((run) => !run.verdicts.includes('wrong'));
  const verdicts = runs.flatMap((run) => run.verdicts);
  const shareOf = (verdict: Verdict): number => verdicts.filter((one) => one === verdict).length / verdicts.length;

  const unmarkedCells = runs.flatMap((run) => run.unmarkedCells);
  const faintCells = runs.flatMap((run) => run.faintCells);
  const firstPlaces = trueTop.rows.filter((row) => row[PLACE_COLUMN]!.text === '1').map(cellOf);
  const crowded = firstPlaces.filter((cell) => households.get(cell)! >= MANY_HOUSEHOLDS);
  const shownCrowded = unmarkedCells.filter((cell) => crowded.includes(cell));
  const isSparse = (cell: string): boolean => (households.get(cell) ?? 0) <= FEW_HOUSEHOLDS;
  const perRun = (cells: readonly string[]): string => (cells.length / runs.length).toFixed(2);
  return [
    percent(soundRuns.length / runs.length),
    percent(shareOf('found')),
    percent(shareOf('uncertain')),
    percent(shareOf('absent')),
    percent(shownCrowded.length / crowded.length / runs.length),
    perRun(unmarkedCells.filter(isSparse)),
    perRun(faintCells),
    perRun(faintCells.filter(isSparse)),
    percent(coverageOf(runs.flatMap((run) => run.numbers))),
  ];
};

export const sqlBreakdowns = async (runs: number): Promise<BenchReport> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-breakdowns-'));
  const { catalogue, file } = await step('Preparing the purchases', () => demoPurchases(folder.path));
  const postgres = await loadPostgres();
  using snapshot = await LocalSnapshot.open(file);
  const group = groupOf(catalogue, snapshot);
  const question = await questionOf(group, catalogue, postgres);
  const { report, trueTop, trueTable } = question;

  const measure = async (rho: number): Promise<string[]> => {
    const request = { rho, maxRho: rho, fresh: true };
    const preparation = await prepare(report, request, sessionSetting(group, report), group.runner());
    const answered: Run[] = [];
    for (let run = 0; run < runs; run++) {
      const [top, table] = (await ask(preparation, group.runner({ seed: `${rho} ${run}` }), postgres)).statements;
      answered.push({
        verdicts: verdictsOf(top!.result, trueTop),
        unmarkedCells: table!.result.rows.filter((row) => !isFaint(row)).map(cellOf),
        faintCells: table!.result.rows.filter(isFaint).map(cellOf),
        numbers: compared(table!.result, trueTable),
      });
    }
    return [String(rho), ...figuresOf(answered, question)];
  };
  const rows: string[][] = [];
  for (const rho of BUDGETS) rows.push(await step(`Asking at rho ${rho}`, () => measure(rho)));
  const head = [
    'rho',
    'runs that do not mislead',
    'groups found',
    'called uncertain',
    'wholly suppressed',
    `first places of ${MANY_HOUSEHOLDS} households unmarked`,
    `unmarked cells of up to ${FEW_HOUSEHOLDS} in a run`,
    'faint cells in a run',
    `faint cells of up to ${FEW_HOUSEHOLDS}`,
    'coverage',
  ];
  return {
    name: 'sql-breakdowns',
    work: [`The statement has ${trueTable.cells} cells, and is asked ${runs} times at each rho in three Vaults.`],
    tables: [{ head, rows }],
  };
};

/** How often the intervals of SQL hold the true value, beside those of release 4 (ADR 0096). */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { total } from '@scs/client/internal/sql/answer/clipping/histogram.ts';
import { ask, prepare } from '@scs/client/internal/sql/asking/ask.ts';
import type { ReportAnswer } from '@scs/client/internal/sql/asking/report-answer.ts';
import type { TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import { planReport } from '@scs/client/internal/sql/planner/plan-report.ts';
import { loadPostgres } from '@scs/client/internal/sql/postgres.ts';
import { step } from '../../../../scripts/host/progress.ts';
import { withDuckDb } from '../../../demo/data.ts';
import { compared, coverageOf, type Compared } from '../../../sql/coverage.ts';
import { median } from '../../figures.ts';
import type { BenchReport } from '../../report.ts';
import { dominantCell } from './dominant-cell.ts';
import { askingAsRelease4 } from './release-4.ts';
import { demoTables, healthTables, joinedTables, musicTables, type MeasuredTable } from './tables.ts';

/** The cost of one statement in each Vault. The demo's statements take the last. */
const RHOS = [0.005, 0.025, 0.1];

/** Error and width are shares of the mean true number. */
interface Score {
  readonly coverage: number;
  readonly error: number;
  readonly width: number;
  readonly noiseOnly: number;
}

interface Row {
  readonly name: string;
  readonly rho: number;
  readonly now: Score;
  readonly release4: Score;
}

interface Effort {
  readonly draws: number;
  readonly ofRelease4: number;
  readonly noise: true | 'normal';
}

const mean = (numbers: readonly number[]): number => total(numbers) / numbers.length;

const scoreOf = (numbers: readonly Compared[]): Score => {
  const size = mean(numbers.map(({ truth }) => Math.abs(truth)));
  return {
    coverage: coverageOf(numbers),
    error: Math.sqrt(mean(numbers.map(({ value, truth }) => (value - truth) ** 2))) / size,
    width: median(numbers.map(({ low, high }) => high - low)) / size,
    noiseOnly: mean(numbers.map(({ noiseOnly }) => Number(noiseOnly))),
  };
};

/** One row for each statement and rho. The group keeps the exact sums of each bound. */
const measure = async (
  { name, sql, catalogue, open }: MeasuredTable,
  { draws, ofRelease4, noise }: Effort,
): Promise<Row[]> => {
  const postgres = await loadPostgres();
  await using ending = new AsyncDisposableStack();
  const group = await open(ending);
  const report = planReport({ text: sql, name }, catalogue, postgres);
  const setting = group.settingOf(report);
  const truths = await group.truth(report, postgres);
  const rows: Row[] = [];
  for (const rho of RHOS) {
    const scores = async (times: number, asking: (runner: TaskRunner) => Promise<ReportAnswer>): Promise<Score[]> => {
      const numbers = truths.map((): Compared[] => []);
      for (let draw = 0; draw < times; draw++) {
        const { statements } = await asking(group.runner({ seed: `${name} ${rho} ${draw}`, noise }));
        for (const [i, { result }] of statements.entries()) numbers[i]!.push(...compared(result, truths[i]!));
      }
      // Release 4's bounds are given by hand here, and an open interval would always hold.
      return numbers.map((own) => scoreOf(own.map((one) => ({ ...one, ...one.unbiased }))));
    };
    const budget = rho * truths.length;
    const preparation = await prepare(report, { rho: budget, maxRho: budget, fresh: true }, setting, group.runner());
    const now = await scores(draws, (runner) => ask(preparation, runner, postgres));
    const release4 = await scores(ofRelease4, await askingAsRelease4(report, budget, setting, postgres));
    for (const [i, { title = name }] of report.statements.entries())
      rows.push({ name: title, rho, now: now[i]!, release4: release4[i]! });
  }
  return rows;
};

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
const rough = (share: number): string => (Number.isFinite(share) ? percent(share) : 'unbounded');

const summaryRow = (set: string, rows: readonly Row[]): string[] => {
  const coverage = (of: 'now' | 'release4'): string => percent(mean(rows.map((row) => row[of].coverage)));
  // Two unbounded intervals count as equally wide.
  const ratio = (of: 'error' | 'width'): string =>
    median(rows.map(({ now, release4 }) => (now[of] === release4[of] ? 1 : now[of] / release4[of]))).toFixed(2);
  const noiseOnly = percent(mean(rows.map(({ now }) => now.noiseOnly)));
  return [set, coverage('now'), coverage('release4'), ratio('error'), ratio('width'), noiseOnly];
};

const worstRow = (set: string, rows: readonly Row[]): string[] => {
  const { name, rho, now, release4 } = rows.toSorted((a, b) => a.now.coverage - b.now.coverage)[0]!;
  return [set, name, String(rho), percent(now.coverage), percent(release4.coverage)];
};

const detailRow = ({ name, now, release4 }: Row): string[] => [
  name,
  ...(['coverage', 'error', 'width'] as const).flatMap((of) => [rough(now[of]), rough(release4[of])]),
];

export const sqlCoverage = async (categories: number, draws: number): Promise<BenchReport> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-coverage-'));
  const { report, ofCategories, departments, joined, music, health } = await step('Preparing the tables', () =>
    withDuckDb(async (db) => ({
      ...(await demoTables(db, folder.path, categories)),
      joined: await joinedTables(db),
      music: await musicTables(db, folder.path),
      health: await healthTables(db, folder.path),
    })),
  );
  const fewer = Math.ceil(draws / 4);
  const measureAll = async (tables: readonly MeasuredTable[], given: Partial<Effort> = {}) => {
    const effort: Effort = { draws, ofRelease4: fewer, noise: 'normal', ...given };
    const rows: Row[] = [];
    for (const table of tables) rows.push(...(await step(table.name, () => measure(table, effort))));
    return rows;
  };
  const ofDemo = await measureAll([report], { ofRelease4: draws, noise: true });
  const ofMusic = await measureAll(music);
  // Its statistics have many bounds, so most draws run the executor again.
  const ofHealth = await measureAll(health, { draws: fewer });
  const ofJoins = await measureAll(joined);
  const isAsInDemo = ({ rho }: Row): boolean => rho === RHOS.at(-1);
  const isFirst = ({ name }: Row): boolean => name === ofDemo[0]!.name;
  const sets = Object.entries({
    "the demo's first answer": ofDemo.filter((row) => isFirst(row) && isAsInDemo(row)),
    'the same with less budget': ofDemo.filter((row) => isFirst(row) && !isAsInDemo(row)),
    "the demo's second answer": ofDemo.filter((row) => !isFirst(row)),
    [`${categories} categories`]: await measureAll(ofCategories),
    CDNOW: ofMusic,
    flchain: ofHealth,
    joins: ofJoins,
  });
  return {
    name: 'sql-coverage',
    work: [
      `Each statement is asked ${draws} times at each rho of ${RHOS.join(', ')} in each of three Vaults. Those on flchain and on departments are asked ${fewer} times, and so is release 4 on all but the demo's. ` +
        'Coverage is the mean over tables and budgets. The error is the root mean square, and the width is the median. Their ratios to release 4 are medians over tables and budgets.',
    ],
    tables: [
      {
        head: ['tables', 'coverage', 'in release 4', 'error ratio', 'width ratio', 'marked noise only'],
        rows: sets.map(([set, rows]) => summaryRow(set, rows)),
      },
      {
        head: ['worst of', 'table', 'rho', 'its coverage', 'in release 4'],
        rows: sets.map(([set, rows]) => worstRow(set, rows)),
      },
      {
        head: [`at rho ${RHOS.at(-1)}`, 'coverage', 'in release 4', 'error', 'in release 4', 'width', 'in release 4'],
        rows: [...ofDemo, ...ofMusic, ...ofHealth, ...ofJoins].filter(isAsInDemo).map(detailRow),
      },
      await step(departments.name, () => dominantCell(departments, RHOS.slice(1), fewer)),
    ],
  };
};

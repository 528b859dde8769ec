/** How often the intervals of SQL hold the true value (docs/design/intervals.md, "Correcting for clipping"). */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { total } from '@scs/statistics/internal/numbers/total.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { step } from '../../../scripts/host/progress.ts';
import { withDuckDb } from '../../../demo/data.ts';
import { compared, coverageOf, type Compared } from '../../../../test/sql/coverage.ts';
import { RHOS } from '../../budgets.ts';
import { median } from '../../figures.ts';
import type { BenchReport } from '../../report.ts';
import { dominantCell } from './dominant-cell.ts';
import { demoTables, healthTables, joinedTables, musicTables, type MeasuredTable } from './tables.ts';
import { sessionSetting } from '../session-setting.ts';

/** The cost of one statement in each Vault. The demo's statements take the last. */
const BUDGETS = RHOS['sql-coverage'];

/** Error and width are shares of the mean true number. */
interface Score {
  readonly coverage: number;
  readonly error: number;
  readonly width: number;
  /** The share of the numbers that are marked "may be biased". */
  readonly noiseOnly: number;
}

interface Row extends Score {
  readonly name: string;
  readonly rho: number;
}

interface Effort {
  readonly draws: number;
  /** `true` draws from the real samplers, and 'normal' from a faster normal distribution. */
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

/**
 * A number that may be biased can have an interval with an open end, which would hold the truth too
 * easily. Such a number is scored by `unbiased`, the closed interval that assumes no bias.
 */
const withClosedInterval = (number: Compared): Compared => ({ ...number, ...number.unbiased });

/**
 * Returns one row for each statement and rho. The group caches the exact sums under each
 * contribution bound, so a repeated bound only needs new noise.
 */
const measure = async ({ name, sql, catalogue, open }: MeasuredTable, { draws, noise }: Effort): Promise<Row[]> => {
  const postgres = await loadPostgres();
  await using ending = new AsyncDisposableStack();
  const group = await open(ending);
  const report = planReport({ text: sql, name }, catalogue, postgres);
  const setting = sessionSetting(group, report);
  const truths = await group.truth(report, postgres);
  const rows: Row[] = [];
  for (const rho of BUDGETS) {
    const budget = rho * truths.length;
    const preparation = await prepare(report, { rho: budget, maxRho: budget, fresh: true }, setting, group.runner());
    const numbers = truths.map((): Compared[] => []);
    for (let draw = 0; draw < draws; draw++) {
      const { statements } = await ask(preparation, group.runner({ seed: `${name} ${rho} ${draw}`, noise }), postgres);
      for (const [i, { result }] of statements.entries()) numbers[i]!.push(...compared(result, truths[i]!));
    }
    for (const [i, { title = name }] of report.statements.entries())
      rows.push({ name: title, rho, ...scoreOf(numbers[i]!.map(withClosedInterval)) });
  }
  return rows;
};

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
const percentOrUnbounded = (share: number): string => (Number.isFinite(share) ? percent(share) : 'unbounded');

const summaryRow = (set: string, rows: readonly Row[]): string[] => [
  set,
  percent(mean(rows.map(({ coverage }) => coverage))),
  percent(median(rows.map(({ error }) => error))),
  percentOrUnbounded(median(rows.map(({ width }) => width))),
  percent(mean(rows.map(({ noiseOnly }) => noiseOnly))),
];

const worstRow = (set: string, rows: readonly Row[]): string[] => {
  const { name, rho, coverage } = rows.toSorted((a, b) => a.coverage - b.coverage)[0]!;
  return [set, name, String(rho), percent(coverage)];
};

const detailRow = ({ name, coverage, error, width }: Row): string[] => [
  name,
  ...[coverage, error, width].map(percentOrUnbounded),
];

interface Size {
  readonly categories: number;
  readonly runs: number;
  /** The most tables of each set. */
  readonly cases: number;
}

const measureAll = async (tables: readonly MeasuredTable[], effort: Effort): Promise<Row[]> => {
  const rows: Row[] = [];
  for (const table of tables) rows.push(...(await step(table.name, () => measure(table, effort))));
  return rows;
};

const hasDemoBudget = ({ rho }: Row): boolean => rho === BUDGETS.at(-1);

/** Splits the rows of the demo's report by statement, and those of the first one by budget. */
const demoSets = (rows: readonly Row[]): Record<string, Row[]> => {
  const isFirstStatement = ({ name }: Row): boolean => name === rows[0]!.name;
  return {
    "the demo's first answer": rows.filter((row) => isFirstStatement(row) && hasDemoBudget(row)),
    'the same with less budget': rows.filter((row) => isFirstStatement(row) && !hasDemoBudget(row)),
    "the demo's second answer": rows.filter((row) => !isFirstStatement(row)),
  };
};

export const sqlCoverage = async ({ categories, runs: draws, cases }: Size): Promise<BenchReport> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-coverage-'));
  const { report, ofCategories, departments, joined, music, health } = await step('Preparing the tables', () =>
    withDuckDb(async (db) => ({
      ...(await demoTables(db, folder.path, categories)),
      joined: await joinedTables(db),
      music: await musicTables(db, folder.path),
      health: await healthTables(db, folder.path),
    })),
  );
  const fewerDraws = Math.ceil(draws / 4);
  const effort: Effort = { draws, noise: 'normal' };
  const demoRows = await measureAll([report].slice(0, cases), { ...effort, noise: true });
  const musicRows = await measureAll(music.slice(0, cases), effort);
  // The health statistics have many contribution bounds, so most draws run the executor again.
  const healthRows = await measureAll(health.slice(0, cases), { ...effort, draws: fewerDraws });
  const joinRows = await measureAll(joined.slice(0, cases), effort);
  const sets = Object.entries({
    ...demoSets(demoRows),
    [`${categories} categories`]: await measureAll(ofCategories.slice(0, cases), effort),
    CDNOW: musicRows,
    flchain: healthRows,
    joins: joinRows,
  });
  return {
    name: 'sql-coverage',
    work: [
      `Each statement is asked ${draws} times at each rho of ${BUDGETS.join(', ')} in each of three Vaults. Those on flchain and on departments are asked ${fewerDraws} times. ` +
        'Coverage is the mean over tables and budgets. A table has the root mean square of its errors and the median of its widths. A set of tables has the medians of both.',
    ],
    tables: [
      {
        head: ['tables', 'coverage', 'median error', 'median width', 'may be biased'],
        rows: sets.map(([set, rows]) => summaryRow(set, rows)),
      },
      {
        head: ['worst of', 'table', 'rho', 'its coverage'],
        rows: sets.map(([set, rows]) => worstRow(set, rows)),
      },
      {
        head: [`at rho ${BUDGETS.at(-1)}`, 'coverage', 'error', 'width'],
        rows: [...demoRows, ...musicRows, ...healthRows, ...joinRows].filter(hasDemoBudget).map(detailRow),
      },
      await step(departments.name, () => dominantCell(departments, BUDGETS.slice(1), fewerDraws)),
    ],
  };
};

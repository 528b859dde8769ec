/**
 * Measures private partition selection, which finds the keys for a GROUP BY on free text. It counts how many of the ten
 * commonest values an answer shows (docs/design/plans.md, "Free text").
 */
import { searchesKeys } from '@scs/protocol/sql';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { findingsIn } from '@scs/client/internal/sql/asking/keys/search.ts';
import { OTHER_KEY } from '@scs/planner/internal/formats/found-keys.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { ReportAnswer, StatementResult } from '@scs/client/sql';
import { step } from '../../scripts/host/progress.ts';
import { catalogue, groupOf } from '../../../test/sql/text/diagnoses.ts';
import { diagnosesOf, type Population } from '../../../test/sql/text/people.ts';
import { RHOS } from '../budgets.ts';
import { median } from '../figures.ts';
import type { BenchReport } from '../report.ts';
import { sessionSetting } from './session-setting.ts';

const [RHO] = RHOS['sql-keys'];
const CODES = 5000;
const TOP_TEN = 'SELECT code, count(DISTINCT subject) FROM diagnosis GROUP BY 1 ORDER BY 2 DESC LIMIT 10';
const TITLES = { codes: 'codes of 5 bytes', names: 'names of 27 to 46 bytes' };

/** Leaves out `OTHER_KEY`, the cell that collects all values which were not found. */
const keysOf = ({ rows }: StatementResult): (string | null)[] =>
  rows.map(([key]) => key!.text).filter((key) => key !== OTHER_KEY);

interface Run {
  /** The number of the true ten keys that the answer shows. */
  readonly hits: number;
  /** All keys that the searches found, shown or not. */
  readonly found: readonly unknown[];
}

const scoreRun = (answer: ReportAnswer, truth: StatementResult): Run => {
  const shownKeys = keysOf(answer.statements[0]!.result);
  const trueKeys = keysOf(truth);
  const searches = answer.paid.filter(({ plan }) => plan.statements.some(searchesKeys));
  return {
    hits: shownKeys.filter((key) => trueKeys.includes(key)).length,
    found: searches.flatMap(findingsIn).flatMap(({ keys }) => keys ?? []),
  };
};

const figuresOf = (runs: readonly Run[], presentKeys: ReadonlySet<unknown>): string[] => {
  const hits = runs.map((run) => run.hits);
  const foundCounts = runs.map(({ found }) => found.length);
  const madeUp = runs.flatMap(({ found }) => found).filter((key) => !presentKeys.has(key));
  return [median(hits), Math.min(...hits), median(foundCounts), madeUp.length].map(String);
};

const measure = async (population: Population, runs: number): Promise<string[]> => {
  const postgres = await loadPostgres();
  using snapshot = await diagnosesOf(population);
  const group = groupOf(snapshot);
  const report = planReport({ text: TOP_TEN, name: 'report' }, catalogue, postgres);
  const [truth] = await group.truth(report, postgres);
  const rows = await snapshot.database.rows({
    sql: "SELECT DISTINCT COLUMNS('code') FROM read_parquet($1)",
    parameters: [snapshot.input.snapshot],
  });
  const presentKeys = new Set(rows.flat());
  const scored: Run[] = [];
  for (let seed = 1; seed <= runs; seed++) {
    const runner = group.runner({ seed, noise: 'normal' });
    const request = { rho: RHO, maxRho: RHO, fresh: true };
    const preparation = await prepare(report, request, sessionSetting(group, report), runner);
    scored.push(scoreRun(await ask(preparation, runner, postgres), truth!));
  }
  return [TITLES[population.spelling], population.people.toLocaleString('en-US'), ...figuresOf(scored, presentKeys)];
};

export const sqlKeys = async (sizes: readonly number[], runs: number): Promise<BenchReport> => {
  const rows: string[][] = [];
  for (const people of sizes)
    for (const spelling of ['codes', 'names'] as const)
      rows.push(await step(`Asking for ${spelling}`, () => measure({ people, codes: CODES, spelling }, runs)));
  return {
    name: 'sql-keys',
    work: [
      `The ten commonest of 5,000 values are asked ${runs} times, at rho ${RHO} for all four Tasks. Three Vaults each add their whole noise. A person has one to seven records, whose values follow Zipf's law.`,
    ],
    tables: [
      { head: ['values', 'people', 'of the true ten, median', 'least', 'keys found, median', 'keys made up'], rows },
    ],
  };
};

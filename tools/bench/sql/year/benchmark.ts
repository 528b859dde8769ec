/** How many useful answers a year's budget gives (docs/design/intervals.md, "The target error"). */
import type { DuckDBConnection } from '@duckdb/node-api';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { TARGET_ERROR } from '@scs/statistics/tuning';
import { step } from '../../../scripts/host/progress.ts';
import { withDuckDb } from '../../../demo/data.ts';
import { coverageOf, type Compared } from '../../../../test/sql/coverage.ts';
import { median } from '../../figures.ts';
import type { BenchReport } from '../../report.ts';
import { Analyst, type Answer, type Outcome } from './analyst.ts';
import { POPULATIONS, vaultsFor, withHeaviest, type Population } from './populations.ts';
import { WEEKS_A_QUARTER, yearOfQuestions, type Batch, type Year } from './workload.ts';

/** An answer is useful up to this relative error. */
const USEFUL_ERROR = 0.05;

/** The analysts ask in turn, so that they share the batch's snapshot and its exact sums. */
export const askBatch = async (
  year: Year,
  population: Population,
  batch: Batch,
  analysts: readonly Pick<Analyst, 'ask'>[],
): Promise<void> => {
  const postgres = await loadPostgres();
  await using ending = new AsyncDisposableStack();
  const group = await vaultsFor(year, population, batch, ending);
  for (const [i, text] of batch.questions.entries()) {
    const report = planReport({ text, name: 'question' }, year.catalogue, postgres);
    let known: StatementResult | undefined;
    const truth = async () => (known ??= (await group.truth(report, postgres))[0]!);
    const question = { text, report, week: batch.week, chart: batch.isChart ? i : undefined, group, truth };
    for (const analyst of analysts) await analyst.ask(question);
  }
};

const halfWidthOf = (numbers: readonly Compared[]): number =>
  Math.hypot(...numbers.map(({ low, high }) => (high - low) / 2)) / Math.hypot(...numbers.map(({ truth }) => truth));

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

/** The mean Tasks of the charts that are answered, and have been before. */
const tasksOfRepeats = (outcomes: readonly Outcome[]): number => {
  const charts = outcomes.filter(({ chart, answer }) => chart !== undefined && answer);
  const repeats = [...Map.groupBy(charts, ({ chart }) => chart).values()].flatMap((ofChart) => ofChart.slice(1));
  return repeats.reduce((sum, { tasks }) => sum + tasks, 0) / repeats.length;
};

const COLUMNS: Readonly<Record<string, (answers: readonly Answer[], outcomes: readonly Outcome[]) => number | string>> =
  {
    useful: (answers) => answers.filter(({ error }) => error <= USEFUL_ERROR).length,
    answered: (answers) => answers.length,
    'useful, of answered charts': (_, outcomes) => {
      const charts = outcomes.flatMap(({ chart, answer }) => (chart !== undefined && answer) || []);
      return percent(charts.filter(({ error }) => error <= USEFUL_ERROR).length / charts.length);
    },
    'refused for lack of budget': (_, outcomes) => outcomes.filter(({ lacksBudget }) => lacksBudget).length,
    'refused after a first Task': (_, outcomes) => outcomes.filter(({ answer, tasks }) => !answer && tasks > 0).length,
    'named prices that hold': (_, outcomes) => {
      const errors = outcomes.flatMap(({ errorAtNamedPrice }) => errorAtNamedPrice ?? []);
      return `${errors.filter((error) => error <= TARGET_ERROR.byDefault).length} of ${errors.length}`;
    },
    'warn of a missed target': (answers) =>
      percent(answers.filter(({ saysMissed }) => saysMissed).length / answers.length),
    'Tasks for a repeated chart': (_, outcomes) => tasksOfRepeats(outcomes).toFixed(2),
    'median error': (answers) => percent(median(answers.map(({ error }) => error))),
    'median half width': (answers) => percent(median(answers.map(({ numbers }) => halfWidthOf(numbers)))),
    coverage: (answers) => percent(coverageOf(answers.flatMap(({ numbers }) => numbers))),
  };

export const figuresOf = ({ outcomes }: Analyst): string[] => {
  const answers = outcomes.flatMap(({ answer }) => answer ?? []);
  return Object.values(COLUMNS).map((figureOf) => String(figureOf(answers, outcomes)));
};

/** Only the first population is also asked with `--questions`. */
const rowsOf = async (db: DuckDBConnection, population: Population, weeks: number): Promise<string[][]> => {
  const { name, rows } = population;
  const year = await step(`Preparing the ${name}`, async () =>
    withHeaviest(await yearOfQuestions(db, await rows()), population),
  );
  const analysts = new Map([[name, new Analyst('the default', () => ({}))]]);
  if (population === POPULATIONS[0])
    analysts.set(`${name}, with --questions`, new Analyst('with --questions', (questions) => ({ questions })));
  for (let quarter = 0; quarter * WEEKS_A_QUARTER < weeks; quarter++) {
    const due = year.batches.filter(({ week }) => Math.floor(week / WEEKS_A_QUARTER) === quarter);
    for (const analyst of analysts.values()) analyst.beginQuarter(due.flatMap(({ questions }) => questions).length);
    await step(`Quarter ${quarter + 1}, ${name}`, async () => {
      for (const batch of due.filter(({ week }) => week < weeks))
        await askBatch(year, population, batch, [...analysts.values()]);
    });
  }
  return [...analysts].map(([title, analyst]) => [title, ...figuresOf(analyst)]);
};

export const sqlYear = (weeks: number, cases: number): Promise<BenchReport> =>
  withDuckDb(async (db) => {
    const rows: string[][] = [];
    for (const population of POPULATIONS.slice(0, cases)) rows.push(...(await rowsOf(db, population, weeks)));
    return {
      name: 'sql-year',
      work: [`The questions of ${weeks} weeks, each asked once in each row, under the policy \`production\`.`],
      tables: [{ head: ['population', ...Object.keys(COLUMNS)], rows }],
    };
  });

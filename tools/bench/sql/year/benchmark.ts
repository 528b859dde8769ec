/**
 * How many useful answers a year's budget gives, for each way to spend it
 * (docs/design/intervals.md, "The target error").
 */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { AskOptions } from '@scs/client';
import { ScsError } from '@scs/client/core';
import type { AnsweredStatement } from '@scs/client/internal/sql/asking/stored/reuse.ts';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import type { TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import type { Report } from '@scs/planner/internal/model.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { LocalSnapshot, productionPolicy, type LocalGroup } from '@scs/trial';
import { step } from '../../../scripts/host/progress.ts';
import { withDuckDb } from '../../../demo/data.ts';
import { compared, coverageOf, type Compared } from '../../../../test/sql/coverage.ts';
import { groupOf } from '../../../../test/sql/purchases.ts';
import { multiplied, Submitter } from '../../../../test/sql/spending.ts';
import { median } from '../../figures.ts';
import type { BenchReport, BenchTable } from '../../report.ts';
import { WEEKS_A_QUARTER, yearOfQuestions, type Batch } from './workload.ts';

const SIZE_BAND = 2;
const POLICY = productionPolicy();
/** An answer is useful up to this relative error. */
const USEFUL_ERROR = 0.05;
/** Older Tasks are dropped, to keep the search for stored answers short. */
const KEPT_TASKS = 150;
const LACK_OF_BUDGET = new Set(['BudgetExhausted', 'BudgetTooSmall']);
const REFUSALS = new Set(['AccuracyUnreachable', ...LACK_OF_BUDGET]);

/** One way to spend the budget. `questionsLeft` counts the quarter's questions from this one on. */
interface Spending {
  readonly name: string;
  readonly options: (questionsLeft: number) => AskOptions;
}

const THE_DEFAULT: Spending = { name: 'the default', options: () => ({}) };

/** Each has 40 people for each of the 2,469 households. */
interface Population {
  readonly name: string;
  /** So many people with records of their own come from each household, and each counts `copies` times. */
  readonly variants: number;
  readonly copies: number;
  /** SQL for the factor on the spending of the person `subject`, `variant`. */
  readonly factor: string;
  readonly spendings: readonly Spending[];
}

const POPULATIONS: readonly Population[] = [
  {
    name: 'copied households',
    variants: 1,
    copies: 40,
    factor: '1',
    spendings: [THE_DEFAULT, { name: 'with --questions', options: (questions) => ({ questions }) }],
  },
  {
    name: 'with a long tail',
    variants: 4,
    copies: 10,
    // A Pareto distribution of index 2.
    factor: '((hash(subject, variant) % 1000003 + 0.5) / 1000003) ** -0.5',
    spendings: [THE_DEFAULT],
  },
];

interface Answer {
  readonly error: number;
  readonly numbers: readonly Compared[];
  readonly saysMissed: boolean;
}

interface Outcome {
  /** The number of the chart. Undefined for a drill-down. */
  readonly chart: number | undefined;
  readonly tasks: number;
  /** Absent for a refusal. */
  readonly answer: Answer | undefined;
  readonly lacksBudget: boolean;
}

/** A way to spend the budget, with a submitter of its own and its outcomes so far. */
interface Way extends Spending {
  questionsLeft: number;
  /** This fake keeps the budget that it has spent, and its Tasks with the newest first. */
  readonly submitter: Submitter;
  readonly outcomes: Outcome[];
}

const sumOfSquares = (values: readonly number[]): number => Math.hypot(...values) ** 2;

/** The L2 norm of the error over that of the truth. A suppressed cell counts as zero. */
const errorOf = (shown: readonly Compared[], trueResult: StatementResult): number => {
  const trueSquares = sumOfSquares(trueResult.rows.map((row) => Number(row.at(-1)!.text)));
  const suppressedSquares = Math.max(0, trueSquares - sumOfSquares(shown.map(({ truth }) => truth)));
  const errorSquares = sumOfSquares(shown.map(({ value, truth }) => value - truth));
  return Math.sqrt((errorSquares + suppressedSquares) / trueSquares);
};

/** Returns the error if the question is refused. */
const answerOf = async (
  { submitter, options, questionsLeft }: Way,
  report: Report,
  vaults: TaskRunner,
): Promise<AnsweredStatement | ScsError> => {
  try {
    const { preparation, runner, obstacle } = await submitter.quote(report, options(questionsLeft), vaults);
    if (obstacle) throw obstacle;
    return (await ask(preparation, runner, await loadPostgres())).statements[0]!;
  } catch (error) {
    if (error instanceof ScsError && REFUSALS.has(error.code)) return error;
    throw error;
  }
};

interface Question extends Pick<Outcome, 'chart'> {
  readonly text: string;
  readonly catalogue: Catalogue;
}

/** Adds an outcome to each way. The truth is computed only if one of them gets an answer. */
const askQuestion = async (
  group: LocalGroup,
  { text, catalogue, chart }: Question,
  ways: readonly Way[],
): Promise<void> => {
  const postgres = await loadPostgres();
  let truth: StatementResult | undefined;
  for (const way of ways) {
    const { name } = way;
    const report = planReport({ text, name: 'question' }, catalogue, postgres);
    const vaults = group.runner({ seed: `${name} ${text}`, noise: 'normal' });
    const answered = await answerOf(way, report, vaults);
    let answer: Outcome['answer'];
    if (!(answered instanceof ScsError)) {
      truth ??= (await group.truth(report, postgres))[0]!;
      const numbers = compared(answered.result, truth);
      answer = { error: errorOf(numbers, truth), numbers, saysMissed: answered.missedTarget !== undefined };
    }
    const lacksBudget = answered instanceof ScsError && LACK_OF_BUDGET.has(answered.code);
    way.outcomes.push({ chart, tasks: vaults.requests.length, answer, lacksBudget });
    way.questionsLeft--;
    way.submitter.tasks.splice(KEPT_TASKS);
  }
};

interface Year {
  readonly db: DuckDBConnection;
  readonly catalogue: Catalogue;
  readonly batches: readonly Batch[];
  readonly weeks: number;
}

/** A week's questions are asked on its sixth day, so that a quarter's last ones come before its renewal. */
const dayIn = (week: number): Date =>
  new Date(Date.UTC(2017, 3 * Math.floor(week / WEEKS_A_QUARTER), 6 + 7 * (week % WEEKS_A_QUARTER)));

/** All ways ask the batch in turn, so that they share its snapshot and its exact sums. */
const askBatch = async (
  { db, catalogue }: Year,
  { variants, copies, factor }: Population,
  batch: Batch,
  ways: readonly Way[],
): Promise<void> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-year-'));
  const file = join(folder.path, 'records.parquet');
  await db.run(`COPY (SELECT dense_rank() OVER (ORDER BY subject, variant) AS subject,
      COLUMNS(* EXCLUDE (subject, variant, spend)) AS 'raw.\\0', (spend * ${factor})::BIGINT AS "raw.spend"
    FROM purchase, range(${variants}) variants(variant) WHERE ${batch.where} ORDER BY 1) TO '${file}'`);
  using snapshot = await LocalSnapshot.open(file);
  const group = groupOf(catalogue, multiplied(snapshot, copies), POLICY.privacy.minimumResultCardinality);
  for (const { submitter } of ways) submitter.now = dayIn(batch.week);
  for (const [i, text] of batch.questions.entries())
    await askQuestion(group, { text, catalogue, chart: batch.isChart ? i : undefined }, ways);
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
    'err by over 5 %': (answers) =>
      percent(answers.filter(({ error }) => error > USEFUL_ERROR).length / answers.length),
    'useful, of answered charts': (_, outcomes) => {
      const charts = outcomes.flatMap(({ chart, answer }) => (chart !== undefined && answer) || []);
      return percent(charts.filter(({ error }) => error <= USEFUL_ERROR).length / charts.length);
    },
    'refused for lack of budget': (_, outcomes) => outcomes.filter(({ lacksBudget }) => lacksBudget).length,
    'warn of a missed target': (answers) =>
      percent(answers.filter(({ saysMissed }) => saysMissed).length / answers.length),
    'refused after a first Task': (_, outcomes) => outcomes.filter(({ answer, tasks }) => !answer && tasks > 0).length,
    'Tasks for a repeated chart': (_, outcomes) => tasksOfRepeats(outcomes).toFixed(2),
    'median error': (answers) => percent(median(answers.map(({ error }) => error))),
    'median half width': (answers) => percent(median(answers.map(({ numbers }) => halfWidthOf(numbers)))),
    coverage: (answers) => percent(coverageOf(answers.flatMap(({ numbers }) => numbers))),
  };

const rowOf = ({ name, outcomes }: Way): string[] => {
  const answers = outcomes.flatMap(({ answer }) => answer ?? []);
  return [name, ...Object.values(COLUMNS).map((figureOf) => String(figureOf(answers, outcomes)))];
};

const yearOf = async (year: Year, population: Population): Promise<BenchTable> => {
  const { batches, weeks } = year;
  const ways = population.spendings.map((spending): Way => ({
    ...spending,
    submitter: new Submitter(POLICY, SIZE_BAND),
    outcomes: [],
    questionsLeft: 0,
  }));
  for (let quarter = 0; quarter * WEEKS_A_QUARTER < weeks; quarter++) {
    const due = batches.filter(({ week }) => Math.floor(week / WEEKS_A_QUARTER) === quarter);
    for (const way of ways) {
      way.submitter.spent = 0;
      way.questionsLeft = due.flatMap(({ questions }) => questions).length;
    }
    await step(`Quarter ${quarter + 1}, ${population.name}`, async () => {
      for (const batch of due.filter(({ week }) => week < weeks)) await askBatch(year, population, batch, ways);
    });
  }
  return { head: [population.name, ...Object.keys(COLUMNS)], rows: ways.map(rowOf) };
};

export const sqlYear = (weeks: number, cases: number): Promise<BenchReport> =>
  withDuckDb(async (db) => {
    const { catalogue, batches } = await step('Preparing the table', () => yearOfQuestions(db));
    const tables: BenchTable[] = [];
    for (const population of POPULATIONS.slice(0, cases))
      tables.push(await yearOf({ db, catalogue, batches, weeks }, population));
    const questions = batches.filter(({ week }) => week < weeks).flatMap((batch) => batch.questions).length;
    return {
      name: 'sql-year',
      work: [`${questions} questions in ${weeks} weeks, each asked once in each way, under the policy \`production\`.`],
      tables,
    };
  });

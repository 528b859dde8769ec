/** How many useful answers a year's budget gives, for each way to spend it (ADR 0097). */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { AskOptions } from '@scs/client';
import { ScsError } from '@scs/client/core';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import type { TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import type { Report } from '@scs/planner/internal/model.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { LocalSnapshot, type LocalGroup } from '@scs/trial';
import { step } from '../../../scripts/host/progress.ts';
import { withDuckDb } from '../../../demo/data.ts';
import { compared, coverageOf, type Compared } from '../../../../test/sql/coverage.ts';
import { groupOf } from '../../../../test/sql/purchases.ts';
import { multiplied, Submitter } from '../../../../test/sql/spending.ts';
import { median } from '../../figures.ts';
import type { BenchReport } from '../../report.ts';
import { WEEKS_A_QUARTER, yearOfQuestions, type Batch } from './workload.ts';

/** Each of the 2,469 households counts this many times. */
const HOUSEHOLD_COPIES = 40;
const SIZE_BAND = 2;
/**
 * A person's yearly budget is rho 0.5 over all three Vaults, which gives 0.125 for each quarter.
 */
const POLICY = {
  ...aPolicy(),
  privacy: {
    ...aPolicy().privacy,
    subjectLimitMicroRho: { ...aPolicy().privacy.subjectLimitMicroRho, analytics: 125_000n },
  },
};
/** An answer is useful up to this relative error. */
const USEFUL_ERROR = 0.05;
/** Older Tasks are dropped, to keep the search for stored answers short. */
const KEPT_TASKS = 150;
const REFUSALS = new Set(['AccuracyUnreachable', 'BudgetExhausted', 'BudgetTooSmall']);

/** `questionsLeft` counts the quarter's questions from this one on. */
type Spending = (questionsLeft: number) => AskOptions;

const WAYS: Readonly<Record<string, Spending>> = {
  '10 % each': () => ({ budget: 10 }),
  'the default': () => ({}),
  'with --questions': (questions) => ({ questions }),
};

interface Outcome {
  readonly isChart: boolean;
  readonly isPaid: boolean;
  /** Absent for a refusal. */
  readonly answer: { readonly error: number; readonly numbers: readonly Compared[] } | undefined;
}

/** One way to spend the budget, with a submitter of its own and its outcomes so far. */
interface Way {
  readonly name: string;
  readonly options: Spending;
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

/** Undefined if the question is refused. */
const resultOf = async (
  { submitter, options, questionsLeft }: Way,
  report: Report,
  vaults: TaskRunner,
): Promise<StatementResult | undefined> => {
  try {
    const { preparation, runner, obstacle } = await submitter.quote(report, options(questionsLeft), vaults);
    if (obstacle) throw obstacle;
    return (await ask(preparation, runner, await loadPostgres())).statements[0]!.result;
  } catch (error) {
    if (error instanceof ScsError && REFUSALS.has(error.code)) return undefined;
    throw error;
  }
};

interface Question {
  readonly text: string;
  readonly report: Report;
  readonly isChart: boolean;
}

/** Adds an outcome to each way. The truth is computed only if one of them gets an answer. */
const askQuestion = async (
  group: LocalGroup,
  { text, report, isChart }: Question,
  ways: readonly Way[],
): Promise<void> => {
  let truth: StatementResult | undefined;
  for (const way of ways) {
    const vaults = group.runner({ seed: `${way.name} ${text}`, noise: 'normal' });
    const result = await resultOf(way, report, vaults);
    let answer: Outcome['answer'];
    if (result) {
      truth ??= (await group.truth(report, await loadPostgres()))[0]!;
      const numbers = compared(result, truth);
      answer = { error: errorOf(numbers, truth), numbers };
    }
    way.outcomes.push({ isChart, isPaid: vaults.requests.length > 0, answer });
    way.questionsLeft--;
    way.submitter.tasks.splice(KEPT_TASKS);
  }
};

/** All ways ask the batch in turn, so that they share its snapshot and its exact sums. */
const askBatch = async (
  db: DuckDBConnection,
  catalogue: Catalogue,
  batch: Batch,
  ways: readonly Way[],
): Promise<void> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-year-'));
  const file = join(folder.path, 'records.parquet');
  await db.run(`COPY (SELECT dense_rank() OVER (ORDER BY subject) AS subject, COLUMNS(* EXCLUDE subject) AS 'raw.\\0'
    FROM purchase WHERE ${batch.where} ORDER BY 1) TO '${file}'`);
  using snapshot = await LocalSnapshot.open(file);
  const group = groupOf(catalogue, multiplied(snapshot, HOUSEHOLD_COPIES));
  const postgres = await loadPostgres();
  for (const text of batch.questions) {
    const report = planReport({ text, name: 'question' }, catalogue, postgres);
    await askQuestion(group, { text, report, isChart: batch.isChart }, ways);
  }
};

const halfWidthOf = (numbers: readonly Compared[]): number =>
  Math.hypot(...numbers.map(({ low, high }) => (high - low) / 2)) / Math.hypot(...numbers.map(({ truth }) => truth));

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

const rowOf = ({ name, outcomes }: Way): string[] => {
  const answers = outcomes.flatMap(({ answer }) => answer ?? []);
  const useful = outcomes.filter(({ answer }) => answer && answer.error <= USEFUL_ERROR);
  const counts = [
    useful,
    useful.filter(({ isChart }) => isChart),
    answers,
    outcomes.filter(({ answer, isPaid }) => !answer && !isPaid),
    outcomes.filter(({ answer, isPaid }) => !answer && isPaid),
  ];
  return [
    name,
    ...counts.map(({ length }) => String(length)),
    percent(median(answers.map(({ error }) => error))),
    percent(median(answers.map(({ numbers }) => halfWidthOf(numbers)))),
    percent(coverageOf(answers.flatMap(({ numbers }) => numbers))),
  ];
};

export const sqlYear = (weeks: number): Promise<BenchReport> =>
  withDuckDb(async (db) => {
    const { catalogue, batches } = await step('Preparing the table', () => yearOfQuestions(db));
    const ways = Object.entries(WAYS).map(([name, options]): Way => ({
      name,
      options,
      submitter: new Submitter(POLICY, SIZE_BAND),
      outcomes: [],
      questionsLeft: 0,
    }));
    const quarters = Math.ceil(weeks / WEEKS_A_QUARTER);
    for (let quarter = 0; quarter < quarters; quarter++) {
      const due = batches.filter(({ week }) => Math.floor(week / WEEKS_A_QUARTER) === quarter);
      for (const way of ways) {
        way.submitter.spent = 0;
        way.questionsLeft = due.flatMap(({ questions }) => questions).length;
      }
      await step(`Quarter ${quarter + 1}`, async () => {
        for (const batch of due.filter(({ week }) => week < weeks)) await askBatch(db, catalogue, batch, ways);
      });
    }
    return {
      name: 'sql-year',
      work: [`${ways[0]!.outcomes.length} questions in ${quarters} quarters, each asked once in each way.`],
      tables: [
        {
          head: [
            'spending',
            'useful',
            'of them charts',
            'answered',
            'refused for free',
            'refused after a first Task',
            'median error',
            'median half width',
            'coverage',
          ],
          rows: ways.map(rowOf),
        },
      ],
    };
  });

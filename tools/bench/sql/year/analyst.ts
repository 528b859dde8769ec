/** An analyst who asks a year's questions from one budget, and keeps what came of each. */
import type { AskOptions } from '@scs/client';
import { ScsError } from '@scs/client/core';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import type { TaskRunner } from '@scs/client/internal/sql/asking/runner.ts';
import type { Report } from '@scs/planner/internal/model.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { productionPolicy, type LocalGroup } from '@scs/trial';
import { compared, type Compared } from '../../../../test/sql/coverage.ts';
import { Submitter } from '../../../../test/sql/spending.ts';
import { WEEKS_A_QUARTER } from './workload.ts';

const SIZE_BAND = 2;
/** Older Tasks are dropped, to keep the search for stored answers short. */
const KEPT_TASKS = 150;
const LACK_OF_BUDGET = new Set(['BudgetExhausted', 'BudgetTooSmall']);
const REFUSALS = new Set(['AccuracyUnreachable', ...LACK_OF_BUDGET]);
const NAMED_PRICE = /About --budget ([\d.]+)% would give/;

export interface Question {
  readonly text: string;
  readonly report: Report;
  readonly week: number;
  /** The number of the chart. Undefined for a drill-down. */
  readonly chart: number | undefined;
  readonly group: LocalGroup;
  readonly truth: () => Promise<StatementResult>;
}

export interface Answer {
  /** The L2 norm of the error over that of the truth. A suppressed cell counts as zero. */
  readonly error: number;
  readonly numbers: readonly Compared[];
  readonly saysMissed: boolean;
}

export interface Outcome extends Pick<Question, 'chart'> {
  readonly tasks: number;
  /** Absent for a refusal. */
  readonly answer?: Answer;
  readonly lacksBudget?: boolean;
  /** The error of the answer that the refusal's price would buy. */
  readonly errorAtNamedPrice?: number | undefined;
}

const sumOfSquares = (values: readonly number[]): number => Math.hypot(...values) ** 2;

const errorOf = (shown: readonly Compared[], trueResult: StatementResult): number => {
  const trueSquares = sumOfSquares(trueResult.rows.map((row) => Number(row.at(-1)!.text)));
  const suppressedSquares = Math.max(0, trueSquares - sumOfSquares(shown.map(({ truth }) => truth)));
  const errorSquares = sumOfSquares(shown.map(({ value, truth }) => value - truth));
  return Math.sqrt((errorSquares + suppressedSquares) / trueSquares);
};

/** Returns the error if the question is refused. */
const answerOf = async (
  submitter: Submitter,
  question: Question,
  options: AskOptions,
  vaults: TaskRunner,
): Promise<Answer | ScsError> => {
  try {
    const { preparation, runner, obstacle } = await submitter.quote(question.report, options, vaults);
    if (obstacle) throw obstacle;
    const { result, missedTarget } = (await ask(preparation, runner, await loadPostgres())).statements[0]!;
    const truth = await question.truth();
    const numbers = compared(result, truth);
    return { error: errorOf(numbers, truth), numbers, saysMissed: missedTarget !== undefined };
  } catch (error) {
    if (error instanceof ScsError && REFUSALS.has(error.code)) return error;
    throw error;
  }
};

/** A week's questions are asked on its sixth day, so that a quarter's last ones come before its renewal. */
const dayIn = (week: number): Date =>
  new Date(Date.UTC(2017, 3 * Math.floor(week / WEEKS_A_QUARTER), 6 + 7 * (week % WEEKS_A_QUARTER)));

const newSubmitter = (): Submitter => new Submitter(productionPolicy(), SIZE_BAND);

export class Analyst {
  readonly outcomes: Outcome[] = [];
  readonly #submitter = newSubmitter();
  readonly #seed: string;
  readonly #options: (questionsLeft: number) => AskOptions;
  #questionsLeft = 0;

  /** `questionsLeft` counts the quarter's questions from this one on. */
  constructor(seed: string, options: (questionsLeft: number) => AskOptions) {
    this.#seed = seed;
    this.#options = options;
  }

  beginQuarter(questions: number): void {
    this.#submitter.spent = 0;
    this.#questionsLeft = questions;
  }

  async ask(question: Question): Promise<void> {
    const { text, group, week, chart } = question;
    this.#submitter.now = dayIn(week);
    const vaults = group.runner({ seed: `${this.#seed} ${text}`, noise: 'normal' });
    const answer = await answerOf(this.#submitter, question, this.#options(this.#questionsLeft--), vaults);
    const outcome =
      answer instanceof ScsError
        ? { lacksBudget: LACK_OF_BUDGET.has(answer.code), errorAtNamedPrice: await this.#followed(question, answer) }
        : { answer };
    this.outcomes.push({ chart, tasks: vaults.requests.length, ...outcome });
    this.#submitter.tasks.splice(KEPT_TASKS);
  }

  /** A twin with a budget of its own pays the price, so that the year goes on as if nobody had. */
  async #followed(question: Question, refusal: ScsError): Promise<number | undefined> {
    const [, price] = NAMED_PRICE.exec(refusal.message) ?? [];
    if (price === undefined) return undefined;
    const twin = newSubmitter();
    twin.tasks.push(...this.#submitter.tasks);
    const vaults = question.group.runner({ seed: `${this.#seed} again ${question.text}`, noise: 'normal' });
    const answer = await answerOf(twin, question, { budget: Number(price) }, vaults);
    return answer instanceof ScsError ? Infinity : answer.error;
  }
}

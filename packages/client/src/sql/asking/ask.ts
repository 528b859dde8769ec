/**
 * Asks a planned report, and prints nothing. These are the steps:
 *
 * - stored/: reuse what earlier Tasks have released;
 * - keys/: find the values of free text, by private partition selection;
 * - bounds/: choose each sum's contribution bound, from a histogram that a first Task buys;
 * - budget/: split the budget among the sums, and spend only what the target error takes.
 *
 * `@scs/statistics/answer` then estimates the true values, and gives their confidence intervals.
 * `prepare` is free. Each preliminary question is asked first, as a report of its own. Budgets are
 * in rho, the privacy cost that adds up over Tasks. A `release` is a Task's opened result.
 */
import { asRho, msg, rhoOfEpsilon } from '@scs/protocol/core';
import {
  printableStatement,
  statementResult,
  type PrintableStatement,
  type StatementResult,
} from '@scs/statistics/answer';
import { preliminariesOf, type Finding, type Report } from '@scs/planner';
import { loadPostgres, type Postgres } from '@scs/planner/postgres';
import { ScsError } from '../../errors.ts';
import type { Setting } from './bounds/sum-bound.ts';
import { accuracyRefusal } from './budget/accuracy-refusal.ts';
import { missedTarget } from './budget/missed-target.ts';
import { findKeys } from './keys/search.ts';
import { findingOf, findingOfKeys, withFinding } from './preliminary.ts';
import {
  prepareKeys,
  prepareSideSearch,
  prepareSums,
  type BudgetRequest,
  type Preparation,
  type PreparedQuestion,
} from './preparation.ts';
import { presentedStatement } from './present.ts';
import { reportAnswer, type ReportAnswer } from './report-answer.ts';
import type { ReleasedTask, TaskRequest, TaskRunner } from './runner.ts';
import { askParts } from './sites/ask.ts';
import { chargesOf, microRhoOf } from './sites/charge.ts';
import {
  answerIn,
  histogramsIn,
  type AnsweredStatement,
  type ReleasedAnswer,
  type StoredStatement,
} from './stored/reuse.ts';
import { plannedRequests, requestFor } from './tasks.ts';

/** A runner with the same stored Tasks, which runs new ones by `run`. */
const withRun = (runner: Pick<TaskRunner, 'stored' | 'isConcurrent'>, run: TaskRunner['run']): TaskRunner => ({
  isConcurrent: runner.isConcurrent,
  stored: runner.stored.bind(runner),
  run,
});

const refuseToRun = (): Promise<never> => Promise.reject(new Error('A quote runs no Task.'));

const askFinding = async (question: PreparedQuestion, runner: TaskRunner): Promise<Finding> => {
  const { purpose, preparation, ofSide } = question;
  if (ofSide) return findingOfKeys(await findKeys(preparation.report, preparation.search!, runner));
  const questionRunner = withRun(runner, (request) => runner.run({ ...request, purpose }));
  const postgres = await loadPostgres();
  // A faint cell may be empty, and no mark would follow its key or its number into the report.
  const { statements } = await ask(preparation, questionRunner, async (statement, answers) =>
    statementResult({ ...statement, showsFaintCells: false }, answers, postgres),
  );
  return findingOf(question, statements[0]!.result);
};

/** Asks a preliminary question, and prepares the report with its answer. */
const answerPreliminary = async (
  report: Report,
  question: PreparedQuestion,
  runner: TaskRunner,
): Promise<Preparation> => {
  const { id, preparation, left } = question;
  const answered = await withFinding(report, id, await askFinding(question, runner));
  return prepare(answered, left, preparation.setting, runner);
};

/**
 * Prepares each preliminary question with its share of the budget, and the report with the rest.
 * Such a question asks for a key's values or a subquery's rows, without which the report can't be
 * planned. Throws ScsError.
 */
export const prepare = async (
  report: Report,
  budgetRequest: BudgetRequest,
  setting: Setting,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const fresh = budgetRequest.fresh && !budgetRequest.keepsBounds;
  const questions: PreparedQuestion[] = [];
  let left = budgetRequest;
  for (const question of preliminariesOf(report)) {
    // A stored answer takes its share too, so that the same question finds its stored result again.
    const rho = (left.rho * question.share) / report.statements.length;
    const own = { report: question.report, budgetRequest: { rho, maxRho: rho, fresh, ownPeriodOnly: true }, setting };
    const preparation = await (question.ofSide ? prepareSideSearch(own, report, runner) : prepareKeys(own, runner));
    left = { ...left, rho: left.rho - rho, maxRho: left.maxRho - rho };
    questions.push({ ...question, preparation, left });
    // If the first question needs no Task, its answer goes into the report at once.
    const isFirstAndFree = questions.length === 1 && plannedRequests(preparation).length === 0;
    if (isFirstAndFree) return answerPreliminary(report, questions[0]!, withRun(runner, refuseToRun));
  }
  const preparation = await prepareKeys({ report, budgetRequest: left, setting }, runner);
  return questions.length > 0 ? { ...preparation, preliminary: questions } : preparation;
};

/** Runs the Task that releases the histograms, which may show that the accuracy is out of reach. */
const buyHistograms = async (
  preparation: Preparation,
  request: TaskRequest,
  runner: TaskRunner,
): Promise<Preparation> => {
  const { known } = preparation;
  const release = await runner.run(request);
  const histograms = new Map([...known.histograms, ...histogramsIn(release)]);
  const bounded = { ...preparation, known: { ...known, histograms } };
  const refusal = accuracyRefusal(bounded);
  if (refusal)
    throw new ScsError(refusal.code, msg`${refusal.wording} Only task/${release.task} has run, which found that out.`);
  return bounded;
};

/** Settles preliminary questions, keys and bounds in turn, and prepares again between the steps. */
const runEarlierTasks = async (preparation: Preparation, runner: TaskRunner): Promise<Preparation> => {
  const { report, bounds, search, preliminary } = preparation;
  const refusal = accuracyRefusal(preparation);
  if (refusal) throw refusal;
  if (preliminary) return runEarlierTasks(await answerPreliminary(report, preliminary[0]!, runner), runner);
  if (search) {
    const keyed = { ...preparation, report: await findKeys(report, search, runner) };
    return runEarlierTasks(await prepareSums(keyed, runner), runner);
  }
  return bounds ? buyHistograms(preparation, bounds, runner) : preparation;
};

/** A runner that adds each result to `paid`. */
const recording = (runner: TaskRunner, paid: ReleasedTask[]): TaskRunner =>
  withRun(runner, async (request) => {
    const release = await runner.run(request);
    const { purpose, only } = request;
    paid.push(purpose === 'answer' && !only ? release : { ...release, purpose, ...(only && { only }) });
    return release;
  });

/**
 * Runs the Tasks that find the missing keys and bounds, if any is needed. The parts of GROUP BY vault still lack their
 * bounds then. Throws ScsError.
 */
export const findBounds = async (
  preparation: Preparation,
  runner: TaskRunner,
): Promise<{ bounded: Preparation; paid: ReleasedTask[] }> => {
  const paid: ReleasedTask[] = [];
  return { bounded: await runEarlierTasks(preparation, recording(runner, paid)), paid };
};

interface AnsweredPart {
  readonly bounded: Preparation;
  /** Undefined if all of its answers are stored. */
  readonly release: ReleasedTask | undefined;
}

/** Runs the Tasks of a report, or of one part of it. Throws ScsError. */
export const askPart = async (preparation: Preparation, runner: TaskRunner): Promise<AnsweredPart> => {
  const bounded = await runEarlierTasks(preparation, runner);
  const request = requestFor(bounded);
  return { bounded, release: request && (await runner.run(request)) };
};

/** Runs a statement's post-processing elsewhere than in this thread's PostgreSQL. */
export type PostProcessor = (
  statement: PrintableStatement,
  answers: readonly ReleasedAnswer[],
) => Promise<StatementResult>;

/** Gives each statement the noised sums of its aggregates, whether reused or just released. */
const collectAnswers = (
  { statements }: Report,
  parts: readonly AnsweredPart[],
): (StoredStatement & { readonly byPart: ReleasedAnswer[][] })[] =>
  statements.map((planned, i) => {
    const aggregates = parts.map(({ bounded }) => bounded.report.statements[i]!.aggregates);
    const byPart = parts.map(({ bounded: { reused }, release }, at) =>
      aggregates[at]!.flatMap(({ key }) => reused.get(key) ?? (release && answerIn(release, key)) ?? []),
    );
    const answers = byPart.flat();
    // A fresh answer is printed from the same form as one that is opened later.
    const presented = presentedStatement({ ...planned, aggregates: aggregates.flat() });
    return { statement: { ...printableStatement(presented, answers), notes: planned.notes }, answers, byPart };
  });

/** `engine` runs the post-processing of each statement. Throws ScsError. */
export const ask = async (
  preparation: Preparation,
  runner: TaskRunner,
  engine: Postgres | PostProcessor,
): Promise<ReportAnswer> => {
  const resultOf = async ({ statement, answers }: StoredStatement, all: readonly StoredStatement[]) =>
    typeof engine === 'function' ? engine(statement, answers) : statementResult(statement, answers, engine, all);
  const { storedByText } = preparation;
  if (storedByText) {
    const statements: AnsweredStatement[] = [];
    for (const one of storedByText) statements.push({ ...one, result: await resultOf(one, storedByText) });
    return reportAnswer(statements, []);
  }
  const paid: ReleasedTask[] = [];
  const paying = recording(runner, paid);
  const whole = await askPart(preparation, paying);
  const { report, parts: open, setting } = whole.bounded;
  const { answered: parts, warnings } = open
    ? await askParts(open, setting.sites!, paying, (part) => askPart(part, paying))
    : { answered: [whole], warnings: [] };
  const answered = collectAnswers(report, parts);
  const spentRho = asRho(
    microRhoOf(paid.flatMap(({ epsilon, only }) => chargesOf(only, Number(rhoOfEpsilon(epsilon))))),
  );
  const statements: AnsweredStatement[] = [];
  for (const [i, { statement, answers, byPart }] of answered.entries()) {
    const computed = { statement, answers, result: await resultOf({ statement, answers }, answered) };
    const misses = parts
      .values()
      .map(({ bounded }, at) =>
        missedTarget(bounded, bounded.report.statements[i]!, { ...computed, answers: byPart[at]! }, spentRho),
      );
    statements.push({ ...computed, missedTarget: misses.find(Boolean) });
  }
  const answer = reportAnswer(statements, paid);
  return { ...answer, warnings: [...warnings, ...answer.warnings] };
};

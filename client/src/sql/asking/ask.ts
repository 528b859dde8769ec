/**
 * Asks a planned report, and prints nothing. These are the steps:
 *
 *   stored/      reuse what earlier Tasks have released
 *   keys/        find the values of free text, by private partition selection
 *   bounds/      choose each sum's contribution bound, from a histogram that a first Task buys
 *   budget/      split the budget among the sums, and spend only what the target error takes
 *   ../answer/   estimate the true values, and give their confidence intervals
 *
 * `prepare` is free. Each preliminary question is asked first, as a report of its own.
 */
import { ScsError } from '../../errors.ts';
import type { PrintableStatement } from '../presentation/printable.ts';
import { statementResult, type StatementResult } from '../answer/result.ts';
import { withKeys } from '../planner/assemble/key-searches.ts';
import { preliminariesOf, type Report } from '../planner/model.ts';
import { loadPostgres, type Postgres } from '../postgres.ts';
import type { AnsweredStatement } from './answered-statement.ts';
import type { Setting } from './bounds/sum-bound.ts';
import { missedTarget } from './budget/missed-target.ts';
import { accuracyRefusal } from './budget/refusals.ts';
import { findKeys } from './keys/search.ts';
import { findingOf, withFinding } from './preliminary.ts';
import { prepareKeys, prepareSums, type BudgetRequest, type Preparation } from './preparation.ts';
import { printableWith } from './present.ts';
import { reportAnswer, type ReportAnswer } from './report-answer.ts';
import { rhoFor } from './request.ts';
import type { ReleasedTask, TaskRequest, TaskRunner } from './runner.ts';
import { answersIn, histogramsIn, type ReleasedAnswer } from './stored/reuse.ts';
import { plannedRequests, requestFor } from './tasks.ts';

export { plannedRequests, rhoFor };

/** Asks the first preliminary question, and prepares the report with its answer. */
const afterFirstQuestion = async (
  report: Report,
  { questions, left }: NonNullable<Preparation['preliminary']>,
  runner: TaskRunner,
): Promise<{ next: Preparation; paid: ReleasedTask[] }> => {
  const question = questions[0]!;
  const { id, purpose, preparation } = question;
  const run = async (request: TaskRequest) => ({ ...(await runner.run({ ...request, purpose })), purpose });
  const { statements, paid } = await ask(preparation, { stored: () => runner.stored(), run }, await loadPostgres());
  const answered = await withFinding(report, id, findingOf(question, statements[0]!.result));
  return { next: await prepare(answered, left, preparation.setting, runner), paid: [...paid] };
};

/** Throws ScsError. */
export const prepare = async (
  report: Report,
  budgetRequest: BudgetRequest,
  setting: Setting,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const fresh = budgetRequest.fresh && !budgetRequest.keepsBounds;
  const questions = [];
  let left = budgetRequest;
  let afterFirst: BudgetRequest | undefined;
  for (const question of preliminariesOf(report)) {
    // A stored answer takes its share too, so that the same question finds its stored result again.
    const rho = (left.rho * question.share) / report.statements.length;
    const preparation = await prepareKeys(question.report, { rho, maxRho: rho, fresh }, setting, runner);
    questions.push({ ...question, preparation });
    left = { ...left, rho: left.rho - rho, maxRho: left.maxRho - rho };
    afterFirst ??= left;
    if (questions.length > 1 || plannedRequests(preparation).length > 0) continue;
    const free = { stored: () => runner.stored(), run: () => Promise.reject(new Error('A quote runs no Task.')) };
    return (await afterFirstQuestion(report, { questions, left }, free)).next;
  }
  if (!afterFirst) return prepareKeys(report, left, setting, runner);
  return { ...(await prepareKeys(report, left, setting, runner)), preliminary: { questions, left: afterFirst } };
};

/** Runs the Tasks that find the missing keys and bounds, if any is needed. Throws ScsError. */
export const findBounds = async (
  preparation: Preparation,
  runner: TaskRunner,
): Promise<{ bounded: Preparation; paid: ReleasedTask[] }> => {
  const { report, budgetRequest, setting, bounds, known, search, preliminary } = preparation;
  const refusal = accuracyRefusal(preparation);
  if (refusal) throw refusal;
  if (preliminary) {
    const { next, paid } = await afterFirstQuestion(report, preliminary, runner);
    const later = await findBounds(next, runner);
    return { ...later, paid: [...paid, ...later.paid] };
  }
  if (search) {
    const { keys, paid } = await findKeys(report, search, runner);
    const next = await findBounds(await prepareSums(withKeys(report, keys), budgetRequest, setting, runner), runner);
    return { ...next, paid: [...paid, ...next.paid] };
  }
  if (!bounds) return { bounded: preparation, paid: [] };
  const release = await runner.run(bounds);
  const histograms = new Map([...known.histograms, ...histogramsIn(release)]);
  const bounded = { ...preparation, known: { ...known, histograms } };
  const late = accuracyRefusal(bounded);
  if (late) throw new ScsError(late.code, `${late.message} Only task/${release.task} was paid, which found that out.`);
  return { bounded, paid: [release] };
};

/** Runs a statement's post-processing elsewhere than in this thread's PostgreSQL. */
export type PostProcessor = (
  statement: PrintableStatement,
  answers: readonly ReleasedAnswer[],
) => Promise<StatementResult>;

/** `engine` runs the post-processing of each statement. Throws ScsError. */
export const ask = async (
  preparation: Preparation,
  runner: TaskRunner,
  engine: Postgres | PostProcessor,
): Promise<ReportAnswer> => {
  const { bounded, paid } = await findBounds(preparation, runner);
  const { report, reused } = bounded;
  const request = requestFor(bounded);
  const release = request && (await runner.run(request));
  const released = new Map([...reused, ...(release ? answersIn(release) : [])]);
  const answered = report.statements.map((planned) => {
    const answers = planned.aggregates.flatMap(({ key }) => released.get(key) ?? []);
    return { statement: printableWith(planned, answers), answers };
  });
  const statements: AnsweredStatement[] = [];
  for (const [i, { statement, answers }] of answered.entries()) {
    const result =
      typeof engine === 'function'
        ? await engine(statement, answers)
        : statementResult(statement, answers, engine, answered);
    const one = { statement, answers, result };
    statements.push({ ...one, missedTarget: missedTarget(bounded, report.statements[i]!, one) });
  }
  return reportAnswer(statements, release ? [...paid, release] : paid);
};

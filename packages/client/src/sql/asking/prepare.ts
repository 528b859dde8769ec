/** Prepares a report and its preliminary questions. It pays nothing. Budgets are in rho. */
import { statementResult } from '@scs/statistics/answer';
import { preliminariesOf, type Finding, type Report } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import type { Setting } from './bounds/sum-bound.ts';
import { collectAnswers, type AnsweredPart } from './collect-answers.ts';
import { withFoundKeys } from './keys/search.ts';
import type { PostProcessor } from './post-processor.ts';
import { findingOf, findingOfKeys, withFinding } from './preliminary.ts';
import {
  leftAfter,
  partsIn,
  prepareKeys,
  prepareSideSearch,
  type BudgetRequest,
  type Preparation,
  type PreparedQuestion,
} from './preparation.ts';
import type { TaskRunner } from './runner.ts';
import { plannedRequests } from './tasks.ts';

interface PreliminaryAnswer {
  /** Its report has the keys that were found. */
  readonly preparation: Preparation;
  readonly parts: readonly AnsweredPart[];
}

const storedAnswerOf = (preparation: Preparation): PreliminaryAnswer => {
  const { report, search } = preparation;
  return {
    preparation: search ? { ...preparation, report: withFoundKeys(report, search) } : preparation,
    parts: partsIn(preparation).map((bounded) => ({ bounded })),
  };
};

const postProcessHere: PostProcessor = async (statement, answers) =>
  statementResult(statement, answers, await loadPostgres());

const readFinding = async (question: PreparedQuestion, { preparation, parts }: PreliminaryAnswer): Promise<Finding> => {
  if (question.ofSide) return findingOfKeys(preparation.report);
  const { statement, answers } = collectAnswers(preparation.report, parts)[0]!;
  const { postProcess = postProcessHere } = preparation.setting;
  // A faint cell may be empty, and no mark would follow its key or its number into the report.
  return findingOf(question, await postProcess({ ...statement, showsFaintCells: false }, answers));
};

/** A finding is only text in the report, so a new answer would hide that its subquery is outdated. */
const withOutdated = (setting: Setting, { preparation, parts }: PreliminaryAnswer): Setting => {
  const { answers } = collectAnswers(preparation.report, parts)[0]!;
  const notes = answers.flatMap(({ release }) => release.outdated ?? []);
  return notes.length > 0 ? { ...setting, outdated: [...(setting.outdated ?? []), ...notes] } : setting;
};

/** Writes a preliminary question's answer into the report, and prepares that with the budget left. Throws ScsError. */
export const prepareAfterPreliminary = async (
  report: Report,
  question: PreparedQuestion,
  answer: PreliminaryAnswer,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const { id, preparation, left } = question;
  const setting = question.purpose === 'subquery' ? withOutdated(preparation.setting, answer) : preparation.setting;
  return prepare(await withFinding(report, id, await readFinding(question, answer)), left, setting, runner);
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
    left = leftAfter(rho, left);
    questions.push({ ...question, preparation, left });
    // If the first question needs no Task, its answer goes into the report at once.
    const isFirstAndFree = questions.length === 1 && plannedRequests(preparation).length === 0;
    if (isFirstAndFree) return prepareAfterPreliminary(report, questions[0]!, storedAnswerOf(preparation), runner);
  }
  const preparation = await prepareKeys({ report, budgetRequest: left, setting }, runner);
  return questions.length > 0 ? { ...preparation, preliminary: questions } : preparation;
};

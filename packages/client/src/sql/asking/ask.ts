/**
 * Asks a planned report, and prints nothing. These are the steps:
 *
 * - stored/: reuse what earlier Tasks have released;
 * - keys/: find the values of free text, by private partition selection;
 * - bounds/: choose each sum's contribution bound, from a histogram that a first Task buys;
 * - budget/: split the budget among the sums, and spend only what the target error takes.
 *
 * `@scs/statistics/answer` then estimates the true values, and gives their confidence intervals.
 * next-step.ts decides which Task comes next, and this file runs it. Budgets are in rho, the privacy
 * cost that adds up over Tasks. A `release` is a Task's opened result.
 */
import { asRho, distinctNotes, rhoOfEpsilon } from '@scs/protocol/core';
import { statementResult } from '@scs/statistics/answer';
import type { Postgres } from '@scs/planner/postgres';
import { targetNotes } from './budget/missed-target.ts';
import { collectAnswers } from './collect-answers.ts';
import { newQuestion, nextStep, type SignedTask, type SignStep, type Step } from './next-step.ts';
import type { PostProcessor } from './post-processor.ts';
import type { Preparation } from './preparation.ts';
import { reportAnswer, type ReportAnswer } from './report-answer.ts';
import type { ReleasedTask, TaskRunner } from './runner.ts';
import { chargesOf, microRhoOf } from './sites/charge.ts';
import type { AnsweredStatement, StoredStatement } from './stored/reuse.ts';

/** Each waiting Task polls the API server. */
const MAX_TASKS_AT_ONCE = 8;

/** Runs Tasks until the question is answered, or `stopsAt` picks a step that is left unsigned. Throws ScsError. */
const runSteps = async <Stop extends SignStep = never>(
  preparation: Preparation,
  runner: TaskRunner,
  stopsAt?: (step: SignStep) => step is Stop,
): Promise<{ step: Stop | Extract<Step, { kind: 'answer' }>; paid: ReleasedTask[] }> => {
  const paid: ReleasedTask[] = [];
  const run = async ({ key, request }: SignStep): Promise<SignedTask> => {
    const { purpose, only } = request;
    try {
      const release = await runner.run(request);
      paid.push(purpose === 'answer' && !only ? release : { ...release, purpose, ...(only && { only }) });
      return { key, outcome: { status: 'fulfilled', value: release } };
    } catch (reason) {
      return { key, outcome: { status: 'rejected', reason } };
    }
  };
  const maxRunning = runner.isConcurrent ? MAX_TASKS_AT_ONCE : 1;
  const running = new Map<string, Promise<SignedTask>>();
  let step = await nextStep(newQuestion(preparation), runner, []);
  for (;;) {
    if (step.kind === 'refuse') throw step.error;
    if (step.kind === 'answer') return { step, paid };
    if (step.kind === 'sign' && stopsAt?.(step)) return { step, paid };
    const ended: SignedTask[] = [];
    if (step.kind === 'sign' && running.size < maxRunning) running.set(step.key, run(step));
    else ended.push(await Promise.race(running.values()));
    for (const { key } of ended) running.delete(key);
    step = await nextStep(step.question, runner, [...running.keys().map((key) => ({ key })), ...ended]);
  }
};

/** Runs the Tasks that come before the answering one, for a report without GROUP BY vault. Throws ScsError. */
export const findBounds = async (
  preparation: Preparation,
  runner: TaskRunner,
): Promise<{ bounded: Preparation; paid: ReleasedTask[] }> => {
  const { step, paid } = await runSteps(preparation, runner, (next): next is SignStep => next.isLast);
  return { bounded: step.kind === 'sign' ? step.preparation : step.answered.preparation, paid };
};

/** `engine` runs the post-processing of each statement. Throws ScsError. */
export const ask = async (
  preparation: Preparation,
  runner: TaskRunner,
  engine: Postgres | PostProcessor,
): Promise<ReportAnswer> => {
  const resultOf = async ({ statement, answers }: StoredStatement, all: readonly StoredStatement[]) =>
    typeof engine === 'function'
      ? engine(statement, answers)
      : engine.whenReady(() => statementResult(statement, answers, engine, all));
  const { storedByText } = preparation;
  if (storedByText) {
    const statements: AnsweredStatement[] = [];
    for (const one of storedByText) statements.push({ ...one, result: await resultOf(one, storedByText) });
    return reportAnswer(statements, []);
  }
  const { step, paid } = await runSteps(preparation, runner);
  const { preparation: whole, parts, warnings } = step.answered;
  const answered = collectAnswers(whole.report, parts);
  const spentRho = asRho(
    microRhoOf(paid.flatMap(({ epsilon, only }) => chargesOf(only, Number(rhoOfEpsilon(epsilon))))),
  );
  const statements: AnsweredStatement[] = [];
  for (const [i, { statement, answers, byPart }] of answered.entries()) {
    const computed = { statement, answers, result: await resultOf({ statement, answers }, answered) };
    const notes = parts.map(({ bounded }, at) =>
      targetNotes(bounded, bounded.report.statements[i]!, { ...computed, answers: byPart[at]! }, spentRho),
    );
    const said = notes.find(({ missedTarget }) => missedTarget) ?? notes.find(({ smallCells }) => smallCells);
    statements.push({ ...computed, ...said, adding: whole.budgetRequest.adding });
  }
  const answer = reportAnswer(statements, paid);
  const outdated = distinctNotes(whole.setting.outdated ?? [], answer.warnings);
  return { ...answer, warnings: [...warnings, ...outdated, ...answer.warnings] };
};

/**
 * Finds an earlier planner's answer to a text whose plan has changed since. No key of today's plan leads to it, so it is
 * shown by the presentation that its Task carries.
 */
import { PART_TEXT, type Presentation } from '@scs/planner/formats';
import { isComment } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import { noteOf, rhoOfEpsilon, asRho, ifSettable, mention, msg } from '@scs/protocol/core';
import { itemAt, printableStatement } from '@scs/statistics/answer';
import type { Preparation } from '../preparation.ts';
import type { StoredTask } from '../runner.ts';
import { answersByIndex, readOnce, SAME_BUDGET, type StoredStatement } from './reuse.ts';

const OLDER_PLAN = noteOf(
  'older-plan',
  msg`An earlier release asked this statement, with another plan.${ifSettable(msg` ${mention('fresh')} asks it again.`)}`,
);

/** A Task that found bounds or keys presents no statement, and one of GROUP BY vault has only a part of each. */
const wholeStatementsOf = readOnce(({ olderPresentation }: StoredTask): Presentation['statements'] =>
  (olderPresentation?.()?.statements ?? []).filter(({ notes }) => !notes?.includes(PART_TEXT)),
);

/** Undefined unless each statement of the report has such an answer. `tasks` begin with the newest. */
export const storedByText = async (
  { report, budgetRequest: { rho, target, within, bounds } }: Preparation,
  tasks: readonly StoredTask[],
): Promise<StoredStatement[] | undefined> => {
  // Only the budget of another plan can be compared, and neither its accuracy nor its bounds.
  if (within !== undefined || target?.isRequired || bounds?.size) return undefined;
  const postgres = await loadPostgres();
  // Findings and titles are comments.
  const wordsOf = (text: string): string =>
    JSON.stringify(postgres.scan(text).flatMap((token) => (isComment(token) ? [] : token.text)));
  const leastRho = target ? 0 : (SAME_BUDGET * rho) / report.statements.length;

  const find = async (text: string): Promise<StoredStatement | undefined> => {
    const words = wordsOf(text);
    for (const task of tasks) {
      const statements = wholeStatementsOf(task);
      const presented = statements.find((one) => wordsOf(one.text) === words);
      if (!presented || asRho(Number(rhoOfEpsilon(task.epsilon))) / statements.length < leastRho) continue;
      const release = await task.open();
      if (!release) continue;
      const answers = presented.answeredBy.map((index) => itemAt(answersByIndex(release), index));
      const statement = printableStatement(presented, answers);
      return { statement: { ...statement, notes: [...statement.notes, OLDER_PLAN] }, answers };
    }
    return undefined;
  };
  const found: StoredStatement[] = [];
  for (const { text } of report.statements) {
    const stored = await find(text);
    if (!stored) return undefined;
    found.push(stored);
  }
  return found;
};

/**
 * Anybody can sign a Task whose result is sealed to another party's key. The reader then sees SQL text and column names
 * that the signer chose, so this file checks them against the plan that ran
 * (docs/design/governance.md, "Owners see the plan").
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { describePlan } from '@scs/planner';
import { ignoring } from '../errors.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import { sqlCheck } from './text-check.ts';
import type { PrintableAnswer } from './output/printable-answer.ts';
import { presentationIn } from '../task/annotation.ts';

type SignedTask = Pick<Task, 'metadata' | 'spec'>;

const isSignedWith = async ({ spec }: SignedTask, keys: string): Promise<boolean> => {
  const own = await readPublicFile(keys).catch(ignoring());
  return own !== undefined && own.publicKey === spec.authorization?.publicKey;
};

/**
 * Warns if another key signed the Task, and its text can't be shown to match its plan. `keys` is
 * the reader's key folder.
 *
 * The column names come from the Task's presentation, an annotation that says how to print the
 * result. A Task without one needs no warning, because reading it plans its text again.
 */
export const uncheckedWarning = async (
  task: SignedTask,
  keys: string,
  findCatalogue: () => Promise<Catalogue | undefined>,
): Promise<Note | undefined> => {
  if (presentationIn(task).kind === 'absent' || (await isSignedWith(task, keys))) return undefined;
  const { problem, skipped } = await sqlCheck(task, await findCatalogue());
  if ((problem ?? skipped) === undefined) return undefined;
  const { summary } = describePlan(task.spec.sqlPlan ?? '');
  return noteOf(
    'foreign-task',
    `Another key signed this Task, and its column names may not say what ran (${problem ?? skipped}). It ran a ${summary}. kubectl symphony status shows the whole plan.`,
  );
};

/**
 * Puts the warning first and shows the plan instead of each statement's SQL text. Drops the titles
 * and lookalike models, which are unchecked too.
 */
export const withPlanForText = (answer: PrintableAnswer, { spec }: SignedTask, warning: Note): PrintableAnswer => {
  const { summary, lines } = describePlan(spec.sqlPlan ?? '');
  const sql = [summary, ...lines].map((line) => `-- ${line}`).join('\n');
  return {
    warnings: [warning, ...answer.warnings],
    tables: answer.tables.map((table) => ({ ...table, title: undefined, lookalike: undefined, sql })),
    tasks: answer.tasks,
  };
};

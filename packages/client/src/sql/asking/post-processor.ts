/** Lets a server compute a statement's rows in another thread. */
import type { DerivableAnswer, PrintableStatement, StatementResult } from '@scs/statistics/answer';
import type { ReleasedTask } from './runner.ts';

type Answer = DerivableAnswer & { readonly release: ReleasedTask; readonly combinedWith?: readonly ReleasedTask[] };

/** Runs a statement's post-processing elsewhere than in this thread's PostgreSQL. */
export type PostProcessor = (statement: PrintableStatement, answers: readonly Answer[]) => Promise<StatementResult>;

/**
 * Trims an answer before it is copied to another thread. `release` is the result of the whole
 * Task, and loses its other tables. The answer keeps all its fields, since each can change its
 * numbers.
 */
export const trimmedAnswer = ({ release: { task, threshold, showsClearSums, plan }, ...answer }: Answer) => ({
  ...answer,
  ...(answer.combinedWith && { combinedWith: [] }),
  release: { task, threshold, showsClearSums, plan },
});

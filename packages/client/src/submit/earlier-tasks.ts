/**
 * Planning a SQL Task may need the results of other Tasks, which find its GROUP BY values or its
 * contribution bounds. They run before the planned Task, so they are called earlier Tasks.
 * Normally the client submits them itself. Here the caller does, so that it can record each.
 */
import { once, parseEpsilon } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { openProof } from '../result/open-proof.ts';
import type { TaskProof } from '../result/proof.ts';
import { manifestOf, releaseOf, signPlanned, type Connection } from '../sql/asking/cluster-runner.ts';
import type { QuoteContext } from '../sql/asking/quote-context.ts';
import type { StoredTask, TaskRunner } from '../sql/asking/runner.ts';
import { reportPlanOf } from '../sql/asking/stored/listed-tasks.ts';

/** The caller's way to name and run earlier Tasks. `index` counts those of one planning, from 0. */
export interface EarlierTasks extends Required<Pick<TaskRunner, 'isResuming'>> {
  /** How long each Task's signature is valid. */
  readonly validSeconds: number;
  readonly nameOf: (index: number) => string;
  /** An earlier answer to the question, whose histograms the plan may borrow. Each planning must get the same. */
  readonly lender?: TaskProof | undefined;
  /** Returns the result of this signed Task, or of an equal one. An error ends the planning. */
  readonly run: (task: Task, index: number) => Promise<TaskProof>;
}

const asLender = (proof: TaskProof, { keys }: Connection): StoredTask[] => {
  const plan = reportPlanOf(proof.task);
  const open = once(async () => releaseOf(proof.task, await openProof(proof, keys)));
  return plan ? [{ plan, epsilon: parseEpsilon(proof.task.spec.privacy.epsilon), onlyLends: true, open }] : [];
};

/**
 * A runner that signs each Task and hands it to the caller. It uses no stored result but the
 * lender's, so that planning the same SQL again asks for the same earlier Tasks.
 */
export const delegatingRunner = (
  connection: Connection,
  quoteContext: QuoteContext,
  { isResuming, validSeconds, nameOf, lender, run: submitAndWait }: EarlierTasks,
): TaskRunner => {
  const lent = lender ? asLender(lender, connection) : [];
  let nextIndex = 0;
  return {
    isResuming,
    stored: (report) => Promise.resolve(report && !report.only ? lent : []),
    run: async (request) => {
      const index = nextIndex;
      nextIndex += 1;
      const manifest = manifestOf(request, quoteContext, nameOf(index));
      const validity = { validSeconds, isSingleTry: true };
      const task = await signPlanned({ ...request, manifest }, connection, quoteContext.policy, validity);
      const proof = await submitAndWait(task, index);
      const decrypted = await openProof(proof, connection.keys);
      return releaseOf(proof.task, decrypted);
    },
  };
};

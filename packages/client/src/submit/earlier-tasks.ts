/**
 * Lets a caller run the Tasks that find a manifest's keys and bounds, so that it can record each.
 */
import type { Task } from '@scs/protocol/resources';
import { openProof } from '../result/open-proof.ts';
import type { TaskProof } from '../result/proof.ts';
import { manifestOf, releaseOf, signPlanned, type Connection } from '../sql/asking/cluster-runner.ts';
import type { QuoteContext } from '../sql/asking/quote-context.ts';
import type { TaskRunner } from '../sql/asking/runner.ts';

/** `index` counts the Tasks of one planning, from 0. */
export interface EarlierTasks extends Required<Pick<TaskRunner, 'isResuming'>> {
  readonly validSeconds: number;
  readonly nameOf: (index: number) => string;
  /** Returns the result of this signed Task, or of an equal one. An error ends the planning. */
  readonly run: (task: Task, index: number) => Promise<TaskProof>;
}

/**
 * A runner that signs each Task and hands it to the caller. It uses no stored result, so that
 * planning a manifest again asks for the same Tasks.
 */
export const delegatingRunner = (
  connection: Connection,
  quoteContext: QuoteContext,
  { isResuming, validSeconds, nameOf, run }: EarlierTasks,
): TaskRunner => {
  let count = 0;
  return {
    isResuming,
    stored: () => Promise.resolve([]),
    run: async (request) => {
      const index = count;
      count += 1;
      const manifest = manifestOf(request, quoteContext, nameOf(index));
      const task = await signPlanned({ ...request, manifest }, connection, quoteContext.policy, validSeconds);
      const proof = await run(task, index);
      return releaseOf(proof.task, await openProof(proof, connection.keys));
    },
  };
};

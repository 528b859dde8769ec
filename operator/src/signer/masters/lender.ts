/** Finds the earlier answer whose histograms a run may borrow, so that a repeated question needs one Task. */
import { isOutage } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import type { TaskProof } from '@scs/client/tasks';
import type { QuestionRecord, Step } from '../records.ts';
import { isWrongProof, verifiedProof, type GroupClient } from './group.ts';

export interface Lender extends Pick<Step, 'name' | 'signature'> {
  readonly proof: TaskProof;
}

/** Only an answer in SQL has a planner. One of GROUP BY vault has a Task for each Vault, and does not lend. */
const mayLend = ({ answer, failure, planner, parts }: Step): boolean =>
  answer !== undefined && !failure && planner !== undefined && !parts;

/**
 * A new run takes the last good answer, and does without one that is lost or wrong. A run that has
 * begun keeps the lender of its first step, unless that Task is gone. Throws ScsError.
 */
export const lenderOf = async (
  group: GroupClient,
  { steps: [first], superseded = [] }: QuestionRecord,
): Promise<Lender | undefined> => {
  const step = first ? superseded.find(({ name }) => name === first.lender?.name) : superseded.findLast(mayLend);
  if (!step) return undefined;
  try {
    const proof = await verifiedProof(group, step);
    if (!first && (await isWrongProof(group, proof))) return undefined;
    return { name: step.name, signature: step.signature, proof };
  } catch (error) {
    if (!(error instanceof ScsError) || isOutage(error)) throw error;
    if (!first || error.code === 'SignedTaskGone') return undefined;
    throw error;
  }
};

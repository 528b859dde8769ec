/**
 * Records the finding of a review (rule H3). For a slice or a join, an attested enclave reports it
 * in `review.replayed`. For a sum, the masters report it in `review.checked`, and each of them
 * opens the disclosed result before it signs that block.
 */
import { AGGREGATION, JOIN, runningReview } from '../../task/challenge.ts';
import { verifyStatement } from '../../core/statements.ts';
import { fault, type Rule } from '../common/context.ts';
import { hasProgram } from './review-inputs.ts';
import { endReview, saveReview } from './reviews.ts';
import { joinFinding } from '../joins/join-reviews.ts';

/** The statement's `vault` names the replayed step: a Vault, or the constant `JOIN`. */
export const sliceReplayed: Rule<'review.replayed'> = (draft, { statement, signature }, ctx) => {
  const { task: uid, vault, finding } = statement;
  const task = draft.get('task', uid);
  if (!task) return fault('TaskUnknown', `there is no task ${uid}`);
  const review = runningReview(task, vault);
  if (!review) return fault('TooLate', `no review of ${vault} runs`);
  if (!review.enclave) return fault('EnclaveMissing', `no enclave is decided to review ${vault}`);
  if (!verifyStatement(review.enclave.signKey, 'review.replayed', ctx.genesisDigest, statement, signature))
    return fault('EnclaveReplaced', `the finding is not signed by the enclave that reviews ${vault}`);
  // The review of a join's slice stays open after a match: the joiner's replay needs its rows.
  if (finding === 'ReplayMatches' && vault !== JOIN && runningReview(task, JOIN)) {
    if (review.finding) return fault('AlreadyDecided', `the replay of ${vault} has matched`);
    saveReview(draft, task, { ...review, finding });
    return undefined;
  }
  // The masters keep the task's program. If they no longer have it, missing inputs are not the
  // enterprise's fault, and the review ends as ReviewLapsed, which has no penalty.
  const isExcused = finding === 'InputsWithheld' && !hasProgram(draft, task);
  const judged = vault === JOIN ? joinFinding(task, review, finding) : finding;
  endReview(draft, task, vault, isExcused ? 'ReviewLapsed' : judged, ctx);
  return undefined;
};

export const sumChecked: Rule<'review.checked'> = (draft, { task: uid, finding }, ctx) => {
  const task = draft.get('task', uid);
  if (!task || !runningReview(task, AGGREGATION)) return fault('TooLate', `no review of the sum of task ${uid} runs`);
  endReview(draft, task, AGGREGATION, finding, ctx);
  return undefined;
};

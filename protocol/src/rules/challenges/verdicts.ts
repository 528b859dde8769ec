/** Applies the consequences of reviews' findings (rules H3, H4, H5, G3, T8). */
import { someOf } from '../../core/lists.ts';
import { isUnanswered, stepName, type ReviewFinding, type Review } from '../../task/challenge.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { TaskState } from '../../resources/task.ts';
import type { Offence } from '../../economy/staking.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { isParent, lastAdmission } from '../../task/task-stages.ts';
import { forfeitBond, unlockBond } from './bonds.ts';
import { approvePenalty, moveChallenge } from './lifecycle.ts';
import { challengePolicy } from '../../governance/policy.ts';
import { sideOf } from '../../governance/side.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { slotTime } from '../common/due-index.ts';
import { endTask } from '../execution/ending.ts';
import { changeLock } from '../admission/escrow.ts';
import { hasForfeited, sharesOfEnterprises } from '../settlement/fee-split.ts';
import { transitioned, saveTask } from '../common/lifecycle.ts';
import { forgetWork } from '../settlement/node-rewards.ts';
import { penalize, type DecidedPenalty } from './offences.ts';
import { dropModel } from './review-inputs.ts';
import { roundInvalid } from '../execution/training.ts';
import { has } from '../common/versions.ts';

type FindingSeverity = Extract<Offence, 'confirmed_challenge' | 'liveness'> | 'undecided' | 'unfounded';
/** Findings, from the most to the least severe. The most severe one decides a challenge. */
const findings: Readonly<
  Record<ReviewFinding, readonly [weight: FindingSeverity, sentence: (steps: string) => string]>
> = {
  ReplayDiffers: ['confirmed_challenge', (steps) => `The replay of ${steps} gives another output than was released.`],
  ProofFails: ['confirmed_challenge', () => 'The result is not the sum of what the Vaults released.'],
  InputsWithheld: ['liveness', (steps) => `The reviewing enclave did not get the committed inputs of ${steps}.`],
  ReviewMissed: ['liveness', (steps) => `No enclave replayed ${steps} by the deadline.`],
  ReplayUnstable: ['undecided', (steps) => `Two replays of ${steps} differ from each other, which proves nothing.`],
  ReleaseDiffers: [
    'undecided',
    (steps) => `Another release replayed ${steps} and got another output, which proves nothing.`,
  ],
  ReviewLapsed: [
    'undecided',
    (steps) => `The review of ${steps} could not take place in time, by no fault of the enterprise.`,
  ],
  DisclosureUnfit: ['unfounded', () => 'The disclosed key does not open the result.'],
  ReplayMatches: ['unfounded', (steps) => `The replay of ${steps} gives the released output, byte for byte.`],
  ProofHolds: ['unfounded', () => 'The result opens the sum of what the Vaults released.'],
};
const isOffence = (weight: FindingSeverity) => weight === 'confirmed_challenge' || weight === 'liveness';
/** The maximum number of names in one message. */
const MAX_NAMED = 8;

const mostSevere = (reviews: readonly Review[]) => {
  const reason = (Object.keys(findings) as ReviewFinding[]).find((one) =>
    reviews.some(({ finding }) => finding === one),
  )!;
  const [weight, sentence] = findings[reason];
  const steps = reviews.filter(({ finding }) => finding === reason).map(({ step }) => stepName(step));
  return { weight, reason, message: sentence(someOf(steps, MAX_NAMED)) };
};

/**
 * Each penalty raises the next by a grade, so an enterprise gets this long to repair its reviewers.
 */
export const REPAIR_TIME_MS = 7 * 86_400_000;

/**
 * Whether a finding of this severity voids the result. Without proof of a wrong result, only the
 * offender's share is refunded (ADR 0060).
 */
const invalidates = (draft: Draft, weight: FindingSeverity): boolean =>
  weight === 'confirmed_challenge' || (weight === 'liveness' && !has(draft, 'forfeitedShares'));

/**
 * Decides the offender's penalty, or returns the earlier one that covers this fault. An enterprise
 * is penalized once for all wrong outputs in one task. For missing inputs it is penalized once for
 * all tasks so far, because one lost volume affects many tasks and must not escalate to expulsion.
 * That penalty also covers reviews missed during the repair time.
 */
const punish = (
  draft: Draft,
  task: TaskRecord,
  id: string,
  offender: string,
  offence: Offence,
  finding: ReviewFinding,
  ctx: RuleContext,
): DecidedPenalty => {
  const name = offence === 'liveness' ? `unshown/${offender}` : `${task.uid}/review/${offender}`;
  const known = draft.get('offence', name);
  const isRepairing = finding === 'ReviewMissed' && known?.time !== undefined && ctx.time < known.time + REPAIR_TIME_MS;
  if (known && (isRepairing || (known.height ?? 0n) >= lastAdmission(task).height))
    return { number: known.number, text: `Penalty ${known.number} covers this fault too.` };
  const challenger = draft.must('challenge', id).bond!.account;
  // The replay of a join includes its challenger's own steps, whose penalty earns it nothing.
  const isOwn = task.plan?.join && sideOf(challenger, draft.must('actor', challenger)).includes(offender);
  const share = isOwn ? 0n : BigInt(challengePolicy(policyOf(ctx, task.policyVersion)).shareBasisPoints);
  const penalty = penalize(draft, { offender, offence, case: id, challenger, share });
  const record = { offender, number: penalty.number, height: ctx.height };
  draft.put('offence', name, has(draft, 'timeToRepairReviewers') ? { ...record, time: ctx.time } : record);
  return penalty;
};

/** Penalizes each enterprise at fault, and approves the challenge. */
const confirm = (draft: Draft, task: TaskRecord, id: string, reviews: readonly Review[], ctx: RuleContext): void => {
  const penalties = [...Map.groupBy(reviews, ({ enterprise }) => enterprise)].flatMap(([enterprise, ofEnterprise]) => {
    const { weight, reason } = mostSevere(ofEnterprise);
    return isOffence(weight) ? [punish(draft, task, id, enterprise, weight, reason, ctx)] : [];
  });
  const lastNumber = penalties.reduce((most, { number }) => (number > most ? number : most), 0n);
  const texts = penalties.slice(0, MAX_NAMED).map(({ text }) => text);
  const refund = invalidates(draft, mostSevere(reviews).weight)
    ? 'the submitter pays nothing'
    : 'the submitter does not pay the share of an enterprise at fault. Nothing shows that the result is wrong, or right';
  approvePenalty(draft, id, lastNumber, `${texts.join(' ')} The bond is returned, and ${refund}.`, ctx);
};

/** Decides a challenge and its bond, once all of its reviews have ended. */
export const concludeChallenge = (draft: Draft, task: TaskRecord, id: string, ctx: RuleContext): void => {
  const reviews = task.reviews!.filter(({ challenge }) => challenge === id);
  const { weight, ...why } = mostSevere(reviews);
  moveChallenge(draft, id, { state: isOffence(weight) ? 'confirmed' : 'not_confirmed', ...why }, ctx);
  if (weight === 'unfounded') forfeitBond(draft, id, ctx.time);
  else unlockBond(draft, id, 'returned');
  if (isOffence(weight)) return confirm(draft, task, id, reviews, ctx);
  const bond =
    weight === 'unfounded'
      ? { reason: 'BondForfeited', message: 'The bond goes to the treasury.' }
      : { reason: 'BondReturned', message: 'The bond is returned.' };
  return moveChallenge(draft, id, { state: 'closed_without_penalty', ...bond }, ctx);
};

/**
 * Rejects a task whose result a challenge has voided. Nothing is charged. The privacy budget stays
 * spent, because the output has left.
 */
const invalidate = (draft: Draft, task: TaskRecord, rejection: Rejection, ctx: RuleContext): void => {
  changeLock(draft, task.spec.submitter, -task.locked);
  saveTask(draft, { ...transitioned(task, 'rejected', ctx, rejection.code), rejection, charge: 0n, locked: 0n });
  dropModel(draft, task);
  forgetWork(draft, task, (enterprise) => !hasForfeited(task, enterprise), ctx);
  const running = roundInvalid(draft, task, rejection, ctx);
  const problem = `It starts from the model of task ${task.name}, which is invalid.`;
  if (running !== undefined)
    endTask(draft, draft.must('task', running), 'rejected', { code: 'ChallengeConfirmed', problem }, ctx);
};

/** Takes the enterprise's share off the charge, once. The lock stays until the task settles. */
const forfeitShare = (
  draft: Draft,
  task: TaskRecord,
  { step, enterprise }: Review,
  forfeitedShare: bigint,
  ctx: RuleContext,
): TaskRecord => {
  if (hasForfeited(task, enterprise)) return task;
  const charge = task.charge! - forfeitedShare;
  forgetWork(draft, task, (one) => one === enterprise, ctx);
  const parent = task.spec.round && draft.must('task', task.spec.round.of);
  if (parent && isParent(parent)) {
    const rounds = parent.training.rounds.map((round) => (round.uid === task.uid ? { ...round, charge } : round));
    saveTask(draft, { ...parent, training: { ...parent.training, rounds } });
  }
  return {
    ...task,
    charge,
    reviews: task.reviews!.map((review) => (review.step === step ? { ...review, forfeitedShare } : review)),
  };
};

/**
 * Voids or upholds a result once all reviews have ended. If upheld, it keeps its original window.
 */
export const concludeTask = (draft: Draft, task: TaskRecord, ctx: RuleContext): void => {
  const { weight, reason, message } = mostSevere(task.reviews!);
  if (invalidates(draft, weight)) return invalidate(draft, task, { code: 'ChallengeConfirmed', problem: message }, ctx);
  const shareOf = sharesOfEnterprises(task, policyOf(ctx, task.policyVersion).fees.shares, ctx.genesis);
  const charged = task
    .reviews!.filter(isUnanswered)
    .reduce((soFar, review) => forfeitShare(draft, soFar, review, shareOf(review.enterprise), ctx), task);
  const upheld = transitioned<TaskState>(
    charged,
    'awaiting_settlement',
    ctx,
    weight === 'liveness' ? reason : 'NotConfirmed',
  );
  return saveTask(draft, { ...upheld, deadline: Math.max(task.windowEnd!, slotTime(ctx.time + 1)) });
};

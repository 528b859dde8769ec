/**
 * Applies the consequences of reviews' findings (rules H3, H4, H5, G3, T8). The most severe finding
 * decides:
 *
 *   confirmed_challenge   an output is wrong: a penalty, and the result is void
 *   liveness              an enterprise showed no replay: a penalty, and it loses its share
 *   undecided             nothing is proven: the challenger's bond is returned
 *   unfounded             the challenge has failed: the bond goes to the treasury
 */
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

type FindingSeverity = Extract<Offence, 'confirmed_challenge' | 'liveness'> | 'undecided' | 'unfounded';

interface FindingRule {
  readonly severity: FindingSeverity;
  readonly sentence: (steps: string) => string;
}

interface Verdict {
  readonly severity: FindingSeverity;
  readonly reason: ReviewFinding;
  readonly message: string;
}

interface Misconduct {
  readonly offender: string;
  readonly offence: Offence;
  readonly finding: ReviewFinding;
}

/** Findings, from the most to the least severe. */
const findings: Readonly<Record<ReviewFinding, FindingRule>> = {
  ReplayDiffers: {
    severity: 'confirmed_challenge',
    sentence: (steps) => `The replay of ${steps} gives another output than was released.`,
  },
  ProofFails: {
    severity: 'confirmed_challenge',
    sentence: () => 'The result is not the sum of what the Vaults released.',
  },
  InputsWithheld: {
    severity: 'liveness',
    sentence: (steps) => `The reviewing enclave did not get the committed inputs of ${steps}.`,
  },
  ReviewMissed: { severity: 'liveness', sentence: (steps) => `No enclave replayed ${steps} by the deadline.` },
  ReplayUnstable: {
    severity: 'undecided',
    sentence: (steps) => `Two replays of ${steps} differ from each other, which proves nothing.`,
  },
  ReleaseDiffers: {
    severity: 'undecided',
    sentence: (steps) => `Another release replayed ${steps} and got another output, which proves nothing.`,
  },
  ReviewLapsed: {
    severity: 'undecided',
    sentence: (steps) => `The review of ${steps} could not take place in time, by no fault of the enterprise.`,
  },
  DisclosureUnfit: { severity: 'unfounded', sentence: () => 'The disclosed key does not open the result.' },
  ReplayMatches: {
    severity: 'unfounded',
    sentence: (steps) => `The replay of ${steps} gives the released output, byte for byte.`,
  },
  ProofHolds: { severity: 'unfounded', sentence: () => 'The result opens the sum of what the Vaults released.' },
};
const findingsBySeverity = Object.keys(findings) as ReviewFinding[];

const isOffence = (severity: FindingSeverity): severity is 'confirmed_challenge' | 'liveness' =>
  severity === 'confirmed_challenge' || severity === 'liveness';

/** The maximum number of names in one message. */
const MAX_NAMED = 8;

const verdictOf = (reviews: readonly Review[]): Verdict => {
  const reason = findingsBySeverity.find((candidate) => reviews.some(({ finding }) => finding === candidate))!;
  const { severity, sentence } = findings[reason];
  const steps = reviews.filter(({ finding }) => finding === reason).map(({ step }) => stepName(step));
  return { severity, reason, message: sentence(someOf(steps, MAX_NAMED)) };
};

/**
 * After a penalty for liveness, an enterprise may miss reviews for this long without another. Each
 * penalty is higher than the last, so one outage must not count many times.
 */
export const REPAIR_TIME_MS = 7 * 86_400_000;

/**
 * Whether a finding of this severity voids the result. Without proof of a wrong result, only the offender's share is
 * refunded (docs/design/lifecycle.md, "Unanswered challenges").
 */
const invalidates = (severity: FindingSeverity): boolean => severity === 'confirmed_challenge';

/**
 * Returns the challenger's share of the penalty. A join's replay includes the steps of the
 * challenger's own enterprise, and the challenger gets nothing of a penalty for those.
 */
const challengerBasisPoints = (
  draft: Draft,
  task: TaskRecord,
  challenger: string,
  offender: string,
  ctx: RuleContext,
): bigint => {
  if (task.plan?.kind === 'join' && sideOf(challenger, draft.must('actor', challenger)).includes(offender)) return 0n;
  return BigInt(challengePolicy(policyOf(ctx, task.policyVersion)).shareBasisPoints);
};

/**
 * Decides the offender's penalty, or returns the earlier one that covers this fault. An enterprise
 * is penalized once for all wrong outputs in one task. For missing inputs it is penalized once for
 * all tasks so far, because one lost volume affects many tasks and must not escalate to expulsion.
 * That penalty also covers reviews missed during the repair time.
 */
const penalizeOnce = (
  draft: Draft,
  task: TaskRecord,
  id: string,
  { offender, offence, finding }: Misconduct,
  ctx: RuleContext,
): DecidedPenalty => {
  const caseName = offence === 'liveness' ? `unshown/${offender}` : `${task.uid}/review/${offender}`;
  const earlier = draft.get('offence', caseName);
  if (earlier) {
    const isInRepairTime = earlier.time !== undefined && ctx.time < earlier.time + REPAIR_TIME_MS;
    const coversTask = (earlier.height ?? 0n) >= lastAdmission(task).height;
    if (coversTask || (finding === 'ReviewMissed' && isInRepairTime))
      return { number: earlier.number, text: `Penalty ${earlier.number} covers this fault too.` };
  }
  const challenger = draft.must('challenge', id).bond!.account;
  const share = challengerBasisPoints(draft, task, challenger, offender, ctx);
  const penalty = penalize(draft, { offender, offence, case: id, challenger, share }, ctx);
  draft.put('offence', caseName, { offender, number: penalty.number, height: ctx.height, time: ctx.time });
  return penalty;
};

/** Penalizes each enterprise at fault, and approves the challenge. */
const confirm = (draft: Draft, task: TaskRecord, id: string, reviews: readonly Review[], ctx: RuleContext): void => {
  const penalties: DecidedPenalty[] = [];
  for (const [offender, ownReviews] of Map.groupBy(reviews, ({ enterprise }) => enterprise)) {
    const { severity, reason } = verdictOf(ownReviews);
    if (isOffence(severity))
      penalties.push(penalizeOnce(draft, task, id, { offender, offence: severity, finding: reason }, ctx));
  }
  const lastNumber = penalties.reduce((most, { number }) => (number > most ? number : most), 0n);
  const texts = penalties.slice(0, MAX_NAMED).map(({ text }) => text);
  const refund = invalidates(verdictOf(reviews).severity)
    ? 'the submitter pays nothing'
    : 'the submitter does not pay the share of an enterprise at fault. Nothing shows that the result is wrong, or right';
  approvePenalty(draft, id, lastNumber, `${texts.join(' ')} The bond is returned, and ${refund}.`, ctx);
};

/** Decides a challenge and its bond, once all of its reviews have ended. */
export const concludeChallenge = (draft: Draft, task: TaskRecord, id: string, ctx: RuleContext): void => {
  const reviews = task.reviews!.filter(({ challenge }) => challenge === id);
  const { severity, reason, message } = verdictOf(reviews);
  if (isOffence(severity)) {
    moveChallenge(draft, id, { state: 'confirmed', reason, message }, ctx);
    unlockBond(draft, id, 'returned');
    confirm(draft, task, id, reviews, ctx);
    return;
  }
  moveChallenge(draft, id, { state: 'not_confirmed', reason, message }, ctx);
  const state = 'closed_without_penalty';
  if (severity === 'unfounded') {
    forfeitBond(draft, id, ctx.time);
    moveChallenge(draft, id, { state, reason: 'BondForfeited', message: 'The bond goes to the treasury.' }, ctx);
  } else {
    unlockBond(draft, id, 'returned');
    moveChallenge(draft, id, { state, reason: 'BondReturned', message: 'The bond is returned.' }, ctx);
  }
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
  const { severity, reason, message } = verdictOf(task.reviews!);
  if (invalidates(severity)) return invalidate(draft, task, { code: 'ChallengeConfirmed', problem: message }, ctx);
  const shareOf = sharesOfEnterprises(task, policyOf(ctx, task.policyVersion).fees.shares, ctx.genesis);
  let charged = task;
  for (const review of task.reviews!.filter(isUnanswered))
    charged = forfeitShare(draft, charged, review, shareOf(review.enterprise), ctx);
  const upheldReason = severity === 'liveness' ? reason : 'NotConfirmed';
  const upheld = transitioned<TaskState>(charged, 'awaiting_settlement', ctx, upheldReason);
  return saveTask(draft, { ...upheld, deadline: Math.max(task.windowEnd!, slotTime(ctx.time + 1)) });
};

/**
 * Schedules reviews (rules H3, H5, T3). A Vault runs one review at a time and queues the others, so that a flood of
 * challenges can't crowd out its tasks. A review that can wait no longer starts out of turn, so that a Vault gains
 * nothing from a long queue (docs/design/lifecycle.md, "Unanswered challenges").
 *
 * A review goes from `waiting` to `running` to `overdue`, and then ends as ReviewMissed. A finding
 * ends it in either of the last two periods.
 *
 * These periods are counted in short intervals, each from the block that ends the previous one. A
 * halt of the masters therefore uses up none of the enterprise's time.
 *
 * A `step` is the work under review: a Vault's slice (by the Vault's name), the sum, or the join.
 */
import { AGGREGATION, JOIN, type ReviewFinding, type Review } from '../../task/challenge.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { lastAdmission } from '../../task/task-stages.ts';
import { moveChallenge } from './lifecycle.ts';
import { policyInForce, policyOf, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { slotTime } from '../common/due-index.ts';
import { transitioned, saveTask } from '../common/lifecycle.ts';
import { dequeue, enqueue, firstItems } from '../common/queue.ts';
import { hasProgram, keepProgram } from './review-inputs.ts';
import { concludeChallenge, concludeTask } from './verdicts.ts';
import { isJoinReviewMissed, reviewsEndingWith } from '../joins/join-reviews.ts';
import { chainOf } from '../../governance/chain.ts';

export type ChallengedStep = Pick<Review, 'step' | 'enterprise' | 'host'>;

const INTERVALS_PER_PERIOD = 6;
/** One period as `running`, and one as `overdue`. */
const PERIODS_PER_REVIEW = 2;
const PERIODS_WITH_MARGIN = PERIODS_PER_REVIEW + 1;

const reviewQueueOf = (vault: string): string => `reviews/${vault}`;
const periodMs = (task: TaskRecord, ctx: RuleContext): number => policyOf(ctx, task.policyVersion).windows.executionMs;
const intervalMs = (task: TaskRecord, ctx: RuleContext): number =>
  slotTime(Math.ceil(periodMs(task, ctx) / INTERVALS_PER_PERIOD));
const reviewOf = ({ reviews = [] }: TaskRecord, step: string): Review =>
  reviews.find((review) => review.step === step)!;
const openReviews = ({ reviews = [] }: TaskRecord): readonly Review[] =>
  reviews.filter(({ stage }) => stage !== 'ended');

/** Saves the task, with the earliest deadline of its open reviews as its own. */
const saveChallenged = (draft: Draft, task: TaskRecord): void => {
  const deadlines = openReviews(task).map(({ deadline }) => deadline);
  saveTask(draft, deadlines.length > 0 ? { ...task, deadline: Math.min(...deadlines) } : task);
};
export const saveReview = (draft: Draft, task: TaskRecord, next: Review): void =>
  saveChallenged(draft, {
    ...task,
    reviews: task.reviews!.map((review) => (review.step === next.step ? next : review)),
  });

const markReviewing = (draft: Draft, id: string, reason: string, message: string, ctx: RuleContext): void => {
  if (draft.must('challenge', id).state === 'opened')
    moveChallenge(draft, id, { state: 'reviewing', reason, message }, ctx);
};

/** Runs the review's clock for one interval of its remaining `leftMs`. */
const runClock = (draft: Draft, task: TaskRecord, review: Review, leftMs: number, ctx: RuleContext): void => {
  const stage = leftMs > periodMs(task, ctx) ? 'running' : 'overdue';
  const nextMs = Math.min(leftMs, intervalMs(task, ctx));
  keepProgram(draft, task, slotTime(ctx.time + leftMs + nextMs));
  saveReview(draft, task, { ...review, stage, deadline: slotTime(ctx.time + nextMs), remainingMs: leftMs - nextMs });
};

/** Returns the time that a running review has left at the end of an interval. */
const timeLeftMs = (task: TaskRecord, { stage, deadline, remainingMs }: Review, ctx: RuleContext): number => {
  const leftMs = remainingMs ?? (stage === 'running' ? periodMs(task, ctx) : 0);
  // A tick this late shows that the masters were halted, so the interval does not count.
  const wereMastersHalted = ctx.time - deadline > intervalMs(task, ctx);
  return wereMastersHalted ? leftMs + intervalMs(task, ctx) : leftMs;
};

const startReview = (draft: Draft, task: TaskRecord, step: string, ctx: RuleContext): void => {
  const review = reviewOf(task, step);
  runClock(draft, task, review, PERIODS_PER_REVIEW * periodMs(task, ctx), ctx);
  const mark = (reason: string, message: string): void => markReviewing(draft, review.challenge, reason, message, ctx);
  if (step === AGGREGATION) mark('CheckingProof', 'Each master checks the proof of the sum.');
  else if (step === JOIN) mark('Replaying', 'Fresh enclaves run all slices and the join again.');
  else mark('Replaying', 'A fresh enclave beside each doubted Vault runs its slice again.');
};

/** Starts the first review in the Vault's queue, unless it is already running. */
const advanceReviewQueue = (draft: Draft, vault: string, ctx: RuleContext): void => {
  for (;;) {
    const [uid] = firstItems(draft, reviewQueueOf(vault), 1)[0] ?? [];
    if (uid === undefined) return;
    // A review that ran out of turn stays in the queue, and its task may be forgotten by now.
    const task = draft.get('task', uid);
    if (task) {
      const { stage } = reviewOf(task, vault);
      if (stage === 'waiting') startReview(draft, task, vault, ctx);
      if (stage !== 'ended') return;
    }
    dequeue(draft, reviewQueueOf(vault), 1);
  }
};

/**
 * Returns the latest time at which a waiting review starts. A review may wait as long as it can
 * still end before the submitter could empty the escrow (rule K2).
 */
const lastStart = (task: TaskRecord, ctx: RuleContext): number => {
  // A round's fee was locked when its training was admitted.
  const admitted = task.spec.round ? ctx.state.must('task', task.spec.round.of) : task;
  const withdrawableAt = lastAdmission(admitted).time + Number(chainOf(ctx.genesis).escrowDelaySeconds) * 1000;
  const lastEnd = withdrawableAt - policyInForce(ctx).settlement.maxDelayMs;
  return slotTime(Math.max(ctx.time + periodMs(task, ctx), lastEnd - PERIODS_WITH_MARGIN * periodMs(task, ctx)));
};

export const askForReviews = (
  draft: Draft,
  task: TaskRecord,
  challenge: string,
  steps: readonly ChallengedStep[],
  ctx: RuleContext,
): void => {
  const deadline = lastStart(task, ctx);
  const asked = steps.map((step): Review => ({ ...step, challenge, stage: 'waiting', deadline }));
  const challenged =
    task.state === 'challenged'
      ? task
      : transitioned({ ...task, windowEnd: task.windowEnd ?? task.deadline }, 'challenged', ctx);
  saveChallenged(draft, { ...challenged, reviews: [...(task.reviews ?? []), ...asked] });
  keepProgram(draft, task, slotTime(deadline + PERIODS_WITH_MARGIN * periodMs(task, ctx)));
  for (const { step } of steps) {
    // The reviews of a join need each other, so none waits in a queue.
    if (step === AGGREGATION || task.plan?.kind === 'join') startReview(draft, draft.must('task', task.uid), step, ctx);
    else enqueue(draft, reviewQueueOf(step), [task.uid]);
    advanceReviewQueue(draft, step, ctx);
  }
};

/**
 * Ends the review of `step` with this finding. A challenge is concluded when its last review ends,
 * and a task when all its reviews have ended.
 */
export const endReview = (
  draft: Draft,
  before: TaskRecord,
  step: string,
  finding: ReviewFinding,
  ctx: RuleContext,
): void => {
  const { challenge, enterprise, host } = reviewOf(before, step);
  markReviewing(draft, challenge, 'NoEnclaveFree', 'Earlier reviews took all the time that this one could wait.', ctx);
  saveReview(draft, before, {
    challenge,
    step,
    enterprise,
    ...(host && { host }),
    stage: 'ended',
    deadline: ctx.time,
    finding,
  });
  const task = draft.must('task', before.uid);
  if (!openReviews(task).some((review) => review.challenge === challenge))
    concludeChallenge(draft, task, challenge, ctx);
  if (openReviews(task).length === 0) concludeTask(draft, task, ctx);
  advanceReviewQueue(draft, step, ctx);
  for (const ending of reviewsEndingWith(task, step))
    endReview(draft, draft.must('task', task.uid), ending.step, ending.finding, ctx);
};

/** Whether the enterprise is to blame if this review ends without a finding. */
const isEnterpriseToBlame = (draft: Draft, task: TaskRecord, review: Review): boolean => {
  if (review.step === JOIN) return isJoinReviewMissed(review);
  // The masters check a sum themselves, and they keep the program that a replay needs.
  return review.step !== AGGREGATION && hasProgram(draft, task);
};

const passDeadline = (draft: Draft, task: TaskRecord, review: Review, ctx: RuleContext): void => {
  if (review.stage === 'waiting') {
    startReview(draft, task, review.step, ctx);
    return;
  }
  const leftMs = timeLeftMs(task, review, ctx);
  const findingAtEnd = isEnterpriseToBlame(draft, task, review) ? 'ReviewMissed' : 'ReviewLapsed';
  if (leftMs > 0) runClock(draft, task, review, leftMs, ctx);
  else endReview(draft, task, review.step, findingAtEnd, ctx);
};

/**
 * Starts, continues or ends each review whose deadline has passed. An enterprise whose review has
 * run out without a finding is at fault (rule H5).
 */
export const passReviewDeadlines = (draft: Draft, due: TaskRecord, ctx: RuleContext): void => {
  for (const review of openReviews(due).filter(({ deadline }) => deadline <= ctx.time)) {
    const task = draft.must('task', due.uid);
    // The end of a join's review ends those that only waited for it.
    if (reviewOf(task, review.step).stage === 'ended') continue;
    passDeadline(draft, task, review, ctx);
  }
};

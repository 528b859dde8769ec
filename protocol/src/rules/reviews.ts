/**
 * When reviews run and end (rules H3, H5, T3). A Vault has one review at a time, and the others wait
 * in line, so no flood of challenges can make it miss a deadline or crowd out its tasks.
 *
 *   waiting -> running -> overdue -> ReviewMissed       a finding ends it in either period
 *      `-> ReviewLapsed
 *
 * The second period counts from the block that ends the first. So if the masters stand still, the
 * enterprise has one whole period all the same.
 */
import { AGGREGATION, isRunning, type Finding, type Review } from '../challenge.ts';
import type { TaskRecord } from '../state.ts';
import { moveChallenge } from './challenge-life.ts';
import { policyInForce, policyOf, type RuleContext } from './context.ts';
import type { Draft } from './draft.ts';
import { slotTime } from './due-index.ts';
import { moved, saveTask } from './lifecycle.ts';
import { dequeue, enqueue, firstItems } from './queue.ts';
import { hasProgram, keepProgram } from './review-inputs.ts';
import { concludeChallenge, concludeTask } from './verdicts.ts';

export type Doubted = Pick<Review, 'step' | 'enterprise'>;

const lineOf = (vault: string): string => `reviews/${vault}`;
const periodMs = (task: TaskRecord, ctx: RuleContext): number => policyOf(ctx, task.policyVersion).windows.executionMs;
const reviewOf = ({ reviews = [] }: TaskRecord, step: string): Review => reviews.find((review) => review.step === step)!;
const unended = ({ reviews = [] }: TaskRecord): readonly Review[] => reviews.filter(({ stage }) => stage !== 'ended');

/** A challenged task falls due with the first of its reviews. */
const saveChallenged = (draft: Draft, task: TaskRecord): void => {
  const deadlines = unended(task).map(({ deadline }) => deadline);
  saveTask(draft, deadlines.length > 0 ? { ...task, deadline: Math.min(...deadlines) } : task);
};
export const saveReview = (draft: Draft, task: TaskRecord, next: Review): void =>
  saveChallenged(draft, { ...task, reviews: task.reviews!.map((review) => (review.step === next.step ? next : review)) });

const takeUp = (draft: Draft, id: string, reason: string, message: string, ctx: RuleContext): void => {
  if (draft.must('challenge', id).state === 'opened') moveChallenge(draft, id, { state: 'reviewing', reason, message }, ctx);
};
const beginPeriod = (draft: Draft, task: TaskRecord, step: string, stage: 'running' | 'overdue', ctx: RuleContext): void => {
  const review = { ...reviewOf(task, step), stage, deadline: slotTime(ctx.time + periodMs(task, ctx)) };
  saveReview(draft, task, review);
  if (step === AGGREGATION) takeUp(draft, review.challenge, 'CheckingProof', 'Each master checks the proof of the sum.', ctx);
  else takeUp(draft, review.challenge, 'Replaying', 'A fresh enclave beside each doubted Vault runs its slice again.', ctx);
};

/** Starts the first review in the Vault's line, unless it runs. */
const moveLineOn = (draft: Draft, vault: string, ctx: RuleContext): void => {
  for (;;) {
    const [uid] = firstItems(draft, lineOf(vault), 1)[0] ?? [];
    if (uid === undefined) return;
    const task = draft.must('task', uid);
    const { stage } = reviewOf(task, vault);
    if (stage === 'waiting') beginPeriod(draft, task, vault, 'running', ctx);
    if (stage !== 'ended') return;
    dequeue(draft, lineOf(vault), 1);
  }
};

/** A review waits for as long as it can still end before the submitter could empty the escrow (K2). */
const lastStart = (task: TaskRecord, ctx: RuleContext): number => {
  // A round's fee was locked when its training was admitted.
  const { history } = task.spec.round ? ctx.state.must('task', task.spec.round.of) : task;
  const ripe = history[0]!.time + Number(ctx.genesis.chain.escrowDelaySeconds) * 1000;
  const lastEnd = ripe - policyInForce(ctx).settlement.maxDelayMs;
  return slotTime(Math.max(ctx.time + periodMs(task, ctx), lastEnd - 3 * periodMs(task, ctx)));
};

export const askForReviews = (draft: Draft, task: TaskRecord, challenge: string, steps: readonly Doubted[], ctx: RuleContext): void => {
  const deadline = lastStart(task, ctx);
  const asked = steps.map((step): Review => ({ ...step, challenge, stage: 'waiting', deadline }));
  const challenged = task.state === 'challenged' ? task : moved({ ...task, windowEnd: task.windowEnd ?? task.deadline }, 'challenged', ctx);
  saveChallenged(draft, { ...challenged, reviews: [...(task.reviews ?? []), ...asked] });
  keepProgram(draft, task, slotTime(deadline + 3 * periodMs(task, ctx)));
  for (const { step } of steps) {
    if (step === AGGREGATION) beginPeriod(draft, draft.must('task', task.uid), step, 'running', ctx);
    else enqueue(draft, lineOf(step), [task.uid]);
    moveLineOn(draft, step, ctx);
  }
};

/** A challenge is decided with the last of its reviews, and a task with the last of all. */
export const endReview = (draft: Draft, before: TaskRecord, step: string, finding: Finding, ctx: RuleContext): void => {
  const { challenge, enterprise } = reviewOf(before, step);
  takeUp(draft, challenge, 'NoEnclaveFree', 'Earlier reviews took all the time that this one could wait.', ctx);
  saveReview(draft, before, { challenge, step, enterprise, stage: 'ended', deadline: ctx.time, finding });
  const task = draft.must('task', before.uid);
  if (!unended(task).some((review) => review.challenge === challenge)) concludeChallenge(draft, task, challenge, ctx);
  if (unended(task).length === 0) concludeTask(draft, task, ctx);
  moveLineOn(draft, step, ctx);
};

/** H5: an enterprise that had its turn and showed nothing is at fault. */
export const passReviewDeadlines = (draft: Draft, due: TaskRecord, ctx: RuleContext): void => {
  for (const review of unended(due).filter(({ deadline }) => deadline <= ctx.time)) {
    const task = draft.must('task', due.uid);
    const wasOwed = isRunning(review) && review.step !== AGGREGATION && hasProgram(draft, task);
    if (review.stage === 'running') beginPeriod(draft, task, review.step, 'overdue', ctx);
    else endReview(draft, task, review.step, wasOwed ? 'ReviewMissed' : 'ReviewLapsed', ctx);
  }
};

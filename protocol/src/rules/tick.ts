/**
 * Applies `tick`, which handles every deadline that the block's time has passed (rules T5, M4, G2).
 * At its deadline, a task in each state moves on as follows:
 *
 * - accepted: It is rejected.
 * - resolving: It is dispatched if it has its quorum, and rejected otherwise.
 * - dispatched: With its quorum, its survivors are fixed. Without, it waits for pods or is
 *   rejected. Then aggregators take turns, until the task times out.
 * - verifying: It moves to `awaiting_settlement`, and without a chain on to `completed`.
 * - awaiting_settlement: It is queued for a batch, which waits for the chain without a limit.
 * - challenged: Its reviews advance (`reviews.ts`).
 *
 * The quorum is the number of Vaults that must deliver. Fixing the survivors records which Vaults'
 * outputs enter the result. Two kinds of task have deadlines of their own: the parent of a
 * training's rounds, and a held task, which waits for Vaults to agree to its question.
 */
import { isPilot } from '../governance/pilot.ts';
import type { TaskState } from '../resources/task.ts';
import type { TaskRecord } from '../task/task-record.ts';
import {
  aggregatorOf,
  isHeld,
  isParent,
  isReleased,
  type DispatchedTask,
  type ResolvedTask,
  type TaskIn,
} from '../task/task-stages.ts';
import { VERIFIED } from './execution/aggregation.ts';
import { nextAggregator, passTurnIfDown } from './execution/aggregator-turns.ts';
import { recordAbsentVaults } from './execution/absent-vaults.ts';
import { fault, type Fault, type RuleContext } from './common/context.ts';
import { proceedToDispatch } from './execution/dispatch.ts';
import type { Draft } from './common/draft.ts';
import { earliestDue, takeDue } from './common/due-index.ts';
import { handOver } from './members/replace-master.ts';
import { replenishDue } from './budget/replenishment.ts';
import { endTask } from './execution/ending.ts';
import { finishDepartures } from './members/leaving.ts';
import { transitioned, saveTask } from './common/lifecycle.ts';
import { advancePeriods } from './settlement/payout-periods.ts';
import { closePots } from './settlement/dividend-pots.ts';
import { recordEpoch } from './governance/governance-record.ts';
import { moduleDue } from './admission/modules.ts';
import { recordWork, rewardNodes } from './settlement/node-rewards.ts';
import { recordMissingPod } from './challenges/outages.ts';
import { closesEarly, epochEnd, epochRoom } from './epoch-end.ts';
import { adoptPolicy } from './governance/policy-versions.ts';
import { enactProposals } from './governance/proposals.ts';
import { dequeue, firstItems, queueLength } from './common/queue.ts';
import { readyToSettle } from './settlement/settlement-queue.ts';
import { fixSurvivors } from './execution/release.ts';
import { adoptCatalogue } from './governance/catalogue-versions.ts';
import { hasStarted, nextPodDeadline, partsWithoutPod, waitsForPods } from './execution/slice-window.ts';
import { endUnlessRunning } from './execution/training.ts';
import { onHoldDeadline } from './permissions/hold.ts';
import { listedFor } from './resolution/width.ts';
import { adoptVersion } from './common/versions.ts';
import { passReviewDeadlines } from './challenges/reviews.ts';
import { hasChain } from '../governance/chain.ts';
import { completeAtOnce } from './settlement/chainless.ts';

/** These limit the work of one tick, and the rest stays due. A chunk holds at most 64 entries. */
const MAX_CHUNKS = 8;
const MAX_VERIFIED = 500;

type OnDeadline<Task = TaskRecord> = (draft: Draft, task: Task, ctx: RuleContext) => void;

const timeOut = (draft: Draft, task: TaskRecord, waitingFor: string, ctx: RuleContext): void =>
  endTask(draft, task, 'timed_out', { code: 'DeadlineExceeded', waitingFor }, ctx);
const vaultsNotDone = (task: TaskRecord, done: (part: TaskRecord['parts'][number]) => boolean): string =>
  listedFor(
    task,
    task.parts.filter((part) => !done(part)).map(({ vault }) => vault),
  );

const onResolutionDeadline: OnDeadline = (draft, task, ctx) =>
  endTask(draft, task, 'rejected', { code: 'DeadlineExceeded', waitingFor: 'its resolution by the masters' }, ctx);

/** After its final deadline a task is not dispatched, even if it has its quorum. */
const onAnswerDeadline: OnDeadline<ResolvedTask> = (draft, task, ctx) => {
  recordAbsentVaults(draft, task, ctx);
  if (ctx.time < task.finalDeadline) return proceedToDispatch(draft, task, ctx);
  const unanswered = vaultsNotDone(task, ({ state }) => state !== 'asked');
  return timeOut(draft, task, `answers of ${unanswered}`, ctx);
};

const timeOutWithoutPods = (draft: Draft, task: DispatchedTask, ctx: RuleContext): void => {
  const withoutPod = vaultsNotDone(task, ({ state }) => state !== 'reserved');
  timeOut(draft, task, `pods for the slices of ${withoutPod}`, ctx);
};

const keepWaiting = (draft: Draft, task: DispatchedTask, ctx: RuleContext): void => {
  const deadline = nextPodDeadline(task, ctx);
  if (deadline === undefined) timeOutWithoutPods(draft, task, ctx);
  else saveTask(draft, { ...passTurnIfDown(task, ctx), deadline });
};

/** With a quorum of released outputs, the task goes on with those Vaults, its survivors. */
const onReleaseDeadline = (draft: Draft, task: DispatchedTask, ctx: RuleContext): void => {
  // A task without any pod is simply queued, which says nothing about any one enterprise.
  if (hasStarted(task))
    for (const { enterprise } of partsWithoutPod(task)) recordMissingPod(draft, task, 'slice', enterprise, ctx);
  const possible = task.parts.filter(isReleased).length;
  const { quorum } = task.spec.coordination;
  if (possible >= quorum) return saveTask(draft, fixSurvivors(draft, passTurnIfDown(task, ctx), ctx));
  if (waitsForPods(task)) return keepWaiting(draft, task, ctx);
  const why = `no output by the deadline from ${vaultsNotDone(task, isReleased)}`;
  return endTask(draft, task, 'rejected', { code: 'QuorumUnreachable', quorum, possible, why }, ctx);
};

/** Times the task out, and names the step that it was waiting for. */
const onFinalDeadline: OnDeadline<DispatchedTask> = (draft, task, ctx) => {
  if (task.survivors && task.plan.kind === 'join')
    return timeOut(draft, task, `the joiner at ${aggregatorOf(task)}, or a slice's rows for it`, ctx);
  if (task.survivors) return timeOut(draft, task, `the aggregator ${aggregatorOf(task)}`, ctx);
  if (waitsForPods(task)) return timeOutWithoutPods(draft, task, ctx);
  return timeOut(draft, task, `output of ${vaultsNotDone(task, isReleased)}`, ctx);
};

const onExecutionDeadline: OnDeadline<DispatchedTask> = (draft, task, ctx) => {
  if (ctx.time >= task.finalDeadline) onFinalDeadline(draft, task, ctx);
  else if (task.survivors) nextAggregator(draft, task, ctx);
  else onReleaseDeadline(draft, task, ctx);
};

/** Counts a verified task and its work in the epoch, and moves it on towards settlement. */
const onVerified: OnDeadline = (draft, task, ctx) => {
  const { epoch } = draft.must('meta');
  const record = draft.must('epoch', String(epoch));
  draft.put('epoch', String(epoch), { ...record, tasks: record.tasks + 1 });
  recordWork(draft, task, epoch, ctx);
  const waiting = transitioned({ ...task, verifiedEpoch: epoch }, 'awaiting_settlement', ctx);
  if (task.chainless) return completeAtOnce(draft, waiting, ctx);
  // Nobody can challenge a pilot's result, so it waits for no window.
  if (isPilot(task)) readyToSettle(draft, { ...waiting, verifiedEpoch: epoch }, ctx);
  else saveTask(draft, waiting);
};

const onDeadline: { readonly [S in TaskState]?: OnDeadline<TaskIn<S>> } = {
  accepted: onResolutionDeadline,
  resolving: onAnswerDeadline,
  dispatched: onExecutionDeadline,
  verifying: onVerified,
  awaiting_settlement: readyToSettle,
  challenged: passReviewDeadlines,
};
const onDeadlineInState = <S extends TaskState>(draft: Draft, task: TaskIn<S>, state: S, ctx: RuleContext): void =>
  onDeadline[state]?.(draft, task, ctx);

/**
 * Handles a task's entry in the due index. Entries can be stale: the task may have a later
 * deadline, have none, or be forgotten.
 */
const onTaskDue = (draft: Draft, uid: string, ctx: RuleContext): void => {
  const task = draft.get('task', uid);
  if (!task || task.deadline > ctx.time || task.readyAt !== undefined) return;
  if (isParent(task)) endUnlessRunning(draft, task, ctx);
  else if (isHeld(task)) onHoldDeadline(draft, task, ctx);
  else onDeadlineInState(draft, task, task.state, ctx);
};

/** An entry is `nonce/<name>`, `module/<digest>` or `task/<uid>`. */
const onEntryDue = (draft: Draft, entry: string, ctx: RuleContext): void => {
  const kind = entry.slice(0, entry.indexOf('/'));
  const name = entry.slice(entry.indexOf('/') + 1);
  if (kind === 'nonce') draft.drop('nonce', name);
  else if (kind === 'module') moduleDue(draft, name, ctx.time);
  else onTaskDue(draft, name, ctx);
};

/** Returns true if anything was due. */
const processDueEntries = (draft: Draft, ctx: RuleContext): boolean => {
  for (let chunk = 0; chunk < MAX_CHUNKS; chunk++) {
    const entries = takeDue(draft, ctx.time);
    if (!entries) return chunk > 0;
    for (const entry of entries) onEntryDue(draft, entry, ctx);
  }
  return true;
};

/** Takes verified tasks from their queue, within the epoch's room. Returns true if it took any. */
const processVerified = (draft: Draft, ctx: RuleContext): boolean => {
  const items = firstItems(draft, VERIFIED, Math.min(MAX_VERIFIED, epochRoom(ctx)));
  if (items.length === 0) return false;
  dequeue(draft, VERIFIED, items.length);
  for (const [uid] of items) {
    const task = draft.get('task', uid!);
    if (task?.state === 'verifying') onVerified(draft, task, ctx);
  }
  return true;
};

/** Writes the end of the open epoch and the start of the next. */
const startNextEpoch = (draft: Draft, closedBy: ReturnType<typeof closesEarly>, ctx: RuleContext): void => {
  const meta = draft.must('meta');
  const next = meta.epoch + 1;
  draft.put('epoch', String(meta.epoch), {
    ...draft.must('epoch', String(meta.epoch)),
    end: ctx.time,
    ...(closedBy && { closedBy }),
  });
  draft.put('epoch', String(next), {
    number: next,
    start: ctx.time,
    end: null,
    policyVersion: meta.policyVersion,
    tasks: 0,
  });
  draft.put('meta', '', { ...meta, epoch: next, epochStart: ctx.time });
};

/** Closes the epoch if it is due, and enacts all that waits for its end. Returns whether it did. */
const closeEpoch = (draft: Draft, ctx: RuleContext): boolean => {
  if (ctx.time < epochEnd(ctx)) return false;
  const closedBy = closesEarly(ctx);
  enactProposals(draft, ctx);
  const ending = draft.must('meta');
  startNextEpoch(draft, closedBy, ctx);
  adoptCatalogue(draft);
  adoptVersion(draft);
  finishDepartures(draft, ctx);
  replenishDue(draft, { number: ending.epoch, start: ending.epochStart }, ctx);
  rewardNodes(draft, ending.epoch, ctx);
  const vaultsWithPots = closePots(draft, ending.epoch);
  advancePeriods(draft, ending.epoch, vaultsWithPots, ctx);
  adoptPolicy(draft, ctx);
  if (hasChain(ctx.genesis)) recordEpoch(draft, ending.epoch, ctx);
  handOver(draft, ctx);
  return true;
};

/** Returns the log time at which a tick next has work, or `now` if work is waiting. */
export const nextTick = (
  state: Pick<Draft, 'get' | 'must'>,
  ctx: Pick<RuleContext, 'genesis'>,
  now: number,
): number => {
  if (queueLength(state, VERIFIED) > 0) return now;
  return Math.min(earliestDue(state) ?? Infinity, epochEnd({ ...ctx, state }));
};

export const tick = (draft: Draft, ctx: RuleContext): Fault | undefined => {
  // The epoch closes first, so tasks verified at its end belong to the next one (rule G2).
  const closed = closeEpoch(draft, ctx);
  const hadVerified = processVerified(draft, ctx);
  const hadDue = processDueEntries(draft, ctx);
  return closed || hadVerified || hadDue ? undefined : fault('NotDue', `nothing is due at ${ctx.time}`);
};

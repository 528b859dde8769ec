/**
 * Queues the tasks that are ready to settle, one queue per epoch, in the order in which their
 * windows ended (rule P1). A task belongs to the epoch in which it was verified, or in which it
 * failed with a charge (rule K10).
 */
import type { Policy } from '../../governance/policy.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import type { ChargedTask } from '../../task/task-stages.ts';
import type { RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { insertNumber, removeNumber } from '../common/due-index.ts';
import { dequeue, enqueue, firstItems, queueLength } from '../common/queue.ts';
import { saveTask } from '../common/lifecycle.ts';
import { forfeitedSince } from '../challenges/bonds.ts';
import { dropModel } from '../challenges/review-inputs.ts';

/** The sorted index of epochs with waiting tasks. It is short, because no task waits long. */
const READY = 'ready';
const queueOf = (epoch: number): string => `ready/${epoch}`;

/** Creates the next batch's record, in state `collecting`, as soon as a task waits (rule P1). */
export const openNextBatch = (draft: Draft, epoch: number): void => {
  const { nextBatch: number } = draft.must('meta');
  if (!draft.get('settlement', String(number)))
    draft.put('settlement', String(number), { number, epoch, tasks: [], state: 'collecting' });
};

export const readyToSettle = (draft: Draft, task: ChargedTask, ctx: RuleContext): void => {
  const epoch = task.verifiedEpoch;
  insertNumber(draft, READY, epoch);
  enqueue(draft, queueOf(epoch), [task.uid, String(ctx.time)]);
  openNextBatch(draft, epoch);
  dropModel(draft, task);
  saveTask(draft, { ...task, readyAt: ctx.time });
};

export interface PendingBatch {
  readonly epoch: number;
  /**
   * The log time at which the batch is due: at once if it is full, otherwise a delay after its
   * first task.
   */
  readonly due: number;
  /** True for a batch of forfeited bonds (rule H4). */
  readonly bonds?: true;
}
/** Returns the batch that is due first, or undefined if nothing waits. */
export const nextPendingBatch = (state: ReadableState, policy: Policy): PendingBatch | undefined => {
  const waiting = (state.get('index', READY) ?? []).map(Number).map((epoch): PendingBatch => {
    const since = Number(firstItems(state, queueOf(epoch), 1)[0]![1]);
    const full = queueLength(state, queueOf(epoch)) >= policy.settlement.maxTasks;
    return { epoch, due: full ? since : since + policy.settlement.maxDelayMs };
  });
  const since = forfeitedSince(state);
  if (since !== undefined)
    waiting.push({ epoch: state.must('meta').epoch, due: since + policy.settlement.maxDelayMs, bonds: true });
  return waiting.toSorted((a, b) => a.due - b.due || a.epoch - b.epoch)[0];
};

export const waitingCount = (state: ReadableState, epoch: number): number => queueLength(state, queueOf(epoch));

export const waitingTasks = (state: ReadableState, epoch: number, limit: number): readonly TaskRecord[] =>
  firstItems(state, queueOf(epoch), limit).map(([uid]) => state.must('task', uid!));

export const takeReady = (draft: Draft, epoch: number, count: number): void => {
  dequeue(draft, queueOf(epoch), count);
  if (queueLength(draft, queueOf(epoch)) === 0) removeNumber(draft, READY, epoch);
};

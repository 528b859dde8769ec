/**
 * A task that has its quorum waits only a short grace for its other Vaults (rule M4;
 * docs/design/lifecycle.md, "Slow Vaults"), first for their answers and then for their outputs. The grace begins again
 * whenever a Vault makes progress, and never outlasts the stage's window.
 */
import { graceMsOf } from '../../governance/policy.ts';
import type { TaskRecord, VaultPart } from '../../task/task-record.ts';
import { isReleased, isReserved, isUnreleased } from '../../task/task-stages.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import { slotTime } from '../common/due-index.ts';
import { deadlineOf } from '../common/lifecycle.ts';

type PartTest = (part: VaultPart) => boolean;
const stages: Readonly<Record<'resolving' | 'dispatched', { isDone: PartTest; isAwaited: PartTest }>> = {
  resolving: { isDone: isReserved, isAwaited: ({ state }) => state === 'asked' },
  dispatched: { isDone: isReleased, isAwaited: isUnreleased },
};

const NO_BAND = -1;
const MAX_DOUBLINGS = 20;

interface Progress {
  /** The number of Vaults that have finished the stage. */
  readonly done: number;
  readonly largestDoneBand: number;
  /** `NO_BAND` if the task waits for no Vault. */
  readonly largestAwaitedBand: number;
}

const progressOf = ({ parts }: TaskRecord, stage: keyof typeof stages): Progress => {
  const { isDone, isAwaited } = stages[stage];
  let done = 0;
  let largestDoneBand = 0;
  let largestAwaitedBand = NO_BAND;
  for (const part of parts) {
    if (isAwaited(part)) largestAwaitedBand = Math.max(largestAwaitedBand, part.sizeBand);
    if (isDone(part)) {
      done++;
      largestDoneBand = Math.max(largestDoneBand, part.sizeBand);
    }
  }
  return { done, largestDoneBand, largestAwaitedBand };
};

/**
 * A Vault is not slow if the others took long too, or if it is larger than they are. So the grace
 * is at least the stage's time so far, and doubles for each size band of difference.
 */
const scaledGraceMs = (leastMs: number, elapsedMs: number, progress: Progress): number => {
  const bandsLarger = Math.max(0, progress.largestAwaitedBand - progress.largestDoneBand);
  const sizeFactor = 1 << Math.min(MAX_DOUBLINGS, bandsLarger);
  return Math.max(leastMs, elapsedMs) * sizeFactor;
};

/** Returns the task with the deadline of its grace, or unchanged if it still needs more Vaults. */
export const withGrace = <T extends TaskRecord>(task: T, stage: keyof typeof stages, ctx: RuleContext): T => {
  const progress = progressOf(task, stage);
  if (progress.done < task.spec.coordination.quorum || progress.largestAwaitedBand === NO_BAND) return task;
  const policy = policyOf(ctx, task.policyVersion);
  const began = task.history.at(-1)!.time;
  const graceMs = scaledGraceMs(graceMsOf(policy), ctx.time - began, progress);
  const windowEnd = Math.max(task.deadline, deadlineOf(stage, task.finalDeadline, policy, began));
  return { ...task, deadline: Math.min(slotTime(ctx.time + graceMs), windowEnd) };
};

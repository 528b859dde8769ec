/**
 * A task that has its quorum waits only a short grace for its other Vaults (rule M4, ADR 0084),
 * first for their answers and then for their outputs. The grace begins again whenever a Vault makes
 * progress, and never outlasts the stage's window.
 */
import { graceMsOf } from '../../governance/policy.ts';
import type { TaskRecord, VaultPart } from '../../task/task-record.ts';
import { isReleased, isReserved, isUnreleased } from '../../task/task-stages.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import { slotTime } from '../common/due-index.ts';
import { deadlineOf } from '../common/lifecycle.ts';
import { has } from '../common/versions.ts';

type PartTest = (part: VaultPart) => boolean;
const stages: Readonly<Record<'resolving' | 'dispatched', { isDone: PartTest; isAwaited: PartTest }>> = {
  resolving: { isDone: isReserved, isAwaited: ({ state }) => state === 'asked' },
  dispatched: { isDone: isReleased, isAwaited: isUnreleased },
};

/** Returns the task with the deadline of its grace, or unchanged if it still needs more Vaults. */
export const withGrace = <T extends TaskRecord>(task: T, stage: keyof typeof stages, ctx: RuleContext): T => {
  if (!has(ctx.state, 'graceBeyondQuorum')) return task;
  const { isDone, isAwaited } = stages[stage];
  let done = 0;
  let largestDone = 0;
  let largestAwaited = -1;
  for (const part of task.parts) {
    if (isAwaited(part)) largestAwaited = Math.max(largestAwaited, part.sizeBand);
    if (!isDone(part)) continue;
    done++;
    largestDone = Math.max(largestDone, part.sizeBand);
  }
  if (done < task.spec.coordination.quorum || largestAwaited < 0) return task;
  const policy = policyOf(ctx, task.policyVersion);
  const began = task.history.at(-1)!.time;
  // A Vault is not slow if the others took long too, or if it is larger than they are.
  // The grace doubles for each size band of difference, at most 20 times.
  const graceMs =
    Math.max(graceMsOf(policy), ctx.time - began) * (1 << Math.min(20, Math.max(0, largestAwaited - largestDone)));
  const windowEnd = Math.max(task.deadline, deadlineOf(stage, task.finalDeadline, policy, began));
  return { ...task, deadline: Math.min(slotTime(ctx.time + graceMs), windowEnd) };
};

/**
 * The execution window of a task's slices (rules T5, M4; docs/design/lifecycle.md, "Waiting for pods"). It counts from
 * the moment a slice gets its first enclave, so time spent waiting for a pod does not use it up. A deadline never lies
 * more than one window ahead, because `removeVault` finds running tasks by that bound.
 */
import type { VaultPart } from '../../task/task-record.ts';
import { isReleased, isReserved, type DispatchedTask } from '../../task/task-stages.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import { slotTime } from '../common/due-index.ts';
import { withGrace } from './grace.ts';

/** In a dispatched task, a part stays `reserved` until its slice has an enclave. */
export const partsWithoutPod = ({ parts }: DispatchedTask): readonly VaultPart[] => parts.filter(isReserved);

/**
 * Whether any slice has had an enclave. It tests `state` too, because a reader of a task with many
 * Vaults may have the other Vaults' states without their enclaves (`log/task-leaf.ts`).
 */
export const hasStarted = ({ parts }: Pick<DispatchedTask, 'parts'>): boolean =>
  parts.some(({ enclave, state }) => enclave !== undefined || state === 'ready' || state === 'released');

const windowEnd = (task: DispatchedTask, ctx: RuleContext): number =>
  Math.min(slotTime(ctx.time + policyOf(ctx, task.policyVersion).windows.executionMs), task.finalDeadline);

/**
 * Shortens the deadline of a task that has its quorum to a grace period for the other slices. If
 * that period would reach the final deadline, it is cut to half of the time left, so that the
 * outputs can still be aggregated.
 */
export const withTimeToAggregate = (waiting: DispatchedTask, ctx: RuleContext): DispatchedTask => {
  const task = withGrace(waiting, 'dispatched', ctx);
  if (task.deadline < task.finalDeadline) return task;
  if (task.parts.filter(isReleased).length < task.spec.coordination.quorum) return task;
  return { ...task, deadline: Math.min(slotTime(Math.floor((ctx.time + task.finalDeadline) / 2)), task.finalDeadline) };
};

/** Restarts the window when a slice gets its first enclave. */
export const withFreshWindow = (task: DispatchedTask, ctx: RuleContext): DispatchedTask =>
  withTimeToAggregate({ ...task, deadline: windowEnd(task, ctx) }, ctx);

/** Whether the slices that still wait for a pod could complete the quorum. */
export const waitsForPods = (task: DispatchedTask): boolean => {
  const waiting = partsWithoutPod(task).length;
  return waiting > 0 && waiting + task.parts.filter(isReleased).length >= task.spec.coordination.quorum;
};

/**
 * The next deadline of a task that waits for pods; undefined when it is too late to wait. A task
 * that has not started gives up shortly before its end, because that costs nothing, whereas a
 * start in the last seconds would be charged and give no result.
 */
export const nextPodDeadline = (task: DispatchedTask, ctx: RuleContext): number | undefined => {
  const { aggregatorReplaceMs } = policyOf(ctx, task.policyVersion).windows;
  const last = hasStarted(task)
    ? task.finalDeadline
    : slotTime(task.finalDeadline - Math.ceil(aggregatorReplaceMs / 2));
  return ctx.time < last ? Math.min(windowEnd(task, ctx), last) : undefined;
};

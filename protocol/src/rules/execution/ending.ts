/**
 * Ends a task without a result (rules T3, K10, B2). Reservations and locks are freed. Released
 * output is charged and settles in a batch like any other task, without changing the task's state.
 *
 * A part is one Vault's progress: `asked`, `reserved` (it has agreed), `ready` (it has an enclave),
 * then `released`. A reservation holds privacy budget, and a lock holds the submitter's money.
 */
import type { Rejection } from '../../core/rejection.ts';
import type { Policy } from '../../governance/policy.ts';
import { sideOf } from '../../governance/side.ts';
import type { TaskRecord, VaultPart } from '../../task/task-record.ts';
import { isReleased, wasResolved, type ResolvedTask } from '../../task/task-stages.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { changeLock } from '../admission/escrow.ts';
import { transitioned, saveTask } from '../common/lifecycle.ts';
import { settleOdometers, useOf } from '../budget/odometer.ts';
import { failedPrice } from '../admission/pricing.ts';
import { readyToSettle } from '../settlement/settlement-queue.ts';
import { linkMissed } from '../uses/missed-tasks.ts';
import { roundFailed } from './training.ts';

/** Whether the odometer still holds a reservation for this part. */
const holdsReservation = ({ state }: VaultPart): boolean =>
  state === 'asked' || state === 'reserved' || state === 'ready';

/**
 * Ends a part's reservation, if it has one, and records how the part ended. A part with
 * an enclave spends its whole reservation: the enclave may have opened the Vault's
 * snapshot (rule B2), and its failure could leak information about the records (rule B4).
 */
export const withoutReservation = (
  draft: Draft,
  task: ResolvedTask,
  part: VaultPart,
  end: 'refused' | 'late' | 'absent',
): VaultPart => {
  if (!holdsReservation(part)) return part;
  const { plan } = task;
  const spent = part.enclave ? plan.microRho : 0n;
  settleOdometers(draft, useOf(task, part.vault), {
    actor: task.spec.submitter,
    reserved: plan.microRho,
    spent,
  });
  const ended = { ...part, state: end };
  return end === 'absent' ? linkMissed(draft, task.uid, ended) : ended;
};

/**
 * Whether the submitter or its enterprise caused the end: by cancelling, by setting a deadline
 * shorter than the slices' execution window, or by withdrawing a Vault of its own.
 */
const isCutShort = (task: TaskRecord, { code }: Rejection, { windows }: Policy, endedBy: string | undefined): boolean =>
  code === 'Cancelled' ||
  (code === 'DeadlineExceeded' && task.spec.deadlineSeconds * 1000 < windows.executionMs) ||
  sideOf(task.spec.submitter, task).some((address) => address === endedBy);

/**
 * Ends the task as `rejected` or `timed_out`. In both cases the rejection gives the reason.
 * `endedBy` is the enterprise that took its Vault away. A task that its own side cuts short also
 * pays for budget that is spent without output.
 */
export const endTask = (
  draft: Draft,
  task: TaskRecord,
  to: 'rejected' | 'timed_out',
  rejection: Rejection,
  ctx: RuleContext,
  endedBy?: string,
): void => {
  const policy = policyOf(ctx, task.policyVersion);
  const paysForEnclaves = isCutShort(task, rejection, policy, endedBy);
  const charged = task.parts.filter((part) => isReleased(part) || (paysForEnclaves && part.state === 'ready'));
  const charge = task.plan ? failedPrice(policy, charged, task.plan) : 0n;
  // An unresolved task has reserved nothing. `linkMissed` lets a Vault find the task later.
  const parts = wasResolved(task)
    ? task.parts.map((part) => withoutReservation(draft, task, part, part.state === 'asked' ? 'absent' : 'late'))
    : task.parts.map((part) => linkMissed(draft, task.uid, { ...part, state: part.refusal ? 'refused' : 'absent' }));
  changeLock(draft, task.spec.submitter, charge - task.locked);
  const ended: TaskRecord = {
    ...transitioned({ ...task, parts }, to, ctx, rejection.code),
    rejection,
    charge,
    locked: charge,
  };
  if (charge === 0n) saveTask(draft, ended);
  else readyToSettle(draft, { ...ended, verifiedEpoch: draft.must('meta').epoch }, ctx);
  roundFailed(draft, ended, rejection, ctx);
};

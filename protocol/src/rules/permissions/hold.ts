/**
 * Holds an accepted task whose quorum needs Vaults that have a rule for its submitter (rule C5;
 * docs/design/governance.md, "Waiting for approval"). Nothing is reserved meanwhile. A hold permits nothing: once the
 * task is resolved, each Vault checks it like any other.
 *
 *   held ──enough are willing──────────────────────────────────────> resolved
 *     └──one waits: the lock is freed ──enough are willing──> admitted again ──> resolved
 *
 * The task is rejected when too many have refused, or at its deadline.
 *
 * A held task's `parts` are the Vaults with such a rule that have not answered `willing` yet, and
 * `hold.needed` says how many of them the quorum still needs. A Vault answers `waiting` while its
 * owners decide. The task's lock is the amount of the submitter's escrow that is set aside for it.
 */
import type { VaultAnswer } from '../../log/commands.ts';
import { MAX_WAIT_DAYS } from '../../resources/vault-rules.ts';
import type { Hold, TaskRecord, VaultPart } from '../../task/task-record.ts';
import { awaitsOwners, type HeldTask } from '../../task/task-stages.ts';
import { finalDeadlineOf, NEXT_BLOCK_QUEUE } from '../admission/admission.ts';
import { changeLock } from '../admission/escrow.ts';
import { fault, policyOf, type Fault, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { slotTime } from '../common/due-index.ts';
import { deadlineOf, saveTask } from '../common/lifecycle.ts';
import { enqueue } from '../common/queue.ts';
import { endTask } from '../execution/ending.ts';

/** A held task is stored in one leaf of the state, which is rewritten for each Vault's answer. */
const MAX_HELD_PARTS = 64;
const MAX_WAIT_MS = MAX_WAIT_DAYS * 86_400_000;

export const APPROVAL_EXPIRED = {
  code: 'ApprovalExpired',
  message: 'the request ended without an approval of this statement; asking again sends a new one',
} as const;

/** Returns the task on hold, or undefined if it can be resolved at once. `asked` are its Vaults. */
export const heldTask = (
  state: ReadableState,
  task: TaskRecord,
  asked: readonly VaultPart[],
  terms: Pick<Hold, 'price' | 'vaultPart'>,
): HeldTask | undefined => {
  const { submitter, coordination, round } = task.spec;
  if (task.resumedAt !== undefined || round) return undefined;
  const parts = asked.filter(({ vault }) => state.must('vault', vault).rules?.some(({ actor }) => actor === submitter));
  const needed = coordination.quorum - (asked.length - parts.length);
  if (needed <= 0 || parts.length > MAX_HELD_PARTS) return undefined;
  return { ...task, parts, hold: { ...terms, needed, hasWaited: false, vaults: asked.length } };
};

const withPart = (task: HeldTask, part: VaultPart): HeldTask => ({
  ...task,
  parts: task.parts.map((one) => (one.vault === part.vault ? part : one)),
});

/**
 * Extends the hold to `time`. The time that a task is held does not count against its own deadline.
 */
const heldUntil = (task: HeldTask, time: number, ctx: RuleContext): HeldTask => {
  const deadline = Math.max(task.deadline, slotTime(time));
  return { ...task, deadline, finalDeadline: finalDeadlineOf(task.spec, policyOf(ctx, task.policyVersion), deadline) };
};

/**
 * Lets the task wait for a Vault's owners, and frees its lock. An escrow can be withdrawn in less
 * time than owners may take, so a lock would not hold (K2).
 */
const wait = (draft: Draft, task: HeldTask, part: VaultPart, wanted: number, ctx: RuleContext): void => {
  const until = Math.min(wanted, ctx.time + MAX_WAIT_MS);
  const refusal = { code: 'ApprovalPending', message: 'the statement waits for the owners of this Vault' };
  changeLock(draft, task.spec.submitter, -task.locked);
  const waiting = { ...withPart(task, { ...part, refusal }), locked: 0n, hold: { ...task.hold, hasWaited: true } };
  saveTask(draft, heldUntil(waiting, until, ctx));
};

/**
 * Counts a willing Vault. Once there are enough, the task is resolved, or awaits a second admission
 * if it has waited for owners.
 */
const countWilling = (draft: Draft, held: HeldTask, part: VaultPart, ctx: RuleContext): void => {
  const { hold: before, ...task } = held;
  const hold = { ...before, needed: before.needed - 1 };
  if (hold.needed > 0) return saveTask(draft, { ...task, hold, parts: task.parts.filter((one) => one !== part) });
  const policy = policyOf(ctx, task.policyVersion);
  if (hold.hasWaited)
    return saveTask(draft, heldUntil({ ...task, hold, parts: [] }, ctx.time + policy.windows.answerMs, ctx));
  const deadline = deadlineOf('accepted', task.finalDeadline, policy, ctx.time);
  saveTask(draft, { ...task, parts: [], resumedAt: ctx.time, deadline });
  return enqueue(draft, NEXT_BLOCK_QUEUE, ['resolve', task.uid]);
};

const isOutOfReach = ({ parts, hold }: HeldTask): boolean =>
  parts.filter(({ state }) => state === 'asked').length < hold.needed;

const endRefused = (draft: Draft, task: HeldTask, ctx: RuleContext): void => {
  const vaults = task.parts.flatMap(({ vault, state, refusal }) =>
    state === 'refused' && refusal ? [{ vault, ...refusal }] : [],
  );
  endTask(draft, task, 'rejected', { code: 'VaultRefused', vaults }, ctx);
};

/** Applies a Vault's answer to a held task. The caller has checked the Vault's signature. */
export const answerHeldTask = (
  draft: Draft,
  task: HeldTask,
  part: VaultPart,
  answer: VaultAnswer['answer'],
  ctx: RuleContext,
): Fault | undefined => {
  if (answer.kind === 'reserved') return fault('TaskNotInState', `task ${task.uid} is not resolved`);
  if (part.state !== 'asked' || (answer.kind === 'waiting' && awaitsOwners(part)))
    return fault('AlreadyDecided', `the answer of ${part.vault} is decided`);
  if (answer.kind === 'waiting') wait(draft, task, part, answer.until, ctx);
  else if (answer.kind === 'willing') countWilling(draft, task, part, ctx);
  else {
    const { code, message } = answer;
    const refused = withPart(task, { ...part, state: 'refused', refusal: { code, message } });
    if (isOutOfReach(refused)) endRefused(draft, refused, ctx);
    else saveTask(draft, refused);
  }
  return undefined;
};

export const onHoldDeadline = (draft: Draft, task: HeldTask, ctx: RuleContext): void => {
  const parts = task.parts.map((part): VaultPart =>
    awaitsOwners(part) ? { ...part, state: 'refused', refusal: APPROVAL_EXPIRED } : part,
  );
  const expired = { ...task, parts };
  if (isOutOfReach(expired)) return endRefused(draft, expired, ctx);
  const silent = parts.filter(({ state }) => state === 'asked').map(({ vault }) => vault);
  const waitingFor = silent.length > 0 ? `answers of ${silent.join(', ')}` : 'its admission after the approval';
  return endTask(draft, expired, 'rejected', { code: 'DeadlineExceeded', waitingFor }, ctx);
};

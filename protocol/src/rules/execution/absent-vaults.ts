/**
 * Tracks absent Vaults (rule M4; docs/design/budgets.md, "Removing a Vault"). A Vault that misses a task's answer
 * window, or its grace, is marked absent. Later tasks still ask it, but continue as soon as the others reach the
 * quorum. Any answer within an answer window clears the mark, even if its task has moved on, and so does the Vault's
 * own report (`vault-return.ts`). If all of a task's Vaults are absent, as after an outage of the masters, the task
 * waits for all of them.
 *
 * The grace is the shorter wait that applies once a task has its quorum (`grace.ts`). The mark is
 * the Vault's `away`: the block heights at which it went absent (`since`) and came back (`until`).
 */
import type { VaultRecord } from '../../log/state.ts';
import type { HistoryEntry, TaskRecord, VaultPart } from '../../task/task-record.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';

export const isVaultAbsent = ({ away }: Pick<VaultRecord, 'away'>): boolean =>
  away !== undefined && away.until === undefined;

/** Returns the height and log time at which the task asked its Vaults. */
const askedAt = ({ history }: TaskRecord): HistoryEntry => history.find(({ state }) => state === 'resolving')!;
const answersEnd = (task: TaskRecord, ctx: RuleContext): number =>
  askedAt(task).time + policyOf(ctx, task.policyVersion).windows.answerMs;

const wasAbsent = (state: ReadableState, { vault }: VaultPart, height: bigint): boolean => {
  const away = state.get('vault', vault)?.away;
  return away !== undefined && away.since <= height && (away.until === undefined || away.until > height);
};

/** Returns whether the task should keep waiting for Vaults that have not answered. */
export const waitsForAnswers = (state: ReadableState, task: TaskRecord): boolean => {
  const unanswered = task.parts.filter((part) => part.state === 'asked');
  if (unanswered.length === 0) return false;
  const reserved = task.parts.filter((part) => part.state === 'reserved').length;
  if (reserved < task.spec.coordination.quorum) return true;
  const { height } = askedAt(task);
  return (
    unanswered.some((part) => !wasAbsent(state, part, height)) ||
    task.parts.every((part) => wasAbsent(state, part, height))
  );
};

/**
 * Marks the Vaults that missed the answer window or the grace. A task whose own deadline was
 * shorter marks none.
 */
export const recordAbsentVaults = (draft: Draft, task: TaskRecord, ctx: RuleContext): void => {
  const isGraceOver = task.deadline <= ctx.time && ctx.time < task.finalDeadline;
  if (ctx.time < answersEnd(task, ctx) && !isGraceOver) return;
  for (const { vault, state } of task.parts) if (state === 'asked') recordVaultAbsent(draft, vault, ctx);
};

export const recordVaultAbsent = (draft: Draft, vault: string, ctx: RuleContext): void => {
  const known = draft.must('vault', vault);
  if (!isVaultAbsent(known)) draft.put('vault', vault, { ...known, away: { since: ctx.height } });
};

/** True if the task continued without this absent Vault, which now answers within the window. */
export const isReturning = (state: ReadableState, task: TaskRecord, part: VaultPart, ctx: RuleContext): boolean =>
  part.state === 'absent' && isVaultAbsent(state.must('vault', part.vault)) && ctx.time < answersEnd(task, ctx);

/**
 * The lifecycle of a task (rules T2, T3, T4). Only the transitions in the table are allowed.
 *
 *   accepted -> resolving -> dispatched -> verifying -> awaiting_settlement -> completed
 *      |           |  |         |  |          |  |              |
 *      rejected    |  timed_out |  timed_out  |  timed_out      challenged -> back, or rejected
 *                  rejected     rejected      challenged
 */
import type { Policy } from '../../governance/policy.ts';
import type { TaskState } from '../../resources/task.ts';
import type { TaskRecord, VaultPart } from '../../task/task-record.ts';
import type { TaskIn } from '../../task/task-stages.ts';
import { policyOf, type RuleContext } from './context.ts';
import type { Draft } from './draft.ts';
import { addDue, removeDue, slotTime } from './due-index.ts';
import { withoutAttestations } from './enclave-record.ts';

export const transitions = {
  accepted: ['resolving', 'rejected'],
  resolving: ['dispatched', 'rejected', 'timed_out'],
  dispatched: ['verifying', 'rejected', 'timed_out'],
  verifying: ['awaiting_settlement', 'challenged', 'timed_out'],
  awaiting_settlement: ['completed', 'challenged'],
  challenged: ['verifying', 'awaiting_settlement', 'rejected'],
  completed: [],
  rejected: [],
  timed_out: [],
} as const satisfies Record<TaskState, readonly TaskState[]>;

export const canTransition = (from: TaskState, to: TaskState): boolean =>
  (transitions[from] as readonly TaskState[]).includes(to);
export const isTerminal = (state: TaskState): boolean => transitions[state].length === 0;

/** The time limit of each state, in milliseconds. A challenged task's reviews set its deadline. */
const windowMs: { readonly [S in TaskState]: (policy: Policy) => number } = {
  accepted: (p) => p.windows.answerMs,
  resolving: (p) => p.windows.answerMs,
  dispatched: (p) => p.windows.executionMs,
  verifying: (p) => p.windows.verificationMs,
  awaiting_settlement: (p) => p.windows.challengeMs,
  challenged: (p) => p.windows.challengeMs,
  completed: () => 0,
  rejected: () => 0,
  timed_out: () => 0,
};
/**
 * The task's final deadline cuts these states short. Later states may run past it, so that no
 * verified result is lost (rule K2).
 */
const beforeTheEnd: readonly TaskState[] = ['accepted', 'resolving', 'dispatched'];

/** Returns the deadline, in log time, of a state that is entered at `now`. */
export const deadlineOf = (state: TaskState, finalDeadline: number, policy: Policy, now: number): number => {
  const end = slotTime(now + windowMs[state](policy));
  return beforeTheEnd.includes(state) ? Math.min(end, finalDeadline) : end;
};

/**
 * Returns the task in its next state, with updated history and deadline. Throws on a transition
 * that the table does not list, which indicates a bug in the rules.
 */
export const transitioned = <S extends TaskState>(
  task: TaskIn<S>,
  to: S,
  ctx: RuleContext,
  reason?: string,
): TaskRecord => {
  if (!canTransition(task.state, to)) throw new Error(`illegal move of task ${task.uid}: ${task.state} -> ${to}`);
  const entry = { state: to, height: ctx.height, time: ctx.time, ...(reason === undefined ? {} : { reason }) };
  const policy = policyOf(ctx, task.policyVersion);
  const kept = task.state === 'dispatched' ? withoutAttestations(task) : task;
  return {
    ...kept,
    state: to,
    history: [...task.history, entry],
    deadline: deadlineOf(to, task.finalDeadline, policy, ctx.time),
  };
};

/** Stores the task, and moves it in the due index. A deadline that stayed there would cost a block for nothing. */
export const saveTask = (draft: Draft, task: TaskRecord): void => {
  const before = draft.get('task', task.uid);
  draft.put('task', task.uid, task);
  const hasMoved = before?.deadline !== task.deadline;
  const hasEnded = isTerminal(task.state);
  if (before && (hasMoved || hasEnded)) removeDue(draft, before.deadline, `task/${task.uid}`);
  if (hasMoved && !hasEnded) addDue(draft, task.deadline, `task/${task.uid}`);
};

export const withPart = <Task extends TaskRecord>(task: Task, part: VaultPart, next: VaultPart): Task => ({
  ...task,
  parts: task.parts.map((p) => (p === part ? next : p)),
});

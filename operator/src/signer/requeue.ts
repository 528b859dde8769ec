/** Decides when a Task is reconciled next, or that its time to live is over. */
import type { TaskStatus } from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import { ttlMsOf, type AppliedTask } from './applied-task.ts';
import { isFinished } from './finished-tasks.ts';
import type { Progress } from './progress.ts';

/** Checking a running Task is cheap, and planning is not. */
const CHECKING_PAUSE = { minMs: 100, maxMs: 15_000, ageDivisor: 100 };
const PLANNING_PAUSE = { minMs: 2_000, maxMs: 300_000, ageDivisor: 10 };
/** Watches report each change of such a run and of its answer. Checks would fill the queue, in which others then wait. */
const WATCHED_PAUSE = { minMs: 60_000, maxMs: 300_000, ageDivisor: 10 };

/** The signed Tasks of an applied one. */
interface Runs {
  readonly lastSignedMs: number;
  readonly areWatched: boolean;
}

/** The pause before the next reconcile, which grows with the time since anything happened. */
const pauseMs = ({ phase, isRunning }: Progress, { areWatched }: Runs, ageMs: number): number => {
  const whenPolled = isRunning ? CHECKING_PAUSE : PLANNING_PAUSE;
  const { minMs, maxMs, ageDivisor } = areWatched && (isRunning || phase === 'Ready') ? WATCHED_PAUSE : whenPolled;
  return Math.min(maxMs, minMs + ageMs / ageDivisor);
};

/** A finished Task of this age is not polled. `checkInTurns` rechecks such Tasks one at a time. */
const OLD_MS = 3_600_000;
/** Node fires a longer timer at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * When the Task is to be deleted, or Infinity. The TTL counts from the answer or the rejection, and
 * waits for the signed Task to end. A schedule never finishes.
 */
const expiryMs = (task: AppliedTask, { state, conditions }: TaskStatus): number => {
  if (task.spec['schedule'] !== undefined || !state || !isTerminal(state)) return Infinity;
  const finalType = state === 'completed' ? 'Ready' : 'Stalled';
  const finalCondition = conditions?.find(({ type, status }) => type === finalType && status === 'True');
  if (!finalCondition) return Infinity;
  return Date.parse(finalCondition.lastTransitionTime) + ttlMsOf(task);
};

export type RequeueDecision =
  | { readonly type: 'poll' | 'checkInTurns'; readonly requeueAfterMs?: number }
  | { readonly type: 'delete'; readonly withSteps: boolean };

export const decideRequeue = (
  task: AppliedTask,
  progress: Progress,
  status: TaskStatus,
  runs: Runs,
  nowMs: number,
): RequeueDecision => {
  const ttlLeftMs = expiryMs(task, status) - nowMs;
  // The signed Tasks are deleted only after a verified answer. The signer does not verify a
  // reported failure, so a signed Task that seems to have failed may still have a result.
  if (ttlLeftMs <= 0) return { type: 'delete', withSteps: progress.phase === 'Ready' };
  const transitions = (status.conditions ?? []).map(({ lastTransitionTime }) => Date.parse(lastTransitionTime));
  const ageMs = Math.max(0, nowMs - Math.max(runs.lastSignedMs, ...transitions));
  const { nextRunAt } = status.signer ?? {};
  const nextRunMs = progress.retryAtMs ?? (nextRunAt === undefined ? Infinity : Date.parse(nextRunAt));
  const untilRunMs = nextRunMs > nowMs ? nextRunMs - nowMs : Infinity;
  // A Task with a next run is always polled, because a long timer would miss a correction of the clock.
  if (ageMs <= OLD_MS || !isFinished(status) || nextRunMs < Infinity || progress.isRunning)
    return { type: 'poll', requeueAfterMs: Math.min(ttlLeftMs, untilRunMs, pauseMs(progress, runs, ageMs)) };
  if (ttlLeftMs === Infinity) return { type: 'checkInTurns' };
  return { type: 'checkInTurns', requeueAfterMs: Math.min(ttlLeftMs, MAX_TIMER_MS) };
};

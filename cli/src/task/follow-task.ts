/** Follows one task to its end, for `submit --wait` and `status --watch`. */
import type { Task } from '@scs/protocol/resources';
import { coverageWarning } from '@scs/protocol/task';
import { sleep } from '@scs/runtime';
import { relayedError, ScsError } from '@scs/client/core';
import { approvalError, waitsForOwners, type UnsignedTask } from '@scs/client/tasks';
import { coverageOfStatus } from '@scs/client/status';
import type { Invocation } from '../shell/command.ts';

const POLL_MS = 500;
const ENDED = new Set(['completed', 'rejected', 'timed_out']);

interface Step {
  /** Identifies the step from one poll to the next. */
  readonly key: string;
  readonly text: string;
}

/** Lists the steps so far. A training's finished rounds follow its dispatch. */
const stepsOf = ({ history = [], training }: Task['status'] = {}): Step[] => {
  const roundSteps = (training?.rounds ?? [])
    .filter(({ outcome }) => outcome !== 'running')
    .map(({ task, outcome }) => ({ key: task, text: `  ${task} ${outcome}` }));
  return history.flatMap(({ state, reason }, i) => {
    const transition: Step = { key: String(i), text: reason ? `${state} (${reason})` : state };
    return state === 'dispatched' ? [transition, ...roundSteps] : [transition];
  });
};

/** Says why the task is paused, or else warns of the Vaults that it lacks. */
const noteOn = (task: Task): string | undefined => {
  const { status } = task;
  // A Task pauses for the owners' approval, or until Vaults that missed a round are back.
  const isPaused = waitsForOwners(task) || status?.reason === 'WaitingForReturn';
  return isPaused ? status?.message : coverageWarning(coverageOfStatus(status));
};

/** Prints a completed task's fee. Throws ScsError if the task has ended in another state. */
const reportEnd = ({ out }: Invocation, task: Task, state: string): void => {
  const { reason, message, fee } = task.status ?? {};
  if (state !== 'completed')
    throw approvalError(task) ?? relayedError(reason ?? state, message ?? `The task ended ${state}.`);
  if (fee?.charged) out(`charged ${fee.charged} SYM of at most ${fee.maximum}`);
};

/**
 * Prints each transition once, with the elapsed time. Throws ScsError unless the task completes.
 */
export const followTaskToEnd = async (invocation: Invocation, read: () => Promise<Task>): Promise<void> => {
  const start = invocation.now().getTime();
  const printed = new Set<string>();
  while (!invocation.signal.aborted) {
    const task = await read().catch((cause: unknown) => {
      const wasDeleted = printed.size > 0 && cause instanceof ScsError && cause.code === 'NotFound';
      if (!wasDeleted) throw cause;
      throw new ScsError('NotFound', 'Somebody deleted the task. kubectl symphony status task/NAME says what it cost.');
    });
    const newSteps = stepsOf(task.status).filter(({ key }) => !printed.has(key));
    for (const { key, text } of newSteps) {
      const elapsed = ((invocation.now().getTime() - start) / 1000).toFixed(1).padStart(6);
      invocation.out(`${elapsed} s  ${text}`);
      printed.add(key);
    }
    const note = noteOn(task);
    if (note && !printed.has(note)) {
      invocation.out(note);
      printed.add(note);
    }
    const state = task.status?.state;
    if (state && ENDED.has(state)) return reportEnd(invocation, task, state);
    await sleep(POLL_MS, invocation.signal);
  }
  throw new ScsError('Interrupted', 'Stopped watching; the task goes on.');
};

/**
 * Follows a Task that was applied without a signature. The submitter's controller, the signer,
 * handles such a Task, and each of its messages is printed once. Throws ScsError unless the Task
 * gets its answer.
 */
export const followUnsignedTask = async (
  { out, signal }: Invocation,
  read: () => Promise<Task | UnsignedTask>,
): Promise<void> => {
  let lastMessage = '';
  while (!signal.aborted) {
    const task = await read();
    if ('spec' in task) throw new ScsError('NotFound', 'Somebody replaced the task with a signed one.');
    if (task.state === 'stalled') throw relayedError(task.reason, task.message);
    if (task.message !== lastMessage) out(task.message);
    if (task.state === 'answered') return;
    lastMessage = task.message;
    await sleep(POLL_MS, signal);
  }
  throw new ScsError('Interrupted', 'Stopped watching; the task goes on.');
};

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

/** Lists the steps so far, each with a unique key. A training's rounds follow its dispatch. */
const stepsOf = ({ history = [], training }: Task['status'] = {}): (readonly [key: string, step: string])[] => {
  const rounds = (training?.rounds ?? []).filter(({ outcome }) => outcome !== 'running');
  return history.flatMap(({ state, reason }, i) => [
    [String(i), reason ? `${state} (${reason})` : state] as const,
    ...(state === 'dispatched' ? rounds.map(({ task, outcome }) => [task, `  ${task} ${outcome}`] as const) : []),
  ]);
};

/**
 * Prints each transition once, with the elapsed time. Throws ScsError unless the task completes.
 */
export const followTaskToEnd = async (invocation: Invocation, read: () => Promise<Task>): Promise<void> => {
  const start = invocation.now().getTime();
  const printed = new Set<string>();
  while (!invocation.signal.aborted) {
    const task = await read().catch((cause: unknown) => {
      if (printed.size === 0 || !(cause instanceof ScsError) || cause.code !== 'NotFound') throw cause;
      throw new ScsError('NotFound', 'Somebody deleted the task. kubectl symphony status task/NAME says what it cost.');
    });
    const { status } = task;
    for (const [key, step] of stepsOf(status).filter(([known]) => !printed.has(known))) {
      const elapsed = ((invocation.now().getTime() - start) / 1000).toFixed(1).padStart(6);
      invocation.out(`${elapsed} s  ${step}`);
      printed.add(key);
    }
    const isPaused = waitsForOwners(task) || status?.reason === 'WaitingForReturn';
    const note = isPaused ? status?.message : coverageWarning(coverageOfStatus(status));
    if (note && !printed.has(note)) {
      invocation.out(note);
      printed.add(note);
    }
    if (status?.state && ENDED.has(status.state)) {
      if (status.state !== 'completed')
        throw (
          approvalError(task) ??
          relayedError(status.reason ?? status.state, status.message ?? `The task ended ${status.state}.`)
        );
      if (status.fee?.charged) invocation.out(`charged ${status.fee.charged} SYM of at most ${status.fee.maximum}`);
      return;
    }
    await sleep(POLL_MS, invocation.signal);
  }
  throw new ScsError('Interrupted', 'Stopped watching; the task goes on.');
};

/** Prints each message of the signer once. Throws ScsError unless the task gets its answer. */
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

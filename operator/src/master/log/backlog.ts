/**
 * Counts the tasks that are moving at once. Their steps can share blocks and status writes. A task
 * that only waits does not count, so that it slows no other.
 */
import { monotonic, type Clock } from '@scs/runtime';
import type { Log } from './log.ts';

/** So few tasks share too little to be worth a delay. */
const FEW_TASKS = 3;
const MOVING_MS = 5_000;

export class Backlog {
  readonly #clock: Clock;
  /** The time of each running task's last step, oldest first. */
  readonly #movedAt = new Map<string, number>();

  constructor(log: Pick<Log, 'onDecided'>, clock: Clock) {
    this.#clock = clock;
    log.onDecided(({ touched, state }) => {
      for (const key of touched.filter((one) => one.startsWith('task/'))) {
        const stage = state.head(key.slice('task/'.length))?.state;
        this.#movedAt.delete(key);
        if (stage === 'resolving' || stage === 'dispatched') this.#movedAt.set(key, monotonic(clock));
      }
    });
  }

  /** Returns the number of moving tasks beyond the first few. */
  size(): number {
    for (const [key, at] of this.#movedAt) {
      if (monotonic(this.#clock) - at < MOVING_MS) break;
      this.#movedAt.delete(key);
    }
    return Math.max(0, this.#movedAt.size - FEW_TASKS);
  }
}

/**
 * The time that an answer or a release takes reveals the data's size (rule B4). Each reply is
 * therefore delayed to the end of its time bucket, with eight buckets per doubling. Neighbouring
 * data sets fall into the same bucket, except rarely at its edge.
 */
import { paddedDurationMs } from '@scs/protocol/core';
import { BoundedMap } from '@scs/runtime';

export interface ReplyDelayClock {
  /** Returns the milliseconds of a monotonic clock. */
  now(): number;
  sleep(ms: number): Promise<void>;
}
const MAX_PENDING_REPLIES = 10_000;

export class ReplyDelay {
  readonly #clock: ReplyDelayClock;
  readonly #startTimes = new BoundedMap<string, number>(MAX_PENDING_REPLIES);
  constructor(clock: ReplyDelayClock) {
    this.#clock = clock;
  }

  /** Starts the timer. Each call restarts it, because earlier work ran on other data. */
  begin(what: string): void {
    this.#startTimes.set(what, this.#clock.now());
  }
  /**
   * Resolves when the reply may be sent. It resolves at once if no timer was started, as after a
   * restart.
   */
  async waitUntilDue(what: string): Promise<void> {
    const began = this.#startTimes.get(what);
    if (began === undefined) return;
    const passed = this.#clock.now() - began;
    await this.#clock.sleep(paddedDurationMs(passed) - passed);
    this.#startTimes.delete(what);
  }
}

/**
 * Decides how long followers wait for the primary to write an object before they write it
 * themselves (rule N6). A primary that keeps updating objects is busy and gets more time. The extra
 * time is limited, so it cannot skip one object forever.
 *
 * An object does not show which master wrote it, so every update counts as progress, including this
 * master's own. Both followers then wait equally long and share the work that a faulty primary
 * leaves. If only others' updates counted, one follower would do all of it.
 */
import { monotonic, type Clock } from '@scs/runtime';

/** The longest wait after the first unwritten decision, as a multiple of the base delay. */
const MAX_DELAY_FACTOR = 4;
/** Under a backlog, intermediate steps are deferred so that one write covers several of them. */
const BACKLOG_DELAY = { keysWithoutDelay: 16, perExtraKeyMs: 300, maxMs: 30_000 };

export class FailoverDelay {
  readonly #clock: Clock;
  readonly #baseDelayMs: number;
  /** The time when a pending object was last brought up to date. */
  #lastProgressAt = -Infinity;
  /** The time of the oldest unwritten decision for each key. */
  readonly #pendingSince = new Map<string, number>();

  constructor(clock: Clock, baseDelayMs: number) {
    this.#clock = clock;
    this.#baseDelayMs = baseDelayMs;
  }

  markDecided(key: string): void {
    if (!this.#pendingSince.has(key)) this.#pendingSince.set(key, monotonic(this.#clock));
  }
  /** Records that the object is up to date, regardless of which master wrote it. */
  markWritten(key: string): void {
    if (this.#pendingSince.delete(key)) this.#lastProgressAt = monotonic(this.#clock);
  }

  /** Returns how much longer to defer an intermediate step. Followers defer twice as long. */
  deferMs(key: string, isPrimary: boolean): number {
    const extraKeys = this.#pendingSince.size - BACKLOG_DELAY.keysWithoutDelay;
    const primaryDelayMs = Math.min(BACKLOG_DELAY.maxMs, extraKeys * BACKLOG_DELAY.perExtraKeyMs);
    const delayMs = isPrimary ? primaryDelayMs : primaryDelayMs * 2;
    const pendingSince = this.#pendingSince.get(key) ?? -Infinity;
    return Math.max(0, pendingSince + delayMs - monotonic(this.#clock));
  }

  /** Returns whether a follower should keep waiting for the primary. */
  shouldLeaveToPrimary(key: string): boolean {
    const now = monotonic(this.#clock);
    const pendingSince = this.#pendingSince.get(key) ?? -Infinity;
    const hasRecentProgress = now - this.#lastProgressAt <= this.#baseDelayMs;
    const mayWaitLonger = now - pendingSince < MAX_DELAY_FACTOR * this.#baseDelayMs;
    return hasRecentProgress && mayWaitLonger;
  }
}

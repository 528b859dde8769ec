/**
 * Holds finished tasks until they expire, or their results need another check (N6, T7). A timer
 * per task would use too much memory, and the checks would starve running tasks. Each tick
 * therefore releases only a few.
 */
import type { TaskRecord } from '@scs/protocol/task';

export const RESYNC_TICK_MS = 1_000;
const CHECKS_PER_TICK = 10;

/** Wall-clock times, in milliseconds. */
interface ResyncSchedule {
  readonly lookAt: number;
  readonly expiresAt: number;
}

/** Returns when a finished task's object is to be deleted, or Infinity if it has no TTL. */
export const expiryOf = ({ history, spec }: TaskRecord): number =>
  (history.at(-1)?.time ?? 0) + (spec.ttlSecondsAfterFinished ?? Infinity) * 1000;

export class ResyncQueue<Key> extends Map<Key, ResyncSchedule> {
  /** Removes and returns all expired keys and a few keys that are due a check, oldest first. */
  takeDue(now: number): readonly Key[] {
    const due: Key[] = [];
    let checks = 0;
    for (const [key, { lookAt, expiresAt }] of this)
      if (expiresAt <= now || (lookAt <= now && checks++ < CHECKS_PER_TICK)) due.push(key);
    for (const key of due) this.delete(key);
    return due;
  }
}

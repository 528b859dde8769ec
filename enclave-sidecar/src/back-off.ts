import { backoffMs, type Clock, type RetryOptions } from '@scs/runtime';

const BACKOFF = { baseMs: 200, capMs: 5_000 };

interface Waiter {
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** The pauses between an enclave's attempts. */
export const withBackoff = ({ clock, signal }: Waiter, capMs = BACKOFF.capMs): RetryOptions => ({
  clock,
  signal,
  delayMs: (attempts) => backoffMs(attempts, { ...BACKOFF, capMs }),
});

/** Waits before attempt number `failures + 1`, in a loop that pauses only after some outcomes. */
export const backOff = (failures: number, { clock, signal }: Waiter): Promise<void> =>
  clock.sleep(backoffMs(failures + 1, BACKOFF), signal);

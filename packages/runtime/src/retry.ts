import { realClock, type Clock } from './clock.ts';

/** An attempt returns this to be repeated. */
export const AGAIN = Symbol('again');

export interface RetryOptions {
  /** The pause after so many attempts, such as `backoffMs` gives. */
  readonly delayMs: (attempts: number) => number;
  readonly clock?: Pick<Clock, 'sleep'>;
  /** Ends a pause early. The attempt must check the signal too, and decides what an abort means. */
  readonly signal?: AbortSignal | undefined;
}

/** Calls `attempt` with its number, from 1, until it throws or returns anything but AGAIN. */
export const retry = async <T>(
  { delayMs, clock = realClock, signal }: RetryOptions,
  attempt: (count: number) => Promise<T | typeof AGAIN>,
): Promise<T> => {
  for (let count = 1; ; count++) {
    const outcome = await attempt(count);
    if (outcome !== AGAIN) return outcome;
    await clock.sleep(delayMs(count), signal);
  }
};
